package io.kvorum.server.mirror;

import io.grpc.Channel;
import io.grpc.Status;
import io.kvorum.client.Address;
import io.kvorum.client.Backoff;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.Calls;
import io.kvorum.client.Cluster;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Failover;
import io.kvorum.client.Headers;
import io.kvorum.client.HistoryTracker;
import io.kvorum.client.TransportErrors;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.protocol.v1.StandbyStatusRequest;
import io.kvorum.server.standby.LiveV2Keys;
import io.kvorum.server.tls.ClientChannels;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * One of the two clusters: a connection to one of its members, and to the next one when that fails. Used by one thread. Every call must be idempotent: {@link Destination} guards its
 * transactions with the position, and a lease is granted under its id.
 */
final class Remote implements AutoCloseable {
  private static final int MESSAGE_BYTES_MAX = 512 << 20;
  private static final long CALL_SECONDS = 15;
  private static final long GIVE_UP_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final String name;
  private final Cluster cluster;
  private final Duration timeout;
  private final PrintStream err;
  private final Failover failover;
  private final Backoff backoff = new Backoff(new Random());
  private final HistoryTracker history = new HistoryTracker();
  private int turn;
  private long failingSince;
  private boolean responded;

  /** @param name "source" or "destination", as in the flags */
  Remote(String name, Cluster cluster, ConnectionLimits limits, PrintStream err) {
    this.name = name;
    this.cluster = cluster;
    this.timeout = limits.requestTimeout(Duration.ofSeconds(CALL_SECONDS));
    this.err = err;
    Failover.Connector connector =
        member -> limits.applyTo(ClientChannels.builder(member, cluster.tls()).maxInboundMessageSize(MESSAGE_BYTES_MAX).keepAliveTime(CALL_SECONDS, TimeUnit.SECONDS));
    this.failover = new Failover(connector, cluster.credentials(), timeout);
  }

  private Address member() {
    return cluster.members().get(turn % cluster.members().size());
  }

  /** Tracks all calls to this cluster. */
  HistoryTracker history() {
    return history;
  }

  /** Keys. */
  <T> T kv(Function<KVGrpc.KVBlockingStub, T> call) throws IOException, InterruptedException {
    return answered(on -> call.apply(KVGrpc.newBlockingStub(on).withDeadlineAfter(timeout)));
  }

  /** Leases. */
  <T> T lease(Function<LeaseGrpc.LeaseBlockingStub, T> call) throws IOException, InterruptedException {
    return answered(on -> call.apply(LeaseGrpc.newBlockingStub(on).withDeadlineAfter(timeout)));
  }

  /** Returns the id of the cluster whose standby this is, or 0. */
  long followedCluster() throws IOException, InterruptedException {
    try {
      var status = answered(on -> StandbyGrpc.newBlockingStub(on).withDeadlineAfter(timeout).status(StandbyStatusRequest.getDefaultInstance())).getStatus();
      return status.getState() == StandbyStatus.State.NONE || status.getState() == StandbyStatus.State.PROMOTED ? 0 : status.getSourceClusterId();
    } catch (RefusedException unknown) {
      // etcd and proxies lack the service, and it needs a role. The position key still reveals a standby that follows.
      return 0;
    }
  }

  void requireNoV2Keys() throws IOException, InterruptedException {
    String version;
    try {
      version = answered(on -> MaintenanceGrpc.newBlockingStub(on).withDeadlineAfter(timeout).status(StatusRequest.getDefaultInstance())).getVersion();
    } catch (RefusedException needsRoot) {
      version = "";
    }
    LiveV2Keys.requireNone(member(), cluster.tls(), version);
  }

  /** Streams; the caller tells {@link #failed} when one breaks. */
  BlockingWatch watch() throws IOException, InterruptedException {
    return attempt(on -> new BlockingWatch(WatchGrpc.newBlockingV2Stub(on), "the " + name + " ended the watch stream"));
  }

  LeaseGrpc.LeaseBlockingV2Stub leaseStreams() throws IOException, InterruptedException {
    return attempt(on -> LeaseGrpc.newBlockingV2Stub(on).withDeadlineAfter(timeout));
  }

  private <T> T answered(Function<Channel, T> call) throws IOException, InterruptedException {
    T answer = attempt(call);
    worked();
    return answer;
  }

  private <T> T attempt(Function<Channel, T> call) throws IOException, InterruptedException {
    return failover.call(Failover.Kind.IDEMPOTENT, member(), channel -> call.apply(Headers.withLeader(history.track(channel))), (_, refused) -> {
      failed(refused.getStatus());
      return member();
    });
  }

  /** Something came back. */
  void worked() {
    responded = true;
    failingSince = 0;
    backoff.reset();
  }

  /**
   * Something failed: waits a little and turns to the next member, unless that cannot help or nothing has worked for five minutes.
   *
   * @throws IOException with the reason
   */
  void failed(Status status) throws IOException, InterruptedException {
    Calls.throwIfInterrupted();
    long now = System.nanoTime();
    failingSince = failingSince == 0 ? now : failingSince;
    String reason = responded ? Calls.reason(status) : TransportErrors.ofFirstCall(status, member(), "--" + name + "-");
    if (!Calls.isTemporary(status) || now - failingSince > GIVE_UP_NANOS) {
      throw new RefusedException(name + ": " + reason, status);
    }
    err.println("mirror: " + name + ": " + reason + "; trying again");
    failover.disconnect(member());
    turn++;
    Thread.sleep(backoff.nextMillis());
  }

  /** A cluster gave an answer that trying again does not change. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient Status status;

    RefusedException(String message, Status status) {
      super(message);
      this.status = status;
    }

    /** Whether the answer was this one of etcd's. */
    boolean is(EtcdError error) {
      return error.is(status);
    }
  }

  @Override
  public void close() {
    failover.close();
  }
}
