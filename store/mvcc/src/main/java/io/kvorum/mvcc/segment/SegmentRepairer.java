package io.kvorum.mvcc.segment;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.mvcc.RepairSupport;
import io.kvorum.mvcc.RepairSupport.Part;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Repairs the segments in which a checksum did not match, on a thread of its own. There is at most
 * one repair for each segment.
 *
 * <ol>
 *   <li>The operation that found the damage fails. Only a write transaction and the sealing of a
 *       segment wait for the repair, because they cannot be repeated.
 *   <li>A damaged side file is restored from its copy ({@link FileCopies}).
 *   <li>Damaged records are fetched from the other members ({@link RecordRepair}).
 *   <li>If the remaining damaged records are all compacted, a rewrite drops them. That repair ends
 *       when the last reader of the old segment has left.
 *   <li>Otherwise the repair is tried again, after 100 ms at first and after 5 s at most.
 *   <li>The member must open the store again if an unsealed record cannot be fetched, because the
 *       WAL still has it. It must replace the store if a side file has no intact copy, or if a
 *       transaction waits for a record that no other member will ever supply.
 * </ol>
 */
final class SegmentRepairer {
  private static final System.Logger LOG = System.getLogger(SegmentRepairer.class.getName());
  private static final int LOGGED_KEYS_MAX = 20;
  private static final int LOGGED_KEY_BYTES_MAX = 256;
  private static final long RETRY_MILLIS_MIN = 100;
  private static final long RETRY_MILLIS_MAX = 5_000;
  private static final long STOP_CHECK_MILLIS = 100;
  private static final long CLOSE_SECONDS_MAX = 10;

  /** Until then, a peer may still be applying the record, or a rewrite may be dropping it. */
  private static final int QUIET_ATTEMPTS = 3;

  /** The keys are logged after six seconds, when the peers have had their chance. */
  private static final int KEYS_FIRST_ATTEMPT = 7;

  /** They are logged again every five minutes, because the list is cut and can change. */
  private static final int KEYS_PERIOD_ATTEMPTS = 60;

