package io.kvorum.operator.desired;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.kvorum.operator.api.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.desired.Revision.Effective;
import java.util.Objects;
import java.util.Optional;

/**
 * The last revision that served, and the one member that may run a newer one. Everything else is
 * built from the revision that served, unless the user forces the change.
 *
 * @param clusterUid the KvorumCluster that the record was written for
 * @param previousId the id of the revision that served before, or empty
 * @param trialMember the member that runs the wanted revision, or empty
 */
@JsonIgnoreProperties(ignoreUnknown = true)
public record RevisionRecord(
    String clusterUid, Revision served, String previousId, String trialMember) {
  /** The annotation of a KvorumCluster and of its KvorumMembers that holds the record. */
  public static final String ANNOTATION = Api.GROUP + "/served-revision";

  /** The annotation of a KvorumCluster with which the user forces one change. */
  public static final String FORCE = Api.GROUP + "/force-revision";

  private static final int TOKEN_LENGTH = 8;

  public RevisionRecord {
    Objects.requireNonNull(served);
    clusterUid = Api.orEmpty(clusterUid);
    previousId = Api.orEmpty(previousId);
    trialMember = Api.orEmpty(trialMember);
  }

  /** Returns the first record of a cluster. */
  public static RevisionRecord first(KvorumCluster cluster, Revision served) {
    return new RevisionRecord(cluster.getMetadata().getUid(), served, "", "");
  }

  /** Reads the object's annotation. One that is damaged counts as absent. */
  public static Optional<RevisionRecord> read(HasMetadata object) {
    try {
      return Optional.ofNullable(
              KubernetesJson.mapper()
                  .readValue(annotation(object, ANNOTATION), RevisionRecord.class))
          .filter(found -> !found.served.parsed().version().isEmpty())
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

  /** Returns the value of {@link #FORCE} for this change. It covers no later edit of the spec. */
  public static String forceToken(KvorumCluster cluster, Revision wanted) {
    return ServerOptions.sha256(cluster.getMetadata().getGeneration() + "/" + wanted.id())
        .substring(0, TOKEN_LENGTH);
  }

  public static boolean isForced(KvorumCluster cluster, Revision wanted) {
    return annotation(cluster, FORCE).equals(forceToken(cluster, wanted));
  }

  /** Whether this member runs the wanted revision. An empty name stands for agents and Jobs. */
  public boolean allows(String member, KvorumCluster cluster, Revision wanted) {
    return wanted.id().equals(served.id())
        || (!member.isEmpty() && member.equals(trialMember))
        || isForced(cluster, wanted);
  }

  /** Returns the cluster as this member must see it. */
  public Effective effective(String member, KvorumCluster cluster, Defaults defaults) {
    return allows(member, cluster, Revision.of(cluster, defaults))
        ? new Effective(cluster, defaults)
        : served.applyTo(cluster, defaults);
  }

  public RevisionRecord withTrial(String member) {
    return new RevisionRecord(clusterUid, served, previousId, member);
  }

  /** Returns the record after another revision has served. */
  public RevisionRecord withServed(Revision next) {
    return new RevisionRecord(clusterUid, next, served.id(), "");
  }

  /** Returns the value of {@link #ANNOTATION}. */
  public String text() {
    return Revision.json(this);
  }

  private static String annotation(HasMetadata object, String name) {
    var annotations = object.getMetadata().getAnnotations();
    return annotations == null ? "" : annotations.getOrDefault(name, "");
  }
}
