package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.raft.Stall;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.maintenance.RepairLog;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The probes count only the time without progress. */
class ProgressPortsTest {
  private final AtomicLong nanos = new AtomicLong();
  private final WorkProgress progress = new WorkProgress(nanos::get, point -> {});
  private final String url = "http://127.0.0.1:" + FreePorts.one();

  private String get(String path) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var response =
          http.send(
              HttpRequest.newBuilder(URI.create(url + path)).build(), BodyHandlers.ofString());
      return response.statusCode() + " " + response.body();
    }
  }

  private void pass(int minutes) {
    nanos.addAndGet(Duration.ofMinutes(minutes).toNanos());
  }

  @Test
  void aStartIsAliveAndNotReadyForAsLongAsItAdvances() throws Exception {
    try (ProgressPorts ports = new ProgressPorts(progress)) {
      ports.listenIfFree(url, PortTls.NONE);
      progress.enter(Activity.STARTING);
      progress.begin(WorkStep.VERIFY, 100);
      for (int i = 0; i < 5; i++) {
        pass(9);
        assertThat(get("/livez")).startsWith("200");
        progress.advance(WorkStep.VERIFY, 10);
        assertThat(get("/readyz?exclude=non_learner")).startsWith("503");
      }
      assertThat(get("/progress"))
          .contains("Starting", "verifying segments", "\"doneBytes\":50", "\"totalBytes\":100");
      pass(10);
      assertThat(get("/livez")).startsWith("503").contains("no progress for 600 s");
    }
  }

  @Test
  void aStartThatWaitsForARepairSaysWhyAndStaysAliveWhileItRetries(@TempDir Path directory)
      throws Exception {
    RepairLog repairs =
        RepairLog.open(
            directory.resolve("repairs"), WriteGuard.NONE, () -> nanos.get() / 1_000_000);
    try (ProgressPorts ports = new ProgressPorts(progress)) {
      ports.listenIfFree(url, PortTls.NONE);
      ports.show(repairs);
      progress.enter(Activity.STARTING);
      assertThat(get("/progress")).doesNotContain("unrepaired");
      pass(60);
      repairs.waiting(RepairLog.Part.WAL, "1.wal", "no peer responds");
      assertThat(get("/progress"))
          .contains("\"unrepaired\":{\"file\":\"1.wal\",\"waitingReason\":\"no peer responds\"}");
      assertThat(get("/readyz"))
          .startsWith("503")
          .contains("the repair of 1.wal is waiting: no peer responds");
      assertThat(get("/livez")).startsWith("200");
      pass(10);
      assertThat(get("/livez")).startsWith("503");
    }
  }

  @Test
  void aLongInstallationOrRequestFailsLivenessOnlyWithoutProgress() {
    for (Stall.Operation operation : List.of(Stall.Operation.INSTALL, Stall.Operation.APPLY)) {
      Stall stall = new Stall(operation, Duration.ofHours(2).toMillis());
      progress.advance(WorkStep.APPLY, 1);
      assertThat(MemberHealth.isLasting(stall, progress.sample())).isFalse();
      pass(10);
      progress.advance(WorkStep.HASH, 1);
      assertThat(MemberHealth.isLasting(stall, progress.sample())).isTrue();
      assertThat(MemberHealth.isLasting(new Stall(operation, 6_000), progress.sample()))
          .as("after an idle time")
          .isFalse();
    }
  }

  @Test
  void aCommandReportsOnTheUrlOfItsVariable() throws Exception {
    try (ProgressPorts ports =
        ProgressPorts.ofCommand(Activity.RESTORING, Map.of(ProgressPorts.VARIABLE, url))) {
      ports.progress().advance(WorkStep.DOWNLOAD, 7);
      assertThat(get("/progress")).contains("Restoring", "\"workBytes\":7");
    }
    assertThatThrownBy(() ->
            ProgressPorts.ofCommand(Activity.RESTORING, Map.of(ProgressPorts.VARIABLE, "2381")))
        .hasMessageContaining("http://IP:PORT");
  }
}
