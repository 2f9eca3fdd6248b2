package io.kvorum.server.watch;

import io.grpc.Status;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * What watchers see and when, without threads, queues or clock: one thread calls, in order.
 *
 * <ol>
 *   <li>{@code revision} is the newest revision whose changes went through {@link #published}. A watcher is SYNCED when everything up to it that the watcher may
 *       see is with its stream; it is then in the index. Its {@code next} holds back what is too early: a start in the future, or what history already gave.
 *   <li>A synced watcher gets one response per main revision, unless a long {@link ResponseBacklog} merges them. When its stream refuses one, the watcher leaves the index
 *       with {@code next} at that revision and is BEHIND; nothing of the revision was sent, so nothing is torn.
 *   <li>A watcher that is BEHIND, or was created in the past, reads history in slices (see {@link HistoryReader}) whenever its stream keeps up, and enters the
 *       index once its {@code next} is above {@code revision}. Batches that arrive later and were read as history already are below {@code next}: no gap, no
 *       duplicate.
 *   <li>A batch that does not join on to {@code revision} (the hub dropped one for lack of room, or a snapshot was installed), or lacks a revision, sends every synced watcher to history.
 *   <li>A watcher that is BEHIND below the compacted floor is cancelled with the floor; its id stays taken until the client cancels it. So is one that meets a hole in the
 *       history ({@link HoleDetector}), with the revision after the hole.
 * </ol>
 */
final class WatchCore {
  private static final System.Logger LOG = System.getLogger(WatchCore.class.getName());

  /** Pairs of event and watcher that live delivery collects for one revision. With more, all watchers read it from history. */
  private static final int MATCHES_MAX = 1 << 20;

  private final MvccStore store;
  private final LongFunction<ResponseHeader> headers;
  private final WatchBounds bounds;
  private final ProgressTimer progressTimer;
  private final WatchTimes times;
  private final WatcherIndex index = new WatcherIndex();
  private final Set<WatchStream> streams = new LinkedHashSet<>();
  private final Set<Watcher> behind = new LinkedHashSet<>();
  private final RepairWaits repairWaits = new RepairWaits();
  private final HistoryReader history;
  private final HistoryReader shortHistory;
  private final HistoryTurns turns = new HistoryTurns();
  private final List<Watcher> touched = new ArrayList<>();
  private final WatchAccess access = new WatchAccess(this);
  private long revision;
  private volatile boolean held;
  private long sentBytes;

  // Of the revision that is being delivered.
  private long matches;
  private long previousBytes;

  private volatile int watcherCount;
  private volatile int behindCount;
  private volatile int streamCount;
  private volatile long eventCount;

  /**
   * @param store history of past revisions
   * @param headers makes a response header with a given revision
   * @param times told how long responses take
   */
  WatchCore(MvccStore store, LongFunction<ResponseHeader> headers, WatchBounds bounds, ProgressTimer progressTimer, WatchTimes times, HistoryLoader loader) {
    this.times = times;
    this.store = store;
    this.headers = headers;
    this.bounds = bounds;
    this.history = new HistoryReader(this, bounds, loader);
    this.shortHistory = new HistoryReader(this, bounds.forShortTurns(), loader);
    this.progressTimer = progressTimer;
    this.revision = store.revision();
  }

  int watcherCount() {
    return watcherCount;
  }

  int behindCount() {
    return behindCount;
  }

  int streamCount() {
    return streamCount;
  }

  long eventCount() {
    return eventCount;
  }

  long revision() {
    return revision;
  }

  RepairWaits repairWaits() {
    return repairWaits;
  }

  Set<Watcher> behind() {
    return behind;
  }

  WatchAccess access() {
    return access;
  }

  MvccStore store() {
    return store;
  }

  void open(WatchStream stream) {
    streams.add(stream);
    streamCount = streams.size();
    stream.drain();
  }

  /** @param status what to end the call with, null when it is over already */
  void close(WatchStream stream, Status status) {
    if (!streams.remove(stream)) {
      return;
    }
    streamCount = streams.size();
    access.closed(stream);
    progressTimer.stop(stream);
    for (Watcher watcher : stream.watchers()) {
      detach(watcher);
      watcherCount -= watcher.relayed ? 0 : 1;
    }
    stream.close(status);
  }

  void closeAll(Status status) {
    List.copyOf(streams).forEach(stream -> close(stream, status));
  }

  /**
   * Deals with one create request.
   *
   * @param refusal why the caller may not watch this, null when it may
   * @param published newest published revision, to begin at when nobody watched until now; read after this watcher has become visible in the count
   * @param shown newest revision that the caller may have seen elsewhere: a watch from now on begins behind it
   */
  void create(WatchStream stream, WatchCreateRequest request, String refusal, LongSupplier published, long now, long shown) {
    if (stream.closed()) {
      return;
    }
    String reason = WatchRules.refusal(stream, request, refusal);
    if (reason != null) {
      long newest = Math.max(revision, watcherCount == 0 ? published.getAsLong() : 0);
      stream.force(WatchMessage.refused(header(Math.max(newest, shown)), reason));
      return;
    }
    watcherCount++;
    if (watcherCount == 1) {
      // Batches are not handed in while nobody watches. The count is visible before this read, so that one of the two sides sees the other.
      revision = Math.max(revision, published.getAsLong());
    }
    Watcher watcher = WatchRules.watcher(stream, request);
    long start = watcher.startRevision;
    watcher.next = start == 0 ? Math.max(revision, shown) + 1 : start;
    stream.add(watcher);
    stream.force(WatchMessage.created(header(Math.max(revision, shown)), watcher.id));
    if (watcher.options.progress()) {
      progressTimer.start(stream, now);
    }
    long floor = store.compactRevision();
    if (start != 0 && start < floor) {
      cancelCompacted(watcher, floor);
    } else {
      place(watcher);
    }
  }

  void cancel(WatchStream stream, long id) {
    cancel(stream, id, 0);
  }

  /** @param shown newest revision that the caller may have seen elsewhere */
  void cancel(WatchStream stream, long id, long shown) {
    Watcher watcher = stream.watcher(id);
    if (watcher == null) {
      return;
    }
    detach(watcher);
    watcher.state = Watcher.State.GONE;
    stream.remove(watcher);
    watcherCount--;
    stream.cancelled(watcher, WatchMessage.canceled(header(Math.max(revision, shown)), id));
    if (watcher.options.progress() && stream.watchers().stream().noneMatch(w -> w.options.progress())) {
      progressTimer.stop(stream);
    }
  }

  /** As the other one, of a stream whose watchers are all here. */
  void progress(WatchStream stream) {
    progress(stream, 0);
  }

  /**
   * Answers a progress request if every watcher of the stream is synced and has begun; else stays silent, as etcd does.
   *
   * @param relayed revision that those of its watchers have reached that are served elsewhere; 0 when there are none
   */
  void progress(WatchStream stream, long relayed) {
    long reached = relayed;
    for (Watcher watcher : stream.watchers()) {
      if (watcher.state != Watcher.State.COMPACTED && watcher.state != Watcher.State.RELAYED) {
        if (!caughtUp(watcher)) {
          return;
        }
        reached = relayed == 0 ? revision : Math.min(revision, relayed);
      }
    }
    if (reached > 0) {
      stream.force(WatchMessage.progress(header(reached), -1));
    }
  }

  private boolean caughtUp(Watcher watcher) {
    return watcher.state == Watcher.State.SYNCED && watcher.startRevision <= revision && watcher.next <= revision + 1;
  }

  /** Sends due progress notifications; returns the nanoseconds until the next are due, or a paused watcher is. */
  long tick(long now) {
    return Math.min(progressTimer.run(now, this::progressRound), repairWaits.tick(now));
  }

  private void progressRound(WatchStream stream) {
    long began = times.now();
    for (Watcher watcher : stream.watchers()) {
      if (watcher.options.progress()) {
        if (watcher.quiet && caughtUp(watcher)) {
          stream.offer(WatchMessage.progress(header(revision), watcher.id));
        }
        watcher.quiet = true;
      }
    }
    times.recordProgress(began);
  }

  /**
   * One applied batch.
   *
   * @param previous newest revision before it
   * @param newest newest revision after it
   * @param changes all changes between the two, in order
   */
  void published(long previous, long newest, List<Change> changes) {
    if (newest <= revision) {
      return;
    }
    if (store.hasEveryRevision() && revisionsIn(changes) < newest - previous) {
      lost(newest);
      return;
    }
    if (previous > revision) {
      lost(previous);
    }
    try (LazyView view = new LazyView(store)) {
      for (int from = 0; from < changes.size(); ) {
        long main = changes.get(from).main();
        int to = from + 1;
        while (to < changes.size() && changes.get(to).main() == main) {
          to++;
        }
        if (main > revision && index.size() > 0) {
          deliver(main, changes.subList(from, to), view);
        }
        from = to;
      }
    }
    revision = newest;
  }

  boolean isCheap(List<Change> changes) {
    return DirectDelivery.isCheap(changes, index, store);
  }

  private static int revisionsIn(List<Change> changes) {
    int count = 0;
    for (Change change : changes) {
      count += change.sub() == 0 ? 1 : 0;
    }
    return count;
  }

  private void deliver(long main, List<Change> changes, LazyView view) {
    matches = 0;
    previousBytes = 0;
    for (Change change : changes) {
      if (matches > MATCHES_MAX) {
        touched.forEach(Watcher::clearPending);
        touched.clear();
        revision = main - 1;
        lost(main);
        return;
      }
      Match match = new Match(change);
      index.match(change.key(), match::accept);
    }
    byte[] head = header(main);
    for (int i = 0; i < touched.size(); i++) {
      Watcher watcher = touched.get(i);
      if (!copyPrevious(watcher, view) || !send(watcher, head, view)) {
        watcher.clearPending();
        index.remove(watcher);
        watcher.next = main;
        setBehind(watcher);
      }
    }
    touched.clear();
  }

  /** Copies the previous pairs that a watcher needs; false when the revision has too many bytes of them, or one is damaged or not in the page cache. */
  private boolean copyPrevious(Watcher watcher, LazyView view) {
    if (!watcher.options.previous()) {
      return true;
    }
    try {
      OptionalLong copied = EncodedEvent.copyPrevious(watcher.pending, view::get, bounds.revisionBytes() - previousBytes, false);
      previousBytes += copied.orElse(0);
      return copied.isPresent();
    } catch (UncheckedIOException e) {
      // The history reader meets the same pair, and pauses this watcher.
      StoreCorruptException.rethrowUnlessIn(e);
      return false;
    }
  }

  /** Sends what is pending for a watcher as one response (or its fragments); false when the stream refused it. Empties pending in either case. */
  boolean send(Watcher watcher, byte[] head, LazyView view) {
    long began = times.now();
    List<EncodedEvent> pending = watcher.pending;
    byte[][] events = new byte[pending.size()][];
    long bytes = head.length;
    for (int i = 0; i < events.length; i++) {
      EncodedEvent event = pending.get(i);
      events[i] = watcher.options.previous() ? event.withPrevious(view.get()) : event.plain();
      bytes += events[i].length;
    }
    watcher.clearPending();
    boolean taken =
        watcher.options.fragment()
            ? watcher.stream.offer(WatchMessage.fragments(head, watcher.id, events, bounds.fragmentBytes()))
            : watcher.stream.offerEvents(watcher, WatchMessage.events(head, watcher.id, events));
    if (taken) {
      sent(watcher, events.length, bytes, began);
    }
    return taken;
  }

  long now() {
    return times.now();
  }

  /** Counts a response that a stream has taken. */
  void sent(Watcher watcher, long events, long bytes, long began) {
    watcher.stream.client.sent(watcher.key, bytes);
    sentBytes += bytes;
    watcher.quiet = false;
    eventCount += events;
    times.sent(began, Math.toIntExact(events));
  }

  /** A watcher that is BEHIND has got everything up to a revision. */
  void advance(Watcher watcher, long past) {
    watcher.next = past + 1;
    if (watcher.next > revision) {
      place(watcher);
    }
  }

  /** Changes up to a revision did not come through {@link #published}: synced watchers find them in history. */
  void lost(long upTo) {
    if (upTo <= revision) {
      return;
    }
    long unseen = revision + 1;
    revision = upTo;
    for (WatchStream stream : streams) {
      for (Watcher watcher : stream.watchers()) {
        if (watcher.state == Watcher.State.SYNCED && watcher.next <= upTo) {
          index.remove(watcher);
          watcher.next = Math.max(watcher.next, unseen);
          setBehind(watcher);
        }
      }
    }
  }

  /** The store holds something else, of whose changes up to a revision nothing is known: for whoever still needed one of those they are compacted. */
  void rebased(long base) {
    revision = Math.max(revision, base);
    for (WatchStream stream : streams) {
      for (Watcher watcher : stream.watchers()) {
        boolean waits = watcher.state == Watcher.State.SYNCED || watcher.state == Watcher.State.BEHIND;
        if (waits && watcher.next <= base) {
          cancelCompacted(watcher, base);
        }
      }
    }
  }

  /** The floor moved. */
  void compacted(long floor) {
    if (behind.isEmpty()) {
      return;
    }
    for (Watcher watcher : List.copyOf(behind)) {
      if (watcher.next < floor) {
        cancelCompacted(watcher, floor);
      }
    }
  }

  /** Reads one slice of history for the watchers that need it and can take it; returns whether there was anything to do. */
  boolean catchUp() {
    return !behind.isEmpty() && !held && history.readSlice(behind);
  }

  /** Keeps watchers from reading the history while it is incomplete. Any thread. */
  void hold(boolean hold) {
    held = hold;
  }

  boolean isHeld() {
    return held;
  }

  /**
   * As {@link #catchUp}, but watchers that began in the past wait for their client's turn. Those that fell behind later never wait: at a share of the time they might never catch up.
   */
  boolean catchUpInTurns() {
    if (held) {
      return false;
    }
    boolean more = !behind.isEmpty() && history.readSlice(behind.stream().filter(watcher -> !watcher.replaying).toList());
    long began = times.now();
    WatchClient client = turns.next(behind, began);
    if (client == null) {
      return more;
    }
    long bytesBefore = sentBytes;
    List<Watcher> own = behind.stream().filter(watcher -> watcher.replaying && watcher.stream.client.identity().equals(client.identity())).toList();
    more |= (client.sharePercent() < 100 ? shortHistory : history).readSlice(own);
    long now = times.now();
    // The event loop needs about a nanosecond for each byte.
    turns.charge(client, now, now - began + sentBytes - bytesBefore);
    return more;
  }

  /** After {@link #catchUpInTurns} found nothing to do: how long until a client may go on. */
  long nanosUntilTurn() {
    return held ? Long.MAX_VALUE : turns.restNanos();
  }

  /** The store starts over with another history, whose revisions may be lower. Watchers are cancelled as compacted, so that their clients read again instead of resuming. */
  void startOver(Status status) {
    for (WatchStream stream : List.copyOf(streams)) {
      for (Watcher watcher : List.copyOf(stream.watchers())) {
        if (watcher.state == Watcher.State.SYNCED || watcher.state == Watcher.State.BEHIND) {
          cancelCompacted(watcher, Math.max(revision, watcher.next) + 1);
        }
      }
    }
    closeAll(status);
    revision = 1;
  }

  private void cancelCompacted(Watcher watcher, long floor) {
    detach(watcher);
    watcher.state = Watcher.State.COMPACTED;
    watcher.stream.cancelled(watcher, WatchMessage.compacted(header(0), watcher.id, floor));
  }

  /** Cancels a watcher whose next revision cannot be sent; it may watch again behind it. */
  void cancelTooLarge(Watcher watcher, String reason) {
    LOG.log(System.Logger.Level.WARNING, "cancelled a watcher: " + reason);
    cancelAsCompacted(watcher, watcher.next + 1, reason);
  }

  /**
   * Cancels watchers whose next records are missing. A compaction makes clients list the keys again. After any other error they would resume before the hole, which
   * other members may have too.
   */
  void cancelAtHole(List<Watcher> watchers, long from, long to) {
    String reason = "this member's history lacks records between revisions " + from + " and " + to + "; list the keys again, and watch from a later revision";
    LOG.log(System.Logger.Level.ERROR, "cancelled watchers: " + reason + "; if this repeats, compare the members with etcdctl endpoint hashkv");
    watchers.forEach(watcher -> cancelAsCompacted(watcher, to + 1, reason));
  }

  /** Cancels a watcher with a reason, and with the revision at which its client may watch again. */
  void cancelAsCompacted(Watcher watcher, long resumeRevision, String reason) {
    detach(watcher);
    watcher.state = Watcher.State.COMPACTED;
    watcher.stream.cancelled(watcher, WatchMessage.skipped(header(0), watcher.id, resumeRevision, reason));
  }

  /** Puts a watcher where its {@code next} says. */
  private void place(Watcher watcher) {
    if (watcher.next > revision) {
      if (behind.remove(watcher)) {
        behindCount = behind.size();
      }
      watcher.state = Watcher.State.SYNCED;
      watcher.replaying = false;
      index.add(watcher);
    } else {
      setBehind(watcher);
    }
  }

  private void setBehind(Watcher watcher) {
    watcher.state = Watcher.State.BEHIND;
    behind.add(watcher);
    behindCount = behind.size();
  }

  private void detach(Watcher watcher) {
    watcher.part = null;
    if (watcher.bag != null) {
      index.remove(watcher);
    }
    if (behind.remove(watcher)) {
      behindCount = behind.size();
    }
  }

  byte[] header(long at) {
    return headers.apply(at).toByteArray();
  }

  /** Adds one change to each watcher that it concerns. */
  private final class Match {
    private final Change change;
    private EncodedEvent event;

    Match(Change change) {
      this.change = change;
    }

    void accept(WatcherBag bag) {
      for (int i = 0; i < bag.size(); i++) {
        Watcher watcher = bag.get(i);
        if (change.main() >= watcher.next && watcher.accepts(change.delete())) {
          if (event == null) {
            event = EncodedEvent.of(change);
          }
          if (watcher.pending.isEmpty()) {
            touched.add(watcher);
          }
          watcher.pending.add(event);
          matches++;
        }
      }
    }
  }
}
