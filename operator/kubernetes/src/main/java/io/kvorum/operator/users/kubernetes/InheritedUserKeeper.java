package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.operator.users.engine.StoreUsers;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.InheritedUsers;
import io.kvorum.operator.users.identity.UserId;
import io.kvorum.operator.users.identity.Workload;
import io.kvorum.operator.users.plan.ClusterFacts;
import io.kvorum.operator.users.plan.UserObservation;
import io.kvorum.operator.users.plan.UserPlanner;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds out what the {@link InheritedUsers} of one cluster lack, and stores their record. Not
 * thread-safe.
 */
final class InheritedUserKeeper {
  private final Installation installation;
  private final WorkloadCaches workloads;
  private final Optional<? extends UserCaches> caches;
  private final StoreUsers store;
  private final ClusterRef ref;

  InheritedUserKeeper(
      Installation installation,
      WorkloadCaches workloads,
      Optional<? extends UserCaches> caches,
      StoreUsers store,
      ClusterRef ref) {
    this.installation = installation;
    this.workloads = workloads;
    this.caches = caches;
    this.store = store;
    this.ref = ref;
  }

  /**
   * Updates the record. If that fails, no user may be changed.
   *
   * @return by username, what each inherited user lacks; on a standby, what it would lack after a
   *     promotion
   */
  SortedMap<String, String> reconcile(ClusterFacts cluster, List<Endpoint> endpoints)
      throws StoreException {
    KvorumCluster object = cluster.object();
    Users users = cluster.store().orElseThrow();
    InheritedUsers candidates = InheritedUsers.next(object, users, _ -> false);
    SortedMap<String, String> missing = new TreeMap<>();
    for (Account account : InheritedUsers.accounts(users)) {
      Optional<UserId> id = UserId.ofRole(account.role());
      // Agents get their credentials at each site, so a standby lacks nothing for them.
      if (object.readOnlyStandby() ? id.isPresent() : candidates.names().contains(account.user())) {
        Optional<String> problem =
            id.isPresent()
                ? userProblem(id.get(), account.user(), cluster, endpoints)
                : agentProblem(account.user());
        problem.ifPresent(text -> missing.put(account.user(), text));
      }
    }
    annotate(
        object,
        InheritedUsers.next(object, users, account -> !missing.containsKey(account.user()))
            .patch(object));
    return missing;
  }

  private Optional<String> agentProblem(String username) {
    boolean served =
        workloads.agentSecrets(ref).stream()
            .flatMap(secret -> AgentSecret.workload(secret).stream())
            .anyMatch(one -> Workload.ofUser(username).filter(one::sameOwner).isPresent());
    return served ? Optional.empty() : Optional.of("its workload does not use this cluster");
  }

  private Optional<String> userProblem(
      UserId id, String username, ClusterFacts cluster, List<Endpoint> endpoints)
      throws StoreException {
    String namespace = id.namespace(ref.namespace());
    Optional<KvorumUser> found =
        caches.stream()
            .flatMap(all -> all.users().stream())
            .filter(user ->
                user.getMetadata().getNamespace().equals(namespace)
                    && user.getMetadata().getName().equals(id.name())
                    && !user.isMarkedForDeletion())
            .findFirst();
    if (found.isEmpty()) {
      return Optional.of("there is no KvorumUser " + namespace + "/" + id.name());
    }
    KvorumUser user = found.get();
    if (!ref.equals(new ClusterRef(user.clusterNamespace(), user.getSpec().clusterRef()))) {
      return Optional.of(
          "clusterRef or clusterNamespace of the KvorumUser %s/%s names another cluster"
              .formatted(namespace, id.name()));
    }
    Optional<Secret> secret =
        caches.orElseThrow().userSecrets(namespace).stream()
            .filter(one -> one.getMetadata().getName().equals(user.secretName()))
            .findFirst();
    UserPlanner planner =
        new UserPlanner(
            new UserObservation(
                user,
                secret,
                cluster,
                List.of(),
                store::proven,
                Optional.empty(),
                installation.clock().instant()));
    Optional<String> password = planner.copiedPassword();
    if (password.isPresent()) {
      store.tryLogin(endpoints, username, password.get());
    }
    return planner.cannotAdopt(username);
  }

  /** The version makes the write fail if the record was computed from an outdated cache. */
  private void annotate(KvorumCluster cluster, Map<String, String> annotations) {
    if (annotations.isEmpty()) {
      return;
    }
    KubernetesClient client = installation.client();
    Map<String, Object> metadata =
        Map.of(
            "resourceVersion",
            cluster.getMetadata().getResourceVersion(),
            "annotations",
            annotations);
    client
        .resource(cluster)
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            client.getKubernetesSerialization().asJson(Map.of("metadata", metadata)));
  }
}
