package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.List;
import java.util.Optional;

/** A pod after the webhook has given it an agent. */
record InjectedPod(Pod pod, List<String> warnings) {
  static final ClusterDns DNS =
      new ClusterDns(List.of("10.96.0.10"), "cluster.local", List.of("node.example"));

  /** Returns a pod. Both arguments are the contents of a YAML map in flow style. */
  static Pod request(String annotations, String spec) {
    return Serialization.unmarshal(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: web, labels: {kvorum.io/inject: kv}, annotations: {%s}}
        spec: {%s}
        """
            .formatted(annotations, spec),
        Pod.class);
  }

  static InjectedPod of(String annotations, String spec) {
    return of(request(annotations, spec), "0.9.0", DNS);
  }

  static InjectedPod of(Pod request, String version, ClusterDns dns) {
    Outcome outcome = decide(request, version, dns);
    return new InjectedPod(Pods.patched(request, outcome), ((Outcome.Patched) outcome).warnings());
  }

  static Outcome decide(Pod request, String version, ClusterDns dns) {
    KvorumCluster cluster = Examples.cluster("");
    cluster.setStatus(
        Serialization.unmarshal("version: {target: " + version + "}\n", KvorumClusterStatus.class));
    InjectionContext context =
        new InjectionContext() {
          @Override
          public Optional<KvorumCluster> cluster(ClusterRef asked) {
            return Optional.of(cluster);
          }

          @Override
          public ClusterDns clusterDns() {
            return dns;
          }
        };
    return Injection.decide(request, "shop", context, Examples.DEFAULTS);
  }

  Container agent() {
    return pod.getSpec().getInitContainers().getFirst();
  }

  /** Returns the agent's arguments that begin with one of the prefixes. */
  List<String> arguments(String... prefixes) {
    return agent().getArgs().stream()
        .filter(argument -> List.of(prefixes).stream().anyMatch(argument::startsWith))
        .toList();
  }
}
