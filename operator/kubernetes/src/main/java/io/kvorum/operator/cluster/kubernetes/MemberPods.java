package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.cluster.kubernetes.placement.PodPlacement;
import io.kvorum.operator.cluster.kubernetes.revision.PullSettings;
import io.kvorum.operator.cluster.kubernetes.revision.StagedImageRollout;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.kubernetes.volume.LocalVolumes;
import io.kvorum.operator.cluster.kubernetes.volume.StorageClasses;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.procedure.RestoreInPlace;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Applier;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.store.StoreState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts the members' pods, and finds their endpoints. */
final class MemberPods {
  private final KubernetesClient client;
  private final ClusterReader reader;
  private final Applier applier;
  private final Writes writes;
  private final BaseObjects base;

  MemberPods(
      KubernetesClient client,
      ClusterReader reader,
      Applier applier,
      Writes writes,
      BaseObjects base) {
    this.client = client;
    this.reader = reader;
    this.applier = applier;
    this.writes = writes;
    this.base = base;
  }

  /**
   * Writes the member's ConfigMap, and then creates its pod.
   *
   * @param mayServe whether the client Service may select the pod from the start
   */
  void start(
      KvorumCluster cluster,
      List<KvorumMember> members,
      KvorumMember member,
      Action.StartPod action,
      Defaults defaults,
      boolean mayServe) {
    if (member.getSpec().initialPeers().isEmpty()) {
      writes.merge(member, Map.of("spec", Map.of("initialPeers", action.initialPeers())));
    }
    applier.applyNow(base.configMap(cluster, member, beginning(action)));
    Pod pod = pod(cluster, members, member, action, defaults, mayServe);
    if (action.restore().isPresent() && !cluster.known().clusterID().isEmpty()) {
      RestoreMounts.check(client, pod);
    }
    PodPlacement placement = new PodPlacement(cluster, members, reader.nodes());
    // If a policy forbids the steering, a member that has lost its pod for a move must still start.
    Predicate<Pod> admitted = steered -> Preflight.rejection(client, steered, List.of()).isEmpty();
    writes.create(placement.steered(pod).filter(admitted.or(placement::joins)).orElse(pod));
  }

  /** Returns why the API server would reject the successor of one of these pods. */
  Optional<String> rejection(
      KvorumCluster cluster,
      List<KvorumMember> members,
      List<Pod> running,
      Defaults defaults,
      boolean mayServe) {
    Map<String, KvorumMember> byName = new HashMap<>();
    members.forEach(member -> byName.put(member.getSpec().memberName(), member));
    List<String> peers =
        members.stream().map(m -> m.getSpec().memberName() + "=" + m.getSpec().peerURL()).toList();
    for (Pod old : cluster.isMarkedForDeletion() ? List.<Pod>of() : running) {
      String name = old.getMetadata().getName();
      String token = byName.get(name).getSpec().clusterToken();
      var action = new Action.StartPod(name, peers, token, StartMode.EXISTING);
      Pod next = pod(cluster, members, byName.get(name), action, defaults, mayServe);
      Optional<String> rejection = Preflight.rejection(client, next, running);
      if (rejection.isPresent()) {
        return rejection;
      }
    }
    return Optional.empty();
  }

