package io.kvorum.spring;

import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/**
 * Keeps the application registered while its readiness state is {@code ACCEPTING_TRAFFIC}. At
 * shutdown, the entry is removed before the web server stops.
 */
public final class KvorumAutoRegistration implements AutoServiceRegistration {
  private static final System.Logger LOG = System.getLogger(KvorumAutoRegistration.class.getName());

  private final ApplicationContext context;
  private final KvorumServiceRegistry registry;
  private final KvorumProperties properties;
  private final KvorumRegistration registration;
  private boolean registered;

  KvorumAutoRegistration(
      ApplicationContext context,
      KvorumServiceRegistry registry,
      KvorumProperties properties,
      KvorumRegistration registration) {
    this.context = context;
    this.registry = registry;
    this.properties = properties;
    this.registration = registration;
    registration.setSelfRegistering();
  }

  @EventListener
  synchronized void onReadiness(AvailabilityChangeEvent<ReadinessState> event) {
    if (event.getSource() instanceof ApplicationContext source && !source.equals(context)) {
      return; // The event of a child context, such as that of a separate management port.
    }
    if (event.getState() == ReadinessState.REFUSING_TRAFFIC) {
      deregister();
    } else if (!registered) {
      register();
    }
  }

  @EventListener
  synchronized void onClose(ContextClosedEvent event) {
    if (event.getApplicationContext().equals(context)) {
      deregister();
    }
  }

  private void register() {
    if (registration.getPort() == -1) {
      LOG.log(
          System.Logger.Level.INFO,
          "Not registering in Kvorum: there is no web server and no kvorum.registration.port");
      return;
    }
    String service = registration.getServiceId();
    if (service.isEmpty() || service.contains("/")) {
      throw new IllegalStateException(
          "cannot register in Kvorum: set spring.application.name or kvorum.registration.service"
              + " to a name without a slash, or set kvorum.registration.enabled=false");
    }
    LOG.log(
        System.Logger.Level.INFO,
        "Registering {0} in Kvorum as an instance of {1}",
        registration.getUri(),
        service);
    registry.register(registration);
    registered = true;
    context.publishEvent(new InstanceRegisteredEvent<>(this, properties.registration()));
  }

  private void deregister() {
    if (registered) {
      registry.deregister(registration);
      registered = false;
    }
  }
}
