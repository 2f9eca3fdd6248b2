package io.kvorum.operator.shared.objects;

import io.kvorum.operator.shared.keys.ClusterKeys;
import java.util.LinkedHashMap;
import java.util.Map;

/** Names of the objects of a cluster, their labels and annotations. Names of a cluster's objects and of its members' objects never meet. */
public final class Names {
  /** Annotation of pods, the cluster autoscaler's: volumes of the node, by commas, that do not keep it from taking the node away. */
  public static final String SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

  /**
   * Label by which Argo CD tells what an application consists of. Claims do not carry it: they have no owner, so an application of the cluster's name would count them as
   * its own and want to prune them.
   */
  public static final String INSTANCE = "app.kubernetes.io/instance";

  public static final String VOTER = "voter";
  public static final String LEARNER = "learner";

  /** Owner of applied fields. */
  public static final String FIELD_MANAGER = "kvorum-operator";

  /** Longest value of a label, and longest name of a Job, which becomes one. */
  public static final int LABEL = 63;

  private static final int HASH = 8;

  private Names() {}

  public static String clientService(String cluster) {
    return cluster + "-client";
  }

  public static String peerService(String cluster) {
    return cluster + "-peer";
  }

  public static String metricsService(String cluster) {
    return cluster + "-metrics";
  }

  public static String externalService(String cluster) {
    return cluster + "-external";
  }

  /** ConfigMap with ca.crt, what clients trust. */
  public static String trust(String cluster) {
    return cluster + "-ca";
  }

  /** Secret with the authority of one plane. */
  public static String authority(String cluster, Plane plane) {
    return cluster + "-" + plane.text() + "-ca";
  }

  /** Secret with the operator's own certificate for the client port. */
  public static String operatorCertificate(String cluster) {
    return cluster + "-operator-tls";
  }

  /** Secret with the password of root, unless the specification names another. */
  public static String rootCredentials(String cluster) {
    return cluster + "-root";
  }

  /** Secret with the password of root that the store took last: the operator's way in when the other one was changed or deleted. */
  public static String operatorLogin(String cluster) {
    return cluster + "-operator-login";
  }

  public static String config(String member) {
    return member + "-config";
  }

  /** A volume claim; the cluster's uid keeps its name apart from those of the claims that an earlier cluster of this name has left. */
  public static String claim(String member, String clusterUid) {
    return "data-" + member + "-" + clusterUid.substring(0, Math.min(8, clusterUid.length()));
  }

  /** The member whose volume a claim of this name is. */
  public static String memberOf(String claim) {
    return claim.replaceFirst("^data-", "").replaceFirst("-[^-]*$", "");
  }

  /** Returns the number at the end of a member's name. */
  public static int ordinalOf(String member) {
    return Integer.parseInt(member.substring(member.lastIndexOf('-') + 1));
  }

  /** A claim with a copy of another's data. */
  public static String copyOf(String claim) {
    return claim + "-before-recovery";
  }

  /** Secret without content that owns, beside the cluster, what its final backup needs. */
  public static String finalBackup(String cluster) {
    return cluster + "-final-backup";
  }

  /** A pod that reads a member's data directory. */
  public static String inspection(String member) {
    return member + "-inspect";
  }

  /** A name as a label's value or a Job's name takes it: one that is too long is cut and ends with a hash of the whole. */
  public static String label(String name) {
    return shortened(name, LABEL);
  }

  /** A name of at most so many characters: one that is too long is cut and ends with a hash of the whole. */
  public static String shortened(String name, int limit) {
    if (name.length() <= limit) {
      return name;
    }
    return name.substring(0, limit - HASH - 1).replaceAll("[^a-z0-9]+$", "") + "-" + Digest.sha256(name).substring(0, HASH);
  }

  /** Secret that cert-manager writes, and that the operator copies to the mounted one. */
  public static String issued(String mounted) {
    return mounted + "-issued";
  }

  /** Secret with the CAs that are trusted on one plane, and the state of their change. */
  public static String trustState(String cluster, Plane plane) {
    return cluster + "-" + plane.text() + "-trust";
  }

  /** Secret with a member's certificate for one plane. */
  public static String certificate(String member, Plane plane) {
    return member + "-" + plane.text() + "-tls";
  }

  /** Host name of a member inside the Kubernetes cluster. */
  public static String host(String member, String cluster, String namespace) {
    return member + "." + peerService(cluster) + "." + namespace + ".svc";
  }

  /** Labels that all objects of a cluster carry. */
  public static Map<String, String> labels(String cluster) {
    Map<String, String> labels = new LinkedHashMap<>();
    labels.put(INSTANCE, cluster);
    labels.put("app.kubernetes.io/managed-by", FIELD_MANAGER);
    labels.put("app.kubernetes.io/name", "kvorum");
    labels.put(ClusterKeys.CLUSTER.name(), cluster);
    return labels;
  }

  /** Labels that all objects of a member carry. */
  public static Map<String, String> labels(String cluster, String member) {
    Map<String, String> labels = labels(cluster);
    labels.put(ClusterKeys.MEMBER.name(), member);
    return labels;
  }

  /** Selects the pods of a cluster, as a text. */
  public static String selector(String cluster) {
    return ClusterKeys.CLUSTER + "=" + cluster;
  }

  /** The two sides of a member that have certificates of their own. */
  public enum Plane {
    CLIENT("client"),
    PEER("peer");

    private final String text;

    Plane(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }
}
