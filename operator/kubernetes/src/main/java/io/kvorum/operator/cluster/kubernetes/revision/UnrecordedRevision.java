package io.kvorum.operator.cluster.kubernetes.revision;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.member.AuthAtStart;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.KubernetesJson;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Finds the revision that served in a cluster without a record, as operators before 0.5.0 leave it.
 * The spec may have changed since, so a ready pod and its ConfigMap are the evidence. Without a
 * ready pod, only the image is known.
 *
 * @param configFile returns a member's configuration file, or the empty string
 */
record UnrecordedRevision(
    KvorumCluster cluster, Defaults defaults, UnaryOperator<String> configFile) {
  /** An option of the file's top level, except for those that belong to one member or to TLS. */
  private static final Pattern OPTION =
      Pattern.compile(
          "(?m)^(?!name:|data-dir:|listen-|advertise-|initial-(?:cluster|advertise)|force-new-"
              + "|standby-(?:of|user|cacert|cert|key|password-file):|peer-)([-a-z0-9]+): (.+)$");

  Optional<Revision> find(List<KvorumMember> members, List<Pod> pods) {
    if (cluster.known().clusterID().isEmpty()) {
      return Optional.empty();
    }
    List<Pod> ready = pods.stream().filter(Surroundings::ready).toList();
    if (ready.stream().anyMatch(pod -> isTemplateOf(pod, Revision.of(cluster, defaults)))) {
      return Optional.empty();
    }
    return ready.stream()
        .filter(pod -> StagedImageRollout.image(pod).contains(":"))
        .findFirst()
        .map(this::ofPod)
        .or(() -> lastImage(members).map(image -> revision(specWith(image), image)));
  }

  /** Returns the image that an earlier operator has recorded. */
  static Optional<String> lastImage(List<KvorumMember> members) {
    return members.stream()
        .map(member -> ClusterKeys.LAST_IMAGE.text(member))
        .filter(image -> image.contains(":"))
        .findFirst();
  }

  private Revision ofPod(Pod pod) {
    String image = StagedImageRollout.image(pod);
    ObjectNode spec = specWith(image);
    Revision otherImage = revision(spec, image);
    if (isTemplateOf(pod, otherImage)) {
      return otherImage;
    }
    Container container =
        pod.getSpec().getContainers().stream()
            .filter(one -> one.getName().equals(MemberPod.CONTAINER))
            .findFirst()
            .orElseThrow();
    // The JVM options are among the variables. The pod's spread constraints may be the operator's
    // own, which suit only a first start.
    spec.remove("jvmOptions");
    spec.putPOJO("resources", container.getResources());
    spec.withObjectProperty("podTemplate")
        .retain("labels", "annotations")
        .putPOJO("affinity", pod.getSpec().getAffinity())
        .putPOJO("nodeSelector", pod.getSpec().getNodeSelector())
        .putPOJO("tolerations", pod.getSpec().getTolerations())
        .putPOJO("securityContext", pod.getSpec().getSecurityContext())
        .put("priorityClassName", pod.getSpec().getPriorityClassName())
        .put("terminationGracePeriodSeconds", pod.getSpec().getTerminationGracePeriodSeconds())
        .putPOJO(
            "extraEnv",
            container.getEnv().stream()
                .filter(variable -> !variable.getName().equals(AuthAtStart.VARIABLE))
                .toList());
    spec.remove(MemberConfig.fields());
    ObjectNode config = spec.putObject("config");
    OPTION
        .matcher(configFile.apply(pod.getMetadata().getName()))
        .results()
        .forEach(option ->
            config.put(
                option.group(1), option.group(2).replaceAll("^'|'$", "").replace("''", "'")));
    return revision(spec, image);
  }

  private ObjectNode specWith(String image) {
    ObjectNode spec = KubernetesJson.mapper().valueToTree(cluster.getSpec());
    String version = Defaults.tag(image);
    spec.put("version", version);
    Defaults named = defaults.withImage(image);
    ObjectNode source = spec.withObjectProperty("image");
    if (!cluster.getSpec().image().repository().isEmpty()) {
      source.put("repository", named.imageRepository());
    }
    if (source.has("repository") || source.has("digests")) {
      ObjectNode digests = source.withObjectProperty("digests");
      digests.remove(version);
      Optional.ofNullable(named.imageDigests().get(version))
          .ifPresent(digest -> digests.put(version, digest));
    }
    return spec;
  }

  private Revision revision(ObjectNode spec, String image) {
    KvorumCluster earlier = new KvorumCluster();
    earlier.setSpec(KubernetesJson.mapper().convertValue(spec, KvorumClusterSpec.class));
    return Revision.of(earlier, defaults.withImage(image));
  }

  private boolean isTemplateOf(Pod pod, Revision revision) {
    Revision.Effective effective = revision.applyTo(cluster, defaults);
    String recorded = ClusterKeys.TEMPLATE_HASH.text(pod);
    return TemplateHash.normalized(recorded, effective.cluster(), effective.defaults())
        .equals(TemplateHash.of(effective.cluster(), effective.defaults()));
  }
}
