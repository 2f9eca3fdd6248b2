package io.kvorum.operator.runtime;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.certificates.Authority;
import io.kvorum.operator.certificates.Bundle;
import io.kvorum.operator.certificates.Issuer;
import io.kvorum.operator.certificates.KeyPairPem;
import io.kvorum.operator.certificates.Leaf;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.Names.Plane;
import io.kvorum.operator.desired.Secrets;
import io.kvorum.operator.desired.ServerOptions;
import io.kvorum.operator.desired.StandbySource;
import io.kvorum.operator.observe.Observation;
import io.kvorum.operator.observe.Observation.Certificate;
import io.kvorum.operator.observe.Observation.Certificates;
import io.kvorum.operator.observe.Observation.Certificates.Phase;
import io.kvorum.operator.observe.StoreState;
import io.kvorum.operator.observe.TrustProgress;
import io.kvorum.operator.plan.rung.CertificatePhases;
import io.kvorum.operator.store.StoreAccess;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The certificates and root's password of one cluster. {@link TrustChange} describes how
 * certificates change.
 */
public final class CertificateKeeper {
  private final ClusterSecrets secrets;
  private final InstantSource clock;
  private final Map<Plane, PlaneCertificates> planes = new EnumMap<>(Plane.class);
  private Map<Plane, String> directMounts = Map.of();
  private TrustProgress progress = TrustProgress.NONE;

  /** As {@link #proven} was told last; empty before. */
  private String proven = "";

  public CertificateKeeper(
      SecretStore store, Issuer issuer, Defaults defaults, InstantSource clock) {
    this.secrets = new ClusterSecrets(store);
    this.clock = clock;
    for (Plane plane : Plane.values()) {
      planes.put(plane, new PlaneCertificates(plane, secrets, issuer, defaults));
    }
  }

  /** Reads the secrets of the cluster, those of its own and those that it names. */
  public void read(KvorumCluster cluster) {
    read(cluster, Map.of());
  }

  /** Also reads the user's Secrets that pods of an operator before 0.4.0 mount. */
  public void read(KvorumCluster cluster, Map<Plane, String> directMounts) {
    this.directMounts = directMounts;
    Set<String> names = named(cluster);
    names.addAll(directMounts.values());
    StandbySource.files(cluster.getSpec()).forEach(file -> names.add(file.secret()));
    secrets.read(cluster, names);
  }

  /**
   * Returns the cluster as new pods must see it after {@link #apply}. While a change of {@code
   * clientAuth} would lock a client out, that is a copy with the previous setting.
   */
  public KvorumCluster forNewPods(KvorumCluster cluster) {
    if (progress.restartHold().isEmpty()) {
      return cluster;
    }
    boolean required = cluster.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED;
    KubernetesSerialization json = new KubernetesSerialization();
    ObjectNode copy = json.convertValue(cluster, ObjectNode.class);
    copy.withObject("/spec/tls/client").put("clientAuth", required ? "Optional" : "Required");
    return json.convertValue(copy, KvorumCluster.class);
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

  /**
   * Secrets that are needed, that the operator does not make, and that do not exist; behind a blank
   * what one that exists lacks.
   */
  public List<String> missing(KvorumCluster cluster) {
    List<String> missing =
        new ArrayList<>(
            named(cluster).stream().filter(name -> secrets.find(name).isEmpty()).sorted().toList());
    String root = cluster.rootSecret();
    // The operator makes its own when it is absent, but not any more when it only serves to switch
    // authentication off.
    if (cluster.getSpec().wantsAuth() && own(cluster)) {
      missing.remove(root);
    }
    if (rootPassword(cluster).isEmpty()
        && secrets.find(root).filter(given -> !Owners.isOwner(cluster, given)).isPresent()) {
      missing.add(root + " has no key " + Secrets.PASSWORD);
    }
    // After the promotion, the Secrets of the source may be deleted.
    StandbySource.files(cluster.getSpec()).stream()
        .filter(file -> cluster.readOnlyStandby() && value(file.secret(), file.key()).isEmpty())
        .map(
            file ->
                secrets.find(file.secret()).isPresent()
                    ? file.secret() + " has no key " + file.key()
                    : file.secret())
        .distinct()
        .filter(problem -> !missing.contains(problem))
        .toList()
        .forEach(missing::add);
    return missing;
  }

  /**
   * Makes and renews what is the operator's to make; the owner of what belongs to a member is the
   * member.
   */
  public void apply(
      KvorumCluster cluster,
      List<KvorumMember> members,
      List<Observation.PodState> pods,
      StoreState store) {
    abandoned(cluster, members)
        .forEach(secret -> RefusedException.tolerate(() -> discard(cluster, secret)));
    List<String> running = pods.stream().map(Observation.PodState::member).toList();
    progress = TrustProgress.NONE;
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      LoadedCertificates loaded = LoadedCertificates.of(plane, running, store.answers());
      Optional<Secret> direct = Optional.ofNullable(directMounts.get(plane)).flatMap(secrets::find);
      RefusedException.tolerate(
          () ->
              progress =
                  progress.and(
                      planes.get(plane).apply(cluster, members, loaded, direct, clock.instant())));
    }
    if (!proven.isEmpty()
        && secrets.find(Names.operatorLogin(cluster.getMetadata().getName())).isEmpty()) {
      proven(cluster, proven);
    }
  }

