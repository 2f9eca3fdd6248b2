package io.kvorum.client;

import io.grpc.Channel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Makes blocking calls to a cluster, and retries them at other endpoints. The caller's policy
 * chooses the endpoints, the pauses and the limits, but it cannot retry a write that may have
 * arrived. There is one {@link Connection} for each endpoint in use. Thread-safe.
 */
public final class Failover implements AutoCloseable {
  private static final int MEMBERS_TRIED_MAX = 3;

  private final Connector connector;
  private final Credentials credentials;
  private final Duration loginTimeout;
  private final Map<Address, Connection> connections = new HashMap<>();
  private boolean closed;

  /** Whether a request may be sent twice. */
  public enum Kind {
    /** A read, or a write that guards itself against being applied twice. */
    IDEMPOTENT,
    /** A write. It is sent again only if a member without a leader has rejected it. */
    WRITE;

    private boolean allowsRetry(Status failure) {
      return this == IDEMPOTENT || EtcdError.NO_LEADER.is(failure);
    }
  }

  /** Configures the channel to an endpoint. */
  @FunctionalInterface
  public interface Connector {
    /** Returns a builder with the caller's TLS settings, keepalive times and message sizes. */
    ManagedChannelBuilder<?> builder(Address endpoint) throws IOException;
  }

  /** Decides what follows a failed attempt. */
  @FunctionalInterface
  public interface Policy {
    /** Returns the endpoint of the next attempt, after any pause, or throws to give up. */
    Address next(Address failed, StatusRuntimeException failure)
        throws IOException, InterruptedException;
  }

  /** Creates the client without connecting. */
  public Failover(Connector connector, Credentials credentials, Duration loginTimeout) {
    this.connector = connector;
    this.credentials = credentials;
    this.loginTimeout = loginTimeout;
  }

  /** Makes a call as {@link Connection#call} does, beginning at the given endpoint. */
  public <T> T call(Kind kind, Address first, Function<Channel, T> call, Policy policy)
      throws IOException, InterruptedException {
    Address endpoint = first;
    while (true) {
      try {
        return connection(endpoint).call(call);
      } catch (StatusRuntimeException failure) {
        if (!kind.allowsRetry(failure.getStatus())) {
          throw failure;
        }
        endpoint = policy.next(endpoint, failure);
      }
    }
  }

  /**
   * Tries up to three members without a pause until one is reachable, for callers that have their
   * own channels and login.
   *
   * @throws StatusRuntimeException the error of the last member that was tried
   */
  public static <M, T> T inOrder(Kind kind, List<M> members, Function<M, T> call) {
    StatusRuntimeException last =
        Status.UNAVAILABLE.withDescription("there is no member to connect to").asRuntimeException();
    for (M member : members.subList(0, Math.min(MEMBERS_TRIED_MAX, members.size()))) {
      try {
        return call.apply(member);
      } catch (StatusRuntimeException failure) {
        if (!Calls.isUnreachable(failure.getStatus()) || !kind.allowsRetry(failure.getStatus())) {
          throw failure;
        }
        last = failure;
      }
    }
    throw last;
  }

  /** Returns the connection to an endpoint, for calls that must not fail over. */
  public synchronized Connection connection(Address endpoint) throws IOException {
    if (closed) {
      throw Status.UNAVAILABLE.withDescription("the client is closed").asRuntimeException();
    }
    if (!connections.containsKey(endpoint)) {
      connections.put(
          endpoint, new Connection(connector.builder(endpoint).build(), credentials, loginTimeout));
    }
    return connections.get(endpoint);
  }

  /** Closes a connection. The next call to its endpoint connects at once, and logs in again. */
  public synchronized void disconnect(Address endpoint) {
    if (connections.containsKey(endpoint)) {
      connections.remove(endpoint).close();
    }
  }

  /** Cancels all calls and closes the connections. Later calls fail with UNAVAILABLE. */
  @Override
  public synchronized void close() {
    closed = true;
    connections.values().forEach(Connection::close);
    connections.clear();
  }
}
