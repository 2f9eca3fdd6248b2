package io.kvorum.server.recipe;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.recipe.KnownWaiters.Waiter;
import java.util.Optional;

/** The line of those who want what a name stands for: the keys under {@code name/}, one for each lease, in the order of their creation. The first is the owner. */
final class WaitingLine {
  /** Each read visits the whole line, so it returns enough keys for many turns. */
  static final int KEYS_PER_READ = 256;

  private final LocalStore store;
  private final ByteString prefix;

  WaitingLine(LocalStore store, ByteString name) {
    this.store = store;
    this.prefix = name.concat(ByteString.copyFromUtf8("/"));
  }

  /**
   * A place in the line.
   *
   * @param key stands for it
   * @param revision of the key's creation
   * @param taken made by this call, not found
   * @param answer of the transaction. It has no values, because every waiting call keeps it.
   */
  record Place(ByteString key, long revision, boolean taken, TxnResponse answer) {
    /** Whether the one who stands here owned the name at once. A new key is the last one, so a count tells that without a read of the line. */
    boolean isFirst() {
      RangeResponse line = answer.getResponses(1).getResponseRange();
      return taken ? line.getCount() == 1 : line.getKvs(0).getCreateRevision() == revision;
    }
  }

  /** Takes the place of a lease, or finds it. Not cut short by the end of the call, so that the outcome is known. */
  Place enter(long lease, ByteString value) {
    ByteString key = prefix.concat(ByteString.copyFromUtf8(hex(lease)));
    RequestOp count = RequestOp.newBuilder().setRequestRange(all().setCountOnly(true)).build();
    TxnRequest request =
        TxnRequest.newBuilder()
            .addCompare(LocalStore.created(key, 0))
            .addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease)))
            .addSuccess(count)
            .addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key).setKeysOnly(true)))
            .addFailure(RequestOp.newBuilder().setRequestRange(oldest().toBuilder().setKeysOnly(true)))
            .build();
    TxnResponse answer = Untouched.call(() -> store.txn(request));
    if (answer.getSucceeded()) {
      return new Place(key, answer.getHeader().getRevision(), true, answer);
    }
    KeyValue present = answer.getResponses(0).getResponseRange().getKvs(0);
    return new Place(key, present.getCreateRevision(), false, answer);
  }

  /** Whether the place's key has this lease and this value. */
  boolean has(Place place, long lease, ByteString value) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    request.addCompareBuilder().setKey(place.key()).setTarget(Compare.CompareTarget.LEASE).setLease(lease);
    request.addCompareBuilder().setKey(place.key()).setTarget(Compare.CompareTarget.VALUE).setValue(value);
    return store.txn(request.build()).getSucceeded();
  }

  /**
   * Waits until the place is the first one, and returns the header of a read that saw it as the owner.
   *
   * @return empty if the key has been deleted since, or belongs to another lease. A key that was created again is another place, further back.
   */
  Optional<ResponseHeader> awaitOwnership(Place place, long lease) {
    awaitTurn(place);
    TxnRequest.Builder request = TxnRequest.newBuilder().addCompare(LocalStore.created(place.key(), place.revision()));
    request.addCompareBuilder().setKey(place.key()).setTarget(Compare.CompareTarget.LEASE).setLease(lease);
    TxnResponse own = store.txn(request.build());
    return own.getSucceeded() ? Optional.of(own.getHeader()) : Optional.empty();
  }

  /** Waits until no key from before the place exists. Only a waiter that knows of none reads the line, and it does so for those behind it too. */
  private void awaitTurn(Place place) {
    KnownWaiters known = store.waitersOf(prefix);
    known.add(new Waiter(place.revision(), place.key()));
    while (!known.hasNoneBefore(place.revision())) {
      Optional<Waiter> ahead = known.before(place.revision());
      if (ahead.isEmpty()) {
        known.addOldest(store.range(oldest().toBuilder().setLimit(KEYS_PER_READ).setKeysOnly(true).build()));
      } else if (awaitDeletion(ahead.get())) {
        known.removeDeleted(ahead.get());
      }
    }
  }

  /** Returns false if a compaction has ended the watch first. */
  private boolean awaitDeletion(Waiter waiter) {
    RangeResponse present = store.range(RangeRequest.newBuilder().setKey(waiter.key()).setKeysOnly(true).build());
    if (present.getKvsList().stream().noneMatch(kv -> kv.getCreateRevision() == waiter.revision())) {
      return true;
    }
    WatchCreateRequest request =
        WatchCreateRequest.newBuilder().setKey(waiter.key()).setStartRevision(present.getHeader().getRevision() + 1).addFilters(WatchCreateRequest.FilterType.NOPUT).build();
    try (LocalStore.Watching watching = store.watch(request)) {
      WatchResponse response = watching.next();
      while (response != null && response.getEventsList().stream().noneMatch(event -> event.getType() == Event.EventType.DELETE)) {
        response = watching.next();
      }
      return response != null;
    }
  }

  /** Gives a place up, unless it is another one by now; whatever became of the call. */
  void leave(Place place) {
    RequestOp delete = RequestOp.newBuilder().setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(place.key())).build();
    Untouched.call(() -> store.guarded(place.key(), place.revision(), delete));
  }

  /** Returns the owner's key, or none. That takes a read of the whole line, unless waiters on this member have read it. */
  RangeResponse owner() {
    KnownWaiters known = store.waitersOf(prefix);
    for (Optional<Waiter> first = known.first(); first.isPresent(); first = known.first()) {
      // The count costs nothing, and makes the store check the caller's permission for the whole line.
      TxnRequest.Builder request = TxnRequest.newBuilder().addCompare(LocalStore.created(first.get().key(), first.get().revision()));
      request.addSuccessBuilder().setRequestRange(RangeRequest.newBuilder().setKey(first.get().key()));
      request.addSuccessBuilder().setRequestRange(all().setCountOnly(true));
      TxnResponse answer = store.txn(request.build());
      if (answer.getSucceeded()) {
        return answer.getResponses(0).getResponseRange().toBuilder().setHeader(answer.getHeader()).build();
      }
      known.removeDeleted(first.get());
    }
    return store.range(oldest());
  }

  /** The owner's key, which is the oldest. */
  private RangeRequest oldest() {
    return all().setSortTarget(RangeRequest.SortTarget.CREATE).setSortOrder(RangeRequest.SortOrder.ASCEND).setLimit(1).build();
  }

  private RangeRequest.Builder all() {
    return RangeRequest.newBuilder().setKey(prefix).setRangeEnd(end());
  }

  ByteString prefix() {
    return prefix;
  }

  /** Behind all keys with the prefix, which ends with a slash. */
  ByteString end() {
    return prefix.substring(0, prefix.size() - 1).concat(ByteString.copyFromUtf8("0"));
  }

  /** As etcd's clients write it: lower case, no padding. */
  private static String hex(long lease) {
    return lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
  }

  /** What must be brought to an end even when the caller has gone away. */
  private static final class Untouched {
    static <T> T call(java.util.function.Supplier<T> action) {
      Context detached = Context.current().fork();
      Context before = detached.attach();
      try {
        return action.get();
      } finally {
        detached.detach(before);
      }
    }
  }
}
