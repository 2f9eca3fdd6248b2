package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The calls of one registrant. Each future completes within a bounded time, on any thread. A call
 * that fails with a {@code StatusRuntimeException} may still take effect.
 */
interface EntryStore extends AutoCloseable {
  /** The result of {@link #commit}, with the keys as they are afterwards. */
  record Commit(boolean applied, InstanceState state) {}

  /** Is called in the registrant's synchronization context, and never after the watch's end. */
  interface WatchListener {
    /** Every later change will be reported. */
    void started();

    void changed(long revision);

    void ended();
  }

  /** Reads the keys linearizably. */
  CompletableFuture<InstanceState> read(Access access);

  /** Makes the changes atomically, unless the keys differ from the expected state. */
  CompletableFuture<Commit> commit(Access access, InstanceState expected, List<RequestOp> changes);

  /** Grants a lease, and returns its TTL in seconds. It fails if the lease exists. */
  CompletableFuture<Long> grant(long lease);

  /** Does the same as {@link #grant}, and puts the entry without a condition. */
  CompletableFuture<Long> create(long lease, ByteString value);

  /** Puts the entry without a condition. */
  CompletableFuture<Void> put(long lease, ByteString value);

  /** Renews the instance's lease, and returns its TTL in seconds, or 0 if it does not exist. */
  CompletableFuture<Long> renew(long lease);

  /** Does the same as {@link #renew} for the lease of an override. */
  CompletableFuture<Long> renewOverride(long lease);

  /** Revokes a lease. It returns false if that does not exist, or holds another user's key. */
  CompletableFuture<Boolean> revoke(long lease);

  /** Fails if the store would refuse to write the entry. It changes nothing. */
  CompletableFuture<Void> checkWrite();

  /** Returns the widest access that the user has, or fails if it may not write the entry. */
  CompletableFuture<Access> detectAccess();

  /** Starts a watch, and returns what cancels it. */
  Runnable watch(Access access, WatchListener listener);

  /** Ends the streams. */
  @Override
  void close();
}
