package io.kvorum.operator.runtime;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumMember;
import io.kvorum.operator.api.TlsSpec;
import io.kvorum.operator.certificates.Authority;
import io.kvorum.operator.certificates.Issuer;
import io.kvorum.operator.certificates.KeyPairPem;
import io.kvorum.operator.certificates.Leaf;
import io.kvorum.operator.certificates.Pem;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.Names.Plane;
import io.kvorum.operator.desired.Secrets;
import io.kvorum.operator.desired.ServerOptions;
import io.kvorum.operator.desired.StandbySource;
import io.kvorum.operator.observe.Observation.Certificate;
import io.kvorum.operator.observe.Observation.Certificates;
import io.kvorum.operator.observe.Observation.Certificates.Phase;
import io.kvorum.operator.observe.StoreState;
import io.kvorum.operator.store.StoreAccess;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The certificates of one cluster: those of the operator's own authority, those that cert-manager issues, and those that were given. */
public final class CertificateKeeper {
  /** Stands among expected fingerprints for "its own present leaf on each plane", which differs from member to member. */
  private static final String OWN_LEAVES = "own-leaves";

  /** Name of the authorities' end in the observation. */
  private static final String AUTHORITIES = "ca";

  /** A kubelet updates a mounted Secret within 90 s by default. */
  private static final Duration SECRET_PROPAGATION = Duration.ofMinutes(2);

  private final SecretStore store;
  private final Issuer issuer;
  private final Defaults defaults;
  private final InstantSource clock;
  private Map<String, Secret> secrets = Map.of();

  /** As {@link #proven} was told last; empty before. */
  private String proven = "";

  public CertificateKeeper(SecretStore store, Issuer issuer, Defaults defaults, InstantSource clock) {
    this.store = store;
    this.issuer = issuer;
    this.defaults = defaults;
    this.clock = clock;
  }

  /** Reads the secrets of the cluster, those of its own and those that it names. */
  public void read(KvorumCluster cluster) {
    Set<String> names = named(cluster);
    StandbySource.files(cluster.getSpec()).forEach(file -> names.add(file.secret()));
    secrets = store.read(cluster, names);
  }

