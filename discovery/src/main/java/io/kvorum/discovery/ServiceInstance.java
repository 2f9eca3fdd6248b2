package io.kvorum.discovery;

import io.kvorum.client.ServiceEntry;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * One instance of a service.
 *
 * @param key under which it is registered, {@code services/orders/orders-1}
 * @param address {@code HOST:PORT}, an IPv6 address in brackets
 * @param metadata what it says of itself, by name; empty when it says nothing. Values that are no text are given as JSON
 */
public record ServiceInstance(String key, String address, Map<String, String> metadata) {
  private static final int PORT_MAX = 65_535;
  private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");

  public ServiceInstance {
    metadata = Map.copyOf(metadata);
    if (portOf(address) < 0) {
      throw new IllegalArgumentException("not HOST:PORT: " + address);
    }
  }

  /** The last part of the key: the pod's name. */
  public String name() {
    return key.substring(key.lastIndexOf('/') + 1);
  }

  /** Without brackets. */
  public String host() {
    String host = address.substring(0, address.lastIndexOf(':'));
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  /** From 1 to 65535. */
  public int port() {
    return portOf(address);
  }

  /** Returns the named ports, which are the valid port numbers in the metadata {@code port.NAME}, sorted by name. */
  public Map<String, Integer> ports() {
    Map<String, Integer> ports = new TreeMap<>();
    metadata.forEach(
        (name, value) -> {
          if (name.startsWith(ServiceEntry.PORT_PREFIX) && PORT.matcher(value).matches() && portNumber(value) > 0) {
            ports.put(name.substring(ServiceEntry.PORT_PREFIX.length()), portNumber(value));
          }
        });
    return Collections.unmodifiableMap(ports);
  }

  /** Returns {@code HOST:PORT} with a named port, or nothing if the instance has no port of this name. */
  public Optional<String> address(String portName) {
    return Optional.ofNullable(ports().get(portName)).map(port -> address.substring(0, address.lastIndexOf(':') + 1) + port);
  }

  /** Its share among the instances: {@code weight} of the metadata, 1 when there is none or it is no positive number. */
  public int weight() {
    try {
      return Math.max(1, Integer.parseInt(metadata.getOrDefault("weight", "1")));
    } catch (NumberFormatException none) {
      return 1;
    }
  }

  /** Where it runs: {@code zone} of the metadata. */
  public Optional<String> zone() {
    return Optional.ofNullable(metadata.get("zone"));
  }

  /** What it runs: {@code version} of the metadata. */
  public Optional<String> version() {
    return Optional.ofNullable(metadata.get("version"));
  }

  /** -1 when the address has none. */
  private static int portOf(String address) {
    int colon = address.lastIndexOf(':');
    String host = colon < 0 ? "" : address.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]") && host.length() > 2;
    if (host.isEmpty() || !bracketed && (host.indexOf(':') >= 0 || host.startsWith("["))) {
      return -1;
    }
    return portNumber(address.substring(colon + 1));
  }

  /** Returns -1 if the text is not a port. */
  private static int portNumber(String text) {
    try {
      int port = Integer.parseInt(text);
      return port > 0 && port <= PORT_MAX ? port : -1;
    } catch (NumberFormatException none) {
      return -1;
    }
  }

  /** As it is stored: {@code {"Op":0,"Addr":"HOST:PORT","Metadata":{...}}}; {@code Metadata} is null when there is none. */
  public String toJson() {
    return new ServiceEntry(address, metadata).toJson();
  }

  /**
   * Of what is stored.
   *
   * @return empty when it is no endpoint
   */
  static Optional<ServiceInstance> parse(String key, String value) {
    return ServiceEntry.parse(value).filter(entry -> portOf(entry.address()) > 0).map(entry -> new ServiceInstance(key, entry.address(), entry.metadata()));
  }
}
