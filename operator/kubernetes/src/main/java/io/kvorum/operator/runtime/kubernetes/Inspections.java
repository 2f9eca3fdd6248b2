package io.kvorum.operator.runtime.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.api.JobTemplate;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumMember;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.UserMetadata;
import io.kvorum.operator.observe.Observation.DataReport;
import io.kvorum.operator.runtime.Owners;
import io.kvorum.operator.runtime.RefusedException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Reads data directories whose members do not run, by a pod each that prints what it finds and ends. A pod that has ended is read and deleted; its answer is kept
 * until the member runs again.
 */
final class Inspections {
  private static final int LOG_BYTES = 64 << 10;

  private final KubernetesClient client;
  private final Writes writes;
  private final Clock clock;
  private final List<DataReport> reports = new ArrayList<>();

  Inspections(KubernetesClient client, Writes writes, Clock clock) {
    this.client = client;
    this.writes = writes;
    this.clock = clock;
  }

  void begin(KvorumCluster cluster, KvorumMember member, Defaults defaults) {
    reports.removeIf(report -> report.member().equals(member.getSpec().memberName()));
    Pod pod = MemberPod.inspection(cluster, member, Owners.controlledBy(member), defaults);
    JobTemplate extra = cluster.getSpec().jobTemplate();
    pod.getMetadata().setLabels(UserMetadata.merge(extra.labels(), pod.getMetadata().getLabels()));
    pod.getMetadata().setAnnotations(UserMetadata.merge(extra.annotations(), Map.of()));
    writes.create(pod);
  }

  /** What was found so far. */
  List<DataReport> reports(KvorumCluster cluster) {
    for (Pod pod : pods(cluster)) {
      String phase = phase(pod);
      // A sidecar can keep a deleted pod for its whole grace period. That pod has been read already, or was ended on purpose.
      if (!pod.isMarkedForDeletion() && ("Succeeded".equals(phase) || "Failed".equals(phase))) {
        String member = pod.getMetadata().getLabels().get(Names.MEMBER);
        reports.removeIf(report -> report.member().equals(member));
        reports.add(report(member, phase.equals("Succeeded") ? log(pod) : ""));
        delete(pod);
      }
    }
    return List.copyOf(reports);
  }

  /** The command's own container decides: an injected sidecar can keep the pod running, or make it fail. */
  static String phase(Pod pod) {
    if (pod.getStatus() == null) {
      return "";
    }
    return pod.getStatus().getContainerStatuses().stream()
        .filter(status -> status.getName().equals(MemberPod.CONTAINER) && status.getState() != null && status.getState().getTerminated() != null)
        .map(status -> status.getState().getTerminated().getExitCode() == 0 ? "Succeeded" : "Failed")
        .findFirst()
        .orElse(pod.getStatus().getPhase());
  }

  /** Ends what still runs and forgets what was found. */
  void end(KvorumCluster cluster) {
    if (!reports.isEmpty()) {
      pods(cluster).forEach(this::delete);
      reports.clear();
    }
  }

  private void delete(Pod pod) {
    RefusedException.tolerate(() -> writes.deletePod(pod.getMetadata().getNamespace(), pod.getMetadata().getName(), pod.getMetadata().getUid()));
  }

  /** Whether a volume is still held by one. */
  boolean holds(KvorumCluster cluster, String member) {
    return pods(cluster).stream().anyMatch(pod -> member.equals(pod.getMetadata().getLabels().get(Names.MEMBER)));
  }

  private List<Pod> pods(KvorumCluster cluster) {
    return client
        .pods()
        .inNamespace(cluster.getMetadata().getNamespace())
        .withLabel(Names.INSPECTION, cluster.getMetadata().getName())
        .list()
        .getItems();
  }

  private String log(Pod pod) {
    try {
      return client.pods().resource(pod).inContainer(MemberPod.CONTAINER).limitBytes(LOG_BYTES).getLog();
    } catch (KubernetesClientException e) {
      return "";
    }
  }

  /** The line of JSON among what was printed. */
  private DataReport report(String member, String printed) {
    for (String line : printed.lines().toList()) {
      if (line.startsWith("{") && line.contains("\"last_index\"")) {
        JsonNode found = Serialization.unmarshal(line, JsonNode.class);
        long term = found.has("last_term") ? found.get("last_term").asLong() : found.path("term").asLong();
        return new DataReport(member, clock.instant(), true, term, found.path("last_index").asLong(), found.path("revision").asLong());
      }
    }
    return new DataReport(member, clock.instant(), false, 0, 0, 0);
  }
}
