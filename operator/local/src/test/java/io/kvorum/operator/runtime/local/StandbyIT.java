package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.StandbyStatus.State;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters of one real member start as a standby or from a snapshot, and get quotas. */
class StandbyIT {
  private static final String SECURE = "auth: {enabled: true}";
  private static final List<String> CHEAP_LOGINS = List.of("bcrypt-cost", "4");

  @TempDir Path first;
  @TempDir Path second;

  private static boolean has(KvorumClusterStatus status, String type, String reason) {
    return status
        .condition(type)
        .filter(condition -> condition.reason().equals(reason))
        .isPresent();
  }

  private static void start(LocalLab lab, String spec) throws IOException, InterruptedException {
    lab.security(spec);
    lab.want(1, CHEAP_LOGINS);
    lab.until("ready", status -> has(status, "Ready", "AllHealthy"));
  }

  /** Gives the standby the source's CA and password, and returns its spec.standby. */
  private static String standbyOf(LocalLab source, Path standby) throws IOException {
    Path secret = Files.createDirectories(standby.resolve("data/secrets/source"));
    Files.copy(source.data().resolve("tls/ca.crt"), secret.resolve("ca.crt"));
    Files.copy(source.data().resolve("root-password"), secret.resolve("password"));
    return "\n  standby: {endpoints: ['%s'], caSecretRef: source, passwordSecretRef: source}"
        .formatted(source.endpoints().getFirst().clientUrl());
  }

  private static KvorumOperationStatus run(LocalLab lab, String name, String task)
      throws IOException, InterruptedException {
    lab.ask(
        new KubernetesSerialization()
            .unmarshal(
                "metadata: {name: %s}\nspec: {clusterRef: lab, %s}".formatted(name, task),
                KvorumOperation.class));
    lab.until(
        name,
        status -> lab.operation(name).filter(operation -> operation.phase().isFinal()).isPresent());
    return lab.operation(name).orElseThrow();
  }

  private static void untilRootHasItsOwnPassword(LocalLab lab)
      throws IOException, InterruptedException {
    lab.until(
        "root's own password",
        status -> {
          try {
            return lab.kv().get("early").equals("1");
          } catch (StatusRuntimeException refused) {
            return false;
          }
        });
  }

  @Test
  void aStandbyFollowsIsPromotedAndFailsBack() throws Exception {
    try (LocalLab primary = new LocalLab(first);
        LocalLab site = new LocalLab(second)) {
      start(primary, SECURE);
      primary.kv().put("early", "1");
      start(site, SECURE + standbyOf(primary, second));
      site.until("in sync", status -> has(status, "StandbyInSync", "Following"));
      assertThat(site.kv().get("early")).isEqualTo("1");
      assertThatThrownBy(() -> site.kv().put("refused", ""))
          .hasMessageContaining("read-only standby");
      long process = site.pid("lab-0");

      primary.kv().put("late", "2");
      KvorumOperationStatus promotion = run(site, "promote", "promote: {}");
      assertThat(promotion.phase()).as(promotion.message()).isEqualTo(Phase.SUCCEEDED);
      site.until(
          "settled",
          status -> has(status, "Ready", "AllHealthy") && has(status, "Progressing", "Stable"));
      untilRootHasItsOwnPassword(site);
      assertThat(site.pid("lab-0")).isEqualTo(process);
      assertThat(site.kv().get("late")).isEqualTo("2");
      site.kv().put("promoted", "3");
      assertThat(run(site, "stale", "follow: {}").phase()).isEqualTo(Phase.REJECTED);

      start(primary, SECURE + standbyOf(site, first));
      primary.until("still a primary", status -> has(status, "StandbyInSync", "NotFollowing"));
      KvorumOperationStatus failback = run(primary, "follow", "follow: {}");
      assertThat(failback.phase()).as(failback.message()).isEqualTo(Phase.SUCCEEDED);
      primary.until("caught up", status -> status.standby().revision() == 4);

      site.close();
      assertThat(run(primary, "gentle", "promote: {}").phase()).isEqualTo(Phase.FAILED);
      assertThat(run(primary, "forced", "promote: {force: true}").phase())
          .isEqualTo(Phase.SUCCEEDED);
      untilRootHasItsOwnPassword(primary);
      assertThat(primary.status().standby().state()).isEqualTo(State.PROMOTED);
      assertThat(primary.kv().get("promoted")).isEqualTo("3");
    }
  }

  @Test
  void aStandbyGrowsBeforeItsProtectedSourceResponds() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        LocalLab site = new LocalLab(second)) {
      Path secret = Files.createDirectories(second.resolve("data/secrets/source"));
      Files.writeString(secret.resolve("password"), "of the source");
      site.security(
          SECURE
              + "\n  standby: {endpoints: ['http://127.0.0.1:%d'], passwordSecretRef: source}"
                  .formatted(silent.getLocalPort()));
      site.want(3, CHEAP_LOGINS);
      site.until(
          "three voters",
          status -> status.replicas() == 3 && has(status, "Ready", "StandbySeeding"));
    }
  }

  @Test
  void aClusterStartsFromASnapshotAndGetsQuotas() throws Exception {
    Path snapshot = first.resolve("etcd.db");
    try (LocalLab old = new LocalLab(first)) {
      start(old, "tls: {client: {mode: Disabled}, peer: {mode: Disabled}}");
      old.kv().put("team/a", "1");
      try (var root = old.root("former")) {
        root.enableAuth(old.endpoints(), "former");
        root.disableAuth(old.endpoints());
      }
      save(old.endpoints().getFirst().clientUrl(), snapshot);
    }
    try (LocalLab lab = new LocalLab(second)) {
      String imported =
          SECURE + "\n  bootstrap: {etcdSnapshot: {location: 'file://" + snapshot + "'}}";
      start(lab, imported + "\n  quotas: [{prefix: team/, maxKeys: 1}]");
      assertThat(lab.kv().get("team/a")).isEqualTo("1");
      assertThat(lab.status().memory().revisionFloor()).isGreaterThan(1_000_000_000L);

      lab.until("the quota", status -> has(status, "QuotasApplied", "Applied"));
      assertThatThrownBy(() -> lab.kv().put("team/b", "")).hasMessageContaining("quota exceeded");
      start(lab, imported);
      lab.until(
          "no quota",
          status ->
              lab.observe().quotas() instanceof QuotaState.Listed listed
                  && listed.quotas().isEmpty());
      lab.kv().put("team/b", "");
    }
  }

  private static void save(String clientUrl, Path file) throws IOException {
    URI url = URI.create(clientUrl);
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                url.getHost(), url.getPort(), InsecureChannelCredentials.create())
            .build();
    try (OutputStream out = Files.newOutputStream(file)) {
      Iterator<SnapshotResponse> parts =
          MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
      while (parts.hasNext()) {
        parts.next().getBlob().writeTo(out);
      }
    } finally {
      channel.shutdownNow();
    }
  }
}
