package io.kvorum.operator.cluster.kubernetes.revision;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.engine.RevisionStore;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.Revision.Effective;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.SpecMetadata;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the revision record of one reconcile in an annotation of every KvorumMember and of the
 * KvorumCluster, so that it survives the loss of any of them. The members' copies come first,
 * because users replace the KvorumCluster with manifests of their own. Not thread-safe.
 */
public final class KubernetesRevisions implements RevisionStore {
  private final KubernetesClient client;
  private final Writes writes;
  private final KvorumCluster cluster;
  private final List<KvorumMember> members;
  private final List<Pod> pods;
  private final Defaults defaults;
  private Optional<RevisionRecord> record;

  public KubernetesRevisions(
      KubernetesClient client,
      Writes writes,
      KvorumCluster cluster,
      List<KvorumMember> members,
      List<Pod> pods,
      Defaults defaults) {
    this.client = client;
    this.writes = writes;
    this.cluster = cluster;
    this.members = members;
    this.pods = pods;
    this.defaults = defaults;
    this.record = stored(cluster, members);
  }

  /** Members that a new KvorumCluster has adopted pass their record on to it. */
  static Optional<RevisionRecord> stored(KvorumCluster cluster, List<KvorumMember> members) {
    String uid = cluster.getMetadata().getUid();
    return members.stream()
        .flatMap(member -> RevisionRecord.read(member).stream())
        .findFirst()
        .map(one -> one.withCluster(uid))
        .or(() -> RevisionRecord.of(cluster));
  }

  /**
   * Returns the cluster as this member must see it.
   *
   * @param current the cluster with the status that was last written, which may accept a version
   */
  public Effective effective(String member, KvorumCluster current) {
    return record
        .map(found -> found.effective(member, current, defaults))
        .orElseGet(() -> new Effective(current, defaults));
  }

  @Override
  public Revision wanted() {
    return Revision.of(cluster, defaults);
  }

  @Override
  public String templateHash(Revision revision) {
    Effective effective = revision.applyTo(cluster, defaults);
    return TemplateHash.of(effective.cluster(), effective.defaults());
  }

  @Override
  public boolean hasUnhashedSettings(String member) {
    String policy = MemberPod.pullPolicy(cluster.getSpec());
    // IfNotPresent starts a pod wherever another policy does.
    boolean safePolicy =
        policy.equals("IfNotPresent")
            || record.filter(found -> !found.served().pullPolicy().equals(policy)).isEmpty();
    return pods.stream()
        .filter(pod -> pod.getMetadata().getName().equals(member))
        .allMatch(pod ->
            SpecMetadata.ofPods(cluster).patch(pod).isEmpty()
                && (safePolicy || PullSettings.policy(pod).equals(policy)));
  }

  @Override
  public Optional<RevisionRecord> read() {
    return record;
  }

  @Override
  public void write(RevisionRecord decided) {
    RevisionRecord next = decided.notingPullSecrets(defaults);
    String text = next.text();
    members.forEach(member -> annotate(member, text));
    annotate(cluster, text);
    record = Optional.of(next);
  }

  /** The object gets its new resourceVersion, because this reconcile still writes its status. */
  private void annotate(HasMetadata object, String text) {
    if (ClusterKeys.SERVED_REVISION.text(object).equals(text)) {
      return;
    }
    Map<String, String> annotations = Map.of(ClusterKeys.SERVED_REVISION.name(), text);
    String version = object.getMetadata().getResourceVersion();
    String patch =
        Serialization.asJson(
            Map.of("metadata", Map.of("annotations", annotations, "resourceVersion", version)));
    Runnable write =
        () ->
            object.setMetadata(
                client
                    .resource(object)
                    .patch(PatchContext.of(PatchType.JSON_MERGE), patch)
                    .getMetadata());
    RefusedException.tolerate(() -> writes.noting(object, write));
  }
}
