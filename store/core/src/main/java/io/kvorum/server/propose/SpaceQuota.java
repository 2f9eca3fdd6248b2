package io.kvorum.server.propose;

import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.base.Completion;
import io.kvorum.server.logging.Log;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/** Whether there is room for more data: below this member's quota, and with the disk reserve of a quorum untouched. */
public final class SpaceQuota {
  private static final Log LOG = Log.of(SpaceQuota.class);

  /** An alarm ends when this part of the reserve for work is free again above the reserve, so that the next write does not raise it again. */
  private static final int RECOVERED_PARTS = 8;

  private final long memberId;
  private final MvccStore store;
  private final Supplier<Optional<DiskSpace>> quorum;
  private final Alarms alarms;
  private final LongSupplier quotaBytes;
  private final DiskAdmission admission;
  private final WalBacklog backlog;

  /**
   * @param backlog whether WAL files are about to be deleted
   * @param memberId this member
   * @param store whose size the quota bounds
   * @param quorum the disk space of the quorum; while it is unknown, the leader holds writes back
   * @param alarms what is raised already
   * @param quotaBytes the quota now; 0 or less for none
   * @param keysOfLease how many keys the revocation of a lease deletes
   */
  public SpaceQuota(
      WalBacklog backlog, long memberId, MvccStore store, Supplier<Optional<DiskSpace>> quorum, Alarms alarms, LongSupplier quotaBytes, LongUnaryOperator keysOfLease) {
    this.admission = new DiskAdmission(store, keysOfLease);
    this.backlog = backlog;
    this.memberId = memberId;
    this.store = store;
    this.quorum = quorum;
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
    DiskSpace space = space();
    boolean room = space.headroomBytes() >= 0 && (!limited || fitsQuota(cost)) && fitsDisk(cost, space);
    if (room) {
      backlog.spaceFreed();
    }
    return room;
  }

  /** For a request that found no room: whether a running compaction or the next checkpoint is likely to make some, so that no alarm is due yet. */
  boolean hasRoomSoon(long cost, boolean limited) {
    return !isAlarmed() && (!limited || fitsQuota(cost) ? backlog.freesSpaceSoon() : !store.physicalCompaction().isDone());
  }

  private DiskSpace space() {
    return quorum.get().orElse(DiskSpace.UNLIMITED);
  }

  /** Whether the quota refuses a request of this cost; 0 if there is none. */
  boolean exceedsQuota(long cost) {
    return cost > 0 && !fitsQuota(cost);
  }

  private boolean fitsQuota(long cost) {
    long quota = quotaBytes.getAsLong();
    return quota <= 0 || store.sizeBytes() + cost < quota;
  }

  /** A write lands in the WAL and in a segment. One request may take half of the reserve for work. */
  static boolean fitsDisk(long cost, DiskSpace space) {
    return 2 * cost - space.workBytes() / 2 <= space.headroomBytes();
  }

  /** Returns the completion to propose a request with, or null after failing it: see {@link DiskAdmission}. */
  <T> Completion<T> admit(LogRequest.Builder request, Completion<T> completion) {
    return admission.admit(request, space(), completion);
  }

  /**
   * Logs why this member raises NOSPACE.
   *
   * @param cost of the request that was refused; 0 if there is none
   */
  void logAlarm(long cost) {
    DiskSpace space = quorum.get().orElseGet(store::diskSpace);
    boolean byQuota = exceedsQuota(cost);
    LOG.warn(
        "raising the NOSPACE alarm; writes are refused until you free space (delete keys and compact, or raise the quota or volume size)"
            + (byQuota ? " and disarm the alarm" : ""),
        "cause", byQuota ? "the database has reached --quota-backend-bytes" : "free disk space is below the reserve on a member that the quorum needs",
        "free-bytes", space.freeBytes(),
        "reserve-bytes", space.reserveBytes(),
        "size-bytes", store.sizeBytes(),
        "size-in-use-bytes", store.sizeInUseBytes(),
        "quota-bytes", quotaBytes.getAsLong(),
        "request-bytes", cost);
  }

  /** The quorum's reserve is touched and this member has not said so yet. */
  boolean mustWarn() {
    return space().headroomBytes() < 0 && !isAlarmed() && !backlog.freesSpaceSoon();
  }

  /** Returns a member whose alarm only the reserve has caused, if there is room again. The leader also clears those of the others, which may be down. */
  Optional<Long> alarmToClear(boolean leads) {
    return alarms.reserveAlarms().stream()
        .filter(member -> leads || member == memberId)
        .findFirst()
        .filter(_ -> quorum.get().filter(space -> space.headroomBytes() >= space.workBytes() / RECOVERED_PARTS).isPresent());
  }

  /** This member has raised NOSPACE already. */
  boolean isAlarmed() {
    return alarms.isActive(AlarmType.NOSPACE, memberId);
  }
}
