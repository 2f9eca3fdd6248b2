package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.LogView;
import io.kvorum.raft.Message;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Compares the end of this log with that of each new leader. A majority that was rolled back can
 * use a term a second time, and a matching index and term then prove nothing.
 *
 * <ol>
 *   <li>The member asks the leader for its own last committed entry and those after it, with the
 *       request of {@link EntryRepair}. Meanwhile it takes no entries, commits nothing by
 *       heartbeats and gets no read index.
 *   <li>It stops if the leader has another term there, or other content under the same term. It
 *       also stops if the leader's log ends before a committed entry of the leader's own term.
 *   <li>The empty entries of elections are alike in all histories. If the last committed entry is
 *       one of them, the member then asks for the last write that it has applied.
 *   <li>It goes on after any other response, also if the leader has cut those entries. Releases
 *       before 0.5.0 never respond, so it waits for at most {@value #TIMEOUTS_MAX} election
 *       timeouts.
 * </ol>
 */
final class HistoryCheck {
  private static final int TIMEOUTS_MAX = 3;

  /** A start looks this far back for the last committed write. */
  static final int EMPTY_ENTRIES_MAX = 64;

  /** A request for more bytes is not repeated, because its responses would fill a narrow link. */
  private static final int REPEATED_BYTES_MAX = 64 << 10;

  /** One request: an entry of this log, and those of its entries from there on that are at hand. */
  private record Question(long index, long term, List<Entry> own) {}

  private final Parts parts;
  private final List<Question> questions = new ArrayList<>();
  private int answered;
  private boolean enabled;
  private long asked;
  private int ticks;

  /** The newest committed entry with a time that this member has read, or null. */
  private Entry lastWrite;

  /** The newest APPEND that has waited, or null. */
  private Message held;

  HistoryCheck(Parts parts) {
    this.parts = parts;
  }

  /** Reads from the disk, so the log must still wait for it. */
  void begin() {
    long lowest = Math.max(parts.log.firstIndex(), parts.log.commit() - EMPTY_ENTRIES_MAX);
    for (long index = parts.log.commit(); index >= lowest && lastWrite == null; index--) {
      committed(read(index, index));
    }
    enabled = true;
    prepare();
  }

  /** Keeps the last write among these entries, so that a later check need not wait for the disk. */
  void committed(List<Entry> entries) {
    for (Entry entry : entries) {
      if (entry.timeMillis() != 0 && (lastWrite == null || entry.index() > lastWrite.index())) {
        lastWrite = entry;
      }
    }
  }

  /** Term, role or leader changed. The next leader gets all questions of an unfinished check. */
  void roleChanged() {
    asked = 0;
    answered = 0;
    ticks = 0;
    if (parts.roles.isLeader()) {
      questions.clear();
      held = null;
    } else if (enabled && parts.roles.leader() != 0 && !isPrepared()) {
      prepare();
    }
  }

  /** The questions of a start are kept while they are current, because they needed the disk. */
  private boolean isPrepared() {
    return isPending() && questions.getFirst().index == parts.log.commit();
  }

  private void prepare() {
    questions.clear();
    RaftLog log = parts.log;
    long commit = log.commit();
    if (commit == 0) {
      return;
    }
    boolean known = lastWrite != null && lastWrite.index() == commit;
    List<Entry> own = new ArrayList<>(known ? List.of(lastWrite) : read(commit, commit));
    own.addAll(read(commit + 1, log.lastIndex()));
    questions.add(new Question(commit, log.term(commit), own));
    if (lastWrite != null && !known) {
      questions.add(new Question(lastWrite.index(), lastWrite.term(), List.of(lastWrite)));
    }
  }

  /** Returns nothing for entries that are damaged, or not in memory after the start. */
  List<Entry> read(long first, long last) {
    try {
      return first > last || first < parts.log.firstIndex()
          ? List.of()
          : parts.log.entries(first, last + 1, parts.config.maxMessageBytes());
    } catch (LogView.DamagedException damaged) {
      return List.of();
    }
  }

  boolean isPending() {
    return !questions.isEmpty();
  }

  /** Returns whether this APPEND must wait. */
  boolean holds(Message append) {
    if (isPending()) {
      held = append;
      ask();
    }
    return isPending();
  }

  void tick() {
    if (!isPending() || parts.roles.leader() == 0) {
      return;
    }
    if (++ticks >= TIMEOUTS_MAX * parts.config.electionTicks()) {
      finish();
      return;
    }
    long bytes = questions.get(answered).own.stream().mapToLong(Entry::sizeBytes).sum();
    asked = ticks % EntryRepair.RETRY_TICKS == 0 && bytes <= REPEATED_BYTES_MAX ? 0 : asked;
    ask();
  }

  private void ask() {
    if (asked != parts.roles.leader()) {
      asked = parts.roles.leader();
      Question next = questions.get(answered);
      long last = next.own.isEmpty() ? next.index : next.own.getLast().index();
      // Without a term, the response has no entries, but still names the leader's term.
      long term = next.own.isEmpty() ? 0 : next.term;
      Message request = parts.outbox.comparisonRequest(asked, next.index, term, last);
      parts.outbox.send(request.withRequesterTerm(parts.roles.term()));
    }
  }

  void onResponse(Message m) {
    Question question = isPending() ? questions.get(answered) : null;
    if (question == null || m.from() != parts.roles.leader() || m.index() != question.index) {
      return;
    }
    // This leader will write that index and term again, and no later message would differ.
    if (m.isBeyondLeadersLog() && m.term() == question.term) {
      throw parts.log.diverged(
          "it has committed entry %d, but the leader has committed only entry %d"
              .formatted(question.index, m.commit()));
    }
    long term = m.termAtRequestedIndex();
    if (term != 0 && term != question.term) {
      throw parts.log.diverged(
          "it has committed entry %d of term %d, but the leader has entry %d of term %d"
              .formatted(question.index, question.term, question.index, term));
    }
    for (Entry mine : question.own) {
      int at = (int) (mine.index() - question.index);
      if (at < m.entries().size() && differs(mine, m.entries().get(at))) {
        throw parts.log.diverged(
            "its entry %d of term %d has other content than the leader's"
                .formatted(mine.index(), mine.term()));
      }
    }
    asked = 0;
    if (++answered < questions.size()) {
      ask();
    } else {
      finish();
    }
  }

  /** An entry without a time is empty, or each member has converted it from etcd by itself. */
  static boolean differs(Entry mine, Entry other) {
    return mine.term() == other.term()
        && (mine.timeMillis() != other.timeMillis()
            || (mine.timeMillis() != 0 && !Arrays.equals(mine.data(), other.data())));
  }

  private void finish() {
    Message append = held;
    questions.clear();
    held = null;
    parts.reads.failForwarded();
    if (append != null
        && append.term() == parts.roles.term()
        && append.from() == parts.roles.leader()) {
      parts.follower.onAppend(append);
    }
  }
}
