package io.kvorum.server.apply;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Records in which second of the leader's clock each revision was written. It belongs to one
 * member, and no replicated state depends on it.
 *
 * <p>The index is a list of adjacent spans of revisions. A second that is not positive means that
 * the span's time is unknown, and that the clock is trusted again from the negated second on. The
 * absolute seconds never decrease. The first span is always unknown. A thinned span has the second
 * of its last write.
 */
public final class RevisionTimes {
  /** They take 2 MiB. A full index thins its oldest quarter. */
  static final int SPANS_MAX = 1 << 17;

  /** A thinned span is at least this many times shorter than its age. */
  private static final int AGE_PER_WIDTH = 1_024;

  /** Without this limit, a clock that was a year ahead would cost the times of a year. */
  private static final long DISTRUST_SECONDS_MAX = 3_600;

  /** The revisions above {@code after}, up to {@code last}, at a position of the index. */
  public record Span(int position, long after, long last, long second, boolean thinned) {}

  private long[] revisions = new long[16];
  private long[] seconds = new long[16];
  private int newest;
  private int firstUnsaved;
  private int lastThinned;

  /**
   * Notes the revision after an entry. After an unknown span, an entry without a write counts too,
   * because it shows when the revision was current.
   */
  synchronized void applied(long revision, long timeMillis) {
    long second = timeMillis / 1_000;
    long latest = Math.abs(seconds[newest]);
    boolean known = seconds[newest] > 0;
    if (second <= 0 || (known && revision == revisions[newest])) {
      moveTo(revision);
    } else if (second >= latest || (known && second == latest - 1)) {
      // The clocks of successive leaders may differ by a second.
      extend(revision, Math.max(second, latest));
    } else {
      // The clock went back. Either reading may be wrong, so the repeated period is unknown.
      newest = firstAtLeast(seconds, second + 1) - 1;
      extend(revision, -Math.min(latest, second + DISTRUST_SECONDS_MAX));
    }
  }

  /** Continues at a checkpoint. It forgets later revisions, and skipped ones are unknown. */
  public synchronized void moveTo(long revision) {
    if (revision > revisions[newest]) {
      extend(revision, -Math.abs(seconds[newest]));
    } else if (revision < revisions[newest]) {
      int cut = firstAtLeast(revisions, revision + 1);
      newest = cut > 0 && revisions[cut - 1] == revision ? cut - 1 : cut;
      extend(revision, seconds[newest]);
    }
  }

  /** Forgets all times, and continues at this revision. */
  public synchronized void reset(long revision) {
    newest = 0;
    extend(revision, 0);
  }

  /** Gives this second to the new revisions up to this one. */
  public synchronized void extend(long revision, long second) {
    lastThinned = Math.min(lastThinned, newest);
    if (second != seconds[newest] && ++newest == SPANS_MAX) {
      thin();
    } else if (newest == seconds.length) {
      revisions = Arrays.copyOf(revisions, 2 * newest);
      seconds = Arrays.copyOf(seconds, 2 * newest);
    }
    revisions[newest] = revision;
    seconds[newest] = second;
    firstUnsaved = Math.min(firstUnsaved, newest);
  }

  /** Merges neighbours in the oldest quarter, which at least halves it. */
  private void thin() {
    int old = SPANS_MAX / 4;
    int exact = SPANS_MAX - old;
    int kept = 0;
    for (int i = 1; i < old; i++) {
      long second = Math.abs(seconds[i]);
      // The age counts a second for each exact span, because the newest time may be wrong.
      long width = Long.highestOneBit((Math.abs(seconds[old]) - second + exact) / AGE_PER_WIDTH);
      boolean near = kept > 0 && Math.abs(seconds[kept]) / width == second / width;
      if (near || kept == old / 2) {
        seconds[kept] = near && seconds[kept] > 0 ? seconds[i] : -second;
      } else {
        seconds[++kept] = seconds[i];
      }
      revisions[kept] = revisions[i];
    }
    System.arraycopy(revisions, old, revisions, kept + 1, exact);
    System.arraycopy(seconds, old, seconds, kept + 1, exact);
    lastThinned = kept;
    newest = kept + 1 + exact;
    markUnsaved();
  }

  /** Notes that all spans so far are thinned. */
  public synchronized void markThinned() {
    lastThinned = newest;
  }

  /** Returns the latest second, up to this one, for which {@link #revisionBefore} is exact. */
  public synchronized long roundDown(long second) {
    int next = firstAtLeast(seconds, second);
    return next <= lastThinned && revisionBefore(second) > 0 ? seconds[next - 1] + 1 : second;
  }

  /** Returns the second in which a revision was written, or 0 if that is unknown. */
  public synchronized long secondOf(long revision) {
    int span = firstAtLeast(revisions, revision);
    return span > newest ? 0 : Math.max(0, seconds[span]);
  }

  /** Returns the last revision that was written before a second, or 0 if that is unknown. */
  public synchronized long revisionBefore(long second) {
    int next = firstAtLeast(seconds, second);
    boolean known = next > 0 && seconds[next - 1] > 0 && (next > newest || seconds[next] > 0);
    return known ? revisions[next - 1] : 0;
  }

  private int firstAtLeast(long[] values, long wanted) {
    int low = 0;
    for (int high = newest + 1; low < high; ) {
      int middle = (low + high) >>> 1;
      if (Math.abs(values[middle]) < wanted) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the oldest spans that have changed since this method last returned them. */
  public synchronized List<Span> takeUnsaved(int limit) {
    List<Span> spans = new ArrayList<>();
    for (int i = firstUnsaved; i <= newest && spans.size() < limit; i++) {
      boolean thinned = i > 0 && i <= lastThinned;
      spans.add(new Span(i, i == 0 ? 0 : revisions[i - 1], revisions[i], seconds[i], thinned));
    }
    firstUnsaved += spans.size();
    return spans;
  }

  public synchronized void markUnsaved() {
    firstUnsaved = 0;
  }
}