  private final Optional<RepairSupport> support;
  private final SegmentChain chain;
  private final FileCopies copies;
  private final GuardedDirectory directory;
  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().name("kvorum-segment-repair").daemon(true).factory());
  private volatile RevisionLog.Owner owner = RevisionLog.Owner.NONE;
  private volatile Runnable requestCheckpoint = () -> {};

  // The monitor guards these fields, and the waiters and the missing records of each repair.
  private final Map<Segment, Repair> repairs = new HashMap<>();
  private StoreCorruptException unrepairable;

  /** A repair holds a reference to its segment. */
  private static final class Repair {
    final Segment segment;
    final Path file;
    final StoreCorruptException damage;
    boolean reported;
    boolean setAside;
    int attempts;
    int written;
    long fetchedBytes;
    int waiters;
    BitSet missing = new BitSet();

    Repair(Segment segment, StoreCorruptException damage) {
      this.segment = segment;
      this.file = segment.path();
      this.damage = damage;
    }
  }

  /**
   * @param support without it, damage is only remembered and no file is changed
   */
  SegmentRepairer(
      Optional<RepairSupport> support,
      SegmentChain chain,
      FileCopies copies,
      GuardedDirectory directory) {
    this.directory = directory;
    this.support = support;
    this.chain = chain;
    this.copies = copies;
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * @param checkpoint requests a manifest, which lets go of the segments that were replaced
   */
  void ownedBy(RevisionLog.Owner newOwner, Runnable checkpoint) {
    requestCheckpoint = checkpoint;
    owner = newOwner;
  }

  boolean isEnabled() {
    return support.isPresent();
  }

  /** Starts a repair unless one is running. The caller holds a reference to the segment. */
  synchronized void found(Segment segment, StoreCorruptException damage) {
    if (support.isEmpty()) {
      unrepairable = unrepairable == null ? damage : unrepairable;
    } else if (!thread.isShutdown() && !repairs.containsKey(segment)) {
      Repair repair = new Repair(segment.retain(), damage);
      repairs.put(segment, repair);
      thread.execute(() -> attempt(repair));
    }
  }

  /** Returns a damage that is not repaired yet. */
  synchronized Optional<StoreCorruptException> damage() {
    return Optional.ofNullable(unrepairable)
        .or(() -> repairs.values().stream().map(repair -> repair.damage).findAny());
  }

  /** Returns the positions of the records that the last attempt could not repair. */
  synchronized BitSet missing(Segment segment) {
    Repair repair = repairs.get(segment);
    return repair == null ? new BitSet() : (BitSet) repair.missing.clone();
  }

  /** In a write transaction, waits for the repair of a segment. Otherwise throws the damage. */
  void awaitInTransaction(Segment segment, StoreCorruptException damage) {
    if (support.isEmpty() || !owner.isInTransaction()) {
      throw damage.unchecked();
    }
    if (!await(segment)) {
      owner.abandonTransaction();
      throw damage.unchecked();
    }
  }

  /** Waits until the segment's repair has ended. Returns false if it has failed or is stopped. */
  synchronized boolean await(Segment segment) {
    Repair repair = repairs.get(segment);
    if (repair != null) {
      repair.waiters++;
      try {
        while (repairs.get(segment) == repair && isRunning()) {
          wait(STOP_CHECK_MILLIS);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      } finally {
        repair.waiters--;
      }
    }
    return isRunning();
  }

  private synchronized boolean isRunning() {
    return unrepairable == null
        && !thread.isShutdown()
        && support.filter(member -> !member.isStopping()).isPresent();
  }

  private void attempt(Repair repair) {
    if (!isRunning()) {
      return;
    }
    RepairSupport member = support.orElseThrow();
    repair.attempts++;
    try {
      directory.check();
      repairSideFile(repair.segment);
      if (!repair.reported && repair.segment.isIntact()) {
        end(repair);
        return;
      }
      if (!repair.reported) {
        repair.reported = true;
        member.found(Part.SEGMENT, repair.file, repair.damage.what());
      }
      if (!repair.setAside && repair.segment.sealed()) {
        directory.copyAside(repair.segment.path());
        repair.setAside = true;
      }
      repairRecords(repair, member);
    } catch (StoreCorruptException | NoSuchFileException mappingIsLost) {
      // If a side file has no intact copy, opening the store finds that it must be replaced.
      if (directory.isInPlace()) {
        giveUp(repair, false);
      } else {
        retry(repair, "cannot repair the file: its directory was moved or cannot be read");
      }
    } catch (IOException | RuntimeException | InternalError e) {
      repair.reported = true;
      retry(repair, "cannot repair the file: " + e);
    }
  }

  private void repairSideFile(Segment segment) throws IOException {
    try {
      segment.checksums().verifySideFileOnDisk();
    } catch (StoreCorruptException damage) {
      copies.restoreSideFile(segment.info(), damage);
      segment.checksums().verifySideFile();
    }
  }

  private void repairRecords(Repair repair, RepairSupport member) throws IOException {
    Segment segment = repair.segment;
    RecordRepair records = new RecordRepair(segment, member);
    RecordRepair.Result result = records.run();
    repair.written += result.written().cardinality();
    repair.fetchedBytes += result.fetchedBytes();
    boolean awaited;
    synchronized (this) {
      repair.missing = result.missing();
      awaited = repair.waiters > 0;
    }
    BitSet damaged = segment.damagedRecords();
    if (damaged.intersects(result.written())) {
      // The mapping belongs to a deleted file, or the disk does not keep what is written.
      giveUp(repair, false);
    } else if (result.missing().isEmpty() && !damaged.isEmpty()) {
      retry(repair, "further records keep getting damaged; replace the disk");
    } else if (result.missing().isEmpty()) {
      directory.check();
      records.restoreVersionTable();
      finish(
          repair,
          repair.written == 0
              ? "wrote the file again from its intact records"
              : "replaced " + repair.written + " damaged records");
    } else if (segment.hasOneReference()) {
      finish(repair, "replaced the segment by one without the damaged records");
    } else if (repair.attempts >= QUIET_ATTEMPTS && !segment.sealed() && chain.contains(segment)) {
      giveUp(repair, false);
    } else if (repair.attempts >= QUIET_ATTEMPTS && awaited && result.gone()) {
      giveUp(repair, true);
    } else {
      owner.dropDeadRecords();
      if (!chain.contains(segment)) {
        requestCheckpoint.run();
      }
      if (repair.attempts % KEYS_PERIOD_ATTEMPTS == KEYS_FIRST_ATTEMPT && segment.sealed()) {
        logKeys(segment, result.missing());
      }
      retry(
          repair,
          "no intact copy of %s can be fetched%s: %s"
              .formatted(
                  describe(segment, result.missing()),
                  awaited ? ", so the member applies no further log entries" : "",
                  result.failure()));
    }
  }

  private static String describe(Segment segment, BitSet records) {
    int others = records.cardinality() - 1;
    return "the record at revision "
        + segment.table().main(records.nextSetBit(0))
        + (others == 0 ? "" : " and " + others + " more");
  }

  /** The reason of a wait has no keys, because callers without a permission can read it. */
  private void logKeys(Segment segment, BitSet records) {
    OffsetTable table = segment.table();
    int[] current =
        records.stream()
            .filter(at -> owner.isCurrent(segment.keyInSideFile(at), table.main(at), table.sub(at)))
            .toArray();
    List<String> keys =
        Arrays.stream(current)
            .limit(LOGGED_KEYS_MAX)
            .mapToObj(segment::keyInSideFile)
            .map(key -> new String(key, 0, Math.min(key.length, LOGGED_KEY_BYTES_MAX), UTF_8))
            .toList();
    String advice =
        keys.isEmpty()
            ? "only earlier revisions of keys are damaged; if no member has an intact copy, compact"
            : "these keys have damaged values (%d of %d are listed); if no member has an intact copy, overwrite or delete them and compact, or restore a backup: %s"
                .formatted(keys.size(), current.length, keys);
    LOG.log(System.Logger.Level.WARNING, advice);
  }

  private void retry(Repair repair, String reason) {
    if (repair.attempts >= QUIET_ATTEMPTS) {
      support.orElseThrow().waiting(Part.SEGMENT, repair.file, reason);
    }
    long millis = Math.min(RETRY_MILLIS_MAX, RETRY_MILLIS_MIN << Math.min(repair.attempts - 1, 16));
    synchronized (this) {
      if (!thread.isShutdown()) {
        var _ = thread.schedule(() -> attempt(repair), millis, TimeUnit.MILLISECONDS);
      }
    }
  }

  private void finish(Repair repair, String how) {
    support.orElseThrow().repaired(Part.SEGMENT, repair.file, how, repair.fetchedBytes);
    end(repair);
  }

  private synchronized void end(Repair repair) {
    if (repairs.remove(repair.segment, repair)) {
      repair.segment.release();
    }
    notifyAll();
  }

  /** The member learns of it before a waiting thread fails, so that it knows the first cause. */
  private void giveUp(Repair repair, boolean replace) {
    support.orElseThrow().reopen(repair.damage, replace);
    synchronized (this) {
      unrepairable = repair.damage;
    }
    end(repair);
  }

  /** A file that the store is still writing was deleted. The WAL has its content. */
  void vanished(Path file) {
    if (support.isPresent() && directory.isInPlace()) {
      support.get().reopen(new StoreCorruptException(file, "the file is missing"), false);
    }
  }

  /** Waits for the running attempt, and abandons all repairs. */
  void close() {
    synchronized (this) {
      thread.shutdownNow();
    }
    try {
      if (!thread.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)) {
        // The segments stay mapped, because the attempt is still using one of them.
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    synchronized (this) {
      repairs.keySet().forEach(Segment::release);
      repairs.clear();
    }
  }
}
