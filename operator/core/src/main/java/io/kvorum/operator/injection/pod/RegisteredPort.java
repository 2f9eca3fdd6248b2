package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.kvorum.operator.shared.keys.InjectionKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The port under which a pod is registered.
 *
 * @param container the container that serves the port, if that is known
 * @param namedPorts all named TCP ports of the pod, except those of a service mesh's proxy
 */
record RegisteredPort(int number, Optional<Container> container, Map<String, Integer> namedPorts) {
  private static final int PORT_MAX = 65_535;

  private record Listener(Container container, ContainerPort port) {
    boolean matches(String wanted) {
      return wanted.isEmpty()
          || wanted.equals(String.valueOf(port.getContainerPort()))
          || wanted.equals(port.getName());
    }
  }

  /**
   * Finds the port.
   *
   * @param wanted its number or name, or empty for the only TCP port of the regular containers
   * @return empty after a problem
   */
  static Optional<RegisteredPort> of(PodSpec spec, String wanted, Consumer<String> problems) {
    List<Listener> regular = listeners(spec.getContainers().stream()).toList();
    List<Listener> chosen = regular.stream().filter(one -> one.matches(wanted)).toList();
    if (chosen.isEmpty() && !wanted.isEmpty()) {
      chosen = listeners(sidecars(spec)).filter(one -> one.matches(wanted)).toList();
    }
    if (chosen.size() == 1) {
      Listener listener = chosen.getFirst();
      return Optional.of(
          of(spec, listener.port().getContainerPort(), Optional.of(listener.container())));
    }
    if (chosen.isEmpty() && wanted.matches("[0-9]+")) {
      int number = Integer.parseInt(wanted);
      if (number >= 1 && number <= PORT_MAX) {
        return Optional.of(of(spec, number, ownerOfUndeclared(spec, number)));
      }
      problems.accept(
          InjectionKeys.REGISTER_PORT + " must be a number from 1 to 65535, not " + wanted);
    } else if (!wanted.isEmpty()) {
      String who = chosen.isEmpty() ? "no container has" : "several containers have";
      problems.accept(InjectionKeys.REGISTER_PORT + ": " + who + " a TCP port " + wanted);
    } else {
      String what = regular.isEmpty() ? "no TCP port" : "several TCP ports";
      problems.accept("the containers declare " + what + "; set " + InjectionKeys.REGISTER_PORT);
    }
    return Optional.empty();
  }

  /** Containers can share a port name. The registered container wins, and then the first one. */
  private static RegisteredPort of(PodSpec spec, int number, Optional<Container> container) {
    Map<String, Integer> named = new LinkedHashMap<>();
    listeners(
            Stream.concat(
                container.stream(), Stream.concat(spec.getContainers().stream(), sidecars(spec))))
        .map(Listener::port)
        .filter(port -> port.getName() != null && !port.getName().isEmpty())
        .forEach(port -> named.putIfAbsent(port.getName(), port.getContainerPort()));
    return new RegisteredPort(number, container, named);
  }

  /** A container need not declare its ports. The only container or a probe then reveals it. */
  private static Optional<Container> ownerOfUndeclared(PodSpec spec, int number) {
    List<Container> own =
        spec.getContainers().stream().filter(one -> !ServiceMesh.isProxy(one)).toList();
    if (own.size() == 1) {
      return Optional.of(own.getFirst());
    }
    return own.stream()
        .filter(one -> one.getReadinessProbe() != null)
        .filter(one -> ProbeUrls.port(one.getReadinessProbe(), one).equals(Optional.of(number)))
        .findFirst();
  }

  private static Stream<Container> sidecars(PodSpec spec) {
    return spec.getInitContainers().stream().filter(one -> "Always".equals(one.getRestartPolicy()));
  }

  private static Stream<Listener> listeners(Stream<Container> containers) {
    return containers
        .filter(container -> !ServiceMesh.isProxy(container))
        .flatMap(container ->
            container.getPorts().stream()
                .filter(port -> port.getContainerPort() != null)
                .filter(port -> port.getProtocol() == null || port.getProtocol().equals("TCP"))
                .map(port -> new Listener(container, port)));
  }
}
