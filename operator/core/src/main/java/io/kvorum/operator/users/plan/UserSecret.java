package io.kvorum.operator.users.plan;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.crd.KvorumUserSpec;
import io.kvorum.operator.crd.KvorumUserSpec.SecretTemplate;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.users.plan.Credentials.Login;
import io.kvorum.operator.users.plan.Credentials.Previous;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The stored form of a KvorumUser's Secret. */
public final class UserSecret {
  static final String PREVIOUS = "previous-credentials";

  private static final String KIND = HasMetadata.getKind(KvorumUser.class);
  private static final Set<String> KEYS =
      Set.of(
          "endpoints",
          "host",
          "port",
          Secrets.AUTHORITY,
          Secrets.USERNAME,
          Secrets.PASSWORD,
          Secrets.CERTIFICATE,
          Secrets.KEY);

  private UserSecret() {}

  /** The owner of an existing Secret with the wanted name. */
  enum Owner {
    /** This KvorumUser. The Secret has no owner reference after a restore or an orphan deletion. */
    OURS,
    /** A deleted KvorumUser of the same name. The garbage collector will delete the Secret. */
    FORMER,
    OTHERS
  }

  static Owner owner(Secret secret, KvorumUser user) {
    Optional<OwnerReference> controller = controller(secret);
    boolean ours =
        controller
            .map(owner -> owner.getUid().equals(user.getMetadata().getUid()))
            .orElseGet(() -> isFor(secret, user.getMetadata().getName()));
    if (ours) {
      return secret.isMarkedForDeletion() ? Owner.FORMER : Owner.OURS;
    }
    return controller
            .filter(owner -> owner.getKind().equals(KIND))
            .filter(owner -> owner.getName().equals(user.getMetadata().getName()))
            .isPresent()
        ? Owner.FORMER
        : Owner.OTHERS;
  }

  /** Whether it is labelled as the Secret of the KvorumUser with this name. */
  public static boolean isFor(Secret secret, String user) {
    return user.equals(secret.getMetadata().getLabels().get(UserKeys.USER.name()));
  }

  static Optional<OwnerReference> controller(Secret secret) {
    return secret.getMetadata().getOwnerReferences().stream()
        .filter(owner -> Boolean.TRUE.equals(owner.getController()))
        .findFirst();
  }

  /**
   * The credentials in a Secret. Anybody who may edit it can write any name there, so only those
   * logins count that {@code valid} accepts.
   */
  static Optional<Credentials> read(Secret secret, Predicate<Login> valid) {
    Login current =
        new Login(Secrets.value(secret, Secrets.USERNAME), Secrets.value(secret, Secrets.PASSWORD));
    if (!valid.test(current)) {
      return Optional.empty();
    }
    List<Previous> previous = new ArrayList<>();
    Set<String> names = new TreeSet<>(Set.of(current.username()));
    for (String line : Secrets.value(secret, PREVIOUS).lines().limit(Rotation.KEPT_MAX).toList()) {
      String[] parts = line.split(" ", 3);
      if (parts.length == 3) {
        Login login = new Login(parts[1], decoded(parts[2]));
        if (valid.test(login) && names.add(login.username())) {
          UserKeys.ISSUED_AT
              .decode(parts[0])
              .ifPresent(at -> previous.add(new Previous(login, at)));
        }
      }
    }
    Instant issuedAt =
        UserKeys.ISSUED_AT
            .value(secret)
            .orElseGet(() -> Instant.parse(secret.getMetadata().getCreationTimestamp()));
    return Optional.of(
        new Credentials(current, issuedAt, UserKeys.ROTATION_REQUEST.text(secret), previous));
  }

