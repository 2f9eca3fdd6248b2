package io.kvorum.spring;

import io.kvorum.discovery.ServiceInstance;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;

/**
 * Keeps the application registered while its readiness state is {@code ACCEPTING_TRAFFIC}. At
 * shutdown, the entry is removed before the web server stops.
 */
public final class KvorumAutoRegistration implements AutoServiceRegistration {
  private static final System.Logger LOG = System.getLogger(KvorumAutoRegistration.class.getName());

  private final ApplicationContext context;
  private final KvorumServiceRegistry registry;
  private final KvorumProperties properties;
  private final InetUtils network;
  private Optional<Registration> registered = Optional.empty();

  KvorumAutoRegistration(
      ApplicationContext context,
      KvorumServiceRegistry registry,
      KvorumProperties properties,
      InetUtils network) {
    this.context = context;
    this.registry = registry;
    this.properties = properties;
    this.network = network;
  }

  @EventListener
  synchronized void onReadiness(AvailabilityChangeEvent<ReadinessState> event) {
    if (event.getSource() instanceof ApplicationContext source && !source.equals(context)) {
      return; // The event of a child context, such as that of a separate management port.
    }
    if (event.getState() == ReadinessState.REFUSING_TRAFFIC) {
      deregister();
    } else if (registered.isEmpty()) {
      registered = describeApplication();
      registered.ifPresent(this::register);
    }
  }

  @EventListener
  synchronized void onClose(ContextClosedEvent event) {
    if (event.getApplicationContext().equals(context)) {
      deregister();
    }
  }

  private void register(Registration instance) {
    LOG.log(
        System.Logger.Level.INFO,
        "Registering {0} in Kvorum as an instance of {1}",
        instance.getUri(),
        instance.getServiceId());
    registry.register(instance);
    context.publishEvent(new InstanceRegisteredEvent<>(this, properties.registration()));
  }

  private void deregister() {
    registered.ifPresent(registry::deregister);
    registered = Optional.empty();
  }

  private Optional<Registration> describeApplication() {
    Environment environment = context.getEnvironment();
    KvorumProperties.Instance own = properties.registration();
    Integer port =
        own.port() != null
            ? own.port()
            : environment.getProperty("local.server.port", Integer.class);
    if (port == null) {
      LOG.log(
          System.Logger.Level.INFO,
          "Not registering in Kvorum: there is no web server and no kvorum.registration.port");
      return Optional.empty();
    }
    String service =
        own.service() != null ? own.service() : environment.getProperty("spring.application.name");
    if (service == null || service.isEmpty() || service.contains("/")) {
      throw new IllegalStateException(
          "cannot register in Kvorum: set spring.application.name or kvorum.registration.service"
              + " to a name without a slash, or set kvorum.registration.enabled=false");
    }
    String host = own.host() != null ? own.host() : environment.getProperty("POD_IP");
    if (host == null) {
      host = network.findFirstNonLoopbackHostInfo().getIpAddress();
    }
    Map<String, String> metadata = new HashMap<>(own.metadata());
    if (own.secure()) {
      metadata.put(KvorumServiceInstance.SECURE, "true");
    }
    String name = Objects.requireNonNullElse(own.instanceId(), host + "-" + port);
    String key = properties.prefix() + service + "/" + name;
    String address = KvorumServiceRegistry.address(host, port);
    return Optional.of(
        new KvorumServiceInstance(service, new ServiceInstance(key, address, metadata)));
  }
}
