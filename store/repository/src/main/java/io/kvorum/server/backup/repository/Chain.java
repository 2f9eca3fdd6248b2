package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest.History;
import io.kvorum.server.backup.repository.BackupManifest.LogChunk;
import io.kvorum.server.backup.repository.BackupManifest.Previous;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.BackupManifest.Type;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A full backup and the deltas that go on from it, in order. Its links are checked when it is made: each delta names the manifest before it by hash, begins where that ends, comes from the same
 * cluster and history, and its first log chunk names the last one before it.
 *
 * @param backups the full one first
 */
public record Chain(List<PublishedBackup> backups) {
  /** More than any schedule makes before it takes a full one again. */
  static final int LENGTH_MAX = 100_000;

  public Chain {
    backups = List.copyOf(backups);
  }

  public PublishedBackup full() {
    return backups.getFirst();
  }

  public PublishedBackup last() {
    return backups.getLast();
  }

  /** The history that its backups name; empty if none of them names one. */
  public Optional<History> history() {
    return backups.reversed().stream().flatMap(backup -> backup.manifest().source().history().stream()).findFirst();
  }

  /** Whether each delta has a history id. One without it may have been taken after a restore. */
  public boolean isOneHistory() {
    return backups.stream().skip(1).allMatch(delta -> delta.manifest().source().history().isPresent());
  }

  /** The first delta that cannot continue the backup before it, because it has more revisions than log entries. Only a standby's entry makes more than one revision. */
  public Optional<PublishedBackup> firstForeignDelta() {
    return backups.stream().skip(1).filter(delta -> !delta.manifest().source().mayHaveBeenStandby() && delta.manifest().span().hasMoreRevisionsThanEntries()).findFirst();
  }

  /** The log of the whole chain, in order. */
  public List<LogChunk> log() {
    return backups.stream().flatMap(backup -> backup.manifest().log().stream()).toList();
  }

  /** Returns whether the first time is later by more than clocks usually differ. */
  public static boolean isClearlyAfter(Instant time, Instant other) {
    return time.isAfter(other.plusSeconds(60));
  }

  /** Returns the full backup's last index if it has rejected the future times in its log, or else 0. Those entries precede every time that the chain covers. */
  public long misdatedIndex() {
    return from().fromTime().equals(from().toTime()) && full().manifest().log().stream().anyMatch(chunk -> isClearlyAfter(chunk.lastTime(), from().toTime())) ? from().toIndex() : 0;
  }

  /** The first state that can be had: what the segments hold. */
  private Span from() {
    return full().manifest().span();
  }

  private Span to() {
    return last().manifest().span();
  }

  /**
   * The chain that leads to a backup.
   *
   * @throws BackupException {@code NOT_FOUND} when the backup is not among them; {@code DELTA_GAP} when one of the backups before it is not, or a link does not fit
   */
  public static Chain endingAt(Collection<PublishedBackup> backups, String id) throws BackupException {
    Map<String, PublishedBackup> byId = backups.stream().collect(Collectors.toMap(PublishedBackup::id, backup -> backup));
    PublishedBackup backup = byId.get(id);
    if (backup == null) {
      throw new BackupException(Reason.NOT_FOUND, "there is no backup " + id);
    }
    List<PublishedBackup> path = new ArrayList<>(List.of(backup));
    Set<String> seen = new HashSet<>(Set.of(id));
    while (path.getLast().manifest().previous().isPresent()) {
      Previous previous = path.getLast().manifest().previous().get();
      backup = byId.get(previous.id());
      if (backup == null || !seen.add(previous.id()) || path.size() > LENGTH_MAX) {
        throw new BackupException(Reason.DELTA_GAP, "backup " + path.getLast().id() + " depends on backup " + previous.id() + ", which does not exist or is unreadable; put its manifest back, or take a full backup");
      }
      path.add(backup);
    }
    Chain chain = new Chain(List.of(path.getLast()));
    for (PublishedBackup next : path.reversed().subList(1, path.size())) {
      chain = chain.with(next);
    }
    return chain;
  }

  private Chain with(PublishedBackup next) throws BackupException {
    checkNext(next.manifest());
    List<PublishedBackup> longer = new ArrayList<>(backups);
    longer.add(next);
    return new Chain(longer);
  }

  /**
   * The delta goes on from where this chain ends.
   *
   * @throws BackupException {@code DELTA_GAP}
   */
  public void checkNext(BackupManifest delta) throws BackupException {
    Optional<String> problem = problem(delta);
    if (problem.isPresent()) {
      throw new BackupException(Reason.DELTA_GAP, "backup " + delta.id() + " cannot follow backup " + last().id() + ": " + problem.get());
    }
  }

  private Optional<String> problem(BackupManifest delta) {
    Span before = to();
    Span span = delta.span();
    if (delta.type() != Type.DELTA || !delta.previous().equals(Optional.of(new Previous(last().id(), last().sha256())))) {
      return Optional.of("it names another manifest as the previous one");
    }
    if (!delta.source().clusterId().equals(last().manifest().source().clusterId())) {
      return Optional.of("it comes from cluster " + delta.source().clusterId() + ", not " + last().manifest().source().clusterId());
    }
    Optional<History> other = delta.source().history();
    if (other.isPresent() && history().filter(own -> !own.id().equals(other.get().id())).isPresent()) {
      return Optional.of("it comes from history " + other.get().id() + ", not " + history().orElseThrow().id());
    }
    if (span.fromIndex() != before.toIndex() || span.fromRevision() != before.toRevision()) {
      return Optional.of(
          "it begins at index " + span.fromIndex() + ", revision " + span.fromRevision() + ", not at " + before.toIndex() + ", revision " + before.toRevision());
    }
    if (span.term() < before.term()) {
      return Optional.of("its Raft term is lower than " + before.term());
    }
    if (!delta.log().isEmpty() && !delta.log().getFirst().previousHex().equals(lastHex())) {
      return Optional.of("its first log chunk does not follow the last one of that backup");
    }
    return Optional.empty();
  }

