package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The parts of a snapshot that have arrived and are not installed yet. They outlive an attempt and
 * the process. They are deleted when an offer does not name them, after an install, and when the
 * member's own checkpoint reaches the snapshot's index. Thread-safe.
 *
 * <p>A member may still be applying entries of its own log while a snapshot arrives. A received
 * segment that its checkpoint has overtaken is reduced to its rows, so that it is not stored twice.
 */
final class ReceivedFiles {
  private final SegmentFiles files;

  /**
   * Both maps are keyed by the stream's content. Each segment here and in {@link #prepared} has a
   * reference.
   */
  private final Map<String, Receipt> receipts = new HashMap<>();

  private final Map<String, Segment> segments = new HashMap<>();
  private List<Segment> prepared = List.of();
  private long snapshotIndex;
  private boolean spliceRefused;

  /** Whether the last attempt could use a stream of which records were skipped. */
  private boolean splices;

  /** The revision of the store's checkpoint, as far as this class has heard of it. */
  private long ownRevision;

  /** A running attempt continues the checkpoint that it began with, and needs all segments. */
  private int attempts;

  ReceivedFiles(SegmentFiles files) {
    this.files = files;
  }

  /**
   * Takes over what an earlier process has received, after verifying every record of it.
   *
   * @return the names of the files that must stay
   */
  synchronized Set<String> recover(List<Receipt> found, ManifestFile own, WorkListener work)
      throws IOException {
    Set<String> names = new HashSet<>();
    for (Receipt receipt : found) {
      if (receipt.snapshotIndex() <= own.facts().index()) {
        continue;
      }
      if (receipt.segment().isPresent()) {
        SegmentInfo info = receipt.segment().get();
        if (own.segments().contains(info) || !files.isIntact(info)) {
          continue;
        }
        work.advance(WorkStep.VERIFY, info.payloadBytes());
        segments.put(receipt.content(), files.open(info));
        names.addAll(List.of(info.dataName(), info.sideName()));
      }
      receipts.put(receipt.content(), receipt);
      names.add(receipt.fileName());
      snapshotIndex = Math.max(snapshotIndex, receipt.snapshotIndex());
    }
    return names;
  }

  /** Announces an attempt. This must come before it pins the store's checkpoint. */
  synchronized void enter() {
    attempts++;
  }

  /** Ends an attempt. */
  synchronized void leave() {
    attempts--;
    if (attempts == 0) {
      reduceOvertaken();
    }
  }

  /**
   * Begins an attempt, and deletes what it cannot use.
   *
   * @param offered the contents of the offered streams
   * @param splices whether the attempt can use a stream of which records were skipped
   * @param pinnedRevision the revision of the checkpoint that the attempt has pinned
   * @return the contents that need not be sent again
   */
  synchronized Set<String> begin(Set<String> offered, boolean splices, long pinnedRevision) {
    this.splices = splices;
    ownRevision = pinnedRevision;
    prepare(List.of());
    deleteIf(one -> !offered.contains(one.content()) || (!splices && !one.isWhole()));
    if (attempts == 1) {
      reduceOvertaken();
    }
    return Set.copyOf(receipts.keySet());
  }

  private void reduceOvertaken() {
    if (!splices || spliceRefused) {
      return;
    }
    for (Receipt receipt : List.copyOf(receipts.values())) {
      Segment segment = segments.get(receipt.content());
      if (segment != null && segment.table().main(segment.table().count() - 1) <= ownRevision) {
        reduceToRows(receipt, segment);
      }
    }
  }

  private void reduceToRows(Receipt receipt, Segment segment) {
    Receipt reduced = new Receipt(receipt.content(), receipt.snapshotIndex(), Optional.empty());
    try {
      StreamRows rows =
          receipt.isWhole() ? StreamRows.of(segment) : receipt.readRows(files.directory());
      files.guarded().check();
      reduced.write(files.directory(), rows.bytes());
      receipts.put(receipt.content(), reduced);
      segments.remove(receipt.content()).release();
    } catch (IOException e) {
      // The next attempt asks for the stream again, and keeps only its rows.
      deleteIf(receipt::equals);
    }
  }

  /** Notes the index of the snapshot that the current attempt receives. */
  synchronized void expect(long index) {
    snapshotIndex = index;
  }

  /** Seals and keeps what a decoder has stored of a complete stream. */
  void add(String content, long index, StreamDecoder complete) throws IOException {
    Optional<Segment> segment = complete.seal();
    Receipt receipt = new Receipt(content, index, segment.map(Segment::info));
    synchronized (this) {
      segment.ifPresent(kept -> segments.put(content, kept));
      receipts.put(content, receipt);
    }
    files.failPoint().reached(FailPoints.RECEIVE_BEFORE_RECEIPT);
    files.guarded().check();
    receipt.write(files.directory(), receipt.isWhole() ? new byte[0] : complete.rows().bytes());
    files.failPoint().reached(FailPoints.RECEIVE_AFTER_RECEIPT);
  }

  /**
   * Returns the rebuilt segments by their streams' content, each with a reference for the caller.
   */
  synchronized Map<String, Segment> retainSegments() {
    segments.values().forEach(Segment::retain);
    return Map.copyOf(segments);
  }

  /** Reads the kept rows of a stream. If they are unreadable, the next attempt asks for them. */
  StreamRows rows(String content) throws IOException {
    try {
      return new Receipt(content, 0, Optional.empty()).readRows(files.directory());
    } catch (IOException unreadable) {
      deleteIf(one -> one.content().equals(content));
      throw unreadable;
    }
  }

  /** Makes the following attempts keep all records. */
  synchronized void refuseSplice() {
    spliceRefused = true;
  }

  synchronized boolean isSpliceRefused() {
    return spliceRefused;
  }

  /** Keeps the segments of the next install alive, with references of its own. */
  synchronized void prepare(List<Segment> chain) {
    chain.forEach(Segment::retain);
    prepared.forEach(Segment::release);
    prepared = List.copyOf(chain);
  }

  /** Returns the segments of the next install, each with a reference for the caller. */
  synchronized List<Segment> retainPrepared() {
    prepared.forEach(Segment::retain);
    return prepared;
  }

  /** Deletes what a new checkpoint of the store makes useless. */
  synchronized void checkpointed(long index, long revision) {
    ownRevision = revision;
    if (index >= snapshotIndex) {
      clear();
    } else if (attempts == 0) {
      reduceOvertaken();
    }
  }

  /** Deletes everything that the store has not made its own. */
  synchronized void clear() {
    prepare(List.of());
    deleteIf(_ -> true);
    spliceRefused = false;
  }

  private synchronized void deleteIf(Predicate<Receipt> unwanted) {
    for (Receipt receipt : new ArrayList<>(receipts.values())) {
      if (unwanted.test(receipt)) {
        receipts.remove(receipt.content());
        files.guarded().delete(files.directory().resolve(receipt.fileName()));
        Optional.ofNullable(segments.remove(receipt.content())).ifPresent(Segment::release);
      }
    }
  }

  /** Releases the segments. The files stay, because the store has stopped deleting files. */
  synchronized void close() {
    prepare(List.of());
    segments.values().forEach(Segment::release);
    segments.clear();
    receipts.clear();
  }
}
