package io.kvorum.operator.model;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.cluster.certificates.SecretStore;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Secrets;
import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** The Secrets of the API server, and a cert-manager that fulfills orders after a random delay. */
final class ModelSecrets implements SecretStore {
  static final String USER = "user";

  final Map<String, Secret> secrets = new TreeMap<>();
  final Map<String, GenericKubernetesResource> orders = new TreeMap<>();
  final Issuer issuer = new Issuer(new SecureRandom());
  String published = "";
  Optional<String> plainAgent = Optional.empty();
  Runnable afterWrite = () -> {};

  private final Map<String, KeyPairPem> cas = new HashMap<>();

  /**
   * The same keys with a long validity, because cert-manager lets certificates outlive their CA.
   */
  private final Map<String, KeyPairPem> signers = new HashMap<>();

  private final ModelWorld world;

  ModelSecrets(ModelWorld world) {
    this.world = world;
  }

  KeyPairPem ca(String name) {
    if (!cas.containsKey(name)) {
      renewCa(name, Authority.VALIDITY);
    }
    return cas.get(name);
  }

  /** The CA keeps its name and gets a new key. No certificate is reissued. */
  void renewCa(String name, Duration validity) {
    KeyPairPem lasting = issuer.authority(name, world.now, Authority.VALIDITY);
    signers.put(name, lasting);
    try (PEMParser key = new PEMParser(new StringReader(lasting.key()))) {
      X509Certificate own = lasting.parsed();
      var certificate =
          new JcaX509v3CertificateBuilder(
                  own,
                  own.getSerialNumber(),
                  own.getNotBefore(),
                  Date.from(world.now.plus(validity)),
                  own.getSubjectX500Principal(),
                  own.getPublicKey())
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
              .build(
                  new JcaContentSignerBuilder("SHA256withECDSA")
                      .build(
                          new JcaPEMKeyConverter()
                              .getPrivateKey((PrivateKeyInfo) key.readObject())));
      cas.put(
          name,
          new KeyPairPem(
              new Bundle(List.of(new JcaX509CertificateConverter().getCertificate(certificate)))
                  .pem(),
              lasting.key()));
    } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
      throw new AssertionError(e);
    }
  }

  /** Writes a user's Secret with a certificate for all members. */
  void give(String name, String ca) {
    sign(
        name,
        ca,
        new Leaf("all", List.of("*.c-peer.ns.svc", "c-client.ns.svc"), List.of()),
        Map.of());
  }

  void giveForServersOnly(String name, String ca) {
    give(name, ca);
    KeyPairPem pair = ServerCertificates.restrict(Secrets.pair(secrets.get(name)), signers.get(ca));
    put(name, pair, ca(ca).certificate(), Map.of());
  }

  Secret sign(String name, String ca, Leaf leaf, Map<String, String> labels) {
    String trusted = ca(ca).certificate();
    return put(
        name,
        issuer.leaf(signers.get(ca), leaf, world.now, Authority.LEAF_VALIDITY),
        trusted,
        labels);
  }

  Secret put(String name, KeyPairPem pair, String trusted, Map<String, String> labels) {
    Secret secret = Secrets.leaf(world.cluster, name, labels, pair, trusted);
    secret.getMetadata().setCreationTimestamp(world.now.toString());
    secrets.put(name, secret);
    return secret;
  }

  void tick() {
    Predicate<HasMetadata> orphaned =
        object ->
            object.getMetadata().getOwnerReferences().stream()
                .anyMatch(owner ->
                    owner.getKind().equals("KvorumMember")
                        && !world.members.containsKey(owner.getName()));
    secrets.values().removeIf(orphaned);
    orders.values().removeIf(orphaned);
    orders.values().stream().filter(_ -> world.random.nextInt(3) > 0).forEach(this::fulfill);
  }

  private void fulfill(GenericKubernetesResource order) {
    String name = order.get("spec", "secretName");
    Map<String, String> ref = order.get("spec", "issuerRef");
    List<String> hosts = Objects.requireNonNullElse(order.get("spec", "dnsNames"), List.of());
    Map<String, String> annotations =
        new HashMap<>(
            Map.of(
                "cert-manager.io/certificate-name",
                order.getMetadata().getName(),
                "cert-manager.io/alt-names",
                String.join(",", hosts)));
    ref.forEach((key, value) -> annotations.put("cert-manager.io/issuer-" + key, value));
    boolean current =
        secrets.containsKey(name)
            && annotations.equals(secrets.get(name).getMetadata().getAnnotations());
    if (!current && !ref.get("name").equals("missing")) {
      sign(
              name,
              caOf(new TlsSpec.IssuerRef(ref.get("name"), ref.get("kind"), ref.get("group"))),
              new Leaf(order.get("spec", "commonName"), hosts, List.of()),
              order.getMetadata().getLabels())
          .getMetadata()
          .setAnnotations(annotations);
    }
  }

  static String caOf(TlsSpec.IssuerRef ref) {
    return ref.group() + " " + ref.kind() + " " + ref.name();
  }

  @Override
  public Map<String, Secret> read(KvorumCluster cluster, Set<String> named) {
    Map<String, Secret> found = new HashMap<>(secrets);
    found
        .values()
        .removeIf(secret ->
            !named.contains(secret.getMetadata().getName())
                && !secret.getMetadata().getLabels().containsKey(ClusterKeys.CLUSTER.name()));
    return found;
  }

  @Override
  public void apply(HasMetadata wanted) {
    boolean changed;
    if (wanted instanceof Secret secret) {
      changed = !secret.equals(secrets.put(secret.getMetadata().getName(), secret));
    } else if (wanted instanceof GenericKubernetesResource order) {
      changed = !order.equals(orders.put(order.getMetadata().getName(), order));
    } else {
      String before = published;
      published = ((ConfigMap) wanted).getData().get(Secrets.AUTHORITY);
      changed = !published.equals(before);
    }
    if (changed) {
      afterWrite.run();
    }
  }

  @Override
  public void remove(HasMetadata former) {
    if ((former instanceof Secret ? secrets : orders).remove(former.getMetadata().getName())
        != null) {
      afterWrite.run();
    }
  }

  @Override
  public String publishedCas(KvorumCluster cluster) {
    return published;
  }

  @Override
  public Duration propagationTime() {
    return Duration.ofMinutes(2);
  }

  @Override
  public List<Secret> clientSecrets(KvorumCluster cluster) {
    return Stream.ofNullable(secrets.get(USER)).toList();
  }

  @Override
  public Optional<String> agentWithoutCertificate(KvorumCluster cluster) {
    return plainAgent;
  }

  @Override
  public String issuerCertificate(KvorumCluster cluster, TlsSpec.IssuerRef ref) {
    return ref.kind().equals("Issuer") ? ca(caOf(ref)).certificate() : "";
  }
}
