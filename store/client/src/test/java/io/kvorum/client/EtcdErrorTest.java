package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.api.Test;

class EtcdErrorTest {
  /** etcd spells it "cancelled" internally, but clients receive rpctypes.ErrGRPCCanceled. */
  @Test
  void a_cancelled_request_has_the_code_and_text_that_etcd_sends() {
    assertThat(EtcdError.REQUEST_CANCELLED.status().getCode()).isEqualTo(Status.Code.CANCELLED);
    assertThat(EtcdError.REQUEST_CANCELLED.text()).isEqualTo("etcdserver: request canceled");
  }
}