  private Pod pod(
      KvorumCluster cluster,
      List<KvorumMember> members,
      KvorumMember member,
      Action.StartPod action,
      Defaults defaults,
      boolean mayServe) {
    Optional<String> volume =
        StorageClasses.claimOf(member, reader.cachedClaims())
            .filter(claim -> claim.getStatus() != null)
            .filter(claim -> "Bound".equals(claim.getStatus().getPhase()))
            .map(claim -> Api.orEmpty(claim.getSpec().getVolumeName()))
            .findFirst();
    // The member of a restore in place replaces all others, so it may share a node with one.
    boolean provisional = RestoreInPlace.mayDiscard(cluster.known(), action.member());
    var start =
        new MemberPod.Start(
            beginning(action),
            mayServe && !provisional,
            volume.isEmpty() && !provisional,
            action.restore());
    Pod pod = MemberPod.pod(cluster, member, Owners.controlledBy(member), defaults, start);
    PullSettings.record(pod, cluster, defaults);
    Supplier<Optional<PersistentVolume>> read =
        () -> volume.flatMap(name -> LocalVolumes.read(client, name));
    PodPlacement placement = new PodPlacement(cluster, members, reader.nodes());
    Pod spread = placement.spread(pod, member, reader.pods(members), read);
    return StorageClasses.ignoringReplacedMember(
        spread, cluster, member, members, reader.cachedClaims(), reader::isDeleting);
  }

  private static MemberConfig.Beginning beginning(Action.StartPod action) {
    return new MemberConfig.Beginning(action.mode(), action.clusterToken(), action.initialPeers());
  }

  /**
   * Corrects the image of a pod that cannot pull it. This is for a pod that keeps a deleted PVC,
   * which no new pod could use. The pod loses its template hash, so that it proves no revision.
   */
  void correctImage(Pod pod, String image) {
    if (!Surroundings.imageFault(pod) || StagedImageRollout.image(pod).equals(image)) {
      return;
    }
    Map<String, String> annotations =
        Map.of(
            ClusterKeys.TEMPLATE_HASH.name(),
            "",
            ClusterKeys.IMAGE.name(),
            image,
            ClusterKeys.VERSION.name(),
            Defaults.tag(image));
    writes.mergeByKeys(
        pod,
        Map.of(
            "metadata",
            Map.of("uid", pod.getMetadata().getUid(), "annotations", annotations),
            "spec",
            Map.of("containers", List.of(Map.of("name", MemberPod.CONTAINER, "image", image)))));
  }

  /**
   * Returns the members whose pod has an IP address. A name that does not resolve would only delay
   * the reconcile.
   */
  List<StoreAdmin.Endpoint> endpoints(KvorumCluster cluster, List<KvorumMember> members) {
    Set<String> addressed =
        reader.pods(members).stream()
            .filter(pod -> pod.getStatus() != null && pod.getStatus().getPodIP() != null)
            .map(pod -> pod.getMetadata().getName())
            .collect(Collectors.toSet());
    return members.stream()
        .map(member -> member.getSpec().memberName())
        .filter(addressed::contains)
        .map(name -> new StoreAdmin.Endpoint(name, PodConfig.clientUrl(cluster, name)))
        .toList();
  }

  /** Uses IP addresses, because an inspection pod has no DNS name. */
  static Map<String, String> metricsUrls(Stream<Pod> pods) {
    Map<String, String> urls = new HashMap<>();
    pods.filter(pod -> pod.getStatus() != null && pod.getStatus().getPodIP() != null)
        .forEach(pod -> {
          PodState state = Surroundings.pod(pod);
          String ip = pod.getStatus().getPodIP();
          // The address of a pod that has ended may belong to another one.
          if (!state.ended() && !state.terminating()) {
            urls.put(
                state.member(),
                "http://"
                    + (ip.contains(":") ? "[" + ip + "]" : ip)
                    + ":"
                    + PodConfig.METRICS_PORT);
          }
        });
    return urls;
  }

  /**
   * Whether the hash that the member reports is that of its configuration. A process reports the
   * start options that it was started with, so both the pod's first and later ones count.
   */
  static boolean reportsExpectedConfig(
      KvorumCluster cluster, KvorumMember member, Pod pod, StoreState.MemberAnswer answer) {
    return Stream.of(BaseObjects.beginning(pod), BaseObjects.nextBeginning(cluster, pod))
        .anyMatch(beginning ->
            PodConfig.options(cluster, member.getSpec(), beginning)
                .hash()
                .equals(answer.configHash()));
  }
}
