package io.kvorum.operator.console;

import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/**
 * Samples the members' metrics in the background, so that the graphs already cover the last hour
 * when somebody opens them. If there are too many clusters, those that were viewed last are
 * sampled, and the others take turns to be checked for full quotas. Thread-safe.
 */
final class MetricsSampler implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(MetricsSampler.class.getName());
  private static final int CLUSTERS_MAX = 32;
  private static final int OTHERS_PER_ROUND = 16;

  /** A process that has just started does not know its clusters yet. */
  private static final long FIRST_DELAY_MILLIS = 3_000;

  private final Vertx vertx;
  private final ClusterSource source;
  private final Clock clock;
  private final Map<ClusterRef, Sampled> sampled = new ConcurrentHashMap<>();
  private final Map<ClusterRef, Instant> viewed = new ConcurrentHashMap<>();
  private final Map<ClusterRef, FullQuotas> quotas = new ConcurrentHashMap<>();
  private int nextOther;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofVirtual().name("console-metrics").factory());

  /** One cluster's history and connections. Only one round at a time uses the client. */
  private static final class Sampled {
    final MetricsHistory history = new MetricsHistory();
    volatile MetricsClient client;

    void close() {
      if (client != null) {
        client.close();
      }
    }
  }

  MetricsSampler(Vertx vertx, ClusterSource source, Clock clock) {
    this.vertx = vertx;
    this.source = source;
    this.clock = clock;
  }

  void start() {
    timer.scheduleWithFixedDelay(
        this::round, FIRST_DELAY_MILLIS, MetricsHistory.INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Returns the graphs of an existing cluster, which is then sampled in preference to others. */
  MetricsHistory.Graphs graphs(ClusterRef cluster) {
    Instant now = clock.instant();
    viewed.put(cluster, now);
    Sampled found = sampled.get(cluster);
    return (found == null ? new MetricsHistory() : found.history).graphs(now);
  }

  /** Returns the prefixes whose quotas were full when the cluster was last sampled. */
  List<String> fullQuotas(ClusterRef cluster) {
    FullQuotas found = quotas.get(cluster);
    return found == null ? List.of() : found.prefixes();
  }

  private void round() {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Map<ClusterRef, KvorumCluster> chosen = choose();
      for (ClusterRef ref : List.copyOf(sampled.keySet())) {
        if (!chosen.containsKey(ref)) {
          sampled.remove(ref).close();
        }
      }
      chosen.forEach((ref, cluster) -> {
        Sampled target = sampled.computeIfAbsent(ref, absent -> new Sampled());
        threads.execute(() -> sample(cluster, target));
      });
      checkOthers(threads);
    } catch (RuntimeException e) {
      // An exception would end the schedule.
      LOG.log(Level.WARNING, "the console could not sample the metrics for its graphs", e);
    }
  }

  private void checkOthers(ExecutorService threads) {
    List<KvorumCluster> others =
        source.clusters().stream()
            .filter(cluster -> !sampled.containsKey(ClusterSource.ref(cluster)))
            .sorted(Comparator.comparing(cluster -> ClusterSource.ref(cluster).toString()))
            .toList();
    for (int i = 0; i < Math.min(OTHERS_PER_ROUND, others.size()); i++) {
      nextOther = (nextOther + 1) % others.size();
      KvorumCluster cluster = others.get(nextOther);
      threads.execute(() -> {
        Sampled once = new Sampled();
        sample(cluster, once);
        once.close();
      });
    }
  }

  private Map<ClusterRef, KvorumCluster> choose() {
    Map<ClusterRef, KvorumCluster> all = new HashMap<>();
    source.clusters().forEach(cluster -> all.put(ClusterSource.ref(cluster), cluster));
    quotas.keySet().retainAll(all.keySet());
    viewed.keySet().retainAll(all.keySet());
    Map<ClusterRef, Instant> views = Map.copyOf(viewed);
    return all.keySet().stream()
        .sorted(
            Comparator.comparing((ClusterRef ref) -> views.getOrDefault(ref, Instant.EPOCH))
                .reversed()
                .thenComparing(ClusterRef::toString))
        .limit(CLUSTERS_MAX)
        .collect(Collectors.toMap(ref -> ref, all::get));
  }

  private void sample(KvorumCluster cluster, Sampled target) {
    Instant at = clock.instant();
    Map<String, MemberMetrics> members = new HashMap<>();
    Map<String, String> texts = new HashMap<>();
    List<String> problems = new ArrayList<>();
    try {
      for (Map.Entry<String, Future<String>> member : fetch(cluster, target).entrySet()) {
        try {
          String text = member.getValue().toCompletionStage().toCompletableFuture().get();
          members.put(member.getKey(), MemberMetrics.parse(text));
          texts.put(member.getKey(), text);
        } catch (ExecutionException e) {
          problems.add(member.getKey() + ": " + e.getCause().getMessage());
        }
      }
      quotas.computeIfAbsent(ClusterSource.ref(cluster), _ -> new FullQuotas()).update(at, texts);
    } catch (InterruptedException closing) {
      return;
    } catch (RuntimeException e) {
      LOG.log(Level.FINE, "the console could not sample a cluster's metrics", e);
      problems.add("the credentials or the metrics cannot be read");
    }
    target.history.add(at, members, problems);
  }

  private Map<String, Future<String>> fetch(KvorumCluster cluster, Sampled target) {
    ClusterSource.ConnectionInfo info = source.connectionInfo(cluster);
    if (target.client == null || !target.client.uses(info.access().tls())) {
      target.close();
      target.client = new MetricsClient(vertx, info.access().tls());
    }
    Map<String, Future<String>> texts = new TreeMap<>();
    for (Endpoint member : info.members()) {
      texts.put(member.member(), target.client.fetch(member.clientUrl()));
    }
    return texts;
  }

  @Override
  public void close() {
    timer.shutdownNow();
    sampled.values().forEach(Sampled::close);
  }
}
