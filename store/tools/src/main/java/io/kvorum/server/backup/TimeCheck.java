package io.kvorum.server.backup;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.raft.Entry;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest.LogChunk;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Target;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that a time names one point of the log. A restore stops before the first later entry,
 * which is right only if the clocks were. The point is in doubt if, by more than the tolerance:
 *
 * <ol>
 *   <li>an entry after it, or the checkpoint of a later backup, is earlier than that first entry;
 *   <li>that entry, or the time itself, is later than the completion of the backup;
 *   <li>the last entry before it is earlier than one of its predecessors;
 *   <li>an earlier backup shows that the chosen checkpoint already holds later entries;
 *   <li>the full backup had a clock that was behind, and no right one has dated the chain since;
 *   <li>a later backup has more entries, although it ends before that first entry or the time.
 * </ol>
 *
 * <p>A doubt that spans several revisions is a refusal, unless {@link NearbyTimes} resolves it. Any
 * other is a warning.
 */
public final class TimeCheck {
  /** Followers of releases before 0.6.0 stamped the entries that they forwarded. */
  static final long TOLERANCE_MILLIS = 1_000;

  private record Stamp(long index, long millis) {
    boolean isClearlyAfter(long otherMillis) {
      return millis > otherMillis + TOLERANCE_MILLIS;
    }

    @Override
    public String toString() {
      return Instant.ofEpochMilli(millis).toString();
    }
  }

  /** The selection has the later deltas too if they hold entries up to the time. */
  public record Result(Selection selection, Optional<String> warning) {}

  private final Repository repository;
  private final Selection selection;
  private final Stamp wanted;
  private final Chain chain;
  private final Set<PublishedBackup> chained;
  private final WorkListener work;
  private final NearbyTimes nearby;
  private Optional<String> doubt = Optional.empty();
  private Optional<String> warning = Optional.empty();
  private int neededBackups;

  /** The latest time before the point, at the last entry that agrees with it. */
  private Stamp agreed;

  private Stamp lastBefore;
  private Optional<Stamp> firstLater = Optional.empty();

  /** The first later entry that nothing contradicts. */
  private Optional<Stamp> surelyLater = Optional.empty();

  /** The point is after one of the entries from this index to the next. */
  private long lowIndex;

  private long highIndex;

  private TimeCheck(
      Repository repository, Selection selection, Instant time, Chain chain, WorkListener work) {
    this.repository = repository;
    this.selection = selection;
    this.wanted = new Stamp(0, time.toEpochMilli());
    this.chain = chain;
    this.chained = Set.copyOf(chain.backups());
    this.work = work;
    this.nearby = new NearbyTimes(wanted.millis());
    this.neededBackups = selection.chain().backups().size();
    this.agreed = checkpoint(chain.full());
    this.lastBefore = agreed;
  }

  /**
   * Checks a selection whose target is a time, and accepts any other.
   *
   * @param named whether the user has named the backup, so that no other one counts
   * @param scratch for a temporary store; it is gone again at the end
   * @throws IllegalArgumentException if the user has to choose a revision
   */
  public static Result run(
      Repository repository,
      Selection selection,
      boolean named,
      Path scratch,
      PrintStream err,
      WorkListener work)
      throws IOException {
    if (!(selection.target() instanceof Target.AtTime at)) {
      return new Result(selection, Optional.empty());
    }
    List<PublishedBackup> backups =
        named ? selection.chain().backups() : selection.history().backups();
    Chain longest =
        Chain.covering(backups, at).stream()
            .filter(chain -> chain.backups().contains(selection.chain().last()))
            .max(
                Comparator.comparingLong((Chain chain) -> chain.last().manifest().span().toIndex())
                    .thenComparingInt(chain -> chain.backups().size()))
            .orElse(selection.chain());
    TimeCheck check = new TimeCheck(repository, selection, at.time(), longest, work);
    check.readLog();
    Map<Long, Long> revisions = new HashMap<>();
    backups.stream()
        .filter(other -> !check.chained.contains(other))
        .forEach(other -> check.compare(other, revisions));
    check.compareEnds(revisions);
    return check.decide(revisions, scratch, err);
  }

  private static Stamp checkpoint(PublishedBackup full) {
    Span span = full.manifest().span();
    return new Stamp(span.fromIndex(), span.fromTime().toEpochMilli());
  }

  private static long completedMillis(PublishedBackup backup) {
    return backup.manifest().completedAt().toEpochMilli();
  }

