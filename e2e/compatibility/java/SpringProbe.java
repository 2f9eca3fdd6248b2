package example;

import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** Exposes what the Spring example does not use. run.py copies this file into that project. */
@RestController
class SpringProbe {
  private final ApplicationContext context;
  private final ReactiveDiscoveryClient reactive;
  private final AtomicInteger heartbeats = new AtomicInteger();

  SpringProbe(ApplicationContext context, ReactiveDiscoveryClient reactive) {
    this.context = context;
    this.reactive = reactive;
  }

  @EventListener(HeartbeatEvent.class)
  void count() {
    heartbeats.incrementAndGet();
  }

  @GetMapping("/heartbeats")
  String heartbeats() {
    return heartbeats.toString();
  }

  @GetMapping("/zones")
  String zones() {
    return reactive
        .getServices()
        .concatMap(reactive::getInstances)
        .map(instance -> instance.getServiceId() + ":" + instance.getMetadata().get("zone"))
        .collectList()
        .map(Object::toString)
        .block();
  }

  @GetMapping("/readiness/{state}")
  String readiness(@PathVariable("state") ReadinessState state) {
    AvailabilityChangeEvent.publish(context, state);
    return state.name();
  }
}
