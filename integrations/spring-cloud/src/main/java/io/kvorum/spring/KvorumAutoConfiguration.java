package io.kvorum.spring;

import io.kvorum.discovery.StoreOptions;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.ConditionalOnDiscoveryEnabled;
import org.springframework.cloud.client.ConditionalOnReactiveDiscoveryEnabled;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/**
 * Sets up discovery and registration from the {@link KvorumProperties}. A bean of the type {@link
 * StoreOptions} replaces their connection settings.
 */
@AutoConfiguration(
    beforeName = {
      "org.springframework.cloud.client.CommonsClientAutoConfiguration",
      "org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration",
      "org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration"
    })
@ConditionalOnDiscoveryEnabled
@ConditionalOnProperty(name = "kvorum.enabled", matchIfMissing = true)
@EnableConfigurationProperties({KvorumProperties.class, KvorumDiscoveryProperties.class})
public class KvorumAutoConfiguration {
  KvorumAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  StoreOptions kvorumStoreOptions(KvorumProperties properties) {
    return properties.storeOptions();
  }

  @Bean
  HeartbeatPublisher kvorumHeartbeatPublisher(ApplicationContext context) {
    return new HeartbeatPublisher(context);
  }

  @Bean
  KvorumDiscoveryClient kvorumDiscoveryClient(
      StoreOptions options,
      KvorumProperties properties,
      KvorumDiscoveryProperties discovery,
      HeartbeatPublisher heartbeats) {
    return new KvorumDiscoveryClient(
        options,
        properties.prefix(),
        properties.timeout(),
        discovery.keepExpired(),
        heartbeats::publish);
  }

  @Bean
  KvorumServiceRegistry kvorumServiceRegistry(StoreOptions options, KvorumProperties properties) {
    return new KvorumServiceRegistry(options, properties.prefix(), properties.registration().ttl());
  }

  /** The Actuator's endpoint needs exactly one, so an application's own replaces it. */
  @Bean
  @ConditionalOnMissingBean(Registration.class)
  KvorumRegistration kvorumRegistration(
      KvorumProperties properties, Environment environment, InetUtils network) {
    return new KvorumRegistration(properties.registration(), environment, network);
  }

  @Bean
  @ConditionalOnProperty(
      name = {
        "kvorum.registration.enabled",
        "spring.cloud.service-registry.auto-registration.enabled"
      },
      matchIfMissing = true)
  KvorumAutoRegistration kvorumAutoRegistration(
      ApplicationContext context,
      KvorumServiceRegistry registry,
      KvorumProperties properties,
      ObjectProvider<KvorumRegistration> bean,
      InetUtils network) {
    KvorumRegistration registration =
        bean.getIfAvailable(() ->
            new KvorumRegistration(properties.registration(), context.getEnvironment(), network));
    return new KvorumAutoRegistration(context, registry, properties, registration);
  }

  /** Loaded only in applications that have WebFlux. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnReactiveDiscoveryEnabled
  static class Reactive {
    @Bean
    KvorumReactiveDiscoveryClient kvorumReactiveDiscoveryClient(KvorumDiscoveryClient client) {
      return new KvorumReactiveDiscoveryClient(client);
    }
  }
}
