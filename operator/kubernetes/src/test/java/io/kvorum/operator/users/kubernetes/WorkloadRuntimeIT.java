package io.kvorum.operator.users.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.kubernetes.KubernetesRuntime;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.injection.pod.Injection;
import io.kvorum.operator.injection.pod.InjectionContext;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Pem;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.ReducedCopies;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.shared.store.Permission.Access;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Workload;
import io.kvorum.operator.users.workload.ModelUsers;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Workloads on a real API server without nodes: the test plays their controllers and the store. */
class WorkloadRuntimeIT extends ApiServerFixture {
  private static final String SECRET = "kvorum-agent-web";
  private static final String POD_SPEC =
      "{restartPolicy: Never, securityContext: {runAsNonRoot: true, runAsUser: 7, seccompProfile: {type: RuntimeDefault}},"
          + " containers: [{name: app, image: none, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}";
  private static final String TEMPLATE = "template: {metadata: {labels: {kvorum.io/inject: kv}}, spec: " + POD_SPEC + "}";

  private final ModelUsers users = new ModelUsers();
  private WorkloadRuntime workloads;
  private Optional<List<Secret>> staleSecrets = Optional.empty();
  private boolean podCacheLags;

  @BeforeEach
  void runningMember() {
    start();
    role(MEMBER, "Voter");
    pass();
    client.resource(pod()).subresource("status").patch(PatchContext.of(PatchType.JSON_MERGE), "{\"status\": {\"podIP\": \"192.0.2.1\"}}");
    assertThat(pod().getStatus().getPodIP()).isEqualTo("192.0.2.1");
    assertThat(pod().getMetadata().getLabels()).containsEntry(ClusterKeys.ROLE.name(), Names.VOTER);
    workloads = restarted();
  }

  private WorkloadRuntime restarted() {
    return workloadsOf("kv");
  }

  private WorkloadRuntime workloadsOf(String cluster) {
    Installation installation =
        new Installation(
            client, new LaggingSecrets(), new Defaults("kvorum/kvorum", "cluster.local"), Clock.systemUTC(), new SecureRandom(), "it");
    return new WorkloadRuntime(installation, new FreshWorkloads(), Optional.empty(), Set.of(), new ClusterRef(namespace, cluster), store -> users);
  }

  private final class LaggingSecrets extends FreshCaches {
    LaggingSecrets() {
      super(ApiServerFixture.client);
    }

    @Override
    public Optional<List<Secret>> secrets(String namespace, String cluster) {
      return staleSecrets.or(() -> super.secrets(namespace, cluster));
    }
  }

  @Test
  void aStaleCacheOfTheClustersSecretsReachesNoWorkload() {
    staleSecrets = new FreshCaches(client).secrets(namespace, "kv");
    runtime.rotateCertificates(Authority.Phase.TRUST_BOTH);
    pass();
    pod(namespace, "web", Map.of());

    look();

    assertThat(Pem.certificates(text(SECRET, Secrets.AUTHORITY))).hasSize(2);
  }

  private final class FreshWorkloads implements WorkloadCaches {
    @Override
    public List<Pod> agentPods() {
      return podCacheLags ? List.of() : ReducedCopies.ofAgents(client.pods().inAnyNamespace().withLabel(InjectionKeys.INJECT.name()).list().getItems());
    }

    @Override
    public List<Pod> agentPods(ClusterRef cluster) {
      return agentPods().stream().filter(pod -> Declaration.of(pod.getMetadata(), pod.getMetadata().getNamespace()).orElseThrow().cluster().equals(cluster)).toList();
    }

    @Override
    public List<Secret> agentSecrets(ClusterRef cluster) {
      return client.secrets().inAnyNamespace().withLabel(UserKeys.AGENT_OF.name(), cluster.name()).withLabel(UserKeys.AGENT_OF_NAMESPACE.name(), cluster.namespace()).list().getItems();
    }

    @Override
    public Optional<Secret> agentSecret(Workload workload) {
      return Optional.ofNullable(client.secrets().inNamespace(workload.namespace()).withName(workload.secret()).get())
          .filter(secret -> AgentSecret.cluster(secret).isPresent());
    }
  }