  /** Returns the desired Secret. Labels, annotations and owners that others added are kept. */
  static Secret wanted(
      UserObservation seen, Credentials credentials, Optional<KeyPairPem> certificate) {
    KvorumUser user = seen.user();
    SecretTemplate template = user.getSpec().secretTemplate();
    Secret secret =
        seen.secret()
            .map(SecretBuilder::new)
            .orElseGet(() -> new SecretBuilder().withType("Opaque"))
            .editOrNewMetadata()
            .withName(user.secretName())
            .withNamespace(user.getMetadata().getNamespace())
            .endMetadata()
            .withData(data(seen, credentials, certificate))
            .build();
    Map<String, String> labels = new TreeMap<>(secret.getMetadata().getLabels());
    Map<String, String> annotations = new TreeMap<>(secret.getMetadata().getAnnotations());
    labels.put("app.kubernetes.io/managed-by", Names.FIELD_MANAGER);
    put(
        annotations,
        UserKeys.TEMPLATE_LABELS.name(),
        apply(template.labels(), labels, annotations.get(UserKeys.TEMPLATE_LABELS.name())));
    put(
        annotations,
        UserKeys.TEMPLATE_ANNOTATIONS.name(),
        apply(
            template.annotations(),
            annotations,
            annotations.get(UserKeys.TEMPLATE_ANNOTATIONS.name())));
    labels.put(UserKeys.USER.name(), user.getMetadata().getName());
    labels.put(UserKeys.USER_OF.name(), user.getSpec().clusterRef());
    labels.put(UserKeys.USER_OF_NAMESPACE.name(), user.clusterNamespace());
    annotations.put(UserKeys.ISSUED_AT.name(), Api.time(credentials.issuedAt()));
    put(annotations, UserKeys.ROTATION_REQUEST.name(), credentials.request());
    secret.getMetadata().setLabels(labels);
    secret.getMetadata().setAnnotations(annotations);
    if (controller(secret).isEmpty()) {
      List<OwnerReference> owners = new ArrayList<>(secret.getMetadata().getOwnerReferences());
      owners.add(
          new OwnerReferenceBuilder()
              .withApiVersion(user.getApiVersion())
              .withKind(KIND)
              .withName(user.getMetadata().getName())
              .withUid(user.getMetadata().getUid())
              .withController(true)
              .withBlockOwnerDeletion(true)
              .build());
      secret.getMetadata().setOwnerReferences(owners);
    }
    return secret;
  }

  /** Replaces the entries that the template gave before, and returns the keys that it gives now. */
  private static String apply(Map<String, String> template, Map<String, String> to, String before) {
    if (before != null) {
      to.keySet().removeAll(List.of(before.split(",")));
    }
    Map<String, String> allowed = new TreeMap<>(template);
    allowed.keySet().removeIf(UserSecret::reserved);
    to.putAll(allowed);
    return String.join(",", allowed.keySet());
  }

  private static Map<String, String> data(
      UserObservation seen, Credentials credentials, Optional<KeyPairPem> certificate) {
    KvorumUser user = seen.user();
    Map<String, String> data = new TreeMap<>();
    data.put("endpoints", PodConfig.serviceUrl(seen.cluster().object()));
    data.put(
        "host",
        Names.clientService(user.getSpec().clusterRef()) + "." + user.clusterNamespace() + ".svc");
    data.put("port", Integer.toString(PodConfig.CLIENT_PORT));
    put(data, Secrets.AUTHORITY, seen.cluster().trusted());
    data.put(Secrets.USERNAME, credentials.current().username());
    put(data, Secrets.PASSWORD, credentials.current().password());
    certificate.ifPresent(pair -> {
      data.put(Secrets.CERTIFICATE, pair.certificate());
      data.put(Secrets.KEY, pair.key());
    });
    user.getSpec()
        .secretTemplate()
        .extraKeys()
        .forEach((key, source) -> {
          if (isCopy(key, source)) {
            put(data, key, data.getOrDefault(source, ""));
          }
        });
    put(
        data,
        PREVIOUS,
        credentials.previous().stream().map(UserSecret::line).collect(Collectors.joining()));
    data.replaceAll((key, text) -> encoded(text));
    return data;
  }

  private static String line(Previous one) {
    return "%s %s %s\n"
        .formatted(
            Api.time(one.replacedAt()), one.login().username(), encoded(one.login().password()));
  }

  /** The first entry of the template that is left out of the Secret, and why. */
  static Optional<String> templateProblem(KvorumUserSpec spec) {
    SecretTemplate template = spec.secretTemplate();
    Stream<String> marks =
        Stream.concat(template.labels().keySet().stream(), template.annotations().keySet().stream())
            .filter(UserSecret::reserved)
            .map(key -> key + " is reserved for the operator; remove it from spec.secretTemplate");
    Stream<String> keys =
        template.extraKeys().entrySet().stream()
            .filter(one -> !isCopy(one.getKey(), one.getValue()))
            .map(one ->
                "spec.secretTemplate.extraKeys.%s must be a new key whose value is one of %s"
                    .formatted(one.getKey(), String.join(", ", new TreeSet<>(KEYS))));
    return Stream.concat(marks, keys).sorted().findFirst();
  }

  private static boolean isCopy(String key, String source) {
    return KEYS.contains(source) && !KEYS.contains(key) && !key.equals(PREVIOUS);
  }

  private static boolean reserved(String key) {
    return key.startsWith(Api.GROUP + "/");
  }

  private static void put(Map<String, String> map, String key, String value) {
    map.compute(key, (_, _) -> value.isEmpty() ? null : value);
  }

  private static String encoded(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String decoded(String text) {
    try {
      return new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException edited) {
      return "";
    }
  }
}
