package io.kvorum.spring;

import java.util.List;
import java.util.concurrent.Callable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The discovery client for WebFlux applications, such as Spring Cloud Gateway. */
public final class KvorumReactiveDiscoveryClient implements ReactiveDiscoveryClient {
  private final KvorumDiscoveryClient client;

  KvorumReactiveDiscoveryClient(KvorumDiscoveryClient client) {
    this.client = client;
  }

  @Override
  public String description() {
    return "Kvorum Reactive Discovery Client";
  }

  @Override
  public Flux<ServiceInstance> getInstances(String serviceId) {
    return offload(() -> client.getInstances(serviceId));
  }

  @Override
  public Flux<String> getServices() {
    return offload(client::getServices);
  }

  /** The first lookup of a service blocks, which an event loop must not do. */
  private static <T> Flux<T> offload(Callable<List<T>> lookup) {
    return Mono.fromCallable(lookup)
        .subscribeOn(Schedulers.boundedElastic())
        .flatMapIterable(found -> found);
  }
}
