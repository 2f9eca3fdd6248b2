package io.kvorum.operator.users.plan;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserSpec;
import io.kvorum.operator.crd.KvorumUserSpec.Authentication;
import io.kvorum.operator.crd.KvorumUserSpec.PrefixPermission;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.objects.Unsupported;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.operator.users.identity.InheritedUsers;
import io.kvorum.operator.users.identity.UserId;
import io.kvorum.operator.users.plan.Credentials.Login;
import io.kvorum.operator.users.plan.UserStatus.Finding;
import io.kvorum.operator.users.plan.UserStatus.Reason;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides what one KvorumUser gets. The Secret says which credentials must work, and the object
 * says what they may do. The status is never an input to either.
 *
 * <ol>
 *   <li>An object that asks for more than its namespace is allowed, or whose Secret is somebody
 *       else's, gets nothing: its users are removed.
 *   <li>An object that was restored without its Secret waits for it, and changes nothing meanwhile.
 *   <li>A username that exists and is not this object's is left alone.
 *   <li>Users of this object that the Secret does not name are removed, and those that it names are
 *       created or repaired.
 *   <li>The Secret is written last, so it never holds credentials that do not work yet. After a
 *       crash before that, step 4 removes the unpublished user and issues another.
 * </ol>
 *
 * <p>No step changes or removes {@link InheritedUsers}.
 */
public final class UserPlanner {
  /** How long a restored object waits for its Secret. */
  static final Duration RESTORE_WAIT = Duration.ofMinutes(5);

  private final UserObservation seen;
  private final KvorumUser user;
  private final KvorumUserSpec spec;
  private final ClusterFacts cluster;
  private final UserId id;
  private final Rotation rotation;

  public UserPlanner(UserObservation seen) {
    this.seen = seen;
    this.user = seen.user();
    this.spec = user.getSpec();
    this.cluster = seen.cluster();
    this.id = UserId.of(user);
    this.rotation = new Rotation(seen);
  }

  /** Whether the plan depends on {@link UserObservation#consumers}. */
  public boolean needsConsumers() {
    return stored().stream()
        .flatMap(credentials -> credentials.previous().stream())
        .anyMatch(rotation::graceIsOver);
  }

  /** The keys of the Secret that a rotation changes. */
  public Set<String> credentialKeys() {
    Set<String> own = Set.of(Secrets.USERNAME, Secrets.PASSWORD, Secrets.CERTIFICATE, Secrets.KEY);
    Set<String> keys = new HashSet<>(own);
    spec.secretTemplate()
        .extraKeys()
        .forEach((key, source) -> {
          if (own.contains(source)) {
            keys.add(key);
          }
        });
    return keys;
  }

  /**
   * The Secret's password, if the fixed username exists without its role. If the store accepts it,
   * the user is this object's and somebody has deleted the role.
   */
  public Optional<String> passwordToTry() {
    return cluster
        .store()
        .filter(store -> store.enabled() && existsWithoutRole(store))
        .flatMap(store -> stored())
        .map(credentials -> credentials.current().password());
  }

  /**
   * Returns why this object and its Secret cannot take over a user that came from another cluster.
   */
  public Optional<String> cannotAdopt(String username) {
    if (seen.secret()
        .flatMap(UserSecret::controller)
        .filter(owner -> !owner.getUid().equals(user.getMetadata().getUid()))
        .isPresent()) {
      return Optional.of(
          "the Secret "
              + user.secretName()
              + " has another owner; copy it without ownerReferences");
    }
    Optional<String> problem = refusal().or(this::certificateProblem).map(Finding::message);
    if (problem.isPresent()) {
      return problem;
    }
    if (seen.secret().isEmpty()) {
      return Optional.of(
          "there is no Secret %s with the label %s; copy it with its labels and without ownerReferences"
              .formatted(user.secretName(), UserKeys.USER.name()));
    }
    boolean named =
        stored().stream()
            .flatMap(one -> one.logins().stream())
            .anyMatch(login -> login.username().equals(username));
    return named
            && copiedPassword().map(password -> seen.proven().test(username, password)).orElse(true)
        ? Optional.empty()
        : Optional.of("the Secret " + user.secretName() + " has other credentials; copy it again");
  }

