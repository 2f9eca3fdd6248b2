package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Writes sealed segments anew without what is dead, and merges small ones, on a thread of its own and at its own pace.
 *
 * <p>Per request: (1) each sealed segment's {@link SegmentLiveness} is brought up to date; (2) {@link ReclaimPolicy} chooses segments and {@link MergePolicy} groups them;
 * (3) oldest first, a group is cut into pieces that fit the free space, and the records that are not {@link DroppableRecords} are copied into one new file of exactly their
 * size, each compared with its checksum, forced in steps; (4) the new segment takes the piece's place for readers; (5) the next checkpoint's manifest names it, and
 * the old files go once nobody reads them. A crash before (5) finds the old segments. Pieces for which the disk has no room are tried again after the others.
 */
final class Rewriter {
  private static final System.Logger LOG = System.getLogger(Rewriter.class.getName());
  private static final int STEP_BYTES = 64 << 10;
  private static final long FORCE_STEP_BYTES = 8L << 20;

  /** For merges, which need not ask. */
  private static final RevisionLog.Liveness EVERYTHING = (key, main, sub) -> true;

  private final SegmentFiles files;
  private final SegmentChain chain;
  private final Checkpointer checkpointer;
  private final RewriteSpace space;
  private final ExecutorService thread;
  private final LongSupplier nanoTime;
  private volatile boolean stopping;

  /** What waits to be started, at most one: a later request joins it. Guarded by this. */
  private Request waiting;

  /** @param resets identifies the chain that the liveness describes */
  private record Request(RevisionLog.Liveness liveness, long resets, boolean all, CompletableFuture<Void> done) {}

  /** What the last request knew of each segment; it holds no references. Rewrite thread only. */
  private Map<Segment, SegmentLiveness> known = Map.of();

  private long knownResets;

  /** The chain was replaced under the work, or the log is closing. */
  private static final class Abandoned extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  Rewriter(SegmentFiles files, SegmentChain chain, Checkpointer checkpointer, RewriteSpace space, ExecutorService thread, LongSupplier nanoTime) {
    this.files = files;
    this.chain = chain;
    this.checkpointer = checkpointer;
    this.space = space;
    this.thread = thread;
    this.nanoTime = nanoTime;
  }

  /** Queues a rewrite, which includes the segments that are not sealed yet; completes when it took effect for readers, or was abandoned by an install. */
  synchronized CompletableFuture<Void> request(RevisionLog.Liveness liveness, boolean all) {
    if (waiting != null) {
      waiting = new Request(liveness, chain.resets(), all || waiting.all(), waiting.done());
    } else {
      waiting = new Request(liveness, chain.resets(), all, new CompletableFuture<>());
      thread.execute(this::run);
    }
    return waiting.done();
  }

  /** Queues a merge in tiers, if nothing is queued. */
  synchronized void merge() {
    if (waiting == null && !stopping) {
      request(EVERYTHING, false);
    }
  }

  synchronized void stop() {
    stopping = true;
  }

  private void run() {
    Request request;
    synchronized (this) {
      request = waiting;
      waiting = null;
    }
    try {
      if (request.liveness() != EVERYTHING) {
        // This also waits for the checkpoints that have begun under an earlier floor.
        SegmentedRevisionLog.await(checkpointer.sealed());
      }
      if (request.resets() != chain.resets()) {
        throw new Abandoned();
      }
      try (Run run = new Run(request)) {
        run.all();
      }
      request.done().complete(null);
    } catch (Abandoned e) {
      request.done().complete(null);
    } catch (NoSpaceException e) {
      LOG.log(System.Logger.Level.WARNING, "segments cannot be rewritten: " + e.getMessage());
      request.done().completeExceptionally(e);
    } catch (IOException | RuntimeException | Error e) {
      LOG.log(System.Logger.Level.ERROR, "rewriting segments failed", e);
      request.done().completeExceptionally(e);
    }
  }

  /** The work for one request. It holds a reference to each segment only until that is replaced, so that space comes back piece by piece. */
  private final class Run implements AutoCloseable {
    private final RevisionLog.Liveness liveness;
    private final boolean defragment;
    private final long resets;
    private final Pace pace = new Pace(nanoTime);
    private final RecordCheck check = new RecordCheck();

    /** The sealed segments, oldest first. */
    private final List<SegmentLiveness> surveys = new ArrayList<>();

