package io.kvorum.operator.cluster.kubernetes.adoption;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.observe.Inventory;
import io.kvorum.operator.cluster.observe.Inventory.BootstrapMatch;
import io.kvorum.operator.cluster.observe.Inventory.State;
import io.kvorum.operator.cluster.observe.Inventory.Volume;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Digest;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The annotations by which a cluster is recognised without its status. Backup tools and GitOps
 * controllers keep labels and annotations, but drop status, uids and owner references. Pure.
 */
public final class AdoptionAnnotations {
  private static final int HASH_LENGTH = 16;

  private AdoptionAnnotations() {}

  /** Returns the annotations of the KvorumCluster; none before it has a cluster id. */
  public static Map<String, String> ofCluster(KvorumCluster cluster) {
    String id = clusterId(cluster);
    return id.isEmpty()
        ? Map.of()
        : Map.of(
            ClusterKeys.CLUSTER_ID.name(),
            id,
            ClusterKeys.BOOTSTRAP_HASH.name(),
            bootstrapHash(cluster));
  }

  /** Returns the annotations of a member's PVC; none unless the member is in this cluster. */
  public static Map<String, String> ofClaim(KvorumCluster cluster, KvorumMember member) {
    CurrentAction action = cluster.getStatus() == null ? null : cluster.getStatus().currentAction();
    // During a recovery the cluster id changes before the former members are discarded.
    boolean recovering =
        action != null
            && (action.type() == CurrentAction.Type.RECOVER_QUORUM
                || action.type() == CurrentAction.Type.RESTORE_IN_PLACE);
    if (recovering
        || clusterId(cluster).isEmpty()
        || member.getStatus() == null
        || member.getStatus().role() == null) {
      return Map.of();
    }
    Map<String, String> annotations = new HashMap<>(ofCluster(cluster));
    annotations.put(ClusterKeys.PEER_URL.name(), member.getSpec().peerURL());
    return Collections.unmodifiableMap(annotations);
  }

  public static Inventory inventory(
      KvorumCluster cluster,
      List<KvorumMember> members,
      List<PersistentVolumeClaim> claims,
      boolean orphaned) {
    // A manifest that was exported and given another bootstrap asks for a new cluster.
    long recorded = match(cluster, cluster) == BootstrapMatch.DIFFERENT ? 0 : id(cluster);
    return new Inventory(
        claims.stream().flatMap(claim -> volume(cluster, members, claim).stream()).toList(),
        recorded,
        orphaned);
  }

  private static Optional<Volume> volume(
      KvorumCluster cluster, List<KvorumMember> members, PersistentVolumeClaim claim) {
    String name = claim.getMetadata().getName();
    Matcher parts =
        Pattern.compile(
                "data-("
                    + Pattern.quote(cluster.getMetadata().getName())
                    + "-[0-9]{1,9})-([0-9a-f]+)")
            .matcher(name);
    if (!parts.matches() || claim.isMarkedForDeletion()) {
      return Optional.empty();
    }
    String member = parts.group(1);
    String url =
        members.stream()
            .filter(one -> one.getSpec().volumeClaimName().equals(name))
            .map(one -> one.getSpec().peerURL())
            .findFirst()
            .orElse(ClusterKeys.PEER_URL.text(claim));
    State state =
        !ClusterKeys.FORMER_MEMBER_ID.isOn(claim)
            ? State.LIVE
            : ClusterKeys.RETAINED.text(claim).isEmpty() ? State.FORMER : State.RETAINED;
    return Optional.of(
        new Volume(
            name,
            member,
            state,
            id(claim),
            parts.group(2),
            match(cluster, claim),
            url.equals(PodConfig.peerUrl(cluster, member)) ? "" : url,
            Instant.parse(claim.getMetadata().getCreationTimestamp())));
  }

  /** An annotation that somebody has garbled counts as absent. */
  private static long id(HasMetadata object) {
    String id = ClusterKeys.CLUSTER_ID.text(object);
    return id.matches("[0-9a-f]{1,16}") ? Api.id(id) : 0;
  }

  private static String clusterId(KvorumCluster cluster) {
    return cluster.getStatus() == null ? "" : Api.orEmpty(cluster.getStatus().clusterID());
  }

  private static BootstrapMatch match(KvorumCluster cluster, HasMetadata object) {
    String recorded = ClusterKeys.BOOTSTRAP_HASH.text(object);
    return recorded.isEmpty()
        ? BootstrapMatch.UNKNOWN
        : recorded.equals(bootstrapHash(cluster)) ? BootstrapMatch.SAME : BootstrapMatch.DIFFERENT;
  }

  private static String bootstrapHash(KvorumCluster cluster) {
    BootstrapSpec bootstrap = cluster.getSpec().bootstrap();
    return bootstrap == null
        ? "none"
        : Digest.sha256(Serialization.asJson(bootstrap)).substring(0, HASH_LENGTH);
  }
}