  /**
   * Certificates of members that are gone, which nobody owns: cert-manager leaves the Secret when
   * its order goes.
   */
  private List<Secret> abandoned(KvorumCluster cluster, List<KvorumMember> members) {
    Set<String> present =
        members.stream().map(member -> member.getSpec().memberName()).collect(Collectors.toSet());
    return secrets.all().stream()
        .filter(
            secret ->
                Secrets.ordered(secret)
                    && member(secret).filter(name -> !present.contains(name)).isPresent())
        .filter(
            secret ->
                cluster
                    .getMetadata()
                    .getName()
                    .equals(secret.getMetadata().getLabels().get(Names.CLUSTER)))
        .toList();
  }

  /** The member whose certificate it is. */
  private static Optional<String> member(Secret secret) {
    return Optional.ofNullable(secret.getMetadata().getLabels())
        .map(labels -> labels.get(Names.MEMBER));
  }

  /**
   * Deletes a Secret that cert-manager has issued, its order first, or it would be issued again.
   */
  private void discard(KvorumCluster cluster, Secret secret) {
    secrets
        .store()
        .remove(
            Secrets.order(cluster, Secrets.orderName(secret), secret.getMetadata().getLabels()));
    secrets.delete(secret);
  }

  /**
   * Starts a rotation. The later phases follow by themselves, so a stored action for one of them
   * does nothing.
   */
  public void rotate(KvorumCluster cluster, List<KvorumMember> members, Phase phase) {
    if (phase == Phase.TRUST_BOTH || phase == Phase.REISSUE_LEAVES) {
      MemberPod.planes(cluster.getSpec().tls())
          .forEach(plane -> planes.get(plane).rotate(cluster, members, phase, clock.instant()));
    }
  }

  /**
   * Returns the expiry times, and the phase of the plane that is further behind.
   *
   * @param members whose certificates count; those of others are on their way out
   */
  public Certificates facts(KvorumCluster cluster, List<KvorumMember> members) {
    List<PlaneCertificates> encrypted =
        MemberPod.planes(cluster.getSpec().tls()).stream().map(planes::get).toList();
    List<Authority> authorities =
        encrypted.stream().flatMap(plane -> plane.authority(cluster).stream()).toList();
    List<Certificate> certificates = new ArrayList<>();
    // Both planes' authorities are rotated together.
    authorities.stream()
        .map(ca -> ca.signer().notAfter())
        .min(Comparator.naturalOrder())
        .ifPresent(end -> certificates.add(new Certificate(CertificatePhases.AUTHORITY, end)));
    // The webhook learns from this entry that agents get client certificates.
    planes
        .get(Plane.CLIENT)
        .authority(cluster)
        .filter(_ -> cluster.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED)
        .ifPresent(
            ca ->
                certificates.add(
                    new Certificate(
                        Names.authority(cluster.getMetadata().getName(), Plane.CLIENT),
                        ca.signer().notAfter())));
    Set<String> present =
        members.stream().map(member -> member.getSpec().memberName()).collect(Collectors.toSet());
    secrets.all().stream()
        .filter(
            secret ->
                secret.getMetadata().getName().endsWith("-tls")
                    && member(secret).map(present::contains).orElse(true))
        .flatMap(
            secret ->
                Bundle.parse(Secrets.value(secret, Secrets.CERTIFICATE)).certificates().stream()
                    .limit(1)
                    .map(
                        leaf ->
                            new Certificate(
                                secret.getMetadata().getName(), leaf.getNotAfter().toInstant())))
        .sorted(Comparator.comparing(Certificate::name))
        .forEach(certificates::add);
    Phase phase =
        Stream.concat(
                authorities.stream().map(Authority::phase),
                encrypted.stream()
                    .flatMap(plane -> plane.state(cluster).stream())
                    .map(TrustState::phase))
            .filter(one -> one != Phase.STABLE)
            .min(Comparator.naturalOrder())
            .orElse(Phase.STABLE);
    return new Certificates(phase, certificates, progress);
  }

