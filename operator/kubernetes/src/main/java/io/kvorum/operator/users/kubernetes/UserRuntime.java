package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.users.engine.StoreUsers;
import io.kvorum.operator.users.identity.UserId;
import io.kvorum.operator.users.plan.ClusterFacts;
import io.kvorum.operator.users.plan.DeletedUsers;
import io.kvorum.operator.users.plan.UserObservation;
import io.kvorum.operator.users.plan.UserPlan;
import io.kvorum.operator.users.plan.UserPlanner;
import io.kvorum.operator.users.plan.UserQuotas;
import io.kvorum.operator.users.plan.UserStatus;
import io.kvorum.operator.users.plan.UserStatus.Finding;
import io.kvorum.operator.users.plan.UserStatus.Reason;
import java.net.HttpURLConnection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * One pass over the KvorumUsers of a cluster. Not thread-safe.
 *
 * <p>Each object is planned from the informers' caches, so that a pass at rest makes no request. If
 * that plan would change anything, it is made again from fresh reads: an outdated Secret would have
 * the user removed that the last pass published.
 */
final class UserRuntime {
  private static final Logger LOG = Logger.getLogger(UserRuntime.class.getName());

  /** KvorumUsers whose users are changed in one pass. The next pass follows at once. */
  private static final int CHANGED_MAX = 32;

  private final Installation installation;
  private final UserCaches caches;
  private final Set<String> watched;
  private final StoreUsers store;
  private final Supplier<String> passwords;
  private final UserObjects objects;
  private final EventPublisher events;

  /**
   * The result of a reconcile.
   *
   * @param again whether something failed and is retried after a delay
   * @param more whether there is more work to do at once
   */
  record Outcome(boolean again, boolean more) {}

  UserRuntime(
      Installation installation,
      UserCaches caches,
      Set<String> watched,
      StoreUsers store,
      Supplier<String> passwords) {
    this.installation = installation;
    this.caches = caches;
    this.watched = Set.copyOf(watched);
    this.store = store;
    this.passwords = passwords;
    this.objects = new UserObjects(installation);
    this.events =
        new EventPublisher(installation.client(), installation.clock(), installation.instance());
  }

  Outcome pass(ClusterFacts cluster, List<Endpoint> endpoints) {
    return new Pass(cluster, endpoints).run();
  }

  boolean hasUsers(ClusterFacts cluster, List<Endpoint> endpoints) {
    return caches.users().stream().anyMatch(new Pass(cluster, endpoints)::isLive);
  }

  /** Whether a cluster without KvorumUsers has no user or quota of a former one. */
  boolean isClean(ClusterFacts cluster, List<Endpoint> endpoints) {
    return cluster.store().isEmpty()
        || (DeletedUsers.owners(cluster.store().get()).isEmpty()
            && UserQuotas.plan(List.of(), cluster, store.quotas().quotas(endpoints))
                .changes()
                .isEmpty());
  }

  private final class Pass {
    private final KvorumCluster object;
    private final List<Endpoint> endpoints;
    private ClusterFacts cluster;
    private Map<UserId, Finding> quotaProblems = Map.of();
    private boolean moreQuotas;
    private int changed;
    private boolean failed;

    Pass(ClusterFacts cluster, List<Endpoint> endpoints) {
      this.object = cluster.object();
      this.cluster = cluster;
      this.endpoints = endpoints;
    }

    Outcome run() {
      // If two KvorumUsers want one username, the one that already has a Secret wins.
      List<KvorumUser> users =
          caches.users().stream()
              .filter(this::isLive)
              .sorted(
                  Comparator.comparing((KvorumUser user) -> cachedSecret(user).isEmpty())
                      .thenComparing(user -> user.getMetadata().getCreationTimestamp())
                      .thenComparing(user -> user.getMetadata().getUid()))
              .toList();
      Set<UserId> live = Set.copyOf(users.stream().map(UserId::of).toList());
      for (UserId id : cluster.store().map(DeletedUsers::owners).orElse(List.of())) {
        if (!live.contains(id) && changed < CHANGED_MAX) {
          attempt(id, () -> remove(id));
        }
      }
      if (cluster.store().isPresent()) {
        quotas(users);
      }
      for (KvorumUser user : users) {
        if (changed < CHANGED_MAX) {
          attempt(UserId.of(user), () -> serve(user));
        }
      }
      boolean waiting =
          !users.isEmpty()
              && cluster.store().isEmpty()
              && !object.getSpec().paused()
              && !object.getSpec().hibernated();
      return new Outcome(failed || waiting, changed >= CHANGED_MAX || moreQuotas);
    }

