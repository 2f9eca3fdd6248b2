package io.kvorum.server.cli;

import static io.kvorum.client.ConnectionFlag.COMMAND_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.DIAL_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.ENDPOINTS;
import static io.kvorum.client.ConnectionFlag.KEEPALIVE_TIME;
import static io.kvorum.client.ConnectionFlag.KEEPALIVE_TIMEOUT;
import static io.kvorum.client.ConnectionFlag.MAX_RECV_BYTES;

import io.grpc.Channel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.Calls;
import io.kvorum.client.Cluster;
import io.kvorum.client.Connection;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Failover;
import io.kvorum.client.Headers;
import io.kvorum.client.HistoryTracker;
import io.kvorum.client.TransportErrors;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.health.HealthCheckRequest;
import io.kvorum.protocol.health.HealthGrpc;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.config.GoSyntax;
import io.kvorum.server.tls.ClientChannels;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The connections of one command.
 *
 * <ol>
 *   <li>All endpoints are dialled at once, and the first that responds is used. Endpoints that
 *       refuse the connection are dialled again for a while.
 *   <li>A member without a leader rejects the request before it takes effect, so the request goes
 *       to another endpoint, until the command timeout.
 *   <li>A read is also repeated after a lost connection. A write is not: it may have been applied.
 * </ol>
 */
public final class Session implements AutoCloseable {
  private static final long RETRY_MILLIS = 100;

  /** The defaults as the help shows them. */
  static final Map<ConnectionFlag, String> DEFAULTS =
      Map.of(
          ENDPOINTS,
          ConnectionSettings.DEFAULT_ENDPOINT,
          DIAL_TIMEOUT,
          "20s, or 3s if it is refused",
          COMMAND_TIMEOUT,
          "5s",
          KEEPALIVE_TIME,
          "10s",
          KEEPALIVE_TIMEOUT,
          "6s",
          MAX_RECV_BYTES,
          "2 GiB");

  public final Duration commandTimeout;

  /** The endpoint of the latest call. After a linearizable read, it is known to be up to date. */
  public volatile Address lastUsed;

  public final Cluster cluster;
  public final ConnectionLimits limits;
  private final Duration dialTimeout;
  private final Failover failover;
  private final HistoryTracker history = new HistoryTracker();
  private long historyChangesMax = Long.MAX_VALUE;

  /** What a request needs, and whether it may be sent twice. */
  public enum Kind {
    WRITE,
    LINEARIZABLE_READ,
    LOCAL_READ
  }

  private record Probe(Address endpoint, Status status) {}

  Session(Cluster cluster, ConnectionLimits limits, Optional<Duration> commandTimeout) {
    this.cluster = cluster;
    this.limits = limits;
    this.commandTimeout =
        commandTimeout.orElse(limits.duration(COMMAND_TIMEOUT, Duration.ofSeconds(5)));
    // The default is long because it includes loading the classes, which is slow under load.
    this.dialTimeout = limits.duration(DIAL_TIMEOUT, Duration.ofSeconds(20));
    this.failover = new Failover(this::channel, cluster.credentials(), this.commandTimeout);
  }

  public List<Address> endpoints() {
    return cluster.members();
  }

  /** A cluster and its history, in hexadecimal. etcd has no history id, so it is empty there. */
  public record Identity(String clusterId, String historyId) {
    @Override
    public String toString() {
      return clusterId + (historyId.isEmpty() ? "" : "-" + historyId);
    }
  }

  /** Identifies the cluster. Once another history has responded, no more requests are sent. */
  public Identity pin(ResponseHeader response) {
    historyChangesMax = history.id().isEmpty() ? Long.MAX_VALUE : history.changes();
    return new Identity(MemberIds.hex(response.getClusterId()), history.id());
  }

  private Channel tracked(Channel channel) {
    if (history.changes() > historyChangesMax) {
      String text = "another cluster or history has responded at " + endpoints();
      throw Status.ABORTED.withDescription(text + "; run kvorum status").asRuntimeException();
    }
    return history.track(channel);
  }

