package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.Caches;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import io.kvorum.operator.shared.store.StoreState.MemberList;
import java.lang.reflect.Proxy;
import java.net.HttpURLConnection;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** At rest the operator sends the API server no write, and still repairs what others change. */
class IdleClusterIT extends ApiServerFixture {
  /** Five minutes of passes, as often as an idle cluster gets them. */
  private static final int PASSES = 20;

  private final List<String> writes = new CopyOnWriteArrayList<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private String cachedVersion = "1";
  private Instant now = Instant.now();
  private final Clock clock = ((InstantSource) () -> now).withZone(ZoneOffset.UTC);

  /** A Running cluster would take its turn in the image rollouts of later tests. */
  @AfterEach
  void deleteCluster() {
    client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").delete();
  }

  @Test
  void nothingIsWrittenUntilSomebodyChangesAnObject() {
    apply("replicas: 1, auth: {enabled: true}");
    try (KubernetesClient counted = countingClient()) {
      ClusterEngine engine = healthyCluster(counted, new FreshCaches(client));
      assertThat(writes).as("the writes that made the cluster were counted").isNotEmpty();

      writes.clear();
      passes(engine);
      assertThat(writes).isEmpty();

      Map<String, String> selector = clientService().getSpec().getSelector();
      client
          .resource(clientService())
          .edit(service ->
              service.edit().editSpec().addToSelector("other", "pods").endSpec().build());
      client.configMaps().inNamespace(namespace).withName(Names.config(MEMBER)).delete();
      passes(engine);
      assertThat(clientService().getSpec().getSelector()).isEqualTo(selector);
      assertThat(client.configMaps().inNamespace(namespace).withName(Names.config(MEMBER)).get())
          .isNotNull();
      assertThat(client.events().v1().events().inNamespace(namespace).list().getItems())
          .filteredOn(event -> event.getReason().equals("ObjectRecreated"))
          .singleElement()
          .matches(event -> event.getNote().contains("ConfigMap " + Names.config(MEMBER)));
      assertThat(writes).filteredOn(write -> write.endsWith("/events")).hasSize(1);
      assertThat(writes)
          .filteredOn(write -> !write.endsWith("/events"))
          .allMatch(write ->
              write.contains("/services/kv-client")
                  || write.contains("/configmaps/" + Names.config(MEMBER)));

      writes.clear();
      passes(engine);
      assertThat(writes).isEmpty();
    }
  }

  @Test
  void cachesSpareTheRequestsOfAnIdleClusterButNeverCauseAWrite() {
    apply("replicas: 1, auth: {enabled: true}");
    Caches stale =
        new FreshCaches(client) {
          @Override
          public Optional<Map<String, String>> versions(String namespace, String cluster) {
            return Optional.of(Map.of("uid", cachedVersion));
          }
        };
    String read = "GET /apis/kvorum.io/v1alpha1/namespaces/" + namespace + "/kvorumclusters/kv";
    try (KubernetesClient counted = countingClient()) {
      ClusterEngine engine = healthyCluster(counted, stale);
      assertThat(requestsOfPass(engine)).isEmpty();
      cachedVersion = "2";
      assertThat(requestsOfPass(engine)).as("after a change").startsWith(read);
      now = now.plusSeconds(120);
      assertThat(requestsOfPass(engine)).as("in case a watch hangs").startsWith(read);

      apply("replicas: 1, auth: {enabled: true}, paused: true");
      assertThat(requestsOfPass(engine)).as("the caches have missed the pause").isEmpty();
      client.resource(pod()).withGracePeriod(0).delete();
      assertThat(requestsOfPass(engine)).startsWith(read);
      assertThat(pod()).as("the pod of a paused cluster").isNull();
    }
  }

  @Test
  void aChangeThatAHungWatchHidesIsFoundAfterTwoMinutes() {
    apply("replicas: 1, auth: {enabled: true}");
    Caches hung =
        new FreshCaches(client) {
          @Override
          public Optional<Map<String, String>> versions(String namespace, String cluster) {
            return Optional.of(Map.of());
          }
        };
    ClusterEngine engine = healthyCluster(client, hung);
    apply("replicas: 1, auth: {enabled: true}, paused: true");
    now = now.plusSeconds(120);
    assertThat(engine.pass().status().phase()).isEqualTo(KvorumClusterStatus.Phase.PAUSED);
  }

