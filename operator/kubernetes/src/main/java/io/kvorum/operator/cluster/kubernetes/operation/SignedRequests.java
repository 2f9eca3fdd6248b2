package io.kvorum.operator.cluster.kubernetes.operation;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Proves that the annotation {@code kvorum.io/requested-by} of an operation comes from the console,
 * which has the name from a TokenReview of the API server.
 *
 * <p>The console signs the name together with the operation and the time. An admission policy could
 * check the annotation too, but an operation does not show whether the policy was in force when it
 * was created. The key is in a Secret in the operator's namespace, so that all replicas share it.
 */
public final class SignedRequests {
  public static final String SECRET = "kvorum-operator-request-key";

  /** A copy of a signed operation that is created later than this names nobody. */
  private static final Duration VALIDITY = Duration.ofSeconds(30);

  private static final String KEY = "key";
  private static final int KEY_BYTES = 32;
  private static final String ALGORITHM = "HmacSHA256";
  private static final Logger LOG = Logger.getLogger(SignedRequests.class.getName());

  private final Installation installation;
  private final KubernetesClient client;

  public SignedRequests(Installation installation) {
    this.installation = installation;
    this.client = installation.client();
  }

  /** Signs an operation that is about to be created. Without a key, it stays unsigned. */
  public void sign(KvorumOperation operation) {
    readKey()
        .or(this::createKey)
        .ifPresent(key -> {
          // The dry run shows the spec with its defaults, and the API server's clock.
          KvorumOperation accepted = client.resource(operation).dryRun().create();
          String time = accepted.getMetadata().getCreationTimestamp();
          operation
              .getMetadata()
              .getAnnotations()
              .put(ClusterKeys.REQUEST_SIGNATURE.name(), signature(key, accepted, time));
        });
  }

  /** Returns who has requested the operation, or an empty name if nothing proves that. */
  public String requester(KvorumOperation operation) {
    String found = ClusterKeys.REQUEST_SIGNATURE.text(operation);
    String time = found.split(" ", 2)[0];
    boolean proven =
        isCreatedAt(operation, time)
            && readKey()
                .map(key -> signature(key, operation, time))
                .filter(expected -> MessageDigest.isEqual(bytes(expected), bytes(found)))
                .isPresent();
    return proven ? ClusterKeys.REQUESTED_BY.text(operation) : "";
  }

  private static boolean isCreatedAt(KvorumOperation operation, String time) {
    try {
      Instant created = Instant.parse(operation.getMetadata().getCreationTimestamp());
      return Duration.between(Instant.parse(time), created).abs().compareTo(VALIDITY) <= 0;
    } catch (DateTimeException garbled) {
      return false;
    }
  }

  private static String signature(byte[] key, KvorumOperation operation, String time) {
    ObjectMeta metadata = operation.getMetadata();
    List<Object> signed =
        List.of(
            time,
            metadata.getNamespace(),
            metadata.getName(),
            ClusterKeys.REQUESTED_BY.text(operation),
            operation.getSpec());
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key, ALGORITHM));
      return time
          + " "
          + HexFormat.of().formatHex(mac.doFinal(bytes(Serialization.asJson(signed))));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + ALGORITHM, e);
    }
  }

  private Optional<byte[]> readKey() {
    if (installation.namespace().isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.ofNullable(
              client.secrets().inNamespace(installation.namespace()).withName(SECRET).get())
          .map(secret -> secret.getData().get(KEY))
          .map(Base64.getDecoder()::decode)
          .filter(key -> key.length == KEY_BYTES);
    } catch (KubernetesClientException e) {
      warn("read", e);
      return Optional.empty();
    }
  }

  private Optional<byte[]> createKey() {
    if (installation.namespace().isEmpty()) {
      return Optional.empty();
    }
    byte[] key = new byte[KEY_BYTES];
    installation.random().nextBytes(key);
    Secret secret =
        new SecretBuilder()
            .withNewMetadata()
            .withNamespace(installation.namespace())
            .withName(SECRET)
            .endMetadata()
            .addToData(KEY, Base64.getEncoder().encodeToString(key))
            .build();
    try {
      client.resource(secret).create();
      return Optional.of(key);
    } catch (KubernetesClientException e) {
      // Another replica may have been faster.
      Optional<byte[]> other = readKey();
      if (other.isEmpty()) {
        warn("create", e);
      }
      return other;
    }
  }

  private void warn(String verb, KubernetesClientException e) {
    LOG.log(
        Level.WARNING,
        "cannot {0} the Secret {1}/{2}, so the audit log does not name who requested an operation:"
            + " {3}",
        new Object[] {verb, installation.namespace(), SECRET, RefusalTracker.message(e)});
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
