package io.kvorum.operator.shared.keys;

import static io.kvorum.operator.shared.keys.Codec.LIST;
import static io.kvorum.operator.shared.keys.Codec.TEXT;
import static io.kvorum.operator.shared.keys.Codec.TIME;
import static io.kvorum.operator.shared.keys.Key.SetBy.OPERATOR;
import static io.kvorum.operator.shared.keys.Key.SetBy.USERS;
import static io.kvorum.operator.shared.keys.Key.annotation;
import static io.kvorum.operator.shared.keys.Key.label;

import java.time.Instant;
import java.util.List;

/** The labels and annotations of KvorumUsers, and of the Secrets of users and workloads. */
public final class UserKeys {
  /** The Secret of a KvorumUser has that user's name. */
  public static final Key<String> USER = label("kvorum.io/user", TEXT, OPERATOR);

  /** The Secret of a KvorumUser has the name of its cluster. */
  public static final Key<String> USER_OF = label("kvorum.io/user-of", TEXT, OPERATOR);

  /** The Secret of a KvorumUser has the namespace of its cluster. */
  public static final Key<String> USER_OF_NAMESPACE =
      label("kvorum.io/user-of-namespace", TEXT, OPERATOR);

  /** The selector of an informer must be a constant. */
  public static final String AGENT_OF_SELECTOR = "kvorum.io/agent-of";

  /** The Secret of a workload has the name of its cluster. */
  public static final Key<String> AGENT_OF = label(AGENT_OF_SELECTOR, TEXT, OPERATOR);

  /** The Secret of a workload has the namespace of its cluster. */
  public static final Key<String> AGENT_OF_NAMESPACE =
      label("kvorum.io/agent-of-namespace", TEXT, OPERATOR);

  /** On a KvorumUser: each new value rotates the credentials once. */
  public static final Key<String> ROTATE = annotation("kvorum.io/rotate", TEXT, USERS);

  /**
   * On a KvorumCluster: the inherited usernames to remove, separated by commas, or an asterisk for
   * all. It counts once, and the operator then removes it.
   */
  public static final Key<String> REMOVE_INHERITED_USERS =
      annotation("kvorum.io/remove-inherited-users", TEXT, USERS);

  /** A KvorumCluster has the origin and the names of its inherited users, separated by spaces. */
  public static final Key<String> INHERITED_USERS =
      annotation("kvorum.io/inherited-users", TEXT, OPERATOR);

  /**
   * A KvorumCluster has the last removal and its origin. One that returns for the same origin comes
   * from a manifest, and does not count for a later promotion.
   */
  public static final Key<String> REMOVED_INHERITED_USERS =
      annotation("kvorum.io/removed-inherited-users", TEXT, OPERATOR);

  /**
   * A KvorumUser has the name and the UID for which a Secret was written, because a restore changes
   * the UID.
   */
  public static final Key<String> SECRET_WRITTEN_FOR =
      annotation("kvorum.io/secret-written-for", TEXT, OPERATOR);

  /** The Secret of a KvorumUser has the time of its credentials. */
  public static final Key<Instant> ISSUED_AT = annotation("kvorum.io/issued-at", TIME, OPERATOR);

  /** The same Secret has the last value of `kvorum.io/rotate` that was followed. */
  public static final Key<String> ROTATION_REQUEST =
      annotation("kvorum.io/rotation-request", TEXT, OPERATOR);

  /** The same Secret has the keys of its labels from the template, so that they can be removed. */
  public static final Key<List<String>> TEMPLATE_LABELS =
      annotation("kvorum.io/template-labels", LIST, OPERATOR);

  /** The same Secret has the keys of its annotations from the template. */
  public static final Key<List<String>> TEMPLATE_ANNOTATIONS =
      annotation("kvorum.io/template-annotations", LIST, OPERATOR);

  /** The Secret of a workload has that workload's name, and its scope after a colon. */
  public static final Key<String> WORKLOAD = annotation("kvorum.io/workload", TEXT, OPERATOR);

  /** The same Secret has its own UID, which a restore changes. */
  public static final Key<String> WRITTEN_AS = annotation("kvorum.io/written-as", TEXT, OPERATOR);

  /**
   * The same Secret has the hashes of the pod templates that have had agents, with those in use
   * first.
   */
  public static final Key<String> SERVED_TEMPLATES =
      annotation("kvorum.io/served-templates", TEXT, OPERATOR);

  private UserKeys() {}
}
