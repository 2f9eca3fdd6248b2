package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.MemberConfig;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.PodConfig;
import io.kvorum.operator.observe.Observation.PodState;
import io.kvorum.operator.observe.StoreState;
import io.kvorum.operator.plan.Action;
import io.kvorum.operator.runtime.Owners;
import io.kvorum.operator.store.StoreAdmin;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts the members' pods, and finds their endpoints. */
final class MemberPods {
  private final ClusterReader reader;
  private final Applier applier;
  private final Writes writes;
  private final BaseObjects base;

  MemberPods(ClusterReader reader, Applier applier, Writes writes, BaseObjects base) {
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
    MemberConfig.Beginning beginning =
        new MemberConfig.Beginning(action.mode(), action.clusterToken(), action.initialPeers());
    applier.applyNow(base.configMap(cluster, member, beginning));
    boolean bound =
        reader.cachedClaims().stream()
            .anyMatch(
                claim ->
                    claim.getMetadata().getName().equals(member.getSpec().volumeClaimName())
                        && claim.getStatus() != null
                        && "Bound".equals(claim.getStatus().getPhase()));
    MemberPod.Start start = new MemberPod.Start(beginning, mayServe, !bound, action.restore());
    Pod pod = MemberPod.pod(cluster, member, Owners.controlledBy(member), defaults, start);
    PullSettings.record(pod, cluster, defaults);
    pod = NodePlacement.place(pod, cluster, members, reader.nodes());
    writes.create(
        StorageClasses.ignoringReplacedMember(
            pod, cluster, member, members, reader.cachedClaims(), reader::isDeleting));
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
        Map.of(Names.TEMPLATE_HASH, "", Names.IMAGE, image, Names.VERSION, Defaults.tag(image));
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
        .forEach(
            pod -> {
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
        .anyMatch(
            beginning ->
                PodConfig.options(cluster, member.getSpec(), beginning)
                    .hash()
                    .equals(answer.configHash()));
  }
}
