package io.kvorum.operator.shared.status;

import io.kvorum.client.ShellWords;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.Digest;

/** Writes commands for people to paste, which refuse any cluster but the one that they are for. */
public final class AdvisedCommand {
  private AdvisedCommand() {}

  /** Changes when the cluster is created again, restored, recovered or promoted. */
  public static String fingerprint(KvorumCluster cluster) {
    var status = cluster.known();
    Long promoted = status.standby() == null ? null : status.standby().promotedRevision();
    String history = status.clusterID() + " " + status.memory().recovered() + " " + promoted;
    return Digest.sha256(cluster.getMetadata().getUid() + " " + history).substring(0, 8);
  }

  /** Returns a command up to the cluster's name. A message that is cut off keeps the guard. */
  public static String plugin(KvorumCluster cluster, String verb) {
    String namespace = cluster.getMetadata().getNamespace();
    String place = namespace == null ? "--local DIR" : "-n " + namespace;
    return "kubectl kvorum %s --fingerprint=%s %s %s"
        .formatted(place, fingerprint(cluster), verb, cluster.getMetadata().getName());
  }

  /** The plugin runs no clients for kvorum up, whose cluster has no namespace. */
  public static String disarm(KvorumCluster cluster) {
    return cluster.getMetadata().getNamespace() == null
        ? "the command that kvorum status prints"
        : plugin(cluster, "client") + " disarm NOSPACE";
  }

  /** Sets an annotation, or removes it if it is empty. */
  public static String annotate(KvorumCluster cluster, String key, String value) {
    String change = key + (value.isEmpty() ? "-" : "=" + value);
    return plugin(cluster, "annotate") + " " + ShellWords.quote(change);
  }
}