  /** Changes with the files that are mounted into a member's pod; empty without any. */
  public String stamp(KvorumCluster cluster, String member) {
    StringBuilder files = new StringBuilder();
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      String secret = Names.certificate(member, plane);
      files.append(value(secret, Secrets.CERTIFICATE)).append(value(secret, Secrets.AUTHORITY));
    }
    return files.isEmpty() ? "" : ServerOptions.sha256(files.toString());
  }

  /** How the operator shows itself to the members. */
  public StoreAccess access(KvorumCluster cluster) {
    Optional<StoreAccess.Tls> tls = Optional.empty();
    if (cluster.getSpec().tls().client().on()) {
      String own = operatorSecret(cluster);
      tls =
          Optional.of(
              new StoreAccess.Tls(
                  trusted(cluster), value(own, Secrets.CERTIFICATE), value(own, Secrets.KEY)));
    }
    Optional<StoreAccess.Login> login = rootPassword(cluster).map(CertificateKeeper::root);
    Optional<StoreAccess.Login> former = provenPassword(cluster).map(CertificateKeeper::root);
    Optional<StoreAccess.Login> source =
        StandbySource.withLogin(cluster.getSpec())
            .map(
                standby ->
                    new StoreAccess.Login(
                        standby.username(), value(standby.passwordSecretRef(), Secrets.PASSWORD)))
            .filter(one -> !one.password().isEmpty());
    // A standby has the source's passwords, and keeps them after its promotion until root gets its
    // own.
    List<StoreAccess.Login> logins =
        (cluster.readOnlyStandby()
                ? Stream.of(source, login, former)
                : Stream.of(login, former, source))
            .flatMap(Optional::stream)
            .distinct()
            .toList();
    return new StoreAccess(tls, logins.stream().findFirst(), logins.stream().skip(1).toList());
  }

  /** Returns the value of a key in a Secret; empty if either does not exist. */
  private String value(String secret, String key) {
    return secrets.find(secret).map(found -> Secrets.value(found, key)).orElse("");
  }

  private static StoreAccess.Login root(String password) {
    return new StoreAccess.Login("root", password);
  }

  private String trusted(KvorumCluster cluster) {
    if (!cluster.getSpec().tls().client().on()) {
      return "";
    }
    return planes
        .get(Plane.CLIENT)
        .state(cluster)
        .map(state -> state.trusted().pem())
        .orElseGet(() -> value(operatorSecret(cluster), Secrets.AUTHORITY));
  }

  /** An operator before 0.4.0 made no copy of the user's Secret. */
  private String operatorSecret(KvorumCluster cluster) {
    TlsSpec.Plane client = cluster.getSpec().tls().client();
    String own = Names.operatorCertificate(cluster.getMetadata().getName());
    if (secrets.find(own).isPresent()
        && (directMounts.isEmpty() || planes.get(Plane.CLIENT).state(cluster).isPresent())) {
      return own;
    }
    return directMounts.getOrDefault(
        Plane.CLIENT, client.mode() == TlsSpec.Mode.SECRET ? client.secretRef() : own);
  }

  /**
   * Whether the CAs for clients are settled. Until the first reconcile, those of the operator's
   * Secret can be obsolete.
   */
  public boolean knowsClientCas(KvorumCluster cluster) {
    return planes.get(Plane.CLIENT).state(cluster).isPresent();
  }

  /** Whether the operator itself issues the certificates that clients show. */
  public boolean issuesForClients(KvorumCluster cluster) {
    return planes.get(Plane.CLIENT).authority(cluster).isPresent();
  }

  /**
   * A client's certificate: the present one while it serves, else a new one. Only where {@link
   * #issuesForClients}.
   */
  public KeyPairPem clientCertificate(KvorumCluster cluster, KeyPairPem present, Leaf wanted) {
    return planes.get(Plane.CLIENT).clientCertificate(cluster, present, wanted, clock.instant());
  }

  /** The password of root; empty when there is none. */
  public Optional<String> rootPassword(KvorumCluster cluster) {
    return secrets
        .find(cluster.rootSecret())
        .map(secret -> Secrets.value(secret, Secrets.PASSWORD))
        .filter(text -> !text.isEmpty());
  }

  /** The password that root has at the source of a standby, if the standby logs in with it. */
  public Optional<String> sourceRootPassword(KvorumCluster cluster) {
    return StandbySource.withLogin(cluster.getSpec())
        .filter(standby -> cluster.readOnlyStandby() && standby.username().equals("root"))
        .map(standby -> value(standby.passwordSecretRef(), Secrets.PASSWORD))
        .filter(password -> !password.isEmpty());
  }

  /**
   * Says which of the source's credentials would not work after the promotion of a standby: root's
   * password and the CA.
   */
  public List<String> differencesFromSource(KvorumCluster cluster, boolean authEnabled) {
    if (!cluster.readOnlyStandby() || cluster.getSpec().standby() == null) {
      return List.of();
    }
    List<String> differences = new ArrayList<>();
    if (authEnabled
        && cluster.getSpec().wantsAuth()
        && !rootPassword(cluster).equals(sourceRootPassword(cluster))) {
      differences.add(
          "the promotion gives root the password in the Secret "
              + cluster.rootSecret()
              + "; put the source's password there if clients log in as root");
    }
    String sourceCa =
        value(cluster.getSpec().standby().caSecretRef(), Secrets.AUTHORITY).replaceAll("\\s", "");
    if (!trusted(cluster).replaceAll("\\s", "").contains(sourceCa)) {
      differences.add(
          "this cluster does not use the source's CA, so clients need ca.crt and their client"
              + " certificates from this site's Secrets");
    }
    return differences;
  }

  /** Makes root's password when it is the operator's to make. */
  public void makeRootPassword(KvorumCluster cluster, String password) {
    if (cluster.getSpec().wantsAuth() && own(cluster)) {
      secrets.write(Secrets.credentials(cluster, password), Owners.controlledBy(cluster));
    }
  }

  /**
   * The password that the store is known to have taken for root; empty while none is, or
   * authentication is off.
   */
  private Optional<String> provenPassword(KvorumCluster cluster) {
    if (cluster.rootSecret().isEmpty()) {
      return Optional.empty();
    }
    Optional<Secret> stored = secrets.find(Names.operatorLogin(cluster.getMetadata().getName()));
    return Optional.of(stored.map(secret -> Secrets.value(secret, Secrets.PASSWORD)).orElse(proven))
        .filter(text -> !text.isEmpty());
  }

  /** Root's password, as long as the store is not known to have taken it. */
  public Optional<String> unprovenPassword(KvorumCluster cluster) {
    return rootPassword(cluster)
        .filter(
            password ->
                cluster.getSpec().wantsAuth()
                    && !provenPassword(cluster).equals(Optional.of(password)));
  }

  /**
   * The store has taken this password for root; it is the way in should the Secret be changed or
   * deleted.
   */
  public void proven(KvorumCluster cluster, String password) {
    proven = password;
    RefusedException.tolerate(
        () ->
            secrets.write(Secrets.operatorLogin(cluster, password), Owners.controlledBy(cluster)));
  }

  private static boolean own(KvorumCluster cluster) {
    return cluster.rootSecret().equals(Names.rootCredentials(cluster.getMetadata().getName()));
  }
}
