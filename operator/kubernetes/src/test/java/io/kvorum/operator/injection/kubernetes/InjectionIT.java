package io.kvorum.operator.injection.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LimitRange;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.admission.v1.AdmissionResponse;
import io.fabric8.kubernetes.api.model.admission.v1.AdmissionResponseBuilder;
import io.fabric8.kubernetes.api.model.admission.v1.AdmissionReviewBuilder;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.MutatingWebhook;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.MutatingWebhookConfiguration;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.WebhookClientConfigBuilder;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;
import io.fabric8.kubernetes.api.model.events.v1.Event;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.kubernetes.webhook.Admission;
import io.kvorum.operator.injection.kubernetes.webhook.RefusalEvents;
import io.kvorum.operator.injection.kubernetes.webhook.ServingKeeper;
import io.kvorum.operator.injection.kubernetes.webhook.WebhookServer;
import io.kvorum.operator.injection.pod.MeshInjector;
import io.kvorum.operator.injection.pod.Outcome.Operation;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.certificates.Pem;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.ServedTemplates;
import io.kvorum.operator.users.identity.Workload;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The chart's webhook, with the rights that the chart gives, on an API server that asks it for every pod with the label. */
class InjectionIT extends ApiServerFixture {
  private static final String HOME = "kvorum-system";
  private static final String NAME = "kvorum-operator-kvorum-system";
  private static final Defaults DEFAULTS = new Defaults("kvorum/kvorum", "cluster.local");
  private static final Leaf LEAF = new Leaf("kvorum-webhook", List.of("kvorum-operator.kvorum-system.svc"), List.of("127.0.0.1"));
  private static final RefusalEvents REFUSALS = new RefusalEvents();
  private static final AtomicInteger REVIEWS = new AtomicInteger();

  private static volatile Instant now = Instant.now();
  private static volatile String counted = "";
  private static Vertx vertx;
  private static KubernetesClient operator;
  private static KubernetesWebhook objects;
  private static WebhookServer server;
  private static WebhookServer meshServer;
  private static volatile MeshInjector mesh;
  private static ServingKeeper keeper;

  @BeforeAll
  static void install() throws Exception {
    if (client.namespaces().withName(HOME).get() == null) {
      client.resource(new NamespaceBuilder().withNewMetadata().withName(HOME).endMetadata().build()).create();
    }
    List<HasMetadata> chart = client.load(Files.newInputStream(Path.of("../../charts/golden/default.yaml"))).items();
    chart.stream()
        .filter(one -> Set.of("ServiceAccount", "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding").contains(one.getKind()))
        .forEach(one -> client.resource(one).forceConflicts().serverSideApply());
    vertx = Vertx.vertx();
    Config config = new ConfigBuilder(client.getConfiguration()).withImpersonateUsername("system:serviceaccount:" + HOME + ":kvorum-operator").build();
    operator = new KubernetesClientBuilder().withConfig(config).build();
    objects = new KubernetesWebhook(operator, new KubernetesWebhook.Place(HOME, "kvorum-operator-webhook", NAME), Set.of(), ClusterDns.UNKNOWN);
    Admission admission = new Admission(objects, DEFAULTS, Admission.FailurePolicy.IGNORE, REFUSALS);
    server =
        new WebhookServer(vertx, 0, review -> {
          // The controllers of earlier tests may still be trying to create pods.
          if (new String(review, StandardCharsets.UTF_8).contains(counted)) {
            REVIEWS.incrementAndGet();
          }
          return admission.answer(review);
        });
    meshServer = new WebhookServer(vertx, 0, InjectionIT::answerAsMesh);
    keeper =
        new ServingKeeper(
            objects, new ServingKeeper.Place(HOME, "kvorum-operator-webhook", LEAF), new Issuer(new SecureRandom()), () -> now, () -> true, pair -> {
              server.show(pair);
              meshServer.show(pair);
            });
    client.secrets().inNamespace(HOME).withName("kvorum-operator-webhook").delete();
    MutatingWebhookConfiguration webhook =
        chart.stream().filter(MutatingWebhookConfiguration.class::isInstance).map(MutatingWebhookConfiguration.class::cast).findFirst().orElseThrow();
    client.resource(webhook).delete();
    try {
      keeper.pass(); // listens, and finds no configuration yet
    } catch (IllegalStateException e) {
      assertThat(e).hasMessageContaining("there is no MutatingWebhookConfiguration " + NAME);
    }
    for (MutatingWebhook one : webhook.getWebhooks()) {
      // Without nodes no Service leads here.
      one.setClientConfig(new WebhookClientConfigBuilder().withUrl("https://127.0.0.1:" + server.port() + one.getClientConfig().getService().getPath()).build());
    }
    client.resource(webhook).create();
    keeper.pass();
  }