  /**
   * The password that the store must accept before a replicated user is taken over. Only a fixed
   * username hides that its copy is outdated.
   */
  public Optional<String> copiedPassword() {
    boolean doubtful =
        !spec.username().isEmpty()
            && !byCertificate()
            && InheritedUsers.replicated(cluster.object())
            && cluster.store().filter(Users::enabled).isPresent();
    return stored().filter(_ -> doubtful).map(one -> one.current().password());
  }

  /** Returns the changes to make in this reconcile. */
  public UserPlan plan() {
    Optional<String> unsupported =
        Unsupported.in(user).or(() -> Unsupported.in(cluster.object(), "spec.(auth|injection).*"));
    if (unsupported.isPresent()) {
      return withoutCredentials(Finding.no(Reason.UNKNOWN_FIELDS, unsupported.get()), List.of());
    }
    Optional<Finding> refusal = refusal();
    if (refusal.isPresent()) {
      return withoutCredentials(refusal.get(), removeAllBut(List.of()));
    }
    if (cluster.frozen()) {
      return withoutCredentials(Finding.unavailable(cluster.unavailable()), List.of());
    }
    Optional<Credentials> stored = stored();
    Optional<Finding> obstacle =
        awaitedSecret().or(this::inheritedUsername).or(() -> takenUsername(stored));
    if (obstacle.isPresent()) {
      return withoutCredentials(obstacle.get(), List.of());
    }
    Optional<Login> fresh = newLogin();
    if (stored.isEmpty()) {
      return fresh
          .map(login -> serve(stored, new Credentials(login, now(), rotation.request(), List.of())))
          .orElseGet(() ->
              withoutCredentials(
                  certificateProblem().orElse(Finding.unavailable(cluster.unavailable())),
                  removeAllBut(List.of())));
    }
    Credentials next = cluster.store().isPresent() ? rotation.retire(stored.get()) : stored.get();
    if (fresh.isPresent() && rotation.due(next) && next.previous().size() < Rotation.KEPT_MAX) {
      String request = rotation.request().isEmpty() ? next.request() : rotation.request();
      next = next.rotatedTo(fresh.get(), now(), request);
    }
    return serve(stored, next);
  }

  private Instant now() {
    return seen.now().truncatedTo(ChronoUnit.MILLIS);
  }

  private Optional<Finding> refusal() {
    String namespace = user.getMetadata().getNamespace();
    if (!cluster.admits(namespace)) {
      return Optional.of(UserStatus.clusterNotFound(user));
    }
    return spec.permissions().stream()
        .map(PrefixPermission::prefix)
        .filter(prefix -> !cluster.allows(namespace, prefix))
        .findFirst()
        .map(prefix ->
            Finding.no(
                Reason.PREFIX_NOT_ALLOWED,
                "spec.injection.namespaces of the cluster does not allow the prefix \"%s\" to the namespace %s, so this user has no access at all"
                    .formatted(prefix, namespace)))
        .or(this::takenSecret);
  }

  private Optional<Finding> takenSecret() {
    String name = user.secretName();
    // The cluster would take root's password from a Secret with one of these names.
    boolean ofRoot =
        id.otherNamespace().isEmpty()
            && List.of(
                    cluster.object().rootSecret(),
                    Names.rootCredentials(spec.clusterRef()),
                    Names.operatorLogin(spec.clusterRef()))
                .contains(name);
    UserSecret.Owner owner =
        seen.secret().map(secret -> UserSecret.owner(secret, user)).orElse(UserSecret.Owner.OURS);
    return switch (ofRoot ? UserSecret.Owner.OTHERS : owner) {
      case OURS -> Optional.empty();
      case FORMER ->
          Optional.of(
              Finding.no(
                  Reason.WAITING_FOR_SECRET,
                  "the Secret " + name + " is being deleted; wait for the new one"));
      case OTHERS ->
          Optional.of(
              Finding.no(
                  Reason.SECRET_TAKEN,
                  "the Secret %s belongs to something else; delete it, or create this KvorumUser with another spec.secretName"
                      .formatted(name)));
    };
  }

