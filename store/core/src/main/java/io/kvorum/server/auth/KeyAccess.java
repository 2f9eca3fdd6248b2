package io.kvorum.server.auth;

import com.google.protobuf.ByteString;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.apply.LeaseKeys;
import java.util.List;
import java.util.function.Predicate;

/** Whether one caller may read or write keys, at one view. Each method answers null, or the refusal. */
final class KeyAccess {
  private final AuthView view;
  private final Caller caller;

  KeyAccess(AuthView view, Caller caller) {
    this.view = view;
    this.caller = caller;
  }

  private enum Need {
    READ,
    WRITE
  }

  private EtcdError check(Need need, ByteString key, ByteString rangeEnd) {
    EtcdError refusal = view.user(caller);
    if (refusal != null || !view.enabled()) {
      return refusal;
    }
    Permissions permissions = view.permissions(caller.name());
    if (permissions.root()) {
      return null;
    }
    KeyRanges allowed = need == Need.READ ? permissions.read() : permissions.write();
    boolean covered =
        rangeEnd.isEmpty()
            ? allowed.contains(key.toByteArray())
            : allowed.covers(KeyRanges.Range.of(key.toByteArray(), rangeEnd.toByteArray()));
    return covered ? null : EtcdError.PERMISSION_DENIED;
  }

  EtcdError read(ByteString key, ByteString rangeEnd) {
    return check(Need.READ, key, rangeEnd);
  }

  EtcdError readAll(List<byte[]> keys) {
    return check(Need.READ, allowed -> keys.stream().allMatch(allowed::contains));
  }

  EtcdError readLease(long lease, LeaseKeys keys) {
    return check(Need.READ, allowed -> allowed.containsAll(from -> keys.keyAtOrAfter(lease, from)));
  }

  EtcdError writeLease(long lease, LeaseKeys keys) {
    return check(Need.WRITE, allowed -> allowed.containsAll(from -> keys.keyAtOrAfter(lease, from)));
  }

  /** @param covered not asked while auth is off, nor for the root role */
  private EtcdError check(Need need, Predicate<KeyRanges> covered) {
    EtcdError refusal = view.user(caller);
    if (refusal != null || !view.enabled()) {
      return refusal;
    }
    Permissions permissions = view.permissions(caller.name());
    if (permissions.root()) {
      return null;
    }
    return covered.test(need == Need.READ ? permissions.read() : permissions.write()) ? null : EtcdError.PERMISSION_DENIED;
  }

  /** A put that joins a lease needs every key of the lease: when it ends they go together. */
  EtcdError put(PutRequest put, LeaseKeys keysOfLease) {
    EtcdError refusal = check(Need.WRITE, put.getKey(), ByteString.EMPTY);
    if (refusal == null && put.getPrevKv()) {
      refusal = check(Need.READ, put.getKey(), ByteString.EMPTY);
    }
    return refusal == null && put.getLease() != 0 ? writeLease(put.getLease(), keysOfLease) : refusal;
  }

  EtcdError delete(DeleteRangeRequest delete) {
    EtcdError refusal = check(Need.WRITE, delete.getKey(), delete.getRangeEnd());
    return refusal == null && delete.getPrevKv() ? check(Need.READ, delete.getKey(), delete.getRangeEnd()) : refusal;
  }

  /** All compares and both branches, at every depth, taken or not. */
  EtcdError txn(TxnRequest txn, LeaseKeys keysOfLease) {
    for (Compare compare : txn.getCompareList()) {
      EtcdError refusal = read(compare.getKey(), compare.getRangeEnd());
      if (refusal != null) {
        return refusal;
      }
    }
    EtcdError refusal = ops(txn.getSuccessList(), keysOfLease);
    return refusal == null ? ops(txn.getFailureList(), keysOfLease) : refusal;
  }

  private EtcdError ops(List<RequestOp> ops, LeaseKeys keysOfLease) {
    for (RequestOp op : ops) {
      EtcdError refusal =
          switch (op.getRequestCase()) {
            case REQUEST_RANGE -> read(op.getRequestRange().getKey(), op.getRequestRange().getRangeEnd());
            case REQUEST_PUT -> put(op.getRequestPut(), keysOfLease);
            case REQUEST_DELETE_RANGE -> delete(op.getRequestDeleteRange());
            case REQUEST_TXN -> txn(op.getRequestTxn(), keysOfLease);
            case REQUEST_NOT_SET -> null;
          };
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }
}
