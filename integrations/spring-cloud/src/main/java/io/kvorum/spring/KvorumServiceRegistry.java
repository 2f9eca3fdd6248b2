package io.kvorum.spring;

import io.grpc.StatusRuntimeException;
import io.kvorum.discovery.InstanceControl;
import io.kvorum.discovery.LeasedPut;
import io.kvorum.discovery.ServiceInstance;
import io.kvorum.discovery.StoreOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/**
 * Registers instances under a lease. Registration continues in the background, so an application
 * also starts while the cluster is unreachable.
 */
public final class KvorumServiceRegistry implements ServiceRegistry<Registration>, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(KvorumServiceRegistry.class.getName());

  private final StoreOptions options;
  private final String prefix;
  private final Duration ttl;
  private final Map<String, LeasedPut> leases = new HashMap<>();

  /** The keys that were deregistered because their drain could not be stored. */
  private final Set<String> suspended = new HashSet<>();

  KvorumServiceRegistry(StoreOptions options, String prefix, Duration ttl) {
    if (ttl.toSeconds() < 1) {
      throw new IllegalArgumentException("kvorum.registration.ttl must be at least 1s, not " + ttl);
    }
    this.options = options;
    this.prefix = prefix;
    this.ttl = ttl;
  }

  /** Registers the instance, or updates its entry if it is registered already. */
  @Override
  public synchronized void register(Registration registration) {
    ServiceInstance entry = entryOf(registration);
    suspended.remove(entry.key());
    LeasedPut lease = leases.get(entry.key());
    if (lease == null) {
      leases.put(entry.key(), LeasedPut.register(entry, ttl, options));
    } else {
      lease.set(entry.toJson());
    }
  }

  @Override
  public synchronized void deregister(Registration registration) {
    suspended.remove(keyOf(registration));
    LeasedPut lease = leases.remove(keyOf(registration));
    if (lease != null) {
      lease.close();
    }
  }

  /**
   * Drains the instance for {@code OUT_OF_SERVICE} or {@code DOWN}, and restores it for {@code UP}.
   * A drain lasts across restarts, like one by {@code kvorum services drain}.
   */
  @Override
  public synchronized void setStatus(Registration registration, String status) {
    if (status.equalsIgnoreCase("UP")) {
      restore(registration);
    } else if (status.equalsIgnoreCase("OUT_OF_SERVICE") || status.equalsIgnoreCase("DOWN")) {
      drain(registration, "Spring status " + status.toUpperCase(Locale.ROOT));
    } else {
      throw new IllegalArgumentException(
          "the status must be UP, DOWN or OUT_OF_SERVICE, not " + status);
    }
  }

  private void drain(Registration registration, String reason) {
    String key = keyOf(registration);
    LeasedPut lease = leases.get(key);
    boolean byAgent = isLeftToAgent(registration);
    try (InstanceControl control = InstanceControl.open(options)) {
      if (lease != null) {
        lease.drain(reason);
      } else {
        // Without force, a name that differs from the agent's is reported.
        control.drain(key, reason, !byAgent);
      }
    } catch (StatusRuntimeException | IllegalStateException failure) {
      if (byAgent) {
        throw failure;
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "Cannot store the drain of {0}, so it is only deregistered, and a restart undoes that:"
              + " {1}",
          key,
          failure.getMessage());
      if (lease != null) {
        leases.remove(key).close();
        suspended.add(key);
      }
    }
  }

  private void restore(Registration registration) {
    String key = keyOf(registration);
    LeasedPut lease = leases.get(key);
    try (InstanceControl control = InstanceControl.open(options)) {
      if (lease != null) {
        lease.restore();
      } else {
        control.restore(key);
      }
    } catch (StatusRuntimeException | IllegalStateException failure) {
      if (isLeftToAgent(registration) || (lease != null && lease.drained())) {
        throw failure;
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "Cannot remove a drain that {0} may have: {1}",
          key,
          failure.getMessage());
    }
    // The application's own instance registers only while it is ready.
    if (suspended.contains(key) || !(registration instanceof KvorumRegistration)) {
      register(registration);
    }
  }

  private boolean isLeftToAgent(Registration registration) {
    return registration instanceof KvorumRegistration own
        && !own.isSelfRegistering()
        && !leases.containsKey(keyOf(own))
        && !suspended.contains(keyOf(own));
  }

  /**
   * Returns {@code UP} while the entry exists, {@code DOWN} while it cannot be written, and {@code
   * OUT_OF_SERVICE} for an instance that is drained or not registered.
   */
  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring Cloud's signature.
  public synchronized <T> T getStatus(Registration registration) {
    String key = keyOf(registration);
    if (isLeftToAgent(registration)) {
      try (InstanceControl control = InstanceControl.open(options)) {
        return (T) (control.isServing(key) ? "UP" : "OUT_OF_SERVICE");
      }
    }
    LeasedPut lease = leases.get(key);
    if (lease == null || lease.drained()) {
      return (T) "OUT_OF_SERVICE";
    }
    return (T) (lease.held() ? "UP" : "DOWN");
  }

  /** Removes all instances that this registry has registered. */
  @Override
  public synchronized void close() {
    leases.values().forEach(LeasedPut::close);
    leases.clear();
  }

  private String keyOf(Registration registration) {
    String name =
        Objects.requireNonNullElseGet(
            registration.getInstanceId(),
            () -> registration.getHost() + "-" + registration.getPort());
    return prefix + registration.getServiceId() + "/" + name;
  }

  private ServiceInstance entryOf(Registration registration) {
    Map<String, String> metadata =
        new HashMap<>(Objects.requireNonNullElse(registration.getMetadata(), Map.of()));
    if (registration.isSecure()) {
      metadata.put(KvorumServiceInstance.SECURE, "true");
    }
    return new ServiceInstance(
        keyOf(registration), address(registration.getHost(), registration.getPort()), metadata);
  }

  static String address(String host, int port) {
    boolean bareIpv6 = host.contains(":") && !host.startsWith("[");
    return (bareIpv6 ? "[" + host + "]" : host) + ":" + port;
  }
}
