package io.kvorum.kubernetes;

import com.github.difflib.algorithm.Change;
import com.github.difflib.algorithm.myers.MyersDiffWithLinearSpace;
import com.github.difflib.patch.DeltaType;
import com.github.difflib.patch.Patch;
import java.util.ArrayList;
import java.util.List;

/** Compares two versions of a value for the commands and the console. Pure. */
public final class LineDiff {
  /** The time of a comparison can grow with the square of this. */
  public static final int LINES_MAX = 5_000;

  private LineDiff() {}

  /** Returns one delta for each run of changed lines. A change beyond the limit is one run. */
  public static <T> Patch<T> of(List<T> old, List<T> now) {
    int shorter = Math.min(old.size(), now.size());
    int head = commonStart(old, now, shorter);
    int tail = commonStart(old.reversed(), now.reversed(), shorter - head);
    List<T> removed = old.subList(head, old.size() - tail);
    List<T> added = now.subList(head, now.size() - tail);
    List<Change> steps =
        Math.max(removed.size(), added.size()) > LINES_MAX
            ? List.of(new Change(DeltaType.CHANGE, 0, removed.size(), 0, added.size()))
            : new MyersDiffWithLinearSpace<T>().computeDiff(removed, added, null);
    List<Change> runs = new ArrayList<>();
    for (Change step : steps) {
      int fromOld = head + step.startOriginal;
      int fromNow = head + step.startRevised;
      // The algorithm mixes the removed and the added lines of one run in any order.
      if (!runs.isEmpty() && runs.getLast().endOriginal == fromOld) {
        fromOld = runs.getLast().startOriginal;
        fromNow = runs.removeLast().startRevised;
      }
      runs.add(
          new Change(
              DeltaType.CHANGE, fromOld, head + step.endOriginal, fromNow, head + step.endRevised));
    }
    return Patch.generate(old, now, runs);
  }

  private static <T> int commonStart(List<T> old, List<T> now, int limit) {
    int common = 0;
    while (common < limit && old.get(common).equals(now.get(common))) {
      common++;
    }
    return common;
  }
}
