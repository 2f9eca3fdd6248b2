package io.kvorum.operator.users.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Pem;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.CrdInstaller;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.users.identity.Workload;
import io.kvorum.operator.users.workload.ModelUsers;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** KvorumUsers on a real API server, with a store in memory and caches that the test fills. */
class UserRuntimeIT extends ApiServerFixture {
  private static final String SECRET = "kvorum-user-web";
  private static final PatchContext MERGE = PatchContext.of(PatchType.JSON_MERGE);

  private final ModelUsers store = new ModelUsers();
  private final Snapshot caches = new Snapshot();
  private WorkloadRuntime runtimeOfUsers;

  private static final class Snapshot implements UserCaches, WorkloadCaches {
    private List<KvorumUser> users = List.of();
    private List<Secret> secrets = List.of();

    @Override
    public List<KvorumUser> users() {
      return users;
    }

    @Override
    public List<Secret> userSecrets(String namespace) {
      return secrets;
    }

    @Override
    public List<Pod> agentPods() {
      return List.of();
    }

    @Override
    public List<Pod> agentPods(ClusterRef cluster) {
      return List.of();
    }

    @Override
    public Optional<Secret> agentSecret(Workload workload) {
      return Optional.empty();
    }

    @Override
    public List<Secret> agentSecrets(ClusterRef cluster) {
      return List.of();
    }
  }

  @BeforeEach
  void runningMember() {
    await(() -> client.supports("kvorum.io/v1alpha1", "KvorumUser"));
    start();
    role(MEMBER, "Voter");
    pass();
    client
        .resource(pod())
        .subresource("status")
        .patch(MERGE, "{\"status\": {\"podIP\": \"192.0.2.1\"}}");
    Installation installation =
        new Installation(
            client,
            new FreshCaches(client),
            new Defaults("kvorum/kvorum", "cluster.local"),
            Clock.systemUTC(),
            new SecureRandom(),
            "it");
    runtimeOfUsers =
        new WorkloadRuntime(
            installation,
            caches,
            Optional.of(caches),
            Set.of(),
            new ClusterRef(namespace, "kv"),
            _ -> store);
  }

  private Resource<KvorumUser> user(String name) {
    return client.resources(KvorumUser.class).inNamespace(namespace).withName(name);
  }

  private Resource<Secret> secret() {
    return client.secrets().inNamespace(namespace).withName(SECRET);
  }

  private void createUser(String name, String spec) {
    String yaml =
        """
        apiVersion: kvorum.io/v1alpha1
        kind: KvorumUser
        metadata: {name: %s, namespace: %s}
        spec: {clusterRef: kv, permissions: [{prefix: web/, access: ReadWrite}], %s}
        """;
    client.resource(yaml.formatted(name, namespace, spec)).create();
  }

  private void requestRotation() {
    user("web").patch(MERGE, "{\"metadata\": {\"annotations\": {\"kvorum.io/rotate\": \"1\"}}}");
  }

  private void passFromOldCaches() {
    runtimeOfUsers.pass(
        client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get());
  }

  private void reconcile() {
    caches.users = client.resources(KvorumUser.class).inNamespace(namespace).list().getItems();
    caches.secrets =
        client.secrets().inNamespace(namespace).withLabel(UserKeys.USER.name()).list().getItems();
    passFromOldCaches();
  }

  private String ready(String name) {
    return user(name).get().known().condition("Ready").orElseThrow().reason();
  }

  @Test
  void aQuotaComesAndGoesWithItsUser() {
    createUser("web", "quotas: [{prefix: web/cache/, maxBytes: 1Ki}]");
    reconcile();
    assertThat(ready("web")).isEqualTo("Provisioned");
    assertThat(store.quotas.get("web/cache/").maxBytes()).isEqualTo(1024);

    createUser("late", "quotas: [{prefix: web/cache/, maxKeys: 1}]");
    reconcile();
    assertThat(ready("late")).isEqualTo("QuotaTaken");

    user("late").delete();
    user("web").patch(MERGE, "{\"spec\": {\"quotas\": null}}");
    reconcile();
    assertThat(store.quotas).isEmpty();
    assertThatThrownBy(() -> createUser("greedy", "quotas: [{prefix: other/, maxKeys: 1}]"))
        .hasMessageContaining("within a prefix that the user may write");
  }

