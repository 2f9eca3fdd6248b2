package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.WatchEnd;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.apply.RevisionSkip;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.KeyReader;
import io.kvorum.server.quota.PrefixText;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Makes a range of one cluster's keys appear in another, and keeps it so.
 *
 * <ol>
 *   <li>With a position in the destination it goes on from there. Without one it copies everything as of one revision into an empty range, or begins behind a given revision, for a
 *       destination that was made from a snapshot.
 *   <li>Before any change it writes its position, and looks for that in the source: cluster ids cannot tell whether its writes would come back, because they may be equal after an import.
 *   <li>Then it watches. The changes of one revision become visible together, unless they are more than a transaction holds.
 *   <li>What it would have to leave out ends it with a {@link GapException}: revisions that were compacted before they were seen, a lease that expired in the destination alone,
 *       another writer of the position or of a key that it would write, a source with another history or whose revisions went back.
 * </ol>
 */
final class Mirror {
  private static final Duration ASK_INTERVAL = Duration.ofSeconds(1);
  private static final long NOTE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long TELL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Remote source;
  private final Remote other;
  private final Destination destination;
  private final MirroredLeases leases;
  private final KeyRange span;
  private final boolean untilCaughtUp;
  private final PrintStream err;
  private final LongSupplier nanoTime;
  private final Batch batch = new Batch();

  /** As it was last written, or where it begins. */
  private Position position;

  private long sourceRevision;
  private long target = Long.MAX_VALUE;
  private long reached;
  private long noted;
  private long told;
  private long changes;

  /** Whether this run has created the position. */
  private boolean began;

  /** The source's revision at which it would have the position if it were a copy of the destination. */
  private long loopCheckAt = Long.MAX_VALUE;

  /**
   * @param untilCaughtUp end once the destination has all that the source had when this began
   * @param err where to tell how far it is
   */
  Mirror(Remote source, Remote target, KeyRange span, ByteString positionKey, boolean untilCaughtUp, PrintStream err, LongSupplier nanoTime) {
    this.source = source;
    this.other = target;
    this.destination = new Destination(target, positionKey);
    this.leases = new MirroredLeases(source, target, nanoTime);
    this.span = span;
    this.untilCaughtUp = untilCaughtUp;
    this.err = err;
    this.nanoTime = nanoTime;
    this.told = nanoTime.getAsLong();
    this.noted = told;
  }

  /**
   * Runs until it is interrupted, fails, or has caught up.
   *
   * @param from the revision of the snapshot that the destination was made from, 0 for none; of no account when there is a position
   * @param dropV2Keys whether the source's keys of the v2 API may be left behind
   * @return the source's revision that was reached
   */
  long run(long from, boolean dropV2Keys) throws IOException, InterruptedException, GapException {
    destination.load();
    RangeResponse look = look();
    if (destination.clusterId() != 0 && source.followedCluster() == destination.clusterId()) {
      throw new GapException("the mirror would feed its own source, which is a standby of a cluster with the destination's id; correct the endpoints, or promote the standby first");
    }
    if (!dropV2Keys) {
      source.requireNoV2Keys();
    }
    sourceRevision = look.getHeader().getRevision();
    target = untilCaughtUp ? sourceRevision : Long.MAX_VALUE;
    position = destination.position();
    if (position == null) {
      position = begin(from, look);
      began = true;
    } else if (!position.mayCover(span)) {
      throw new GapException("the position in the destination belongs to another --prefix, so existing keys would be left out; "
          + "give each prefix its own --position-key, or start again with an empty destination");
    } else {
      check(position, look.getHeader().getClusterId());
    }
    reached = position.revision();
    leases.adopt(position, span);
    if (began) {
      if (from > 0) {
        compareSnapshot();
      }
      commit(position);
    }
    checkNoLoop();
    // A cluster that has skipped revisions is so far ahead that those of the source mean nothing there.
    if (destination.positionRevision() - sourceRevision < RevisionSkip.MARGIN) {
      err.println("mirror: warning: the destination may use the source's revisions for other writes, so a client that switches must list its keys again; a resumed watch would silently miss events."
          + " To avoid that, begin with kvorum import and --from-revision, or use --exact or a standby (--standby-of).");
    }
    batch.seenObjects = KeyReader.findsObjects(other::kv, span, pair -> StoredObject.isObject(pair.getValue()));
    if (position.copying()) {
      copy();
    }
    follow();
    compareKeys();
    // The keys are equal, so a later run must not take a repair for another client's write.
    commit(position.at(reached));
    return reached;
  }

