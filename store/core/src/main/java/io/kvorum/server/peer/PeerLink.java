package io.kvorum.server.peer;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.Calls;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.protocol.internal.ProbeRequest;
import io.kvorum.protocol.internal.ProbeResponse;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.raft.Message;
import io.kvorum.server.base.Completion;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.logging.Log;
import io.kvorum.server.peer.PeerConnection.State;
import io.kvorum.server.peer.PeerConnection.Stream;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The way to one other member: a control and a bulk {@link PeerConnection}, each with one ordered stream of messages.
 * Everything but {@link #offer} and the getters runs on the
 * transport's one thread.
 *
 * <p>A broken stream is opened again at once; a member that cannot be reached is tried every 50 to 200 ms, one that refuses us every second. With
 * several URLs, each try takes the next. Each step of a try has a bound of its own ({@link HandshakeTimeouts}, and here the stream's), and a member that calls us while we
 * try is tried anew at once: what has gone out before it listened may have ended at a proxy that keeps quiet. If that member still cannot be reached a second
 * later, its messages go over the stream that it has opened ({@link ReturnPath}) until ours is up.
 *
 * <p>All that concerns the control connection. While it is up, a bulk connection carries the {@linkplain Outbox#isBulk entries}, so that heartbeats
 * and calls never wait behind them. They share the control connection if the bulk connection does not come about in time.
 */
final class PeerLink implements PeerConnection.Listener {
  private static final Log LOG = Log.of(PeerLink.class);
  private static final long RETRY_MILLIS_MIN = 50;
  private static final long RETRY_MILLIS_MAX = 200;
  private static final long REFUSED_MILLIS = 1_000;
  /** How long the other side has to accept the stream of a connection that it has answered on; doubles with each silence. */
  private static final long ACCEPT_MILLIS_MIN = 2_000;
  private static final long ACCEPT_MILLIS_MAX = 8_000;
  private static final long RETURN_PATH_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);
  /** How long a member that has never been reached may take to start before that is a warning. */
  private static final long START_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long BULK_WAIT_MILLIS = 2_000;
  private static final Status SILENT = Status.UNAVAILABLE.withDescription("the connection is silent although new ones work; a firewall or proxy may have dropped it");
  private static final int COMPLAINTS_MAX = 16;
  private static final long PROBE_MILLIS = 5_000;
  private static final int BATCH_MESSAGES = 256;
  private static final long BATCH_BYTES = 1 << 20;

  private final long id;
  private final PeerIdentity self;
  private final PeerChannels channels;
  private final ScheduledExecutorService loop;
  private final PeerEvents events;
  private final MessageGuard guard;
  private final PeerMeter meter;
  private final PeerMeter.Peer counts;
  private final Outbox outbox = new Outbox(System::nanoTime);
  private final long createdNanos = System.nanoTime();
  private final SilenceWatch silence;
  private final SilenceWatch bulkSilence;
  private final PeerConnection control;
  private final PeerConnection bulk;

  private List<PeerUrls.Endpoint> endpoints = List.of();
  private int dialled;
  /** Whether bulk messages stay off the control connection. */
  private volatile boolean separate;
  private Future<?> retry;
  private long retryMillis = RETRY_MILLIS_MIN;
  private long acceptMillis = ACCEPT_MILLIS_MIN;
  /** When the connection was first seen to be ready, {@link System#nanoTime}; 0 for not yet. */
  private long readyNanos;
  /** Why connections of this channel do not come about, the newest reason; nothing before there is an address to connect to. */
  private AtomicReference<String> failure = new AtomicReference<>();
  /** What has been logged since the stream was last up: each cause once. */
  private final Set<String> complaints = new HashSet<>();
  private boolean closed;
  /** Only of a stream that was opened while ours was down: an older one may have broken unnoticed together with ours. Null for none. */
  private ReturnPath returnPath;
  private long returnPathSinceNanos;
  /** Since when messages get through, {@link System#nanoTime}; written before the {@code route} that makes it meaningful. */
  private volatile long upSinceNanos;
  private volatile Route route = Route.NONE;

  /** Where messages go, apart from those for the bulk connection. */
  private enum Route { NONE, RETURN_PATH, CONTROL }

  /** What a link has to tell. Called on the transport's thread. */
  interface PeerEvents {
    /** Messages were dropped; called by any thread. */
    void unreachable(long member);

    /** A stream that was up has ended, not by us. */
    void disconnected(long member);

    /** Whether proposals still belong to this member: it is the leader as far as is known. */
    boolean isLeader(long member);

    /** A proposal that was forwarded to a member that leads no more, and never sent. */
    void returned(Message proposal);

    /** Messages that came on the response side of our stream. */
    void received(long member, RaftMessages batch);

    /** The other side says that this member was removed. */
    void removed();
  }

  PeerLink(long id, PeerIdentity self, PeerChannels channels, ScheduledExecutorService loop, PeerEvents events, MessageGuard guard, PeerMeter meter, long electionMillis) {
    this.silence = new SilenceWatch(loop, electionMillis, this::probeAnew);
    // This connection fills the link and so loses packets, and replacing it wastes the data in flight.
    this.bulkSilence = new SilenceWatch(loop, 2 * electionMillis, this::probeAnew);
    this.control = new PeerConnection(false, channels, silence, this::post, this);
    this.bulk = new PeerConnection(true, channels, bulkSilence, this::post, this);
    this.guard = guard;
    this.meter = meter;
    this.counts = meter.of(id);
    this.counts.known = true;
    this.id = id;
    this.self = self;
    this.channels = channels;
    this.loop = loop;
    this.events = events;
  }

  /** Takes a message for sending, or drops it and reports; any thread. */
  void offer(Message message) {
    switch (outbox.add(message)) {
      case SCHEDULE -> post(this::drain);
      case QUEUED -> {
        // A drain is on its way, or comes with the connection.
      }
      case DROPPED -> {
        counts.sentFailures.increment();
        if (message.type() == Message.Type.HEARTBEAT) {
          meter.heartbeatFailed();
        }
        events.unreachable(id);
      }
    }
  }

  /** For how many milliseconds messages have been getting through, -1 when they are not; any thread. */
  long connectedMillis() {
    return route != Route.NONE ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - upSinceNanos) : -1;
  }

  /** Any thread. */
  boolean usesReturnPath() {
    return route == Route.RETURN_PATH;
  }

  /** For single calls; null before the first dial. Any thread. */
  Channel channel() {
    Channel open = control.channel();
    return open == null ? null : ClientInterceptors.intercept(open, silence);
  }

  /** As {@link #channel}, for a call that transfers much data. */
  Channel bulkChannel() {
    Channel open = bulk.channel();
    return open == null || !separate ? channel() : ClientInterceptors.intercept(open, bulkSilence);
  }

  /** Where the member is reached at present, for a connection of one's own. */
  PeerUrls.Endpoint endpoint() {
    return endpoints.isEmpty() ? null : endpoints.get(Math.floorMod(dialled, endpoints.size()));
  }

  /** Sets where the member is; dials anew if the present address is no longer among the URLs. */
  void update(List<PeerUrls.Endpoint> newEndpoints) {
    if (closed || newEndpoints.equals(endpoints)) {
      return;
    }
    PeerUrls.Endpoint current = endpoint();
    endpoints = newEndpoints;
    if (control.state() != State.CLOSED && newEndpoints.contains(current)) {
      dialled = newEndpoints.indexOf(current);
      return;
    }
    dialled = 0;
    hangUp("the peer URLs changed");
    connect();
  }

  private void connect() {
    PeerUrls.Endpoint target = endpoint();
    if (closed || target == null) {
      return;
    }
    if (control.stream() == null) {
      try {
        failure = control.state() == State.CLOSED ? new AtomicReference<>() : failure;
        control.open(target, self.headers(id), failure::set);
      } catch (IllegalArgumentException e) {
        complain("cannot dial remote peer", e.getMessage());
        retryIn(REFUSED_MILLIS);
        return;
      }
    }
    retryIn(retryMillis);
  }

  private void retryIn(long millis) {
    if (retry != null) {
      retry.cancel(false);
    }
    retry = loop.schedule(this::retry, millis, TimeUnit.MILLISECONDS);
  }

  /** Until the stream is up: gRPC's own back-off grows to minutes, ours must find a restarted member at once. */
  private void retry() {
    if (closed || route == Route.CONTROL) {
      return;
    }
    chooseReturnPath();
    if (!events.isLeader(id)) {
      outbox.takeProposals().forEach(events::returned);
    }
    retryMillis = Math.min(RETRY_MILLIS_MAX, retryMillis * 2);
    switch (control.state() == State.CLOSED ? ConnectivityState.IDLE : control.channel().getState(true)) {
      case TRANSIENT_FAILURE -> unreachable(Objects.requireNonNullElse(failure.get(), "cannot resolve host name " + endpoint().plainHost()));
      case READY -> awaitStream();
      case IDLE, CONNECTING, SHUTDOWN -> readyNanos = 0;
    }
    connect();
  }

  private void chooseReturnPath() {
    if (returnPath == null) {
      return;
    }
    if (!returnPath.isOpen()) {
      dropReturnPath();
    } else if (route == Route.NONE && System.nanoTime() - returnPathSinceNanos >= RETURN_PATH_AFTER_NANOS) {
      complain("cannot connect to remote peer; sending messages over its own connection", "check the peer URL and any proxy in front of it: forwarded requests need a connection to it");
      upSinceNanos = System.nanoTime();
      route = Route.RETURN_PATH;
      returnPath.onReady(() -> post(this::drain));
      outbox.connected();
      drain();
    }
  }

  private void dropReturnPath() {
    if (route == Route.RETURN_PATH && outbox.disconnected()) {
      events.unreachable(id);
    }
    route = Route.NONE;
    returnPath = null;
  }

  private void unreachable(String why) {
    counts.sentFailures.increment();
    // The members of a cluster do not start at the same time, and a learner starts only after it was added.
    boolean starting = upSinceNanos == 0 && why.contains("Connection refused") && System.nanoTime() - createdNanos < START_NANOS;
    if (!starting) {
      complain("prober detected unhealthy status; remote peer cannot be reached", why);
    }
    readyNanos = 0;
    if (endpoints.size() > 1) {
      hangUp("trying the next peer URL");
      dialled++;
    } else {
      control.channel().resetConnectBackoff();
    }
  }

  /** The other side speaks HTTP/2, which a proxy may do for a member that is down. */
  private void awaitStream() {
    long now = System.nanoTime();
    if (control.state() == State.IDLE) {
      // Refused, and about to be asked for again.
      readyNanos = 0;
    } else if (readyNanos == 0) {
      readyNanos = now;
    } else if (now - readyNanos > TimeUnit.MILLISECONDS.toNanos(acceptMillis)) {
      complain("prober detected unhealthy status; remote peer cannot be reached", "connected, but the member did not accept the message stream in time; a proxy may have answered for a member that is down");
      acceptMillis = Math.min(ACCEPT_MILLIS_MAX, 2 * acceptMillis);
      hangUp("the stream was not accepted");
      dialled++;
    }
  }

  /** The member has opened its stream to us, so it listens: a connection that it has not answered on yet is given up for a new one. */
  void heard(ReturnPath path) {
    if (closed || route == Route.CONTROL) {
      return;
    }
    dropReturnPath();
    returnPath = path;
    returnPathSinceNanos = System.nanoTime();
    if (control.state() == State.CLOSED || control.channel().getState(false) != ConnectivityState.READY) {
      hangUp("the member has connected from its side");
    }
    retryMillis = RETRY_MILLIS_MIN;
    connect();
  }

  /** Logs each cause once until the stream has been up again. */
  private void complain(String event, String error) {
    if (complaints.size() < COMPLAINTS_MAX && complaints.add(error)) {
      LOG.warn(event, "remote-peer-id", MemberIds.hex(id), "remote-peer-urls", endpoints, "error", error);
    }
  }

  @Override
  public void drain() {
    outbox.draining();
    switch (route) {
      case RETURN_PATH -> drain(_ -> true, returnPath::isReady, returnPath::send);
      case CONTROL -> drain(message -> !separate || !Outbox.isBulk(message), control::isReady, control::send);
      case NONE -> {}
    }
    drain(Outbox::isBulk, bulk::isReady, bulk::send);
  }

  private void drain(Predicate<Message> wanted, BooleanSupplier ready, Consumer<RaftMessages> send) {
    while (outbox.size() > 0 && ready.getAsBoolean()) {
      List<Message> batch = outbox.take(BATCH_MESSAGES, BATCH_BYTES, wanted);
      if (batch.isEmpty()) {
        return;
      }
      RaftMessages.Builder out = RaftMessages.newBuilder();
      batch.forEach(m -> out.addMessages(MessageCodec.encode(m)));
      guard.annotate(id, out);
      RaftMessages messages = out.build();
      counts.sentBytes.add(messages.getSerializedSize());
      send.accept(messages);
    }
  }

  @Override
  public void received(RaftMessages batch) {
    events.received(id, batch);
  }

  @Override
  public void accepted(PeerConnection connection) {
    separate = true;
    if (connection == bulk) {
      drain();
      return;
    }
    Stream which = control.stream();
    upSinceNanos = route == Route.RETURN_PATH ? upSinceNanos : System.nanoTime();
    route = Route.CONTROL;
    returnPath = null;
    counts.active = true;
    outbox.connected();
    complaints.clear();
    retryMillis = RETRY_MILLIS_MIN;
    acceptMillis = ACCEPT_MILLIS_MIN;
    LOG.info("established TCP streaming connection with remote peer", "local-member-id", MemberIds.hex(self.memberId()), "remote-peer-id", MemberIds.hex(id));
    drain();
    probe(which);
    silence.watch(which, this::dropped);
    connectBulk(which);
  }

  /** The member is alive, so this is no reason for an election. The calls on the connection fail, and their callers repeat them. */
  private void dropped() {
    LOG.warn("lost TCP streaming connection with remote peer", "remote-peer-id", MemberIds.hex(id), "error", SILENT.getDescription());
    hangUp("the connection is silent");
    events.unreachable(id);
    connect();
  }

  private void connectBulk(Stream controlStream) {
    if (controlStream.hasEnded()) {
      return;
    }
    bulk.open(endpoint(), self.headers(id), _ -> {});
    Stream opened = bulk.stream();
    bulkSilence.watch(opened, () -> bulkEnded(bulk.state() == State.UP, SILENT));
    loop.schedule(() -> stopWaitingForBulk(opened.isOpening()), BULK_WAIT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void stopWaitingForBulk(boolean neverAccepted) {
    if (neverAccepted) {
      complain("entries share one connection with heartbeats", "the peer has not accepted a second connection; check that it runs, and any proxy in front of it");
      separate = false;
      drain();
    }
  }

  private void bulkEnded(boolean wasUp, Status status) {
    Stream controlStream = control.stream();
    loop.schedule(() -> connectBulk(controlStream), wasUp ? RETRY_MILLIS_MIN : REFUSED_MILLIS, TimeUnit.MILLISECONDS);
    if (wasUp) {
      LOG.info("lost the bulk connection with remote peer", "remote-peer-id", MemberIds.hex(id), "error", Calls.reason(status));
      counts.sentFailures.increment();
      // The member would reject the entries that follow those that were lost.
      outbox.take(Outbox.MESSAGES_MAX, Long.MAX_VALUE, message -> message.type() == Message.Type.APPEND);
      events.unreachable(id);
    }
    stopWaitingForBulk(!wasUp);
    bulk.close();
  }

  /** Probes the member over a connection of its own. */
  private CompletableFuture<?> probeAnew() {
    ManagedChannel fresh = channels.open(endpoint());
    return callProbe(fresh).whenComplete((_, failed) -> post(() -> {
      fresh.shutdownNow();
      if (failed != null && route == Route.CONTROL) {
        complain("remote peer is silent", "a new connection gets no response either; check that the peer runs, and its network and any proxy");
      }
    }));
  }

  private CompletableFuture<ProbeResponse> callProbe(Channel to) {
    CompletableFuture<ProbeResponse> outcome = new CompletableFuture<>();
    PeerGrpc.newStub(to)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(self.headers(id)))
        .withDeadlineAfter(PROBE_MILLIS, TimeUnit.MILLISECONDS)
        .probe(ProbeRequest.getDefaultInstance(), new PeerCalls.Single<>(Completion.of(outcome::complete, outcome::completeExceptionally)));
    return outcome;
  }

  /** Measures a round trip now and every second, as long as the stream is up. */
  private void probe(Stream which) {
    if (which.hasEnded()) {
      return;
    }
    long began = System.nanoTime();
    long sentMillis = System.currentTimeMillis();
    callProbe(control.channel()).thenAccept(
        response -> {
          long now = System.nanoTime();
          counts.roundTrips.record(now - began);
          counts.roundTrip.record(now - began, now);
          counts.report = response;
          counts.reportedNanos = now;
          counts.clock.measured(sentMillis, response.getUnixMillis(), System.currentTimeMillis(), now);
          counts.clock.takeWarning(now).ifPresent(
              millis -> LOG.warn(
                  "prober found high clock drift", "remote-peer-id", MemberIds.hex(id), "clock-drift", millis + "ms",
                  "advice", "synchronize the clocks, because restores to a time, certificates and JWTs depend on them"));
        });
    loop.schedule(() -> probe(which), 1, TimeUnit.SECONDS);
  }

  @Override
  public void ended(PeerConnection connection, boolean wasUp, Status status, Metadata trailers) {
    if (connection == bulk) {
      bulkEnded(wasUp, status);
      return;
    }
    down();
    if (route == Route.NONE && outbox.disconnected()) {
      counts.sentFailures.increment();
      events.unreachable(id);
    }
    String reason = Calls.reason(status);
    if (wasUp) {
      LOG.warn("lost TCP streaming connection with remote peer", "remote-peer-id", MemberIds.hex(id), "error", reason);
      events.disconnected(id);
    }
    if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
      refused(reason, trailers);
    } else {
      retryIn(wasUp ? 0 : retryMillis);
    }
  }

  private void refused(String reason, Metadata trailers) {
    if (reason.equals(PeerIdentity.REMOVED)) {
      events.removed();
    } else if (reason.equals(PeerIdentity.CLUSTER_MISMATCH)) {
      complain("request sent was ignored by remote peer due to cluster ID mismatch", self.clusterMismatch(id, trailers.get(PeerIdentity.CLUSTER)));
    } else {
      complain("request sent was ignored by remote peer", reason);
    }
    retryIn(REFUSED_MILLIS);
  }

  private void hangUp(String why) {
    if (route == Route.CONTROL) {
      // What waits for a first connection goes on waiting.
      outbox.disconnected();
    }
    down();
    control.hangUp(why);
  }

  private void down() {
    if (route == Route.CONTROL) {
      counts.disconnects.increment();
      route = Route.NONE;
    }
    readyNanos = 0;
    counts.active = false;
    bulk.close();
  }

  /** Hangs up for good; nothing is reported any more. */
  void close() {
    closed = true;
    if (retry != null) {
      retry.cancel(false);
    }
    hangUp("closing");
    route = Route.NONE;
  }

  private void post(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("the transport's thread has stopped");
    }
  }
}
