package io.kvorum.server.propose;

import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.base.Completion;
import io.kvorum.server.logging.Log;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/** Whether there is room for more data on this member: below the quota, and with the disk's reserve untouched. */
public final class SpaceQuota {
  private static final Log LOG = Log.of(SpaceQuota.class);

  private final long memberId;
  private final MvccStore store;
  private final BooleanSupplier diskLow;
  private final Alarms alarms;
  private final LongSupplier quotaBytes;
  private final DiskAdmission admission;
  private final WalBacklog backlog;

  /**
   * @param backlog whether WAL files are about to be deleted
   * @param memberId this member
   * @param store whose size the quota bounds
   * @param diskLow whether the reserve of any disk that a write needs is touched; log and history may lie on two
   * @param alarms what is raised already
   * @param quotaBytes the quota now; 0 or less for none
   * @param keysOfLease how many keys the revocation of a lease deletes
   */
  public SpaceQuota(
      WalBacklog backlog, long memberId, MvccStore store, BooleanSupplier diskLow, Alarms alarms, LongSupplier quotaBytes, LongUnaryOperator keysOfLease) {
    this.admission = new DiskAdmission(store, keysOfLease);
    this.backlog = backlog;
    this.memberId = memberId;
    this.store = store;
    this.diskLow = diskLow;
    this.alarms = alarms;
    this.quotaBytes = quotaBytes;
  }

  /**
   * @param cost bytes that a request may add; 0: it adds nothing and always has room
   * @param limited whether the quota applies, and not only the disk
   */
  boolean hasRoomFor(long cost, boolean limited) {
    if (cost == 0) {
      return true;
    }
    boolean room = !diskLow.getAsBoolean() && (!limited || fitsQuota(cost)) && fitsDisk(cost, store.diskSpace());
    if (room) {
      backlog.spaceFreed();
    }
    return room;
  }

  /** For a request that found no room: whether a running compaction or the next checkpoint is likely to make some, so that no alarm is due yet. */
  boolean hasRoomSoon(long cost, boolean limited) {
    return !isAlarmed() && (!limited || fitsQuota(cost) ? backlog.freesSpaceSoon() : !store.physicalCompaction().isDone());
  }

  private boolean fitsQuota(long cost) {
    long quota = quotaBytes.getAsLong();
    return quota <= 0 || store.sizeBytes() + cost < quota;
  }

  /** A write lands in the WAL and in a segment. One request may take half of the reserve for work. */
  private static boolean fitsDisk(long cost, DiskSpace space) {
    return 2 * cost - space.workBytes() / 2 <= space.headroomBytes();
  }

  /** Returns the completion to propose a request with, or null after failing it: see {@link DiskAdmission}. */
  <T> Completion<T> admit(LogRequest.Builder request, Completion<T> completion) {
    return admission.admit(request, completion);
  }

  /**
   * Logs why this member raises NOSPACE.
   *
   * @param cost of the request that was refused; 0 if there is none
   */
  void logAlarm(long cost) {
    DiskSpace space = store.diskSpace();
    String cause;
    if (cost > 0 && !fitsQuota(cost)) {
      cause = "the database has reached --quota-backend-bytes";
    } else if (store.spaceLow() || !diskLow.getAsBoolean()) {
      cause = "free disk space is below the reserve";
    } else {
      cause = "the disk has no space for the next WAL file";
    }
    LOG.warn(
        "raising the NOSPACE alarm; writes are refused until you free space (delete keys and compact, or raise the quota or volume size) and disarm the alarm",
        "cause", cause,
        "free-bytes", space.freeBytes(),
        "reserve-bytes", space.reserveBytes(),
        "size-bytes", store.sizeBytes(),
        "size-in-use-bytes", store.sizeInUseBytes(),
        "quota-bytes", quotaBytes.getAsLong(),
        "request-bytes", cost);
  }

  /** The disk's reserve is touched and this member has not said so yet. */
  boolean mustWarn() {
    return diskLow.getAsBoolean() && !isAlarmed() && !backlog.freesSpaceSoon();
  }

  /** This member has raised NOSPACE already. */
  boolean isAlarmed() {
    return alarms.isActive(AlarmType.NOSPACE, memberId);
  }
}
