package io.kvorum.server.watch;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;

/**
 * Checks that the records of one pass over the history follow each other. Only these gaps are
 * legitimate:
 *
 * <ul>
 *   <li>Revision 1 has no records, and a compaction may have removed those of its own revision.
 *   <li>A bump of the revision ends with an empty record, in a restore, an import and a standby.
 *   <li>An agent's copy has only the revisions that have changed its prefixes.
 * </ul>
 */
final class HoleDetector {
  private final boolean enabled;
  private final long floor;
  private final long newest;
  private long main;

  /** It is 0 before the first record above the floor. */
  private long nextSub;

  HoleDetector(MvccStore store, ReadView view, long from) {
    enabled = store.hasEveryRevision();
    floor = Math.max(1, view.compactRevision());
    newest = view.revision();
    main = Math.max(from - 1, floor);
  }

  /** Takes the next record. Returns the last revision that lacks a record before it, or 0. */
  long holeBefore(Record record) {
    if (!enabled || (record.main() <= floor && nextSub == 0)) {
      return 0;
    }
    if (record.main() > main) {
      boolean endsBump = record.length() == 0;
      if (record.sub() > 0 || (record.main() > main + 1 && !endsBump)) {
        return record.sub() > 0 ? record.main() : record.main() - 1;
      }
    } else if (record.main() < main || record.sub() != nextSub) {
      return nextSub == 0 ? main + 1 : main;
    }
    main = record.main();
    nextSub = record.sub() + 1;
    return 0;
  }

  /** After the last record, returns the view's revision if the records end before it, or 0. */
  long holeAtEnd() {
    return enabled && main < newest ? newest : 0;
  }
}
