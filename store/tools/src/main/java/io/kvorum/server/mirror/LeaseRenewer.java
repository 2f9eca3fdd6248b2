package io.kvorum.server.mirror;

import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.server.standby.RemoteCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps every lease of a cluster alive, on a thread and a connection of its own, so that neither a
 * slow mirror nor a lost source lets one expire.
 */
final class LeaseRenewer implements AutoCloseable {
  private static final Duration ROUND_TIME = Duration.ofMillis(200);
  private static final int RENEWALS_IN_A_TTL = 4;
  private static final Duration CALL_TIME = Duration.ofSeconds(2);

  private final MirrorSide cluster;

  /** When each lease is due, in monotonic nanoseconds. */
  private final Map<Long, Long> due = new ConcurrentHashMap<>();

  private final Thread thread =
      Thread.ofPlatform().daemon().name("lease-renewer").unstarted(this::run);

  LeaseRenewer(MirrorSide cluster) {
    this.cluster = cluster;
  }

  /** Has no effect if it runs already. */
  void start() {
    if (thread.getState() == Thread.State.NEW) {
      thread.start();
    }
  }

  void add(long id) {
    due.put(id, System.nanoTime());
  }

  private void run() {
    try {
      for (int turn = 0; ; turn++) {
        try (RemoteCluster remote = cluster.open(turn)) {
          remote.header();
          remote.leaseIds().forEach(id -> due.putIfAbsent(id, System.nanoTime()));
          while (true) {
            renewDue(remote);
            Thread.sleep(ROUND_TIME);
          }
        } catch (IOException | StatusRuntimeException failed) {
          // The mirror reports a cluster that fails, and notices a lease that has expired
          // meanwhile.
          Thread.sleep(ROUND_TIME);
        }
      }
    } catch (InterruptedException stopped) {
      due.clear();
    }
  }

  private void renewDue(RemoteCluster remote) {
    long now = System.nanoTime();
    List<Long> ids =
        due.entrySet().stream()
            .filter(lease -> now - lease.getValue() >= 0)
            .map(Map.Entry::getKey)
            .toList();
    for (List<Long> some : RemoteCluster.batches(ids)) {
      for (LeaseKeepAliveResponse lease : remote.renew(some, CALL_TIME)) {
        if (lease.getTTL() > 0) {
          due.put(
              lease.getID(), now + TimeUnit.SECONDS.toNanos(lease.getTTL()) / RENEWALS_IN_A_TTL);
        } else {
          // A lease that was granted again since this round began keeps its new entry.
          due.computeIfPresent(lease.getID(), (id, was) -> was - now > 0 ? was : null);
        }
      }
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
