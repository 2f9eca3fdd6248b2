package io.kvorum.operator.console;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.github.benmanes.caffeine.cache.RemovalCause;
import com.github.benmanes.caffeine.cache.Scheduler;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.GrpcKeys;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Caches connections to the clusters that are being viewed, and their members' latest responses.
 * All viewers of a cluster share one poll, and a cluster without viewers is not polled.
 * Thread-safe.
 */
final class StoreConnections implements AutoCloseable {
  /** Connections that are unused for this long are closed. */
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

  /** An older state is still returned while a new one is fetched in the background. */
  private static final Duration REFRESH_AFTER = Duration.ofMillis(1_500);

  /** An older state is never returned. */
  private static final Duration EXPIRE_AFTER = Duration.ofSeconds(10);

  private static final int CLUSTERS_MAX = 128;

  private final ClusterSource source;
  private final Clock clock;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final LoadingCache<ClusterRef, Connection> connections;
  private final LoadingCache<ClusterRef, StoreState> states;

  StoreConnections(ClusterSource source, Clock clock) {
    this.source = source;
    this.clock = clock;
    this.connections =
        Caffeine.newBuilder()
            .executor(threads)
            .scheduler(Scheduler.systemScheduler())
            .expireAfterAccess(IDLE_TIMEOUT)
            .maximumSize(CLUSTERS_MAX)
            .removalListener(
                (ClusterRef ref, Connection connection, RemovalCause cause) -> connection.close())
            .build(ref -> new Connection());
    this.states =
        Caffeine.newBuilder()
            .executor(threads)
            .refreshAfterWrite(REFRESH_AFTER)
            .expireAfterWrite(EXPIRE_AFTER)
            .maximumSize(CLUSTERS_MAX)
            .build(this::observe);
  }

  /** The connections to one cluster. */
  private final class Connection implements AutoCloseable {
    private volatile StoreAccess access = StoreAccess.PLAIN;
    private final GrpcStoreAdmin store = new GrpcStoreAdmin(() -> access, clock);
    private final GrpcKeys keys = new GrpcKeys(store);

    /** Returns the current endpoints, and updates the credentials. */
    private List<Endpoint> members(KvorumCluster cluster) {
      ClusterSource.ConnectionInfo info = source.connectionInfo(cluster);
      access = info.access();
      return info.members();
    }

    @Override
    public void close() {
      store.close();
    }
  }

  /** Returns the members' recent state. Blocks if none is cached. */
  StoreState state(ClusterRef cluster) {
    return states.get(cluster);
  }

  private StoreState observe(ClusterRef ref) {
    Connection connection = connections.get(ref);
    return source
        .cluster(ref)
        .map(connection::members)
        .map(connection.store::observe)
        .orElse(StoreState.UNKNOWN);
  }

  /** Returns the cluster's key reader, and resets the idle timeout of its connections. */
  GrpcKeys keys(ClusterRef cluster) {
    return connections.get(cluster).keys;
  }

  /** Returns the endpoints in order of preference: the leader first, unreachable members last. */
  List<Endpoint> members(KvorumCluster cluster) {
    ClusterRef ref = ClusterSource.ref(cluster);
    Map<String, Integer> order = new HashMap<>();
    for (MemberAnswer answer : state(ref).answers()) {
      order.put(answer.member(), answer.memberId() == answer.leaderId() ? 0 : 1);
    }
    return connections.get(ref).members(cluster).stream()
        .sorted(Comparator.comparing(member -> order.getOrDefault(member.member(), 2)))
        .toList();
  }

  @Override
  public void close() {
    connections.asMap().values().forEach(Connection::close);
    threads.shutdownNow();
  }
}
