package io.kvorum.server.agent.dns;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * The settings of the DNS server. The constructor throws an {@link IllegalArgumentException} that
 * names the wrong option.
 *
 * @param listen loopback addresses, with port 0 for any free port; none for no server
 * @param domain the domain of the services
 * @param forward the upstream resolvers for all other names; none to refuse those names
 */
public record DnsSettings(
    List<InetSocketAddress> listen, String domain, List<InetSocketAddress> forward) {
  /** The default domain of the services. */
  public static final String DEFAULT_DOMAIN = "services.kvorum.local.";

  /** An exchange has the time to ask this many upstreams. */
  private static final int UPSTREAMS_MAX = 4;

  public DnsSettings {
    listen = List.copyOf(listen);
    forward = forward.stream().distinct().toList();
    for (InetSocketAddress address : listen) {
      if (address.isUnresolved() || !address.getAddress().isLoopbackAddress()) {
        throw new IllegalArgumentException(
            "--dns-listen=" + text(address) + " is not a loopback address");
      }
    }
    DnsNames.domain(domain);
    if (!forward.isEmpty() && listen.isEmpty()) {
      throw new IllegalArgumentException("--dns-forward needs --dns-listen");
    }
    if (forward.size() > UPSTREAMS_MAX) {
      throw new IllegalArgumentException(
          "--dns-forward takes at most " + UPSTREAMS_MAX + " addresses, not " + forward.size());
    }
    for (InetSocketAddress upstream : forward) {
      InetAddress host = upstream.getAddress();
      if (host.isAnyLocalAddress() || host.isMulticastAddress() || upstream.getPort() == 0) {
        throw new IllegalArgumentException(
            "--dns-forward=" + text(upstream) + " is not the address of one resolver");
      }
      if (listen.contains(upstream)) {
        throw new IllegalArgumentException(
            "--dns-forward="
                + text(upstream)
                + " is the agent's own address; name the resolvers that the pod would use without"
                + " the agent");
      }
    }
  }

  /** Returns an address as ADDRESS:PORT. */
  public static String text(InetSocketAddress address) {
    return NetUtil.toSocketAddressString(address);
  }
}
