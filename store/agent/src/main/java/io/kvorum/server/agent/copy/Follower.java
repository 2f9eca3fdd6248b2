package io.kvorum.server.agent.copy;

import io.grpc.Channel;
import io.grpc.Status;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.HistoryTracker;
import io.kvorum.mvcc.Change;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.server.agent.copy.LocalCopy.State;
import io.kvorum.server.agent.saved.Position;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Keeps the copy equal to the cluster. One thread makes all calls. The follower is always in one
 * {@link Phase}, and follows these rules:
 *
 * <ol>
 *   <li>A base is read and becomes the copy's content, with the floor at its revision.
 *   <li>One stream watches from the revision behind the copy's. When it breaks, another is opened
 *       there, on whatever member the channel finds: a member that lags tells nothing until it has
 *       got there, so that the copy's revision never goes back.
 *   <li>When the cluster has compacted what is missing, a fresh base replaces the content.
 *   <li>When the cluster has another history (its history id or cluster id differs, or a quorum is
 *       behind the copy), the content and its revision are dropped at once, and a fresh base is
 *       read.
 *   <li>Each second a heartbeat asks how far the cluster is; if the copy is not there, progress is
 *       asked for. A stream that tells nothing although the cluster went on, for as long as it
 *       takes to be cut off, is given up for another.
 *   <li>Refused by the cluster, or too large, the content is dropped. The heartbeat goes on; once
 *       it is answered again, or {@value Obstacles#TOO_LARGE_SECONDS} s later, a base is read.
 *   <li>If the cluster is unreachable before the first base, the saved copy becomes the content, as
 *       if the agent had been cut off since it was saved. A dropped content is deleted from the
 *       saved copy too.
 * </ol>
 */
final class Follower implements Following.Listener {
  private static final Log LOG = Log.of(LocalCopy.class);
  private static final int HEARTBEATS_MAX = 5;
  private static final long RESUME_RETRY_SECONDS = 5;
  private static final Status REPLACED =
      Status.UNAVAILABLE.withDescription(
          "kvorum agent: the cluster was restored or replaced; read the keys again");

  /** Those who hear of the copy; called on the follower's thread. */
  interface Audience {
    void applied(long revision, List<Change> changes);

    void floorMoved(long floor);

    /** The content is another one; nothing is known of what happened up to this revision. */
    void replaced(long revision);

    /**
     * The content will be dropped.
     *
     * @param reason what to tell those who use it
     * @param then run, on any thread, once nobody does
     */
    void dropping(Status reason, Runnable then);

    /** As {@link #dropping}, and revisions may be lower afterwards. */
    void startingOver(Status reason, Runnable then);

    void state(State state);
  }

  /**
   * What the follower is doing. Only {@link #attempt} leaves Idle, and only {@link #idle} returns
   * to it.
   */
  private sealed interface Phase {
    /** It waits for the next attempt, or for the end of the {@link Obstacles}. */
    record Idle() implements Phase {}

    /** It reads a base (rule 1). An earlier content is served meanwhile. */
    record Reading(BaseReader reader) implements Phase {}

    /** It applies the changes of a watch to the content (rule 2). */
    record Watching(Following watch) implements Phase {}
  }

  private final LocalCopy.Settings settings;
  private final Optional<SavedCopy> saved;
  private final List<Span> spans;
  private final Channel channel;
  private final HistoryTracker history;
  private final CopyLoop loop;
  private final LongSupplier nanoClock;
  private final CopyStore store;
  private final Audience audience;
  private final CopyCounters counters;
  private final Heartbeat heartbeat;
  private final Freshness fresh;
  private final MissingCopyWarning absence = new MissingCopyWarning();
  private final Reaching reaching = new Reaching();
  private final Contents contents;
  private final Attempts attempts;
  private final Obstacles obstacles = new Obstacles();
  private Phase phase = new Phase.Idle();

  /** Whether the next attempt reads a base, because no watch can continue the content. */
  private boolean needsBase = true;

  /** From when the saved copy may be loaded (rule 7). It is empty once that is ruled out. */
  private OptionalLong resumeAt;

  private int heartbeats;
  private long heardAt;

  /** The history id of the content. The tracker has the next one before the content is dropped. */
  private String contentHistory = "";

  private String trouble = "no answer yet";

  /** Any thread may read the counters. */
  Follower(
      LocalCopy.Settings settings,
      Optional<SavedCopy> saved,
      Channel channel,
      HistoryTracker history,
      CopyLoop loop,
      LongSupplier nanoClock,
      RandomGenerator random,
      CopyStore store,
      Audience audience,
      CopyCounters counters) {
    this.settings = settings;
    this.saved = saved;
    this.spans = Span.of(settings.prefixes());
    this.channel = channel;
    this.history = history;
    this.loop = loop;
    this.nanoClock = nanoClock;
    this.attempts = new Attempts(loop, random, this::attempt);
    this.contents = new Contents(settings, store);
    this.store = store;
    this.audience = audience;
    this.counters = counters;
    this.heartbeat = new Heartbeat(channel, spans);
    this.fresh = new Freshness(nanoClock.getAsLong());
    this.resumeAt = OptionalLong.of(nanoClock.getAsLong());
  }

  void start() {
    tick();
    attempt();
  }

  /** Once a second. */
  void tick() {
    ask();
    long now = nanoClock.getAsLong();
    if (obstacles.endTooLargeIfDue(now)) {
      attempts.soon();
    }
    if (phase instanceof Phase.Watching
        && fresh.behind(now)
        && now - heardAt > Freshness.CUT_OFF_NANOS) {
      watchBroken(
          Status.UNAVAILABLE.withDescription(
              "the watch received nothing although the cluster has newer revisions"));
    }
    if (fresh.cutOff(now)) {
      resume();
    }
    settle();
    position().ifPresent(position -> saved.ifPresent(copy -> copy.save(position)));
  }

  /**
   * Returns the position of the content, unless there is none or it is still that of the saved
   * copy.
   */
  private Optional<Position> position() {
    if (contents.present() == null || fresh.isUnconfirmed()) {
      return Optional.empty();
    }
    return Optional.of(
        new Position(
            store.revision(),
            contents.clusterId(),
            counters.heard.getRaftTerm(),
            contentHistory,
            Duration.ofNanos(nanoClock.getAsLong() - fresh.freshAt())));
  }

  private void resume() {
    if (resumeAt.isPresent() && nanoClock.getAsLong() - resumeAt.getAsLong() >= 0) {
      resumeAt = OptionalLong.empty();
      saved.flatMap(SavedCopy::load).ifPresent(this::resume);
    }
  }

  private void resume(SavedCopy.Loaded loaded) {
    Position position = loaded.position();
    if (!history.resume(position.historyId())) {
      LOG.warn(
          "the saved copy is from before the cluster was restored or replaced, deleting it",
          "revision",
          position.revision());
      saved.ifPresent(SavedCopy::discard);
      return;
    }
    try {
      contents.become(loaded.base());
    } catch (IOException | RuntimeException e) {
      LOG.warn(
          "cannot unpack the saved copy, retrying; check the free space of --data-dir",
          "reason",
          e.toString(),
          "retry-seconds",
          RESUME_RETRY_SECONDS);
      resumeAt =
          OptionalLong.of(
              nanoClock.getAsLong() + Duration.ofSeconds(RESUME_RETRY_SECONDS).toNanos());
      return;
    }
    contentHistory = position.historyId();
    // Without a history id, nothing would show that the cluster was restored in the meantime.
    needsBase = position.historyId().isEmpty();
    fresh.resumed(nanoClock.getAsLong() - position.age().toNanos());
    counters.heard = loaded.base().header();
    audience.replaced(position.revision());
    LOG.warn(
        "cannot reach the cluster, serving stale reads from the saved copy",
        "revision",
        position.revision(),
        "keys",
        loaded.base().pairs().size(),
        "age-seconds",
        position.age().toSeconds());
  }

  /** Sends a heartbeat (rule 5). */
  private void ask() {
    if (heartbeats >= HEARTBEATS_MAX) {
      return;
    }
    heartbeats++;
    long asked = nanoClock.getAsLong();
    long revision = obstacles.isStartingOver() ? 0 : store.revision();
    long changes = history.changes();
    var _ =
        heartbeat
            .ask()
            .whenCompleteAsync(
                (header, failure) -> {
                  heartbeats--;
                  if (failure != null) {
                    unanswered(Status.fromThrowable(failure));
                    resume();
                  } else if (changes == history.changes()) {
                    answered(header, asked, revision);
                  } else {
                    // The revision may be of either history.
                    fresh.answered(asked, 0);
                  }
                  settle();
                },
                loop);
  }

  private void answered(ResponseHeader header, long asked, long revisionThen) {
    fresh.answered(asked, header.getRevision());
    counters.clusterRevision = header.getRevision();
    if (obstacles.endRefusal()) {
      LOG.info("read permission restored, rebuilding the local copy");
      attempts.soon();
    }
    if (header.getRevision() < revisionThen) {
      restored(header);
      return;
    }
    heard(header);
    if (contents.present() != null) {
      reached();
      askIfWanted();
    }
  }

  private void askIfWanted() {
    if (phase instanceof Phase.Watching(Following watch)) {
      watch.askIfWanted();
    }
  }

  private void unanswered(Status status) {
    trouble = Calls.reason(status);
    if (Calls.isRefusal(status) && obstacles.refuse(status)) {
      LOG.warn(
          "the cluster refuses to let the agent read the mirrored prefixes; dropped the local copy",
          "reason",
          Calls.reason(status));
      drop(status);
    }
  }

  /** The content goes once nobody uses it any more, and a fresh base is needed (rule 6). */
  private void drop(Status reason) {
    saved.ifPresent(SavedCopy::discard);
    idle();
    needsBase = true;
    contents.drop(
        reason,
        loop,
        (why, then) -> {
          settle();
          audience.dropping(why, then);
        });
    reaching.fail(reason.asRuntimeException());
  }

  /** Ends the read or the watch. The phase changes first, so that a cancelled read is ignored. */
  private void idle() {
    Phase ended = phase;
    phase = new Phase.Idle();
    switch (ended) {
      case Phase.Idle() -> {}
      case Phase.Reading(BaseReader reader) -> reader.cancel();
      case Phase.Watching(Following watch) -> {
        watch.cancel();
        counters.watches = 0;
      }
    }
  }

  private void attempt() {
    if (!(phase instanceof Phase.Idle) || obstacles.any()) {
      return;
    }
    if (needsBase) {
      long bytesMax = CopyContent.liveBytesMax(settings.maxBytes());
      var reading = new Phase.Reading(new BaseReader(channel, spans, bytesMax, settings, loop));
      phase = reading;
      var _ =
          reading.reader().read().whenComplete((base, failure) -> baseRead(reading, base, failure));
    } else {
      heardAt = nanoClock.getAsLong();
      phase =
          new Phase.Watching(
              new Following(channel, spans, store.revision(), settings, loop, counters, this));
    }
  }

  private void baseRead(Phase.Reading reading, Base base, Throwable failure) {
    if (!reading.equals(phase)) {
      return;
    }
    idle();
    if (failure instanceof BaseReader.TooLargeException tooLarge) {
      tooLarge(tooLarge.bytes);
    } else if (failure != null) {
      unanswered(Status.fromThrowable(failure));
      attempts.later();
    } else if (base.revision() < store.revision()) {
      restored(base.header());
    } else {
      take(base);
    }
    settle();
  }

  private void take(Base base) {
    try {
      CopyContent old = contents.become(base);
      needsBase = false;
      resumeAt = OptionalLong.empty();
      contentHistory = history.id();
      saved.ifPresent(SavedCopy::replaced);
      attempts.succeeded();
      counters.bases.increment();
      heard(base.header());
      audience.replaced(base.revision());
      reached();
      LOG.info(
          "read the local copy from the cluster",
          "revision",
          base.revision(),
          "keys",
          base.pairs().size(),
          "bytes",
          store.sizeInUseBytes());
      Contents.closeOld(old);
      attempt();
    } catch (IOException | RuntimeException e) {
      contentFailed(e);
    }
  }

  private void contentFailed(Exception reason) {
    LOG.error("the local copy failed, rebuilding it", reason);
    drop(EtcdError.SERVER_STOPPED.status());
    attempts.muchLater();
  }

  private void tooLarge(long bytes) {
    LOG.warn(
        "the mirrored prefixes are too large for a local copy; forwarding reads to the cluster",
        "bytes",
        bytes,
        "max-bytes",
        settings.maxBytes(),
        "max-heap-bytes",
        settings.heapBytes());
    counters.tooLarge.increment();
    obstacles.tooLarge(bytes, nanoClock.getAsLong());
    drop(EtcdError.SERVER_STOPPED.status());
  }

  /** Reports a change of history that the history id did not show; {@link #startOver} follows. */
  private void restored(ResponseHeader header) {
    LOG.warn(
        "the cluster's id or revision does not fit the local copy",
        "cluster-id",
        Long.toHexString(header.getClusterId()),
        "revision",
        header.getRevision(),
        "copied-cluster-id",
        Long.toHexString(contents.clusterId()),
        "copied-revision",
        store.revision());
    idle();
    needsBase = true;
    history.changed();
  }

  /**
   * Drops all that is known of the former history, then reads a fresh base (rule 4).
   *
   * @param dropped run once nothing of the former history can be served any more
   */
  void startOver(Runnable dropped) {
    LOG.warn(
        "the cluster was replaced or restored, rebuilding the local copy",
        "copied-revision",
        store.revision());
    saved.ifPresent(SavedCopy::discard);
    obstacles.beginStartOver();
    idle();
    needsBase = true;
    fresh.forgetRevisions();
    counters.clusterRevision = 0;
    contents.drop(REPLACED, loop, (why, then) -> {});
    reaching.fail(REPLACED.asRuntimeException());
    settle();
    audience.startingOver(
        REPLACED,
        () ->
            loop.execute(() -> {
              contents.close();
              store.reset();
              obstacles.endStartOver();
              dropped.run();
              attempts.soon();
            }));
  }

  /** Keeps the content until a fresh base replaces it (rule 3). */
  private void rebase() {
    idle();
    needsBase = true;
    attempts.later();
  }

  @Override
  public void heard(ResponseHeader header) {
    heardAt = nanoClock.getAsLong();
    counters.heard = header;
    if (contents.present() != null && !needsBase && header.getClusterId() != contents.clusterId()) {
      restored(header);
    }
  }

  @Override
  public void opened() {
    attempts.succeeded();
    counters.watches = spans.size();
  }

  @Override
  public void complete(long revision, List<Change> changes) {
    CopyContent content = contents.present();
    try {
      boolean floorMoved = content.apply(revision, changes);
      saved.ifPresent(copy -> copy.changed(changes));
      audience.applied(revision, changes);
      if (floorMoved) {
        audience.floorMoved(store.compactRevision());
      }
      reached();
      if (!changes.isEmpty() && content.tooLarge()) {
        tooLarge(content.store().sizeInUseBytes());
      }
    } catch (IOException | RuntimeException e) {
      contentFailed(e);
    }
  }

  @Override
  public boolean wants(long revision) {
    return reaching.any() || counters.clusterRevision > revision;
  }

  @Override
  public void overflowed() {
    LOG.info(
        "the local copy missed more changes than fit into memory at a time, rebuilding it",
        "revision",
        store.revision(),
        "max-heap-bytes",
        settings.heapBytes());
    rebase();
  }

  private void reached() {
    long revision = store.revision();
    reaching.reached(revision);
    fresh.reached(revision);
  }

  @Override
  public void ended(UpstreamWatch.End end) {
    switch (end) {
      case UpstreamWatch.End.Compacted compacted -> {
        LOG.info(
            "the cluster has compacted changes that the local copy missed, rebuilding it",
            "revision",
            store.revision(),
            "compact-revision",
            compacted.floor());
        rebase();
      }
      case UpstreamWatch.End.TooLarge tooLarge -> overflowed();
      case UpstreamWatch.End.Broken broken -> watchBroken(broken.status());
    }
    settle();
  }

  private void watchBroken(Status status) {
    counters.breaks.increment();
    trouble = Calls.reason(status);
    idle();
    if (Calls.isRefusal(status)) {
      // The heartbeat, which can log in again, has the last word.
      ask();
    }
    attempts.later();
  }

  private void settle() {
    long now = nanoClock.getAsLong();
    State state = obstacles.state().orElseGet(() -> stateOfContent(now));
    audience.state(state);
    if (absence.isDue(state, now)) {
      LOG.warn(
          "the local copy of the mirrored prefixes is missing or outdated; retrying",
          "reason",
          trouble);
    }
  }

  private State stateOfContent(long now) {
    if (contents.present() == null) {
      return new State.Loading();
    }
    if (fresh.cutOff(now)) {
      return new State.CutOff(fresh.answeredAt(), trouble);
    }
    return fresh.behind(now) ? new State.Loading() : new State.Live();
  }

  /** See {@link LocalCopy#reach}. */
  void reach(long revision, CompletableFuture<Void> reached) {
    if (contents.present() == null) {
      reached.completeExceptionally(EtcdError.SERVER_STOPPED.exception());
    } else if (store.revision() >= revision) {
      reached.complete(null);
    } else {
      reaching.add(revision, reached);
      askIfWanted();
    }
  }

  void stop() {
    idle();
    reaching.fail(EtcdError.SERVER_STOPPED.exception());
    saved.ifPresent(copy -> copy.close(position()));
    contents.close();
  }
}
