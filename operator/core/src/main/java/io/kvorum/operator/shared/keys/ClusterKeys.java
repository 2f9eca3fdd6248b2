package io.kvorum.operator.shared.keys;

import static io.kvorum.operator.shared.keys.Codec.DURATION;
import static io.kvorum.operator.shared.keys.Codec.JSON;
import static io.kvorum.operator.shared.keys.Codec.LIST;
import static io.kvorum.operator.shared.keys.Codec.MARK;
import static io.kvorum.operator.shared.keys.Codec.TEXT;
import static io.kvorum.operator.shared.keys.Codec.TIME;
import static io.kvorum.operator.shared.keys.Codec.constant;
import static io.kvorum.operator.shared.keys.Key.SetBy.OPERATOR;
import static io.kvorum.operator.shared.keys.Key.SetBy.USERS;
import static io.kvorum.operator.shared.keys.Key.annotation;
import static io.kvorum.operator.shared.keys.Key.label;

import io.kvorum.operator.crd.StartMode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** The labels and annotations of clusters, their members and their operations. */
public final class ClusterKeys {
  /** All objects of a cluster have its name. */
  public static final Key<String> CLUSTER = label("kvorum.io/cluster", TEXT, OPERATOR);

  /** All objects of a member have its name. */
  public static final Key<String> MEMBER = label("kvorum.io/member", TEXT, OPERATOR);

  /** A member's pod is a `voter` or a `learner`. */
  public static final Key<String> ROLE = label("kvorum.io/role", TEXT, OPERATOR);

  /** A voter's pod is behind the client Service. */
  public static final Key<Boolean> SERVING = label("kvorum.io/serving", MARK, OPERATOR);

  /** The Service that the ServiceMonitor selects has the value `metrics`. */
  public static final Key<String> SERVICE = label("kvorum.io/service", TEXT, OPERATOR);

  /** A retained PVC has the ID of the member that it belonged to. */
  public static final Key<String> FORMER_MEMBER_ID =
      label("kvorum.io/former-member-id", TEXT, OPERATOR);

  /**
   * A pod that reads a data directory has the cluster's name here, so that no Service selects it.
   */
  public static final Key<String> INSPECTION = label("kvorum.io/inspection", TEXT, OPERATOR);

  /** On a KvorumCluster: the default of `spec.tls.caOverlap`. */
  public static final Key<Duration> CA_OVERLAP =
      annotation("kvorum.io/ca-overlap", DURATION, USERS);

  /** On a KvorumCluster: the default of `spec.spread.rebalanceAfter`. `never` turns moves off. */
  public static final Key<Duration> REBALANCE_AFTER =
      annotation("kvorum.io/rebalance-after", DURATION, USERS);

  /**
   * On a KvorumCluster: the token that [forces one
   * change](clusters.md#a-change-reaches-one-member-first).
   */
  public static final Key<String> FORCE_REVISION =
      annotation("kvorum.io/force-revision", TEXT, USERS);

  /** On a KvorumOperation: the default of `spec.promote.skipLeaseCheck`. */
  public static final Key<Boolean> SKIP_LEASE_CHECK =
      annotation("kvorum.io/skip-lease-check", MARK, USERS);

  /** On a KvorumOperation: the default of `spec.follow.acceptSource`. */
  public static final Key<Boolean> ACCEPT_SOURCE =
      annotation("kvorum.io/accept-source", MARK, USERS);

  /**
   * A KvorumCluster and its PVCs have the ID of their data, from before a member's first start.
   * Remove it to [start without that data](existing-data.md).
   */
  public static final Key<String> CLUSTER_ID = annotation("kvorum.io/cluster-id", TEXT, OPERATOR);

  /**
   * The same objects have a hash of the present `spec.bootstrap`, to tell a new request from an old
   * one.
   */
  public static final Key<String> BOOTSTRAP_HASH =
      annotation("kvorum.io/bootstrap-hash", TEXT, OPERATOR);

  /**
   * A KvorumCluster has its UID and the `spec.bootstrap` that it started with. That decides which
   * users and backups came from another cluster.
   */
  public static final Key<String> INITIAL_BOOTSTRAP =
      annotation("kvorum.io/initial-bootstrap", TEXT, OPERATOR);

  /** A PVC has the peer URL that its data is bound to. */
  public static final Key<String> PEER_URL = annotation("kvorum.io/peer-url", TEXT, OPERATOR);

