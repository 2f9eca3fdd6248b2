package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests single calls and the classification of gRPC statuses. */
class CallsTest {
  @ParameterizedTest
  @EnumSource(
      names = {
        "PERMISSION_DENIED",
        "INVALID_AUTH_TOKEN",
        "USER_NAME_IS_EMPTY",
        "AUTHENTICATION_FAILED"
      })
  void refusals_of_the_caller(EtcdError error) {
    assertThat(Calls.isRefusal(error.status())).isTrue();
  }

  @Test
  void what_may_pass_is_no_refusal() {
    assertThat(Calls.isRefusal(EtcdError.REVISION_OF_AUTH_STORE_IS_OLD.status())).isFalse();
    assertThat(Calls.isRefusal(Status.UNAVAILABLE)).isFalse();
  }

  @Test
  void a_failure_is_temporary_by_its_code_or_by_its_text() {
    Status quoted = Status.UNKNOWN.withDescription(EtcdError.TOO_MANY_REQUESTS.text());
    assertThat(Calls.isTemporary(quoted)).isTrue();
    assertThat(Calls.isTemporary(Status.UNAVAILABLE)).isTrue();
    assertThat(Calls.isTemporary(EtcdError.REVISION_OF_AUTH_STORE_IS_OLD.status())).isTrue();
    assertThat(Calls.isTemporary(EtcdError.AUTHENTICATION_FAILED.status())).isFalse();
    assertThat(Calls.isTemporary(EtcdError.COMPACTED.status())).isFalse();
    assertThat(Calls.isTemporary(Status.UNKNOWN)).isFalse();
  }

  @Test
  void a_call_on_a_terminated_channel_fails_its_future() throws InterruptedException {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    ManagedChannel channel = InProcessChannelBuilder.forName("none").executor(executor).build();
    assertThat(channel.shutdownNow().awaitTermination(30, TimeUnit.SECONDS)).isTrue();
    executor.shutdown();

    assertThat(
            Calls.unary(
                channel,
                KVGrpc.getRangeMethod(),
                RangeRequest.getDefaultInstance(),
                TimeUnit.MINUTES.toNanos(1)))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(StatusRuntimeException.class)
        .withMessageContaining("UNAVAILABLE");
  }

  private static Status end(String reason) {
    return WatchEnd.of(WatchResponse.newBuilder().setCancelReason(reason).build());
  }

  @Test
  void the_end_of_a_watch_is_the_error_that_it_quotes() {
    Status denied = end("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    assertThat(denied).isEqualTo(EtcdError.PERMISSION_DENIED.status());
    assertThat(end("etcdserver: no leader").getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(end("something else").getCode()).isEqualTo(Status.Code.UNKNOWN);
    assertThat(end("").getDescription()).isEqualTo("the watch was cancelled");
  }
}