    private NoSpaceException refused;
    private long removedBytes;

    Run(Request request) {
      liveness = request.liveness();
      defragment = request.all();
      resets = request.resets();
      known = resets == knownResets ? known : Map.of();
      knownResets = resets;
      SegmentSet set = chain.pin();
      set.segments().stream().takeWhile(Segment::sealed).forEach(segment -> surveys.add(new SegmentLiveness(segment.retain())));
      set.release();
    }

    void all() throws IOException {
      if (liveness != EVERYTHING) {
        survey();
        reclaim();
      }
      if (removedBytes == 0) {
        merge();
      }
    }

    private void survey() throws IOException {
      for (int i = 0; i < surveys.size(); i++) {
        SegmentLiveness earlier = known.get(surveys.get(i).segment());
        if (earlier != null && earlier.continuesTo(liveness.progress())) {
          try {
            earlier.update(liveness, check, files.directory(), this::step);
            surveys.set(i, earlier);
            continue;
          } catch (StoreCorruptException damage) {
            // A scan needs only the side file.
          }
        }
        surveys.get(i).scanAll(liveness, this::step);
      }
    }

    /** Each repetition has removed bytes, so there are at most as many as segments. */
    private void reclaim() throws IOException {
      long before;
      do {
        before = removedBytes;
        refused = null;
        reclaim(defragment ? ReclaimPolicy::all : ReclaimPolicy::cheap);
        if (!defragment) {
          reclaim(ReclaimPolicy::overBudget);
        }
      } while (refused != null && removedBytes > before);
      if (refused != null) {
        throw refused;
      }
      space.settle(liveness.liveKeys(), this::step);
    }

    private void reclaim(Function<List<ReclaimPolicy.Usage>, BitSet> policy) throws IOException {
      BitSet chosen = policy.apply(surveys.stream().map(SegmentLiveness::usage).toList());
      for (int i = 0; i < surveys.size(); i++) {
        // A rewrite repairs a segment whose damaged records are all dead.
        if (isDamaged(surveys.get(i))) {
          chosen.set(i);
        }
      }
      List<MergePolicy.Group> groups = MergePolicy.reclaim(parts(), chosen);
      List<List<SegmentLiveness>> members = groups.stream().map(group -> List.copyOf(surveys.subList(group.from(), group.to()))).toList();
      for (List<SegmentLiveness> group : members) {
        for (int done = 0; done < group.size(); ) {
          RewriteGroup piece = firstPiece(group.subList(done, group.size()));
          done += piece.parts().size();
          reclaim(piece);
        }
      }
    }

    private RewriteGroup firstPiece(List<SegmentLiveness> group) {
      List<DroppableRecords.Part> older = new ArrayList<>(whole(surveys.subList(0, surveys.indexOf(group.getFirst()))));
      long bytesMax = space.joinedBytesMax();
      RewriteGroup piece = RewriteGroup.EMPTY;
      for (SegmentLiveness survey : group) {
        DroppableRecords.Part part = DroppableRecords.of(survey, older, this::step);
        RewriteGroup longer = piece.with(part);
        if (!piece.parts().isEmpty() && (longer.fileBytes() > bytesMax || isDamaged(survey) || isDamaged(group.getFirst()))) {
          break;
        }
        piece = longer;
        older.add(part);
      }
      return piece;
    }

    private boolean isDamaged(SegmentLiveness survey) {
      return !files.repairer().missing(survey.segment()).isEmpty();
    }

    private void reclaim(RewriteGroup piece) throws IOException {
      SegmentLiveness first = piece.parts().getFirst().liveness();
      BitSet uncopyable = files.repairer().missing(first.segment());
      uncopyable.andNot(first.dead());
      if (!uncopyable.isEmpty()) {
        return;
      }
      if (piece.parts().size() == 1) {
        ReclaimPolicy.Usage usage = first.usage();
        first.needs(piece.payloadBytes() - usage.liveBytes());
        if (defragment ? piece.removedBytes() == 0 : !ReclaimPolicy.worthRewriting(usage, piece.payloadBytes())) {
          return;
        }
      }
      try {
        if (piece.entries() > 0) {
          space.require(piece.fileBytes(), this::step);
        }
        replace(piece, fresh -> SegmentLiveness.ofRewritten(fresh, piece.keptDead(), first));
      } catch (NoSpaceException e) {
        refused = e;
      }
    }

