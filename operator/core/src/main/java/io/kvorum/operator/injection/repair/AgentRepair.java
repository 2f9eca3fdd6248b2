package io.kvorum.operator.injection.repair;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Verdict;
import io.kvorum.operator.users.identity.Workload;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reports the pods of one cluster that have no working agent, and evicts them so that their
 * controllers create them again. Not thread-safe.
 *
 * <ol>
 *   <li>The cluster must have a quorum and not be paused, and the workload must have its Secret.
 *   <li>The pod must have a controller that is known to replace it: see {@link Replacement}.
 *   <li>A dry run of the controller's next pod must return an agent. That tests the webhook, quotas
 *       and policies as the controller will meet them.
 *   <li>That agent must not be one that is seen to fail in other pods.
 *   <li>The last ready pod stays while pods with a running agent are not ready.
 *   <li>The Eviction API enforces the pod's PodDisruptionBudget.
 *   <li>The cluster has at most one eviction per {@link #INTERVAL}. A workload's next eviction
 *       waits until a new pod is ready, or for {@link #SETTLE}.
 *   <li>After {@link #ATTEMPTS_MAX} evictions in a row without a new pod whose agent started, the
 *       workload is left alone until it has such a pod. A new operator process counts from zero.
 * </ol>
 */
public final class AgentRepair {
  /** The least time between two evictions, and between two checks of a workload. */
  public static final Duration INTERVAL = Duration.ofSeconds(10);

  static final Duration SETTLE = Duration.ofMinutes(2);
  static final int ATTEMPTS_MAX = 3;

  /** The most workloads that one pass checks, with up to three requests for each. */
  static final int CHECKS_MAX = 4;

  /** How long the evictions of a workload without pods are remembered. */
  private static final Duration REMEMBERED = Duration.ofHours(1);

  private static final String WAITING = "the operator will evict it";

  private final Api api;
  private final boolean enabled;
  private final Map<Workload, Check> checks = new HashMap<>();
  private final Map<Workload, Attempts> attempts = new HashMap<>();
  private Instant nextEviction = Instant.MIN;

  /** The requests to the API server. */
  public interface Api {
    /** Returns the owner, or empty if it is gone or of a kind that the operator does not read. */
    Optional<HasMetadata> owner(String namespace, OwnerReference reference) throws RequestException;

    /** Returns the pod as the API server would store it, without creating it. */
    Pod dryRun(Pod pod) throws RequestException;

    /** Evicts this very pod, and returns false if a PodDisruptionBudget forbids that now. */
    boolean evict(Pod pod, String fault) throws RequestException;
  }

  /** A request failed. The message says which, and why. */
  public static final class RequestException extends Exception {
    private static final long serialVersionUID = 1L;

    public RequestException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * What a pass decides from.
   *
   * @param pods the pods that ask this cluster for an agent
   * @param others the pods of all members and agents, which are read only before an eviction
   * @param withSecret the workloads that have a Secret for this cluster
   */
  public record Observed(
      KvorumCluster cluster,
      List<Pod> pods,
      Iterable<Pod> others,
      Set<Workload> withSecret,
      Instant now) {}

  private record Check(Instant at, String result) {}

  /** The evictions of a workload in a row, the time of the last one, and the pods at that time. */
  private record Attempts(int count, Instant last, Set<String> uids) {
    Stream<Pod> newPods(List<Pod> pods) {
      return pods.stream()
          .filter(pod -> !uids.contains(pod.getMetadata().getUid()) && AgentState.started(pod));
    }

    int failures(List<Pod> pods) {
      return newPods(pods).findAny().isPresent() ? 0 : count;
    }
  }

  /** Creates the repair of one cluster. Unless it is enabled, it only reports. */
  public AgentRepair(Api api, boolean enabled) {
    this.api = api;
    this.enabled = enabled;
  }

  /** Evicts at most one pod, and returns a sentence for each workload that lacks an agent. */
  public List<String> pass(Observed seen) {
    if (attempts.isEmpty() && checks.isEmpty() && !anyFaulty(seen.pods(), seen.now())) {
      return List.of();
    }
    Map<Workload, List<Pod>> workloads =
        seen.pods().stream()
            .filter(pod -> entitled(pod, seen.cluster()))
            .collect(Collectors.groupingBy(Workload::of));
    attempts
        .entrySet()
        .removeIf(one ->
            workloads.containsKey(one.getKey())
                ? one.getValue().newPods(workloads.get(one.getKey())).anyMatch(AgentState::ready)
                : seen.now().isAfter(one.getValue().last().plus(REMEMBERED)));
    workloads.values().removeIf(pods -> faulty(pods, seen.now()).isEmpty());
    checks.keySet().retainAll(workloads.keySet());
    // The oldest check comes first, so that workloads that cannot be repaired delay no other.
    List<Workload> order =
        workloads.keySet().stream()
            .sorted(Comparator.comparing(this::checkedAt).thenComparing(Workload::toString))
            .toList();
    List<String> problems = new ArrayList<>();
    int checksLeft = CHECKS_MAX;
    for (Workload workload : order) {
      List<Pod> pods = workloads.get(workload);
      List<Pod> faulty = faulty(pods, seen.now());
      Optional<String> obstacle = obstacle(workload, pods, seen);
      boolean due =
          !seen.now().isBefore(nextEviction)
              && !seen.now().isBefore(checkedAt(workload).plus(INTERVAL));
      if (obstacle.isEmpty() && due && checksLeft > 0) {
        checksLeft--;
        checks.put(workload, new Check(seen.now(), repair(faulty.getFirst(), pods, seen)));
      }
      String next =
          obstacle.orElse(checks.containsKey(workload) ? checks.get(workload).result() : WAITING);
      problems.add(describe(workload, faulty, seen.now()) + ": " + next);
    }
    return problems.stream().sorted().toList();
  }

  private Instant checkedAt(Workload workload) {
    return checks.containsKey(workload) ? checks.get(workload).at() : Instant.MIN;
  }

  /** The workloads' planner reports the pods that the cluster does not allow. */
  private static boolean entitled(Pod pod, KvorumCluster cluster) {
    ClusterRef ref =
        new ClusterRef(cluster.getMetadata().getNamespace(), cluster.getMetadata().getName());
    return Declaration.of(pod.getMetadata(), pod.getMetadata().getNamespace())
        .filter(asked ->
            asked.cluster().equals(ref)
                && Verdict.of(asked, cluster.getSpec().injection()) instanceof Verdict.Granted)
        .isPresent();
  }

  /** Whether any of these pods lacks a working agent. */
  public static boolean anyFaulty(List<Pod> pods, Instant now) {
    return !faulty(pods, now).isEmpty();
  }

  /** Pods that serve nobody come first, because a budget allows their eviction soonest. */
  private static List<Pod> faulty(List<Pod> pods, Instant now) {
    return pods.stream()
        .filter(pod ->
            pod.getMetadata().getDeletionTimestamp() == null
                && !Set.of("Succeeded", "Failed").contains(AgentState.phase(pod)))
        .filter(pod -> AgentState.fault(pod, now).isPresent())
        .sorted(
            Comparator.comparing((Pod pod) -> controller(pod).isEmpty())
                .thenComparing(pod -> !AgentState.phase(pod).equals("Pending"))
                .thenComparing(AgentState::ready)
                .thenComparing(pod -> pod.getMetadata().getName()))
        .toList();
  }

  private static String describe(Workload workload, List<Pod> faulty, Instant now) {
    Pod first = faulty.getFirst();
    String count =
        faulty.size() > 1 ? ", one of " + faulty.size() + " without a working agent," : "";
    return workload
        + ": the pod "
        + first.getMetadata().getName()
        + count
        + " "
        + AgentState.fault(first, now).orElseThrow();
  }

  /** Returns why no pod of the workload may be evicted now, as far as that needs no request. */
  private Optional<String> obstacle(Workload workload, List<Pod> pods, Observed seen) {
    if (!enabled) {
      return Optional.of(
          "the chart value injection.repair or injection.enabled is false, so create the pod again"
              + " yourself");
    }
    if (seen.cluster().getSpec().paused()) {
      return Optional.of("the operator evicts nothing while the cluster is paused");
    }
    if (seen.cluster()
        .known()
        .condition("QuorumAvailable")
        .filter(one -> one.status() == Condition.Status.TRUE)
        .isEmpty()) {
      return Optional.of("the operator evicts nothing until the cluster has a quorum");
    }
    if (!seen.withSecret().contains(workload)) {
      return Optional.of("a new pod could not start without its Secret");
    }
    if (AgentState.ready(faulty(pods, seen.now()).getFirst())
        && pods.stream().filter(AgentState::ready).count() == 1
        && pods.stream()
            .anyMatch(pod -> AgentState.phase(pod).equals("Running") && AgentState.started(pod))) {
      return Optional.of(
          "it is the last ready pod, so it stays until a pod with an agent is ready");
    }
    Attempts earlier = attempts.get(workload);
    if (earlier == null) {
      return Optional.empty();
    }
    if (seen.now().isBefore(earlier.last().plus(SETTLE))
        && earlier.newPods(pods).noneMatch(AgentState::ready)) {
      return Optional.of("the operator has evicted a pod, and waits for its replacement");
    }
    return earlier.failures(pods) < ATTEMPTS_MAX
        ? Optional.empty()
        : Optional.of(
            "the operator has stopped after "
                + ATTEMPTS_MAX
                + " evictions that brought no working agent; fix the cause, and delete one pod");
  }

  public static Optional<OwnerReference> controller(Pod pod) {
    return pod.getMetadata().getOwnerReferences().stream()
        .filter(owner -> Boolean.TRUE.equals(owner.getController()))
        .findFirst();
  }

  /** Evicts the pod if that helps, and returns what happens next. */
  private String repair(Pod pod, List<Pod> siblings, Observed seen) {
    try {
      return switch (replacement(pod)) {
        case Replacement.None(String why) -> why;
        case Replacement.NewPod(Pod next) -> {
          Optional<String> doubt = doubt(api.dryRun(next), siblings, seen);
          yield doubt.isPresent() ? doubt.get() : evict(pod, siblings, seen.now());
        }
      };
    } catch (RequestException e) {
      return e.getMessage();
    }
  }

  private Replacement replacement(Pod pod) throws RequestException {
    Optional<OwnerReference> reference = controller(pod);
    Optional<HasMetadata> owner =
        reference.isEmpty()
            ? Optional.empty()
            : api.owner(pod.getMetadata().getNamespace(), reference.get());
    return owner
        .filter(found ->
            found.getMetadata().getUid().equals(reference.get().getUid())
                && found.getMetadata().getDeletionTimestamp() == null)
        .map(found -> Replacement.of(pod, found))
        .orElse(
            new Replacement.None(
                "no ReplicaSet, StatefulSet, DaemonSet or Job would replace it, so create it again"
                    + " yourself"));
  }

  /** Returns why the admitted pod would have no working agent either. */
  private static Optional<String> doubt(Pod next, List<Pod> siblings, Observed seen) {
    if (!AgentContainer.isIn(next)) {
      return Optional.of(
          "a new pod would get no agent either; the pod's Event InjectionMissing names the cause");
    }
    if (faulty(siblings, seen.now()).stream().anyMatch(pod -> AgentState.sameAgent(pod, next))) {
      return Optional.of(
          "a new pod would get an agent that cannot start either; see the pod's Events and the log"
              + " of its container "
              + AgentContainer.NAME);
    }
    String image = AgentState.container(next).orElseThrow().getImage();
    List<Pod> all = new ArrayList<>(seen.pods());
    seen.others().forEach(all::add);
    // An image that runs elsewhere fails only for the pull Secrets or the node of some pods.
    if (all.stream().anyMatch(pod -> AgentState.cannotPull(pod, image))
        && all.stream().noneMatch(pod -> AgentState.runs(pod, image))) {
      return Optional.of(
          "a new pod would get the image " + image + ", which other pods cannot pull");
    }
    return Optional.empty();
  }

  private String evict(Pod pod, List<Pod> siblings, Instant now) throws RequestException {
    Instant before = nextEviction;
    // A request that fails may still have evicted the pod.
    nextEviction = now.plus(INTERVAL);
    if (!api.evict(pod, AgentState.fault(pod, now).orElseThrow())) {
      nextEviction = before;
      return "its PodDisruptionBudget allows no eviction now; the operator keeps trying";
    }
    Set<String> uids =
        siblings.stream().map(one -> one.getMetadata().getUid()).collect(Collectors.toSet());
    attempts.compute(
        Workload.of(pod),
        (_, earlier) ->
            new Attempts(earlier == null ? 1 : earlier.failures(siblings) + 1, now, uids));
    return WAITING;
  }
}