    /** Quotas are set before new credentials are published. */
    private void quotas(List<KvorumUser> users) {
      UserQuotas plan = UserQuotas.plan(users, cluster, store.quotas().quotas(endpoints));
      if (!plan.changes().isEmpty()) {
        try {
          store.quotas().changeQuotas(endpoints, plan.changes());
        } catch (StoreException e) {
          failed = true;
          LOG.log(
              Level.WARNING,
              "{0}/{1}: cannot change the quotas of KvorumUsers, trying again: {2}",
              new Object[] {
                object.getMetadata().getNamespace(), object.getMetadata().getName(), e.getMessage()
              });
        }
        plan = UserQuotas.plan(users, cluster, store.quotas().quotas(endpoints));
      }
      quotaProblems = plan.problems();
      moreQuotas = !plan.changes().isEmpty();
    }

    private boolean isLive(KvorumUser user) {
      return user.getSpec().clusterRef().equals(object.getMetadata().getName())
          && user.clusterNamespace().equals(object.getMetadata().getNamespace())
          && !user.isMarkedForDeletion();
    }

    private void attempt(UserId id, Step step) {
      try {
        step.run();
      } catch (StoreException | KubernetesClientException e) {
        failed = true;
        if (!(e instanceof KubernetesClientException lost && isRace(lost))) {
          LOG.log(
              Level.WARNING,
              "{0}/{1}: cannot reconcile this KvorumUser, trying again: {2}",
              new Object[] {
                id.namespace(object.getMetadata().getNamespace()), id.name(), e.getMessage()
              });
        }
      }
    }

    private void remove(UserId id) throws StoreException {
      String namespace = id.namespace(object.getMetadata().getNamespace());
      if (cluster.store().isEmpty()
          || (!watched.isEmpty() && !watched.contains(namespace))
          || DeletedUsers.plan(id, caches.userSecrets(namespace), cluster).isEmpty()) {
        return;
      }
      // An orphan deletion takes the owner off the Secret before it lets the object go.
      if (objects
          .user(namespace, id.name())
          .filter(user -> isLive(user) || user.hasFinalizer("orphan"))
          .isPresent()) {
        return;
      }
      List<AuthChange> changes =
          DeletedUsers.plan(id, objects.secrets(namespace, id.name()), cluster);
      for (AuthChange change : changes) {
        execute(change, Optional.empty());
        if (change instanceof AuthChange.RemoveUser) {
          String text =
              "the user %s was removed from the store, because the KvorumUser %s/%s does not exist"
                  .formatted(change.account().user(), namespace, id.name());
          events.publish(new PlannedEvent(EventReason.USER_REMOVED, "", text), object);
        }
      }
      if (!changes.isEmpty()) {
        changed++;
      }
    }

    private void serve(KvorumUser cached) throws StoreException {
      if (new UserPlanner(observe(cached, cachedSecret(cached))).plan().idle(cached)) {
        return;
      }
      Optional<KvorumUser> fresh =
          objects
              .user(cached.getMetadata().getNamespace(), cached.getMetadata().getName())
              .filter(this::isLive);
      if (fresh.isEmpty()) {
        return;
      }
      KvorumUser user = fresh.get();
      if (!user.getSpec().quotas().equals(cached.getSpec().quotas())) {
        // Its quotas were planned from the cache. The informer's event starts the next pass.
        return;
      }
      UserObservation seen = observe(user, objects.secret(user));
      try {
        act(seen, new UserPlanner(seen).plan());
      } catch (StoreException e) {
        report(
            user,
            e.reason() == StoreException.Reason.REFUSED
                ? Finding.no(Reason.CHANGE_REFUSED, "the store refuses a change: " + e.getMessage())
                : Finding.unavailable("the store cannot be changed: " + e.getMessage()));
        throw e;
      }
    }

