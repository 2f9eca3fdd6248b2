package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Sysctl;
import io.kvorum.operator.injection.pod.Outcome.Operation;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets the agent, which has no capabilities, listen on a port below 1024. The restricted Pod
 * Security Standard allows the sysctl for that, and it affects only the pod's network namespace.
 */
final class UnprivilegedPorts {
  private static final String SYSCTL = "net.ipv4.ip_unprivileged_port_start";
  private static final int KERNEL_DEFAULT = 1024;

  private UnprivilegedPorts() {}

  /** Returns why the agent cannot listen on the port, if the pod's own sysctl forbids that. */
  static Optional<String> obstacle(PodSpec spec, int port) {
    return own(spec)
        .map(sysctl -> String.valueOf(sysctl.getValue()).strip())
        .filter(start -> !start.matches("[0-9]{1,5}") || Integer.parseInt(start) > port)
        .map(_ -> "the pod's sysctl " + SYSCTL + " reserves port " + port + "; lower or remove it");
  }

  /** Returns the patch that opens the port, if the pod needs one. */
  static Optional<Operation> patch(PodSpec spec, int port) {
    if (port >= KERNEL_DEFAULT || own(spec).isPresent()) {
      return Optional.empty();
    }
    // Some container runtimes default to 0. A higher value would take ports from the application.
    Sysctl sysctl = new Sysctl(SYSCTL, "0");
    if (spec.getSecurityContext() == null) {
      return Optional.of(
          Operation.add("/spec/securityContext", Map.of("sysctls", List.of(sysctl))));
    }
    return Optional.of(
        spec.getSecurityContext().getSysctls().isEmpty()
            ? Operation.add("/spec/securityContext/sysctls", List.of(sysctl))
            : Operation.add("/spec/securityContext/sysctls/-", sysctl));
  }

  private static Optional<Sysctl> own(PodSpec spec) {
    return Optional.ofNullable(spec.getSecurityContext()).stream()
        .flatMap(context -> context.getSysctls().stream())
        .filter(sysctl -> SYSCTL.equals(String.valueOf(sysctl.getName()).replace('/', '.')))
        .findFirst();
  }
}
