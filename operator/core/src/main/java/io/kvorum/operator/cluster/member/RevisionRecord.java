package io.kvorum.operator.cluster.member;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.kvorum.operator.cluster.member.Revision.Effective;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.shared.objects.MinorVersion;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The last revision that served, and the one member that may run a newer one. Everything else is
 * built from the revision that served, unless the user forces the change.
 *
 * @param clusterUid the KvorumCluster that the record was written for
 * @param previousId the id of the revision that served before, or empty
 * @param trialMember the member that runs the wanted revision, or empty
 * @param pullSecrets the pull Secrets that the image has had since it first served. Nodes cache the
 *     image, so a member that serves with other Secrets does not show that they work.
 * @param failure the trial that could not pull its image, or null
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record RevisionRecord(
    String clusterUid,
    Revision served,
    String previousId,
    String trialMember,
    List<String> pullSecrets,
    Failure failure) {
  /** The image id of the revision that failed, when it did, and why. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Failure(String id, String at, String cause) {}

  private static final int TOKEN_LENGTH = 8;
  private static final int PULL_SECRETS_MAX = 32;

  public RevisionRecord {
    Objects.requireNonNull(served);
    clusterUid = Api.orEmpty(clusterUid);
    previousId = Api.orEmpty(previousId);
    trialMember = Api.orEmpty(trialMember);
    pullSecrets = pullSecrets == null ? List.of() : List.copyOf(pullSecrets);
  }

  /** Returns the first record of a cluster. */
  public static RevisionRecord first(KvorumCluster cluster, Revision served) {
    return new RevisionRecord(cluster.getMetadata().getUid(), served, "", "", List.of(), null);
  }

  /**
   * Reads the object's annotation. One that is damaged counts as absent. So does one of a version
   * that is too old, because no member may start with it.
   */
  public static Optional<RevisionRecord> read(HasMetadata object) {
    try {
      return Optional.ofNullable(
              KubernetesJson.mapper()
                  .readValue(ClusterKeys.SERVED_REVISION.text(object), RevisionRecord.class))
          .filter(found -> !found.served.parsed().version().isEmpty())
          .filter(found -> !MinorVersion.isTooOld(found.served.version()))
          .filter(found -> Api.orEmpty(found.served.image()).contains(":"));
    } catch (JsonProcessingException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Reads the cluster's own record, but none that came with a copy of another's manifest. */
  public static Optional<RevisionRecord> of(KvorumCluster cluster) {
    return read(cluster).filter(found -> found.clusterUid.equals(cluster.getMetadata().getUid()));
  }

  /** Returns the cluster as its agents and Jobs must see it. */
  public static Effective forClients(KvorumCluster cluster, Defaults defaults) {
    return of(cluster)
        .map(found -> found.effective("", cluster, defaults))
        .orElseGet(() -> new Effective(cluster, defaults));
  }

  /**
   * Returns the value of {@code kvorum.io/force-revision} for this change. It covers no later edit
   * of the spec.
   */
  public static String forceToken(KvorumCluster cluster, Revision wanted) {
    return Digest.sha256(cluster.getMetadata().getGeneration() + "/" + wanted.id())
        .substring(0, TOKEN_LENGTH);
  }

  public static boolean isForced(KvorumCluster cluster, Revision wanted) {
    return ClusterKeys.FORCE_REVISION.text(cluster).equals(forceToken(cluster, wanted));
  }

  /** Whether this member runs the wanted revision. An empty name stands for agents and Jobs. */
  public boolean allows(String member, KvorumCluster cluster, Revision wanted) {
    return wanted.id().equals(served.id())
        || (!member.isEmpty() && member.equals(trialMember))
        || isForced(cluster, wanted);
  }

  /** Returns the cluster as this member must see it. */
  public Effective effective(String member, KvorumCluster cluster, Defaults defaults) {
    Revision wanted = Revision.of(cluster, defaults);
    if (!allows(member, cluster, wanted)) {
      return served.applyTo(cluster, defaults, pullSecrets);
    }
    boolean lacksSecrets =
        wanted.image().equals(served.image())
            && !wanted.pullSecrets(defaults).containsAll(pullSecrets);
    return lacksSecrets
        ? wanted.applyTo(cluster, defaults, pullSecrets)
        : new Effective(cluster, defaults);
  }

  /** Adds the present pull Secrets of the revision that served, and keeps the newest ones. */
  public RevisionRecord notingPullSecrets(Defaults defaults) {
    List<String> all =
        Stream.concat(pullSecrets.stream(), served.pullSecrets(defaults).stream())
            .distinct()
            .toList();
    List<String> newest = all.subList(Math.max(0, all.size() - PULL_SECRETS_MAX), all.size());
    return new RevisionRecord(clusterUid, served, previousId, trialMember, newest, failure);
  }

  /** Returns the record for the KvorumCluster that has adopted its members. */
  public RevisionRecord withCluster(String uid) {
    return new RevisionRecord(uid, served, previousId, trialMember, pullSecrets, failure);
  }

  public RevisionRecord withTrial(String member) {
    return new RevisionRecord(clusterUid, served, previousId, member, pullSecrets, null);
  }

  public RevisionRecord withFailure(Failure next) {
    return new RevisionRecord(clusterUid, served, previousId, "", pullSecrets, next);
  }

  /** Returns the record after another revision has served. */
  public RevisionRecord withServed(Revision next) {
    List<String> kept = next.image().equals(served.image()) ? pullSecrets : List.of();
    return new RevisionRecord(clusterUid, next, served.id(), "", kept, null);
  }

  /** Returns the value of {@code kvorum.io/served-revision}. */
  public String text() {
    return Revision.json(this);
  }
}
