package io.kvorum.server.runtime;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.server.cluster.ClusterFlags;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.front.HttpRoutes;
import io.kvorum.server.logging.Log;
import io.kvorum.server.peer.EtcdProbe;
import io.kvorum.server.runtime.directory.StartException;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * Keeps a cluster from splitting into an etcd part and a Kvorum part. The two derive the same
 * cluster and member ids from the same flags, but cannot replicate to each other, so each part
 * would elect its own leader over different data.
 *
 * <ol>
 *   <li>A founder that has never had a leader asks its peers what they are before it takes part,
 *       and every second after that. If one is etcd, it refuses to start, or stops. So does a
 *       member that was converted from etcd, until it has announced itself.
 *   <li>A member that has had a leader belongs to a Kvorum majority, which one stray etcd must not
 *       stop. When etcd calls it, it logs the peer URLs at which etcd runs.
 *   <li>etcd gets the member list, so that it refuses to found a cluster with the id of a member
 *       that has started. Its Raft requests get an error.
 * </ol>
 */
final class EtcdPeerGuard {
  private static final Log LOG = Log.of(EtcdPeerGuard.class);
  private static final String EVENT = "members of etcd and Kvorum cannot form one cluster";
  private static final long CHECK_MILLIS = 1_000;
  private static final long LOG_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** etcd retries after this status. After 403 or 410 it would consider itself removed. */
  private static final int PRECONDITION_FAILED = 412;

  private final EtcdProbe probe;
  private final Members members;
  private final long self;
  private final BooleanSupplier founding;
  private final LongPredicate connected;
  private final AtomicBoolean calledByEtcd = new AtomicBoolean();
  private final AtomicBoolean probing = new AtomicBoolean();
  private volatile long quietUntilNanos = System.nanoTime();

  /**
   * Creates the checks of one member.
   *
   * @param founding whether this member is a founder that has never had a leader
   * @param connected whether a member is connected, and therefore Kvorum
   */
  EtcdPeerGuard(
      EtcdProbe probe,
      Members members,
      long self,
      BooleanSupplier founding,
      LongPredicate connected) {
    this.probe = probe;
    this.members = members;
    this.self = self;
    this.founding = founding;
    this.connected = connected;
  }

  /** Refuses a member without data if another member of {@code --initial-cluster} is etcd. */
  static void requireNone(EtcdProbe probe, ClusterFlags flags) throws StartException {
    requireNone(probe, flags.otherPeerUrls());
  }

  /**
   * Refuses to start a founder that has never had a leader, for example after an import, if one of
   * its peers is etcd.
   */
  void requireNone() throws StartException {
    if (founding.getAsBoolean()) {
      requireNone(probe, unconnectedUrls());
    }
  }

  static void requireNone(EtcdProbe probe, List<String> urls) throws StartException {
    List<String> etcd = probe.findEtcd(urls).join();
    if (!etcd.isEmpty()) {
      throw refusal(etcd);
    }
  }

  private static StartException refusal(List<String> etcdUrls) {
    return new StartException(
        EVENT,
        "etcd runs at "
            + String.join(", ", etcdUrls)
            + ". Kvorum cannot replicate with etcd, so this member would found a second cluster"
            + " without the writes of the first. Move all members together: stop every etcd"
            + " member, and then start Kvorum on the data directory of each (docs/migration.md)");
  }

  /** Keeps checking for etcd peers that start later. {@code stop} shuts this member down. */
  void watch(Duties duties, Consumer<Throwable> stop) {
    duties.every("etcd-peers", CHECK_MILLIS, () -> check(stop));
  }

  private void check(Consumer<Throwable> stop) {
    boolean called = calledByEtcd.getAndSet(false) && System.nanoTime() - quietUntilNanos >= 0;
    if ((called || founding.getAsBoolean()) && probing.compareAndSet(false, true)) {
      var _ =
          probe
              .findEtcd(unconnectedUrls())
              .thenAccept(etcd -> {
                found(etcd, stop);
                probing.set(false);
              });
    }
  }

  private void found(List<String> etcdUrls, Consumer<Throwable> stop) {
    if (etcdUrls.isEmpty()) {
      return;
    }
    if (founding.getAsBoolean()) {
      stop.accept(refusal(etcdUrls));
      return;
    }
    quietUntilNanos = System.nanoTime() + LOG_AGAIN_NANOS;
    LOG.error(
        EVENT,
        "error",
        "etcd runs at "
            + String.join(", ", etcdUrls)
            + ", where a member of this Kvorum cluster should run. The two share no data. Stop"
            + " etcd there and keep its data directory until you know that this cluster has all"
            + " its writes; then replace that member with Kvorum");
  }

  private List<String> unconnectedUrls() {
    return members.view().members().values().stream()
        .filter(member -> member.id() != self && !connected.test(member.id()))
        .flatMap(member -> member.peerUrls().stream())
        .toList();
  }

  /** Adds the paths that etcd requests on the peer port. */
  HttpRoutes route(HttpRoutes routes) {
    return routes
        .get("/members", request -> memberList())
        .route("/raft", (request, responder) -> responder.respond(refuseRaft()))
        .route("/raft/", (request, responder) -> responder.respond(refuseRaft()));
  }

  private HttpResponse refuseRaft() {
    calledByEtcd.set(true);
    return HttpResponse.error(PRECONDITION_FAILED, "this peer is Kvorum, and " + EVENT);
  }

  /** Returns the members in etcd's JSON format, which omits false and empty attributes. */
  private HttpResponse memberList() {
    var view = members.view();
    JsonArray list = new JsonArray();
    for (var member : view.members().values()) {
      JsonObject json = new JsonObject();
      json.addProperty("id", new BigInteger(Long.toUnsignedString(member.id())));
      json.add("peerURLs", array(member.peerUrls()));
      if (member.learner()) {
        json.addProperty("isLearner", true);
      }
      if (!member.name().isEmpty()) {
        json.addProperty("name", member.name());
      }
      if (!member.clientUrls().isEmpty()) {
        json.add("clientURLs", array(member.clientUrls()));
      }
      list.add(json);
    }
    return HttpResponse.ok("application/json", list + "\n")
        .with(Map.of("X-Etcd-Cluster-ID", MemberIds.hex(view.clusterId())));
  }

  private static JsonArray array(List<String> texts) {
    JsonArray array = new JsonArray();
    texts.forEach(array::add);
    return array;
  }
}