  /** A source that has this mirror's position, or that of one from the destination, would return the mirror's writes. */
  private void checkNoLoop() throws IOException, InterruptedException, GapException {
    try {
      for (KeyValue pair : source.kv(kv -> kv.range(RangeRequest.newBuilder().setKey(destination.positionKey()).build())).getKvsList()) {
        checkNoLoop(pair);
      }
      if (began && position.copying() && destination.clusterId() == position.source()) {
        // A proxy with a namespace stores the position under another key, but at the same revision.
        long written = destination.positionRevision();
        RangeRequest request = RangeRequest.newBuilder().setKey(span.key()).setRangeEnd(span.end()).setMinModRevision(written).setMaxModRevision(written).setLimit(1).build();
        for (KeyValue pair : source.kv(kv -> kv.range(request)).getKvsList()) {
          checkNoLoop(pair);
        }
      }
    } catch (Remote.RefusedException refused) {
      if (!refused.is(EtcdError.PERMISSION_DENIED)) {
        throw refused;
      }
      if (destination.clusterId() == position.source()) {
        throw loop("both sides have one cluster id, so the mirror may feed its own source; let the source's user read the key " + PrefixText.of(destination.positionKey()));
      }
    }
  }

  private void checkNoLoop(KeyValue inSource) throws IOException, InterruptedException, GapException {
    Position found;
    try {
      found = Position.decode(inSource.getValue());
    } catch (IllegalArgumentException ordinaryKey) {
      return;
    }
    boolean overlaps = found.mayCover(span) || span.contains(found.next());
    if (overlaps && (found.source() == position.source() || found.source() == destination.clusterId())) {
      throw loop("the mirror would feed its own source, which has the position " + PrefixText.of(inSource.getKey()) + ": the source is the destination or a copy of it. "
          + "Correct the endpoints, or delete that key if it remains of a mirror that has ended");
    }
  }

  private GapException loop(String reason) throws IOException, InterruptedException {
    if (began && changes == 0) {
      destination.deletePosition();
    }
    return new GapException(reason);
  }

  /** The position says only what the mirror wrote, and not what others have done to the destination since. */
  private void compareKeys() throws IOException, InterruptedException, GapException {
    compare(false, "start again with an empty destination and no position key, or repair it with kvorum undo --from-endpoints");
  }

  /** An import keeps each key's revisions, also if its cluster skips ahead. So equal keys prove that nothing has written them since. */
  private void compareSnapshot() throws IOException, InterruptedException, GapException {
    try {
      compare(true, "a write or an expired lease has changed it since the import, or the snapshot has another revision. Import a new snapshot, and start the mirror with"
          + " its revision before you start the members");
    } catch (Remote.RefusedException refused) {
      if (refused.is(EtcdError.COMPACTED)) {
        throw new GapException("the source has compacted revision " + reached + ", so the changes since then are lost; import a newer snapshot");
      }
      throw refused;
    }
  }

  private void compare(boolean withRevisions, String advice) throws IOException, InterruptedException, GapException {
    KeyReader wanted = new KeyReader(source::kv, span, reached);
    KeyReader copied = new KeyReader(other::kv, span, 0);
    for (KeyValue here = next(wanted), there = next(copied); here != null || there != null; here = next(wanted), there = next(copied)) {
      if (here == null || there == null || !(withRevisions ? here.equals(there) : isCopy(here, there))) {
        throw new GapException("the destination differs from revision " + reached + " of the source at or before the key " + PrefixText.of((here == null ? there : here).getKey()) + "; " + advice);
      }
      tell("comparing");
    }
  }

  private boolean isCopy(KeyValue here, KeyValue there) throws IOException, InterruptedException {
    boolean same = here.getKey().equals(there.getKey()) && here.getValue().equals(there.getValue());
    return same && (there.getLease() == here.getLease() || there.getLease() == leases.forKey(here.getLease()));
  }

