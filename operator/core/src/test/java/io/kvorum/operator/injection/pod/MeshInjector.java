package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Probe;
import io.kvorum.operator.users.identity.AgentContainer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A model of what the injectors of Istio 1.32 and of Linkerd's edge release of August 2026 do to a
 * pod, and of the traffic rules that follow. Istio has strict mTLS.
 *
 * @param cni a CNI plugin redirects the traffic before the first container starts
 * @param nativeSidecar the proxy is an init container
 */
public record MeshInjector(Mesh mesh, boolean cni, boolean nativeSidecar) {
  public enum Mesh {
    ISTIO,
    LINKERD
  }

  static final String ISTIO_EXCLUDED = "traffic.sidecar.istio.io/excludeInboundPorts";
  static final String LINKERD_SKIPPED = "config.linkerd.io/skip-inbound-ports";

  /** The administrator has excluded this port for the whole mesh. */
  static final int EXCLUDED_EVERYWHERE = 4567;

  private static final int ISTIO_STATUS_PORT = 15020;

  public static List<MeshInjector> all() {
    List<MeshInjector> all = new ArrayList<>();
    for (Mesh mesh : Mesh.values()) {
      for (boolean cni : List.of(false, true)) {
        all.add(new MeshInjector(mesh, cni, false));
        all.add(new MeshInjector(mesh, cni, true));
      }
    }
    return all;
  }

  /** Returns the pod with the mesh's containers. */
  public Pod inject(Pod request) {
    Pod pod = new PodBuilder(request).build();
    switch (mesh) {
      case ISTIO -> injectIstio(pod);
      case LINKERD -> injectLinkerd(pod);
    }
    return pod;
  }

  String proxy() {
    return mesh == Mesh.ISTIO ? "istio-proxy" : "linkerd-proxy";
  }

  private void injectIstio(Pod pod) {
    Map<String, String> annotations = pod.getMetadata().getAnnotations();
    List<Container> init = pod.getSpec().getInitContainers();
    String setup = cni ? "istio-validation" : "istio-init";
    init.removeIf(one -> one.getName().equals(setup) || one.getName().equals(proxy()));
    pod.getSpec().getContainers().removeIf(one -> one.getName().equals(proxy()));
    if (!"false".equals(annotations.get("sidecar.istio.io/rewriteAppHTTPProbers"))) {
      containers(pod).forEach(MeshInjector::rewriteProbes);
    }
    String excluded = annotations.getOrDefault(ISTIO_EXCLUDED, String.valueOf(EXCLUDED_EVERYWHERE));
    if (!split(excluded).contains(ISTIO_STATUS_PORT)) {
      excluded += "," + ISTIO_STATUS_PORT;
    }
    annotations.put("sidecar.istio.io/status", "{}");
    if (cni) {
      annotations.put(ISTIO_EXCLUDED, excluded);
    }
    Container rules =
        container(setup).withArgs("istio-iptables", "-d", "15090,15021," + excluded).build();
    Container proxy = proxy("http-envoy-prom", 15090);
    if (annotations.containsKey("proxy.istio.io/config")) {
      proxy.getEnv().add(new EnvVar("ISTIO_META_DNS_CAPTURE", "true", null));
    }
    if (nativeSidecar) {
      init.addAll(0, List.of(rules, proxy));
    } else {
      init.add(cni ? 0 : init.size(), rules);
      pod.getSpec().getContainers().add(proxy);
    }
  }

  private static void rewriteProbes(Container container) {
    Stream.of(
            container.getStartupProbe(),
            container.getLivenessProbe(),
            container.getReadinessProbe())
        .filter(Objects::nonNull)
        .map(Probe::getHttpGet)
        .forEach(request -> {
          request.setPort(new IntOrString(ISTIO_STATUS_PORT));
          request.setPath("/app-health/" + container.getName());
        });
  }

  private void injectLinkerd(Pod pod) {
    if (containers(pod).anyMatch(one -> one.getName().equals(proxy()))) {
      return;
    }
    List<Container> init = pod.getSpec().getInitContainers();
    Container rules = container(cni ? "linkerd-network-validator" : "linkerd-init").build();
    Container proxy = proxy("linkerd-admin", 4191);
    if (nativeSidecar) {
      init.addAll(0, List.of(rules, proxy));
    } else {
      init.add(rules);
      pod.getSpec().getContainers().addFirst(proxy);
    }
  }

  private Container proxy(String portName, int port) {
    return container(proxy())
        .withRestartPolicy(nativeSidecar ? "Always" : null)
        .addNewPort()
        .withName(portName)
        .withContainerPort(port)
        .endPort()
        .build();
  }

  private static ContainerBuilder container(String name) {
    return new ContainerBuilder()
        .withName(name)
        .withImage("mesh")
        .withNewSecurityContext()
        .withAllowPrivilegeEscalation(false)
        .withNewCapabilities()
        .withDrop("ALL")
        .endCapabilities()
        .endSecurityContext();
  }

  /** Returns the agent's probes that fail at some point of the pod's start. */
  public List<String> failingProbes(Pod pod) {
    List<String> order = containers(pod).map(Container::getName).toList();
    int position = order.indexOf(AgentContainer.NAME);
    Container agent = pod.getSpec().getInitContainers().get(position);
    boolean proxyFirst = order.indexOf(proxy()) < position;
    boolean redirected = cni || proxyFirst;
    List<String> failing = new ArrayList<>();
    if (!passes(pod, agent.getStartupProbe(), redirected, proxyFirst)) {
      failing.add("startup");
    }
    if (!passes(pod, agent.getLivenessProbe(), redirected, proxyFirst)) {
      failing.add("liveness while the init containers run");
    }
    if (!passes(pod, agent.getLivenessProbe(), true, true)) {
      failing.add("liveness");
    }
    if (!passes(pod, agent.getReadinessProbe(), true, true)) {
      failing.add("readiness");
    }
    return failing;
  }

  private boolean passes(Pod pod, Probe probe, boolean redirected, boolean proxyRuns) {
    int port = probe.getHttpGet().getPort().getIntVal();
    if (port == ISTIO_STATUS_PORT) {
      return proxyRuns && probe.getHttpGet().getPath().startsWith("/app-health/");
    }
    // Linkerd's proxy admits the probes of the pod's spec. Istio's refuses all plain text.
    return probe.getHttpGet().getPath().matches("/(livez|readyz)([?].*)?")
        && (!redirected || excluded(pod).contains(port) || (proxyRuns && mesh == Mesh.LINKERD));
  }

  /** Returns the ports that are not redirected, as far as the pod determines them. */
  List<Integer> excluded(Pod pod) {
    if (cni) {
      String name = mesh == Mesh.ISTIO ? ISTIO_EXCLUDED : LINKERD_SKIPPED;
      return split(pod.getMetadata().getAnnotations().getOrDefault(name, ""));
    }
    return containers(pod)
        .filter(one -> one.getName().equals("istio-init"))
        .flatMap(one -> split(one.getArgs().getLast()).stream())
        .toList();
  }

  private static List<Integer> split(String ports) {
    return ports.isEmpty() ? List.of() : Stream.of(ports.split(",")).map(Integer::valueOf).toList();
  }

  static Stream<Container> containers(Pod pod) {
    return Stream.concat(
        pod.getSpec().getInitContainers().stream(), pod.getSpec().getContainers().stream());
  }
}
