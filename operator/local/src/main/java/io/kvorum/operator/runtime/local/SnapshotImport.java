package io.kvorum.operator.runtime.local;

import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.KvorumClusterSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Makes the first member's data directory from spec.bootstrap.etcdSnapshot, as an init container
 * does on Kubernetes.
 */
final class SnapshotImport {
  /** The only form of location that kvorum up reads. */
  static final String SCHEME = "file://";

  private static final Duration LIMIT = Duration.ofMinutes(30);

  private SnapshotImport() {}

  /** Runs kvorum import to its end. If it fails, the exception has its last line. */
  static void run(
      Path launcher, KvorumClusterSpec spec, Action.StartPod action, Places places, int slot)
      throws IOException {
    MemberConfig.Place place = places.place(action.member(), slot);
    List<String> command =
        action
            .restore()
            .orElseThrow()
            .importArguments(
                spec.bootstrap().etcdSnapshot().location().substring(SCHEME.length()),
                place.dataDirectory(),
                action.member(),
                new MemberConfig.Beginning(
                    action.mode(), action.clusterToken(), action.initialPeers()),
                place.peerUrl());
    command.addFirst(launcher.toString());
    if (spec.wantsAuth()) {
      command.add("--root-password-file=" + places.root().resolve("root-password"));
    }
    Path log = places.log("import");
    Files.createDirectories(log.getParent());
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      // The command prints a line every few seconds while it advances.
      for (long printed = 0; !process.waitFor(LIMIT); printed = Files.size(log)) {
        if (Files.size(log) == printed) {
          throw new IOException(
              "kvorum import made no progress for " + LIMIT.toMinutes() + " minutes; see " + log);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("kvorum import was interrupted", e);
    } finally {
      process.destroy();
    }
    if (process.exitValue() != 0) {
      throw new IOException(
          MemberExits.tail(log, 0)
              .lines()
              .reduce("kvorum import failed", (earlier, later) -> later));
    }
  }
}
