package io.kvorum.server.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.logging.LogCapture;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ApplyMeterTest {
  @Test
  void theWarningAboutASlowRequestHasOnlyTheStartOfALongKey() throws InterruptedException {
    ApplyMeter meter = new ApplyMeter(Duration.ofNanos(1));
    ByteString key = ByteString.copyFromUtf8("k".repeat(100_000));
    LogRequest put = LogRequest.newBuilder().setPut(PutRequest.newBuilder().setKey(key)).build();
    try (LogCapture log = new LogCapture(ApplyMeter.class)) {
      meter.applied(RequestKind.PUT, put, Result.UNHEARD, 2);
      meter.range(2, true, RangeRequest.newBuilder().setKey(key).setRangeEnd(key).build());
      assertThat(log.await(2))
          .hasSize(2)
          .allSatisfy(
              line -> assertThat(line).contains("k".repeat(256) + "...").hasSizeLessThan(1_000));
    }
  }
}
