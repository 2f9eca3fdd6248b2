package io.kvorum.server.maintenance;

import static io.kvorum.server.maintenance.RepairLog.Part.WAL;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.RepairStatus;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.raft.log.LogScrubber;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * Scrubs the WAL of a running member, and reports its damage. Raft itself does the repair.
 *
 * <p>A pass reads at most 8 MiB a second. The pause after it grows with the size of the WAL, so
 * that scrubbing averages at most 64 KiB a second.
 */
public final class WalRepairMonitor {
  private static final Log LOG = Log.of(WalRepairMonitor.class);
  private static final long CHECK_MILLIS = 200;
  private static final long LIST_MILLIS = 2_000;
  private static final long STEP_BYTES = 1 << 20;
  private static final long STEP_PAUSE_MILLIS = 125;
  private static final long PASS_PAUSE_MILLIS_MIN = 5_000;
  private static final long AVERAGE_BYTES_PER_MILLI = 64;

  /** A repair that has not advanced for this many checks counts as waiting. */
  private static final int WAITING_CHECKS = 10;

  private final SegmentedLog log;
  private final LogScrubber scrubber;
  private final RepairLog repairs;
  private final String copyName;

  // After the constructor, only the timer's thread uses these fields.
  private Optional<LogCorruptException> reported = Optional.empty();
  private RepairStatus previous = RepairStatus.NONE;
  private EntryId reportedCommit = EntryId.NONE;
  private boolean wasInDoubt;
  private int unchangedChecks;
  private long reportedBytes;
  private int reportedCopyRepairs;

  // Only the scrubbing thread uses this field.
  private long passBytes;

  /**
   * Reports the damage with which the log was opened.
   *
   * @param copyName the name of the file with the second copy of the log's state
   */
  public WalRepairMonitor(SegmentedLog log, String copyName, RepairLog repairs) {
    this.log = log;
    this.scrubber = log.newScrubber();
    this.repairs = repairs;
    this.copyName = copyName;
    reportDamage(RepairStatus.NONE);
  }

  /**
   * Runs until the threads are shut down.
   *
   * @param scrubbing may wait for the disk
   */
  public void start(
      Supplier<RepairStatus> status, Duties duties, ScheduledExecutorService scrubbing) {
    duties.every("wal-repair", CHECK_MILLIS, () -> check(status.get()));
    duties.every("wal-files", scrubbing, LIST_MILLIS, LIST_MILLIS, scrubber::findMissingFiles);
    duties.repeat(
        "wal-scrub", scrubbing, PASS_PAUSE_MILLIS_MIN, PASS_PAUSE_MILLIS_MIN, this::scrub);
  }

  private long scrub() {
    long bytes = scrubber.step(STEP_BYTES);
    long passPauseMillis = Math.max(PASS_PAUSE_MILLIS_MIN, passBytes / AVERAGE_BYTES_PER_MILLI);
    passBytes = bytes < 0 ? 0 : passBytes + bytes;
    return bytes < 0 ? passPauseMillis : STEP_PAUSE_MILLIS;
  }

  private void check(RepairStatus status) throws IOException {
    reportDamage(status);
    unchangedChecks = status.equals(previous) ? unchangedChecks + 1 : 0;
    previous = status;
    if (reported.isPresent() && unchangedChecks >= WAITING_CHECKS) {
      reasonToWait(status).ifPresent(why -> repairs.waiting(WAL, name(reported.get()), why));
    }
    if (unchangedChecks >= WAITING_CHECKS && status.missingCommit().isAfter(reportedCommit)) {
      // This member's own files may be intact, so it may have no repair that says why it waits.
      log.reportCommit(status.missingCommit());
      reportedCommit = status.missingCommit();
      LOG.warn("this member waits for committed entries", "reason", missing(reportedCommit));
    }
    for (; reportedCopyRepairs < log.copyRepairs(); reportedCopyRepairs++) {
      repairs.repaired(WAL, copyName, "rewritten from the WAL", 0);
    }
  }

  private void reportDamage(RepairStatus status) {
    Optional<LogCorruptException> damage = log.damage();
    if (damage.equals(reported)) {
      return;
    }
    if (reported.isPresent()) {
      String how =
          wasInDoubt
              ? "caught up with a leader"
              : "set the damaged files aside after a checkpoint covered them";
      repairs.repaired(WAL, name(reported.get()), how, status.fetchedBytes() - reportedBytes);
      reportedBytes = status.fetchedBytes();
    }
    damage.ifPresent(found -> repairs.found(WAL, name(found), found.getMessage()));
    reported = damage;
    wasInDoubt = log.lostTerm() != 0;
  }

  private Optional<String> reasonToWait(RepairStatus status) {
    if (status.missingIndex() != 0) {
      return Optional.of(
          "no peer has supplied entry "
              + status.missingIndex()
              + ", so this member cannot apply it or lead. Start the other members. If none has it,"
              + " put a WAL directory with it back, or accept the loss with --force-new-cluster"
              + " (docs/troubleshooting.md)");
    }
    if (!status.missingCommit().equals(EntryId.NONE)) {
      return Optional.of(missing(status.missingCommit()));
    }
    if (status.lostTerm() != 0) {
      return Optional.of(
          "this member may have lost acknowledged entries, so an election needs a majority of the"
              + " others, or all voters. Start them, and also the learners. If one is lost for"
              + " good, or a voter that is being added cannot start, recover from quorum loss"
              + " (docs/troubleshooting.md)");
    }
    return Optional.empty();
  }

  private String missing(EntryId commit) {
    return ("this member lacks the committed entries %d to %d. Start all members, also learners and"
            + " those added lately. If none has them, put a newer WAL directory back, or accept"
            + " the loss with --force-new-cluster (docs/troubleshooting.md). This member's WAL"
            + " is in %s")
        .formatted(
            Math.min(log.lastIndex() + 1, commit.index()),
            commit.index(),
            log.files().getLast().getParent());
  }

  private static String name(LogCorruptException damage) {
    return damage.file().getFileName().toString();
  }
}
