package io.kvorum.server.agent.dns;

import io.kvorum.server.agent.dns.ZoneNames.Node;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * The records of the registered services. Pure. {@link ZoneNames} defines their names.
 *
 * <p>A name whose instances all registered the same host name is a CNAME. A name can have only one
 * CNAME, and no addresses beside it (RFC 2181, section 10.1). So a name with several host names, or
 * with host names and addresses, gets the addresses of all of them as its own. The name of a
 * service answers an SRV query in either case, because a CNAME would lose the ports.
 */
final class Zone {
  /** The most host names whose addresses one answer contains. */
  static final int HOSTS_MAX = 128;

  /** More records than this fit into no message. */
  private static final int RECORDS_MAX = 4_096;

  private final String domain;
  private final List<String> domainLabels;
  private final ServiceTable table;
  private final ZoneNames names;

  /**
   * What the zone knows about a question.
   *
   * @param hosts names outside the zone, whose addresses {@linkplain Answer#withAddresses belong}
   *     in the answer
   */
  record Result(Answer answer, List<String> hosts) {
    Result(Answer answer) {
      this(answer, List.of());
    }
  }

  /** Creates the zone of a domain that {@link DnsNames#domain} has returned. */
  Zone(String domain, ServiceTable table) {
    this.domain = domain;
    this.domainLabels = DnsNames.labels(domain);
    this.table = table;
    this.names = new ZoneNames(table);
  }

  boolean contains(List<String> labels) {
    int inside = labels.size() - domainLabels.size();
    return inside >= 0 && labels.subList(inside, labels.size()).equals(domainLabels);
  }

  /** Answers a question of class IN for a name with these lower-case labels. */
  Result answer(List<String> labels, int type) {
    if (!contains(labels)) {
      return new Result(Answer.failure(Answer.REFUSED));
    }
    boolean known = table.isKnown();
    Result result =
        labels.size() == domainLabels.size() ? new Result(apex(type)) : answer(find(labels), type);
    // Checked twice, so that a table which is loaded or dropped meanwhile does not deny a name.
    return known && table.isKnown() ? result : new Result(Answer.failure(Answer.SERVER_FAILURE));
  }

  private Node find(List<String> labels) {
    return labels.size() == domainLabels.size()
        ? new Node.Empty()
        : names.find(labels.subList(0, labels.size() - domainLabels.size()));
  }

  private Answer apex(int type) {
    return switch (type) {
      case Resource.SOA, Resource.ANY ->
          Answer.found(List.of(Resource.authority(domain, table.serial())), List.of());
      case Resource.NS -> Answer.found(List.of(Resource.nameServer(domain)), List.of());
      default -> empty(Answer.NO_ERROR);
    };
  }

  private Result answer(Node node, int type) {
    boolean wantsPorts = type == Resource.SRV || type == Resource.ANY;
    return switch (node) {
      case Node.Missing() -> new Result(empty(Answer.NAME_ERROR));
      case Node.Empty() -> new Result(empty(Answer.NO_ERROR));
      case Node.Instance(var instances) -> addresses(instances, type);
      case Node.Ports(var service, var instances, var port) ->
          new Result(wantsPorts ? ports(service, instances, port) : empty(Answer.NO_ERROR));
      case Node.Service(var service, var instances) ->
          wantsPorts
              ? new Result(
                  ports(service, instances, ServiceInstance::port)
                      .withAddresses(literals(instances, type)))
              : addresses(instances, type);
    };
  }

  private Result addresses(List<ServiceInstance> instances, int type) {
    String host = DnsNames.absolute(instances.getFirst().host());
    boolean isAlias =
        instances.stream()
            .allMatch(one -> one.address().isEmpty() && DnsNames.absolute(one.host()).equals(host));
    Answer start =
        isAlias ? Answer.found(List.of(Resource.alias(host)), List.of()) : empty(Answer.NO_ERROR);
    if (type != Resource.A && type != Resource.AAAA) {
      return new Result(start.withAddresses(literals(instances, type)));
    }
    // A host name can itself be a name of the zone. Each is followed once, so a cycle ends.
    List<InetAddress> found = new ArrayList<>();
    List<String> outside = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    Deque<List<ServiceInstance>> open = new ArrayDeque<>(List.of(instances));
    while (!open.isEmpty()) {
      List<ServiceInstance> next = open.remove();
      found.addAll(literals(next, type));
      for (ServiceInstance instance : next) {
        if (instance.address().isEmpty()
            && seen.size() < HOSTS_MAX
            && seen.add(DnsNames.absolute(instance.host()))) {
          List<String> labels = DnsNames.labels(instance.host());
          if (contains(labels)) {
            open.add(instancesWithAddresses(find(labels)));
          } else {
            outside.add(instance.host());
          }
        }
      }
    }
    return new Result(start.withAddresses(found), outside);
  }

  private static List<ServiceInstance> instancesWithAddresses(Node node) {
    return switch (node) {
      case Node.Instance instance -> instance.instances();
      case Node.Service service -> service.instances();
      case Node.Missing _, Node.Empty _, Node.Ports _ -> List.of();
    };
  }

  private static List<InetAddress> literals(List<ServiceInstance> instances, int type) {
    return instances.stream()
        .filter(instance -> instance.address().isPresent())
        .map(instance -> instance.address().get())
        .filter(address -> type == Resource.ANY || Resource.typeOf(address) == type)
        .distinct()
        .limit(RECORDS_MAX)
        .toList();
  }

  /** The instances that clients prefer come first, so that a truncated response keeps them. */
  private Answer ports(
      String service, List<ServiceInstance> instances, ToIntFunction<ServiceInstance> port) {
    Set<Resource> answers = new LinkedHashSet<>();
    Set<Resource> additional = new LinkedHashSet<>();
    instances.stream()
        .filter(instance -> port.applyAsInt(instance) > 0)
        .sorted(Comparator.comparingInt(ServiceInstance::priority))
        .limit(RECORDS_MAX)
        .forEach(instance -> {
          String target = target(service, instance);
          if (fits(target)) {
            answers.add(Resource.service(instance, port.applyAsInt(instance), target));
            instance.address().ifPresent(at -> additional.add(Resource.address(target, at)));
          }
        });
    return answers.isEmpty()
        ? empty(Answer.NO_ERROR)
        : Answer.found(List.copyOf(answers), List.copyOf(additional));
  }

  private String target(String service, ServiceInstance instance) {
    if (instance.address().isEmpty()) {
      return DnsNames.absolute(instance.host());
    }
    String suffix = "." + service + "." + domain;
    String named = ZoneNames.label(service, instance) + suffix;
    return fits(named) ? named : instance.addressLabel() + suffix;
  }

  private static boolean fits(String absoluteName) {
    return absoluteName.length() <= DnsNames.NAME_MAX + 1;
  }

  private Answer empty(int code) {
    return new Answer(
        code, true, List.of(), List.of(Resource.authority(domain, table.serial())), List.of());
  }
}
