package io.kvorum.server.agent.dns;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;

/**
 * Decides what a name below the domain means. The first form that matches something applies.
 *
 * <pre>
 * INSTANCE.SERVICE     one instance
 * all-of.SERVICE       a service, even if its dotted name also matches the first form
 * _GROUP._tcp          the main ports of a group
 * _PORT._tcp.GROUP     a named port of a group
 * GROUP                SERVICE, ZONE.by-zone.GROUP or VERSION.by-version.GROUP
 * </pre>
 *
 * <p>A service, a zone and a version can contain dots. The keywords separate them, so no dotted
 * service name may contain a keyword. A name that only has other names below it exists without
 * records, because NXDOMAIN would deny those names too (RFC 8020).
 */
final class ZoneNames {
  private static final String TCP = "_tcp";
  private static final String ALL_OF = "all-of";
  private static final Map<String, Function<ServiceInstance, String>> SELECTORS =
      Map.of("by-zone", ServiceInstance::zone, "by-version", ServiceInstance::version);
  private static final Set<String> KEYWORDS = Set.of(TCP, ALL_OF, "by-zone", "by-version");
  private static final Pattern SERVICE_LABEL =
      Pattern.compile("[a-z0-9_-]{1," + DnsNames.LABEL_MAX + "}");

  /** The meaning of a name. */
  sealed interface Node {
    /** The name does not exist. */
    record Missing() implements Node {}

    /** The name exists only because of the names below it. */
    record Empty() implements Node {}

    /** One instance, or several whose names differ only in case or that share an address. */
    record Instance(List<ServiceInstance> instances) implements Node {}

    /** Instances with their addresses and main ports. */
    record Service(String service, List<ServiceInstance> instances) implements Node {}

    /** One port of each instance. */
    record Ports(
        String service, List<ServiceInstance> instances, ToIntFunction<ServiceInstance> port)
        implements Node {}
  }

  /**
   * The instances that a group's name selects.
   *
   * @param partial whether the name is a suffix of a longer service name, zone or version
   */
  private record Group(String service, List<ServiceInstance> instances, boolean partial) {}

  private final ServiceTable table;

  ZoneNames(ServiceTable table) {
    this.table = table;
  }

  /** Returns whether DNS can serve a service with this lower-case name. */
  static boolean isServiceName(String name) {
    List<String> labels = Arrays.asList(name.split("\\.", -1));
    boolean hasKeyword =
        labels.size() == 1 ? name.equals(TCP) : labels.stream().anyMatch(KEYWORDS::contains);
    return !hasKeyword && labels.stream().allMatch(SERVICE_LABEL.asMatchPredicate());
  }

  /** Returns the label under which {@link #find} finds an instance that has an address. */
  static String label(String service, ServiceInstance instance) {
    return DnsNames.isLabel(instance.name()) && mayNameInstance(instance.name(), service)
        ? instance.name()
        : instance.addressLabel();
  }

  /** In front of a dotted service name, a keyword is always a keyword. */
  private static boolean mayNameInstance(String label, String service) {
    return !KEYWORDS.contains(label) || !service.contains(".");
  }

  /** Returns the meaning of one or more labels, without those of the domain. */
  Node find(List<String> labels) {
    if (labels.stream().anyMatch(label -> label.contains("."))) {
      return new Node.Missing();
    }
    String first = labels.getFirst();
    List<String> rest = labels.subList(1, labels.size());
    String service = String.join(".", rest);
    List<ServiceInstance> all = table.instances(service);
    List<ServiceInstance> named = mayNameInstance(first, service) ? named(all, first) : List.of();
    if (!named.isEmpty()) {
      return new Node.Instance(named);
    }
    if (first.equals(ALL_OF) && !all.isEmpty()) {
      return new Node.Service(service, all);
    }
    if (labels.getLast().equals(TCP)) {
      return mainPorts(labels.subList(0, labels.size() - 1));
    }
    if (first.equals(TCP)) {
      return emptyIf(
          group(rest).instances().stream().anyMatch(instance -> !instance.namedPorts().isEmpty()));
    }
    if (first.startsWith("_") && !rest.isEmpty() && rest.getFirst().equals(TCP)) {
      return namedPorts(first.substring(1), group(rest.subList(1, rest.size())));
    }
    Group group = group(labels);
    return group.instances().isEmpty()
        ? emptyIf(group.partial())
        : new Node.Service(group.service(), group.instances());
  }

  private static List<ServiceInstance> named(List<ServiceInstance> instances, String label) {
    List<ServiceInstance> named = filter(instances, instance -> instance.name().equals(label));
    return named.isEmpty() && label.startsWith(ServiceInstance.ADDRESS_LABEL)
        ? filter(instances, instance -> instance.addressLabel().equals(label))
        : named;
  }

  private Node mainPorts(List<String> labels) {
    if (labels.isEmpty()) {
      return new Node.Empty();
    }
    if (labels.getFirst().startsWith("_")) {
      Group group = group(DnsNames.labels(String.join(".", labels).substring(1)));
      if (!group.instances().isEmpty()) {
        return new Node.Ports(group.service(), group.instances(), ServiceInstance::port);
      }
    }
    Group above = group(labels);
    return emptyIf(
        above.partial()
            || above.instances().stream()
                .anyMatch(instance -> !instance.zone().isEmpty() || !instance.version().isEmpty()));
  }

  private static Node namedPorts(String name, Group group) {
    List<ServiceInstance> instances =
        filter(group.instances(), instance -> instance.namedPorts().containsKey(name));
    return instances.isEmpty()
        ? new Node.Missing()
        : new Node.Ports(group.service(), instances, instance -> instance.namedPorts().get(name));
  }

  private Group group(List<String> labels) {
    for (int i = 0; i < labels.size() - 1; i++) {
      Function<ServiceInstance, String> selector = SELECTORS.get(labels.get(i));
      if (selector != null) {
        Group whole = group(labels.subList(i + 1, labels.size()));
        return selected(whole, selector, String.join(".", labels.subList(0, i)));
      }
    }
    String service = String.join(".", labels);
    return new Group(service, table.instances(service), table.hasServicesBelow(service));
  }

  private static Group selected(
      Group whole, Function<ServiceInstance, String> selector, String wanted) {
    String suffix = wanted.isEmpty() ? "" : "." + wanted;
    List<ServiceInstance> candidates =
        filter(whole.instances(), instance -> !selector.apply(instance).isEmpty());
    return new Group(
        whole.service(),
        filter(candidates, instance -> selector.apply(instance).equals(wanted)),
        candidates.stream().map(selector).anyMatch(value -> value.endsWith(suffix)));
  }

  private static List<ServiceInstance> filter(
      List<ServiceInstance> instances, Predicate<ServiceInstance> wanted) {
    return instances.stream().filter(wanted).toList();
  }

  private static Node emptyIf(boolean hasNamesBelow) {
    return hasNamesBelow ? new Node.Empty() : new Node.Missing();
  }
}
