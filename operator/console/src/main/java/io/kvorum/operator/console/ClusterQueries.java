package io.kvorum.operator.console;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.util.List;

/** Answers queries about clusters with what the caller is allowed to see. Thread-safe. */
final class ClusterQueries {
  /** Viewers with the same permissions share one rendered response for this long. */
  private static final Duration CACHE_TTL = Duration.ofMillis(900);

  private static final int CACHE_SIZE = 256;

  private final Authorizer authorizer;
  private final ClusterSource source;
  private final StoreConnections connections;
  private final MetricsSampler sampler;
  private final boolean actions;
  private final Clock clock;
  private final Cache<CacheKey, String> responses =
      Caffeine.newBuilder().expireAfterWrite(CACHE_TTL).maximumSize(CACHE_SIZE).build();

  /** A cluster and the permissions that select the parts of its response. */
  private record CacheKey(ClusterRef cluster, Responses.Permissions may, boolean schedules) {}

  /**
   * Creates the queries.
   *
   * @param actions whether this console allows any changes
   */
  ClusterQueries(
      Authorizer authorizer,
      ClusterSource source,
      StoreConnections connections,
      MetricsSampler sampler,
      boolean actions,
      Clock clock) {
    this.authorizer = authorizer;
    this.source = source;
    this.connections = connections;
    this.sampler = sampler;
    this.actions = actions;
    this.clock = clock;
  }

  /** Returns the JSON list of the clusters that the caller may view. */
  String clusters(Caller caller) {
    List<Responses.Summary> visible =
        source.clusters().stream()
            .filter(cluster ->
                authorizer.may(caller, ConsolePermission.VIEW, ClusterSource.ref(cluster)))
            .map(cluster ->
                ClusterView.withFullQuotas(
                    ClusterView.summary(cluster), sampler.fullQuotas(ClusterSource.ref(cluster))))
            .sorted(Responses.Summary.ORDER)
            .toList();
    return Json.text(new Responses.Clusters(visible));
  }

  /**
   * Returns the JSON details of one cluster.
   *
   * @throws ConsoleException if it does not exist or the caller may not view it
   */
  String cluster(Caller caller, ClusterRef ref) {
    find(caller, ConsolePermission.VIEW, ref);
    Responses.Permissions may =
        new Responses.Permissions(
            authorizer.may(caller, ConsolePermission.EVENTS, ref),
            authorizer.may(caller, ConsolePermission.BACKUPS, ref),
            authorizer.may(caller, ConsolePermission.KEYS, ref),
            actions && authorizer.may(caller, ConsolePermission.OPERATE, ref),
            actions && authorizer.may(caller, ConsolePermission.BACK_UP, ref));
    CacheKey key = new CacheKey(ref, may, authorizer.may(caller, ConsolePermission.SCHEDULES, ref));
    return responses.get(key, this::text);
  }

  private String text(CacheKey key) {
    ClusterRef ref = key.cluster();
    KvorumCluster cluster = source.cluster(ref).orElseThrow(() -> notFound(ref));
    return Json.text(
        ClusterView.of(
            new ClusterView.Inputs(
                cluster,
                connections.state(ref),
                sampler.fullQuotas(ref),
                key.may().backups() ? source.backups(ref) : List.of(),
                key.schedules() ? source.schedules(ref) : List.of(),
                key.may().events() ? source.events(ref) : List.of(),
                key.may(),
                clock.instant())));
  }

  /**
   * Checks the permission before the lookup, so that others cannot learn whether a cluster exists.
   *
   * @throws ConsoleException if the permission is missing or the cluster does not exist
   */
  KvorumCluster find(Caller caller, ConsolePermission permission, ClusterRef ref) {
    if (!authorizer.may(caller, permission, ref)) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_FORBIDDEN,
          caller.name() + " may not " + permission.text() + ": " + ref);
    }
    return source.cluster(ref).orElseThrow(() -> notFound(ref));
  }

  private static ConsoleException notFound(ClusterRef ref) {
    return new ConsoleException(
        HttpURLConnection.HTTP_NOT_FOUND, "there is no KvorumCluster " + ref);
  }
}
