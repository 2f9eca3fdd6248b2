package io.kvorum.server.propose;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.PutCost;
import io.kvorum.server.base.Completion;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

/**
 * Rejects requests that would not fit on the disks of a quorum when they are applied, before they
 * are proposed. Thread-safe.
 *
 * <ul>
 *   <li>Free space does not reflect the writes in flight, so their total size is limited on a
 *       volume with little headroom.
 *   <li>The reserve has space for the tombstones of all keys. If something else has used that
 *       space, a delete or a lease revocation is measured first.
 * </ul>
 */
final class DiskAdmission {
  /** A write lands in the WAL and in a segment, and each of three members admits its own. */
  private static final int DISK_BYTES_PER_REQUEST_BYTE = 6;

  /** Above this headroom, the bound of the proposal queue is the stricter one. */
  private static final long AMPLE_HEADROOM_BYTES = 2L << 30;

  /** Such a delete fits into the files that are allocated already. */
  private static final long SMALL_DELETE_BYTES = 4 << 10;

  /** The size of the smallest WAL file or segment file. */
  static final long FILE_BYTES_MIN = 256 << 10;

  private final MvccStore store;
  private final LongUnaryOperator keysOfLease;
  private final AtomicLong putBytes = new AtomicLong();
  private final AtomicLong tombstoneBytes = new AtomicLong();

  DiskAdmission(MvccStore store, LongUnaryOperator keysOfLease) {
    this.store = store;
    this.keysOfLease = keysOfLease;
  }

  /** Returns the completion to propose the request with, or null after failing it. */
  <T> Completion<T> admit(LogRequest.Builder request, DiskSpace space, Completion<T> completion) {
    if (space.headroomBytes() >= AMPLE_HEADROOM_BYTES) {
      return completion;
    }
    Completion<T> admitted = admitDeletes(request, space, completion);
    return admitted == null ? null : admitPuts(PutCost.of(request), space, admitted);
  }

  private <T> Completion<T> admitPuts(long bytes, DiskSpace space, Completion<T> completion) {
    if (bytes == 0) {
      return completion;
    }
    long bytesMax = (space.headroomBytes() + space.workBytes() / 2) / DISK_BYTES_PER_REQUEST_BYTE;
    Completion<T> counted = completion.after(() -> putBytes.addAndGet(-bytes));
    long inFlight = putBytes.addAndGet(bytes);
    if (inFlight > bytes && inFlight > bytesMax) {
      counted.failed(EtcdError.TOO_MANY_REQUESTS.exception());
      return null;
    }
    return counted;
  }

  private <T> Completion<T> admitDeletes(
      LogRequest.Builder request, DiskSpace space, Completion<T> completion) {
    boolean hasFile = store.takesSmallWrites() || availableBytes(space) >= FILE_BYTES_MIN;
    long availableBytes = hasFile ? availableBytes(space) : 0;
    if (space.tombstoneBytes() <= availableBytes) {
      return completion;
    }
    long bytes;
    try {
      bytes = space.keys().tombstoneBytes(deletedKeys(request));
    } catch (StoreClosedException e) {
      completion.failed(EtcdError.SERVER_STOPPED.exception());
      return null;
    }
    if (bytes == 0) {
      return completion;
    }
    Completion<T> counted = completion.after(() -> tombstoneBytes.addAndGet(-bytes));
    long bytesMax =
        store.takesSmallWrites() ? Math.max(availableBytes, SMALL_DELETE_BYTES) : availableBytes;
    if (tombstoneBytes.addAndGet(bytes) > bytesMax) {
      counted.failed(tooLarge(space, bytesMax));
      return null;
    }
    return counted;
  }

  /** Returns how much entries may take at most. The rest is for the next checkpoint. */
  static long availableBytes(DiskSpace space) {
    return space.freeBytes() - Math.min(space.workBytes() / 4, space.freeBytes() / 2);
  }

  private static StatusRuntimeException tooLarge(DiskSpace space, long availableBytes) {
    long keys = space.keys().tombstonesIn(availableBytes);
    String advice =
        keys == 0
            ? "free some space on the volume or enlarge it"
            : "delete at most %d keys at a time and compact after each part, or enlarge the volume"
                .formatted(keys);
    return Status.RESOURCE_EXHAUSTED
        .withDescription(
            "kvorum: nothing was deleted, because the disk has only %d free bytes and each deleted"
                    .formatted(space.freeBytes())
                + " key takes space until it is compacted: "
                + advice)
        .asRuntimeException();
  }

  long deletedKeys(LogRequest.Builder request) {
    if (request.hasLeaseRevoke()) {
      return keysOfLease.applyAsLong(request.getLeaseRevoke().getID());
    }
    if (request.hasLeaseExpiries()) {
      return request.getLeaseExpiries().getIdsList().stream()
          .mapToLong(keysOfLease::applyAsLong)
          .sum();
    }
    if (request.hasDeleteRange()) {
      return deletedKeys(request.getDeleteRange());
    }
    return request.hasTxn() ? deletedKeys(request.getTxn()) : 0;
  }

  private long deletedKeys(TxnRequest txn) {
    return Math.max(deletedKeys(txn.getSuccessList()), deletedKeys(txn.getFailureList()));
  }

  private long deletedKeys(List<RequestOp> ops) {
    long keys = 0;
    for (RequestOp op : ops) {
      keys += op.hasRequestDeleteRange() ? deletedKeys(op.getRequestDeleteRange()) : 0;
      keys += op.hasRequestTxn() ? deletedKeys(op.getRequestTxn()) : 0;
    }
    return keys;
  }

  private long deletedKeys(DeleteRangeRequest delete) {
    byte[] key = delete.getKey().toByteArray();
    try (ReadView view = store.view()) {
      return view.range(new RangeQuery(key, delete.getRangeEnd().toByteArray(), 0, 0, true))
          .count();
    }
  }
}