    private void act(UserObservation seen, UserPlan plan) throws StoreException {
      // Otherwise each retry would create a user whose credentials cannot be published.
      if (plan.issues() && !write(seen, plan, true)) {
        change(seen.user(), new UserPlanner(seen.withoutEntropy()).plan());
        return;
      }
      change(seen.user(), plan);
      if (plan.secret().isPresent() && !write(seen, plan, false)) {
        return;
      }
      plan.events().forEach(event -> events.publish(event, seen.user()));
      objects.writeStatus(
          plan.marker().map(marker -> objects.mark(seen.user(), marker)).orElse(seen.user()),
          plan.status());
    }

    /** Returns false, and says why in the status, if the API server refuses the Secret. */
    private boolean write(UserObservation seen, UserPlan plan, boolean dryRun) {
      try {
        objects.write(seen.secret(), plan.secret().orElseThrow(), dryRun);
        return true;
      } catch (KubernetesClientException e) {
        if (isRace(e) || e.getCode() < HttpURLConnection.HTTP_BAD_REQUEST) {
          throw e;
        }
        failed = true;
        report(
            seen.user(),
            Finding.no(
                Reason.SECRET_REFUSED,
                "the API server refuses the Secret %s: %s"
                    .formatted(seen.user().secretName(), RefusalTracker.message(e))));
        return false;
      }
    }

    private void change(KvorumUser user, UserPlan plan) throws StoreException {
      Set<String> touched = new TreeSet<>();
      for (AuthChange change : plan.changes()) {
        String name = change.account().user();
        if (execute(change, Optional.ofNullable(plan.passwords().get(name)))) {
          touched.add(name);
        }
      }
      if (!plan.changes().isEmpty()) {
        changed++;
      }
      if (plan.repairs() && !touched.isEmpty()) {
        String text =
            "the store differed from this object and its Secret; corrected the user "
                + String.join(", ", touched);
        events.publish(new PlannedEvent(EventReason.USER_REPAIRED, "", text), user);
      }
      if (!touched.isEmpty() && !user.getSpec().username().isEmpty()) {
        // The next object may want the same username.
        withStore(() -> cluster = cluster.withStore(store.read(endpoints)));
      }
    }

    private boolean execute(AuthChange change, Optional<String> password) throws StoreException {
      try {
        return store.execute(change, endpoints, password);
      } catch (StoreException e) {
        throw lost(e);
      }
    }

    private void withStore(Step step) throws StoreException {
      try {
        step.run();
      } catch (StoreException e) {
        throw lost(e);
      }
    }

    /** After a timeout the rest of the reconcile skips the store, to avoid further timeouts. */
    private StoreException lost(StoreException e) {
      if (e.reason() == StoreException.Reason.UNAVAILABLE) {
        cluster = cluster.withoutStore("the store does not respond: " + e.getMessage());
      }
      return e;
    }

    private void report(KvorumUser user, Finding ready) {
      objects.writeStatus(user, UserStatus.withReady(user, ready, installation.clock().instant()));
    }

    private UserObservation observe(KvorumUser user, Optional<Secret> secret)
        throws StoreException {
      String digits =
          HexFormat.of().toHexDigits(installation.random().nextLong(), UserId.RANDOM_DIGITS);
      UserObservation seen =
          new UserObservation(
              user,
              secret,
              cluster,
              List.of(),
              store::proven,
              Optional.of(new UserObservation.Entropy(digits, passwords.get())),
              installation.clock().instant(),
              Optional.ofNullable(quotaProblems.get(UserId.of(user))));
      UserPlanner planner = new UserPlanner(seen);
      Optional<String> password = planner.passwordToTry();
      if (password.isPresent()) {
        withStore(() -> store.tryLogin(endpoints, user.getSpec().username(), password.get()));
      }
      return planner.needsConsumers()
          ? seen.withConsumers(objects.consumers(user, planner.credentialKeys()))
          : seen;
    }
  }

  private interface Step {
    void run() throws StoreException;
  }

  private Optional<Secret> cachedSecret(KvorumUser user) {
    return caches.userSecrets(user.getMetadata().getNamespace()).stream()
        .filter(secret -> secret.getMetadata().getName().equals(user.secretName()))
        .findFirst();
  }

  /** Somebody else changed or deleted the object first. */
  private static boolean isRace(KubernetesClientException e) {
    return e.getCode() == HttpURLConnection.HTTP_CONFLICT
        || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND;
  }
}