  private void readLog() throws IOException {
    var all = selection.history().backups();
    all.forEach(backup -> nearby.addBackup(backup.manifest(), chained.contains(backup)));
    highIndex = agreed.index();
    for (int i = 0; i < chain.backups().size(); i++) {
      PublishedBackup backup = chain.backups().get(i);
      try {
        read(backup);
      } catch (BackupException unreadable) {
        if (unreadable.reason() != Reason.CONTENT_CORRUPT) {
          throw unreadable;
        }
        warning =
            Optional.of(
                "the times in backup "
                    + backup.id()
                    + " cannot be checked: "
                    + unreadable.getMessage());
        nearby.addEntry(backup.manifest().span().fromIndex() + 1, 0);
        break;
      }
      highIndex = backup.manifest().span().toIndex();
      if (lastBefore.index() > backup.manifest().span().fromIndex()) {
        neededBackups = Math.max(neededBackups, i + 1);
      }
    }
    if (agreed.isClearlyAfter(lastBefore.millis())) {
      suspect(backwards(agreed, lastBefore));
    }
    lowIndex = agreed.index();
    highIndex = surelyLater.map(later -> later.index() - 1).orElse(highIndex);
  }

  private void read(PublishedBackup backup) throws IOException {
    if (backup.equals(chain.full()) && chain.misdatedIndex() > 0) {
      agreed = new Stamp(chain.misdatedIndex(), agreed.millis());
      warning = Optional.of("the future times in backup " + backup.id() + " are ignored");
      return;
    }
    for (LogChunk chunk : backup.manifest().log()) {
      for (Entry entry : new ChainLog(repository, chain).read(chunk)) {
        // A leader's first entry has no time.
        if (entry.timeMillis() > 0) {
          visit(new Stamp(entry.index(), entry.timeMillis()), backup);
        }
      }
      work.advance(WorkStep.DOWNLOAD, chunk.bytes());
    }
  }

  private void visit(Stamp entry, PublishedBackup backup) {
    nearby.addEntry(entry.index(), entry.millis());
    boolean later = entry.millis() > wanted.millis();
    if (firstLater.isEmpty() && !later) {
      lastBefore = entry;
      if (!agreed.isClearlyAfter(entry.millis())) {
        agreed = new Stamp(entry.index(), Math.max(agreed.millis(), entry.millis()));
      }
      return;
    }
    Stamp first = firstLater.orElse(entry);
    firstLater = Optional.of(first);
    boolean ahead = entry.isClearlyAfter(completedMillis(backup));
    if (ahead && entry.equals(first)) {
      suspect(ahead(entry, backup));
    } else if (doubt.isEmpty() && first.isClearlyAfter(entry.millis())) {
      suspect(backwards(first, entry));
    } else if (warning.isEmpty() && !later) {
      warning = Optional.of(backwards(first, entry));
    } else if (warning.isEmpty() && ahead && backup.manifest().span().fromIndex() < first.index()) {
      warning = Optional.of(ahead(entry, backup));
    }
    if (surelyLater.isEmpty() || !later || surelyLater.get().isClearlyAfter(entry.millis())) {
      surelyLater = later && !ahead ? Optional.of(entry) : Optional.empty();
    }
  }

  /**
   * Compares with a backup of another chain. After a rollback of the disks, an index alone does not
   * say which came first.
   */
  private void compare(PublishedBackup other, Map<Long, Long> revisions) {
    Span span = other.manifest().span();
    Stamp start = checkpoint(chain.full());
    if (completedMillis(other) < completedMillis(chain.full())) {
      for (LogChunk chunk : other.manifest().log()) {
        Stamp end = new Stamp(chunk.lastIndex(), chunk.lastTime().toEpochMilli());
        // An entry from a clock that was ahead is no later than its backup.
        if (end.index() <= start.index()
            && end.isClearlyAfter(wanted.millis())
            && completedMillis(other) > wanted.millis()
            && span.fromIndex() < lowIndex) {
          suspect(backwards(end, start));
          lowIndex = span.fromIndex();
          revisions.put(lowIndex, span.fromRevision());
        }
      }
    } else if (other.manifest().previous().isEmpty()
        && span.fromIndex() > highIndex
        && firstLater
            .filter(first -> first.isClearlyAfter(checkpoint(other).millis()))
            .isPresent()) {
      suspect(backwards(firstLater.get(), checkpoint(other)));
      highIndex = span.fromIndex();
      revisions.put(highIndex, span.fromRevision());
    }
  }