  private KeyValue next(KeyReader keys) throws IOException, InterruptedException, GapException {
    KeyValue pair = keys.next();
    checkHistory();
    leases.keepAlive();
    return pair != null && isPosition(pair) ? next(keys) : pair;
  }

  private Position begin(long from, RangeResponse look) throws IOException, InterruptedException, GapException {
    long cluster = look.getHeader().getClusterId();
    if (from > 0) {
      if (from > sourceRevision) {
        throw new GapException("the source is only at revision " + sourceRevision + "; give --from-revision the revision that the import has printed, and not that of the running destination");
      }
      return Position.following(cluster, from);
    }
    long keys = destination.count(span);
    if (keys > 0) {
      throw new GapException("the destination already holds " + keys + " keys in this range and no position of a mirror; use an empty destination, or --from-revision after an import");
    }
    err.println("mirror: copying " + look.getCount() + " keys as of revision " + sourceRevision);
    return Position.copy(cluster, sourceRevision, span.key());
  }

  private void check(Position position, long cluster) throws GapException {
    if (position.source() != cluster) {
      throw new GapException(
          "the destination mirrors cluster " + Long.toHexString(position.source()) + ", but the source is cluster " + Long.toHexString(cluster));
    }
    if (position.revision() > sourceRevision) {
      throw new GapException("the source is at revision " + sourceRevision + ", but was at " + position.revision() + " before: it was restored from a backup");
    }
    checkHistory();
    err.println("mirror: continuing from revision " + position.revision());
  }

  private void checkHistory() throws GapException {
    if (source.history().changes() > 0 || !position.mayBeOf(source.history().id())) {
      throw new GapException("the source has another history than the one that was mirrored: it was restored or founded again; start again with an empty destination");
    }
  }

  /** Without a history id, a restore shows as another cluster id, or as a quorum that is behind the mirror. */
  private void checkResumed(ResponseHeader created) throws IOException, InterruptedException, GapException {
    if (created.getClusterId() != position.source() || created.getRevision() < reached) {
      ResponseHeader now = look().getHeader();
      sourceRevision = now.getRevision();
      check(position.at(reached), now.getClusterId());
    }
  }

  /** A linearizable count of the source's keys. */
  private RangeResponse look() throws IOException, InterruptedException {
    return source.kv(kv -> kv.range(RangeRequest.newBuilder().setKey(span.key()).setRangeEnd(span.end()).setCountOnly(true).build()));
  }

  private void copy() throws IOException, InterruptedException, GapException {
    KeyReader keys = new KeyReader(source::kv, new KeyRange(position.next(), span.end()), position.revision());
    Position after = position;
    try {
      for (KeyValue pair = next(keys); pair != null; pair = next(keys)) {
        if (!batch.takes(pair)) {
          commit(after);
          tell("copying, " + keys.left() + " keys left");
        }
        batch.add(Change.creation(pair, leases.forKey(pair.getLease())));
        changes++;
        after = after.copiedUpTo(KeyRange.after(pair.getKey()));
      }
      commit(after.at(after.revision()));
    } catch (Remote.RefusedException refused) {
      if (refused.is(EtcdError.COMPACTED)) {
        throw new GapException("revision " + position.revision() + " was compacted at the source before it was copied; start again with an empty destination");
      }
      throw refused;
    }
  }

  private boolean isPosition(KeyValue pair) {
    return pair.getKey().equals(destination.positionKey());
  }

  private void follow() throws IOException, InterruptedException, GapException {
    while (reached < target) {
      try (BlockingWatch watch = source.watch()) {
        watch.create(WatchCreateRequest.newBuilder().setKey(span.key()).setRangeEnd(span.end()).setStartRevision(reached + 1).setPrevKv(true).setProgressNotify(true).build());
        while (reached < target && take(watch)) {
          source.worked();
        }
      } catch (StatusRuntimeException broken) {
        source.failed(broken.getStatus());
      }
    }
    note(true);
  }