  private List<String> versionsAndEvents() {
    return List.of(
        user("web").get().getMetadata().getResourceVersion(),
        secret().get().getMetadata().getResourceVersion(),
        client.events().v1().events().inNamespace(namespace).list().getItems().stream()
            .filter(event -> event.getRegarding().getKind().equals("KvorumUser"))
            .map(event -> event.getReason())
            .toList()
            .toString());
  }

  @Test
  void nothingIsWrittenAtRest() {
    createUser("web", "rotation: {schedule: '0 3 1 1 *'}, secretTemplate: {labels: {a: b}}");
    reconcile();
    List<String> before = versionsAndEvents();
    reconcile();
    reconcile();

    assertThat(ready("web")).isEqualTo("Provisioned");
    assertThat(before).endsWith("[CredentialsIssued]");
    assertThat(versionsAndEvents()).isEqualTo(before);
  }

  @Test
  void anOutdatedCacheDoesNotUndoARotation() {
    createUser("web", "");
    reconcile();
    String first = text(SECRET, "username");
    requestRotation();
    reconcile();
    String second = text(SECRET, "username");
    passFromOldCaches();

    assertThat(text(SECRET, "username")).isEqualTo(second);
    assertThat(store.users).containsOnlyKeys(first, second).hasSize(2);

    user("web").patch(MERGE, "{\"spec\": {\"rotation\": {\"gracePeriod\": \"0s\"}}}");
    reconcile();
    assertThat(store.users).containsOnlyKeys(second);
    assertThat(secret().get().getData()).doesNotContainKey("previous-credentials");
  }

  @Test
  void ofTwoObjectsWithOneUsernameOrSecretOnlyOneGetsIt() {
    createUser("web", "username: shared");
    createUser("twin", "username: shared");
    reconcile();
    assertThat(List.of(ready("web"), ready("twin"))).containsOnly("Provisioned", "UsernameTaken");

    createUser("one", "secretName: shared");
    createUser("two", "secretName: shared");
    reconcile();
    assertThat(List.of(ready("one"), ready("two"))).containsOnly("Provisioned", "SecretTaken");
    assertThat(store.users).hasSize(2);
  }

  @Test
  void aSecretThatCannotBeWrittenGetsNoUserAndPermissionsStillFollow() {
    createUser("web", "");
    reconcile();
    secret().patch(MERGE, "{\"immutable\": true}");
    requestRotation();
    user("web")
        .patch(MERGE, "{\"spec\": {\"permissions\": [{\"prefix\": \"a\", \"access\": \"Read\"}]}}");
    reconcile();

    assertThat(ready("web")).isEqualTo("SecretRefused");
    assertThat(store.users).containsOnlyKeys(text(SECRET, "username"));
    assertThat(store.roles.values()).singleElement().asString().isEqualTo("[READ [a, b)]");
  }

  @Test
  void aDeletedObjectLosesItsUserUnlessItsSecretWasOrphaned() {
    createUser("web", "");
    createUser("gone", "");
    reconcile();
    reconcile();
    secret().patch(MERGE, "{\"metadata\": {\"ownerReferences\": null}}");
    user("web").delete();
    user("gone").delete();
    // The cache still shows the owner that the orphan deletion has taken off.
    caches.users = List.of();
    passFromOldCaches();
    assertThat(store.users).containsOnlyKeys(text(SECRET, "username"));

    secret().delete();
    reconcile();
    assertThat(store.users).isEmpty();
    assertThat(store.roles).isEmpty();
  }

