package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.operator.cluster.state.RestorePreparation;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.injection.repair.AgentRepair;
import io.kvorum.operator.shared.kubernetes.Informers;
import io.kvorum.operator.users.workload.WorkloadPlan;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/** One pass over the workloads and KvorumUsers of a cluster for each event of it, of their pods and Secrets, or of time. One cluster is never in two passes. */
@ControllerConfiguration(name = "kvorumworkload", generationAwareEventProcessing = false)
public final class WorkloadReconciler implements Reconciler<KvorumCluster> {
  private static final Logger LOG = Logger.getLogger(WorkloadReconciler.class.getName());
  private static final Duration LOOK = Duration.ofSeconds(30);
  private static final Duration AT_ONCE = Duration.ofMillis(50);
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
  private static final int DOUBLINGS = 5;

  private final WorkloadInformers informers;
  private final Optional<UserInformers> users;
  private final Function<ResourceID, WorkloadRuntime> runtimes;
  private final Supplier<AgentRepair> repairs;
  private final Informers shared;
  private final Map<ResourceID, Unit> known = new ConcurrentHashMap<>();

  /** What one cluster needs from pass to pass. */
  private static final class Unit {
    private final WorkloadRuntime runtime;
    private final AgentRepair repair;
    private int failures;

    Unit(WorkloadRuntime runtime, AgentRepair repair) {
      this.runtime = runtime;
      this.repair = repair;
    }

    /** Doubled with each failure in a row, up to {@link #LOOK}. */
    Duration pause(boolean failed) {
      failures = failed ? Math.min(failures + 1, DOUBLINGS + 1) : 0;
      Duration pause = FIRST_PAUSE.multipliedBy(1L << Math.max(0, failures - 1));
      return failed && pause.compareTo(LOOK) < 0 ? pause : LOOK;
    }
  }

  /**
   * @param users empty where the API server does not serve KvorumUsers
   * @param runtimes makes what acts for a cluster
   * @param repairs creates what replaces a cluster's pods that have no working agent
   * @param shared is told after each pass what the cluster's status should say
   */
  public WorkloadReconciler(
      WorkloadInformers informers, Optional<UserInformers> users, Function<ResourceID, WorkloadRuntime> runtimes, Supplier<AgentRepair> repairs, Informers shared) {
    this.informers = informers;
    this.users = users;
    this.runtimes = runtimes;
    this.repairs = repairs;
    this.shared = shared;
  }

  @Override
  public List<EventSource<?, KvorumCluster>> prepareEventSources(EventSourceContext<KvorumCluster> context) {
    List<EventSource<?, KvorumCluster>> sources = new ArrayList<>(informers.sources(context));
    users.ifPresent(found -> sources.addAll(found.sources(context)));
    return sources;
  }

  @Override
  public UpdateControl<KvorumCluster> reconcile(KvorumCluster cluster, Context<KvorumCluster> context) {
    forgetGone();
    ResourceID id = ResourceID.fromResource(cluster);
    if (cluster.getMetadata().getDeletionTimestamp() != null) {
      return UpdateControl.noUpdate();
    }
    Unit unit = known.computeIfAbsent(id, one -> new Unit(runtimes.apply(one), repairs.get()));
    WorkloadRuntime.Outcome outcome;
    try {
      outcome = unit.runtime.pass(cluster);
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      // The cached cluster was outdated.
      return UpdateControl.<KvorumCluster>noUpdate().rescheduleAfter(FIRST_PAUSE);
    }
    shared.credentials(id, unit.runtime.credentials());
    shared.usersReconciledIn(id, outcome.again() || outcome.more() ? 0 : unit.runtime.storeId());
    List<String> withoutAgent = unit.repair.pass(unit.runtime.observeAgents());
    shared.workloadProblems(id, Stream.concat(outcome.problems().stream(), withoutAgent.stream()).limit(WorkloadPlan.PROBLEMS_MAX).toList());
    if (outcome.again() && !outcome.problems().isEmpty()) {
      LOG.log(Level.WARNING, "{0}: cannot set up the users of all workloads, trying again: {1}", new Object[] {id, outcome.problems()});
    }
    Duration pause = outcome.more() && !outcome.again() ? AT_ONCE : restoreStep(cluster).isPresent() ? FIRST_PAUSE : unit.pause(outcome.again());
    boolean repairIsSooner = !withoutAgent.isEmpty() && AgentRepair.INTERVAL.compareTo(pause) < 0;
    return UpdateControl.<KvorumCluster>noUpdate().rescheduleAfter(repairIsSooner ? AgentRepair.INTERVAL : pause);
  }

  /** Whether an update of the cluster starts a pass. Of its status, only a restore does. */
  public static boolean matters(KvorumCluster now, KvorumCluster before) {
    return !Objects.equals(now.getMetadata().getGeneration(), before.getMetadata().getGeneration()) || !restoreStep(now).equals(restoreStep(before));
  }

  /** From the stop on, a restored member may run. Its clients wait until a pass has removed the revoked users and passwords of its backup. */
  private static Optional<String> restoreStep(KvorumCluster cluster) {
    return Optional.ofNullable(cluster.known().currentAction())
        .filter(action -> action.type() == CurrentAction.Type.RESTORE_IN_PLACE && !RestorePreparation.isPreparing(action)).map(CurrentAction::step);
  }

  /** Clusters end without a word to those who hold no finalizer. */
  private void forgetGone() {
    Set<ResourceID> present = informers.all();
    for (ResourceID id : Set.copyOf(known.keySet())) {
      Unit gone = present.contains(id) ? null : known.remove(id);
      if (gone != null) {
        shared.workloadProblems(id, List.of());
        shared.credentials(id, Optional.empty());
        shared.usersReconciledIn(id, 0);
        gone.runtime.close();
      }
    }
  }
}
