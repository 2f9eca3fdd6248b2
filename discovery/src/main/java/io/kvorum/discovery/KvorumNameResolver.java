package io.kvorum.discovery;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.kvorum.client.Calls;
import io.kvorum.client.Followed;
import io.kvorum.client.Route;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * Gives a gRPC channel the addresses of one service. While the cluster is unreachable, the channel
 * keeps the addresses that it has.
 *
 * <p>Each address of an instance is an endpoint of its own, as with gRPC's DNS resolver. The
 * resolver sends no service config, so the channel's default applies.
 *
 * <p>Load balancers such as {@code round_robin} keep their connections after an error or an empty
 * list. So when no address is left, the resolver first sends a placeholder that nothing can connect
 * to, and then the error that explains why calls fail.
 *
 * <p>{@code pick_first} abandons its subchannel after an error, but listens to it for five more
 * seconds. If that subchannel fails after the next one has connected, the channel stays failed for
 * ever. Such a failure causes a refresh, so the resolver then makes the load balancer start again.
 */
public final class KvorumNameResolver extends NameResolver {
  /** The instance that an address belongs to. */
  public static final Attributes.Key<ServiceInstance> INSTANCE =
      Attributes.Key.create("io.kvorum.discovery.instance");

  private static final String NO_HOST = "no-instance.invalid";

  /** A little more than the time for which gRPC keeps a subchannel after its shutdown. */
  private static final long ABANDONED_MILLIS = 5_500;

  private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

  private final Target target;
  private final Route store;
  private final Args args;
  private final HostLookups.SystemResolver system;
  private final RandomGenerator random;
  private Optional<Resolution> resolution = Optional.empty();

  /** Creates a resolver, which closes the route when it is shut down. */
  KvorumNameResolver(
      Target target,
      Route store,
      Args args,
      HostLookups.SystemResolver system,
      RandomGenerator random) {
    this.target = target;
    this.store = store;
    this.args = args;
    this.system = system;
    this.random = random;
  }

  /** Returns the name of the service, which the certificates of its instances must contain. */
  @Override
  public String getServiceAuthority() {
    return target.service().substring(target.service().lastIndexOf('/') + 1);
  }

  @Override
  public void start(Listener2 listener) {
    resolution = Optional.of(new Resolution(listener));
    resolution.get().follower.start();
  }

  /** Resolves the host names again. The instances need no refresh, because they are watched. */
  @Override
  public void refresh() {
    resolution.ifPresent(Resolution::refresh);
  }

  @Override
  public void shutdown() {
    resolution.ifPresent(Resolution::close);
    resolution = Optional.empty();
    store.close();
  }

  /** Resolving a literal address does not block. */
  private static boolean isLiteral(String host) {
    return host.indexOf(':') >= 0 || IPV4.matcher(host).matches();
  }

  private static EquivalentAddressGroup endpoint(InetSocketAddress at, ServiceInstance instance) {
    return new EquivalentAddressGroup(at, Attributes.newBuilder().set(INSTANCE, instance).build());
  }

  /** The state between start and shutdown. It runs in the synchronization context. */
  private final class Resolution implements InstanceTracker.Listener {
    private final Listener2 listener;
    private final Followed follower;
    private final HostLookups hosts;
    private boolean loaded;
    private boolean anyRegistered;
    private List<ServiceInstance> selected = List.of();

    /** The endpoints that the channel has. */
    private List<EquivalentAddressGroup> sent = List.of();

    /** Why the channel has no address, or only the placeholder. */
    private Optional<String> error = Optional.empty();

    /** Whether the channel has received an address since the last error. */
    private boolean mayHaveSubchannel;

    /** Runs when the subchannel that the last error has abandoned is gone. */
    private Optional<ScheduledHandle> abandoned = Optional.empty();

    private boolean refreshedWhileAbandoned;

    Resolution(Listener2 listener) {
      this.listener = listener;
      Executor ownThread = task -> DaemonThreads.create("kvorum-lookup", task).start();
      this.hosts =
          new HostLookups(
              system,
              args.getSynchronizationContext(),
              args.getScheduledExecutorService(),
              Objects.requireNonNullElse(args.getOffloadExecutor(), ownThread),
              random,
              this::update);
      this.follower =
          InstanceTracker.follow(
              target.service(),
              target.keepExpired(),
              store,
              args.getSynchronizationContext(),
              args.getScheduledExecutorService(),
              random,
              this);
    }

