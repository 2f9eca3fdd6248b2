package io.kvorum.stork;

import io.kvorum.client.FollowedInstances;
import io.kvorum.discovery.InstanceSelector;
import io.kvorum.discovery.ServiceDirectory;
import io.kvorum.discovery.StoreOptions;
import io.smallrye.stork.api.ServiceDiscovery;
import io.smallrye.stork.api.config.ConfigWithType;
import io.smallrye.stork.api.config.ServiceConfig;
import io.smallrye.stork.spi.StorkInfrastructure;
import io.smallrye.stork.spi.internal.ServiceDiscoveryLoader;
import java.lang.ref.Cleaner;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The Stork service discovery of the type {@code kvorum}.
 *
 * <p>Its attributes are {@code service} (default: the name of the Stork service), {@code prefix}
 * (default: {@code services/}), {@code secure} (whether the instances serve TLS; default: false),
 * {@code keep-expired} (a duration such as {@code 5m}; see {@link ServiceDirectory#open(String,
 * StoreOptions, Duration)}), the settings of {@link InstanceSelector#fromSettings} and the
 * connection settings of {@link StoreOptions#fromSettings}.
 */
public final class KvorumServiceDiscoveryLoader implements ServiceDiscoveryLoader {
  /** Stork never closes a discovery, and Quarkus's dev mode creates new ones at each reload. */
  private static final Cleaner CLEANER = Cleaner.create();

  /** Called by Stork. */
  public KvorumServiceDiscoveryLoader() {}

  @Override
  public String type() {
    return "kvorum";
  }

  @Override
  public ServiceDiscovery createServiceDiscovery(
      ConfigWithType config, String name, ServiceConfig ignored, StorkInfrastructure stork) {
    Map<String, String> settings = new HashMap<>(config.parameters());
    settings.remove("type");
    String service = Objects.requireNonNullElse(settings.remove("service"), name);
    String prefix = Objects.requireNonNullElse(settings.remove("prefix"), "services/");
    boolean secure = Boolean.parseBoolean(settings.remove("secure"));
    InstanceSelector selector;
    Duration keepExpired;
    StoreOptions options;
    try {
      keepExpired =
          FollowedInstances.parseKeepExpired(
              Objects.requireNonNullElse(settings.remove("keep-expired"), "0"));
      selector = InstanceSelector.fromSettings(settings);
      settings.keySet().removeIf(InstanceSelector::isSetting);
      options = StoreOptions.fromSettings(settings, System.getenv());
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "invalid service-discovery of the Stork service " + name + ": " + invalid.getMessage(),
          invalid);
    }
    String path =
        prefix.isEmpty() || prefix.endsWith("/") ? prefix + service : prefix + "/" + service;
    ServiceDirectory directory = ServiceDirectory.open(path, options, keepExpired);
    ServiceDiscovery discovery = new KvorumServiceDiscovery(path, directory, selector, secure);
    CLEANER.register(discovery, directory::close);
    return discovery;
  }
}
