package io.kvorum.operator.cluster.state;

import io.kvorum.operator.crd.Api;

/** The reasons of the condition StorageHealthy, worst first. */
public enum StorageState {
  VOLUME_FULL,
  QUOTA_EXCEEDED,
  /** The volume was full and has room again, but the alarm is still raised. */
  VOLUME_RELIEVED,
  /** The alarm is raised, although no volume and no quota is full. */
  NO_SPACE_ALARM,
  STORAGE_CLASS_NOT_FOUND,
  RESIZE_FAILED,
  /** A member has stopped replicating for lack of space, while a quorum keeps writing. */
  MEMBER_VOLUME_FULL,
  VOLUME_NEARLY_FULL,
  /** The database is near its quota. */
  DISK_NEARLY_FULL,
  HISTORY_NOT_COMPACTED,
  ENOUGH_SPACE;

  /** Returns the reason of the condition. */
  public String reason() {
    return Api.word(this == VOLUME_RELIEVED ? VOLUME_FULL : this);
  }

  /** Whether the NOSPACE alarm is raised. */
  public boolean refusesWrites() {
    return compareTo(NO_SPACE_ALARM) <= 0;
  }
}
