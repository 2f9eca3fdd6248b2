package io.kvorum.operator.cluster.certificates;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.StandbySource;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.Certificate;
import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.TrustProgress;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.store.StoreState;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The certificates of one cluster. {@link TrustChange} describes how they change. {@link
 * RootCredentials} and {@link StandbyCredentials} work on the Secrets that this class has read.
 */
public final class CertificateKeeper {
  private final ClusterSecrets secrets;
  private final RootCredentials root;
  private final StandbyCredentials standby;
  private final InstantSource clock;
  private final Map<Plane, PlaneCertificates> planes = new EnumMap<>(Plane.class);
  private TrustProgress progress = TrustProgress.NONE;

  public CertificateKeeper(
      SecretStore store, Issuer issuer, Defaults defaults, InstantSource clock) {
    this.secrets = new ClusterSecrets(store);
    this.root = new RootCredentials(secrets);
    this.standby = new StandbyCredentials(secrets, root, this::trusted);
    this.clock = clock;
    for (Plane plane : Plane.values()) {
      planes.put(plane, new PlaneCertificates(plane, secrets, issuer, defaults));
    }
  }

  /** Reads the secrets of the cluster, those of its own and those that it names. */
  public void read(KvorumCluster cluster) {
    Set<String> names = named(cluster);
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

  /** Lists what the user must still provide, each as "SECRET" or as "SECRET has no key KEY". */
  public List<String> missing(KvorumCluster cluster) {
    Stream<String> absent =
        named(cluster).stream()
            .filter(name -> secrets.find(name).isEmpty())
            .filter(
                name -> !(name.equals(cluster.rootSecret()) && RootCredentials.isManaged(cluster)))
            .sorted();
    Stream<String> credentials =
        Stream.concat(root.missingKey(cluster).stream(), standby.missing(cluster));
    return Stream.concat(absent, credentials).distinct().toList();
  }

  /** Issues and renews certificates. A member's Secrets get that member as their owner. */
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
      RefusedException.tolerate(() ->
          progress =
              progress.and(planes.get(plane).apply(cluster, members, loaded, clock.instant())));
    }
    root.restoreProven(cluster);
  }

  /** Returns the Secrets that cert-manager has left behind for members that are gone. */
  private List<Secret> abandoned(KvorumCluster cluster, List<KvorumMember> members) {
    String name = cluster.getMetadata().getName();
    return secrets.all().stream()
        .filter(secret -> Secrets.ordered(secret) && isOfFormerMember(secret, members))
        .filter(
            secret -> name.equals(secret.getMetadata().getLabels().get(ClusterKeys.CLUSTER.name())))
        .toList();
  }

  private static boolean isOfFormerMember(Secret secret, List<KvorumMember> members) {
    return Optional.ofNullable(secret.getMetadata().getLabels())
        .map(labels -> labels.get(ClusterKeys.MEMBER.name()))
        .filter(name -> members.stream().noneMatch(it -> name.equals(it.getSpec().memberName())))
        .isPresent();
  }

  /** Deletes cert-manager's Certificate before its Secret, which it would otherwise reissue. */
  private void discard(KvorumCluster cluster, Secret secret) {
    Map<String, String> labels = secret.getMetadata().getLabels();
    secrets.store().remove(Secrets.order(cluster, Secrets.orderName(secret), labels));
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
        .ifPresent(end -> certificates.add(new Certificate(Certificates.AUTHORITY, end)));
    // The webhook learns from this entry that agents get client certificates.
    String clientCa = Names.authority(cluster.getMetadata().getName(), Plane.CLIENT);
    planes
        .get(Plane.CLIENT)
        .authority(cluster)
        .filter(_ -> cluster.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED)
        .ifPresent(ca -> certificates.add(new Certificate(clientCa, ca.signer().notAfter())));
    secrets.all().stream()
        .filter(secret -> secret.getMetadata().getName().endsWith("-tls"))
        .filter(secret -> !isOfFormerMember(secret, members))
        .flatMap(secret -> leafExpiry(secret).stream())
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

  private static Optional<Certificate> leafExpiry(Secret secret) {
    String name = secret.getMetadata().getName();
    return Bundle.parse(Secrets.value(secret, Secrets.CERTIFICATE)).certificates().stream()
        .findFirst()
        .map(leaf -> new Certificate(name, leaf.getNotAfter().toInstant()));
  }

  /** Changes with the files that are mounted into a member's pod; empty without any. */
  public String stamp(KvorumCluster cluster, String member) {
    StringBuilder files = new StringBuilder();
    for (Plane plane : MemberPod.planes(cluster.getSpec().tls())) {
      String secret = Names.certificate(member, plane);
      files
          .append(secrets.value(secret, Secrets.CERTIFICATE))
          .append(secrets.value(secret, Secrets.AUTHORITY));
    }
    return files.isEmpty() ? "" : Digest.sha256(files.toString());
  }

  /** Returns the operator's client certificate, and its logins in the order to try them. */
  public StoreAccess access(KvorumCluster cluster) {
    Optional<StoreAccess.Tls> tls = Optional.empty();
    if (cluster.getSpec().tls().client().on()) {
      String own = operatorSecret(cluster);
      String certificate = secrets.value(own, Secrets.CERTIFICATE);
      String key = secrets.value(own, Secrets.KEY);
      tls = Optional.of(new StoreAccess.Tls(trusted(cluster), certificate, key));
    }
    List<StoreAccess.Login> logins = standby.withSourceLogin(cluster, root.logins(cluster));
    return new StoreAccess(tls, logins.stream().findFirst(), logins.stream().skip(1).toList());
  }

  private String trusted(KvorumCluster cluster) {
    if (!cluster.getSpec().tls().client().on()) {
      return "";
    }
    return planes
        .get(Plane.CLIENT)
        .state(cluster)
        .map(state -> state.trusted().pem())
        .orElseGet(() -> secrets.value(operatorSecret(cluster), Secrets.AUTHORITY));
  }

  private static String operatorSecret(KvorumCluster cluster) {
    return Names.operatorCertificate(cluster.getMetadata().getName());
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

  public RootCredentials rootPassword() {
    return root;
  }

  public StandbyCredentials standby() {
    return standby;
  }
}
