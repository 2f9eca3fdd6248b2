package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.cluster.desired.Budget;
import io.kvorum.operator.cluster.desired.Monitoring;
import io.kvorum.operator.cluster.desired.NetworkPolicies;
import io.kvorum.operator.cluster.desired.Services;
import io.kvorum.operator.cluster.kubernetes.volume.StorageClasses;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.member.Revision.Effective;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Applier;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.SpecMetadata;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Refusal;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** What is never disruptive: Services, NetworkPolicies, budget, configuration, monitors, and the labels and annotations of running pods and PVCs. */
final class BaseObjects {
  /** A kubelet that was told by a changed annotation has the new file within this. */
  private static final Duration MOUNTED = Duration.ofSeconds(3);

  private static final Duration KINDS_KNOWN = Duration.ofMinutes(5);

  private final KubernetesClient client;
  private final RefusalTracker refusals;
  private final Applier applier;
  private final Writes writes;
  private final Clock clock;
  private final String operatorNamespace;
  private final Set<String> removed = new HashSet<>();
  private Instant kindsAsked = Instant.EPOCH;
  private boolean monitoringKnown;

  BaseObjects(KubernetesClient client, RefusalTracker refusals, Applier applier, Writes writes, Clock clock, String operatorNamespace) {
    this.operatorNamespace = operatorNamespace;
    this.client = client;
    this.refusals = refusals;
    this.applier = applier;
    this.writes = writes;
    this.clock = clock;
  }

  /**
   * @param effective the cluster as each member must see it
   * @param certificates a text, by member, that changes with its certificate files; empty without any
   */
  void apply(KvorumCluster cluster, List<KvorumMember> members, List<Pod> pods, Function<String, Effective> effective, UnaryOperator<String> certificates) {
    Services.all(cluster).forEach(service -> wantService(owned(service, cluster)));
    if (cluster.getSpec().services().external() == null) {
      remove(owned(Services.external(cluster), cluster));
    }
    networkPolicies(cluster);
    monitoring(cluster);
    Map<String, Pod> running = new HashMap<>();
    pods.forEach(pod -> running.put(pod.getMetadata().getName(), pod));
    for (KvorumMember member : members) {
      Pod pod = running.get(member.getSpec().memberName());
      if (pod != null) {
        Effective own = effective.apply(member.getSpec().memberName());
        want(runningConfig(own.cluster(), member, pod, isOutdated(pod, own)));
        RefusedException.tolerate(() -> metadata(own.cluster(), member, pod, certificates.apply(member.getSpec().memberName())));
      }
    }
  }

  /** Gives the members' PVCs the labels, annotations and VolumeAttributesClass of spec.storage. Those that were retained are the user's. */
  void claims(KvorumCluster cluster, List<PersistentVolumeClaim> claims) {
    for (PersistentVolumeClaim claim : claims) {
      Map<String, String> labels = claim.getMetadata().getLabels();
      if (labels.containsKey(ClusterKeys.MEMBER.name()) && !labels.containsKey(ClusterKeys.FORMER_MEMBER_ID.name())) {
        SpecMetadata.ofClaims(cluster).patch(claim).ifPresent(patch -> RefusedException.tolerate(() -> writes.merge(claim, patch)));
        RefusedException.tolerate(() -> attributesClass(cluster, claim));
      }
    }
  }

  /** Kubernetes changes only a bound PVC. One of a former StorageClass may have another driver, and is replaced anyway. */
  private void attributesClass(KvorumCluster cluster, PersistentVolumeClaim claim) {
    String wanted = cluster.getSpec().storage().volumeAttributesClassName();
    if (wanted.isEmpty() || claim.getStatus() == null || !"Bound".equals(claim.getStatus().getPhase()) || StorageClasses.differs(cluster, claim)) {
      return;
    }
    var change = claim.getStatus().getModifyVolumeStatus();
    boolean differs = !wanted.equals(claim.getSpec().getVolumeAttributesClassName());
    if (differs && StorageClasses.lacksAttributesClass(client, cluster)) {
      String why = "the VolumeAttributesClass " + wanted + " does not exist; create it, or correct spec.storage.volumeAttributesClassName";
      refusals.note(new Refusal(RefusalTracker.name(claim), false, EventReason.OBJECT_REFUSED, why));
    } else if (differs) {
      writes.merge(claim, Map.of("spec", Map.of("volumeAttributesClassName", wanted)));
    } else if (change != null && wanted.equals(change.getTargetVolumeAttributesClassName()) && !"InProgress".equals(change.getStatus())) {
      String why = "the change to the VolumeAttributesClass " + wanted + " is " + change.getStatus() + "; check that the class exists, and see the PVC's Events";
      refusals.note(new Refusal(RefusalTracker.name(claim), false, EventReason.OBJECT_REFUSED, why));
    }
  }

