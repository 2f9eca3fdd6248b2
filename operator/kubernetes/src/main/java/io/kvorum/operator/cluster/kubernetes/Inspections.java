package io.kvorum.operator.cluster.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.observe.Observation.DataReport;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.DataVerdict;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads the data directories of stopped members, each with a pod that prints what it finds.
 *
 * <p>Only the command's own output becomes a report. A pod that is refused, cannot start, is killed
 * or has no readable log is a problem for the user, and is tried again.
 */
public final class Inspections {
  /** A pod may be pending for this long without a problem, and a failed one is retried after it. */
  static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final int LOG_BYTES = 64 << 10;

  private final KubernetesClient client;
  private final Writes writes;
  private final Clock clock;
  private final Map<String, DataReport> reports = new TreeMap<>();
  private final Map<String, String> problems = new HashMap<>();
  private List<Pod> seen = List.of();
  private boolean begun;

  public Inspections(KubernetesClient client, Writes writes, Clock clock) {
    this.client = client;
    this.writes = writes;
    this.clock = clock;
  }

  /** Creates the member's inspection pod, or deletes one whose template the user has corrected. */
  void begin(KvorumCluster cluster, KvorumMember member, Defaults defaults) {
    String name = member.getSpec().memberName();
    begun = true;
    reports.remove(name);
    Pod wanted = MemberPod.inspection(cluster, member, Owners.controlledBy(member), defaults);
    Optional<Pod> existing = seen.stream().filter(pod -> name.equals(member(pod))).findFirst();
    if (existing.isPresent()) {
      existing.filter(pod -> !template(pod).equals(template(wanted))).ifPresent(this::delete);
      return;
    }
    try {
      writes.create(wanted);
    } catch (RefusedException refused) {
      problems.put(name, refused.getMessage());
      throw refused;
    }
  }

  /** Returns what was found so far. */
  public List<DataReport> reports(KvorumCluster cluster, List<PersistentVolumeClaim> claims) {
    seen = pods(cluster);
    begun |= !seen.isEmpty();
    for (Pod pod : seen) {
      if (claims.stream()
          .anyMatch(claim -> claim.isMarkedForDeletion() && member(pod).equals(member(claim)))) {
        // The user has given this volume up, and the pod would block its deletion.
        delete(pod);
      } else if (!pod.isMarkedForDeletion()) {
        read(pod);
      } else if (!reports.containsKey(member(pod))
          && clock
              .instant()
              .isAfter(Instant.parse(pod.getMetadata().getDeletionTimestamp()).plus(PATIENCE))) {
        problems.put(member(pod), "its pod does not stop on node " + pod.getSpec().getNodeName());
      }
    }
    return List.copyOf(reports.values());
  }

  public Map<String, String> problems() {
    return Map.copyOf(problems);
  }

  /** Returns the pods that the last call of {@link #reports} found. */
  List<Pod> seen() {
    return seen;
  }

  private void read(Pod pod) {
    String member = member(pod);
    String phase = phase(pod);
    PodState state = Surroundings.pod(pod);
    boolean waited = !clock.instant().isBefore(state.createdAt().plus(PATIENCE));
    if ("Succeeded".equals(phase) || "Failed".equals(phase)) {
      Optional<DataReport> report = phase.equals("Succeeded") ? printed(pod) : damage(state);
      if (report.isPresent()) {
        reports.put(member, report.get());
        problems.remove(member);
      }
      if (report.isPresent() || waited) {
        delete(pod);
      }
    } else if (state.started()) {
      problems.remove(member);
    } else if (waited) {
      problems.put(member, state.waitingReason());
    }
  }

  private Optional<DataReport> damage(PodState pod) {
    if (pod.lastTermination()
        .filter(ended -> DataVerdict.inspectionFoundDamage(ended.message()))
        .isPresent()) {
      return Optional.of(new DataReport(pod.member(), clock.instant(), false, 0, 0, 0));
    }
    problems.put(pod.member(), pod.waitingReason());
    return Optional.empty();
  }

  private Optional<DataReport> printed(Pod pod) {
    try {
      String log =
          client
              .pods()
              .resource(pod)
              .inContainer(MemberPod.CONTAINER)
              .limitBytes(LOG_BYTES)
              .getLog();
      for (String line : Api.orEmpty(log).lines().toList()) {
        if (line.startsWith("{") && line.contains("\"last_index\"")) {
          JsonNode found = Serialization.unmarshal(line, JsonNode.class);
          long term = found.path(found.has("last_term") ? "last_term" : "term").asLong();
          return Optional.of(
              new DataReport(
                  member(pod),
                  clock.instant(),
                  true,
                  term,
                  found.path("last_index").asLong(),
                  found.path("revision").asLong()));
        }
      }
      problems.put(member(pod), "the pod's log has no result");
    } catch (KubernetesClientException e) {
      problems.put(member(pod), "the operator cannot read the pod's log: " + e.getMessage());
    }
    return Optional.empty();
  }

  /**
   * The command's own container decides: an injected sidecar can keep the pod running, or make it
   * fail.
   */
  public static String phase(Pod pod) {
    if (pod.getStatus() == null) {
      return "";
    }
    return pod.getStatus().getContainerStatuses().stream()
        .filter(status ->
            status.getName().equals(MemberPod.CONTAINER)
                && status.getState() != null
                && status.getState().getTerminated() != null)
        .map(
            status -> status.getState().getTerminated().getExitCode() == 0 ? "Succeeded" : "Failed")
        .findFirst()
        .orElse(pod.getStatus().getPhase());
  }

  /** Ends what still runs and forgets what was found. */
  void end(KvorumCluster cluster) {
    if (begun) {
      pods(cluster).forEach(this::delete);
      reports.clear();
      problems.clear();
      seen = List.of();
      begun = false;
    }
  }

  /** Frees the volume of a member that is about to start. */
  void release(KvorumCluster cluster, String member) {
    pods(cluster).stream().filter(pod -> member.equals(member(pod))).forEach(this::delete);
  }

  private void delete(Pod pod) {
    if (!pod.isMarkedForDeletion()) {
      RefusedException.tolerate(() ->
          writes.deletePod(
              pod.getMetadata().getNamespace(),
              pod.getMetadata().getName(),
              pod.getMetadata().getUid()));
    }
  }

  private List<Pod> pods(KvorumCluster cluster) {
    return client
        .pods()
        .inNamespace(cluster.getMetadata().getNamespace())
        .withLabel(ClusterKeys.INSPECTION.name(), cluster.getMetadata().getName())
        .list()
        .getItems()
        .stream()
        .filter(pod -> pod.getMetadata().getName().equals(Names.inspection(member(pod))))
        .toList();
  }

  private static String member(HasMetadata object) {
    return ClusterKeys.MEMBER.text(object);
  }

  private static String template(Pod pod) {
    return ClusterKeys.TEMPLATE_HASH.text(pod);
  }
}
