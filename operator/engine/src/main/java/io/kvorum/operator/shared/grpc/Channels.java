package io.kvorum.operator.shared.grpc;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** One connection for each member that is in use; at most {@link #LIMIT}, and all are new when the TLS files have changed. Safe for several threads. */
final class Channels implements AutoCloseable {
  /** Seven voters, a learner, and those on their way out. */
  static final int LIMIT = 16;

  private static final int MAX_ANSWER_BYTES = 8 << 20;

  private final Map<String, ManagedChannel> open = new HashMap<>();
  private Optional<StoreAccess.Tls> tls = Optional.empty();

  /** @throws IllegalStateException when more than {@link #LIMIT} members are asked for */
  synchronized ManagedChannel to(StoreAdmin.Endpoint endpoint, StoreAccess access) {
    if (!tls.equals(access.tls())) {
      close();
      tls = access.tls();
    }
    ManagedChannel channel = open.get(endpoint.clientUrl());
    if (channel != null) {
      return channel;
    }
    if (open.size() == LIMIT) {
      throw new IllegalStateException("cannot connect to more than " + LIMIT + " members at a time");
    }
    channel = connect(endpoint, access);
    open.put(endpoint.clientUrl(), channel);
    return channel;
  }

  /**
   * Closes the connections to members that are none any more. Those that failed are tried again at once: their own pauses grow to two minutes, and a member that
   * came back must be seen by the next observation.
   */
  synchronized void keepOnly(List<StoreAdmin.Endpoint> members) {
    Set<String> wanted = members.stream().map(StoreAdmin.Endpoint::clientUrl).collect(Collectors.toSet());
    for (String url : new HashSet<>(open.keySet())) {
      if (!wanted.contains(url)) {
        open.remove(url).shutdownNow();
      }
    }
    for (ManagedChannel channel : open.values()) {
      if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
        channel.resetConnectBackoff();
      }
    }
  }

  @Override
  public synchronized void close() {
    open.values().forEach(ManagedChannel::shutdownNow);
    open.clear();
  }

  /** @throws StatusRuntimeException when the certificates cannot be used, as with a member that cannot be reached */
  private static ManagedChannel connect(StoreAdmin.Endpoint endpoint, StoreAccess access) {
    Tls tls = access.tls().map(StoreAccess.Tls::forClient).orElse(Tls.DEFAULT);
    try {
      var builder = Address.parse(endpoint.clientUrl(), access.tls().isPresent()).connect(tls);
      if (builder instanceof NettyChannelBuilder netty) {
        // A window that adapts itself costs a ping for nearly each response.
        netty.flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW);
      }
      return access.limits().applyTo(builder.maxInboundMessageSize(MAX_ANSWER_BYTES)).build();
    } catch (IOException unusable) {
      throw Status.UNAVAILABLE.withDescription(unusable.getMessage()).withCause(unusable).asRuntimeException();
    }
  }
}
