package io.kvorum.server.runtime;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class FoundingGuardTest {
  private static final String FAST = "--election-timeout=250";

  @TempDir Path temp;
  private final List<String> peers = Stream.generate(LoneMember::freeUrl).limit(3).toList();

  /** The last founder never campaigns in the time of the test, so its vote must suffice. */
  @Test
  void anEmptyMajorityWaitsForTheLastFounder() throws Exception {
    try (Server first = start(0, FAST);
        Server _ = start(1, FAST)) {
      assertThatThrownBy(() -> first.serving().get(3, SECONDS))
          .isInstanceOf(TimeoutException.class);

      try (Server last =
          start(2, "--election-timeout=50000", "--initial-election-tick-advance=false")) {
        first.serving().get(30, SECONDS);
        last.serving().get(30, SECONDS);
      }
    }
  }

  @Test
  void theAdviceOfTheWarningLetsAMajorityGoOn() throws Exception {
    try (Server first = start(0, FAST);
        Server _ = start(1, FAST)) {
      assertThatThrownBy(() -> first.serving().get(1, SECONDS))
          .isInstanceOf(TimeoutException.class);
    }
    try (Server first = start(0, FAST, "--initial-cluster-wait-for-all=false");
        Server second = start(1, FAST, "--initial-cluster-wait-for-all=false")) {
      first.serving().get(30, SECONDS);
      second.serving().get(30, SECONDS);
    }
  }

  private Server start(int member, String... more) throws Exception {
    String[] flags =
        Stream.concat(Stream.of("--heartbeat-interval=25"), Stream.of(more)).toArray(String[]::new);
    return Server.start(
        MemberFlags.config(
            "m" + member,
            temp.resolve("m" + member),
            LoneMember.freeUrl(),
            peers.get(member),
            "m0=%s,m1=%s,m2=%s".formatted(peers.toArray()),
            flags));
  }
}
