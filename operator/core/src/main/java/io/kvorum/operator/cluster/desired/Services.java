package io.kvorum.operator.cluster.desired;

import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.ServicePortBuilder;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.ServicesSpec;
import io.kvorum.operator.crd.ServicesSpec.ServiceSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.SpecMetadata;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The Services of a cluster. Ports carry the names under which etcd's clients look for SRV records. */
public final class Services {
  private Services() {}

  public static List<Service> all(KvorumCluster cluster) {
    List<Service> services = new ArrayList<>(List.of(client(cluster), peer(cluster), metrics(cluster)));
    if (cluster.getSpec().services().external() != null) {
      services.add(external(cluster));
    }
    return services;
  }

  /** Voters that serve, by one name. */
  static Service client(KvorumCluster cluster) {
    return forClients(cluster, Names.clientService(cluster.getMetadata().getName()), cluster.getSpec().services().client());
  }

  /** The same for clients outside; of a cluster that wants none, the one to delete. */
  public static Service external(KvorumCluster cluster) {
    ServiceSpec wanted = cluster.getSpec().services().external();
    return forClients(cluster, Names.externalService(cluster.getMetadata().getName()), wanted == null ? cluster.getSpec().services().client() : wanted);
  }

  private static Service forClients(KvorumCluster cluster, String name, ServiceSpec wanted) {
    Map<String, String> selector = new LinkedHashMap<>();
    selector.put(ClusterKeys.CLUSTER.name(), cluster.getMetadata().getName());
    selector.put(ClusterKeys.ROLE.name(), Names.VOTER);
    selector.put(ClusterKeys.SERVING.name(), "true");
    Service service = base(cluster, name, Map.of())
        .withNewSpec()
        .withType(
            switch (wanted.type()) {
              case CLUSTER_IP -> "ClusterIP";
              case NODE_PORT -> "NodePort";
              case LOAD_BALANCER -> "LoadBalancer";
            })
        .withLoadBalancerClass(wanted.loadBalancerClass())
        .withLoadBalancerSourceRanges(wanted.loadBalancerSourceRanges())
        .withExternalTrafficPolicy(word(wanted.externalTrafficPolicy()))
        .withInternalTrafficPolicy(word(wanted.internalTrafficPolicy()))
        .withIpFamilyPolicy(word(wanted.ipFamilyPolicy()))
        .withIpFamilies(wanted.ipFamilies().stream().map(family -> family == ServicesSpec.IpFamily.IPV4 ? "IPv4" : "IPv6").toList())
        .withSelector(selector)
        .withPorts(clientPort(cluster))
        .endSpec()
        .build();
    return new SpecMetadata(wanted.labels(), wanted.annotations()).addTo(service);
  }

  /** An absent field is not applied, so that a value which someone has set on the Service itself stays. */
  private static String word(Enum<?> constant) {
    return constant == null ? null : Api.word(constant);
  }

  /** All members, each by its own name, ready or not: a member finds its peers before it is ready. */
  static Service peer(KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    return base(cluster, Names.peerService(name), Map.of())
        .withNewSpec()
        .withClusterIP("None")
        .withPublishNotReadyAddresses(true)
        .withSelector(Map.of(ClusterKeys.CLUSTER.name(), name))
        .withPorts(peerPort(cluster), clientPort(cluster))
        .endSpec()
        .build();
  }

  /** All members' metrics, learners included. */
  static Service metrics(KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    return base(cluster, Names.metricsService(name), Map.of(ClusterKeys.SERVICE.name(), "metrics"))
        .withNewSpec()
        .withClusterIP("None")
        .withPublishNotReadyAddresses(true)
        .withSelector(Map.of(ClusterKeys.CLUSTER.name(), name))
        .withPorts(port("metrics", PodConfig.METRICS_PORT))
        .endSpec()
        .build();
  }

  private static ServiceBuilder base(KvorumCluster cluster, String name, Map<String, String> more) {
    Map<String, String> labels = new LinkedHashMap<>(more);
    labels.putAll(Names.labels(cluster.getMetadata().getName()));
    return new ServiceBuilder().withNewMetadata().withName(name).withNamespace(cluster.getMetadata().getNamespace()).withLabels(labels).endMetadata();
  }

  private static ServicePort clientPort(KvorumCluster cluster) {
    return port(cluster.getSpec().tls().client().on() ? "etcd-client-ssl" : "etcd-client", PodConfig.CLIENT_PORT);
  }

  private static ServicePort peerPort(KvorumCluster cluster) {
    return port(cluster.getSpec().tls().peer().on() ? "etcd-server-ssl" : "etcd-server", PodConfig.PEER_PORT);
  }

  private static ServicePort port(String name, int port) {
    return new ServicePortBuilder().withName(name).withPort(port).withNewTargetPort(port).withProtocol("TCP").build();
  }
}
