package io.kvorum.client;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.kvorum.client.x509.HostNames;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;

/**
 * Resolves a host name that gRPC's DNS resolver rejects. The channel asks again after each failure,
 * with a backoff, and calls all methods in its synchronization context.
 */
final class HostResolver extends NameResolver {
  private final String authority;
  private final Args args;
  private Listener2 listener;
  private boolean resolving;
  private boolean closed;

  private HostResolver(String authority, Args args) {
    this.authority = authority;
    this.args = args;
  }

  static Factory factory(String authority) {
    return new Factory() {
      @Override
      public NameResolver newNameResolver(URI target, Args args) {
        return new HostResolver(authority, args);
      }

      @Override
      public String getDefaultScheme() {
        return "dns";
      }
    };
  }

  @Override
  public String getServiceAuthority() {
    return authority;
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  @Override
  public void refresh() {
    if (!resolving && !closed) {
      resolving = true;
      args.getOffloadExecutor().execute(this::resolve);
    }
  }

  private void resolve() {
    String host = HostNames.withoutPort(authority);
    int port =
        host.equals(authority)
            ? args.getDefaultPort()
            : Integer.parseInt(authority.substring(host.length() + 1));
    try {
      List<EquivalentAddressGroup> addresses =
          Arrays.stream(InetAddress.getAllByName(host))
              .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port)))
              .toList();
      report(() ->
          listener.onResult(
              ResolutionResult.newBuilder()
                  .setAddressesOrError(StatusOr.fromValue(addresses))
                  .build()));
    } catch (UnknownHostException unknown) {
      report(() ->
          listener.onError(
              Status.UNAVAILABLE
                  .withDescription("Unable to resolve host " + host)
                  .withCause(unknown)));
    }
  }

  private void report(Runnable outcome) {
    args.getSynchronizationContext()
        .execute(() -> {
          resolving = false;
          if (!closed) {
            outcome.run();
          }
        });
  }

  @Override
  public void shutdown() {
    closed = true;
  }
}