    @Override
    public void changed(List<ServiceInstance> instances) {
      loaded = true;
      anyRegistered = !instances.isEmpty();
      selected = target.selector().select(instances);
      Set<String> names = new HashSet<>();
      selected.stream().map(ServiceInstance::host).filter(h -> !isLiteral(h)).forEach(names::add);
      hosts.track(names);
      update();
    }

    @Override
    public void failed(Status reason) {
      if (!loaded) {
        sendError(
            "cannot look up %s in the store: %s %s"
                .formatted(target.service(), reason.getCode(), Calls.reason(reason)));
      }
    }

    private void update() {
      List<EquivalentAddressGroup> endpoints = new ArrayList<>();
      Set<InetSocketAddress> seen = new HashSet<>();
      boolean resolving = false;
      for (ServiceInstance instance : selected) {
        Optional<List<InetAddress>> addresses = addresses(instance.host());
        resolving |= addresses.isEmpty();
        for (InetAddress address : addresses.orElse(List.of())) {
          InetSocketAddress at = new InetSocketAddress(address, instance.port());
          if (seen.add(at)) {
            endpoints.add(endpoint(at, instance));
          }
        }
      }
      if (!endpoints.isEmpty()) {
        error = Optional.empty();
        sendIfChanged(endpoints);
      } else if (!resolving || !sent.isEmpty()) {
        // Calls can wait for the first lookup, but must not go to an instance that has left.
        sendNoAddress(whyNoAddress(resolving));
      }
    }

    private Optional<List<InetAddress>> addresses(String host) {
      try {
        return isLiteral(host)
            ? Optional.of(
                List.of(InetAddress.getByName(host.indexOf(':') < 0 ? host : "[" + host + "]")))
            : hosts.addresses(host);
      } catch (UnknownHostException malformed) {
        return Optional.of(List.of());
      }
    }

    private String whyNoAddress(boolean resolving) {
      if (!anyRegistered) {
        return "no instance of " + target.service() + " is registered";
      }
      if (selected.isEmpty()) {
        return "no instance of " + target.service() + " matches " + target.selector();
      }
      return "no instance of %s has an address: the host %s %s"
          .formatted(
              target.service(),
              selected.get(0).host(),
              resolving ? "is not resolved yet" : "cannot be resolved");
    }

    private void sendNoAddress(String reason) {
      if (!sent.isEmpty()) {
        // A custom load balancer may expect the attribute on every address.
        ServiceInstance none =
            new ServiceInstance(target.service() + "/", NO_HOST + ":1", Map.of());
        sendIfChanged(List.of(endpoint(InetSocketAddress.createUnresolved(NO_HOST, 0), none)));
      } else if (error.isEmpty()) {
        // Older channels apply their default service config only when they get a result.
        send();
      }
      if (!error.equals(Optional.of(reason))) {
        error = Optional.of(reason);
        sendError(reason);
      }
    }

    private void sendIfChanged(List<EquivalentAddressGroup> endpoints) {
      if (!endpoints.equals(sent)) {
        sent = List.copyOf(endpoints);
        send();
      }
    }

    @SuppressWarnings("deprecation") // The replacement needs gRPC 1.68.
    private void send() {
      mayHaveSubchannel = !sent.isEmpty();
      listener.onResult(ResolutionResult.newBuilder().setAddresses(sent).build());
    }

    private void sendError(String reason) {
      listener.onError(Status.UNAVAILABLE.withDescription(reason));
      if (mayHaveSubchannel) {
        mayHaveSubchannel = false;
        refreshedWhileAbandoned = false;
        abandoned.ifPresent(ScheduledHandle::cancel);
        abandoned =
            Optional.of(
                args.getSynchronizationContext()
                    .schedule(
                        this::restartIfStuck,
                        ABANDONED_MILLIS,
                        TimeUnit.MILLISECONDS,
                        args.getScheduledExecutorService()));
      }
    }

    /** Load balancers other than {@code pick_first} ignore this while they have a connection. */
    private void restartIfStuck() {
      abandoned = Optional.empty();
      if (refreshedWhileAbandoned && error.isEmpty()) {
        sendError("reconnecting to the instances of " + target.service());
        send();
      }
    }

    void refresh() {
      hosts.refresh();
      refreshedWhileAbandoned |= abandoned.isPresent() && error.isEmpty();
      // The failure of the placeholder causes a refresh, and would hide the real reason.
      error.ifPresent(this::sendError);
    }

    void close() {
      follower.close();
      abandoned.ifPresent(ScheduledHandle::cancel);
      hosts.track(Set.of());
    }
  }
}
