package io.kvorum.operator.shared.certificates;

import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.util.IPAddress;

/**
 * What a leaf certificate says of its holder. It serves for both ends of a connection.
 *
 * @param commonName the subject's common name; the store takes it for a user's name when users are enabled and certificates are demanded; empty for an agent that logs in with a password
 * @param dnsNames host names, wildcards allowed
 * @param addresses IP addresses
 */
public record Leaf(String commonName, List<String> dnsNames, List<String> addresses) {
  /** X.509's bound of a common name. */
  private static final int COMMON_NAME = 64;

  public Leaf {
    if (commonName.length() > COMMON_NAME) {
      throw new IllegalArgumentException("common name longer than " + COMMON_NAME + ": " + commonName);
    }
    dnsNames = dnsNames.stream().distinct().sorted(Comparator.naturalOrder()).toList();
    addresses = addresses.stream().distinct().sorted(Comparator.naturalOrder()).toList();
  }

  /** This leaf with more DNS names and IP addresses. What has a colon and is no IPv6 address is left out: no certificate can hold it. */
  public Leaf with(List<String> hosts) {
    Stream<String> names = hosts.stream().filter(host -> !IPAddress.isValid(host) && !host.contains(":"));
    Stream<String> more = hosts.stream().filter(IPAddress::isValid).map(Leaf::canonical);
    return new Leaf(commonName, Stream.concat(dnsNames.stream(), names).toList(), Stream.concat(addresses.stream(), more).toList());
  }

  /** Returns the subject as X500Principal reports it. A subject must not be empty. */
  public String subject() {
    return commonName.isEmpty() ? "O=kvorum-agent" : "CN=" + commonName;
  }

  /** All names and addresses, written as X509Certificate reports them. */
  Set<String> subjectAlternativeNames() {
    return Stream.concat(dnsNames.stream(), addresses.stream().map(Leaf::canonical)).collect(Collectors.toSet());
  }

  private static String canonical(String address) {
    return InetAddress.ofLiteral(address).getHostAddress();
  }
}
