package io.kvorum.discovery;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Selects the instances of a service by their metadata, and chooses one of their named ports.
 * Immutable.
 *
 * <pre>{@code
 * InstanceSelector.fromSettings(Map.of("zone", "a", "port", "grpc")).select(directory.instances())
 * }</pre>
 */
public final class InstanceSelector {
  private static final String PORT = "port";
  private static final String METADATA = "metadata.";

  private final Map<String, String> settings;

  private InstanceSelector(Map<String, String> settings) {
    this.settings = settings;
  }

  /**
   * Reads the settings {@code zone}, {@code version} and {@code metadata.KEY}, whose values an
   * instance must have exactly, and {@code port}, which names a port that it must have. Other
   * settings are ignored.
   *
   * @throws IllegalArgumentException if one of these settings is empty
   */
  public static InstanceSelector fromSettings(Map<String, String> settings) {
    Map<String, String> own = new TreeMap<>(settings);
    own.keySet().removeIf(name -> !isSetting(name));
    own.forEach((name, value) -> {
      if (value.isEmpty()) {
        throw new IllegalArgumentException(name + " is empty; give it a value or remove it");
      }
    });
    return new InstanceSelector(own);
  }

  /** Returns whether {@link #fromSettings} reads the setting with this name. */
  public static boolean isSetting(String name) {
    return List.of("zone", "version", PORT).contains(name) || name.startsWith(METADATA);
  }

  /** Returns the matching instances. If a port is named, their addresses have that port. */
  public List<ServiceInstance> select(List<ServiceInstance> instances) {
    return instances.stream()
        .filter(this::hasMetadata)
        .flatMap(instance -> atPort(instance).stream())
        .toList();
  }

  private boolean hasMetadata(ServiceInstance instance) {
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      String name = setting.getKey();
      String key = name.startsWith(METADATA) ? name.substring(METADATA.length()) : name;
      if (!name.equals(PORT) && !setting.getValue().equals(instance.metadata().get(key))) {
        return false;
      }
    }
    return true;
  }

  private Optional<ServiceInstance> atPort(ServiceInstance instance) {
    if (!settings.containsKey(PORT)) {
      return Optional.of(instance);
    }
    return instance
        .address(settings.get(PORT))
        .map(address -> new ServiceInstance(instance.key(), address, instance.metadata()));
  }

  /** Returns the settings, such as <code>{port=grpc, zone=a}</code>. */
  @Override
  public String toString() {
    return settings.toString();
  }
}