  /** A wrong clock stretches a chain over times that the backups before or after it disprove. */
  private void compareEnds(Map<Long, Long> revisions) {
    List<PublishedBackup> all = selection.history().backups();
    Span full = chain.full().manifest().span();
    var dated = new TreeSet<>(List.of(Long.MIN_VALUE, agreed.millis()));
    firstLater.ifPresent(entry -> dated.add(entry.millis()));
    chain.backups().forEach(backup -> dated.add(completedMillis(backup)));
    int first = all.indexOf(chain.full());
    int last = all.indexOf(chain.last());
    for (int i = 0; i < all.size(); i++) {
      Span span = all.get(i).manifest().span();
      Stamp end = new Stamp(span.toIndex(), span.toTime().toEpochMilli());
      if (i <= first
          && lowIndex >= 0
          && (end.index() < full.fromIndex() || full.fromTime().equals(full.toTime()))
          && Chain.isClearlyAfter(span.toTime(), chain.full().manifest().completedAt())
          && dated.floor(end.millis()).equals(dated.floor(wanted.millis()))) {
        suspect(ahead(end, chain.full()));
        lowIndex = -1;
        boolean right = i < first && !end.isClearlyAfter(completedMillis(all.get(i)));
        revisions.put(lowIndex, right && end.millis() <= wanted.millis() ? span.toRevision() : 0);
      } else if (i > last
          && end.index() > highIndex
          && end.isClearlyAfter(agreed.millis())
          && firstLater.orElse(wanted).isClearlyAfter(completedMillis(all.get(i)))
          && firstLater.orElse(wanted).isClearlyAfter(end.millis())) {
        suspect("backup " + all.get(i).id() + " has later writes, but ends at " + end);
        highIndex = end.index();
        revisions.put(highIndex, span.toRevision());
        if (end.millis() >= wanted.millis()) {
          return;
        }
      }
    }
  }

  /** Names the revisions between these two that can be restored, as at most four ranges. */
  private String restorable(long low, long high) {
    RangeSet<Long> ranges = TreeRangeSet.create();
    for (Chain one : Chain.covering(selection.history().backups(), new Target.Latest())) {
      long from = one.full().manifest().span().fromRevision();
      ranges.add(Range.closedOpen(from, one.last().manifest().span().toRevision() + 1));
    }
    return ranges.subRangeSet(Range.closedOpen(Math.min(low, high), high + 1)).asRanges().stream()
        .limit(4)
        .map(range -> range.lowerEndpoint() + " to " + (range.upperEndpoint() - 1))
        .collect(Collectors.joining(" or "));
  }

  private void suspect(String evidence) {
    doubt = Optional.of(doubt.orElse(evidence));
  }

  private static String backwards(Stamp first, Stamp second) {
    return "the times in the log run backwards from " + first + " to " + second;
  }

  private static String ahead(Stamp time, PublishedBackup backup) {
    return "a backup that was completed at "
        + backup.manifest().completedAt()
        + " reaches to "
        + time;
  }

  private Result decide(Map<Long, Long> revisions, Path scratch, PrintStream err)
      throws IOException {
    boolean uncovered = wanted.isClearlyAfter(completedMillis(chain.last()));
    if (uncovered) {
      suspect(ahead(wanted, chain.last()));
    }
    String problem =
        "a restore to " + wanted + " may lack earlier writes or include later ones, because ";
    long point = doubt.isPresent() ? nearby.lastIndex() : -1;
    var target = new Target.AtTime(Instant.ofEpochMilli(wanted.millis()), point);
    if (point >= chain.misdatedIndex()) {
      var ends = chain.backups().stream().map(backup -> backup.manifest().span().toIndex());
      neededBackups = 1 + (int) ends.filter(end -> end < point).count();
    } else if (doubt.isPresent()) {
      err.println("restore: a clock was wrong; replaying the log to find the revisions in doubt");
      List<Long> unknown =
          Stream.of(lowIndex, highIndex).filter(index -> !revisions.containsKey(index)).toList();
      revisions.putAll(Restoring.revisionsAt(repository, chain, unknown, scratch, err, work));
      long low = revisions.get(lowIndex);
      long high = revisions.get(highIndex);
      if (low != high || uncovered) {
        String otherwise =
            chain.last().equals(selection.history().backups().getLast())
                ? ", or take a newer backup"
                : ", or name a backup that had the right time with --id, or take a newer one";
        throw new IllegalArgumentException(
            problem
                + doubt.get()
                + ". A clock was wrong, and nothing was restored. Choose one of the revisions "
                + restorable(low, high)
                + " with --revision"
                + (uncovered ? otherwise : ""));
      }
    }
    Chain needed = new Chain(chain.backups().subList(0, neededBackups));
    return new Result(
        new Selection(needed, target, selection.history(), selection.unreadableManifests()),
        doubt.or(() -> warning).map(why -> problem + why + "; use --revision for an exact point"));
  }
}
