package io.kvorum.operator.cluster.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.desired.Monitoring;
import io.kvorum.operator.cluster.desired.NetworkPolicies;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.StandbyStatus.State;
import io.kvorum.operator.crd.StandbyStatusBuilder;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What members and Jobs get for spec.standby and for bootstrap.etcdSnapshot. */
class StandbySourceTest {
  private static final String STANDBY =
      """
        standby:
          endpoints: ["https://a.example:2379", "https://b.example:4379"]
          caSecretRef: trust
          certificateSecretRef: client
          username: copier
          passwordSecretRef: login
        networkPolicy: {enabled: true, egress: true}
        monitoring: {prometheusRule: true}
      """;

  private static KvorumCluster in(State state, String spec) {
    KvorumCluster cluster = Examples.cluster(spec);
    cluster.setStatus(
        KvorumClusterStatusBuilder.builder()
            .standby(StandbyStatusBuilder.builder().state(state).authEnabled(true).build())
            .build());
    return cluster;
  }

  private static Pod pod(KvorumCluster cluster, Optional<SeedRestore> restore) {
    return MemberPod.pod(
        cluster,
        Examples.member("Voter"),
        Examples.owner(),
        Examples.DEFAULTS,
        new MemberPod.Start(Examples.joining(), true, false, restore));
  }

  @Test
  void membersGetTheSourceAndItsFiles() {
    KvorumCluster cluster = Examples.cluster(STANDBY);
    Pod pod = pod(cluster, Optional.empty());

    assertThat(
            PodConfig.options(cluster, Examples.member("Voter").getSpec(), Examples.joining())
                .file())
        .contains(
            """
            standby-cacert: '/etc/kvorum/tls/standby/ca.crt'
            standby-cert: '/etc/kvorum/tls/standby/tls.crt'
            standby-key: '/etc/kvorum/tls/standby/tls.key'
            standby-of: 'https://a.example:2379,https://b.example:4379'
            standby-password-file: '/etc/kvorum/tls/standby/password'
            standby-user: 'copier'
            """);
    assertThat(pod.getSpec().getContainers().getFirst().getVolumeMounts().getLast().getMountPath())
        .isEqualTo("/etc/kvorum/tls/standby");
    assertThat(pod.getSpec().getVolumes().getLast().getProjected().getSources())
        .allMatch(source -> source.getSecret().getOptional())
        .extracting(source ->
            source.getSecret().getName() + "/" + source.getSecret().getItems().getFirst().getPath())
        .containsExactly("trust/ca.crt", "client/tls.crt", "client/tls.key", "login/password");
  }

  @Test
  void onlyOtherSecretsRestartTheMembers() {
    String hash = TemplateHash.of(in(State.FOLLOWING, STANDBY), Examples.DEFAULTS);

    assertThat(pod(in(State.PROMOTED, STANDBY), Optional.empty()))
        .isEqualTo(pod(in(State.FOLLOWING, STANDBY), Optional.empty()));
    assertThat(
            TemplateHash.of(
                Examples.cluster(STANDBY.replace("a.example", "c.example")), Examples.DEFAULTS))
        .isEqualTo(hash);
    assertThat(
            TemplateHash.of(Examples.cluster(STANDBY.replace("login", "other")), Examples.DEFAULTS))
        .isNotEqualTo(hash);
  }

  @Test
  void theNetworkPolicyLetsMembersReachTheSource() {
    assertThat(
            NetworkPolicies.wanted(Examples.cluster(STANDBY), "")
                .getFirst()
                .getSpec()
                .getEgress()
                .getLast()
                .getPorts())
        .extracting(port -> port.getPort().getIntVal())
        .contains(2379, 4379);
  }

  @Test
  void jobsUseTheSourcesLoginUntilSpecAuthTakesOver() {
    String withAuth = STANDBY + "  auth: {enabled: true}\n";

    assertThat(StandbySource.loginOfJobs(in(State.FOLLOWING, withAuth))).isPresent();
    assertThat(StandbySource.loginOfJobs(in(State.PROMOTED, STANDBY))).isPresent();
    assertThat(StandbySource.loginOfJobs(in(State.PROMOTED, withAuth))).isEmpty();
  }