  /** Two passes: the second proves passwords. */
  private WorkloadRuntime.Outcome look() {
    KvorumCluster cluster = client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get();
    workloads.pass(cluster);
    return workloads.pass(cluster);
  }

  private String user() {
    return "agent:" + namespace + ":web";
  }

  private Secret secret() {
    return client.secrets().inNamespace(namespace).withName(SECRET).get();
  }

  private void pod(String in, String name, Map<String, String> annotations) {
    Pod pod =
        Serialization.unmarshal(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: %s, labels: {kvorum.io/inject: kv}}
            spec:
              securityContext: {runAsNonRoot: true, runAsUser: 7, seccompProfile: {type: RuntimeDefault}}
              containers:
              - {name: app, image: none, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}
            """
                .formatted(name),
            Pod.class);
    client.resource(new PodBuilder(pod).editMetadata().withNamespace(in).addToAnnotations(annotations).endMetadata().build()).create();
  }

  private void delete(String pod) {
    client.pods().inNamespace(namespace).withName(pod).withGracePeriod(0).delete();
    await(() -> client.pods().inNamespace(namespace).withName(pod).get() == null);
  }

  private List<String> events(String in, EventReason reason) {
    return client.events().v1().events().inNamespace(in).list().getItems().stream()
        .filter(event -> reason.text().equals(event.getReason()))
        .map(event -> event.getRegarding().getName() + ": " + event.getNote())
        .toList();
  }

  @Test
  void aWorkloadHasItsSecretAndItsUserUntilItIsGone() {
    pod(namespace, "web", Map.of(InjectionKeys.PREFIXES.name(), "web/", InjectionKeys.REGISTER.name(), "cart"));
    assertThat(look().problems()).isEmpty();

    assertThat(secret().getData()).containsOnlyKeys("ca.crt", "username", "password");
    assertThat(text(SECRET, "username")).isEqualTo(user());
    assertThat(text(SECRET, "ca.crt")).isEqualTo(client.configMaps().inNamespace(namespace).withName("kv-ca").get().getData().get("ca.crt"));
    assertThat(users.passwords).containsEntry(user(), text(SECRET, "password"));
    assertThat(text(SECRET, "password")).hasSizeGreaterThanOrEqualTo(43);
    assertThat(users.roles.get(user()))
        .containsExactlyInAnyOrder(
            Permission.prefix("web/", Access.READWRITE), Permission.prefix("services/cart/", Access.READWRITE), Permission.prefix("services/", Access.READ));
    String version = secret().getMetadata().getResourceVersion();
    look();
    assertThat(secret().getMetadata().getResourceVersion()).as("nothing is written twice").isEqualTo(version);

    delete("web");
    workloads = restarted();
    look();
    assertThat(secret()).isNull();
    assertThat(users.users).isEmpty();
    assertThat(users.roles).isEmpty();
    assertThat(events(namespace, EventReason.WORKLOAD_ADMITTED)).hasSize(1);
    assertThat(events(namespace, EventReason.WORKLOAD_REVOKED)).hasSize(1);
  }

  @Test
  void aRotatedAuthorityComesToTheSecretAndThePasswordStays() {
    pod(namespace, "web", Map.of());
    look();
    String password = text(SECRET, "password");
    String before = text(SECRET, "ca.crt");

    runtime.rotateCertificates(Phase.TRUST_BOTH);
    pass();
    look();

    assertThat(text(SECRET, "ca.crt")).startsWith(before).isNotEqualTo(before);
    assertThat(text(SECRET, "password")).isEqualTo(password);
  }

  @Test
  void aCertificateComesWithTheDemandForItAndStaysForRunningAgents() {
    apply("auth: {enabled: true}, tls: {client: {mode: Managed, clientAuth: Required}}");
    pod(namespace, "web", Map.of());
    look();
    assertThat(Pem.certificates(text(SECRET, Secrets.CERTIFICATE)).getFirst().getSubjectX500Principal().getName()).isEqualTo("O=kvorum-agent");
    String before = text(SECRET, Secrets.KEY);
    look();
    assertThat(text(SECRET, Secrets.KEY)).isEqualTo(before);

    apply("auth: {enabled: true}, tls: {client: {mode: Managed}}");
    look();
    assertThat(text(SECRET, Secrets.KEY)).isEqualTo(before);
  }

  @Test
  void theCertificateNamesTheUserOnlyWhileAnAgentHasNoPassword() {
    Supplier<String> subject = () -> Pem.certificates(text(SECRET, Secrets.CERTIFICATE)).getFirst().getSubjectX500Principal().getName();
    apply("auth: {enabled: false}, tls: {client: {mode: Managed, clientAuth: Required}}");
    client.resource(asking("old", "kv").editSpec().addNewInitContainerLike(asking("old", "kv").buildSpec().getContainers().getFirst())
        .withName(AgentContainer.NAME).withArgs("--cert=tls.crt").endInitContainer().endSpec().build()).create();
    look();
    assertThat(subject.get()).isEqualTo("CN=" + user());

    apply("auth: {enabled: true}, tls: {client: {mode: Managed, clientAuth: Required}}");
    admitted("new", "kv");
    look();
    assertThat(subject.get()).isEqualTo("CN=" + user());

    delete("old");
    look();
    assertThat(subject.get()).isEqualTo("O=kvorum-agent");
  }

  @Test
  void theSecretRemembersTheTemplatesThatHaveHadAgents() {
    for (String hash : List.of("first", "second")) {
      client.resource(asking(hash, "kv").editMetadata().addToLabels("pod-template-hash", hash).endMetadata().editSpec()
          .addNewInitContainerLike(asking(hash, "kv").buildSpec().getContainers().getFirst()).withName(AgentContainer.NAME).endInitContainer().endSpec().build()).create();
      look();
    }
    client.resource(asking("none", "kv").editMetadata().addToLabels("pod-template-hash", "none").endMetadata().build()).create();
    delete("first");
    look();
    assertThat(secret().getMetadata().getAnnotations()).containsEntry("kvorum.io/served-templates", "second,first");
  }

  @Test
  void withoutUsersAndWithoutTlsTheSecretIsEmptyAndStillThere() {
    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").delete();
    apply("tls: {client: {mode: Disabled}}");
    pod(namespace, "web", Map.of());

    look();

    assertThat(secret()).isNotNull();
    assertThat(secret().getData()).isNullOrEmpty();
    assertThat(users.users).isEmpty();
  }

  @Test
  void aRunningAgentHasItsPasswordBeforeAuthenticationIsEnabled() {
    apply("auth: {enabled: false}");
    pod(namespace, "web", Map.of());
    look();
    String mounted = text(SECRET, "password");
    assertThat(users.users).isEmpty();

    apply("auth: {enabled: true}");
    look();
    assertThat(users.passwords).containsEntry(user(), mounted);
  }

  @Test
  void aDeploymentOfNoReplicasKeepsItsUserAndALabelTakenOffTakesItAway() {
    String deployment =
        """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web, namespace: %s}
        spec:
          replicas: 0
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web%s}, annotations: {kvorum.io/prefixes: web/}}
            spec: {containers: [{name: app, image: none}]}
        """;
    client.resource(Serialization.unmarshal(deployment.formatted(namespace, ", kvorum.io/inject: kv"), Deployment.class)).create();
    pod(namespace, "web", Map.of(InjectionKeys.PREFIXES.name(), "web/"));
    look();
    delete("web");
    look();
    assertThat(users.users).containsKey(user());
    assertThat(secret()).isNotNull();

    client.apps().deployments().inNamespace(namespace).withName("web").delete();
    await(() -> client.apps().deployments().inNamespace(namespace).withName("web").get() == null);
    client.resource(Serialization.unmarshal(deployment.formatted(namespace, ""), Deployment.class)).create();
    look();
    assertThat(users.users).isEmpty();
    assertThat(secret()).isNull();
  }

  @Test
  void anotherNamespaceGetsWhatIsListedAndIsToldOnceWhatIsNot() {
    String far = namespace + "-far";
    client.resource(new NamespaceBuilder().withNewMetadata().withName(far).endMetadata().build()).create();
    pod(far, "web", Map.of(InjectionKeys.INJECT_NAMESPACE.name(), namespace, InjectionKeys.PREFIXES.name(), "far/"));
    look();
    assertThat(look().problems()).as("told there, and not to the cluster").isEmpty();
    assertThat(client.secrets().inNamespace(far).withName(SECRET).get()).isNull();
    assertThat(users.users).isEmpty();
    assertThat(events(far, EventReason.WORKLOAD_REFUSED)).singleElement().asString().endsWith("lists the namespace " + far + " in spec.injection");

    String twice = "{name: " + far + ", prefixes: [far/]}";
    assertThatThrownBy(() -> apply("injection: {namespaces: [" + twice + ", " + twice + "]}")).hasMessageContaining("each namespace may be listed only once");
    apply("auth: {enabled: true}, injection: {namespaces: [{name: " + far + ", prefixes: [far/]}]}");
    assertThat(look().problems()).isEmpty();
    assertThat(users.users).containsKey("agent:" + far + ":web");
    assertThat(Secrets.value(client.secrets().inNamespace(far).withName(SECRET).get(), "username")).isEqualTo("agent:" + far + ":web");
    client.namespaces().withName(far).delete();
  }

  @Test
  void aStoreThatDoesNotAnswerIsAskedAgainAndASecretOfSomebodyElseIsLeftAlone() {
    users.reachable = false;
    pod(namespace, "web", Map.of());
    WorkloadRuntime.Outcome outcome = look();
    assertThat(outcome.again()).isTrue();
    assertThat(outcome.problems()).containsExactly("the store's users could not be read: kv-0: no connection");
    users.reachable = true;
    assertThat(look().again()).isFalse();
    assertThat(users.users).containsKey(user());

    client.resource(new SecretBuilder().withNewMetadata().withName("kvorum-agent-job").withNamespace(namespace).endMetadata().addToStringData("mine", "1").build()).create();
    pod(namespace, "job", Map.of());
    assertThat(look().problems()).containsExactly(namespace + "/job: the Secret kvorum-agent-job exists already and was not created by the operator");
    assertThat(client.secrets().inNamespace(namespace).withName("kvorum-agent-job").get().getData()).containsOnlyKeys("mine");
    assertThat(users.users).doesNotContainKey("agent:" + namespace + ":job");
  }

  @Test
  void aSecretOutlivesItsClusterOnlyAsLongAsTheWorkload() {
    pod(namespace, "web", Map.of());
    look();
    OrphanedSecrets orphans = new OrphanedSecrets(client, Clock.systemUTC());
    orphans.deleteIfOver(secret());
    assertThat(secret()).as("the cluster is there").isNotNull();

    runtime.surroundings();
    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").delete();
    await(() -> client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get() == null);
    orphans.deleteIfOver(secret());
    assertThat(secret()).as("the workload is there").isNotNull();
    delete("web");
    orphans.deleteIfOver(secret());
    assertThat(secret()).isNull();
  }

  @Test
  void aSecretThatIsRestoredBeforeItsClusterAndItsPodKeepsItsPassword() {
    pod(namespace, "web", Map.of());
    look();
    String password = text(SECRET, "password");
    Secret saved = new SecretBuilder(secret()).editMetadata().withUid(null).withResourceVersion(null).endMetadata().build();
    delete("web");
    client.resource(saved).delete();
    client.resource(saved).create();

    Secret withoutCluster = new SecretBuilder(secret()).editMetadata().addToLabels(UserKeys.AGENT_OF.name(), "not-restored-yet").endMetadata().build();
    new OrphanedSecrets(client, Clock.systemUTC()).deleteIfOver(withoutCluster);
    look();
    assertThat(users.passwords).containsEntry(user(), password);
    pod(namespace, "web", Map.of());
    look();
    assertThat(text(SECRET, "password")).isEqualTo(password);
    assertThat(users.passwords).containsEntry(user(), password);

    delete("web");
    look();
    assertThat(secret()).as("once it has served its workload it ends with it").isNull();
  }

  @Test
  void aRefusedPodGetsOneEventAlsoFromAnOperatorThatHasForgottenIt() {
    pod(namespace, "web", Map.of(InjectionKeys.REGISTER.name(), "Not_A_Label"));
    look();
    workloads = restarted();
    look();

    assertThat(events(namespace, EventReason.WORKLOAD_REFUSED)).hasSize(1);
  }

  @Test
  void aSecretThatIsRefusedIsReportedInTheWordsOfTheApiServer() {
    pod(namespace, "web", Map.of());
    look();
    client.resource(secret()).patch(PatchContext.of(PatchType.JSON_MERGE), "{\"immutable\": true}");
    runtime.rotateCertificates(Phase.TRUST_BOTH);
    pass();

    assertThat(look().problems()).anySatisfy(problem -> assertThat(problem).contains("cannot write its Secret", "immutable"));
  }

  @Test
  void aPodThatTheCacheLacksKeepsItsUserAndItsSecret() {
    pod(namespace, "web", Map.of());
    look();
    podCacheLags = true;
    look();
    assertThat(secret()).isNotNull();
    assertThat(users.passwords).containsEntry(user(), text(SECRET, "password"));
  }

  private HasMetadata created(String yaml) {
    return client.resource("---\n" + yaml).inNamespace(namespace).create();
  }

  private void mounting(PodBuilder pod, String secret) {
    client.resource(pod.editSpec().addNewVolume().withName("kvorum-agent-credentials").withNewSecret().withSecretName(secret).endSecret().endVolume().endSpec().build()).create();
  }

  /** A pod of the workload "web". */
  private PodBuilder asking(String name, String cluster) {
    String yaml = "metadata: {name: %s, generateName: web-, namespace: %s, labels: {kvorum.io/inject: %s}}\nspec: %s";
    return new PodBuilder(Serialization.unmarshal(yaml.formatted(name, namespace, cluster, POD_SPEC), Pod.class));
  }

  /** Creates a pod with the Secret that the webhook chooses, and returns its name. Only the webhook sees the owners, so that no controller interferes. */
  private String admitted(String name, String cluster, OwnerReference... owners) {
    InjectionContext context =
        new InjectionContext() {
          @Override
          public Optional<KvorumCluster> cluster(ClusterRef asked) {
            return Optional.of(client.resources(KvorumCluster.class).inNamespace(namespace).withName(asked.name()).get());
          }

          @Override
          public Optional<Secret> agentSecret(Workload workload) {
            return Optional.ofNullable(client.secrets().inNamespace(namespace).withName(workload.secret()).get());
          }

          @Override
          public Optional<Job> job(String in, String job) {
            return Optional.ofNullable(client.batch().v1().jobs().inNamespace(in).withName(job).get());
          }
        };
    Pod pod = asking(name, cluster).editMetadata().withOwnerReferences(owners).endMetadata().build();
    String patch = Serialization.asJson(Injection.decide(pod, namespace, context, new Defaults("kvorum/kvorum", "cluster.local")));
    String secret = Serialization.unmarshal(patch, JsonNode.class).findValue("secretName").asText();
    mounting(asking(name, cluster).editMetadata().withGenerateName(Workload.of(pod).name() + "-").endMetadata(), secret);
    return secret;
  }

  /** Creates the cluster "other", which has no members, and returns one pass over its workloads. */
  private Supplier<List<String>> otherCluster() {
    created("{apiVersion: kvorum.io/v1alpha1, kind: KvorumCluster, metadata: {name: other}, spec: {version: 0.8.0, storage: {size: 1Gi}}}");
    KubernetesRuntime other = runtime("other", "kvorum/kvorum");
    other.applyBase(other.surroundings());
    return () -> {
      try (WorkloadRuntime its = workloadsOf("other")) {
        return its.pass(client.resources(KvorumCluster.class).inNamespace(namespace).withName("other").get()).problems();
      }
    };
  }

  private OwnerReference job(String name, OwnerReference... owners) {
    String yaml = "{apiVersion: batch/v1, kind: Job, metadata: {name: %s, ownerReferences: %s}, spec: {suspend: true, %s}}";
    return Owners.controlledBy(created(yaml.formatted(name, Serialization.asJson(owners), TEMPLATE)));
  }

  @Test
  void aCanaryAndItsRollbackLeaveTheSecretOfTheOldPodsAlone() {
    Supplier<List<String>> other = otherCluster();
    mounting(asking("old", "other"), SECRET);
    other.get();
    Secret before = secret();

    String canary = admitted("canary", "kv");
    assertThat(canary).isNotEqualTo(SECRET);
    assertThat(look().problems()).isEmpty();
    assertThat(other.get()).isEmpty();
    assertThat(text(canary, "ca.crt")).isNotEqualTo(text(SECRET, "ca.crt"));
    assertThat(users.passwords).containsExactly(Map.entry(text(canary, "username"), text(canary, "password")));
    assertThat(admitted("back", "other")).isEqualTo(SECRET);

    delete("canary");
    look();
    assertThat(users.users).isEmpty();
    assertThat(client.secrets().inNamespace(namespace).withName(canary).get()).isNull();
    assertThat(secret()).isEqualTo(before);
  }

  @Test
  void aWorkloadThatHasMovedKeepsItsNewSecret() {
    Supplier<List<String>> other = otherCluster();
    admitted("old", "kv");
    look();
    String moved = admitted("new", "other");
    other.get();
    delete("old");
    look();

    assertThat(secret()).isNull();
    assertThat(admitted("next", "other")).isEqualTo(moved);
    client.resources(KvorumCluster.class).inNamespace(namespace).withName("other").delete();
    new OrphanedSecrets(client, Clock.systemUTC()).deleteIfOver(client.secrets().inNamespace(namespace).withName(moved).get());
    assertThat(text(moved, "password")).isNotEmpty();
  }

  @Test
  void aSecretThatPodsOfTwoClustersMountChangesItsClusterOnlyAfterTheOldPods() {
    mounting(asking("old", "other"), SECRET);
    otherCluster().get();
    Secret before = secret();
    mounting(asking("new", "kv"), SECRET);

    assertThat(look().problems()).singleElement().asString().contains("pods of the cluster " + namespace + "/other still use the Secret");
    assertThat(secret()).isEqualTo(before);
    delete("old");
    assertThat(look().problems()).isEmpty();
    assertThat(users.passwords).containsEntry(user(), text(SECRET, "password"));
  }

  @Test
  void aCronJobHasOneUserOfItsOwnUntilItIsDeleted() {
    HasMetadata cronJob =
        created("{apiVersion: batch/v1, kind: CronJob, metadata: {name: web}, spec: {schedule: '@monthly', suspend: true, jobTemplate: {spec: {" + TEMPLATE + "}}}}");
    OwnerReference owner = Owners.controlledBy(cronJob);
    String secret = admitted("first", "kv", job("web-29978641", owner));
    look();
    delete("first");
    client.batch().v1().jobs().inNamespace(namespace).withName("web-29978641").delete();
    workloads = restarted();
    look();
    assertThat(users.passwords).hasSize(1).containsEntry(text(secret, "username"), text(secret, "password"));

    apply("auth: {enabled: true}, paused: true");
    assertThat(admitted("second", "kv", job("by-hand", owner.edit().withController(null).build()))).isEqualTo(secret);
    assertThat(look().problems()).isEmpty();
    assertThat(List.of(secret, admitted("a", "kv"), admitted("b", "kv", job("web")), admitted("c", "kv", job("web-29978642")))).doesNotHaveDuplicates();

    String user = text(secret, "username");
    apply("auth: {enabled: true}");
    delete("second");
    client.resource(cronJob).delete();
    look();
    assertThat(users.users).hasSize(3).doesNotContainKey(user);
    assertThat(client.secrets().inNamespace(namespace).withName(secret).get()).isNull();
  }

  @Test
  void aPausedClusterReportsTheWorkloadsThatWaitAndChangesNothing() {
    pod(namespace, "served", Map.of());
    pod(namespace, "wider", Map.of());
    look();
    apply("auth: {enabled: true}, paused: true");
    delete("wider");
    pod(namespace, "wider", Map.of(InjectionKeys.PREFIXES.name(), "more/"));
    pod(namespace, "web", Map.of());
    workloads = restarted();

    assertThat(look().problems())
        .containsExactly(namespace + "/web waits for its Secret: the cluster is paused", namespace + "/wider waits for its user or permissions: the cluster is paused");
    assertThat(secret()).isNull();
  }

  @Test
  void aHibernatingClusterCreatesUsersWhileItRunsAndThenReportsWhoWaits() {
    apply("auth: {enabled: true}, hibernated: true");
    pod(namespace, "early", Map.of());
    assertThat(look().problems()).isEmpty();
    assertThat(users.users).hasSize(1);

    delete("early");
    delete(MEMBER);
    pod(namespace, "web", Map.of());
    assertThat(look().problems()).containsExactly(namespace + "/web waits for its user or permissions: the cluster has no running member");
  }
}
