package io.kvorum.operator.users.identity;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.shared.keys.UserKeys;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The pod templates of a workload that have had agents, by the hash that their controller gives
 * them. They are recorded on the workload's Secret, which outlives the pods and the cluster.
 */
public final class ServedTemplates {
  /** Argo Rollouts has a label that ends like that of Deployments. */
  public static final String TEMPLATE_HASH = "pod-template-hash";

  /** Controllers keep ten old revisions by default. */
  private static final int HASHES_MAX = 16;

  private ServedTemplates() {}

  /** Returns the hash in the labels of a pod, a ReplicaSet or a ControllerRevision. */
  public static Optional<String> hash(HasMetadata object) {
    return object.getMetadata().getLabels().entrySet().stream()
        .filter(label ->
            label.getKey().endsWith(TEMPLATE_HASH)
                || label.getKey().equals("controller-revision-hash"))
        .map(Map.Entry::getValue)
        .filter(hash -> !hash.isEmpty())
        .findFirst();
  }

  /** Returns the hashes of these pods, which have agents, and then the recorded ones. */
  public static List<String> of(Optional<Secret> secret, List<Pod> injected) {
    Stream<String> present = injected.stream().flatMap(pod -> hash(pod).stream()).sorted();
    Stream<String> earlier =
        secret.stream().flatMap(found -> Stream.of(recorded(found).split(",")));
    return Stream.concat(present, earlier)
        .filter(hash -> !hash.isEmpty())
        .distinct()
        .limit(HASHES_MAX)
        .toList();
  }

  /** Returns the value that the annotation should have. */
  public static String wanted(Secret secret, List<Pod> injected) {
    return String.join(",", of(Optional.of(secret), injected));
  }

  /** Returns the value that the annotation has. */
  public static String recorded(Secret secret) {
    return UserKeys.SERVED_TEMPLATES.text(secret);
  }
}
