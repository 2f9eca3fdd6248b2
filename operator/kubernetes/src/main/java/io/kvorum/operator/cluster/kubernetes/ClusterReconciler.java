package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Cleaner;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.DeleteControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.kubernetes.revision.RolloutCoordinator;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.kubernetes.Dependents;
import io.kvorum.operator.shared.kubernetes.Informers;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;

/** One pass of the engine for each event of a cluster, of what it owns, or of time. One cluster is never in two passes. */
@ControllerConfiguration(name = "kvorumcluster", finalizerName = Api.FINALIZER)
public final class ClusterReconciler implements Reconciler<KvorumCluster>, Cleaner<KvorumCluster> {
  private static final Logger LOG = Logger.getLogger(ClusterReconciler.class.getName());
  private static final Duration AFTER_CONFLICT = Duration.ofMillis(500);

  private final Informers informers;
  private final Function<ResourceID, Unit> units;
  private final ClusterMetrics metrics;
  private final Dependents dependents;
  private final Map<ResourceID, Unit> known = new ConcurrentHashMap<>();

  /** What one cluster needs from pass to pass. */
  public record Unit(ClusterEngine engine, GrpcStoreAdmin store) {}

  /**
   * @param informers caches that the units read
   * @param units makes a unit for a cluster
   * @param metrics counts what passes do
   */
  public ClusterReconciler(Informers informers, Function<ResourceID, Unit> units, ClusterMetrics metrics, Dependents dependents) {
    this.informers = informers;
    this.units = units;
    this.metrics = metrics;
    this.dependents = dependents;
  }

  @Override
  public List<EventSource<?, KvorumCluster>> prepareEventSources(EventSourceContext<KvorumCluster> context) {
    return informers.sources(context);
  }

  @Override
  public UpdateControl<KvorumCluster> reconcile(KvorumCluster cluster, Context<KvorumCluster> context) {
    dependents.follow(cluster, informers);
    return UpdateControl.<KvorumCluster>noUpdate().rescheduleAfter(pass(ResourceID.fromResource(cluster)));
  }

  @Override
  public DeleteControl cleanup(KvorumCluster cluster, Context<KvorumCluster> context) {
    return DeleteControl.noFinalizerRemoval().rescheduleAfter(pass(ResourceID.fromResource(cluster)).toMillis());
  }

  /** @return when the next pass is due at the latest */
  private Duration pass(ResourceID id) {
    long began = System.nanoTime();
    try {
      ClusterEngine.Outcome outcome = known.computeIfAbsent(id, units).engine().pass();
      metrics.passed(id.getNamespace().orElse(""), id.getName(), outcome, since(began));
      if (!outcome.failure().isEmpty()) {
        LOG.log(outcome.waiting() ? Level.FINE : Level.WARNING, "{0}: action {1} failed: {2}", new Object[] {id, outcome.plan().action().orElseThrow(), outcome.failure()});
      }
      Action action = outcome.plan().action().orElse(null);
      if (outcome.failure().isEmpty() && (action instanceof Action.FinishDeletion || action instanceof Action.OrphanMembers)) {
        forget(id);
      }
      return outcome.plan().requeueAfter();
    } catch (KubernetesRuntime.GoneException e) {
      forget(id);
      return AFTER_CONFLICT;
    } catch (RolloutCoordinator.RolloutLimitException e) {
      LOG.log(Level.FINE, "{0}", e.getMessage());
      return AFTER_CONFLICT;
    } catch (KubernetesClientException e) {
      metrics.failed(id.getNamespace().orElse(""), id.getName(), since(began));
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT && e.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw e;
      }
      LOG.log(Level.FINE, "{0}: changed or deleted by someone else in the meantime, trying again: {1}", new Object[] {id, e.getMessage()});
      return AFTER_CONFLICT;
    }
  }

  private static Duration since(long began) {
    return Duration.ofNanos(System.nanoTime() - began);
  }

  private void forget(ResourceID id) {
    metrics.forget(id.getNamespace().orElse(""), id.getName());
    dependents.forget(id);
    Unit unit = known.remove(id);
    if (unit != null) {
      unit.store().close();
    }
  }
}
