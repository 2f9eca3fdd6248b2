package io.kvorum.server.bootstrap;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.kvorum.client.Address;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.Calls;
import io.kvorum.client.Credentials;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Failover;
import io.kvorum.client.Headers;
import io.kvorum.client.TransportErrors;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.config.Discovery;
import io.kvorum.server.tls.OutgoingTls;
import io.kvorum.server.tls.TlsException;
import io.kvorum.server.tls.TlsFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Accesses a running discovery cluster. A call that fails at one endpoint is retried at the next.
 * Not thread-safe.
 */
final class RemoteDiscoveryStore implements DiscoveryStore {
  private final Discovery.Registry settings;
  private final List<Address> endpoints;
  private final ChannelCredentials tls;
  private final Duration timeout;
  private final Failover failover;
  private int endpointIndex;

  private RemoteDiscoveryStore(
      Discovery.Registry settings, List<Address> endpoints, ChannelCredentials tls) {
    this.settings = settings;
    this.endpoints = endpoints;
    this.tls = tls;
    this.timeout = settings.timeouts().dial().plus(settings.timeouts().request());
    this.failover = new Failover(this::channel, credentials(), timeout);
  }

  /**
   * Creates the client without connecting.
   *
   * @throws BootstrapException if an endpoint or a TLS file is invalid
   */
  static RemoteDiscoveryStore open(Discovery.Registry settings) throws BootstrapException {
    Discovery.Security security = settings.security();
    try {
      List<Address> endpoints =
          settings.endpoints().stream()
              .map(endpoint -> Address.parse(endpoint, security.always()))
              .toList();
      OutgoingTls tls = new OutgoingTls(security.files(), TlsFiles.open(security.files()));
      ChannelCredentials credentials =
          endpoints.stream().anyMatch(Address::secure)
              ? NettySslContextChannelCredentials.create(tls.prepared())
              : InsecureChannelCredentials.create();
      return new RemoteDiscoveryStore(settings, endpoints, credentials);
    } catch (IllegalArgumentException | TlsException unusable) {
      throw new BootstrapException("--discovery-endpoints: " + unusable.getMessage());
    }
  }

  private ManagedChannelBuilder<?> channel(Address endpoint) {
    ManagedChannelBuilder<?> builder = endpoint.connect(tls);
    Discovery.Timeouts times = settings.timeouts();
    if (times.keepAliveTime().isPositive() && times.keepAlive().isPositive()) {
      builder.keepAliveTime(times.keepAliveTime().toNanos(), TimeUnit.NANOSECONDS);
      builder.keepAliveTimeout(times.keepAlive().toNanos(), TimeUnit.NANOSECONDS);
    }
    String name = settings.security().serverName();
    return name.isEmpty() ? builder : builder.overrideAuthority(name);
  }

  private Credentials credentials() {
    Discovery.Login login = settings.login();
    if (!login.token().isEmpty()) {
      return new Credentials.Bearer(login.token());
    }
    // As in etcd, a user without a password means no login.
    return login.user().isEmpty() || login.password().isEmpty()
        ? new Credentials.Nobody()
        : new Credentials.User(login.user(), login::password);
  }

  /** Tries each endpoint once. The only write puts the same value into the member's own key. */
  private <T> T invoke(Function<Channel, T> call)
      throws IOException, BootstrapException, InterruptedException {
    int last = endpointIndex + endpoints.size() - 1;
    Failover.Policy policy =
        (failed, failure) -> {
          if (EtcdError.AUTHENTICATION_FAILED.is(failure.getStatus())) {
            throw failure;
          }
          next();
          if (endpointIndex > last) {
            throw new IOException(failed + ": " + TransportErrors.withCause(failure.getStatus()));
          }
          return endpoint();
        };
    try {
      return failover.call(Failover.Kind.IDEMPOTENT, endpoint(), call, policy);
    } catch (StatusRuntimeException refused) {
      throw new BootstrapException(
          "failed to join discovery cluster ("
              + refused.getStatus().getDescription()
              + "); check --discovery-user and --discovery-password");
    }
  }

  private Address endpoint() {
    return endpoints.get(endpointIndex % endpoints.size());
  }

  private void next() {
    failover.disconnect(endpoint());
    endpointIndex++;
  }

  private RangeResponse range(RangeRequest request)
      throws IOException, BootstrapException, InterruptedException {
    return invoke(
        channel -> KVGrpc.newBlockingStub(channel).withDeadlineAfter(timeout).range(request));
  }

  @Override
  public List<String> read(String key)
      throws IOException, BootstrapException, InterruptedException {
    RangeRequest request = RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build();
    return range(request).getKvsList().stream().map(kv -> kv.getValue().toStringUtf8()).toList();
  }

  @Override
  public Listing list(String prefix) throws IOException, BootstrapException, InterruptedException {
    RangeResponse found =
        range(
            RangeRequest.newBuilder()
                .setKey(copyFromUtf8(prefix))
                .setRangeEnd(rangeEnd(prefix))
                .build());
    return new Listing(
        found.getKvsList().stream()
            .map(kv ->
                new Entry(
                    kv.getKey().toStringUtf8(),
                    kv.getValue().toStringUtf8(),
                    kv.getCreateRevision()))
            .toList(),
        found.getHeader().getRevision());
  }

  @Override
  public void put(String key, String value)
      throws IOException, BootstrapException, InterruptedException {
    PutRequest request =
        PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value)).build();
    invoke(channel -> KVGrpc.newBlockingStub(channel).withDeadlineAfter(timeout).put(request));
  }

  @Override
  public void awaitChange(String prefix, long revision)
      throws IOException, BootstrapException, InterruptedException {
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder()
            .setKey(copyFromUtf8(prefix))
            .setRangeEnd(rangeEnd(prefix))
            .setStartRevision(revision)
            .build();
    var stub = invoke(channel -> WatchGrpc.newBlockingV2Stub(Headers.withLeader(channel)));
    try (BlockingWatch watch = new BlockingWatch(stub, "the watch ended")) {
      watch.create(create);
      WatchResponse answer;
      do {
        answer = watch.next();
        if (answer.getCanceled()) {
          throw new IOException(Calls.reason(WatchEnd.of(answer)));
        }
      } while (answer.getEventsCount() == 0);
    } catch (StatusRuntimeException broken) {
      Calls.throwIfInterrupted();
      next();
      throw new IOException(TransportErrors.withCause(broken.getStatus()), broken);
    }
  }

  /** Returns the range end for a prefix whose last character is a letter. */
  private static ByteString rangeEnd(String prefix) {
    int last = prefix.length() - 1;
    return copyFromUtf8(prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
  }

  @Override
  public void close() {
    failover.close();
  }
}