  @AfterAll
  static void uninstall() throws Exception {
    client.admissionRegistration().v1().mutatingWebhookConfigurations().withName(NAME).delete();
    server.close();
    meshServer.close();
    operator.close();
    vertx.close().toCompletionStage().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  @BeforeEach
  void countReviews() {
    counted = namespace;
  }

  @AfterEach
  void deleteWorkloads() {
    client.apps().deployments().inNamespace(namespace).delete();
    client.apps().statefulSets().inNamespace(namespace).delete();
  }

  /** A pod that the namespace's Pod Security Standard admits. */
  private Pod wanted(String name, String labels, String annotations) {
    return Serialization.unmarshal(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: %s, namespace: %s, labels: {%s}, annotations: {%s}}
        spec:
          securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
          initContainers: [{name: first, image: a, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]
          containers:
          - name: web
            image: a
            ports: [{containerPort: 8080}]
            readinessProbe: {httpGet: {port: 8080, path: /ready}}
            securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        """
            .formatted(name, namespace, labels, annotations),
        Pod.class);
  }

  private Pod make(String name, String labels, String annotations) {
    return client.resource(wanted(name, labels, annotations)).create();
  }

  /** API servers take a moment to hear of a configuration or of another bundle. */
  private void awaitWebhook() {
    awaitAdmission(wanted("probe", "kvorum.io/inject: kv", ""), AgentContainer::isIn);
  }

  /** A webhook that has just started may read the cluster too slowly, and then refuses the pod. */
  private void awaitAdmission(Pod wanted, Predicate<Pod> condition) {
    await(() -> {
      try {
        return condition.test(client.resource(wanted).dryRun().create());
      } catch (KubernetesClientException refused) {
        assertThat(refused).hasMessageContaining("its KvorumCluster could not be read");
        return false;
      }
    });
  }

  @Test
  void podsWithTheLabelGetAnAgentAndOthersNeverReachTheWebhook() {
    awaitWebhook();
    int before = REVIEWS.get();
    Pod plain = make("plain", "app: web", "");
    assertThat(AgentContainer.isIn(plain)).isFalse();
    assertThat(REVIEWS).hasValue(before);

    Pod pod = make("asks", "app: web, kvorum.io/inject: kv", "kvorum.io/prefixes: shop/, kvorum.io/register: web, kvorum.io/drain-seconds: '7'");

    assertThat(REVIEWS.get()).isGreaterThan(before);
    assertThat(pod.getSpec().getInitContainers()).extracting(Container::getName).containsExactly(AgentContainer.NAME, "first");
    Container agent = pod.getSpec().getInitContainers().getFirst();
    assertThat(agent.getRestartPolicy()).isEqualTo("Always");
    assertThat(agent.getImage()).isEqualTo("kvorum/kvorum:0.8.0");
    assertThat(agent.getArgs()).contains("--user=agent:" + namespace + ":asks", "--mirror=shop/", "--readiness=http://:8080/ready");
    Container web = pod.getSpec().getContainers().getFirst();
    assertThat(web.getEnv()).extracting(EnvVar::getName).containsExactly("KVORUM_ENDPOINTS", "ETCDCTL_ENDPOINTS");
    assertThat(web.getLifecycle().getPreStop().getHttpGet().getPath()).startsWith("/drain?seconds=7&");
    assertThat(secrets(pod)).containsExactly("kvorum-agent-asks");
  }

  /** The API server calls webhooks in the order of their names, and decides itself which ones it calls again. */
  @ParameterizedTest
  @CsvSource({"istio, Never", "istio, IfNeeded", "linkerd, Never", "linkerd, IfNeeded"})
  void theAgentsProbesPassBesideEveryMeshInEitherOrder(String name, String reinvocation) {
    awaitWebhook();
    MutatingWebhookConfiguration configuration = client.admissionRegistration().v1().mutatingWebhookConfigurations().withName(NAME).get();
    configuration.setMetadata(new ObjectMetaBuilder().withName(name + "-" + namespace).build());
    MutatingWebhook webhook = configuration.getWebhooks().getFirst();
    configuration.setWebhooks(List.of(webhook));
    webhook.getClientConfig().setUrl("https://127.0.0.1:" + meshServer.port() + "/inject");
    webhook.setReinvocationPolicy(reinvocation);
    webhook.getNamespaceSelector().setMatchLabels(Map.of("kubernetes.io/metadata.name", namespace));
    Pod wanted = wanted("meshed", "kvorum.io/inject: kv", "kvorum.io/register: web");
    mesh = MeshInjector.all().getFirst();
    client.resource(configuration).create();
    try {
      awaitAdmission(wanted, pod -> pod.getSpec().getContainers().size() > 1);
      for (MeshInjector injector : MeshInjector.all()) {
        mesh = injector;
        Pod pod = client.resource(wanted).dryRun().create();

        assertThat(pod.getSpec().getInitContainers()).as("%s", injector).anyMatch(one -> one.getImage().equals("mesh")).anyMatch(one -> one.getName().equals(AgentContainer.NAME));
        assertThat(injector.failingProbes(pod)).as("%s", injector).isEmpty();
      }
    } finally {
      client.resource(configuration).delete();
    }
  }

  private static byte[] answerAsMesh(byte[] review) {
    JsonNode request = Serialization.unmarshal(new String(review, StandardCharsets.UTF_8), JsonNode.class).get("request");
    Pod pod = mesh.inject(Serialization.unmarshal(request.get("object").toString(), Pod.class));
    List<Operation> patch = List.of(new Operation("add", "/spec", pod.getSpec()), new Operation("add", "/metadata/annotations", pod.getMetadata().getAnnotations()));
    AdmissionResponse response =
        new AdmissionResponseBuilder()
            .withUid(request.get("uid").asText())
            .withAllowed(true)
            .withPatchType("JSONPatch")
            .withPatch(Base64.getEncoder().encodeToString(Serialization.asJson(patch).getBytes(StandardCharsets.UTF_8)))
            .build();
    return Serialization.asJson(new AdmissionReviewBuilder().withResponse(response).build()).getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void aNameThatIsNoneLeadsNowhere() {
    ClusterRef there = new ClusterRef(namespace, "kv");
    assertThat(objects.cluster(there)).isPresent();
    assertThat(new KubernetesWebhook(operator, new KubernetesWebhook.Place(HOME, "s", NAME), Set.of("elsewhere"), ClusterDns.UNKNOWN).cluster(there)).isEmpty();
    assertThat(objects.cluster(new ClusterRef("../" + namespace, "kv"))).isEmpty();
    assertThat(objects.cluster(new ClusterRef(namespace + "/kvorumclusters/kv/status?x=", "kv"))).isEmpty();
    assertThat(objects.cluster(new ClusterRef(namespace, ".."))).isEmpty();
  }

  @Test
  void podsOfADeploymentShareTheirWorkloadsSecret() {
    awaitWebhook();
    Deployment deployment = Serialization.unmarshal("apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: shop, namespace: " + namespace + "}\n", Deployment.class);
    Pod template = wanted("t", "app: shop, kvorum.io/inject: kv", "kvorum.io/prefixes: shop/");
    client
        .resource(
            deployment
                .edit()
                .withNewSpec()
                .withReplicas(1)
                .withNewSelector()
                .addToMatchLabels("app", "shop")
                .endSelector()
                .withNewTemplate()
                .withNewMetadata()
                .withLabels(template.getMetadata().getLabels())
                .withAnnotations(template.getMetadata().getAnnotations())
                .endMetadata()
                .withSpec(template.getSpec())
                .endTemplate()
                .endSpec()
                .build())
        .create();
    await(() -> !client.pods().inNamespace(namespace).withLabel("app", "shop").list().getItems().isEmpty());

    Pod pod = client.pods().inNamespace(namespace).withLabel("app", "shop").list().getItems().getFirst();
    assertThat(AgentContainer.isIn(pod)).isTrue();
    assertThat(secrets(pod)).containsExactly("kvorum-agent-shop");
  }

  /** The API server holds the pod against them after the webhook. */
  @Test
  void anAgentKeepsToTheLimitRangesOfTheNamespace() {
    awaitWebhook();
    limits("max: {memory: 200Mi, cpu: 100m}, maxLimitRequestRatio: {memory: 1.1, cpu: 1.7}, default: {memory: 50Mi, cpu: 10m}");
    await(() -> "50Mi".equals(limit(client.resource(wanted("probe", "app: web", "")).dryRun().create().getSpec().getContainers().getFirst())));
    Pod fits = make("fits", "kvorum.io/inject: kv", "kvorum.io/prefixes: shop/");
    assertThat(limit(fits.getSpec().getInitContainers().getFirst())).isEqualTo("200Mi");
    assertThat(fits.getSpec().getInitContainers().getFirst().getArgs()).contains("--mirror-max-bytes=" + (25 << 20));

    limits("max: {memory: 100Mi}, default: {memory: 60Mi}");
    await(() -> "60Mi".equals(limit(client.resource(wanted("probe", "app: web", "")).dryRun().create().getSpec().getContainers().getFirst())));
    assertThatThrownBy(() -> make("alone", "kvorum.io/inject: kv", "")).hasMessageContaining("an agent needs 192Mi of memory");
  }

  private void limits(String item) {
    client
        .resource(
            Serialization.unmarshal(
                "apiVersion: v1\nkind: LimitRange\nmetadata: {name: few, namespace: " + namespace + "}\nspec: {limits: [{type: Container, " + item + "}]}\n",
                LimitRange.class))
        .forceConflicts()
        .serverSideApply();
  }

  private static String limit(Container container) {
    Quantity limit = container.getResources().getLimits().get("memory");
    return limit == null ? "" : limit.toString();
  }

  private void apply(String kind, String name, String spec, String labels, String annotations) {
    Pod pod = wanted("t", "app: " + name + ", " + labels, annotations);
    if (kind.equals("CronJob")) {
      pod.getSpec().setRestartPolicy("Never");
    }
    pod.getMetadata().setName(null);
    pod.getMetadata().setNamespace(null);
    String template = "template: " + Serialization.asJson(Map.of("metadata", pod.getMetadata(), "spec", pod.getSpec()));
    String body = kind.equals("CronJob") ? "schedule: '@yearly', jobTemplate: {spec: {" + template + "}}" : spec + "selector: {matchLabels: {app: " + name + "}}, " + template;
    String yaml = "apiVersion: %s/v1\nkind: %s\nmetadata: {name: %s}\nspec: {%s}\n".formatted(kind.equals("CronJob") ? "batch" : "apps", kind, name, body);
    client.resource(yaml).inNamespace(namespace).forceConflicts().serverSideApply();
  }

  private List<Pod> pods(String app) {
    return client.pods().inNamespace(namespace).withLabel("app", app).list().getItems();
  }

  private Pod onlyPod(String app) {
    await(() -> !pods(app).isEmpty());
    return pods(app).getFirst();
  }

  @ParameterizedTest
  @CsvSource({"kvorum.io/inject: kv", "not: injected"})
  void aRolloutWithAMistakeKeepsTheOldPodAndItsDeploymentSaysWhy(String label) {
    awaitWebhook();
    apply("Deployment", "web", "", label, "");
    Pod old = ready(onlyPod("web"));

    apply("Deployment", "web", "", "kvorum.io/inject: kv", "kvorum.io/agent-port: none");

    await(() ->
        client.apps().deployments().inNamespace(namespace).withName("web").get().getStatus().getConditions().stream()
            .anyMatch(one -> one.getType().equals("ReplicaFailure") && one.getMessage().contains("kvorum.io/agent-port must be a number")));
    assertThat(pods("web")).extracting(pod -> pod.getMetadata().getUid()).containsExactly(old.getMetadata().getUid());
    awaitRefusalOnTheCluster("/web was refused, because the pod cannot get its kvorum-agent: kvorum.io/agent-port must be a number");
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', value = {"StatefulSet | ''", "Deployment | strategy: {type: Recreate},", "Deployment | replicas: 4,", "CronJob | ''"})
  void aChangeThatWouldStopAPodFirstIsRefused(String kind, String spec) {
    awaitWebhook();
    apply(kind, "web", spec, "kvorum.io/inject: kv", "");
    if (!kind.equals("CronJob")) {
      ready(onlyPod("web"));
    }

    assertThatThrownBy(() -> apply(kind, "web", spec, "kvorum.io/inject: kv", "kvorum.io/agent-port: none"))
        .hasMessageContainingAll("the change would stop working pods", "kvorum.io/agent-port must be a number");
    assertThatThrownBy(() -> apply(kind, "web", spec, "kvorum.io/inject: mistyped", "")).hasMessageContaining("there is no KvorumCluster");
    apply(kind, "web", spec, "kvorum.io/inject: kv", "kvorum.io/agent-port: '12379'");
    awaitRefusalOnTheCluster("/web was refused, because the change would stop working pods");
  }

  private static Pod ready(Pod pod) {
    report(pod, Serialization.unmarshal("phase: Running\nconditions: [{type: Ready, status: 'True'}]\n", PodStatus.class));
    return pod;
  }

  private void awaitRefusalOnTheCluster(String text) {
    await(() -> {
      REFUSALS.publish(objects, new EventPublisher(operator, Clock.systemUTC(), "it")::publishEachMessageOnce);
      return client.events().v1().events().inNamespace(namespace).list().getItems().stream()
          .anyMatch(event -> "InjectionRefused".equals(event.getReason()) && event.getRegarding().getName().equals("kv") && event.getNote().contains(text));
    });
  }

  private Pod awaitPod(String revision, Predicate<Pod> which) {
    Predicate<Pod> wanted = which.and(pod -> revision.equals(pod.getMetadata().getLabels().get("revision")));
    await(() -> pods("web").stream().anyMatch(wanted));
    return pods("web").stream().filter(wanted).findFirst().orElseThrow();
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', value = {"StatefulSet | podManagementPolicy: Parallel,", "Deployment | strategy: {type: Recreate},"})
  void aTemplateThatHasHadAgentsScalesAndIsRolledBackWhileNoPodCanGetOne(String kind, String spec) {
    awaitWebhook();
    BiConsumer<String, Integer> deploy = (revision, replicas) -> apply(kind, "web", spec + " replicas: " + replicas + ",", "kvorum.io/inject: kv, revision: " + revision, "");
    deploy.accept("first", 1);
    Pod first = ready(awaitPod("first", AgentContainer::isIn));
    // The reconciler of workloads does not run here.
    Secret secret = AgentSecret.of(new Workload(namespace, "web"), new ClusterRef(namespace, "kv"), new AgentSecret.Content("", "", Optional.empty()));
    secret.getMetadata().getAnnotations().put(UserKeys.SERVED_TEMPLATES.name(), ServedTemplates.wanted(secret, List.of(first)));
    client.resource(secret).create();
    deploy.accept("second", 1);
    ready(awaitPod("second", AgentContainer::isIn));
    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").delete();

    deploy.accept("second", 2);
    Pod added = ready(awaitPod("second", pod -> !AgentContainer.isIn(pod)));
    assertThat(client.pods().resource(added).evict()).isTrue();
    ready(awaitPod("second", pod -> !AgentContainer.isIn(pod) && !pod.getMetadata().getUid().equals(added.getMetadata().getUid())));
    assertThatThrownBy(() -> deploy.accept("third", 2)).hasMessageContaining("the change would stop working pods");

    deploy.accept("first", 2);
    awaitPod("first", pod -> !AgentContainer.isIn(pod));
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', value = {"StatefulSet | ''", "Deployment | strategy: {type: Recreate},"})
  void aWorkloadThatRunsWithoutAnAgentReplacesItsPods(String kind, String spec) {
    awaitWebhook();
    apply(kind, "web", spec, "kvorum.io/inject: other", "");
    Pod first = onlyPod("web");

    client.resource(first).delete();
    await(() -> pods("web").stream().anyMatch(pod -> !pod.getMetadata().getUid().equals(first.getMetadata().getUid())));
    apply(kind, "web", spec, "kvorum.io/inject: other, revision: second", "");
    if (kind.equals("StatefulSet")) {
      // It would wait for its pod to run.
      await(() -> Long.valueOf(2).equals(client.apps().statefulSets().inNamespace(namespace).withName("web").get().getStatus().getObservedGeneration()));
      client.pods().inNamespace(namespace).withName("web-0").delete();
    }

    await(() -> pods("web").stream().anyMatch(pod -> pod.getMetadata().getLabels().containsKey("revision")));
  }

  @Test
  void aJobThatPrecedesItsClusterWaitsForItsAgent() {
    awaitWebhook();
    Pod pod = wanted("t", "app: once, kvorum.io/inject: later", "");
    pod.getSpec().setRestartPolicy("Never");
    Job job = new JobBuilder().withNewMetadata().withName("once").endMetadata().withNewSpec().withNewTemplate()
        .withNewMetadata().withLabels(pod.getMetadata().getLabels()).endMetadata().withSpec(pod.getSpec()).endTemplate().endSpec().build();
    client.resource(job).inNamespace(namespace).create();
    await(() -> client.v1().events().inNamespace(namespace).list().getItems().stream().anyMatch(event -> String.valueOf(event.getMessage()).contains("cannot get its kvorum-agent")));
    assertThat(pods("once")).isEmpty();

    client.resource("apiVersion: kvorum.io/v1alpha1\nkind: KvorumCluster\nmetadata: {name: later}\nspec: {version: 0.8.0, storage: {size: 1Gi}}\n").inNamespace(namespace).create();

    assertThat(AgentContainer.isIn(onlyPod("once"))).isTrue();
  }

  @Test
  void onlyAChangedWorkloadThatAsksForAnAgentReachesTheWebhook() {
    awaitWebhook();
    int before = REVIEWS.get();
    apply("CronJob", "plain", "", "not: injected", "");
    apply("Deployment", "plain", "", "not: injected", "");
    assertThat(REVIEWS).hasValue(before);
    apply("CronJob", "asks", "", "kvorum.io/inject: kv", "");
    int created = REVIEWS.get();
    apply("CronJob", "asks", "", "kvorum.io/inject: kv", "");

    assertThat(created).isGreaterThan(before);
    assertThat(REVIEWS).hasValue(created);
  }

  @Test
  void aGuaranteedPodStaysGuaranteed() {
    awaitWebhook();
    limits("default: {memory: 1Gi, cpu: 2}");
    await(() -> "Guaranteed".equals(client.resource(wanted("probe", "app: web", "")).dryRun().create().getStatus().getQosClass()));
    Pod pod = make("asks", "kvorum.io/inject: kv", "");

    assertThat(AgentContainer.isIn(pod)).isTrue();
    assertThat(pod.getStatus().getQosClass()).isEqualTo("Guaranteed");
  }

  private static List<String> secrets(Pod pod) {
    return pod.getSpec().getVolumes().stream().filter(volume -> volume.getSecret() != null).map(volume -> volume.getSecret().getSecretName()).toList();
  }

  @Test
  void aWorkloadWithNothingToLoseStartsWithoutAgentsAndAnEventSaysWhy() {
    awaitWebhook();
    apply("StatefulSet", "bad", "", "kvorum.io/inject: kv", "kvorum.io/agent-port: 'none'");
    apply("StatefulSet", "lost", "", "kvorum.io/inject: other", "");
    Pod bad = onlyPod("bad");
    Pod lost = onlyPod("lost");
    make("fine", "kvorum.io/inject: kv", "");
    assertThat(AgentContainer.isIn(bad)).isFalse();
    assertThat(bad.getSpec().getContainers().getFirst().getEnv()).isEmpty();

    // Two leaders, one after the other, as after a change of the lease.
    for (int leader = 0; leader < 2; leader++) {
      EventPublisher events = new EventPublisher(operator, Clock.systemUTC(), "it");
      AtomicInteger told = new AtomicInteger();
      InjectionWatch watch =
          new InjectionWatch(Clock.systemUTC(), objects, DEFAULTS, (event, about) -> {
            events.publishOnce(event, about);
            told.incrementAndGet();
          });
      await(() -> {
        watch.report(operator.pods().inNamespace(namespace).withLabel("kvorum.io/inject").list().getItems(), pod -> operator.resource(pod).get());
        return told.get() >= 2;
      });
    }

    List<Event> events =
        client.events().v1().events().inNamespace(namespace).list().getItems().stream().filter(event -> "InjectionMissing".equals(event.getReason())).toList();
    assertThat(events).extracting(event -> event.getRegarding().getName()).containsExactlyInAnyOrder("bad-0", "lost-0");
    assertThat(events).allSatisfy(event -> assertThat(event.getType()).isEqualTo("Warning"));
    assertThat(events).filteredOn(event -> event.getRegarding().getUid().equals(bad.getMetadata().getUid())).singleElement().satisfies(
        event -> assertThat(event.getNote()).contains("kvorum.io/agent-port must be a number from 1024 to 65535"));
    assertThat(events).filteredOn(event -> event.getRegarding().getUid().equals(lost.getMetadata().getUid())).singleElement().satisfies(
        event -> assertThat(event.getNote()).contains("there is no KvorumCluster " + namespace + "/other"));
  }

  @Test
  void podsGetAgentsThroughTheWholeRotationOfTheAuthority() {
    awaitWebhook();
    client.secrets().inNamespace(HOME).withName("kvorum-operator-webhook").delete();
    // Made so long ago that its last year has begun. What is made from now on is valid for an hour before it, and the phases fit into that.
    now = Instant.now().minus(Authority.VALIDITY).plus(Duration.ofDays(300));
    keeper.pass();
    String old = bundle();
    now = Instant.now();
    for (int phase = 0; phase < 5; phase++) {
      keeper.pass();
      awaitWebhook();
      assertThat(AgentContainer.isIn(make("rotated-" + phase, "kvorum.io/inject: kv", ""))).isTrue();
      now = now.plus(Duration.ofMinutes(31));
    }

    assertThat(bundle()).isNotEqualTo(old);
    assertThat(Pem.certificates(new String(Base64.getDecoder().decode(bundle()), StandardCharsets.UTF_8))).as("the old one is dropped").hasSize(1);
    now = Instant.now();
  }

  private String bundle() {
    return client.admissionRegistration().v1().mutatingWebhookConfigurations().withName(NAME).get().getWebhooks().getFirst().getClientConfig().getCaBundle();
  }

  @Test
  void withoutTheWebhookPodsAreMadeAsTheyAre() {
    awaitWebhook();
    MutatingWebhookConfiguration there = client.admissionRegistration().v1().mutatingWebhookConfigurations().withName(NAME).get();
    String url = there.getWebhooks().getFirst().getClientConfig().getUrl();
    redirect("https://127.0.0.1:9/inject");
    await(() -> !AgentContainer.isIn(client.resource(wanted("probe", "kvorum.io/inject: kv", "")).dryRun().create()));

    assertThat(AgentContainer.isIn(make("alone", "kvorum.io/inject: kv", ""))).isFalse();
    redirect(url);
    awaitWebhook();
  }

  private static void redirect(String url) {
    client.admissionRegistration().v1().mutatingWebhookConfigurations().withName(NAME).edit(one -> {
      one.getWebhooks().getFirst().getClientConfig().setUrl(url);
      return one;
    });
  }
}
