package io.kvorum.operator.users.identity;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Digest;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Gives a workload a separate user and Secret, whose names contain the scope {@code KIND-HASH}. The
 * hash identifies the cluster. Release 0.5.0 does not recognize such names, so it neither changes
 * nor removes these credentials after a rollback.
 */
public enum WorkloadScope {
  /** Any other workload. It needs a scope only if its plain Secret serves another cluster. */
  CLUSTER,
  JOB,
  CRONJOB;

  private static final Pattern SCOPE = Pattern.compile("(cluster|job|cronjob)-[0-9a-f]{8}");
  private static final String VOLUME = "kvorum-agent-credentials";

  static boolean isValid(String scope) {
    return SCOPE.matcher(scope).matches();
  }

  public static WorkloadScope of(Workload workload) {
    String kind = workload.scope().split("-", -1)[0];
    return kind.isEmpty() ? CLUSTER : valueOf(kind.toUpperCase(Locale.ROOT));
  }

  Workload workload(String namespace, String name, ClusterRef cluster) {
    String hash = Digest.sha256(cluster.toString()).substring(0, 8);
    return new Workload(namespace, name, name().toLowerCase(Locale.ROOT) + "-" + hash);
  }

  /** Returns the workload whose credentials the pod has got, or empty if it has no agent. */
  public static Optional<Workload> mounted(Pod pod, ClusterRef cluster) {
    return pod.getSpec().getVolumes().stream()
        .filter(volume -> volume.getName().equals(VOLUME) && volume.getSecret() != null)
        .findFirst()
        .map(volume -> ofSecret(volume.getSecret().getSecretName(), Workload.of(pod), cluster));
  }

  private static Workload ofSecret(String secret, Workload plain, ClusterRef cluster) {
    for (WorkloadScope kind : values()) {
      String prefix = kind.workload(plain.namespace(), "", cluster).secret();
      if (secret.startsWith(prefix)) {
        // A pod does not name its CronJob, whose name is never long enough to be shortened.
        String name = kind == CRONJOB ? secret.substring(prefix.length()) : plain.name();
        return Workload.ofUser(kind.workload(plain.namespace(), name, cluster).user())
            .orElse(plain);
      }
    }
    return plain;
  }
}
