package io.kvorum.operator.injection.dns;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Optional;

/** Classifies IP addresses in the notation that both Kubernetes and the agent accept. */
public final class IpAddresses {
  private IpAddresses() {}

  /** Whether the text is an IP address, without brackets, a zone or leading zeros. */
  public static boolean isLiteral(String text) {
    return parse(text).isPresent();
  }

  /** Whether the text is the address of one host outside the pod. */
  public static boolean isRemote(String text) {
    return parse(text)
        .filter(ip -> !ip.isLoopbackAddress())
        .filter(ip -> !ip.isAnyLocalAddress() && !ip.isMulticastAddress())
        .isPresent();
  }

  private static Optional<InetAddress> parse(String text) {
    if (!text.matches("[0-9A-Fa-f:.]{2,45}")) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.ofLiteral(text))
          .filter(ip -> ip instanceof Inet6Address || ip.getHostAddress().equals(text));
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }
}