  /** Sends a request to whichever endpoint can serve it. */
  public <Q, R> R call(Kind kind, MethodDescriptor<Q, R> method, Q request)
      throws IOException, InterruptedException {
    return call(endpoints(), kind, method, request);
  }

  /** Sends a request to one of these endpoints. */
  public <Q, R> R call(List<Address> endpoints, Kind kind, MethodDescriptor<Q, R> method, Q request)
      throws IOException, InterruptedException {
    return call(endpoints, kind, method, request, UnaryOperator.identity());
  }

  /** Sends a request to one of these endpoints, through a wrapper of its channel. */
  <Q, R> R call(
      List<Address> endpoints,
      Kind kind,
      MethodDescriptor<Q, R> method,
      Q request,
      UnaryOperator<Channel> wrapper)
      throws IOException, InterruptedException {
    return call(endpoints, kind, until -> unary(kind, method, request, until).compose(wrapper));
  }

  private <R> R call(List<Address> endpoints, Kind kind, LongFunction<Function<Channel, R>> until)
      throws IOException, InterruptedException {
    AtomicReference<Address> current = new AtomicReference<>(connect(endpoints));
    long deadline = System.nanoTime() + commandTimeout.toNanos();
    List<Address> untried = new ArrayList<>(endpoints);
    try {
      return failover.call(
          kind == Kind.WRITE ? Failover.Kind.WRITE : Failover.Kind.IDEMPOTENT,
          current.get(),
          until.apply(deadline).compose(this::tracked),
          (failed, failure) -> {
            if (failure.getStatus().getCode() != Status.Code.UNAVAILABLE
                || deadline - System.nanoTime() < TimeUnit.MILLISECONDS.toNanos(5 * RETRY_MILLIS)) {
              throw failure;
            }
            Thread.sleep(RETRY_MILLIS);
            current.set(next(failed, untried, endpoints));
            return current.get();
          });
    } catch (StatusRuntimeException failed) {
      throw explained(current.get(), kind, failed);
    } finally {
      lastUsed = current.get();
    }
  }

  /** Makes a linearizable read, which must set its own deadline. */
  public <R> R read(Function<Channel, R> call) throws IOException, InterruptedException {
    return call(endpoints(), Kind.LINEARIZABLE_READ, _ -> call.compose(Headers::withLeader));
  }

  RangeResponse range(Function<KVGrpc.KVBlockingStub, RangeResponse> call)
      throws IOException, InterruptedException {
    return read(on -> call.apply(KVGrpc.newBlockingStub(on).withDeadlineAfter(commandTimeout)));
  }

  public KeyReader keys(KeyRange range, long revision) {
    return new KeyReader(this::range, range, revision);
  }

  /** Returns the cluster's revision. It needs permission only for the range. */
  public long revision(KeyRange range) throws IOException, InterruptedException {
    return header(range).getRevision();
  }

  /** Returns the header of a linearizable read in the range. */
  public ResponseHeader header(KeyRange range) throws IOException, InterruptedException {
    RangeRequest first = RangeRequest.newBuilder().setKey(range.key()).setCountOnly(true).build();
    return call(Kind.LINEARIZABLE_READ, KVGrpc.getRangeMethod(), first).getHeader();
  }

  /** Prefers an endpoint that has not failed yet, so that a fast but isolated member is skipped. */
  Address next(Address failed, List<Address> untried, List<Address> all)
      throws IOException, InterruptedException {
    untried.remove(failed);
    if (!untried.isEmpty()) {
      try {
        return connect(untried, 0);
      } catch (ConnectException noneOfThem) {
        untried.clear();
      }
    }
    untried.addAll(all);
    return connect(all);
  }

  private <Q, R> Function<Channel, R> unary(
      Kind kind, MethodDescriptor<Q, R> method, Q request, long deadline) {
    return channel ->
        Calls.join(
            Calls.unary(
                kind == Kind.LOCAL_READ ? channel : Headers.withLeader(channel),
                method,
                request,
                deadline - System.nanoTime(),
                limits.responseBytes(Integer.MAX_VALUE)));
  }