  /** One answer; false when the stream ended. */
  private boolean take(BlockingWatch watch) throws IOException, InterruptedException, GapException {
    Optional<WatchResponse> next = watch.next(ASK_INTERVAL);
    if (next.isEmpty()) {
      // Also tells how far the source is, when nothing in this range changes.
      watch.requestProgress();
      leases.keepAlive();
      return true;
    }
    WatchResponse answer = next.get();
    checkHistory();
    if (answer.getCanceled()) {
      // Refusals of the token come so, too.
      Status refusal = WatchEnd.of(answer);
      if (answer.getCompactRevision() > 0 || !Calls.isTemporary(refusal)) {
        throw cancelled(answer);
      }
      source.failed(refusal);
      return false;
    }
    if (answer.getCreated()) {
      checkResumed(answer.getHeader());
      // A name may lead elsewhere after a reconnect, and a standby gets the position late.
      loopCheckAt = destination.positionRevision();
    }
    if (answer.getHeader().getRevision() >= loopCheckAt) {
      loopCheckAt = Long.MAX_VALUE;
      checkNoLoop();
    }
    apply(answer.getEventsList());
    if (answer.getEventsCount() == 0 && !answer.getCreated() && answer.getHeader().getRevision() > reached) {
      reached = answer.getHeader().getRevision();
      note(false);
    }
    sourceRevision = Math.max(sourceRevision, answer.getHeader().getRevision());
    leases.keepAlive();
    tell("following");
    return true;
  }

  private GapException cancelled(WatchResponse answer) {
    if (answer.getCompactRevision() > 0) {
      return new GapException(
          "revisions " + (reached + 1) + " to " + (answer.getCompactRevision() - 1) + " were compacted at the source before they were mirrored; start again with an empty destination");
    }
    return new GapException("the source ended the watch: " + answer.getCancelReason());
  }

  /** Whole revisions, several in one transaction while they fit. One that is too large for a transaction is made in parts, and as a whole again after a crash. */
  private void apply(List<Event> events) throws IOException, InterruptedException, GapException {
    long done = reached;
    for (int from = 0, to; from < events.size(); from = to) {
      long revision = events.get(from).getKv().getModRevision();
      to = from + 1;
      while (to < events.size() && events.get(to).getKv().getModRevision() == revision) {
        to++;
      }
      List<Event> together = events.subList(from, to);
      if (!batch.isEmpty() && !batch.takesAll(together)) {
        commit(position.at(done));
      }
      Map<ByteString, KeyValue> earlier = new HashMap<>();
      for (Event event : together) {
        if (!batch.takes(event.getKv())) {
          commit(position.at(done));
        }
        // An event has the pair from before its revision, which may change a key twice.
        KeyValue previous = earlier.put(event.getKv().getKey(), event.getKv());
        add(previous == null || previous.getVersion() == 0 ? event : event.toBuilder().setPrevKv(previous).build(), event.getKv());
      }
      done = revision;
    }
    if (!batch.isEmpty()) {
      commit(position.at(done));
    }
    reached = done;
  }

  private void commit(Position next) throws IOException, InterruptedException, GapException {
    String historyId = source.history().id();
    // A call about leases may have reached another history since the changes were read.
    checkHistory();
    position = next.of(historyId).within(span);
    destination.commit(batch, position);
    noted = nanoTime.getAsLong();
  }

  private void add(Event event, KeyValue pair) throws IOException, InterruptedException, GapException {
    if (pair.getKey().endsWith(destination.positionKey())) {
      // Other mirrors, or a proxy with a namespace, may put the destination's keys inside the mirrored prefix.
      checkNoLoop(pair);
    }
    changes++;
    if (isPosition(pair)) {
      return;
    }
    boolean mayHaveExpired = leases.isAbandoned(event.getPrevKv().getLease());
    batch.add(new Change(event, leases.forKey(pair.getLease()), mayHaveExpired));
  }

  /** Writes how far it is although nothing changed, so that a later start does not ask for what was compacted meanwhile. */
  private void note(boolean now) throws IOException, InterruptedException, GapException {
    long time = nanoTime.getAsLong();
    if (position.revision() < reached && (now || time - noted >= NOTE_NANOS)) {
      commit(position.at(reached));
    }
  }

  private void tell(String what) {
    long now = nanoTime.getAsLong();
    if (now - told >= TELL_NANOS) {
      told = now;
      err.println("mirror: " + what + ", revision " + reached + " of " + Math.max(reached, sourceRevision) + ", " + changes + " changes made");
    }
  }
}
