package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.shared.objects.ContainerArguments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Builds the arguments with which an agent registers its pod. */
final class RegistrationArguments {
  private static final String METADATA = "--register-metadata=";

  /** An entry holds each named port in the metadata with this prefix. */
  private static final String PORT_PREFIX = "port.";

  private RegistrationArguments() {}

  /** Returns the arguments, or none after a warning if the pod can never become ready. */
  static List<String> of(Pod pod, Wish wish, RegisteredPort port, Consumer<String> warnings) {
    Wish.Registration registration = wish.registration().orElseThrow();
    if (port.container().isEmpty()
        && registration.readiness().isEmpty()
        && pod.getSpec().getContainers().stream().anyMatch(c -> c.getReadinessProbe() != null)) {
      warnings.accept(
          "no container declares the port %d, so the agent runs no readinessProbe and checks only that the port is open; add it to the ports of its container"
              .formatted(port.number()));
    }
    Optional<List<String>> probes = ProbeArguments.of(port, registration.readiness(), warnings);
    if (probes.isEmpty()) {
      return List.of();
    }
    List<String> arguments = new ArrayList<>();
    arguments.add("--register=" + wish.declaration().service());
    arguments.add("--register-port=" + port.number());
    Map<String, String> metadata = registration.metadata();
    metadata.forEach(
        (key, value) -> arguments.add(METADATA + key + "=" + ContainerArguments.literal(value)));
    if (!metadata.containsKey("zone")) {
      arguments.add(METADATA + "zone=$(POD_ZONE)");
    }
    if (!metadata.containsKey("version")
        && pod.getMetadata().getLabels().containsKey(Sidecar.VERSION_LABEL)) {
      arguments.add(METADATA + "version=$(POD_VERSION)");
    }
    port.namedPorts()
        .forEach((name, number) -> {
          // The annotation wins. The agent would not start with two numbers for one name.
          if (!metadata.containsKey(PORT_PREFIX + name)) {
            arguments.add("--register-named-port=" + name + "=" + number);
          }
        });
    arguments.addAll(probes.get());
    return List.copyOf(arguments);
  }
}
