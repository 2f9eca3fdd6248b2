package io.kvorum.operator.runtime.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code kvorum up} on the directory of a release whose program has been replaced. */
class UpUpgradeIT {
  @TempDir Path data;
  @AutoClose private final ReservedPorts ports = new ReservedPorts();

  @ParameterizedTest
  @ValueSource(strings = {"0.1.0-SNAPSHOT", "0.8.0"})
  void theDirectoryOfAnyReleaseMovesToThisVersion(String release) throws Exception {
    Path launcher = Path.of(System.getProperty("kvorum.store"));
    LocalKv kv =
        new LocalKv(
            List.of(new StoreAdmin.Endpoint("kvorum-0", "http://127.0.0.1:" + ports.basePort())),
            StoreAccess.PLAIN);
    Builds upgraded = Builds.of(List.of(launcher));
    String version = upgraded.defaultVersion();
    run(upgraded, () -> kv.put("key", "kept"));
    // The spec, the statuses and the records of the processes all name the version.
    try (Stream<Path> files = Files.walk(data, 2)) {
      for (Path file :
          files
              .filter(one -> one.toString().matches(".*/(processes.json|(cluster|members)/.*)"))
              .toList()) {
        Files.writeString(file, Files.readString(file).replace(version, release));
      }
    }
    assertThat(cluster().acceptedVersion()).isEqualTo(release);
    run(upgraded, () -> assertThat(kv.get("key")).isEqualTo("kept"));
    assertThat(cluster().getStatus().version())
        .isEqualTo(new KvorumClusterStatus.Version(version, version));
  }

  private ObjectFiles<KvorumCluster> clusters() throws IOException {
    return new ObjectFiles<>(data.resolve("cluster"), KvorumCluster.class);
  }

  private KvorumCluster cluster() throws IOException {
    return clusters().all().getFirst();
  }

  private void run(Builds builds, Runnable whenReady) throws Exception {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    Up up =
        new Up(
            new UpOptions(Optional.empty(), 1, data, ports.basePort()),
            builds,
            new PrintStream(printed, true, UTF_8),
            ClusterEngine.Progress.NONE);
    FutureTask<Integer> running = new FutureTask<>(up::run);
    Thread.ofPlatform().daemon().start(running);
    try {
      long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
      while (!printed.toString(UTF_8).contains("ETCDCTL_ENDPOINTS")) {
        assertThat(running.isDone() || System.nanoTime() - deadline > 0)
            .as("kvorum up has ended or timed out: %s", printed)
            .isFalse();
        Thread.sleep(20);
      }
      whenReady.run();
    } finally {
      up.stop();
    }
    assertThat(running.get(1, TimeUnit.MINUTES)).isZero();
  }
}
