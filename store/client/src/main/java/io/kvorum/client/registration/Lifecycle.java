package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.registration.Lease.Ownership;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * The state machine of one registration. It has no clock, thread or connection of its own, and all
 * its methods run in one synchronization context. After each event it compares the keys with what
 * should be there, and makes at most one call at a time besides the renewals.
 *
 * <p>In the state {@link State#READY}:
 *
 * <ol>
 *   <li>It reads its keys, grants a lease, and stores the entry as the override demands. That write
 *       fails if a key has changed since the read, so a drained instance never becomes visible.
 *   <li>It renews the lease after a third of its TTL, and replaces a lease that is lost.
 *   <li>It writes a deleted or edited entry again. If the key has become somebody else's, it waits
 *       for one TTL or until the key is free, so that two registrants with one name take turns no
 *       faster.
 *   <li>Others can see a lease's id. While no key is attached to the lease, they can revoke it or
 *       attach their own key, and once it has ended, they can grant the id again. So the registrant
 *       revokes its lease, and takes one with a new id, in these cases:
 *       <ul>
 *         <li>The entry must be written again, and is no longer attached to the lease.
 *         <li>The lease was overdue or its use was denied, and no read shows the entry under it.
 *         <li>A repeated grant finds the lease, or a renewal returns a longer TTL than the grant.
 *       </ul>
 * </ol>
 *
 * <p>In the other states:
 *
 * <ol start="5">
 *   <li>A full store could not take the entry back. So an instance that is only not ready checks
 *       for that first, and then keeps the entry for one more TTL.
 *   <li>It revokes the lease, which never removes another registrant's entry.
 *   <li>It deletes an entry that has lost its lease by an edit, but still names this instance. If
 *       it withdraws before it has registered, it deletes such an entry under any lease, because a
 *       killed process has left that.
 *   <li>If the lease had expired and the key is free, it puts a tombstone under a new lease and
 *       revokes that. Consumers that keep expired instances then drop this one.
 * </ol>
 *
 * <p>A failed call is repeated after a pause, see {@link Retries}. The owner bounds the retries by
 * calling {@link #stop}.
 */
final class Lifecycle {
  /** What the registrant works towards. */
  private enum State {
    /** The entry must go. This is the first state, and follows when the owner is not ready. */
    NOT_READY,
    /** The entry goes at {@link #keepUntil}. This follows NOT_READY after the check of rule 5. */
    LEAVING,
    /** The entry must be stored. */
    READY,
    /** The entry must go for good. No state follows. */
    WITHDRAWN
  }

  /** What remains to be done once the entry's lease has been revoked. */
  private enum Cleanup {
    NONE,
    /** An entry may be left (rule 7). */
    LEFTOVERS,
    /** An entry may be left, and consumers may keep one that has expired (rules 7 and 8). */
    TOMBSTONE
  }

  /** Why the last call failed. A failed read does not matter while the entry is stored. */
  private record Trouble(String text, boolean ofRead) {}

  /**
   * What the registrant's owner may know.
   *
   * @param value the value that the other components refer to
   * @param storedUntil when the lease may expire, if the entry is stored as it should be
   * @param revision the revision at which the keys were last read
   * @param left whether the instance has withdrawn, and the store has confirmed that it is gone
   * @param finished whether nothing remains to be done after that
   */
  record Snapshot(
      ByteString value,
      boolean ready,
      OptionalLong storedUntil,
      boolean drained,
      long revision,
      Optional<String> trouble,
      boolean left,
      boolean finished) {}

  private final InstanceKeys keys;
  private final long ttlNanos;
  private final EntryStore store;
  private final Executor context;
  private final Registrant.Listener listener;
  private final Schedule schedule;
  private final Retries retries;
  private final LeaseIds ids;
  private final KeyTracker tracker;
  private final OverrideKeeper overrides;

  /** Only the entry of a service has overrides and tombstones. */
  private final boolean service;

  // What the owner has said.
  private ByteString value;
  private boolean ready;
  private boolean stopped;

  private State state = State.NOT_READY;
  private long keepUntil;

  /** When a lease that could not be revoked has certainly expired. */
  private OptionalLong expiredBy = OptionalLong.empty();

  private Cleanup cleanup = Cleanup.NONE;
  private boolean tombstoneRefused;

  // What the store has shown.
  private Access access;
  private boolean accessInDoubt;
  private Optional<Lease> lease = Optional.empty();
  private boolean hasRegistered;
  private boolean drained;

  private boolean calling;
  private Optional<Trouble> callTrouble = Optional.empty();

  Lifecycle(
      ByteString key,
      ByteString value,
      long ttlSeconds,
      EntryStore store,
      Executor context,
      LongSupplier nanoTime,
      RandomGenerator random,
      Registrant.Listener listener) {
    this.keys = new InstanceKeys(key);
    this.value = value;
    this.ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
    this.store = store;
    this.context = context;
    this.listener = listener;
    this.schedule = new Schedule(nanoTime);
    this.retries = new Retries(schedule, random, ttlNanos);
    this.ids = new LeaseIds(key, random);
    this.tracker = new KeyTracker(keys, store, schedule, random, this::advance);
    this.overrides = new OverrideKeeper(keys, store, schedule, context, this::advance);
    this.service = EntryValues.parse(value).isPresent();
    this.access = service ? Access.ALL_KEYS : Access.ONE_KEY;
  }

  void setReady(boolean nowReady, String detail) {
    if (ready != nowReady && state != State.WITHDRAWN) {
      ready = nowReady;
      enter(ready ? State.READY : State.NOT_READY);
      note(ready ? Reason.READY : Reason.NOT_READY, 1, detail);
      if (ready && lease.isEmpty()) {
        setAccess(Access.ALL_KEYS);
      }
      advance();
    }
  }

  void setValue(ByteString newValue) {
    value = newValue;
    retries.endPause();
    advance();
  }

  /** Removes the entry for good. */
  void withdraw(Reason reason) {
    if (state == State.WITHDRAWN) {
      return;
    }
    enter(State.WITHDRAWN);
    note(reason, 1, "");
    if (mayHavePredecessor()) {
      // The entry of an earlier process may have expired, and consumers may still keep it.
      cleanup = Cleanup.TOMBSTONE;
    }
    tracker.unwatch();
    tracker.requestRead();
    advance();
  }

  /** Whether an entry under another lease is probably that of an earlier process. */
  private boolean mayHavePredecessor() {
    return state == State.WITHDRAWN && service && !hasRegistered;
  }

  private List<RequestOp> leftovers() {
    return mayHavePredecessor() ? placement().leftoversOfAnyProcess() : placement().leftovers();
  }

  /** Changes the goal, so earlier failures and deadlines no longer count. */
  private void enter(State next) {
    state = next;
    retries.forgetFailures();
    retries.endPause();
    lease.ifPresent(it -> it.takenUntil = OptionalLong.empty());
    lease.ifPresent(it -> it.renewalTrouble = Optional.empty());
    tombstoneRefused = false;
    boolean mustRevoke = next != State.READY && lease.isPresent();
    expiredBy = mustRevoke ? OptionalLong.of(schedule.now() + ttlNanos) : OptionalLong.empty();
  }

  /** Reads the keys again, because the owner has changed them. */
  void refresh() {
    tracker.requestRead();
    advance();
  }

  /** Makes no more calls. Whatever is still stored expires with its lease. */
  void stop() {
    stopped = true;
    tracker.unwatch();
    store.close();
    advance();
  }

  /** Returns when {@link #advance} must be called, unless another event comes first. */
  OptionalLong wakeAt() {
    return schedule.wakeAt();
  }

  Snapshot snapshot() {
    Optional<Lease> storing = lease.filter(this::isStored);
    Optional<String> trouble =
        callTrouble
            .filter(it -> !it.ofRead() || storing.isEmpty())
            .map(Trouble::text)
            .or(() -> lease.flatMap(it -> it.renewalTrouble))
            .or(() -> lease.filter(it -> isWanted() && it.overdue).map(it -> Reason.OVERDUE.text()))
            .or(() ->
                lease.filter(it -> isWanted()).flatMap(placement()::damage).map(Reason::text));
    boolean withdrawn = state == State.WITHDRAWN;
    boolean finished = withdrawn && lease.isEmpty() && cleanup == Cleanup.NONE;
    return new Snapshot(
        value,
        ready,
        storing.map(it -> OptionalLong.of(it.expiresAt)).orElse(OptionalLong.empty()),
        drained,
        tracker.state().revision(),
        trouble,
        finished || (withdrawn && tombstoneRefused),
        finished);
  }

  private boolean isStored(Lease current) {
    return !stopped
        && holdsEntry()
        && current.isHeld()
        && !tracker.isOutdated()
        && placement().isStored(current.id);
  }

  /** Starts whatever is due. */
  void advance() {
    schedule.clear();
    if (!stopped) {
      if (!calling && retries.isDue()) {
        switch (state) {
          case READY -> register();
          case NOT_READY, LEAVING, WITHDRAWN -> leave();
        }
      }
      lease.filter(it -> it.isHeld() && fitsAccess(it) && holdsEntry()).ifPresent(this::keepAlive);
      if (state != State.WITHDRAWN && access != Access.WRITE_ONLY) {
        tracker.watch(access);
        overrides.keep(tracker.state(), ttlNanos / Retries.PAUSES_PER_TTL);
      }
    }
    listener.changed();
  }

  private boolean isWanted() {
    return state == State.READY;
  }

  /** Whether the lease is to be renewed (rule 2). */
  private boolean holdsEntry() {
    return switch (state) {
      case READY -> true;
      case LEAVING -> !schedule.isDue(keepUntil);
      case NOT_READY, WITHDRAWN -> false;
    };
  }

  private boolean leaseIs(Ownership ownership) {
    return lease.isPresent() && lease.get().ownership == ownership;
  }

  private boolean mustRead() {
    return access != Access.WRITE_ONLY && tracker.mustRead();
  }

  private Placement placement() {
    return new Placement(keys, tracker.state(), value, ids);
  }

  /** Makes the next call of rules 1, 3 and 4. */
  private void register() {
    // Without overrides, a new value or a new lease needs no read before it is written.
    boolean unwritten =
        access != Access.ALL_KEYS && !lease.flatMap(it -> it.stored).equals(Optional.of(value));
    boolean doubted = leaseIs(Ownership.DOUBTED);
    if (accessInDoubt) {
      detectAccess(Reason.WRITE_FAILED);
    } else if (lease.isPresent() && !fitsAccess(lease.get())) {
      revoke(lease.get());
    } else if (leaseIs(Ownership.FOREIGN) || (doubted && access == Access.WRITE_ONLY)) {
      replace(lease.get(), Optional.empty());
    } else if (mustRead() && (!unwritten || doubted)) {
      read(Reason.READ_FAILED);
    } else if (lease.isEmpty() || leaseIs(Ownership.REQUESTED)) {
      grant(Reason.WRITE_FAILED, access != Access.ALL_KEYS);
    } else if (unwritten || !placement().changes(lease.get().id).isEmpty()) {
      Optional<Reason> damage = placement().damage(lease.get());
      if (damage.equals(Optional.of(Reason.ENTRY_TAKEN)) && !mayTakeBack(lease.get())) {
        rest();
      } else if (doubted
          || (lease.get().isConfirmed() && !placement().isAttached(lease.get().id))) {
        replace(lease.get(), damage);
      } else {
        write(lease.get(), damage);
      }
    } else {
      lease.get().takenUntil = OptionalLong.empty();
      rest();
    }
  }

  private boolean mayTakeBack(Lease current) {
    if (current.takenUntil.isEmpty()) {
      current.takenUntil = OptionalLong.of(schedule.now() + current.ttlNanos);
      note(Reason.ENTRY_TAKEN, 1, "");
    }
    return schedule.isDue(current.takenUntil.getAsLong());
  }

  /** Gives up a lease that may be somebody else's (rule 4). The next step grants a new one. */
  private void replace(Lease current, Optional<Reason> damage) {
    call(
        Reason.WRITE_FAILED,
        store.revoke(current.id),
        existed -> {
          if (!existed) {
            leaseLost();
            return;
          }
          if (damage.isEmpty()) {
            note(Reason.LEASE_REPLACED, 1, "");
          }
          damage.filter(reason -> reason != Reason.ENTRY_TAKEN).ifPresent(this::repaired);
          if (current.use instanceof Lease.ForEntry) {
            cleanup = Cleanup.TOMBSTONE;
          }
          forgetLease();
        });
  }

  private void doubt(Lease current) {
    if (current.ownership == Ownership.OWN) {
      current.ownership = Ownership.DOUBTED;
    }
    tracker.requestRead();
  }

  private void write(Lease current, Optional<Reason> damage) {
    ByteString written = value;
    boolean wasEmpty = !current.isConfirmed();
    Runnable done =
        () -> {
          if (wasEmpty) {
            // The TTL shows whether somebody has exchanged the lease since it was granted.
            current.renewAt = schedule.now();
          }
          current.takenUntil = OptionalLong.empty();
          damage.filter(reason -> reason != Reason.ENTRY_TAKEN).ifPresent(this::repaired);
        };
    use(current);
    if (access == Access.ALL_KEYS) {
      commit(Reason.WRITE_FAILED, placement().changes(current.id), done);
    } else {
      call(
          Reason.WRITE_FAILED,
          store.put(current.id, written),
          none -> {
            done.run();
            assumeWritten(current, written);
          });
    }
  }

  private void use(Lease current) {
    current.use = new Lease.ForEntry(current.isConfirmed(), current.isVisible());
    current.stored = Optional.empty();
    if (cleanup == Cleanup.NONE) {
      cleanup = Cleanup.LEFTOVERS;
    }
  }

  private void cancelTombstone() {
    if (cleanup == Cleanup.TOMBSTONE) {
      cleanup = Cleanup.LEFTOVERS;
    }
  }

  private void repaired(Reason damage) {
    note(damage, retries.repaired(), "");
  }

  /** Makes the next call of rules 5 to 8. */
  private void leave() {
    Reason onFailure = cleanup == Cleanup.NONE ? Reason.READ_FAILED : Reason.REMOVAL_FAILED;
    if (lease.isPresent() && !awaitsTombstone(lease.get())) {
      if (state == State.NOT_READY && lease.get().isVisible()) {
        checkSpace();
      } else if (!holdsEntry()) {
        revoke(lease.get());
      }
    } else if (state == State.WITHDRAWN && cleanup == Cleanup.NONE) {
      rest();
    } else if (accessInDoubt) {
      detectAccess(onFailure);
    } else if (mustRead()) {
      read(onFailure);
    } else if (cleanup != Cleanup.NONE) {
      cleanUp();
    } else {
      rest();
    }
  }

  private boolean awaitsTombstone(Lease current) {
    return switch (current.ownership) {
      case REQUESTED, OWN ->
          current.use instanceof Lease.ForTombstone && cleanup == Cleanup.TOMBSTONE;
      case DOUBTED, FOREIGN -> false;
    };
  }

  private void checkSpace() {
    call(
        Reason.REMOVAL_FAILED,
        store
            .checkWrite()
            .handle((none, failure) ->
                failure != null && EtcdError.NO_SPACE.is(Status.fromThrowable(failure))),
        full -> {
          if (state == State.NOT_READY) {
            state = State.LEAVING;
            keepUntil = schedule.now() + (full ? ttlNanos : 0);
            if (full) {
              expiredBy = OptionalLong.of(keepUntil + ttlNanos);
              note(Reason.REMOVAL_POSTPONED, 1, "");
            }
          }
        });
  }

  private void revoke(Lease current) {
    current.stored = Optional.empty();
    tracker.invalidate();
    call(
        Reason.REMOVAL_FAILED,
        store.revoke(current.id),
        existed -> {
          if (current.isConfirmed()) {
            note(Reason.REMOVED, 1, "");
          }
          if (current.use instanceof Lease.ForEntry && !existed) {
            cleanup = Cleanup.TOMBSTONE;
          }
          forgetLease();
        });
  }

  private void cleanUp() {
    boolean readable = access != Access.WRITE_ONLY;
    if (readable && !leftovers().isEmpty()) {
      commit(Reason.REMOVAL_FAILED, leftovers(), () -> {});
    } else if (!readable
        || !service
        || cleanup != Cleanup.TOMBSTONE
        || InstanceState.exists(tracker.state().entryPair())) {
      cleanup = Cleanup.NONE;
      leave();
    } else if (lease.isEmpty() || leaseIs(Ownership.REQUESTED)) {
      grant(Reason.REMOVAL_FAILED, false);
      lease.get().use = new Lease.ForTombstone();
    } else {
      RequestOp tombstone = InstanceKeys.put(keys.entry(), EntryValues.TOMBSTONE, lease.get().id);
      commit(Reason.REMOVAL_FAILED, List.of(tombstone), this::cancelTombstone);
    }
  }

  /** Nothing is to be done, so earlier failures no longer matter. */
  private void rest() {
    retries.forgetFailures();
    callTrouble = Optional.empty();
  }

  private void grant(Reason onFailure, boolean withEntry) {
    boolean repeated = lease.isPresent();
    Lease current = lease.orElseGet(() -> new Lease(ids.next(access == Access.ALL_KEYS)));
    lease = Optional.of(current);
    ByteString written = value;
    if (withEntry) {
      use(current);
    }
    long sentAt = schedule.now();
    CompletableFuture<Long> response =
        withEntry ? store.create(current.id, written) : store.grant(current.id);
    call(
        onFailure,
        response.thenApply(OptionalLong::of).exceptionallyCompose(Lifecycle::emptyIfLeaseExists),
        ttlSeconds -> {
          if (ttlSeconds.isPresent()) {
            current.ownership = Ownership.OWN;
            current.grantedSeconds = ttlSeconds.getAsLong();
            current.extend(sentAt, current.grantedSeconds);
            if (withEntry) {
              assumeWritten(current, written);
            }
          } else if (repeated) {
            // An earlier attempt has probably granted it, so it must not be left behind.
            current.ownership = Ownership.FOREIGN;
          } else {
            note(Reason.LEASE_REPLACED, retries.failed(), "");
            forgetLease();
          }
        });
  }

  private static CompletableFuture<OptionalLong> emptyIfLeaseExists(Throwable failure) {
    return EtcdError.LEASE_ALREADY_EXISTS.is(Status.fromThrowable(failure))
        ? CompletableFuture.completedFuture(OptionalLong.empty())
        : CompletableFuture.failedFuture(failure);
  }

  private void keepAlive(Lease current) {
    if (!current.overdue && schedule.isDue(current.expiresAt)) {
      current.overdue = true;
      doubt(current);
      note(Reason.OVERDUE, 1, "");
    }
    if (!current.renewing && schedule.isDue(current.renewAt)) {
      long sentAt = schedule.now();
      current.renewing = true;
      store
          .renew(current.id)
          .whenCompleteAsync(
              (ttlSeconds, failure) -> {
                current.renewing = false;
                if (!stopped && lease.equals(Optional.of(current))) {
                  renewed(current, sentAt, ttlSeconds, failure);
                }
                advance();
              },
              context);
    }
  }

  private void renewed(Lease current, long sentAt, Long ttlSeconds, Throwable failure) {
    if (failure != null) {
      Status status = Status.fromThrowable(failure);
      current.renewAt = schedule.now() + retries.pause(++current.renewalFailures);
      current.renewalTrouble = Optional.of(describe(status));
      note(Reason.RENEWAL_FAILED, current.renewalFailures, Calls.reason(status));
      tracker.unwatch();
      if (status.getCode() == Status.Code.PERMISSION_DENIED) {
        doubt(current);
      }
    } else if (ttlSeconds > 0) {
      if (ttlSeconds > current.grantedSeconds) {
        current.ownership = Ownership.FOREIGN;
      }
      current.extend(sentAt, ttlSeconds);
      tracker.leaseRenewed();
    } else if (holdsEntry()) {
      leaseLost();
    }
  }

  private void leaseLost() {
    if (lease.filter(it -> it.use instanceof Lease.ForEntry).isPresent()) {
      note(Reason.LEASE_LOST, 1, "");
      cleanup = Cleanup.TOMBSTONE;
    }
    forgetLease();
    if (isWanted()) {
      setAccess(Access.ALL_KEYS);
    }
  }

  private void forgetLease() {
    lease = Optional.empty();
    expiredBy = OptionalLong.empty();
    tracker.invalidate();
  }

  private void read(Reason onFailure) {
    Consumer<InstanceState> result = tracker.beginRead();
    call(onFailure, store.read(access), result.andThen(read -> observe()));
  }

  private void commit(Reason onFailure, List<RequestOp> changes, Runnable ifApplied) {
    Consumer<InstanceState> result = tracker.beginRead();
    call(
        onFailure,
        store.commit(access, tracker.state(), changes),
        commit -> {
          if (commit.applied()) {
            callTrouble = Optional.empty();
            ifApplied.run();
          }
          result.accept(commit.state());
          observe();
        });
  }

  private void assumeWritten(Lease current, ByteString written) {
    KeyValue pair =
        KeyValue.newBuilder().setKey(keys.entry()).setValue(written).setLease(current.id).build();
    tracker.assume(new InstanceState(keys, 0, List.of(pair)));
    current.stored = Optional.of(written);
    callTrouble = Optional.empty();
    observe();
  }

  /** Draws the conclusions from a new state of the keys. */
  private void observe() {
    Placement placement = placement();
    if (drained != placement.isDrained()) {
      drained = placement.isDrained();
      note(drained ? Reason.DRAINED : Reason.RESTORED, 1, tracker.state().drainReason());
    }
    if (leaseIs(Ownership.DOUBTED) && placement.isAttached(lease.get().id)) {
      lease.get().ownership = Ownership.OWN;
    }
    if (lease.isPresent() && lease.get().use instanceof Lease.ForEntry before) {
      Lease current = lease.get();
      KeyValue entry = tracker.state().entryPair();
      boolean stored = placement.isStored(current.id);
      boolean visible = InstanceState.isOccupied(entry) && current.id == entry.getLease();
      current.use = new Lease.ForEntry(before.confirmed() || stored, visible);
      if (stored) {
        hasRegistered = true;
        current.stored = Optional.of(placement.wantedValue());
      }
      if (visible) {
        cancelTombstone();
        if (!before.visible()) {
          note(Reason.REGISTERED, 1, "");
        }
      }
    }
  }

  private void detectAccess(Reason onFailure) {
    call(
        onFailure,
        store.detectAccess(),
        detected -> {
          accessInDoubt = false;
          if (service && access == Access.ALL_KEYS && detected != access) {
            note(Reason.LIMITED_ACCESS, 1, "");
          }
          setAccess(detected);
        });
  }

  private void setAccess(Access widest) {
    Access usable = widest == Access.ALL_KEYS && !service ? Access.ONE_KEY : widest;
    if (usable != access) {
      access = usable;
      tracker.unwatch();
      tracker.assume(new InstanceState(keys, 0, List.of()));
      lease.ifPresent(it -> it.stored = Optional.empty());
      lease
          .filter(Lease::isConfirmed)
          .ifPresent(it -> it.use = new Lease.ForEntry(false, it.isVisible()));
      drained = false;
    }
  }

  /** The id of a lease tells administrators whether its registrant obeys overrides. */
  private boolean fitsAccess(Lease current) {
    return LeaseIds.isMarked(keys.entry(), current.id) == (access == Access.ALL_KEYS);
  }

  private <T> void call(Reason onFailure, CompletableFuture<T> response, Consumer<T> onSuccess) {
    Optional<Lease> leaseOfCall = lease;
    calling = true;
    response.whenCompleteAsync(
        (result, failure) -> {
          calling = false;
          if (failure == null) {
            onSuccess.accept(result);
          } else if (!EtcdError.LEASE_NOT_FOUND.is(Status.fromThrowable(failure))) {
            failed(onFailure, Status.fromThrowable(failure));
          } else if (lease.equals(leaseOfCall)) {
            retries.leaseNotFound();
            leaseLost();
          }
          advance();
        },
        context);
  }

  private void failed(Reason reason, Status status) {
    int failures = retries.failed();
    boolean ofRead = reason == Reason.READ_FAILED;
    callTrouble = Optional.of(new Trouble(describe(status), ofRead));
    if (status.getCode() == Status.Code.PERMISSION_DENIED) {
      accessInDoubt = true;
      lease.filter(it -> !ofRead).ifPresent(this::doubt);
    }
    // Only the tombstone adds data to a full store. The entry itself is already gone by then.
    tombstoneRefused =
        reason == Reason.REMOVAL_FAILED
            && lease.filter(it -> it.use instanceof Lease.ForTombstone).isPresent()
            && EtcdError.NO_SPACE.is(status);
    tracker.requestRead();
    note(reason, failures, Calls.reason(status));
    if (expiredBy.isPresent() && schedule.isDue(expiredBy.getAsLong())) {
      expiredBy = OptionalLong.empty();
      note(Reason.LEFT_TO_EXPIRE, 1, "");
    }
  }

  private static String describe(Status status) {
    return status.getCode() + " " + Calls.reason(status);
  }

  private void note(Reason reason, int times, String detail) {
    listener.noted(reason, lease.map(it -> it.id).orElse(0L), times, detail);
  }
}
