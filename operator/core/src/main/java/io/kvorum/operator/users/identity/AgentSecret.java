package io.kvorum.operator.users.identity;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.store.Account;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The Secret of a workload's agents, as it is stored. */
public final class AgentSecret {
  /** How long a restored Secret waits for its workload. */
  private static final Duration RESTORE_WAIT = Duration.ofMinutes(10);

  /** X.509's bound of a common name. */
  private static final int COMMON_NAME = 64;

  private static final int HASH = 40;

  private AgentSecret() {}

  /**
   * What agents show and trust.
   *
   * @param trusted the authorities of the cluster's members; empty without TLS
   * @param password empty if the agents have never needed one
   * @param certificate that clients must show; empty when they need none
   */
  public record Content(String trusted, String password, Optional<KeyPairPem> certificate) {
    @Override
    public String toString() {
      return "Content[password=" + !password.isEmpty() + ", certificate=" + certificate.isPresent() + "]";
    }
  }

  /**
   * Whether agents get a password. The arguments of a running agent cannot change, so it gets one as soon as authentication could be enabled, unless its
   * certificate would identify it.
   */
  public static boolean needsPassword(KvorumClusterSpec spec) {
    return spec.wantsAuth() || (spec.tls().client().on() && spec.tls().client().clientAuth() != TlsSpec.ClientAuth.REQUIRED);
  }

  /** The Secret with this content. */
  public static Secret of(Workload workload, ClusterRef cluster, Content content) {
    Map<String, String> data = new LinkedHashMap<>();
    if (!content.trusted().isEmpty()) {
      data.put(Secrets.AUTHORITY, content.trusted());
    }
    if (!content.password().isEmpty()) {
      data.put(Secrets.USERNAME, workload.user());
      data.put(Secrets.PASSWORD, content.password());
    }
    content.certificate().ifPresent(pair -> data.put(Secrets.CERTIFICATE, pair.certificate()));
    content.certificate().ifPresent(pair -> data.put(Secrets.KEY, pair.key()));
    Map<String, String> encoded = new LinkedHashMap<>();
    data.forEach((key, text) -> encoded.put(key, Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8))));
    return new SecretBuilder()
        .withNewMetadata()
        .withName(workload.secret())
        .withNamespace(workload.namespace())
        .addToLabels("app.kubernetes.io/managed-by", Names.FIELD_MANAGER)
        .addToLabels(UserKeys.AGENT_OF.name(), cluster.name())
        .addToLabels(UserKeys.AGENT_OF_NAMESPACE.name(), cluster.namespace())
        .addToAnnotations(UserKeys.WORKLOAD.name(), workload.scopedName())
        .endMetadata()
        .withType("Opaque")
        .withData(encoded)
        .build();
  }

  /** What a Secret holds. */
  public static Content content(Secret secret) {
    KeyPairPem pair = Secrets.pair(secret);
    return new Content(
        Secrets.value(secret, Secrets.AUTHORITY), Secrets.value(secret, Secrets.PASSWORD),
        pair.certificate().isEmpty() ? Optional.empty() : Optional.of(pair));
  }

  /** Whether the operator has written this very object, and not only the one that it is a copy of. */
  public static boolean marked(Secret secret) {
    return secret.getMetadata().getUid().equals(secret.getMetadata().getAnnotations().get(UserKeys.WRITTEN_AS.name()));
  }

  /** Whether it came from a backup so recently that its workload may still be on the way. */
  public static boolean justRestored(Secret secret, Instant now) {
    return !marked(secret) && now.isBefore(Instant.parse(secret.getMetadata().getCreationTimestamp()).plus(RESTORE_WAIT));
  }

  /** The cluster that a Secret was made for; empty when the operator did not make it. */
  public static Optional<ClusterRef> cluster(Secret secret) {
    Map<String, String> labels = secret.getMetadata().getLabels();
    if (labels == null || !labels.containsKey(UserKeys.AGENT_OF.name()) || !labels.containsKey(UserKeys.AGENT_OF_NAMESPACE.name())) {
      return Optional.empty();
    }
    return Optional.of(new ClusterRef(labels.get(UserKeys.AGENT_OF_NAMESPACE.name()), labels.get(UserKeys.AGENT_OF.name())));
  }

  /** The workload of a Secret that the operator made; empty for any other. */
  public static Optional<Workload> workload(Secret secret) {
    Map<String, String> annotations = secret.getMetadata().getAnnotations();
    if (annotations == null || !annotations.containsKey(UserKeys.WORKLOAD.name())) {
      return Optional.empty();
    }
    return Workload.ofUser(Account.AGENT_PREFIX + secret.getMetadata().getNamespace() + ":" + annotations.get(UserKeys.WORKLOAD.name()))
        .filter(workload -> workload.secret().equals(secret.getMetadata().getName()));
  }

  /**
   * What the certificate of a workload's agents says. The store takes its name for the user of a call without a token, and a certificate cannot be revoked. So it has no
   * name if all agents have a password. A name that is nobody's would not do: the store would deny a call instead of asking for a login.
   *
   * @param byPassword whether all present and future agents log in with the password
   */
  public static Leaf leaf(Workload workload, boolean byPassword) {
    if (byPassword) {
      return new Leaf("", List.of(), List.of());
    }
    String user = workload.user();
    String name = user.length() <= COMMON_NAME ? user : Account.AGENT_PREFIX + Digest.sha256(user).substring(0, HASH);
    return new Leaf(name, List.of(), List.of());
  }
}