  @Test
  void theAlertsOfAStandbyEndWithItsPromotion() {
    assertThat(Monitoring.rules(in(State.FOLLOWING, STANDBY)).toString())
        .contains(
            "max(kvorum_standby_state{namespace=\"shop\",service=\"kv-metrics\",state=\"diverged\"})"
                + " == 1");
    assertThat(Monitoring.rules(in(State.PROMOTED, STANDBY)).toString()).doesNotContain("Standby");
  }

  private static Container importer(String spec) {
    KvorumCluster cluster = Examples.cluster(spec);
    return pod(
            cluster,
            Places.resolve(cluster.getSpec().bootstrap().etcdSnapshot(), Optional.empty())
                .restore())
        .getSpec()
        .getInitContainers()
        .getFirst();
  }

  @Test
  void aRestoreOfTheLatestBackupIsKeptWhenItsPodRestarts() {
    KvorumCluster cluster =
        Examples.cluster("  bootstrap: {etcdSnapshot: {location: 'pvc://old/a/etcd.db'}}\n");
    var storage =
        Places.resolve(cluster.getSpec().bootstrap().etcdSnapshot(), Optional.empty())
            .restore()
            .orElseThrow()
            .storage();
    var latest = new SeedRestore(storage, "", Optional.empty(), Optional.empty(), 1, true);

    Container restore = pod(cluster, Optional.of(latest)).getSpec().getInitContainers().getFirst();

    assertThat(restore.getArgs()).contains("--latest");
    assertThat(restore.getEnv())
        .extracting(variable -> variable.getName() + "=" + variable.getValue())
        .contains("KVORUM_RESTORE_ONCE=true");
  }

  @Test
  void aSnapshotOnAPvcIsImportedWithTheClustersRootPassword() {
    Container importer =
        importer(
            "  auth: {enabled: true}\n"
                + "  bootstrap: {etcdSnapshot: {location: 'pvc://old/a/etcd.db'}}\n");

    assertThat(importer.getArgs())
        .startsWith(
            "import",
            "/backup/a/etcd.db",
            "--data-dir=/var/lib/kvorum/data",
            "--skip-existing",
            "--revision-bump=1000000000",
            "--mark-compacted")
        .endsWith("--root-password-file=/etc/kvorum/credentials/password")
        .noneMatch(argument -> argument.startsWith("--result-file"));
    assertThat(importer.getVolumeMounts())
        .anyMatch(mount -> mount.getMountPath().equals("/backup") && mount.getReadOnly());
  }

  @Test
  void aSnapshotInABucketIsImportedWithTheBucketsCredentials() {
    Container importer =
        importer(
            """
              bootstrap:
                etcdSnapshot:
                  location: s3://old/etcd.db
                  revisionBump: 0
                  skipHashCheck: true
                  source: {s3: {bucket: old, endpoint: "https://s3.example", credentialsSecretRef: keys}}
            """);

    assertThat(importer.getArgs())
        .contains("s3://old/etcd.db", "--skip-hash-check", "--s3-endpoint=https://s3.example")
        .contains("--revision-bump=0")
        .doesNotContain("--mark-compacted");
    assertThat(importer.getEnv())
        .anyMatch(variable -> variable.getName().equals("AWS_SECRET_ACCESS_KEY"));
  }

  @Test
  void membersDoNotHoldBackARootPasswordForThePromotionIfTheSourceHasAuthentication() {
    String spec = "  auth: {enabled: true}\n  standby: {endpoints: ['https://etcd:2379']%s}";
    assertThat(AuthAtStart.configData(Examples.cluster(spec.formatted("")))).isNotEmpty();
    assertThat(
            AuthAtStart.configData(Examples.cluster(spec.formatted(", passwordSecretRef: source"))))
        .isEmpty();
  }
}
