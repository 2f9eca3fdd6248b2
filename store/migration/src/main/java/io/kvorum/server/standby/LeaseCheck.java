package io.kvorum.server.standby;

import io.kvorum.client.Calls;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lease.Lessor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Finds clients that still renew leases at the source. A renewal makes no revision, but after a
 * promotion such a lease would expire here while its client still holds its lock there.
 *
 * <p>A lease is cleared once its last renewal came through this standby, or it has ended. Unless it
 * belongs to a lock or an election, it is also cleared after more than half of its TTL without a
 * renewal, because clients renew after a third or a half. The check covers the leases of locks and
 * elections, and all others with keys and a TTL of up to {@value #SESSION_TTL_SECONDS_MAX} seconds.
 * Longer ones mostly expire keys, and are never renewed.
 */
final class LeaseCheck {
  private static final long SESSION_TTL_SECONDS_MAX = 60;

  /** The clocks of the two clusters may run at slightly different rates. */
  private static final double CLOCK_SLACK_SECONDS = 0.2;

  private final RemoteCluster source;
  private final LeaseService standby;

  /**
   * For each lease that is not cleared, the latest time at which it expires unless it is renewed,
   * in seconds since {@link #origin}.
   */
  private final Map<Long, Double> expiries = new HashMap<>();

  private final Set<Long> locks = new HashSet<>();
  private final long origin = System.nanoTime();

  LeaseCheck(Lessor lessor, RemoteCluster source, LeaseService standby) {
    this.source = source;
    this.standby = standby;
    lessor
        .ttls()
        .forEach((id, ttl) -> {
          // The key of a lock or an election ends with its lease's id.
          if (keys(lessor, id).anyMatch(key -> key.endsWith("/" + Long.toString(id, 16)))) {
            locks.add(id);
          }
          if (locks.contains(id)
              || (ttl <= SESSION_TTL_SECONDS_MAX
                  && !keys(lessor, id).allMatch(LeaseCheck::isOfApiServer))) {
            expiries.put(id, Double.POSITIVE_INFINITY);
          }
        });
  }

  private static Stream<String> keys(Lessor lessor, long id) {
    return lessor.keysOf(id).stream().map(key -> new String(key, StandardCharsets.ISO_8859_1));
  }

  /**
   * kube-apiserver replaces its leases instead of renewing them, and a wait would cost its
   * controllers their leadership.
   */
  private static boolean isOfApiServer(String key) {
    return key.contains("/masterleases/") || key.contains("/peerserverleases/");
  }

  /**
   * Asks about each open lease once, and returns those that are still not cleared.
   *
   * @throws IOException if a lease was renewed at the source directly
   */
  Set<Long> poll() throws IOException {
    for (List<Long> some : RemoteCluster.batches(expiries.keySet())) {
      double asked = seconds();
      List<LeaseTimeToLiveResponse> theirs = source.timesToLive(some);
      double answered = seconds();
      // The leader notes a renewal before it forwards it, so it is asked second.
      List<LeaseTimeToLiveResponse> ours =
          theirs.stream().map(this::askStandby).toList().stream().map(Calls::join).toList();
      double slack = 1 + seconds() - asked;
      Map<Long, Double> open = new HashMap<>();
      for (int i = 0; i < theirs.size(); i++) {
        LeaseTimeToLiveResponse lease = theirs.get(i);
        long forwardedTtl = ours.get(i).getTTL();
        boolean moved =
            forwardedTtl < ours.get(i).getGrantedTTL() && lease.getTTL() <= forwardedTtl + slack;
        // The remaining time is rounded down, and a client may be a second late.
        boolean abandoned =
            !locks.contains(lease.getID()) && lease.getTTL() + 2 <= lease.getGrantedTTL() / 2.0;
        double expiry = expiries.get(lease.getID());
        if (!moved && lease.getTTL() > 0 && asked + lease.getTTL() > expiry + CLOCK_SLACK_SECONDS) {
          throw new IOException(
              "lease %016x is still renewed at the source, so its client would keep its locks there; move that client to the standby, or try again if the source has just elected a leader"
                  .formatted(lease.getID()));
        }
        if (!moved && !abandoned) {
          open.put(lease.getID(), Math.min(expiry, answered + lease.getTTL() + 1));
        }
      }
      some.forEach(expiries::remove);
      expiries.putAll(open);
    }
    return expiries.keySet();
  }

  private CompletableFuture<LeaseTimeToLiveResponse> askStandby(LeaseTimeToLiveResponse lease) {
    LeaseTimeToLiveRequest request =
        LeaseTimeToLiveRequest.newBuilder().setID(lease.getID()).build();
    return LocalCluster.start(response -> standby.timeToLive(request, response));
  }

  private double seconds() {
    return (System.nanoTime() - origin) / 1e9;
  }
}