  private void networkPolicies(KvorumCluster cluster) {
    List<NetworkPolicy> wanted = NetworkPolicies.wanted(cluster, operatorNamespace);
    wanted.forEach(policy -> want(owned(policy, cluster)));
    NetworkPolicies.unwanted(cluster).forEach(policy -> remove(owned(policy, cluster)));
  }

  /** Whether all running members can read their present configuration. */
  boolean configPublished(List<KvorumMember> members, List<Pod> pods, Function<String, Effective> effective) {
    Map<String, KvorumMember> byName = new HashMap<>();
    members.forEach(member -> byName.put(member.getSpec().memberName(), member));
    return pods.stream().filter(pod -> byName.containsKey(pod.getMetadata().getName())).allMatch(pod -> {
      Effective own = effective.apply(pod.getMetadata().getName());
      return isOutdated(pod, own) || applier.isOlder(configMap(own.cluster(), byName.get(pod.getMetadata().getName()), nextBeginning(own.cluster(), pod)), MOUNTED);
    });
  }

  private static boolean isOutdated(Pod pod, Effective own) {
    return !ClusterKeys.TEMPLATE_HASH.text(pod).equals(TemplateHash.of(own.cluster(), own.defaults()));
  }

  /**
   * An outdated pod keeps its options. Its container reads them whenever it restarts, and the new ones may need another image or mount.
   */
  private ConfigMap runningConfig(KvorumCluster cluster, KvorumMember member, Pod pod, boolean outdated) {
    MemberConfig.Beginning beginning = nextBeginning(cluster, pod);
    ConfigMap wanted = configMap(cluster, member, beginning);
    ConfigMap mounted = outdated ? client.resource(wanted).get() : null;
    return mounted == null ? wanted : PodConfig.keepingOptions(wanted, mounted, beginning.mode());
  }

  /** How a pod was started. */
  static MemberConfig.Beginning beginning(Pod pod) {
    return new MemberConfig.Beginning(
        ClusterKeys.START_MODE.value(pod).orElse(StartMode.EXISTING), ClusterKeys.START_TOKEN.text(pod), ClusterKeys.START_PEERS.value(pod).orElse(List.of()));
  }

  /**
   * How the pod's container is to start the next time. The first member forms a new cluster only during the bootstrap; later, on a volume that has lost its
   * data, it would serve an empty cluster under the old id.
   */
  static MemberConfig.Beginning nextBeginning(KvorumCluster cluster, Pod pod) {
    MemberConfig.Beginning first = beginning(pod);
    CurrentAction action = cluster.getStatus() == null ? null : cluster.getStatus().currentAction();
    boolean bootstrapping = action != null && action.type() == CurrentAction.Type.BOOTSTRAP;
    return first.mode() == StartMode.NEW && !bootstrapping ? new MemberConfig.Beginning(StartMode.EXISTING, first.clusterToken(), first.initialPeers()) : first;
  }

  ConfigMap configMap(KvorumCluster cluster, KvorumMember member, MemberConfig.Beginning beginning) {
    ConfigMap config = PodConfig.configMap(cluster, member.getSpec(), beginning);
    config.getMetadata().setOwnerReferences(List.of(Owners.controlledBy(member)));
    return config;
  }

  private void metadata(KvorumCluster cluster, KvorumMember member, Pod pod, String certificates) {
    Map<String, String> labels = pod.getMetadata().getLabels();
    Map<String, String> wanted = MemberPod.labels(cluster, member, ClusterKeys.SERVING.value(pod).orElse(false));
    if (member.getStatus() == null || member.getStatus().role() == null) {
      // A restored pod keeps serving while the role of its member is not known.
      wanted.remove(ClusterKeys.ROLE.name());
    }
    if (!labels.entrySet().containsAll(wanted.entrySet())) {
      writes.label(pod, wanted);
    }
    Map<String, String> annotations = new HashMap<>();
    if (!pod.getMetadata().getAnnotations().containsKey(Names.SAFE_TO_EVICT)) {
      annotations.put(Names.SAFE_TO_EVICT, "tmp");
    }
    annotations.put(ClusterKeys.CONFIG_HASH.name(), PodConfig.options(cluster, member.getSpec(), nextBeginning(cluster, pod)).hash());
    if (!certificates.isEmpty()) {
      annotations.put(ClusterKeys.CERTIFICATES_HASH.name(), certificates);
    }
    if (!pod.getMetadata().getAnnotations().entrySet().containsAll(annotations.entrySet())) {
      writes.annotate(pod, annotations);
    }
    // This comes last, so that a rejected key does not hold up the operator's own.
    SpecMetadata.ofPods(cluster).patch(pod).ifPresent(patch -> writes.merge(pod, patch));
  }

