package io.kvorum.operator.cluster.member;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.Images;
import io.kvorum.operator.shared.objects.KubernetesJson;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The fields of a spec that decide whether a member can run. TLS and authentication are not among
 * them, because all members must agree on those, and they have their own procedures.
 *
 * @param spec the fields as JSON values
 * @param image the members' image, which the operator's defaults decide if the spec names none
 */
public record Revision(Map<String, Object> spec, String image) {
  private static final List<String> FIELDS =
      Stream.concat(
              Stream.of(
                  "version", "image", "resources", "config", "jvmOptions", "podTemplate", "spread"),
              MemberConfig.fields().stream())
          .toList();
  private static final int ID_LENGTH = 12;

  /** A cluster and the defaults from which its pods are built. */
  public record Effective(KvorumCluster cluster, Defaults defaults) {}

  public Revision {
    spec = Map.copyOf(spec);
  }

  /** Returns the revision that the cluster asks for, with its accepted version. */
  public static Revision of(KvorumCluster cluster, Defaults defaults) {
    ObjectNode fields = KubernetesJson.mapper().valueToTree(cluster.getSpec());
    fields.retain(FIELDS).put("version", cluster.acceptedVersion());
    return new Revision(
        KubernetesJson.mapper().convertValue(fields, new TypeReference<Map<String, Object>>() {}),
        MemberPod.image(cluster, defaults));
  }

  /** Returns a hash of the content. It is the same after the revision was stored and read. */
  public String id() {
    return Digest.sha256(json(this)).substring(0, ID_LENGTH);
  }

  /** Returns a hash of what decides whether the image can be pulled. */
  public String imageId() {
    return new Revision(Map.of("image", spec.getOrDefault("image", "")), image).id();
  }

  public String version() {
    return String.valueOf(spec.get("version"));
  }

  /**
   * Returns a copy of the cluster with this revision. The copy also keeps the cluster's present
   * pull Secrets, because they may have replaced those of this revision.
   */
  public Effective applyTo(KvorumCluster cluster, Defaults configured) {
    return applyTo(cluster, configured, List.of());
  }

  /** Returns such a copy with further pull Secrets. */
  Effective applyTo(KvorumCluster cluster, Defaults configured, List<String> earlierSecrets) {
    boolean ownImage = !parsed().image().repository().isEmpty();
    ObjectNode fields = KubernetesJson.mapper().valueToTree(cluster.getSpec());
    fields.remove(FIELDS).setAll(KubernetesJson.mapper().<ObjectNode>valueToTree(spec));
    ArrayNode secrets = fields.withObjectProperty("image").putArray("pullSecrets");
    Stream.of(earlierSecrets, pullSecrets(configured), pullSecrets(cluster.getSpec(), configured))
        .flatMap(List::stream)
        .distinct()
        .forEach(secrets::add);
    KvorumClusterStatus status = cluster.known();
    String agreed = status.version() == null ? null : status.version().cluster();
    KvorumCluster copy = KvorumResource.withStatus(cluster, status);
    copy.setSpec(KubernetesJson.mapper().convertValue(fields, KvorumClusterSpec.class));
    copy.setStatus(
        KvorumClusterStatusBuilder.builder(status)
            .version(new KvorumClusterStatus.Version(agreed, version()))
            .build());
    return new Effective(copy, ownImage ? configured : configured.withImage(image));
  }

  List<String> pullSecrets(Defaults defaults) {
    return pullSecrets(parsed(), defaults);
  }

  private static List<String> pullSecrets(KvorumClusterSpec of, Defaults defaults) {
    return Images.pullSecrets(of.image(), defaults).stream()
        .map(LocalObjectReference::getName)
        .toList();
  }

  /** Returns the image pull policy as Kubernetes writes it. */
  public String pullPolicy() {
    return MemberPod.pullPolicy(parsed());
  }

  /**
   * Returns the fields as a spec.
   *
   * @throws IllegalArgumentException if they are not those of a spec
   */
  KvorumClusterSpec parsed() {
    return KubernetesJson.mapper().convertValue(spec, KvorumClusterSpec.class);
  }

  static String json(Object value) {
    try {
      return KubernetesJson.mapper()
          .writer(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
          .without(SerializationFeature.INDENT_OUTPUT)
          .writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a revision consists of JSON values", e);
    }
  }
}
