package io.kvorum.server.propose;

import io.kvorum.mvcc.DiskSpace;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.raft.RaftStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Knows the disk space of the quorum, which is that of the fullest member that a commit needs.
 * Thread-safe.
 *
 * <ol>
 *   <li>Each batch of Raft messages reports the space of its sender.
 *   <li>The leader ranks the voters that it has heard within two election timeouts, and adds the
 *       result to its own batches.
 * </ol>
 */
public final class QuorumSpace {
  private static final Comparator<Report> MOST_ROOM_FIRST =
      Comparator.comparing(Report::stopped)
          .thenComparingLong(report -> report.workBytes() - report.freeBytes());

  /**
   * What a member has said last.
   *
   * @param stopped it takes no entries for lack of space
   * @param since from then on it has been heard without a gap
   */
  private record Report(long freeBytes, long workBytes, boolean stopped, long at, long since) {}

  /** What a member has said about its quorum. */
  private record Verdict(long from, Optional<DiskSpace> space) {}

  private final Supplier<DiskSpace> own;
  private final Supplier<RaftStatus> raft;
  private final LongSupplier nanoTime;
  private final long electionNanos;

  /** Has one report for each peer that this process has heard. */
  private final Map<Long, Report> reports = new ConcurrentHashMap<>();

  private volatile Verdict verdict = new Verdict(0, Optional.empty());

  /** Creates the view of a member whose own space {@code own} returns. */
  public QuorumSpace(
      Supplier<DiskSpace> own,
      Supplier<RaftStatus> raft,
      long electionMillis,
      LongSupplier nanoTime) {
    this.own = own;
    this.raft = raft;
    this.nanoTime = nanoTime;
    this.electionNanos = TimeUnit.MILLISECONDS.toNanos(electionMillis);
  }

  /** Returns the space with less than its reserve free, whatever the file system says. */
  public static DiskSpace exhausted(DiskSpace space) {
    long freeBytes = Math.clamp(space.reserveBytes() - 1, 0, space.freeBytes());
    return new DiskSpace(freeBytes, Math.max(1, space.workBytes()), space.keys());
  }

  DiskSpace own() {
    return own.get();
  }

  /** Adds this member's report to an outgoing batch. */
  public void annotate(RaftMessages.Builder batch, boolean stopped) {
    DiskSpace space = own();
    batch.setFreeBytes(space.freeBytes()).setWorkBytes(space.workBytes()).setOutOfSpace(stopped);
    RaftStatus status = raft.get();
    if (status.isLeader()) {
      rank(status, space)
          .ifPresent(
              q -> batch.setQuorumFreeBytes(q.freeBytes()).setQuorumWorkBytes(q.workBytes()));
    }
  }

  /** Takes the report of an incoming batch. */
  public void heard(long from, RaftMessages batch) {
    long now = nanoTime.getAsLong();
    Report last = reports.get(from);
    long since = last != null && isFresh(last, now) ? last.since() : now;
    reports.put(
        from,
        new Report(batch.getFreeBytes(), batch.getWorkBytes(), batch.getOutOfSpace(), now, since));
    if (batch.hasQuorumFreeBytes()) {
      var space =
          new DiskSpace(batch.getQuorumFreeBytes(), batch.getQuorumWorkBytes(), own().keys());
      verdict = new Verdict(from, Optional.of(space));
    } else if (from == raft.get().leader()) {
      verdict = new Verdict(from, Optional.empty());
    }
  }

  /** Returns the space of the quorum. It is unknown without a leader that hears a quorum. */
  public Optional<DiskSpace> get() {
    RaftStatus status = raft.get();
    if (status.isLeader()) {
      return rank(status, own());
    }
    Verdict last = verdict;
    return last.from() == status.leader() ? last.space() : Optional.empty();
  }

  private Optional<DiskSpace> rank(RaftStatus status, DiskSpace ownSpace) {
    long now = nanoTime.getAsLong();
    List<Report> heard = new ArrayList<>();
    boolean settled = true;
    for (long voter : status.membership().voters()) {
      Report report = reports.get(voter);
      if (voter == status.id()) {
        heard.add(new Report(ownSpace.freeBytes(), ownSpace.workBytes(), false, now, now));
      } else if (report != null && isFresh(report, now)) {
        heard.add(report);
        settled &= now - report.since() >= electionNanos;
      }
    }
    int quorum = status.membership().quorum();
    if (heard.size() < quorum) {
      return Optional.empty();
    }
    heard.sort(MOST_ROOM_FIRST);
    Report needed = heard.get(quorum - 1);
    DiskSpace reported = new DiskSpace(needed.freeBytes(), needed.workBytes(), ownSpace.keys());
    DiskSpace space = needed.stopped() ? exhausted(reported) : reported;
    // After an election or a pause, a full member may merely have been the first to answer.
    boolean complete = settled || heard.size() == status.membership().voters().size();
    return complete || space.headroomBytes() >= 0 ? Optional.of(space) : Optional.empty();
  }

  private boolean isFresh(Report report, long now) {
    return now - report.at() < 2 * electionNanos;
  }
}
