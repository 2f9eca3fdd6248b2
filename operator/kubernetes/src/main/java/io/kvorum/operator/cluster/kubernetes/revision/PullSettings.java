package io.kvorum.operator.cluster.kubernetes.revision;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import java.util.stream.Collectors;

/**
 * The pull policy and pull Secrets are not in the template hash, because a running member does not
 * need them. A pod that cannot pull its image does. An annotation records what the operator asked
 * for, because admission plugins change both fields.
 */
public final class PullSettings {
  private PullSettings() {}

  /** Annotates a pod that is about to be created. */
  public static void record(Pod pod, KvorumCluster cluster, Defaults defaults) {
    pod.getMetadata()
        .getAnnotations()
        .put(ClusterKeys.PULL_SETTINGS.name(), wanted(cluster, defaults));
  }

  /**
   * Returns the pod without its template hash if it fails to pull with settings that have changed.
   */
  public static Pod outdatedIfCorrected(Pod pod, KvorumCluster cluster, Defaults defaults) {
    return Surroundings.imageFault(pod)
            && !ClusterKeys.PULL_SETTINGS.text(pod).equals(wanted(cluster, defaults))
        ? pod.edit()
            .editMetadata()
            .removeFromAnnotations(ClusterKeys.TEMPLATE_HASH.name())
            .endMetadata()
            .build()
        : pod;
  }

  /** Returns the pull policy that the operator gave this pod. */
  static String policy(Pod pod) {
    return ClusterKeys.PULL_SETTINGS.text(pod).replaceFirst(",.*", "");
  }

  private static String wanted(KvorumCluster cluster, Defaults defaults) {
    return MemberPod.pullPolicy(cluster.getSpec())
        + Images.pullSecrets(cluster.getSpec().image(), defaults).stream()
            .map(secret -> "," + secret.getName())
            .collect(Collectors.joining());
  }
}
