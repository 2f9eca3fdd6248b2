package io.kvorum.server.propose;

import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.node.DiskRoom;
import io.kvorum.server.apply.LogRequests;
import io.kvorum.server.apply.PutCost;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Decides which entries enter this member's log. {@link SpaceQuota} refuses clients earlier, so
 * these limits are reached only by a minority, by a burst or after another program took the space.
 *
 * <ol>
 *   <li>The leader holds back a request that adds data, also a forwarded one, if it would take the
 *       quorum more than half of its reserve for work.
 *   <li>A member that is below its reserve, and that much fuller than the quorum, is in the
 *       minority. It takes no entry that adds data, and does not lead.
 *   <li>No member takes an entry that it could not write. So a member that the quorum needs uses
 *       its reserve, and deletes and compactions still commit.
 * </ol>
 */
public final class EntryAdmission implements DiskRoom {
  /** With this many times the size of the entries above the reserve, their content is not read. */
  private static final int AMPLE_FACTOR = 16;

  /** Volumes whose free space differs by less are equally full. */
  private static final long TOLERANCE_BYTES_MIN = 1 << 20;

  /** This much of the allocated WAL stays free for terms and votes. */
  private static final long VOTE_BYTES = 16 << 10;

  /** This much fits into the segment files that are allocated already. */
  private static final long SMALL_BYTES = 32 << 10;

  /** The space that entries take in the WAL, and in segments as values and as tombstones. */
  private record Need(long walBytes, long dataBytes, long tombstoneBytes) {}

  private final QuorumSpace quorum;
  private final SpaceShortage shortage;
  private final MvccStore store;
  private final DiskAdmission deletes;
  private final LongSupplier allocatedWalBytes;
  private final BooleanSupplier alarmed;

  /**
   * Creates the rules for one member.
   *
   * @param allocatedWalBytes how much the WAL can take without allocating a file
   * @param alarmed whether NOSPACE is active, so that applying a put stores nothing
   */
  public EntryAdmission(
      QuorumSpace quorum,
      SpaceShortage shortage,
      MvccStore store,
      LongUnaryOperator keysOfLease,
      LongSupplier allocatedWalBytes,
      BooleanSupplier alarmed) {
    this.quorum = quorum;
    this.shortage = shortage;
    this.store = store;
    this.deletes = new DiskAdmission(store, keysOfLease);
    this.allocatedWalBytes = allocatedWalBytes;
    this.alarmed = alarmed;
  }

  @Override
  public boolean canAppend(List<Entry> entries, long pendingBytes) {
    DiskSpace own = quorum.own();
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.sizeBytes();
    }
    if (isAmple(own, pendingBytes + bytes)) {
      return true;
    }
    List<byte[]> requests =
        entries.stream().filter(e -> e.type() == EntryType.NORMAL).map(Entry::data).toList();
    Need need = need(requests, bytes, own);
    return (need.dataBytes() == 0 || !isInMinority(own)) && fitsHere(need, pendingBytes, own);
  }

  @Override
  public boolean canPropose(byte[] request, long pendingBytes) {
    DiskSpace own = quorum.own();
    Optional<DiskSpace> known = quorum.get();
    DiskSpace others = known.orElse(own);
    DiskSpace fullest = others.headroomBytes() < own.headroomBytes() ? others : own;
    if (known.isPresent() && isAmple(fullest, pendingBytes + request.length)) {
      return true;
    }
    Need need = need(List.of(request), request.length, fullest);
    if (need.dataBytes() > 0
        && (known.isEmpty()
            || isInMinority(own)
            || !SpaceQuota.fitsDisk(pendingBytes + need.dataBytes(), others))) {
      return false;
    }
    return fitsHere(need, pendingBytes, own)
        && fits(need, pendingBytes, others, VOTE_BYTES + SMALL_BYTES, true);
  }

  @Override
  public boolean shouldNotLead() {
    return shortage.reason().isPresent() || isInMinority(quorum.own());
  }

  @Override
  public void entriesWait(boolean waiting) {
    shortage.entriesWait(waiting);
  }

  private static boolean isAmple(DiskSpace space, long bytes) {
    return space.headroomBytes() / AMPLE_FACTOR >= bytes;
  }

  /** A quorum whose space is unknown is assumed to have room. */
  private boolean isInMinority(DiskSpace own) {
    if (own.headroomBytes() >= 0) {
      return false;
    }
    DiskSpace others = quorum.get().orElse(DiskSpace.UNLIMITED);
    long tolerance =
        Math.max(TOLERANCE_BYTES_MIN, Math.min(own.workBytes(), others.freeBytes()) / 2);
    return own.headroomBytes() < Math.min(0, others.headroomBytes()) - tolerance;
  }

  private boolean fitsHere(Need need, long pendingBytes, DiskSpace own) {
    return fits(need, pendingBytes, own, allocatedWalBytes.getAsLong(), store.takesSmallWrites());
  }

  private static boolean fits(
      Need need, long pendingBytes, DiskSpace space, long allocatedWalBytes, boolean hasSpares) {
    long walBytes = pendingBytes + need.walBytes();
    long storedBytes = need.dataBytes() + need.tombstoneBytes();
    long newBytes =
        walBytes + VOTE_BYTES <= allocatedWalBytes ? 0 : walBytes + DiskAdmission.FILE_BYTES_MIN;
    if (storedBytes > 0 && !(hasSpares && pendingBytes + storedBytes <= SMALL_BYTES)) {
      newBytes += Math.max(pendingBytes + storedBytes, DiskAdmission.FILE_BYTES_MIN);
    }
    return newBytes <= DiskAdmission.availableBytes(space);
  }

  private Need need(List<byte[]> requests, long walBytes, DiskSpace space) {
    boolean storesPuts = !alarmed.getAsBoolean();
    boolean countsDeletes =
        !store.takesSmallWrites() || space.tombstoneBytes() > DiskAdmission.availableBytes(space);
    long dataBytes = 0;
    long deletedKeys = 0;
    for (byte[] data : requests) {
      try {
        LogRequest.Builder request = LogRequests.parse(data).toBuilder();
        // The request may disarm the alarm.
        storesPuts |= request.hasAlarm();
        dataBytes += storesPuts ? PutCost.of(request) : 0;
        deletedKeys += countsDeletes ? deletes.deletedKeys(request) : 0;
      } catch (IOException | RuntimeException unreadable) {
        // A damaged entry or store must not stop Raft here. Apply reports what is wrong.
        dataBytes += data.length;
      }
    }
    return new Need(walBytes, dataBytes, space.keys().tombstoneBytes(deletedKeys));
  }
}
