package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.kubernetes.KubernetesRuntime;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec.JoinMode;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.certificates.Pem;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;

/** A cluster "kv" in a namespace of its own, which admits restricted pods only, on the API server of KUBECONFIG. */
public abstract class ApiServerFixture {
  public static final String MEMBER = "kv-0";
  private static final Duration DEADLINE = Duration.ofSeconds(90);

  public static KubernetesClient client;

  public String namespace;
  public KubernetesRuntime runtime;

  @BeforeAll
  static void definitions() throws Exception {
    if (System.getenv("KUBECONFIG") == null) {
      // The client would take the cluster that kubectl uses, or look for one, and these tests write to what they find.
      throw new IllegalStateException("set KUBECONFIG to the API server that these tests may write to");
    }
    client = new KubernetesClientBuilder().withKubernetesSerialization(ReducedObjects.ofWholeObjects(true))
        .withHttpClientBuilderConsumer(http -> http.addOrReplaceInterceptor("reduced", new ReducedCopies())).build();
    try (Stream<Path> files = Files.list(crds())) {
      for (Path file : files.toList()) {
        client.load(Files.newInputStream(file)).forceConflicts().serverSideApply();
      }
    }
    await(() -> client.supports("kvorum.io/v1alpha1", "KvorumOperation"));
  }

  /** Tests of the modules operator and operator/kubernetes use this class, and each runs in its module's directory. */
  private static Path crds() {
    return Stream.of("../crds", "../../crds").map(Path::of).filter(Files::isDirectory).findFirst().orElseThrow();
  }

  @AfterAll
  static void close() {
    if (client != null) {
      client.close();
    }
  }

  @BeforeEach
  public void cluster() {
    namespace = "it-" + UUID.randomUUID().toString().substring(0, 8);
    client
        .resource(
            new NamespaceBuilder()
                .withNewMetadata()
                .withName(namespace)
                .addToLabels("pod-security.kubernetes.io/enforce", "restricted")
                .endMetadata()
                .build())
        .create();
    apply("auth: {enabled: true}");
    runtime = runtime();
    // The API server refuses a pod until its ServiceAccount exists.
    await(() -> client.serviceAccounts().inNamespace(namespace).withName("default").get() != null);
  }

  /** @param spec in YAML's flow style; version and storage are there without */
  public void apply(String spec) {
    String storage = spec.contains("storage:") ? "" : "storage: {size: 1Gi}, ";
    client
        .resource(
            Serialization.unmarshal(
                "apiVersion: kvorum.io/v1alpha1\nkind: KvorumCluster\nmetadata: {name: kv, namespace: " + namespace + "}\nspec: {version: 0.8.0, "
                    + storage + spec + "}\n",
                KvorumCluster.class))
        .fieldManager("user")
        .serverSideApply();
  }

  /** One that remembers nothing. */
  public KubernetesRuntime runtime() {
    return runtime("kv", "kvorum/kvorum");
  }

  /** @param repository where the installation has the members' images */
  public KubernetesRuntime runtime(String cluster, String repository) {
    return new KubernetesRuntime(
        new Installation(
            client, new FreshCaches(client), new Defaults(repository, "cluster.local"), Clock.systemUTC(), new SecureRandom(), "it"),
        new ClusterRef(namespace, cluster));
  }

  public void overlap(String duration) {
    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv")
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\": {\"annotations\": {\"kvorum.io/ca-overlap\": \"" + duration + "\"}}}");
  }

  public void pass() {
    runtime.applyBase(runtime.surroundings());
  }

  public void create(String member, int ordinal) {
    runtime.surroundings();
    runtime.createMember(new Action.CreateMember(member, ordinal, JoinMode.SEED, "token"));
    runtime.surroundings();
  }

  public void start() {
    create(MEMBER, 0);
    runtime.startPod(new Action.StartPod(MEMBER, List.of(MEMBER + "=" + runtime.peerUrl(MEMBER)), "token", StartMode.NEW));
  }

  public void role(String name, String role) {
    runtime.surroundings();
    KvorumMember member = client.resources(KvorumMember.class).inNamespace(namespace).withName(name).get();
    member.setStatus(Serialization.unmarshal("memberID: ab12\nphase: Voting\nrole: " + role + "\n", KvorumMemberStatus.class));
    runtime.writeMember(member);
  }

  public Pod pod() {
    return client.pods().inNamespace(namespace).withName(MEMBER).get();
  }

  /** As a kubelet does, whatever the scheduler has written meanwhile. */
  public static void report(Pod pod, PodStatus status) {
    pod.setStatus(status);
    pod.getMetadata().setResourceVersion(null);
    client.resource(pod).patchStatus();
  }

  public KvorumMember member() {
    return client.resources(KvorumMember.class).inNamespace(namespace).withName(MEMBER).get();
  }

  /** Creates one, as somebody else than the operator. */
  public Secret emptySecret(String name) {
    return client.resource(new SecretBuilder().withNewMetadata().withName(name).withNamespace(namespace).endMetadata().build()).create();
  }

  public String text(String secret, String key) {
    return Secrets.value(client.secrets().inNamespace(namespace).withName(secret).get(), key);
  }

  public String fingerprint(String secret) {
    return Pem.fingerprint(Pem.certificates(text(secret, Secrets.CERTIFICATE)).getFirst());
  }

  /** What the planner is shown of a member that answers this. */
  public MemberAnswer recognised(String configHash, Set<String> fingerprints) {
    MemberAnswer answer =
        new MemberAnswer(MEMBER, Instant.now(), 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, false, true, "0.8.0", "3.6.0", configHash, fingerprints, List.of());
    runtime.surroundings();
    return runtime.recognise(new StoreState(List.of(answer), Optional.empty(), List.of(), Optional.empty())).answers().getFirst();
  }

  /** Versions of all objects of the namespace that the operator writes. */
  public Map<String, String> versions() {
    Map<String, String> versions = new HashMap<>();
    Stream.of(
            client.services().inNamespace(namespace).list().getItems(),
            client.configMaps().inNamespace(namespace).withLabel(ClusterKeys.CLUSTER.name()).list().getItems(),
            client.secrets().inNamespace(namespace).withLabel(ClusterKeys.CLUSTER.name()).list().getItems(),
            client.pods().inNamespace(namespace).list().getItems(),
            client.resources(KvorumMember.class).inNamespace(namespace).list().getItems(),
            client.resources(KvorumCluster.class).inNamespace(namespace).list().getItems())
        .flatMap(List::stream)
        .map(HasMetadata.class::cast)
        .forEach(object -> versions.put(object.getKind() + "/" + object.getMetadata().getName(), object.getMetadata().getResourceVersion()));
    return versions;
  }

  public static void await(BooleanSupplier condition) {
    await(condition, DEADLINE);
  }

  public static void await(BooleanSupplier condition, Duration limit) {
    Instant deadline = Instant.now().plus(limit);
    while (!condition.getAsBoolean()) {
      assertThat(Instant.now()).as("the deadline").isBefore(deadline);
      try {
        Thread.sleep(100);
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
