package io.kvorum.spring;

import io.kvorum.discovery.ServiceDirectory;
import io.kvorum.discovery.StoreOptions;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/**
 * Finds services in Kvorum. The first lookup of a service reads it and starts a watch; later
 * lookups answer from memory, also while the cluster is unreachable.
 */
public final class KvorumDiscoveryClient implements DiscoveryClient, AutoCloseable {
  /** Each watch has a connection and a thread. The least recently used one is closed first. */
  private static final int WATCHES_MAX = 256;

  private final StoreOptions options;
  private final String prefix;
  private final Duration timeout;
  private final Duration keepExpired;
  private final Runnable onChange;
  private final Map<String, ServiceDirectory> watches = new LinkedHashMap<>(16, 0.75f, true);
  private boolean closed;

  /**
   * Calls {@code onChange}, which must not block, when the list of all services may have changed.
   */
  KvorumDiscoveryClient(
      StoreOptions options,
      String prefix,
      Duration timeout,
      Duration keepExpired,
      Runnable onChange) {
    this.options = options;
    this.prefix = prefix;
    this.timeout = timeout;
    this.keepExpired = keepExpired;
    this.onChange = onChange;
  }

  @Override
  public String description() {
    return "Kvorum Discovery Client";
  }

  /**
   * Returns the registered instances of a service.
   *
   * @throws IllegalStateException if the service has never been read and the cluster does not
   *     answer in time
   */
  @Override
  public List<ServiceInstance> getInstances(String serviceId) {
    return read(prefix + serviceId).stream()
        .<ServiceInstance>map(entry -> new KvorumServiceInstance(serviceId, entry))
        .toList();
  }

  /** Returns the services that have an instance. The user must be allowed to read the prefix. */
  @Override
  public List<String> getServices() {
    return read(prefix).stream()
        .map(entry -> entry.key().substring(prefix.length()))
        .filter(name -> name.indexOf('/') > 0)
        .map(name -> name.substring(0, name.indexOf('/')))
        .distinct()
        .toList();
  }

  private List<io.kvorum.discovery.ServiceInstance> read(String path) {
    ServiceDirectory directory = watch(path);
    try {
      directory.await(timeout);
    } catch (TimeoutException late) {
      throw new IllegalStateException(
          "cannot read " + path + " from Kvorum: " + directory.trouble().orElse("no response yet"),
          late);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while reading " + path, interrupted);
    }
    return directory.instances();
  }

  private synchronized ServiceDirectory watch(String path) {
    if (closed) {
      throw new IllegalStateException("the Kvorum discovery client is closed");
    }
    ServiceDirectory directory = watches.get(path);
    if (directory == null) {
      if (watches.size() == WATCHES_MAX) {
        watches.remove(watches.keySet().iterator().next()).close();
      }
      directory = ServiceDirectory.open(path, options, keepExpired);
      if (path.equals(prefix)) {
        directory.listen(instances -> onChange.run());
      }
      watches.put(path, directory);
    }
    return directory;
  }

  @Override
  public synchronized void close() {
    closed = true;
    watches.values().forEach(ServiceDirectory::close);
    watches.clear();
  }
}
