package io.kvorum.server.agent.dns;

import io.kvorum.client.ServiceEntry;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What DNS serves of one registered instance. All names are in lower case, except for the host.
 *
 * @param name the last part of its key
 * @param host the address or host name that it registered
 * @param address empty if the host is a name
 * @param port the main port, or 0
 * @param namedPorts the metadata {@code port.NAME}, by name
 * @param priority the metadata {@code priority}, by default 0; clients prefer the lowest
 * @param weight the metadata {@code weight}, by default 1
 * @param zone the metadata {@code zone}, or the empty string
 * @param version the metadata {@code version}, or the empty string
 */
public record ServiceInstance(
    String name,
    String host,
    Optional<InetAddress> address,
    int port,
    Map<String, Integer> namedPorts,
    int priority,
    int weight,
    String zone,
    String version) {
  /** The start of a label that names an instance by its address. */
  static final String ADDRESS_LABEL = "ip-";

  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,5}");
  private static final int NUMBER_MAX = 65_535;

  /** Returns the instance, or nothing if the entry's address is neither HOST nor HOST:PORT. */
  static Optional<ServiceInstance> of(String instance, ServiceEntry entry, SharedTexts texts) {
    String address = entry.address();
    int colon = address.lastIndexOf(':');
    boolean bare =
        colon < 0
            || address.endsWith("]")
            || (address.indexOf(':') != colon && !address.startsWith("["));
    String host = unbracketed(bare ? address : address.substring(0, colon));
    int port = bare ? 0 : number(address.substring(colon + 1), -1);
    Optional<InetAddress> literal = literal(host);
    if (port < 0 || (literal.isEmpty() && !DnsNames.isHostName(host))) {
      return Optional.empty();
    }
    Map<String, String> metadata = entry.metadata();
    return Optional.of(
        new ServiceInstance(
            instance.toLowerCase(Locale.ROOT),
            host,
            literal,
            port,
            namedPorts(metadata, texts),
            number(metadata.getOrDefault("priority", ""), 0),
            number(metadata.getOrDefault("weight", ""), 1),
            texts.lowerCase(metadata.getOrDefault("zone", "")),
            texts.lowerCase(metadata.getOrDefault("version", ""))));
  }

  private static Map<String, Integer> namedPorts(Map<String, String> metadata, SharedTexts texts) {
    Map<String, Integer> ports = new HashMap<>();
    metadata.forEach((key, value) -> {
      if (key.startsWith(ServiceEntry.PORT_PREFIX) && number(value, 0) > 0) {
        String name = key.substring(ServiceEntry.PORT_PREFIX.length());
        ports.put(texts.lowerCase(name), number(value, 0));
      }
    });
    return Map.copyOf(ports);
  }

  private static String unbracketed(String host) {
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }

  private static Optional<InetAddress> literal(String host) {
    try {
      return host.indexOf('%') >= 0 ? Optional.empty() : Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException name) {
      return Optional.empty();
    }
  }

  private static int number(String text, int otherwise) {
    if (!NUMBER.matcher(text).matches()) {
      return otherwise;
    }
    int number = Integer.parseInt(text);
    return number <= NUMBER_MAX ? number : otherwise;
  }

  /** Returns an entry from which {@link #of} makes an equal instance. */
  ServiceEntry toEntry() {
    Map<String, String> metadata = new HashMap<>();
    namedPorts.forEach(
        (label, number) -> metadata.put(ServiceEntry.PORT_PREFIX + label, number.toString()));
    metadata.put("priority", priority == 0 ? "" : Integer.toString(priority));
    metadata.put("weight", weight == 1 ? "" : Integer.toString(weight));
    metadata.put("zone", zone);
    metadata.put("version", version);
    metadata.values().removeIf(String::isEmpty);
    return new ServiceEntry((host.contains(":") ? "[" + host + "]" : host) + ":" + port, metadata);
  }

  /** Returns a label such as {@code ip-0a000001}, or the empty string if the host is a name. */
  String addressLabel() {
    return address
        .map(known -> ADDRESS_LABEL + HexFormat.of().formatHex(known.getAddress()))
        .orElse("");
  }
}
