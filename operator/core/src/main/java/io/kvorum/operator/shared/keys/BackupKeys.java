package io.kvorum.operator.shared.keys;

import static io.kvorum.operator.shared.keys.Codec.JSON;
import static io.kvorum.operator.shared.keys.Codec.MARK;
import static io.kvorum.operator.shared.keys.Codec.TEXT;
import static io.kvorum.operator.shared.keys.Key.SetBy.OPERATOR;
import static io.kvorum.operator.shared.keys.Key.SetBy.USERS;
import static io.kvorum.operator.shared.keys.Key.annotation;
import static io.kvorum.operator.shared.keys.Key.label;

/** The labels and annotations of backups and their Jobs. */
public final class BackupKeys {
  /** A KvorumBackup has the name of the schedule whose run it is. */
  public static final Key<String> SCHEDULE = label("kvorum.io/schedule", TEXT, OPERATOR);

  /** A KvorumBackup is a delta that `spec.backup.delta` asked for. */
  public static final Key<Boolean> CONTINUOUS = label("kvorum.io/continuous", MARK, OPERATOR);

  /** A Job and its pod have the name of their KvorumBackup, shortened to fit. */
  public static final Key<String> BACKUP = label("kvorum.io/backup", TEXT, OPERATOR);

  /** A Job and its pod do `backup`, `verify`, `delete`, `list` or `undo`. */
  public static final Key<String> BACKUP_JOB = label("kvorum.io/backup-job", TEXT, OPERATOR);

  /** A pod has the name of the backup PVC that it mounts, shortened to fit. */
  public static final Key<String> BACKUP_CLAIM = label("kvorum.io/backup-claim", TEXT, OPERATOR);

  /**
   * On a KvorumBackup: each new value requests one verification. `status.verification.request` has
   * the last one that ran.
   */
  public static final Key<String> VERIFY = annotation("kvorum.io/verify", TEXT, USERS);

  /** A finished KvorumBackup has a copy of its status, which backup tools drop. */
  public static final Key<String> STORED_STATUS =
      annotation("kvorum.io/stored-status", JSON, OPERATOR);

  /** A KvorumBackup has a summary of the deltas on it that have lost their object. */
  public static final Key<String> DELTAS = annotation("kvorum.io/deltas", JSON, OPERATOR);

  /** The same KvorumBackup maps the names of those deltas to their IDs. */
  public static final Key<String> DELTA_INDEX = annotation("kvorum.io/delta-index", TEXT, OPERATOR);

  /** A delta that builds on this KvorumBackup has lost its object, but keeps its data. */
  public static final Key<String> KEEP_DEPENDENTS =
      annotation("kvorum.io/keep-dependents", TEXT, OPERATOR);

  /** A Job has the UID, the generation and the revision of the cluster that it was created from. */
  public static final Key<String> CLUSTER_GENERATION =
      annotation("kvorum.io/cluster-generation", TEXT, OPERATOR);

  /** A ControllerRevision has the UID of its KvorumBackup. */
  public static final Key<String> BACKUP_UID = annotation("kvorum.io/backup-uid", TEXT, OPERATOR);

  /**
   * The same object has the settings of Jobs. In its immutable data, they would block the garbage
   * collector's patch.
   */
  public static final Key<String> JOB_SETTINGS =
      annotation("kvorum.io/job-settings", JSON, OPERATOR);

  private BackupKeys() {}
}
