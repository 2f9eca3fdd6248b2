package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.kubernetes.BackupCaches;
import io.kvorum.operator.backups.kubernetes.BackupRuntime;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.kubernetes.Inspections;
import io.kvorum.operator.cluster.kubernetes.certificates.KubernetesSecrets;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.kubernetes.KubernetesWebhook;
import io.kvorum.operator.injection.pod.Injection;
import io.kvorum.operator.injection.pod.Outcome;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.Refusal;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Uses a stub API server that serves the prepared reads and forbids everything else. */
class StubApiServerTest {
  private static final String CORE = "/api/v1/namespaces/shop/";
  private static final String KVORUM = "/apis/kvorum.io/v1alpha1/namespaces/shop/";

  private final Map<String, Object> answers = new ConcurrentHashMap<>();
  private final KvorumCluster cluster = Examples.cluster("");
  private final Pod pod =
      Serialization.unmarshal(
          """
          apiVersion: v1
          kind: Pod
          metadata: {name: web, namespace: shop, labels: {kvorum.io/inject: kv}}
          spec: {containers: [{name: web, image: web}]}
          status: {containerStatuses: [{name: %s, state: {running: {startedAt: t}}}]}
          """
              .formatted(BackupJob.CONTAINER),
          Pod.class);
  private HttpServer server;
  private KubernetesClient client;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::answer);
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:" + server.getAddress().getPort() + "/");
    client = new KubernetesClientBuilder().withConfig(config).build();
    answers.put(KVORUM + "kvorumclusters/kv", cluster);
    // The first request loads classes for longer than the webhook waits.
    client.resource(cluster).get();
  }

  @AfterEach
  void stop() {
    client.close();
    server.stop(0);
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      Object found = answers.get(exchange.getRequestURI().getPath());
      boolean allowed = found != null && exchange.getRequestMethod().equals("GET");
      Object body =
          allowed ? found : new StatusBuilder().withCode(403).withMessage("by policy").build();
      String text = body instanceof String plain ? plain : Serialization.asJson(body);
      exchange.sendResponseHeaders(allowed ? 200 : 403, 0);
      exchange.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
    }
  }

  private void list(String path, HasMetadata... items) {
    answers.put(path, Serialization.asJson(Map.of("items", List.of(items))));
  }

  private Secret secret(String name) {
    Secret secret = new SecretBuilder().withNewMetadata().withName(name).endMetadata().build();
    answers.put(CORE + "secrets/" + name, secret);
    return secret;
  }

  private Outcome inject(String repository) {
    var facts =
        new KubernetesWebhook(
            client, new KubernetesWebhook.Place("", "", ""), Set.of(), ClusterDns.UNKNOWN);
    return Injection.decide(pod, "shop", facts, new Defaults(repository, "cluster.local"));
  }

  private Inspections inspectionEnded(String terminated) {
    list(
        CORE + "pods",
        Serialization.unmarshal(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: %s, namespace: shop, creationTimestamp: "2020-01-01T00:00:00Z", labels: {kvorum.io/member: kv-4}}
            spec: {containers: [{name: kvorum}]}
            status: {containerStatuses: [{name: kvorum, state: {terminated: {%s}}}]}
            """
                .formatted(Names.inspection("kv-4"), terminated),
            Pod.class));
    Clock clock = Clock.systemUTC();
    return new Inspections(client, new Writes(client, new RefusalTracker(clock)), clock);
  }

  @Test
  void anInspectionThatCouldNotRunIsAProblemAndNoReport() {
    Map.of(
            "exitCode: 137, reason: OOMKilled",
            "OOMKilled",
            "exitCode: 1, message: permission denied",
            "permission denied",
            "exitCode: 0",
            "cannot read the pod's log")
        .forEach((terminated, problem) -> {
          Inspections inspections = inspectionEnded(terminated);
          assertThat(inspections.reports(cluster, List.of())).isEmpty();
          assertThat(inspections.problems().get("kv-4")).contains(problem);
        });
  }

  @Test
  void anInspectionThatFoundDamageReportsUnreadableData() {
    Inspections inspections =
        inspectionEnded("exitCode: 1, message: 'any words {\"data-state\":\"damaged\"}'");
    assertThat(inspections.reports(cluster, List.of()))
        .singleElement()
        .matches(report -> !report.readable());
    assertThat(inspections.problems()).isEmpty();
  }

  @Test
  void anAgentRunsTheImageThatTheMembersLastServedWith() {
    assertThat(Serialization.asJson(inject("first"))).contains("first:1.2.3");

    var record = RevisionRecord.first(cluster, Revision.of(cluster, new Defaults("first", "")));
    cluster.getMetadata().setAnnotations(Map.of(ClusterKeys.SERVED_REVISION.name(), record.text()));
    assertThat(Serialization.asJson(inject("typo"))).contains("first:1.2.3").doesNotContain("typo");
  }

  @Test
  void aPodWhoseSecretIsSomebodyElsesGetsNoAgent() {
    Secret secret = secret("kvorum-agent-web");
    client.secrets().inNamespace("shop").withName("kvorum-agent-web").get();
    assertThat(inject("kvorum")).asString().contains("Secret kvorum-agent-web exists already");

    secret
        .getMetadata()
        .setLabels(
            Map.of(UserKeys.AGENT_OF.name(), "kv", UserKeys.AGENT_OF_NAMESPACE.name(), "shop"));
    assertThat(inject("kvorum")).isInstanceOf(Outcome.Patched.class);
  }

  @Test
  void aPodGetsTheSecretOfACronJobOnlyThroughItsOwnJob() {
    Job job =
        new JobBuilder()
            .withNewMetadata()
            .withName("run")
            .withUid("j")
            .addNewOwnerReference()
            .withApiVersion("batch/v1")
            .withKind("CronJob")
            .withName("tick")
            .endOwnerReference()
            .endMetadata()
            .build();
    answers.put("/apis/batch/v1/namespaces/shop/jobs/run", job);
    // The first request loads classes, which can exceed the webhook's deadline.
    client.batch().v1().jobs().inNamespace("shop").withName("run").get();
    pod.getMetadata().setOwnerReferences(List.of(Owners.controlledBy(job)));
    assertThat(Serialization.asJson(inject("kvorum"))).contains("kvorum-cronjob-a4405b49-tick");

    job.getMetadata().setUid("another");
    assertThat(Serialization.asJson(inject("kvorum"))).contains("kvorum-job-a4405b49-run");
  }

  @Test
  void onlyTheSecretsOfAFormerClusterOfTheSameNameAreHidden() {
    // These are read by name, and do not count without a label or an owner.
    for (Names.Plane plane : Names.Plane.values()) {
      secret(Names.authority("kv", plane));
      secret(Names.trustState("kv", plane));
    }
    list(CORE + "secrets");
    for (String name : List.of("kv", "other")) {
      var owner = Owners.controlledBy(cluster).edit().withName(name).withUid("another").build();
      secret(name + "-root").getMetadata().setOwnerReferences(List.of(owner));
    }
    Clock clock = Clock.systemUTC();
    var secrets =
        new KubernetesSecrets(client, new Applier(client, new RefusalTracker(clock), clock));

    assertThat(secrets.read(cluster, Set.of("kv-root", "other-root")))
        .containsOnlyKeys("other-root");
  }

  @Test
  void refusedChangesAndDeletionsAreKeptForTheStatus() {
    RefusalTracker refusals = new RefusalTracker(Clock.systemUTC());
    Writes writes = new Writes(client, refusals);

    assertThatThrownBy(() -> writes.merge(cluster, Map.of())).isInstanceOf(RefusedException.class);
    assertThatThrownBy(() -> writes.deletePod("shop", "kv-0", "u"))
        .isInstanceOf(RefusedException.class);
    assertThat(refusals.present())
        .extracting(Refusal::text)
        .containsExactly("KvorumCluster kv: by policy", "Pod kv-0: by policy");
  }

  @Test
  void ofTheLogOfARunningJobOnlyTheLastProgressIsShown() {
    KvorumBackup backup =
        Serialization.unmarshal(
            "metadata: {name: b, namespace: shop, uid: u}\nspec: {clusterRef: kv}",
            KvorumBackup.class);
    Job job =
        new JobBuilder()
            .withNewMetadata()
            .withName("b-backup-1")
            .withUid("j")
            .withNamespace("shop")
            .addToLabels(BackupKeys.BACKUP_JOB.name(), "backup")
            .withOwnerReferences(Owners.controlledBy(backup))
            .endMetadata()
            .build();
    list("/apis/batch/v1/namespaces/shop/jobs", job);
    pod.getMetadata().setOwnerReferences(List.of(Owners.controlledBy(job)));
    list(CORE + "pods", pod);
    FreshCaches caches = new FreshCaches(client);
    BackupRuntime runtime =
        new BackupRuntime(
            new Installation(
                client, caches, Examples.DEFAULTS, Clock.systemUTC(), new SecureRandom(), "test"),
            new NoBackups());
    assertThat(runtime.observe(backup).jobs().getFirst().message()).as("without a log").isEmpty();

    String last = "segments: 1.2 GB of 4.0 GB, 80.0 MB/s, 35 s left";
    String line = "{\"progress\":{\"amount\":\"1.2 GB\",\"text\":\"" + last + "\"}}";
    answers.put(CORE + "pods/web/log", "log: 3 B in 0.1 s\n" + line + "\nwarning: other text\n");
    assertThat(runtime.observe(backup).jobs().getFirst().message()).isEqualTo(last);
  }

  private static final class NoBackups implements BackupCaches {
    @Override
    public List<KvorumBackup> backups(String namespace) {
      return List.of();
    }

    @Override
    public List<KvorumBackupSchedule> schedules(String namespace) {
      return List.of();
    }

    @Override
    public List<Job> jobs(KvorumBackup backup) {
      return List.of();
    }
  }
}