  /**
   * A PVC or the record of operations outlives its whole cluster. The next cluster of that name
   * adopts it.
   */
  public static final Key<String> RETAINED = annotation("kvorum.io/retained", TEXT, OPERATOR);

  /** The member of a retained PVC stopped after all others, so it has every acknowledged write. */
  public static final Key<String> STOPPED_LAST =
      annotation("kvorum.io/stopped-last", TEXT, OPERATOR);

  /** A PVC has the StorageClass that the operator asked for, which admission may rewrite. */
  public static final Key<String> STORAGE_CLASS =
      annotation("kvorum.io/storage-class", TEXT, OPERATOR);

  /** A PVC has the reason why it could not be cloned. */
  public static final Key<String> NO_COPY = annotation("kvorum.io/no-copy", TEXT, OPERATOR);

  /** A pod has a hash of the settings that only a restart changes. */
  public static final Key<String> TEMPLATE_HASH =
      annotation("kvorum.io/template-hash", TEXT, OPERATOR);

  /** A pod has the version of its image. */
  public static final Key<String> VERSION = annotation("kvorum.io/version", TEXT, OPERATOR);

  /** A pod has the image that the operator asked for, which admission may rewrite. */
  public static final Key<String> IMAGE = annotation("kvorum.io/image", TEXT, OPERATOR);

  /** A pod has the pull policy and the pull Secrets that it was created with. */
  public static final Key<String> PULL_SETTINGS =
      annotation("kvorum.io/pull-settings", TEXT, OPERATOR);

  /** A pod has the mode that it was started in. */
  public static final Key<StartMode> START_MODE =
      annotation("kvorum.io/start-mode", constant(StartMode.values()), OPERATOR);

  /** A pod has the cluster token that it was started with. */
  public static final Key<String> START_TOKEN = annotation("kvorum.io/start-token", TEXT, OPERATOR);

  /** A pod has the initial peers that it was started with. */
  public static final Key<List<String>> START_PEERS =
      annotation("kvorum.io/start-peers", LIST, OPERATOR);

  /** A pod has a hash of its options. A change makes the kubelet refresh the files at once. */
  public static final Key<String> CONFIG_HASH = annotation("kvorum.io/config-hash", TEXT, OPERATOR);

  /** A pod has a hash of its certificates, for the same reason. */
  public static final Key<String> CERTIFICATES_HASH =
      annotation("kvorum.io/certificates-hash", TEXT, OPERATOR);

  /** A pod has the value that the operator gave the cluster autoscaler's annotation. */
  public static final Key<String> SAFE_TO_EVICT =
      annotation("kvorum.io/safe-to-evict", TEXT, OPERATOR);

  /** A pod has the value that the operator gave Karpenter's annotation. */
  public static final Key<String> DO_NOT_DISRUPT =
      annotation("kvorum.io/do-not-disrupt", TEXT, OPERATOR);

  /** An object has the keys of its labels from the spec, so that they can be removed. */
  public static final Key<List<String>> LABELS_FROM_SPEC =
      annotation("kvorum.io/labels-from-spec", LIST, OPERATOR);

  /** An object has the keys of its annotations from the spec. */
  public static final Key<List<String>> ANNOTATIONS_FROM_SPEC =
      annotation("kvorum.io/annotations-from-spec", LIST, OPERATOR);

  /** A KvorumCluster and its members have the last revision of the spec that served. */
  public static final Key<String> SERVED_REVISION =
      annotation("kvorum.io/served-revision", JSON, OPERATOR);

  /** The Secret of a CA has the phase of its rotation. */
  public static final Key<String> ROTATION_PHASE =
      annotation("kvorum.io/rotation-phase", TEXT, OPERATOR);

  /** The Secret of a CA has the time before which its certificates are issued again. */
  public static final Key<Instant> LEAVES_AFTER =
      annotation("kvorum.io/leaves-after", TIME, OPERATOR);

  /** An operation or a backup has the person who requested it in the console. */
  public static final Key<String> REQUESTED_BY =
      annotation("kvorum.io/requested-by", TEXT, OPERATOR);

  /** An operation has the time of that request, and the console's HMAC. */
  public static final Key<String> REQUEST_SIGNATURE =
      annotation("kvorum.io/request-signature", TEXT, OPERATOR);

  /** An operation has the UID with which it began, so that a restored copy does not run. */
  public static final Key<String> STARTED_AS = annotation("kvorum.io/started-as", TEXT, OPERATOR);

  private ClusterKeys() {}
}
