package io.kvorum.operator.shared.objects;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names.Plane;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Secrets of a cluster, in the form that they are stored in. */
public final class Secrets {
  public static final String CERTIFICATE = "tls.crt";
  public static final String KEY = "tls.key";
  public static final String AUTHORITY = "ca.crt";
  public static final String USERNAME = "username";
  public static final String PASSWORD = "password";
  private static final String ORDER_API = "cert-manager.io/v1";
  private static final String ORDER = "Certificate";

  /** Annotation that cert-manager gives its Secrets: name of the order. */
  private static final String ORDERED = "cert-manager.io/certificate-name";

  private static final String TLS_TYPE = "kubernetes.io/tls";
  private static final String OTHER_CERTIFICATE = "other.crt";
  private static final String OTHER_KEY = "other.key";

  private Secrets() {}

  /** An authority; the members cannot read it. */
  public static Secret authority(KvorumCluster cluster, Plane plane, Authority authority) {
    Map<String, String> data = new LinkedHashMap<>();
    data.put(CERTIFICATE, authority.signer().certificate());
    data.put(KEY, authority.signer().key());
    authority.other().ifPresent(other -> data.put(OTHER_CERTIFICATE, other.certificate()));
    authority.other().ifPresent(other -> data.put(OTHER_KEY, other.key()));
    return secret(cluster, Names.authority(cluster.getMetadata().getName(), plane), Names.labels(cluster.getMetadata().getName()), TLS_TYPE, data)
        .editMetadata()
        .addToAnnotations(ClusterKeys.ROTATION_PHASE.name(), authority.phase().name())
        .addToAnnotations(ClusterKeys.LEAVES_AFTER.name(), ClusterKeys.LEAVES_AFTER.encode(authority.leavesAfter()))
        .endMetadata()
        .build();
  }

  /** The authority that {@link #authority} stored. */
  public static Authority authority(Secret secret) {
    String other = value(secret, OTHER_CERTIFICATE);
    return new Authority(
        Arrays.stream(Phase.values()).filter(phase -> phase.name().equals(ClusterKeys.ROTATION_PHASE.text(secret))).findFirst().orElse(Phase.STABLE),
        pair(secret),
        other.isEmpty() ? Optional.empty() : Optional.of(new KeyPairPem(other, value(secret, OTHER_KEY))),
        ClusterKeys.LEAVES_AFTER.value(secret).orElse(Instant.EPOCH));
  }

  /** A leaf beside what its holder trusts. */
  public static Secret leaf(KvorumCluster cluster, String name, Map<String, String> labels, KeyPairPem leaf, String trusted) {
    Map<String, String> data = new LinkedHashMap<>();
    data.put(CERTIFICATE, leaf.certificate());
    data.put(KEY, leaf.key());
    data.put(AUTHORITY, trusted);
    return secret(cluster, name, labels, TLS_TYPE, data).build();
  }

  /** The leaf of a secret; empty texts where it has none. */
  public static KeyPairPem pair(Secret secret) {
    return new KeyPairPem(value(secret, CERTIFICATE), value(secret, KEY));
  }

  /** The password of root. */
  public static Secret credentials(KvorumCluster cluster, String password) {
    return credentials(cluster, Names.rootCredentials(cluster.getMetadata().getName()), password);
  }

  /** The password of root that the store took last. */
  public static Secret operatorLogin(KvorumCluster cluster, String password) {
    return credentials(cluster, Names.operatorLogin(cluster.getMetadata().getName()), password);
  }

  private static Secret credentials(KvorumCluster cluster, String name, String password) {
    Map<String, String> labels = Names.labels(cluster.getMetadata().getName());
    return secret(cluster, name, labels, "kubernetes.io/basic-auth", Map.of(USERNAME, "root", PASSWORD, password)).build();
  }

  /** The secret that holds the password of root; empty while authentication is neither wanted nor in force by the specification. */
  public static String rootCredentials(KvorumCluster cluster) {
    return cluster.rootSecret();
  }

  /** What clients trust, readable by whoever may read ConfigMaps. */
  public static ConfigMap trust(KvorumCluster cluster, String trusted) {
    String name = cluster.getMetadata().getName();
    return new ConfigMapBuilder()
        .withNewMetadata()
        .withName(Names.trust(name))
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(Names.labels(name))
        .endMetadata()
        .withData(Map.of(AUTHORITY, trusted))
        .build();
  }

