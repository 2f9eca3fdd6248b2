package io.kvorum.operator.event;

import io.kvorum.operator.api.Api;

/** All reasons of Events that the operator sends; names are what {@code kubectl describe} shows. Warnings ask for a look, the others tell of progress. */
public enum EventReason {
  CLUSTER_BOOTSTRAPPED(false),
  CLUSTER_ADOPTED(false),
  MEMBER_ADOPTED(false),
  EXISTING_DATA(true),
  MEMBER_CREATED(false),
  MEMBER_ADDED(false),
  MEMBER_PROMOTED(false),
  MEMBER_REMOVED(false),
  MEMBER_ADD_ABANDONED(true),
  MEMBER_UNHEALTHY(true),
  MEMBER_UNREACHABLE(true),
  MEMBER_OUT_OF_MEMORY(true),
  MEMBER_RECOVERED(false),
  POD_RECREATED(false),
  MEMBER_REPLACING(true),
  RESTARTING(false),
  RESTARTED(false),
  DOWNTIME(true),
  LEADER_TRANSFER_REQUESTED(false),
  LEADER_TRANSFERRED(false),
  LEADER_TRANSFER_FAILED(true),
  CONFIG_RELOADED(false),
  ROLLOUT_STARTED(false),
  ROLLOUT_COMPLETED(false),
  DEADLINE_EXCEEDED(true),
  INTERRUPTED(false),
  BLOCKED(false),
  SPEC_REJECTED(true),
  SPEC_ACCEPTED(false),
  NAME_TAKEN(true),
  OBJECT_REFUSED(true),
  CREDENTIALS_REFUSED(true),
  CREDENTIALS_DIFFER(true),
  ROOT_PASSWORD_SET(false),
  IDENTITY_BROKEN(true),
  QUORUM_LOST(true),
  QUORUM_RESTORED(false),
  QUORUM_RECOVERY(true),
  CORRUPT_MEMBER(true),
  QUOTA_EXCEEDED(true),
  VOLUME_FULL(true),
  VOLUME_NEARLY_FULL(true),
  DISK_NEARLY_FULL(true),
  NO_SPACE_ALARM(true),
  MEMORY_QUOTA_EXCEEDED(true),
  RESIZE_FAILED(true),
  STORAGE_CLASS_NOT_FOUND(true),
  QUOTA_RELIEVED(false),
  DEFRAGMENTED(false),
  DEFRAGMENTATION_FAILED(true),
  COMPACTED(false),
  VOLUME_GROWING(false),
  AUTH_ENABLED(false),
  AUTH_DISABLED(false),
  STANDBY_SEEDING(false),
  STANDBY_FOLLOWING(false),
  STANDBY_STALLED(true),
  STANDBY_DIVERGED(true),
  STANDBY_PROMOTED(false),
  HASH_MISMATCH(true),
  HASHES_AGREE(false),
  CERTIFICATES_ROTATING(false),
  CERTIFICATES_ROTATED(false),
  HIBERNATED(false),
  WOKEN(false),
  PAUSED(false),
  RESUMED(false),
  DELETING(false),
  BACKUP_STARTED(false),
  BACKUP_COMPLETED(false),
  BACKUP_VERIFIED(false),
  BACKUP_FOUND(true),
  BACKUP_RETRIED(true),
  BACKUP_FAILED(true),
  BACKUP_DELTA_GAP(true),
  BACKUP_VERIFICATION_FAILED(true),
  BACKUP_DELETED(false),
  BACKUP_ARTEFACT_KEPT(true),
  BACKUP_NOT_LOCKED(true),
  BACKUP_RUN_MISSED(true),
  BACKUP_WANTED(false),
  RESTORING(true),
  RESTORED(false),
  WORKLOAD_REFUSED(true),
  WORKLOAD_ADMITTED(false),
  WORKLOAD_REVOKED(false),
  CREDENTIALS_ISSUED(false),
  CREDENTIALS_ROTATED(false),
  CREDENTIALS_RETIRED(false),
  ROTATION_BLOCKED(true),
  USER_NOT_READY(true),
  USER_REPAIRED(true),
  USER_REMOVED(false),
  INJECTION_MISSING(true),
  INJECTION_INCOMPLETE(true),
  OPERATION_STARTED(false),
  OPERATION_FINISHED(false),
  OPERATION_FAILED(true),
  OPERATION_REJECTED(true);

  private final boolean warning;

  EventReason(boolean warning) {
    this.warning = warning;
  }

  /** Whether somebody should look. */
  public boolean warning() {
    return warning;
  }

  /** The reason as Events carry it, e.g. {@code MemberPromoted}. */
  public String text() {
    return Api.word(this);
  }
}
