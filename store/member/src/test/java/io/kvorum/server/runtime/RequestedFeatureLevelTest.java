package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("integration")
class RequestedFeatureLevelTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"0, 2", "1, 2", "4, 4", "5, 5", "0x5, 5", "99, 2"})
  void aMemberEntersTheRequestedLevelIfItSupportsIt(String requested, int expected)
      throws Exception {
    try (LoneMember member = new LoneMember(directory, "--feature-level=" + requested)) {
      member.awaitFeatureLevel();
      assertThat(
              AdminGrpc.newBlockingStub(member.channel)
                  .describe(DescribeRequest.getDefaultInstance())
                  .getFeatureLevel())
          .isEqualTo(expected);
    }
  }
}
