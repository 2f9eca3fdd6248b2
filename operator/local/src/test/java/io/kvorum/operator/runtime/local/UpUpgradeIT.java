package io.kvorum.operator.runtime.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kvorum up} on the directory of a release whose program has been replaced. */
class UpUpgradeIT {
  private static final String OLD = "0.1.0-SNAPSHOT";
  private static final String PREVIOUS = "0.8.0";

  @TempDir Path data;
  @AutoClose private final ReservedPorts ports = new ReservedPorts();

  @Test
  void theDirectoryAndTheManifestOfAnUnnumberedReleaseKeepWorking() throws Exception {
    Path launcher = Path.of(System.getProperty("kvorum.store"));
    LocalKv kv =
        new LocalKv(
            List.of(new StoreAdmin.Endpoint("kvorum-0", "http://127.0.0.1:" + ports.basePort())),
            StoreAccess.PLAIN);
    run(new Builds(Map.of(OLD, launcher)), Optional.empty(), () -> kv.put("key", "kept"));
    KvorumCluster old = cluster();
    old.setStatus(
        KvorumClusterStatusBuilder.builder(old.getStatus())
            .version(new KvorumClusterStatus.Version(OLD, OLD))
            .build());
    clusters().put(old);

    Builds upgraded = Builds.of(List.of(launcher));
    String version = upgraded.defaultVersion();
    Runnable read = () -> assertThat(kv.get("key")).isEqualTo("kept");
    for (Optional<Path> file : List.of(Optional.<Path>empty(), manifest(OLD))) {
      run(upgraded, file, read);
      assertThat(cluster().getStatus().version())
          .isEqualTo(new KvorumClusterStatus.Version(version, OLD));
      assertThat(cluster().getStatus().condition("SpecAccepted").orElseThrow().status())
          .isEqualTo(Condition.Status.TRUE);
      assertThat(data.resolve("processes.json"))
          .as("after a rollback, 0.3.0 starts only members with its own version")
          .content()
          .contains(OLD);
    }

    run(upgraded, manifest(version), read);
    assertThat(cluster().acceptedVersion()).isEqualTo(version);
  }

  @Test
  void theDirectoryOfThePreviousReleaseMovesToThisVersion() throws Exception {
    Path launcher = Path.of(System.getProperty("kvorum.store"));
    LocalKv kv =
        new LocalKv(
            List.of(new StoreAdmin.Endpoint("kvorum-0", "http://127.0.0.1:" + ports.basePort())),
            StoreAccess.PLAIN);
    run(new Builds(Map.of(PREVIOUS, launcher)), Optional.empty(), () -> kv.put("key", "kept"));
    KvorumCluster old = cluster();
    old.setStatus(
        KvorumClusterStatusBuilder.builder(old.getStatus())
            .version(new KvorumClusterStatus.Version(PREVIOUS, PREVIOUS))
            .build());
    clusters().put(old);

    Builds upgraded = Builds.of(List.of(launcher));
    String version = upgraded.defaultVersion();
    run(upgraded, Optional.empty(), () -> assertThat(kv.get("key")).isEqualTo("kept"));
    assertThat(cluster().getStatus().version())
        .isEqualTo(new KvorumClusterStatus.Version(version, version));
  }

  private ObjectFiles<KvorumCluster> clusters() throws IOException {
    return new ObjectFiles<>(data.resolve("cluster"), KvorumCluster.class);
  }

  private KvorumCluster cluster() throws IOException {
    return clusters().all().getFirst();
  }

  private Optional<Path> manifest(String version) throws IOException {
    String text =
        """
        spec:
          replicas: 1
          version: %s
          storage: {size: 8Gi}
          tls: {client: {mode: Disabled}, peer: {mode: Disabled}}
          update: {minReadySeconds: 0}
        """;
    return Optional.of(Files.writeString(data.resolve("wanted.yaml"), text.formatted(version)));
  }

  private void run(Builds builds, Optional<Path> file, Runnable whenReady) throws Exception {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    Up up =
        new Up(
            new UpOptions(file, 1, data, ports.basePort()),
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
