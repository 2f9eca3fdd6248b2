package io.kvorum.spring;

import io.kvorum.discovery.LeasedPut;
import io.kvorum.discovery.ServiceInstance;
import io.kvorum.discovery.StoreOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/**
 * Registers instances under a lease. Registration continues in the background, so an application
 * also starts while the cluster is unreachable.
 */
public final class KvorumServiceRegistry implements ServiceRegistry<Registration>, AutoCloseable {
  private final StoreOptions options;
  private final String prefix;
  private final Duration ttl;
  private final Map<String, LeasedPut> leases = new HashMap<>();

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
    LeasedPut lease = leases.get(entry.key());
    if (lease == null) {
      leases.put(entry.key(), LeasedPut.register(entry, ttl, options));
    } else {
      lease.set(entry.toJson());
    }
  }

  @Override
  public synchronized void deregister(Registration registration) {
    LeasedPut lease = leases.remove(entryOf(registration).key());
    if (lease != null) {
      lease.close();
    }
  }

  /**
   * Registers the instance for {@code UP}, and removes it for {@code OUT_OF_SERVICE} or {@code
   * DOWN}.
   */
  @Override
  public void setStatus(Registration registration, String status) {
    if (status.equalsIgnoreCase("UP")) {
      register(registration);
    } else if (status.equalsIgnoreCase("OUT_OF_SERVICE") || status.equalsIgnoreCase("DOWN")) {
      deregister(registration);
    } else {
      throw new IllegalArgumentException(
          "the status must be UP, DOWN or OUT_OF_SERVICE, not " + status);
    }
  }

  /**
   * Returns {@code UP} while the entry exists, {@code DOWN} while it cannot be written, and {@code
   * OUT_OF_SERVICE} for an instance that is not registered.
   */
  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring Cloud's signature.
  public synchronized <T> T getStatus(Registration registration) {
    LeasedPut lease = leases.get(entryOf(registration).key());
    if (lease == null) {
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

  private ServiceInstance entryOf(Registration registration) {
    String host = registration.getHost();
    int port = registration.getPort();
    String name = Objects.requireNonNullElse(registration.getInstanceId(), host + "-" + port);
    Map<String, String> metadata =
        new HashMap<>(Objects.requireNonNullElse(registration.getMetadata(), Map.of()));
    if (registration.isSecure()) {
      metadata.put(KvorumServiceInstance.SECURE, "true");
    }
    return new ServiceInstance(
        prefix + registration.getServiceId() + "/" + name, address(host, port), metadata);
  }

  static String address(String host, int port) {
    boolean bareIpv6 = host.contains(":") && !host.startsWith("[");
    return (bareIpv6 ? "[" + host + "]" : host) + ":" + port;
  }
}