  /** Secrets that the specification names. */
  private static Set<String> named(KvorumCluster cluster) {
    Set<String> names = new HashSet<>();
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      TlsSpec.Plane tls = MemberPod.of(cluster.getSpec().tls(), plane);
      if (tls.mode() == TlsSpec.Mode.SECRET) {
        names.add(tls.secretRef());
      }
    }
    if (!cluster.rootSecret().isEmpty()) {
      names.add(cluster.rootSecret());
    }
    return names;
  }

  /** Secrets that are needed, that the operator does not make, and that do not exist; behind a blank what one that exists lacks. */
  public List<String> missing(KvorumCluster cluster) {
    List<String> missing = new ArrayList<>(named(cluster).stream().filter(name -> !secrets.containsKey(name)).sorted().toList());
    String root = cluster.rootSecret();
    // The operator makes its own when it is absent, but not any more when it only serves to switch authentication off.
    if (cluster.getSpec().wantsAuth() && own(cluster)) {
      missing.remove(root);
    }
    Secret given = secrets.get(root);
    if (given != null && rootPassword(cluster).isEmpty() && !Owners.isOwner(cluster, given)) {
      missing.add(root + " has no key " + Secrets.PASSWORD);
    }
    // After the promotion, the Secrets of the source may be deleted.
    StandbySource.files(cluster.getSpec()).stream().filter(file -> cluster.readOnlyStandby() && value(file.secret(), file.key()).isEmpty())
        .map(file -> secrets.containsKey(file.secret()) ? file.secret() + " has no key " + file.key() : file.secret()).distinct()
        .filter(problem -> !missing.contains(problem)).toList().forEach(missing::add);
    return missing;
  }

  /** Makes and renews what is the operator's to make; the owner of what belongs to a member is the member. */
  public void apply(KvorumCluster cluster, List<KvorumMember> members) {
    abandoned(cluster, members).forEach(secret -> RefusedException.tolerate(() -> discard(secret)));
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      TlsSpec.Plane tls = MemberPod.of(cluster.getSpec().tls(), plane);
      switch (tls.mode()) {
        case MANAGED -> RefusedException.tolerate(() -> managed(cluster, members, plane));
        case CERT_MANAGER -> ordered(cluster, members, plane, tls);
        case SECRET, DISABLED -> {
          // Nothing is made.
        }
      }
    }
    if (cluster.getSpec().tls().client().on()) {
      String trusted = trusted(cluster);
      if (!trusted.isEmpty()) {
        RefusedException.tolerate(() -> store.apply(owned(Secrets.trust(cluster, trusted), cluster)));
      }
    }
    if (!proven.isEmpty() && !secrets.containsKey(Names.operatorLogin(cluster.getMetadata().getName()))) {
      proven(cluster, proven);
    }
  }

  /** Certificates of members that are gone, which nobody owns: cert-manager leaves the Secret when its order goes. */
  private List<Secret> abandoned(KvorumCluster cluster, List<KvorumMember> members) {
    Set<String> present = members.stream().map(member -> member.getSpec().memberName()).collect(Collectors.toSet());
    return secrets.values().stream()
        .filter(secret -> Secrets.ordered(secret) && member(secret).filter(name -> !present.contains(name)).isPresent())
        .filter(secret -> cluster.getMetadata().getName().equals(secret.getMetadata().getLabels().get(Names.CLUSTER)))
        .toList();
  }

  /** The member whose certificate it is. */
  private static Optional<String> member(Secret secret) {
    return Optional.ofNullable(secret.getMetadata().getLabels()).map(labels -> labels.get(Names.MEMBER));
  }

  /** Deletes a Secret that cert-manager has issued, its order first, or it would be issued again. */
  private void discard(Secret secret) {
    store.remove(Secrets.order(secret));
    store.remove(secret);
    Map<String, Secret> left = new HashMap<>(secrets);
    left.remove(secret.getMetadata().getName());
    secrets = left;
  }

  /** The names by which clients reach the members besides those of the Services. */
  private List<String> extraNames(KvorumCluster cluster, Plane plane) {
    if (plane != Plane.CLIENT) {
      return List.of();
    }
    List<String> names = new ArrayList<>(cluster.getSpec().tls().client().extraNames());
    names.addAll(store.loadBalancerAddresses(cluster));
    return names;
  }

  private void managed(KvorumCluster cluster, List<KvorumMember> members, Plane plane) {
    List<String> extraNames = extraNames(cluster, plane);
    Authority authority = authority(cluster, plane).orElseGet(() -> Authority.create(issuer, authorityName(cluster, plane, clock.instant()), clock.instant()));
    keep(owned(Secrets.authority(cluster, plane, authority), cluster));
    for (KvorumMember member : members) {
      String name = member.getSpec().memberName();
      Map<String, String> labels = Names.labels(cluster.getMetadata().getName(), name);
      Leaf leaf = Secrets.leafOf(cluster, name, plane, defaults).with(extraNames);
      RefusedException.tolerate(() -> leaf(cluster, authority, Names.certificate(name, plane), labels, leaf, Owners.controlledBy(member)));
    }
    if (plane == Plane.CLIENT) {
      String name = cluster.getMetadata().getName();
      RefusedException.tolerate(() -> leaf(cluster, authority, Names.operatorCertificate(name), Names.labels(name), Secrets.operatorLeaf(), Owners.controlledBy(cluster)));
    }
  }

  private void leaf(KvorumCluster cluster, Authority authority, String name, Map<String, String> labels, Leaf wanted, OwnerReference owner) {
    Optional.ofNullable(secrets.get(name)).filter(Secrets::ordered).ifPresent(this::discard);
    KeyPairPem pair = Optional.ofNullable(secrets.get(name)).map(Secrets::pair).orElse(new KeyPairPem("", ""));
    if (!authority.keeps(pair, wanted, clock.instant())) {
      pair = issuer.leaf(authority.signer(), wanted, clock.instant(), Authority.LEAF_VALIDITY);
    }
    Secret secret = Secrets.leaf(cluster, name, labels, pair, authority.bundle());
    secret.getMetadata().setOwnerReferences(List.of(owner));
    keep(secret);
  }

  private void ordered(KvorumCluster cluster, List<KvorumMember> members, Plane plane, TlsSpec.Plane tls) {
    List<String> extraNames = extraNames(cluster, plane);
    for (KvorumMember member : members) {
      String name = member.getSpec().memberName();
      GenericKubernetesResource order =
          Secrets.order(
              cluster, tls, Names.certificate(name, plane), Names.labels(cluster.getMetadata().getName(), name),
              Secrets.leafOf(cluster, name, plane, defaults).with(extraNames));
      order.getMetadata().setOwnerReferences(List.of(Owners.controlledBy(member)));
      RefusedException.tolerate(() -> store.order(order));
    }
    if (plane == Plane.CLIENT) {
      String name = cluster.getMetadata().getName();
      RefusedException.tolerate(() -> store.order(owned(Secrets.order(cluster, tls, Names.operatorCertificate(name), Names.labels(name), Secrets.operatorLeaf()), cluster)));
    }
  }

  private void keep(Secret secret) {
    store.apply(secret);
    Map<String, Secret> next = new HashMap<>(secrets);
    next.put(secret.getMetadata().getName(), secret);
    secrets = next;
  }

  /** Moves the rotation of every authority that is the operator's. */
  public void rotate(KvorumCluster cluster, Phase phase) {
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      authority(cluster, plane)
          .ifPresent(
              authority ->
                  keep(owned(Secrets.authority(cluster, plane, authority.to(phase, issuer, authorityName(cluster, plane, clock.instant()), clock.instant())), cluster)));
    }
  }

  private Optional<Authority> authority(KvorumCluster cluster, Plane plane) {
    if (MemberPod.of(cluster.getSpec().tls(), plane).mode() != TlsSpec.Mode.MANAGED) {
      return Optional.empty();
    }
    return Optional.ofNullable(secrets.get(Names.authority(cluster.getMetadata().getName(), plane))).map(Secrets::authority);
  }

  /** Another one each time: some clients tell the authorities of a bundle apart by their names alone. At most 63 characters. */
  private static String authorityName(KvorumCluster cluster, Plane plane, Instant now) {
    return "kvorum " + plane.text() + " " + cluster.getMetadata().getName() + " " + Long.toHexString(now.getEpochSecond());
  }

  /**
   * What the planner is told: phase, ends, and what each member must report before the next phase.
   *
   * @param members whose certificates count; those of others are on their way out
   */
  public Certificates facts(KvorumCluster cluster, List<KvorumMember> members) {
    Set<String> present = members.stream().map(member -> member.getSpec().memberName()).collect(Collectors.toSet());
    return facts(cluster, secret -> member(secret).map(present::contains).orElse(true));
  }

  /** As above, with the certificates of all members that there are Secrets of. */
  public Certificates facts(KvorumCluster cluster) {
    return facts(cluster, secret -> true);
  }

  private Certificates facts(KvorumCluster cluster, Predicate<Secret> counts) {
    List<Certificate> certificates = new ArrayList<>();
    List<String> expected = new ArrayList<>();
    Optional<Phase> phase = Optional.empty();
    Optional<Instant> authoritiesEnd = Optional.empty();
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      Optional<Authority> authority = authority(cluster, plane);
      if (authority.isPresent()) {
        Instant end = authority.get().signer().notAfter();
        authoritiesEnd = Optional.of(authoritiesEnd.filter(other -> other.isBefore(end)).orElse(end));
        Phase own = authority.get().phase();
        phase = Optional.of(phase.map(before -> behind(before, own)).orElse(own));
        if (reportsAuthorities(cluster, plane)) {
          expected.addAll(authority.get().trusted());
        }
      }
    }
    // Both planes' authorities are rotated together.
    authoritiesEnd.ifPresent(end -> certificates.add(new Certificate(AUTHORITIES, end)));
    secrets.values().stream()
        .filter(secret -> secret.getMetadata().getName().endsWith("-tls") && !Secrets.value(secret, Secrets.CERTIFICATE).isEmpty() && counts.test(secret))
        .map(secret -> new Certificate(secret.getMetadata().getName(), Secrets.pair(secret).notAfter()))
        .sorted(Comparator.comparing(Certificate::name))
        .forEach(certificates::add);
    Phase present = phase.orElse(Phase.STABLE);
    if (present == Phase.REISSUE_LEAVES || present == Phase.DROP_OLD) {
      expected.add(OWN_LEAVES);
    }
    return new Certificates(present, certificates, expected);
  }

  /** A member has the authority of clients only when it demands certificates of them. */
  private static boolean reportsAuthorities(KvorumCluster cluster, Plane plane) {
    return plane == Plane.PEER || cluster.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED;
  }

  /** Two planes that an interruption left in different phases are in the one from which the same step is carried out again. */
  private static Phase behind(Phase one, Phase other) {
    if (one == Phase.STABLE || other == Phase.STABLE) {
      Phase moving = one == Phase.STABLE ? other : one;
      return moving == Phase.DROP_OLD ? Phase.DROP_OLD : Phase.STABLE;
    }
    return one.compareTo(other) < 0 ? one : other;
  }

  /** A member that reports its own present leaves reports {@link #OWN_LEAVES} as well. */
  public StoreState.MemberAnswer recognise(KvorumCluster cluster, StoreState.MemberAnswer answer) {
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      Secret secret = secrets.get(MemberPod.certificateSecret(MemberPod.of(cluster.getSpec().tls(), plane), answer.member(), plane));
      if (secret == null || !answer.certificateFingerprints().contains(Pem.fingerprint(Secrets.pair(secret).parsed()))) {
        return answer;
      }
    }
    Set<String> fingerprints = new HashSet<>(answer.certificateFingerprints());
    fingerprints.add(OWN_LEAVES);
    return answer.withFingerprints(fingerprints);
  }

  /** Changes with the files that are mounted into a member's pod; empty without any. */
  public String stamp(KvorumCluster cluster, String member) {
    StringBuilder files = new StringBuilder();
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      Secret secret = secrets.get(MemberPod.certificateSecret(MemberPod.of(cluster.getSpec().tls(), plane), member, plane));
      if (secret != null) {
        files.append(Secrets.value(secret, Secrets.CERTIFICATE)).append(Secrets.value(secret, Secrets.AUTHORITY));
      }
    }
    return files.isEmpty() ? "" : ServerOptions.sha256(files.toString());
  }

  /** How the operator shows itself to the members. */
  public StoreAccess access(KvorumCluster cluster) {
    TlsSpec.Plane client = cluster.getSpec().tls().client();
    Optional<StoreAccess.Tls> tls = Optional.empty();
    if (client.on()) {
      Secret own = secrets.get(client.mode() == TlsSpec.Mode.SECRET ? client.secretRef() : Names.operatorCertificate(cluster.getMetadata().getName()));
      KeyPairPem pair = own == null ? new KeyPairPem("", "") : Secrets.pair(own);
      tls = Optional.of(new StoreAccess.Tls(trusted(cluster), pair.certificate(), pair.key()));
    }
    Optional<StoreAccess.Login> login = rootPassword(cluster).map(CertificateKeeper::root);
    Optional<StoreAccess.Login> former = provenPassword(cluster).map(CertificateKeeper::root);
    Optional<StoreAccess.Login> source = StandbySource.withLogin(cluster.getSpec())
        .map(standby -> new StoreAccess.Login(standby.username(), value(standby.passwordSecretRef(), Secrets.PASSWORD))).filter(one -> !one.password().isEmpty());
    // A standby has the source's passwords, and keeps them after its promotion until root gets its own.
    List<StoreAccess.Login> logins =
        (cluster.readOnlyStandby() ? Stream.of(source, login, former) : Stream.of(login, former, source)).flatMap(Optional::stream).distinct().toList();
    return new StoreAccess(tls, logins.stream().findFirst(), logins.stream().skip(1).toList());
  }

  /** Returns the value of a key in a Secret; empty if either does not exist. */
  private String value(String secret, String key) {
    return secrets.containsKey(secret) ? Secrets.value(secrets.get(secret), key) : "";
  }

  private static StoreAccess.Login root(String password) {
    return new StoreAccess.Login("root", password);
  }

  private String trusted(KvorumCluster cluster) {
    TlsSpec.Plane client = cluster.getSpec().tls().client();
    return switch (client.mode()) {
      case DISABLED -> "";
      case MANAGED -> authority(cluster, Plane.CLIENT).map(Authority::bundle).orElse("");
      case SECRET -> authorities(secrets.get(client.secretRef()));
      case CERT_MANAGER -> authorities(secrets.get(Names.operatorCertificate(cluster.getMetadata().getName())));
    };
  }

  private static String authorities(Secret secret) {
    return secret == null ? "" : Secrets.value(secret, Secrets.AUTHORITY);
  }

  /** While the clients' CA is replaced: when kubelets will have brought the present phase to mounted Secrets, if that is still to come. */
  public Optional<Instant> clientsUpdatedAt(KvorumCluster cluster) {
    return authority(cluster, Plane.CLIENT).flatMap(Authority::overlapPhaseStart).map(start -> start.plus(SECRET_PROPAGATION)).filter(clock.instant()::isBefore);
  }

  /** Whether the operator itself issues the certificates that clients show. */
  public boolean issuesForClients(KvorumCluster cluster) {
    return authority(cluster, Plane.CLIENT).isPresent();
  }

  /** A client's certificate: the present one while it serves, else a new one. Only where {@link #issuesForClients}. */
  public KeyPairPem clientCertificate(KvorumCluster cluster, KeyPairPem present, Leaf wanted) {
    Authority authority = authority(cluster, Plane.CLIENT).orElseThrow();
    return authority.keeps(present, wanted, clock.instant()) ? present : issuer.leaf(authority.signer(), wanted, clock.instant(), Authority.LEAF_VALIDITY);
  }

  /** The password of root; empty when there is none. */
  public Optional<String> rootPassword(KvorumCluster cluster) {
    return Optional.ofNullable(secrets.get(cluster.rootSecret())).map(secret -> Secrets.value(secret, Secrets.PASSWORD)).filter(text -> !text.isEmpty());
  }

  /** The password that root has at the source of a standby, if the standby logs in with it. */
  public Optional<String> sourceRootPassword(KvorumCluster cluster) {
    return StandbySource.withLogin(cluster.getSpec()).filter(standby -> cluster.readOnlyStandby() && standby.username().equals("root"))
        .map(standby -> value(standby.passwordSecretRef(), Secrets.PASSWORD)).filter(password -> !password.isEmpty());
  }

  /** Says which of the source's credentials would not work after the promotion of a standby: root's password and the CA. */
  public List<String> differencesFromSource(KvorumCluster cluster, boolean authEnabled) {
    if (!cluster.readOnlyStandby() || cluster.getSpec().standby() == null) {
      return List.of();
    }
    List<String> differences = new ArrayList<>();
    if (authEnabled && cluster.getSpec().wantsAuth() && !rootPassword(cluster).equals(sourceRootPassword(cluster))) {
      differences.add("the promotion gives root the password in the Secret " + cluster.rootSecret() + "; put the source's password there if clients log in as root");
    }
    String sourceCa = value(cluster.getSpec().standby().caSecretRef(), Secrets.AUTHORITY).replaceAll("\\s", "");
    if (!trusted(cluster).replaceAll("\\s", "").contains(sourceCa)) {
      differences.add("this cluster does not use the source's CA, so clients need ca.crt and their client certificates from this site's Secrets");
    }
    return differences;
  }

  /** Makes root's password when it is the operator's to make. */
  public void makeRootPassword(KvorumCluster cluster, String password) {
    if (cluster.getSpec().wantsAuth() && own(cluster)) {
      keep(owned(Secrets.credentials(cluster, password), cluster));
    }
  }

  /** The password that the store is known to have taken for root; empty while none is, or authentication is off. */
  private Optional<String> provenPassword(KvorumCluster cluster) {
    if (cluster.rootSecret().isEmpty()) {
      return Optional.empty();
    }
    Secret stored = secrets.get(Names.operatorLogin(cluster.getMetadata().getName()));
    return Optional.of(stored == null ? proven : Secrets.value(stored, Secrets.PASSWORD)).filter(text -> !text.isEmpty());
  }

  /** Root's password, as long as the store is not known to have taken it. */
  public Optional<String> unprovenPassword(KvorumCluster cluster) {
    return rootPassword(cluster).filter(password -> cluster.getSpec().wantsAuth() && !provenPassword(cluster).equals(Optional.of(password)));
  }

  /** The store has taken this password for root; it is the way in should the Secret be changed or deleted. */
  public void proven(KvorumCluster cluster, String password) {
    proven = password;
    RefusedException.tolerate(() -> keep(owned(Secrets.operatorLogin(cluster, password), cluster)));
  }

  private static boolean own(KvorumCluster cluster) {
    return cluster.rootSecret().equals(Names.rootCredentials(cluster.getMetadata().getName()));
  }

  private static <T extends HasMetadata> T owned(T object, KvorumCluster cluster) {
    object.getMetadata().setOwnerReferences(List.of(Owners.controlledBy(cluster)));
    return object;
  }
}
