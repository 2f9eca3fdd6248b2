package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Observers;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** When the entry may be written at all. */
class LeasesServiceTest {
  private final LeaseRig rig = new LeaseRig();
  private final AtomicInteger level = new AtomicInteger(FeatureLevel.FIRST);
  private final LeasesService service = new LeasesService(rig.kernel, Access.of(new AuthState()), rig.lessor, level::get, new Random(1));

  /** "OK", or the status. */
  private String call() {
    AtomicReference<String> outcome = new AtomicReference<>();
    service.putWithLease(
        PutWithLeaseRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setTtl(600).build(),
        Observers.of(
            _ -> outcome.set("OK"),
            refusal -> outcome.set(((StatusRuntimeException) refusal).getMessage()),
            () -> {}));
    return outcome.get();
  }

  @Test
  void nothing_is_written_that_a_member_might_not_understand() {
    rig.lead(1);
    assertThat(call()).isEqualTo("UNIMPLEMENTED: PutWithLease needs feature level 2, but the cluster has 1; upgrade all members");
    assertThat(rig.proposed).isEmpty();
    level.set(FeatureLevel.PUT_WITH_LEASE);
    assertThat(call()).isEqualTo("OK");
    assertThat(rig.proposed).hasSize(1);
    assertThat(rig.exists("k")).isTrue();
  }

  @Test
  void the_key_goes_when_nobody_renews_the_lease() {
    level.set(FeatureLevel.PUT_WITH_LEASE);
    rig.lead(1);
    rig.keeper.check();
    assertThat(call()).isEqualTo("OK");
    rig.pass(599_000);
    assertThat(rig.exists("k")).isTrue();
    rig.pass(2_000);
    assertThat(rig.exists("k")).isFalse();
    assertThat(rig.revocations()).isEqualTo(1);
  }
}
