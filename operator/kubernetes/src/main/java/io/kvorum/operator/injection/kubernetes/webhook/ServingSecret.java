package io.kvorum.operator.injection.kubernetes.webhook;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The form in which {@link Serving} is kept: one Secret, so that what belongs together changes together. */
final class ServingSecret {
  private static final String SIGNER = "signer";
  private static final String OTHER = "other";
  private static final String CERTIFICATE = ".crt";
  private static final String KEY = ".key";

  private ServingSecret() {}

  /** @param before what is there now, whose version it replaces; empty to make it */
  static Secret of(Serving serving, Optional<Secret> before, String namespace, String name) {
    Map<String, String> data = new LinkedHashMap<>();
    put(data, Secrets.CERTIFICATE, serving.leaf().certificate());
    put(data, Secrets.KEY, serving.leaf().key());
    put(data, Secrets.AUTHORITY, serving.authority().bundle());
    put(data, SIGNER + CERTIFICATE, serving.authority().signer().certificate());
    put(data, SIGNER + KEY, serving.authority().signer().key());
    serving.authority().other().ifPresent(other -> {
      put(data, OTHER + CERTIFICATE, other.certificate());
      put(data, OTHER + KEY, other.key());
    });
    return new SecretBuilder()
        .withNewMetadata()
        .withNamespace(namespace)
        .withName(name)
        .withResourceVersion(before.map(secret -> secret.getMetadata().getResourceVersion()).orElse(null))
        .addToLabels("app.kubernetes.io/managed-by", Names.FIELD_MANAGER)
        .addToAnnotations(ClusterKeys.ROTATION_PHASE.name(), serving.authority().phase().name())
        .addToAnnotations(ClusterKeys.LEAVES_AFTER.name(), serving.authority().leavesAfter().toString())
        .addToAnnotations(InjectionKeys.PHASE_SINCE.name(), serving.since().toString())
        .endMetadata()
        .withType("kubernetes.io/tls")
        .withData(data)
        .build();
  }

  /** What {@link #of} wrote; empty for a Secret that somebody else wrote, or changed beyond use. */
  static Optional<Serving> read(Secret secret) {
    try {
      KeyPairPem leaf = Secrets.pair(secret);
      KeyPairPem signer = new KeyPairPem(Secrets.value(secret, SIGNER + CERTIFICATE), Secrets.value(secret, SIGNER + KEY));
      String other = Secrets.value(secret, OTHER + CERTIFICATE);
      leaf.parsed();
      signer.parsed();
      if (leaf.key().isEmpty() || signer.key().isEmpty()) {
        return Optional.empty();
      }
      Authority authority =
          new Authority(
              Phase.valueOf(ClusterKeys.ROTATION_PHASE.text(secret)), signer,
              other.isEmpty() ? Optional.empty() : Optional.of(new KeyPairPem(other, Secrets.value(secret, OTHER + KEY))),
              ClusterKeys.LEAVES_AFTER.value(secret).orElseThrow(IllegalArgumentException::new));
      authority.trusted();
      return InjectionKeys.PHASE_SINCE.value(secret).map(since -> new Serving(authority, leaf, since));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static void put(Map<String, String> data, String key, String text) {
    data.put(key, Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)));
  }
}
