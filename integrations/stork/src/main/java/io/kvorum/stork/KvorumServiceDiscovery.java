package io.kvorum.stork;

import io.kvorum.discovery.InstanceSelector;
import io.kvorum.discovery.ServiceDirectory;
import io.smallrye.mutiny.Uni;
import io.smallrye.stork.api.Metadata;
import io.smallrye.stork.api.ServiceDiscovery;
import io.smallrye.stork.api.ServiceInstance;
import io.smallrye.stork.impl.DefaultServiceInstance;
import io.smallrye.stork.utils.ServiceInstanceIds;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Answers from memory. A watch keeps the instances current, so there is no refresh period. */
final class KvorumServiceDiscovery implements ServiceDiscovery {
  private static final Duration FIRST_READ_TIMEOUT = Duration.ofSeconds(10);

  private final String path;
  private final ServiceDirectory directory;
  private final InstanceSelector selector;
  private final boolean secure;
  private final CompletableFuture<Void> firstRead;

  /** Load balancers keep their statistics by ID, so an unchanged instance keeps its ID. */
  private Map<io.kvorum.discovery.ServiceInstance, ServiceInstance> converted = Map.of();

  private List<io.kvorum.discovery.ServiceInstance> source = List.of();
  private List<ServiceInstance> instances = List.of();

  KvorumServiceDiscovery(
      String path, ServiceDirectory directory, InstanceSelector selector, boolean secure) {
    this.path = path;
    this.directory = directory;
    this.selector = selector;
    this.secure = secure;
    // The listener must not refer to this object, or the directory would keep it reachable.
    CompletableFuture<Void> read = new CompletableFuture<>();
    directory.listen(found -> read.complete(null));
    this.firstRead = read;
  }

  @Override
  public Uni<List<ServiceInstance>> getServiceInstances() {
    if (firstRead.isDone()) {
      return Uni.createFrom().item(this::current);
    }
    // A subscriber that gives up cancels its future, so each one gets a copy.
    return Uni.createFrom()
        .completionStage(firstRead::copy)
        .ifNoItem()
        .after(FIRST_READ_TIMEOUT)
        .failWith(this::unavailable)
        .map(read -> current());
  }

  private IllegalStateException unavailable() {
    return new IllegalStateException(
        "cannot read " + path + " from Kvorum: " + directory.trouble().orElse("no response yet"));
  }

  private synchronized List<ServiceInstance> current() {
    List<io.kvorum.discovery.ServiceInstance> latest = directory.instances();
    if (!latest.equals(source)) {
      Map<io.kvorum.discovery.ServiceInstance, ServiceInstance> next = new HashMap<>();
      List<io.kvorum.discovery.ServiceInstance> selected = selector.select(latest);
      for (var instance : selected) {
        ServiceInstance known = converted.get(instance);
        next.put(instance, known != null ? known : convert(instance));
      }
      converted = next;
      source = latest;
      instances = selected.stream().map(next::get).toList();
    }
    return instances;
  }

  private ServiceInstance convert(io.kvorum.discovery.ServiceInstance instance) {
    return new DefaultServiceInstance(
        ServiceInstanceIds.next(),
        instance.host(),
        instance.port(),
        Optional.empty(),
        secure || Boolean.parseBoolean(instance.metadata().get("secure")),
        instance.metadata(),
        Metadata.empty());
  }
}