  @Test
  void aSecretThatIsDeletedWhileItsWatchHangsComesBackAfterTwoMinutes() {
    apply("replicas: 1, auth: {enabled: true}");
    AtomicReference<List<Secret>> frozen = new AtomicReference<>();
    Caches hung =
        new FreshCaches(client) {
          @Override
          public Optional<Map<String, String>> versions(String namespace, String cluster) {
            return Optional.of(Map.of());
          }

          @Override
          public Optional<List<Secret>> secrets(String namespace, String cluster) {
            return Optional.ofNullable(frozen.get()).or(() -> super.secrets(namespace, cluster));
          }
        };
    ClusterEngine engine = healthyCluster(client, hung);
    frozen.set(hung.secrets(namespace, "kv").orElseThrow());
    var secret = client.secrets().inNamespace(namespace).withName("kv-client-trust");
    assertThat(secret.delete()).isNotEmpty();
    engine.pass();
    assertThat(secret.get()).as("the cache hides the deletion").isNull();
    now = now.plusSeconds(120);
    engine.pass();
    assertThat(secret.get()).isNotNull();
  }

  private List<String> requestsOfPass(ClusterEngine engine) {
    requests.clear();
    engine.pass();
    return requests;
  }

  private ClusterEngine healthyCluster(KubernetesClient counted, Caches caches) {
    runtime =
        new KubernetesRuntime(
            new Installation(
                counted,
                caches,
                new Defaults("kvorum/kvorum", "cluster.local"),
                clock,
                new SecureRandom(),
                "it"),
            new ClusterRef(namespace, "kv"));
    ClusterEngine engine =
        new ClusterEngine(
            runtime,
            store(),
            new Planner()::plan,
            StatusWriter::status,
            ClusterEngine.Progress.NONE);
    await(() -> engine.pass() != null && pod() != null);
    report(
        pod(),
        Serialization.unmarshal(
            """
            phase: Running
            podIP: 10.0.0.1
            conditions: [{type: Ready, status: 'True'}]
            containerStatuses: [{name: kvorum, image: i, imageID: i, ready: true, restartCount: 0, state: {running: {}}}]
            """,
            PodStatus.class));
    assertThat(passes(engine).condition("Ready").orElseThrow().reason()).isEqualTo("AllHealthy");
    return engine;
  }

  private KvorumClusterStatus passes(ClusterEngine engine) {
    KvorumClusterStatus status = KvorumClusterStatus.EMPTY;
    for (int i = 0; i < PASSES; i++) {
      now = now.plusSeconds(15);
      try {
        status = engine.pass().status();
      } catch (KubernetesClientException e) {
        // As in the reconciler, the next pass repeats a write that met a conflict.
        assertThat(e.getCode()).isEqualTo(HttpURLConnection.HTTP_CONFLICT);
      }
    }
    return status;
  }

  private Service clientService() {
    return client.services().inNamespace(namespace).withName("kv-client").get();
  }

  private KubernetesClient countingClient() {
    Interceptor counter =
        new Interceptor() {
          @Override
          public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
            requests.add(request.method() + " " + request.uri().getPath());
            if (!request.method().equals("GET")) {
              writes.add(request.method() + " " + request.uri().getPath());
            }
          }
        };
    return new KubernetesClientBuilder()
        .withHttpClientBuilderConsumer(builder -> builder.addOrReplaceInterceptor("count", counter))
        .build();
  }

  /** A store whose only member serves once its pod has an address, and has the right password. */
  private StoreAdmin store() {
    return (StoreAdmin)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StoreAdmin.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "observe", "observeIdle" ->
                      ((List<?>) arguments[0]).isEmpty() ? StoreState.UNKNOWN : serving(pod());
                  case "progress" -> Map.of();
                  case "setRootPassword" -> false;
                  default ->
                      throw new AssertionError("unexpected call of the store: " + method.getName());
                });
  }

  private StoreState serving(Pod pod) {
    Set<String> fingerprints =
        client.secrets().inNamespace(namespace).list().getItems().stream()
            .filter(secret -> secret.getData().containsKey(Secrets.CERTIFICATE))
            .map(secret -> fingerprint(secret.getMetadata().getName()))
            .collect(Collectors.toSet());
    String config = pod.getMetadata().getAnnotations().get(ClusterKeys.CONFIG_HASH.name());
    MemberAnswer answer =
        new MemberAnswer(
            MEMBER,
            now,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            false,
            true,
            "0.8.0",
            "3.6.0",
            config,
            fingerprints,
            List.of());
    ListedMember listed =
        new ListedMember(1, MEMBER, List.of(runtime.peerUrl(MEMBER)), List.of(), false);
    return new StoreState(
        List.of(answer),
        Optional.of(new MemberList(1, List.of(listed))),
        List.of(),
        Optional.of(true));
  }
}
