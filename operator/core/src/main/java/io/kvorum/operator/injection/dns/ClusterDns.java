package io.kvorum.operator.injection.dns;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * What the kubelet writes into the {@code resolv.conf} of a pod with {@code dnsPolicy:
 * ClusterFirst}.
 *
 * @param nameservers the kubelet's {@code clusterDNS}, or none if it is unknown
 * @param nodeSearches the search domains of the node, which follow those of the cluster
 */
public record ClusterDns(List<String> nameservers, String domain, List<String> nodeSearches) {
  /** The settings of an operator that does not know the cluster's DNS servers. */
  public static final ClusterDns UNKNOWN = new ClusterDns(List.of(), "", List.of());

  public ClusterDns {
    nameservers = List.copyOf(nameservers);
    nodeSearches =
        nodeSearches.stream()
            .map(search -> search.toLowerCase(Locale.ROOT).replaceFirst("\\.$", ""))
            .filter(search -> !search.isEmpty())
            .toList();
  }

  /**
   * Reads the settings from the {@code resolv.conf} of another pod. The API has no record of them,
   * and the Service {@code kube-dns} is the wrong address with some setups of NodeLocal DNSCache.
   *
   * @param namespace the namespace of that pod
   * @return {@link #UNKNOWN} unless the file has the search domains of {@code ClusterFirst}
   */
  public static ClusterDns fromResolvConf(String text, String namespace) {
    List<String> nameservers = new ArrayList<>();
    List<String> searches = List.of();
    for (String line : text.lines().toList()) {
      List<String> fields = List.of(line.strip().split("\\s+"));
      if (fields.size() > 1 && fields.getFirst().equals("nameserver")) {
        nameservers.add(fields.get(1));
      } else if (fields.getFirst().equals("search")) {
        searches = fields.stream().skip(1).map(name -> name.replaceFirst("\\.$", "")).toList();
      }
    }
    if (searches.size() < 3) {
      return UNKNOWN;
    }
    ClusterDns found =
        new ClusterDns(nameservers, searches.get(2), searches.subList(3, searches.size()));
    return found.clusterSearches(namespace).toList().equals(searches.subList(0, 3))
        ? found
        : UNKNOWN;
  }

  /**
   * Applies the installation's settings. An empty list overrides nothing.
   *
   * @param defaultDomain the domain if none was found
   */
  public ClusterDns overriddenBy(
      List<String> otherNameservers, List<String> otherSearches, String defaultDomain) {
    return new ClusterDns(
        otherNameservers.isEmpty() ? nameservers : otherNameservers,
        domain.isEmpty() ? defaultDomain : domain,
        otherSearches.isEmpty() ? nodeSearches : otherSearches);
  }

  /** Returns the search domains of a pod in this namespace. */
  public List<String> searches(String namespace) {
    return Stream.concat(clusterSearches(namespace), nodeSearches.stream()).toList();
  }

  private Stream<String> clusterSearches(String namespace) {
    return Stream.of(namespace + ".svc." + domain, "svc." + domain, domain);
  }
}