  /** Where the log of the next delta goes on from: the hash of the last chunk; empty when the chain has none. */
  public String lastHex() {
    return backups.reversed().stream().map(backup -> backup.manifest().log()).filter(log -> !log.isEmpty()).findFirst().map(log -> log.getLast().hex()).orElse("");
  }

  /** Whether the state can be made from it. */
  public boolean covers(Target target) {
    return switch (target) {
      case Target.Latest latest -> true;
      case Target.AtRevision at -> at.revision() >= from().fromRevision() && at.revision() <= to().toRevision();
      case Target.AtTime at -> !at.time().isBefore(from().fromTime()) && !at.time().isAfter(to().toTime());
    };
  }

  /** What it covers, for people. */
  private String range() {
    return "revisions " + from().fromRevision() + " to " + to().toRevision() + ", " + from().fromTime() + " to " + to().toTime() + " (" + full().id()
        + (backups.size() > 1 ? " to " + last().id() : "") + ")";
  }

  /**
   * The chain to restore from: of those that reach the target the one with the newest full backup, and of it no more than is needed. A chain with a link that does not fit ends before it.
   *
   * @throws BackupException {@code NOT_FOUND} when none reaches it, with the ranges that there are
   */
  public static Chain reaching(Collection<PublishedBackup> backups, Target target) throws BackupException {
    List<Chain> chains = covering(backups, new Target.Latest());
    Comparator<PublishedBackup> byLog = new BackupOrder(List.copyOf(backups)).byLog();
    Comparator<Chain> newer =
        switch (target) {
          case Target.Latest _ -> Comparator.comparing(Chain::last, byLog);
          case Target.AtRevision _ -> Comparator.comparing(Chain::full, byLog);
          // A wrong clock stretches a chain over the times of others, so the nearest start decides.
          case Target.AtTime _ -> Comparator.comparing((Chain chain) -> chain.from().fromTime()).thenComparing(Chain::full, byLog);
        };
    Set<History> seen = new HashSet<>();
    Optional<Chain> best = Optional.empty();
    for (Chain chain : chains.stream().sorted(newer.thenComparing(Chain::last, byLog).reversed()).toList()) {
      if (chain.covers(target) && chain.history().map(seen::add).orElse(true) && (best.isEmpty() || chain.isBetter(best.get(), target))) {
        best = Optional.of(chain);
      }
    }
    if (best.isPresent()) {
      return best.get().shortened(target);
    }
    if (chains.isEmpty()) {
      String lost = backups.isEmpty() ? "" : ". The deltas need one whose manifest was deleted or damaged; put it back from a copy, or read a bucket's earlier versions with --as-of";
      throw new BackupException(Reason.NOT_FOUND, "nothing can be restored, because there is no full backup" + lost);
    }
    String ranges = chains.stream().map(Chain::range).distinct().collect(Collectors.joining("; "));
    throw new BackupException(Reason.NOT_FOUND, "no chain of backups contains " + target + "; covered: " + ranges);
  }

  /** All chains that contain the target. */
  public static List<Chain> covering(Collection<PublishedBackup> backups, Target target) {
    return backups.stream().filter(backup -> backup.manifest().type() == Type.FULL).flatMap(full -> from(full, backups).stream()).filter(chain -> chain.covers(target)).toList();
  }

  /** All chains that begin with it and cannot go on: more than one when two deltas go on from the same backup. */
  private static List<Chain> from(PublishedBackup full, Collection<PublishedBackup> backups) {
    Map<String, List<PublishedBackup>> next = new HashMap<>();
    for (PublishedBackup backup : backups) {
      backup.manifest().previous().ifPresent(previous -> next.computeIfAbsent(previous.id(), id -> new ArrayList<>()).add(backup));
    }
    List<Chain> ended = new ArrayList<>();
    List<Chain> open = new ArrayList<>(List.of(new Chain(List.of(full))));
    while (!open.isEmpty()) {
      Chain chain = open.removeLast();
      List<PublishedBackup> fitting = next.getOrDefault(chain.last().id(), List.of()).stream().filter(backup -> chain.problem(backup.manifest()).isEmpty()).toList();
      if (fitting.isEmpty() || chain.backups.size() > LENGTH_MAX) {
        ended.add(chain);
      }
      for (PublishedBackup backup : fitting) {
        List<PublishedBackup> longer = new ArrayList<>(chain.backups);
        longer.add(backup);
        open.add(new Chain(longer));
      }
    }
    return ended;
  }

  /** Compares chains that no history id joins, so that their logs may be unrelated. */
  private boolean isBetter(Chain other, Target target) {
    int further = Long.compare(to().toIndex(), other.to().toIndex());
    int later = last().manifest().completedAt().compareTo(other.last().manifest().completedAt());
    if (target instanceof Target.Latest && further * Integer.signum(later) > 0 && history().equals(other.history())) {
      // One entry from a clock that was ahead gives a chain an end in the future.
      return further > 0;
    }
    int newer =
        target instanceof Target.Latest
            ? to().toTime().compareTo(other.to().toTime())
            : full().manifest().completedAt().compareTo(other.full().manifest().completedAt());
    return newer > 0 || newer == 0 && to().toIndex() > other.to().toIndex();
  }

  private Chain shortened(Target target) {
    if (target instanceof Target.Latest) {
      return this;
    }
    for (int length = 1; length < backups.size(); length++) {
      Chain shorter = new Chain(backups.subList(0, length));
      if (shorter.covers(target)) {
        return shorter;
      }
    }
    return this;
  }
}
