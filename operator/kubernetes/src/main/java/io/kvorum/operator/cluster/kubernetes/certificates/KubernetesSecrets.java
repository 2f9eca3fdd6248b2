package io.kvorum.operator.cluster.kubernetes.certificates;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.kvorum.operator.cluster.certificates.SecretStore;
import io.kvorum.operator.cluster.desired.Services;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Applier;
import io.kvorum.operator.shared.kubernetes.Caches;
import io.kvorum.operator.shared.kubernetes.Ownership;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Secrets of the API server. */
public final class KubernetesSecrets implements SecretStore {
  /** Some load balancers list every node. */
  private static final int ADDRESSES_MAX = 32;

  /** A kubelet updates a mounted Secret within 90 s by default. */
  private static final Duration PROPAGATION = Duration.ofMinutes(2);

  private static final ResourceDefinitionContext ISSUERS =
      new ResourceDefinitionContext.Builder().withGroup("cert-manager.io").withVersion("v1").withKind("Issuer").withPlural("issuers").withNamespaced(true).build();

  private final KubernetesClient client;
  private final Applier applier;
  private Optional<List<Secret>> cached = Optional.empty();
  private List<Secret> lastRead = List.of();

  public KubernetesSecrets(KubernetesClient client, Applier applier) {
    this.client = client;
    this.applier = applier;
  }

  /** Makes reads use these labelled Secrets instead of listing them, or list them again. */
  public void useCached(Optional<List<Secret>> labelled) {
    cached = labelled;
  }

  public Map<String, String> lastReadVersions() {
    return Caches.versions(lastRead);
  }

  @Override
  public Map<String, Secret> read(KvorumCluster cluster, Set<String> named) {
    String namespace = cluster.getMetadata().getNamespace();
    Map<String, Secret> found = new HashMap<>();
    cached.orElseGet(() -> client.secrets().inNamespace(namespace).withLabel(ClusterKeys.CLUSTER.name(), cluster.getMetadata().getName()).list().getItems()).stream()
        .filter(secret -> !ofFormer(cluster, secret))
        .forEach(secret -> found.put(secret.getMetadata().getName(), secret));
    for (String name : named) {
      Secret secret = found.containsKey(name) ? null : client.secrets().inNamespace(namespace).withName(name).get();
      if (secret != null && !ofFormer(cluster, secret)) {
        found.put(name, secret);
      }
    }
    for (String name : irreplaceable(cluster)) {
      Secret secret = found.containsKey(name) ? null : client.secrets().inNamespace(namespace).withName(name).get();
      if (secret != null && Owners.isOwner(cluster, secret)) {
        found.put(name, secret);
      }
    }
    lastRead = List.copyOf(found.values());
    return found;
  }

  /** The listing misses a Secret that has lost its label, and these would then be overwritten with a new CA or an empty history. */
  private static List<String> irreplaceable(KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    TlsSpec tls = cluster.getSpec().tls();
    return MemberPod.planes(tls).stream()
        .flatMap(plane -> MemberPod.of(tls, plane).mode() == TlsSpec.Mode.MANAGED
            ? Stream.of(Names.authority(name, plane), Names.trustState(name, plane)) : Stream.of(Names.trustState(name, plane)))
        .toList();
  }

  /** Of a cluster that had this name: its authorities and passwords are none of ours, and about to be deleted. */
  private static boolean ofFormer(KvorumCluster cluster, Secret secret) {
    return secret.getMetadata().getOwnerReferences().stream()
        .filter(owner -> owner.getKind().equals(cluster.getKind()) && owner.getName().equals(cluster.getMetadata().getName()))
        .anyMatch(owner -> !owner.getUid().equals(cluster.getMetadata().getUid()));
  }

  @Override
  public List<String> loadBalancerAddresses(KvorumCluster cluster) {
    return Services.all(cluster).stream()
        .filter(wanted -> "LoadBalancer".equals(wanted.getSpec().getType()))
        .map(wanted -> client.resource(wanted).get())
        .filter(found -> found != null && Ownership.isManagedFor(found, cluster.getMetadata().getName()))
        .filter(found -> found.getStatus() != null && found.getStatus().getLoadBalancer() != null)
        .flatMap(found -> found.getStatus().getLoadBalancer().getIngress().stream().limit(ADDRESSES_MAX))
        .flatMap(ingress -> Stream.of(ingress.getIp(), ingress.getHostname()))
        .filter(address -> address != null && !address.isEmpty())
        .toList();
  }

  @Override
  public String publishedCas(KvorumCluster cluster) {
    ConfigMap found = client.configMaps().inNamespace(cluster.getMetadata().getNamespace()).withName(Names.trust(cluster.getMetadata().getName())).get();
    return found == null ? "" : found.getData().getOrDefault(Secrets.AUTHORITY, "");
  }

  @Override
  public Duration propagationTime() {
    return PROPAGATION;
  }

  @Override
  public List<Secret> clientSecrets(KvorumCluster cluster) {
    return ClientSecrets.list(client, cluster);
  }

  @Override
  public Optional<String> agentWithoutCertificate(KvorumCluster cluster) {
    return ClientSecrets.agentWithoutCertificate(client, cluster);
  }

  /** Only an Issuer of the type CA has its certificate in the cluster's namespace. */
  @Override
  public String issuerCertificate(KvorumCluster cluster, TlsSpec.IssuerRef issuer) {
    if (!issuer.kind().equals(ISSUERS.getKind()) || !issuer.group().equals(ISSUERS.getGroup()) || issuer.name().isEmpty()) {
      return "";
    }
    String namespace = cluster.getMetadata().getNamespace();
    try {
      return Optional.ofNullable(client.genericKubernetesResources(ISSUERS).inNamespace(namespace).withName(issuer.name()).get())
          .map(found -> found.<String>get("spec", "ca", "secretName"))
          .map(name -> client.secrets().inNamespace(namespace).withName(name).get())
          .map(secret -> Secrets.value(secret, Secrets.CERTIFICATE))
          .orElse("");
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
        throw e;
      }
      return "";
    }
  }

  @Override
  public void apply(HasMetadata wanted) {
    applier.apply(wanted);
  }

  @Override
  public void remove(HasMetadata former) {
    applier.remove(former);
  }

  @Override
  public void order(HasMetadata certificate) {
    applier.requireFree(new SecretBuilder().withMetadata(certificate.getMetadata()).editMetadata().withName(Names.issued(certificate.getMetadata().getName())).endMetadata().build());
    applier.apply(certificate);
  }
}
