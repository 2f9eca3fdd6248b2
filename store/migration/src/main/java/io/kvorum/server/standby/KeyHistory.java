package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The keys of one cluster, as far as a comparison needs them. The methods throw {@link
 * StatusRuntimeException} with etcd's errors.
 */
public interface KeyHistory {
  /** Returns the content hash at a revision. */
  HashKVResponse hash(long revision);

  /** Returns the hash that the cluster would have after a compaction, if it can work that out. */
  default Optional<HashKVResponse> hashAsIfCompacted(long revision, long floor) {
    return Optional.empty();
  }

  /**
   * Returns a bounded number of the keys from {@code from} on, in key order. The list is empty only
   * if there is none.
   */
  List<KeyValue> page(ByteString from, long revision);

  /**
   * Compares two clusters at a revision. Hashes cover the history too, but they are comparable only
   * if both clusters are compacted at the same revision. Otherwise this method compares every key.
   *
   * @throws DivergedException if they differ
   */
  static void compare(KeyHistory source, KeyHistory copy, long revision) throws DivergedException {
    try {
      // Writes pause during a promotion, so both clusters hash at the same time.
      CompletableFuture<HashKVResponse> asked =
          CompletableFuture.supplyAsync(() -> source.hash(revision), Thread::startVirtualThread);
      HashKVResponse ours = copy.hash(revision);
      HashKVResponse theirs = Calls.join(asked);
      if (theirs.getCompactRevision() > Math.max(1, ours.getCompactRevision())) {
        ours = copy.hashAsIfCompacted(revision, theirs.getCompactRevision()).orElse(ours);
      }
      if (Math.max(1, theirs.getCompactRevision()) == Math.max(1, ours.getCompactRevision())) {
        if (theirs.getHash() != ours.getHash()) {
          throw new DivergedException(
              "at revision %d, the source has the hash %s and the copy has %s"
                  .formatted(
                      revision,
                      Integer.toUnsignedString(theirs.getHash()),
                      Integer.toUnsignedString(ours.getHash())));
        }
        return;
      }
    } catch (StatusRuntimeException failed) {
      // Some versions of etcd have no hash at the compacted revision itself.
      if (!EtcdError.COMPACTED.is(failed.getStatus())) {
        throw failed;
      }
    }
    compareKeys(source, copy, revision);
  }

  private static void compareKeys(KeyHistory source, KeyHistory copy, long revision)
      throws DivergedException {
    Deque<KeyValue> theirs = new ArrayDeque<>();
    Deque<KeyValue> ours = new ArrayDeque<>();
    ByteString zero = ByteString.copyFrom(new byte[1]);
    for (ByteString from = zero; ; ) {
      if (theirs.isEmpty()) {
        theirs.addAll(source.page(from, revision));
      }
      if (ours.isEmpty()) {
        ours.addAll(copy.page(from, revision));
      }
      KeyValue next = theirs.poll();
      if (!Objects.equals(next, ours.poll())) {
        throw new DivergedException(
            "at revision " + revision + ", the source and the copy have different keys or values");
      }
      if (next == null) {
        return;
      }
      from = next.getKey().concat(zero);
    }
  }
}
