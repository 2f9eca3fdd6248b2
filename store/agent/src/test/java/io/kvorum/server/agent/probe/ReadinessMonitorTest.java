package io.kvorum.server.agent.probe;

import static io.kvorum.server.agent.probe.ScriptedServer.response;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.Await;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.duty.FastClock;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.logging.LogCapture;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ReadinessMonitorTest {
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private final ReadinessMonitor.Listener listener =
      new ReadinessMonitor.Listener() {
        @Override
        public void ready() {
          heard.add("ready");
        }

        @Override
        public void notReady(String reason) {
          heard.add(reason);
        }

        @Override
        public void probeFailed() {
          heard.add("-");
        }
      };

  @Test
  @EnabledOnOs(OS.LINUX)
  @Tag("integration")
  void anApplicationThatExitsIsNotReadyLongBeforeItsNextProbe() throws Exception {
    FastClock clock = new FastClock();
    ServerSocket application = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    int port = application.getLocalPort();
    ProbeSettings probe =
        new ProbeSettings(
            new ProbeTarget(ProbeTarget.Protocol.TCP, "127.0.0.1", port, ""),
            ProbeHeaders.parse("--readiness-header", List.of()),
            Duration.ZERO,
            Duration.ofHours(1),
            Duration.ofSeconds(20));
    ReadinessSettings settings = new ReadinessSettings(Optional.empty(), Optional.of(probe), 1, 3);
    try (EventLoops loops = EventLoops.single("monitor-test");
        ReadinessMonitor monitor =
            new ReadinessMonitor(
                settings, "127.0.0.1", loops, new Duties(clock, loops.group()), listener)) {
      try (application) {
        monitor.start();
        // The first step probes, and the second one sees the open port.
        clock.advance(Duration.ofSeconds(1));
        clock.advance(Duration.ofSeconds(1));
      }
      clock.advance(Duration.ofSeconds(1));
      clock.advance(Duration.ofSeconds(1));
    }
    assertThat(heard)
        .containsExactly("ready", "port " + port + " has closed, so the application has exited");
  }

  @Test
  void theFirstFailureOfEachReasonIsLoggedWithoutTheHeaders() throws Exception {
    try (EventLoops loops = EventLoops.single("monitor-test");
        ScriptedServer server = new ScriptedServer();
        LogCapture log = new LogCapture(ReadinessMonitor.class)) {
      String ok = response(200);
      String down = response(503);
      server.answer(down, down, response(500), ok, down, ok, down, down, ok);
      ProbeTarget target =
          new ProbeTarget(ProbeTarget.Protocol.HTTP, "127.0.0.1", server.port(), "/");
      ProbeHeaders headers = ProbeHeaders.parse("--readiness-header", List.of("Token: secret"));
      ProbeSettings probe =
          new ProbeSettings(
              target, headers, Duration.ZERO, Duration.ofMillis(1), Duration.ofSeconds(20));
      ReadinessSettings settings =
          new ReadinessSettings(Optional.empty(), Optional.of(probe), 1, 2);
      try (ReadinessMonitor monitor =
          new ReadinessMonitor(
              settings,
              "127.0.0.1",
              loops,
              new Duties(DutyClock.SYSTEM, loops.group()),
              listener)) {
        monitor.start();
        Await.until("the end of the script", () -> heard.size() >= 9);
      }
      assertThat(heard)
          .containsExactly("-", "-", "-", "ready", "-", "-", "-", "HTTP status 503", "ready");
      String failed = "WARNING the readiness probe failed probe=" + target + " reason=HTTP status ";
      assertThat(log.await(4))
          .containsExactly(
              failed + "503 ready=false",
              failed + "500 ready=false",
              failed + "503 ready=true",
              failed + "503 ready=true");
      assertThat(probe.toString()).contains("Token").doesNotContain("secret");
    }
  }
}