    /** Dead records are copied too, so the result has no survey until the next compaction makes one. */
    private void merge() throws IOException {
      for (MergePolicy.Group group : MergePolicy.merge(parts())) {
        long bytesMax = surveys.size() > MergePolicy.SEGMENTS_MAX ? Long.MAX_VALUE : space.joinedBytesMax();
        RewriteGroup piece = RewriteGroup.EMPTY;
        for (DroppableRecords.Part part : whole(surveys.subList(group.from(), group.to()))) {
          if (piece.with(part).fileBytes() > bytesMax) {
            merge(piece);
            piece = RewriteGroup.EMPTY;
          }
          piece = piece.with(part);
        }
        merge(piece);
      }
    }

    private void merge(RewriteGroup piece) throws IOException {
      if (piece.parts().size() > 1 && piece.parts().stream().noneMatch(part -> isDamaged(part.liveness())) && space.hasSpare(piece.fileBytes())) {
        replace(piece, SegmentLiveness::new);
      }
    }

    private static List<DroppableRecords.Part> whole(List<SegmentLiveness> segments) {
      return segments.stream().map(survey -> new DroppableRecords.Part(survey, new BitSet())).toList();
    }

    private List<MergePolicy.Part> parts() {
      List<MergePolicy.Part> parts = new ArrayList<>();
      for (SegmentLiveness survey : surveys) {
        OffsetTable table = survey.segment().table();
        parts.add(new MergePolicy.Part(survey.usage().bytes(), survey.usage().deadBytes(), table.main(0), table.main(table.count() - 1)));
      }
      return parts;
    }

    private void replace(RewriteGroup piece, Function<Segment, SegmentLiveness> surveyOf) throws IOException {
      List<Segment> old = piece.parts().stream().map(DroppableRecords.Part::segment).toList();
      List<Segment> fresh = piece.entries() == 0 ? List.of() : List.of(copy(piece));
      files.failPoint().reached(FailPoints.REWRITE_BEFORE_SWAP);
      fresh.forEach(Segment::retain);
      int at = surveys.indexOf(piece.parts().getFirst().liveness());
      surveys.subList(at, at + old.size()).clear();
      surveys.addAll(at, fresh.stream().map(surveyOf).toList());
      boolean swapped = chain.replaceUnlessReset(resets, old, fresh);
      old.forEach(Segment::release);
      if (!swapped) {
        fresh.forEach(Segment::release);
        throw new Abandoned();
      }
      if (piece.removedBytes() > 0) {
        removedBytes += piece.removedBytes();
        old.forEach(space::replaced);
        liveness.replaced();
        checkpointer.rewriteSwapped();
      }
      files.failPoint().reached(FailPoints.REWRITE_AFTER_SWAP);
    }

    private Segment copy(RewriteGroup piece) throws IOException {
      ActiveSegment target = files.create(piece.size());
      try {
        long stepped = 0;
        long forced = 0;
        for (DroppableRecords.Part part : piece.parts()) {
          OffsetTable table = part.segment().table();
          for (int i = part.dropped().nextClearBit(0); i < table.count(); i = part.dropped().nextClearBit(i + 1)) {
            byte[] encoded = check.read(part.segment(), i, files.directory());
            target.append(table.main(i), table.sub(i), encoded, table.length(i), table.tombstone(i), table.lease(i));
            if (target.payloadBytes() - stepped >= STEP_BYTES) {
              stepped = target.payloadBytes();
              step();
            }
            if (target.payloadBytes() - forced >= FORCE_STEP_BYTES) {
              forced = target.payloadBytes();
              files.forceEarly(target);
            }
          }
        }
        return files.seal(target, pace::step);
      } finally {
        files.discard(target);
      }
    }

    private void step() {
      // After an install, the liveness would keep the former index on the heap.
      if (stopping || resets != chain.resets()) {
        throw new Abandoned();
      }
      pace.step();
    }

    @Override
    public void close() {
      Map<Segment, SegmentLiveness> next = new HashMap<>();
      for (SegmentLiveness survey : surveys) {
        Segment segment = survey.segment();
        next.put(segment, liveness == EVERYTHING ? known.getOrDefault(segment, survey) : survey);
        segment.release();
      }
      known = next;
    }
  }
}