  @Test
  void aNewCaReachesTheSecretAndEachPhaseWaitsForKubelets() {
    createUser("web", "");
    reconcile();
    // No member has to confirm a step.
    client.resource(pod()).withGracePeriod(0).delete();
    runtime.rotateCertificates(Phase.TRUST_BOTH);
    assertThat(waitingFor()).contains(SECRET);
    reconcile();
    assertThat(Pem.certificates(text(SECRET, "ca.crt"))).hasSize(2);
    assertThat(waitingFor()).contains("clients to load their files");

    overlap("0s");
    pass();
    overlap("1h");
    assertThat(waitingFor()).contains("clients to load their files");
    assertThat(runtime.certificates().phase()).isEqualTo(Phase.REISSUE_LEAVES);
    overlap("0s");
    assertThat(waitingFor()).isEmpty();
    reconcile();
    assertThat(Pem.certificates(text(SECRET, "ca.crt"))).hasSize(1);
  }

  private String waitingFor() {
    pass();
    pass();
    return runtime.certificates().progress().waitingFor();
  }

  @Test
  void aMissingCrdIsNoticedAndThenInstalled() {
    var crd = client.resource(CrdInstaller.bundled(KvorumUser.class));
    try {
      crd.delete();
      await(() -> crd.get() == null && !UserObjects.served(client, Set.of()));
      assertThat(UserObjects.served(client, Set.of(namespace))).isFalse();
    } finally {
      CrdInstaller.update(client);
    }
    await(() -> UserObjects.served(client, Set.of(namespace)));
  }

  private void standbyIs(String state) {
    client
        .resources(KvorumCluster.class)
        .inNamespace(namespace)
        .withName("kv")
        .subresource("status")
        .patch(MERGE, "{\"status\": {\"standby\": {\"state\": \"%s\"}}}".formatted(state));
    reconcile();
  }

  private void confirmRemoval(String users) {
    client
        .resources(KvorumCluster.class)
        .inNamespace(namespace)
        .withName("kv")
        .patch(
            MERGE,
            "{\"metadata\": {\"annotations\": {\"kvorum.io/remove-inherited-users\": \"%s\"}}}"
                .formatted(users));
    reconcile();
  }

  @Test
  void aPromotionKeepsUsersWithoutACopyUntilTheirRemovalIsConfirmed() {
    createUser("web", "quotas: [{prefix: web/, maxKeys: 1}]");
    reconcile();
    String name = text(SECRET, "username");
    String agent = "agent:" + namespace + ":cart";
    store.users.put(agent, new HashSet<>(Set.of(agent)));
    store.roles.put(agent, new HashSet<>());
    secret().delete();
    user("web").delete();

    standbyIs("Following");
    assertThat(runtimeOfUsers.credentials().orElseThrow().message())
        .contains(name + " (there is no KvorumUser");
    standbyIs("Promoted");
    reconcile();
    assertThat(store.users).containsOnlyKeys(name, agent);
    assertThat(store.quotas).containsKey("web/");
    confirmRemoval(name);
    assertThat(store.users).containsOnlyKeys(agent);
    confirmRemoval("*");
    assertThat(store.users).isEmpty();
    assertThat(store.quotas).isEmpty();
  }

  @Test
  void anOutdatedCopyDoesNotChangeThePasswordOfAFixedUsername() {
    createUser("web", "username: web");
    reconcile();
    store.passwords.put("web", "rotated at the source");

    standbyIs("Promoted");
    assertThat(ready("web")).isEqualTo("UserInherited");
    assertThat(store.passwords).containsEntry("web", "rotated at the source");
    secret().patch(MERGE, "{\"stringData\": {\"password\": \"rotated at the source\"}}");
    reconcile();
    assertThat(ready("web")).isEqualTo("Provisioned");

    secret().delete();
    reconcile();
    assertThat(store.passwords.get("web"))
        .as("deleting the Secret revokes it again")
        .isNotEqualTo("rotated at the source");
  }
}
