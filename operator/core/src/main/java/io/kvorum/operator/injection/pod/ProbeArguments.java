package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Probe;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.ContainerArguments;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Gives the agent the readiness and startup probes of the registered container. */
final class ProbeArguments {
  // Kubernetes gives a probe these values by default. The agent's default period is shorter.
  private static final int PERIOD_SECONDS = 10;
  private static final int TIMEOUT_SECONDS = 1;
  private static final int SUCCESS_THRESHOLD = 1;
  private static final int FAILURE_THRESHOLD = 3;

  private final RegisteredPort port;
  private final String annotated;
  private final Consumer<String> warnings;
  private final List<String> arguments = new ArrayList<>();

  private ProbeArguments(RegisteredPort port, String annotated, Consumer<String> warnings) {
    this.port = port;
    this.annotated = annotated;
    this.warnings = warnings;
  }

  /**
   * Returns the arguments.
   *
   * @param annotated the URL that replaces the readiness probe's handler and any command, or empty
   * @return empty, after a warning, if a probe can never pass
   */
  static Optional<List<String>> of(
      RegisteredPort port, String annotated, Consumer<String> warnings) {
    ProbeArguments probes = new ProbeArguments(port, annotated, warnings);
    Optional<Container> container = port.container().filter(_ -> !annotated.equals("none"));
    if (container.map(Container::getReadinessProbe).isEmpty() && !annotated.isEmpty()) {
      probes.add("--readiness", annotated);
    }
    return container.map(probes::addProbes).orElse(true)
        ? Optional.of(List.copyOf(probes.arguments))
        : Optional.empty();
  }

  private boolean addProbes(Container container) {
    Probe readiness = container.getReadinessProbe();
    if (readiness != null) {
      if (!addProbe("readiness", readiness, container, !annotated.isEmpty())) {
        return false;
      }
      add(
          "--readiness-success-threshold",
          String.valueOf(orDefault(readiness.getSuccessThreshold(), SUCCESS_THRESHOLD)));
      add(
          "--readiness-failure-threshold",
          String.valueOf(orDefault(readiness.getFailureThreshold(), FAILURE_THRESHOLD)));
    }
    Probe startup = container.getStartupProbe();
    return startup == null || addProbe("startup", startup, container, false);
  }

  private boolean addProbe(String kind, Probe probe, Container container, boolean replaced) {
    String flag = "--" + kind;
    String subject = "the " + kind + "Probe of the container " + container.getName();
    if (ProbeUrls.isRequest(probe) && !replaced) {
      Optional<String> mistake = ProbeUrls.mistake(probe, container);
      if (mistake.isPresent()) {
        warnings.accept(
            "the pod is not registered, because " + subject + " " + mistake.get() + "; correct it");
        return false;
      }
      add(flag, ProbeUrls.url(probe, container));
      ProbeUrls.headers(probe).forEach(header -> add(flag + "-header", header));
    } else if (annotated.isEmpty()) {
      add(flag, "tcp://:" + port.number());
      warnings.accept(
          subject
              + " runs a command, which the agent cannot do; it checks instead that port "
              + port.number()
              + " is open. To check something else, set "
              + InjectionKeys.REGISTER_READINESS);
    } else {
      add(flag, annotated);
    }
    add(flag + "-initial-delay", orDefault(probe.getInitialDelaySeconds(), 0) + "s");
    add(flag + "-period", orDefault(probe.getPeriodSeconds(), PERIOD_SECONDS) + "s");
    add(flag + "-timeout", orDefault(probe.getTimeoutSeconds(), TIMEOUT_SECONDS) + "s");
    return true;
  }

  private void add(String flag, String value) {
    arguments.add(flag + "=" + ContainerArguments.literal(value));
  }

  private static int orDefault(Integer value, int byDefault) {
    return value == null || value <= 0 ? byDefault : value;
  }
}
