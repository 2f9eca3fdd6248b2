package io.kvorum.operator.users.plan;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserSpec;
import io.kvorum.operator.model.ReadyMessages;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.users.engine.StoreUsers;
import io.kvorum.operator.users.identity.UserId;
import io.kvorum.operator.users.workload.ModelUsers;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** One KvorumUser named web, its Secret and a store in memory, with the planner between them. */
final class UserWorld {
  static final String READ_WRITE = "permissions: [{prefix: web/, access: ReadWrite}]";
  private static final KubernetesSerialization YAML = new KubernetesSerialization();

  final ModelUsers store = new ModelUsers();
  final List<String> events = new ArrayList<>();
  final List<SecretConsumer> consumers = new ArrayList<>();
  KvorumUser user;
  Optional<Secret> secret = Optional.empty();
  Instant now = Instant.parse("2026-03-01T12:00:00Z");
  String trusted = "first CA";

  private KvorumCluster cluster;
  private StoreUsers operator = new StoreUsers(store);
  private int serial;

  UserWorld() {
    cluster("auth: {enabled: true}");
    create("db", READ_WRITE);
  }

  void cluster(String spec) {
    cluster =
        YAML.unmarshal(
            "metadata: {name: kv, namespace: db}\nspec: {version: 0.8.0, storage: {size: 1Gi}, %s}"
                .formatted(spec),
            KvorumCluster.class);
  }

  void create(String namespace, String spec) {
    user =
        YAML.unmarshal(
            "metadata: {name: web, namespace: %s, uid: u%d, generation: 0, creationTimestamp: '%s'}"
                .formatted(namespace, serial++, now),
            KvorumUser.class);
    edit(spec);
  }

  void edit(String spec) {
    user.setSpec(
        YAML.unmarshal("clusterRef: kv\nclusterNamespace: db\n" + spec, KvorumUserSpec.class));
    user.getMetadata().setGeneration(user.getMetadata().getGeneration() + 1);
  }

  void requestRotation() {
    user.getMetadata().getAnnotations().put(UserKeys.ROTATE.name(), "request " + serial++);
  }

  /** Gives the object a new uid and no status, as a restore does. */
  void restoreObject() {
    user.getMetadata().setUid("u" + serial++);
    user.getMetadata().setCreationTimestamp(now.toString());
    user.setStatus(null);
  }

  /** The Secret as a restore creates it. */
  Optional<Secret> restoredSecret() {
    return secret.map(
        one -> new SecretBuilder(one).editMetadata().withOwnerReferences().endMetadata().build());
  }

  void editSecret(String key, String value) {
    String encoded = Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.UTF_8));
    secret = secret.map(one -> new SecretBuilder(one).addToData(key, encoded).build());
  }

  String value(String key) {
    return Secrets.value(secret.orElseThrow(), key);
  }

  Credentials.Login login() {
    return new Credentials.Login(value("username"), value("password"));
  }

  /** Whether the store has this user, with this password and with permissions. */
  boolean works(Credentials.Login login) {
    String role = UserId.of(user).account(login.username()).role();
    return login.password().equals(store.passwords.get(login.username()))
        && Set.of(role).equals(store.users.get(login.username()))
        && !store.roles.get(role).isEmpty();
  }

  String reason(String condition) {
    return user.known().condition(condition).map(Condition::reason).orElse("");
  }

  /** Its issuer writes the name and the CA into the place of a certificate. */
  ClusterFacts facts() throws StoreException {
    return new ClusterFacts(
        cluster,
        trusted,
        Optional.of((present, leaf) -> new KeyPairPem(leaf.commonName() + " by " + trusted, "key")),
        store.reachable ? Optional.of(operator.read(List.of())) : Optional.empty(),
        "no member answers");
  }

  UserPlan plan() throws StoreException {
    serial++;
    UserObservation seen =
        new UserObservation(
            user,
            secret,
            facts(),
            List.of(),
            operator::proven,
            Optional.of(new UserObservation.Entropy("%08x".formatted(serial), "password" + serial)),
            now);
    UserPlanner planner = new UserPlanner(seen);
    if (planner.passwordToTry().isPresent()) {
      operator.tryLogin(List.of(), user.getSpec().username(), planner.passwordToTry().get());
    }
    return new UserPlanner(planner.needsConsumers() ? seen.withConsumers(consumers) : seen).plan();
  }

  /** One pass of an operator that crashes after this many writes. */
  void pass(int writes) throws StoreException {
    UserPlan plan = plan();
    int left = writes;
    for (AuthChange change : plan.changes()) {
      if (left-- > 0) {
        operator.execute(
            change, List.of(), Optional.ofNullable(plan.passwords().get(change.account().user())));
      }
    }
    if (left-- > 0 && plan.secret().isPresent()) {
      secret = plan.secret();
      secret.get().getMetadata().setCreationTimestamp(now.toString());
      plan.events().forEach(event -> events.add(event.reason().text()));
    }
    if (left-- > 0) {
      plan.marker()
          .ifPresent(uid ->
              user.getMetadata().getAnnotations().put(UserKeys.SECRET_WRITTEN_FOR.name(), uid));
    }
    if (left > 0) {
      UserStatus.warnings(user.known(), plan.status())
          .forEach(one -> events.add(one.reason().text()));
      ReadyMessages.assertExplained(plan.status().conditions());
      user.setStatus(plan.status());
    } else {
      operator = new StoreUsers(store);
    }
  }

  /** Passes until nothing is left to write. */
  void settle() throws StoreException {
    for (int passes = 0; !plan().idle(user); passes++) {
      if (passes == 5) {
        throw new AssertionError("it does not come to rest: " + plan());
      }
      pass(Integer.MAX_VALUE);
    }
  }
}
