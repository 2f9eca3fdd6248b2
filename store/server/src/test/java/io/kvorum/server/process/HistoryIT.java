package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.backup.BackupWorld;
import io.kvorum.server.base.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The backup commands as processes, around a restore and an interruption. */
class HistoryIT {
  private static final long DEADLINE_SECONDS = 120;

  @TempDir Path temp;
  private int runs;

  private Process start(String... arguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Processes.DIST.resolve("bin/kvorum").toString());
    command.addAll(List.of(arguments));
    command.add("--result-file=" + temp.resolve("result"));
    ProcessBuilder builder =
        Processes.shortLived(temp.resolve("output-" + ++runs), command.toArray(String[]::new));
    // The tests name their destinations relative to this directory.
    return builder.directory(temp.toFile()).start();
  }

  private JsonObject run(int code, String... arguments) throws Exception {
    Process process = start(arguments);
    try {
      assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue())
        .as(Files.readString(temp.resolve("output-" + runs)))
        .isEqualTo(code);
    return JsonParser.parseString(Files.readString(temp.resolve("result"))).getAsJsonObject();
  }

  private static void put(Processes member, String prefix, int keys) {
    for (int i = 0; i < keys; i++) {
      BackupWorld.put(member.channel(0), prefix + i, 10);
    }
  }

  @Test
  void a_delta_after_a_restore_continues_only_the_new_history() throws Exception {
    String destination = "--destination=" + temp.resolve("repository");
    try (Processes member = new Processes(temp, 1)) {
      String endpoints = "--endpoints=http://127.0.0.1:" + member.clientPort(0);
      // The restart gives the old history the term that the restored one will have.
      member.start(0);
      member.awaitReady(0);
      member.stop(0);
      member.start(0);
      member.awaitReady(0);
      put(member, "old", 30);
      run(0, "backup", destination, endpoints, "--id=before");
      member.stop(0);
      FileTrees.delete(member.dataDirectory(0));
      run(
          0,
          "restore",
          destination,
          "--latest",
          "--name=m0",
          "--data-dir=" + member.dataDirectory(0),
          "--initial-cluster=" + member.initialCluster(),
          "--initial-advertise-peer-urls=" + member.peerUrl(0));
      member.start(0);
      member.awaitReady(0);
      member.awaitLeader();
      put(member, "new", 2);
      run(0, "backup", destination, endpoints, "--id=after");
      put(member, "later", 43);
      JsonObject delta = run(0, "backup", destination, endpoints, "--type=delta");
      assertThat(delta.get("previous").getAsString()).isEqualTo("after");
      assertThat(Files.readString(temp.resolve("output-" + runs)))
          .contains("run it again with --id " + delta.get("id").getAsString());

      JsonObject restored =
          run(0, "restore", "--destination=repository", "--latest", "--data-dir=r");
      assertThat(restored.get("contentHash").getAsLong())
          .isEqualTo(BackupWorld.hash(member.channel(0), 0));
    }
  }

  @Test
  void an_interrupted_run_leaves_no_data_in_the_scratch_folder() throws Exception {
    Path scratch = Files.createDirectory(temp.resolve("scratch"));
    String[] slowVerify = {
      "verify",
      "--destination=" + BackupWorld.copyOfMixed("restored", temp),
      "--id=before",
      "--scratch=" + scratch,
      "--throttle=1"
    };
    Process killed = start(slowVerify);
    try {
      CopyRig.await(() -> hasLockedFolder(scratch, List.of()));
    } finally {
      killed.destroyForcibly().waitFor();
    }
    List<String> left = List.of(scratch.toFile().list());
    assertThat(left).hasSize(1);

    Process stopped = start(slowVerify);
    try {
      CopyRig.await(() -> hasLockedFolder(scratch, left));
      stopped.destroy();
      assertThat(stopped.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      stopped.destroyForcibly();
    }
    assertThat(scratch).isEmptyDirectory();
  }

  @Test
  void an_interrupted_restore_leaves_no_data() throws Exception {
    Path parent = Files.createDirectory(temp.resolve("parent"));
    Process stopped =
        start(
            "restore",
            "--destination=" + BackupWorld.copyOfMixed("restored", temp),
            "--id=before",
            "--data-dir=" + parent.resolve("data"),
            "--throttle=1");
    try {
      CopyRig.await(() -> Files.exists(parent.resolve("data.importing/member/store")));
      stopped.destroy();
      assertThat(stopped.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    } finally {
      stopped.destroyForcibly();
    }
    assertThat(parent).isEmptyDirectory();
  }

  /** Returns whether a run has its scratch directory, and those of earlier runs are gone. */
  private static boolean hasLockedFolder(Path scratch, List<String> earlier) {
    List<String> names = List.of(scratch.toFile().list());
    return names.size() == 1
        && !earlier.contains(names.getFirst())
        && Files.exists(scratch.resolve(names.getFirst()).resolve("lock"));
  }
}
