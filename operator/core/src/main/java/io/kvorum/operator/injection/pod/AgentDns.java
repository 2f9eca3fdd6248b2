package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.PodSpec;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.pod.Outcome.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The DNS server of an injected agent.
 *
 * @param ports the loopback ports, or none if the agent serves no DNS
 * @param resolver present if the agent is the pod's resolver
 * @param keepExpired how long instances stay after a mass expiry, or zero
 */
record AgentDns(SortedSet<Integer> ports, Optional<PodResolver> resolver, Duration keepExpired) {

  /** Returns what the pod can have of what it asks for, with a warning for the rest. */
  static AgentDns of(PodSpec spec, Wish wish, ClusterDns cluster, Consumer<String> warnings) {
    Wish.Dns asked = wish.dns();
    SortedSet<Integer> ports = new TreeSet<>();
    asked.port().ifPresent(ports::add);
    Optional<PodResolver> resolver =
        asked.resolver()
            ? PodResolver.of(
                spec, wish.declaration().namespace(), cluster, asked.fallback(), warnings)
            : Optional.empty();
    resolver.ifPresent(_ -> ports.add(PodResolver.PORT));
    return new AgentDns(ports, resolver, asked.keepExpired());
  }

  boolean isServed() {
    return !ports.isEmpty();
  }

  List<String> arguments() {
    if (!isServed()) {
      return List.of();
    }
    List<String> arguments = new ArrayList<>();
    arguments.add(
        ports.stream()
            .map(port -> PodResolver.ADDRESS + ":" + port)
            .collect(Collectors.joining(",", "--dns-listen=", "")));
    resolver.ifPresent(one -> arguments.add(one.argument()));
    if (keepExpired.isPositive()) {
      arguments.add("--dns-keep-expired=" + keepExpired.toSeconds() + "s");
    }
    return List.copyOf(arguments);
  }

  List<Operation> patch(PodSpec spec) {
    List<Operation> patch = new ArrayList<>();
    if (isServed()) {
      UnprivilegedPorts.patch(spec, ports.first()).ifPresent(patch::add);
    }
    resolver.ifPresent(one -> patch.addAll(one.patch()));
    return patch;
  }
}