  private Optional<Finding> awaitedSecret() {
    String marker = UserKeys.SECRET_WRITTEN_FOR.text(user);
    boolean restored = marker.startsWith(id.name() + "/") && !marker.equals(marker());
    Instant end = Instant.parse(user.getMetadata().getCreationTimestamp()).plus(RESTORE_WAIT);
    if (seen.secret().isPresent() || !restored || !seen.now().isBefore(end)) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.no(
            Reason.WAITING_FOR_SECRET,
            "this object was restored, and waits until %s for its Secret %s; to get new credentials at once, remove the annotation %s"
                .formatted(Api.time(end), user.secretName(), UserKeys.SECRET_WRITTEN_FOR.name())));
  }

  private Optional<Finding> inheritedUsername() {
    return Optional.of(spec.username())
        .filter(cluster.inherited()::contains)
        .map(name ->
            Finding.no(
                Reason.USER_INHERITED,
                "the user %s came with the cluster's data and keeps its credentials; copy its current Secret, or get new credentials with %s"
                    .formatted(
                        name,
                        AdvisedCommand.annotate(
                            cluster.object(), UserKeys.REMOVE_INHERITED_USERS.name(), name))));
  }

  private String marker() {
    return id.name() + "/" + user.getMetadata().getUid();
  }

  private Optional<Finding> takenUsername(Optional<Credentials> stored) {
    String name = stored.map(one -> one.current().username()).orElse(spec.username());
    if (name.isEmpty() || cluster.store().isEmpty()) {
      return Optional.empty();
    }
    Users store = cluster.store().get();
    boolean proven =
        stored.filter(one -> seen.proven().test(name, one.current().password())).isPresent();
    boolean ofAnother = id.claimedByAnother(name, store);
    if (!ofAnother && !name.equals("root") && (!existsWithoutRole(store) || proven)) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.no(
            Reason.USERNAME_TAKEN,
            "the user %s %s; delete that user, or create this KvorumUser with another spec.username"
                .formatted(
                    name,
                    ofAnother
                        ? "belongs to another KvorumUser"
                        : "exists in the store and was not created for this object")));
  }

  private boolean existsWithoutRole(Users store) {
    return store.users().containsKey(spec.username())
        && !store.roles().containsKey(id.account(spec.username()).role());
  }

  private Optional<Credentials> stored() {
    return seen.secret()
        .filter(secret -> UserSecret.owner(secret, user) == UserSecret.Owner.OURS)
        .flatMap(secret -> UserSecret.read(secret, this::isOurs));
  }

  private boolean isOurs(Login login) {
    boolean named =
        spec.username().isEmpty()
            ? id.generated(login.username())
            : spec.username().equals(login.username());
    return named && login.password().isEmpty() == byCertificate();
  }

  private boolean byCertificate() {
    return spec.authentication() == Authentication.CERTIFICATE;
  }

  /** A login that can be issued in this pass. */
  private Optional<Login> newLogin() {
    return seen.entropy()
        .filter(entropy -> cluster.store().isPresent() && certificateProblem().isEmpty())
        .map(entropy ->
            new Login(
                spec.username().isEmpty() ? id.generate(entropy.digits()) : spec.username(),
                byCertificate() ? "" : entropy.password()));
  }

  private Optional<Finding> certificateProblem() {
    return byCertificate() && (!cluster.demandsCertificates() || cluster.issuer().isEmpty())
        ? Optional.of(
            Finding.no(
                Reason.CERTIFICATE_UNAVAILABLE,
                "authentication Certificate needs a cluster with tls.client.mode Managed and"
                    + " tls.client.clientAuth Required"))
        : Optional.empty();
  }

  private UserPlan withoutCredentials(Finding ready, List<AuthChange> changes) {
    return new UserPlan(
        changes,
        Map.of(),
        Optional.empty(),
        Optional.empty(),
        UserStatus.withReady(user, ready, seen.now()),
        List.of(),
        false,
        false);
  }

  private UserPlan serve(Optional<Credentials> stored, Credentials next) {
    List<AuthChange> changes = new ArrayList<>(removeAllBut(next.logins()));
    cluster
        .store()
        .ifPresent(store -> next.logins().forEach(login -> changes.addAll(converge(login, store))));
    Secret wanted = UserSecret.wanted(seen, next, certificate(next.current()));
    boolean issues = stored.filter(one -> one.current().equals(next.current())).isEmpty();
    boolean settled =
        user.known()
            .condition(UserStatus.READY)
            .filter(ready -> ready.status() != Status.FALSE)
            .map(Condition::observedGeneration)
            .equals(Optional.of(user.getMetadata().getGeneration()));
    return new UserPlan(
        changes,
        next.logins().stream().collect(Collectors.toMap(Login::username, Login::password)),
        Optional.of(wanted).filter(secret -> !seen.secret().equals(Optional.of(secret))),
        Optional.of(marker())
            .filter(marker ->
                !marker.equals(
                    user.getMetadata().getAnnotations().get(UserKeys.SECRET_WRITTEN_FOR.name()))),
        UserStatus.of(seen, next, ready()),
        events(stored, next, issues),
        issues,
        settled && stored.equals(Optional.of(next)));
  }

  private List<AuthChange> converge(Login login, Users store) {
    if (id.claimedByAnother(login.username(), store)) {
      return List.of();
    }
    Account.Login kind =
        byCertificate()
            ? Account.Login.CERTIFICATE
            : seen.proven().test(login.username(), login.password())
                ? Account.Login.CHECKED_PASSWORD
                : Account.Login.UNCHECKED_PASSWORD;
    Set<Permission> permissions =
        spec.permissions().stream().map(UserPlanner::permission).collect(Collectors.toSet());
    return id.account(login.username()).converge(permissions, kind, store);
  }

  private static Permission permission(PrefixPermission one) {
    return Permission.prefix(
        one.prefix(),
        switch (one.access()) {
          case READ -> Permission.Access.READ;
          case WRITE -> Permission.Access.WRITE;
          case READ_WRITE -> Permission.Access.READWRITE;
        });
  }

  private List<AuthChange> removeAllBut(List<Login> logins) {
    return cluster.store().stream()
        .flatMap(store ->
            id.accounts(store).stream()
                .filter(account -> !cluster.inherited().contains(account.user()))
                .filter(account ->
                    logins.stream().noneMatch(one -> one.username().equals(account.user())))
                .flatMap(account -> account.remove(store).stream()))
        .toList();
  }

  /**
   * The client certificate, where the cluster demands one. That of a user with a password has a
   * name that is no user's, so that it grants nothing once the password has been replaced.
   */
  private Optional<KeyPairPem> certificate(Login login) {
    String name = byCertificate() ? login.username() : Account.KVORUM_USER_ROLE + id.name();
    KeyPairPem present = seen.secret().map(Secrets::pair).orElse(new KeyPairPem("", ""));
    // A certificate is never taken away, because members demand it until they have restarted.
    Optional<KeyPairPem> kept = Optional.of(present).filter(pair -> !pair.certificate().isEmpty());
    return cluster
        .issuer()
        .filter(issuer -> cluster.demandsCertificates() || byCertificate() || kept.isPresent())
        .map(issuer -> issuer.apply(present, new Leaf(name, List.of(), List.of())))
        .or(() -> kept);
  }

  private Finding ready() {
    Optional<Finding> problem =
        certificateProblem()
            .or(() ->
                UserSecret.templateProblem(spec)
                    .map(why -> Finding.no(Reason.INVALID_SECRET_TEMPLATE, why)));
    if (problem.isPresent()) {
      return problem.get();
    }
    if (cluster.store().isEmpty()) {
      return Finding.unavailable(cluster.unavailable());
    }
    if (!cluster.store().get().enabled()) {
      return Finding.no(
          Reason.AUTH_DISABLED,
          "the user and its Secret exist, but the cluster lets every client do everything; set"
              + " spec.auth.enabled of the cluster");
    }
    if (seen.quotaProblem().isPresent()) {
      return seen.quotaProblem().get();
    }
    return new Finding(
        Status.TRUE,
        Reason.PROVISIONED,
        cluster.demandsCertificates() && cluster.issuer().isEmpty()
            ? "the password works, but clients also need a certificate from the cluster's issuer"
            : "the credentials in the Secret " + user.secretName() + " work");
  }

  private List<PlannedEvent> events(
      Optional<Credentials> stored, Credentials next, boolean issues) {
    List<PlannedEvent> events = new ArrayList<>();
    stored.stream()
        .flatMap(one -> one.previous().stream())
        .filter(one -> !next.previous().contains(one))
        .forEach(one ->
            events.add(
                new PlannedEvent(
                    EventReason.CREDENTIALS_RETIRED,
                    "",
                    "the replaced user " + one.login() + " was removed from the store")));
    if (issues) {
      String holds =
          "the Secret %s holds new credentials, of the user %s"
              .formatted(user.secretName(), next.current());
      String old =
          spec.username().isEmpty()
              ? "; the old ones work for at least " + spec.rotation().gracePeriod()
              : "; the old password no longer works";
      events.add(
          stored.isEmpty()
              ? new PlannedEvent(EventReason.CREDENTIALS_ISSUED, "", holds)
              : new PlannedEvent(EventReason.CREDENTIALS_ROTATED, "", holds + old));
    }
    return events;
  }
}