  /** A value as text; empty when absent. */
  public static String value(Secret secret, String key) {
    String encoded = secret.getData() == null ? null : secret.getData().get(key);
    return encoded == null ? "" : new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
  }

  private static SecretBuilder secret(KvorumCluster cluster, String name, Map<String, String> labels, String type, Map<String, String> texts) {
    Map<String, String> data = new LinkedHashMap<>();
    texts.forEach((key, text) -> data.put(key, Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8))));
    return new SecretBuilder()
        .withNewMetadata()
        .withName(name)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(labels)
        .endMetadata()
        .withType(type)
        .withData(data);
  }

  /** Under which names a member is called on one plane. */
  public static Leaf leafOf(KvorumCluster cluster, String member, Plane plane, Defaults defaults) {
    String name = cluster.getMetadata().getName();
    String namespace = cluster.getMetadata().getNamespace();
    List<String> names = new ArrayList<>(List.of("localhost", member));
    if (namespace == null) {
      // On a machine of its own, without Kubernetes' names.
      return new Leaf(member, names, List.of("127.0.0.1", "::1"));
    }
    services(names, member + "." + Names.peerService(name), namespace, defaults);
    services(names, "*." + Names.peerService(name), namespace, defaults);
    services(names, Names.peerService(name), namespace, defaults);
    if (plane == Plane.CLIENT) {
      services(names, Names.clientService(name), namespace, defaults);
      services(names, Names.externalService(name), namespace, defaults);
    }
    return new Leaf(member, names, List.of("127.0.0.1", "::1"));
  }

  private static void services(List<String> names, String host, String namespace, Defaults defaults) {
    names.add(host);
    names.add(host + "." + namespace);
    names.add(host + "." + namespace + ".svc");
    names.add(host + "." + namespace + ".svc." + defaults.clusterDomain());
  }

  /** The operator's own certificate: the store takes its name for the user root when users are enabled and certificates demanded. */
  public static Leaf operatorLeaf() {
    return new Leaf("root", List.of(), List.of());
  }

  /** The state of one plane's trust. */
  public static Secret trustState(KvorumCluster cluster, Plane plane, Map<String, String> data) {
    String name = cluster.getMetadata().getName();
    return secret(cluster, Names.trustState(name, plane), Names.labels(name), "Opaque", data).build();
  }

  /** Whether cert-manager has issued it for one of the operator's orders. Before 0.4.0, both had the same name. */
  public static boolean ordered(Secret secret) {
    return List.of(orderName(secret), Names.issued(orderName(secret))).contains(secret.getMetadata().getName());
  }

  /** Returns the name of the order that a Secret was issued for; empty for none. */
  public static String orderName(Secret secret) {
    Map<String, String> annotations = secret.getMetadata().getAnnotations();
    return annotations == null ? "" : annotations.getOrDefault(ORDERED, "");
  }

  /** An order, as far as it takes to find it. */
  public static GenericKubernetesResource order(KvorumCluster cluster, String name, Map<String, String> labels) {
    return new GenericKubernetesResourceBuilder()
        .withApiVersion(ORDER_API)
        .withKind(ORDER)
        .withNewMetadata()
        .withName(name)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(labels)
        .endMetadata()
        .build();
  }

  /** An order at cert-manager, which answers by the secret {@link Names#issued}. */
  public static GenericKubernetesResource order(
      KvorumCluster cluster, TlsSpec.Plane tls, String name, Map<String, String> labels, Leaf leaf) {
    Map<String, Object> spec = new LinkedHashMap<>();
    spec.put("secretName", Names.issued(name));
    spec.put("commonName", leaf.commonName());
    if (!leaf.dnsNames().isEmpty()) {
      spec.put("dnsNames", leaf.dnsNames());
      spec.put("ipAddresses", leaf.addresses());
    }
    spec.put("usages", List.of("digital signature", "server auth", "client auth"));
    spec.put("privateKey", Map.of("algorithm", "ECDSA", "size", 256, "encoding", "PKCS8", "rotationPolicy", "Always"));
    spec.put("issuerRef", Map.of("name", tls.issuerRef().name(), "kind", tls.issuerRef().kind(), "group", tls.issuerRef().group()));
    spec.put("secretTemplate", Map.of("labels", labels));
    return new GenericKubernetesResourceBuilder()
        .withApiVersion(ORDER_API)
        .withKind(ORDER)
        .withNewMetadata()
        .withName(name)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(labels)
        .endMetadata()
        .addToAdditionalProperties("spec", spec)
        .build();
  }
}