  /** Applies the PodDisruptionBudget, which allows no eviction while too few volumes would outlive their pods. */
  void budget(KvorumCluster cluster, List<KvorumMember> members, boolean tooFewCopies) {
    int voters = Budget.voters(members);
    Optional<PodDisruptionBudget> budget = tooFewCopies ? Optional.of(Budget.withoutEvictions(cluster, voters)) : Budget.of(cluster, voters);
    if (budget.isPresent()) {
      want(owned(budget.get(), cluster));
    } else {
      remove(owned(Budget.of(cluster, 2).orElseThrow(), cluster));
    }
  }

  private void want(HasMetadata object) {
    removed.remove(RefusalTracker.name(object));
    RefusedException.tolerate(() -> applier.apply(object));
  }

  /** Deletes what is wanted no more, once. */
  private void remove(HasMetadata former) {
    RefusedException.tolerate(() -> {
      if (!removed.contains(RefusalTracker.name(former)) && applier.remove(former)) {
        removed.add(RefusalTracker.name(former));
      }
    });
  }

  private void monitoring(KvorumCluster cluster) {
    monitor(owned(Monitoring.serviceMonitor(cluster), cluster), cluster.getSpec().monitoring().serviceMonitor());
    monitor(owned(Monitoring.rules(cluster), cluster), cluster.getSpec().monitoring().prometheusRule());
    if (cluster.getSpec().monitoring().dashboard()) {
      refusals.note(
          new Refusal("spec.monitoring.dashboard", false, EventReason.OBJECT_REFUSED, "no dashboard is created; set dashboards.enabled in the operator's Helm chart instead"));
    }
  }

  private void monitor(HasMetadata object, boolean wanted) {
    if (!wanted && removed.contains(RefusalTracker.name(object))) {
      return;
    }
    if (monitoringKnown()) {
      if (wanted) {
        want(object);
      } else {
        remove(object);
      }
    } else if (wanted) {
      refusals.note(
          new Refusal(RefusalTracker.name(object), false, EventReason.OBJECT_REFUSED, "its CRD is not installed; install the Prometheus Operator"));
    }
  }

  /** Whether the API server has the Prometheus operator's kinds; asked now and then. */
  private boolean monitoringKnown() {
    if (clock.instant().isAfter(kindsAsked.plus(KINDS_KNOWN))) {
      monitoringKnown = client.supports(Monitoring.API, Monitoring.SERVICE_MONITOR) && client.supports(Monitoring.API, Monitoring.RULE);
      kindsAsked = clock.instant();
    }
    return monitoringKnown;
  }

  static <T extends HasMetadata> T owned(T object, KvorumCluster cluster) {
    object.getMetadata().setOwnerReferences(List.of(Owners.controlledBy(cluster)));
    return object;
  }

  private void wantService(Service service) {
    removed.remove(RefusalTracker.name(service));
    try {
      applier.apply(service);
    } catch (RefusedException e) {
      if (!e.refusal().missing() && e.refusal().message().contains("ipFamilies")) {
        explainIpFamily(service);
      }
    }
  }

  /** The CRD cannot know which family Kubernetes has chosen, and the API server's message blames the cluster IP. */
  private void explainIpFamily(Service wanted) {
    List<String> families = wanted.getSpec().getIpFamilies();
    Optional.ofNullable(client.resource(wanted).get())
        .flatMap(found -> found.getSpec().getIpFamilies().stream().findFirst())
        .filter(first -> !families.isEmpty() && !first.equals(families.getFirst()))
        .map(first -> "Kubernetes cannot change the first IP family of a Service; put " + first + " first in ipFamilies, or remove that field")
        .ifPresent(why -> refusals.note(new Refusal(RefusalTracker.name(wanted), false, EventReason.OBJECT_REFUSED, why)));
  }
}