  private StatusRuntimeException explained(
      Address endpoint, Kind kind, StatusRuntimeException failed) {
    Status status = failed.getStatus();
    String text;
    if (EtcdError.NO_LEADER.is(status)) {
      text = Calls.reason(status) + " (a majority of the members must be running and connected)";
    } else if (EtcdError.of(Calls.reason(status)).isPresent()) {
      return failed;
    } else if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      text =
          endpoint
              + " did not respond within --command-timeout "
              + GoSyntax.text(commandTimeout)
              + (kind == Kind.WRITE ? "; the request may still take effect" : "");
    } else if (status.getCode() == Status.Code.UNAVAILABLE) {
      text =
          "lost the connection to "
              + endpoint
              + ": "
              + TransportErrors.reason(status)
              + (kind == Kind.WRITE ? "; the request may have taken effect" : "");
    } else {
      return failed;
    }
    return status.withDescription(text).asRuntimeException();
  }

  /**
   * Returns the first of these endpoints that responds.
   *
   * @throws ConnectException with the reason for each, if none does within the dial timeout
   */
  Address connect(List<Address> endpoints) throws IOException, InterruptedException {
    return connect(endpoints, limits.duration(DIAL_TIMEOUT, Duration.ofSeconds(3)).toNanos());
  }

  private Address connect(List<Address> endpoints, long redialNanos)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    long deadline = began + dialTimeout.toNanos();
    // Each endpoint has one probe in flight or in this queue.
    BlockingQueue<Probe> results = new LinkedBlockingQueue<>();
    Map<Address, String> reasons = new LinkedHashMap<>();
    for (Address endpoint : endpoints) {
      reasons.put(endpoint, "no response within " + GoSyntax.text(dialTimeout));
      probe(endpoint, deadline, results);
    }
    for (int pending = endpoints.size(); pending > 0; ) {
      Probe probe = results.take();
      Status.Code code = probe.status().getCode();
      if (code == Status.Code.DEADLINE_EXCEEDED) {
        pending--;
      } else if (probe.status().getCause() == null && code != Status.Code.UNAVAILABLE) {
        return probe.endpoint();
      } else {
        reasons.put(
            probe.endpoint(),
            TransportErrors.reason(probe.status())
                + TransportErrors.hint(probe.status(), probe.endpoint(), "--"));
        if (System.nanoTime() - began >= redialNanos) {
          pending--;
        } else {
          Thread.sleep(RETRY_MILLIS);
          connection(probe.endpoint()).channel().resetConnectBackoff();
          probe(probe.endpoint(), deadline, results);
        }
      }
    }
    throw new ConnectException(
        reasons.entrySet().stream()
            .map(entry -> entry.getKey() + " (" + entry.getValue() + ")")
            .collect(Collectors.joining(", ", "cannot connect to ", "")));
  }

  /** Any response proves the connection, also "unimplemented" from a proxy. */
  private void probe(Address endpoint, long deadline, BlockingQueue<Probe> results)
      throws IOException {
    Calls.unary(
            history.track(connection(endpoint).channel()),
            HealthGrpc.getCheckMethod(),
            HealthCheckRequest.getDefaultInstance(),
            deadline - System.nanoTime())
        .whenComplete((response, failure) ->
            results.add(
                new Probe(endpoint, failure == null ? Status.OK : Status.fromThrowable(failure))));
  }

  public Connection connection(Address endpoint) throws IOException {
    return failover.connection(endpoint);
  }

  private ManagedChannelBuilder<?> channel(Address endpoint) throws IOException {
    return limits.applyTo(
        ClientChannels.builder(endpoint, cluster.tls())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .keepAliveTime(10, TimeUnit.SECONDS)
            .keepAliveTimeout(6, TimeUnit.SECONDS));
  }

  @Override
  public void close() {
    failover.close();
  }
}
