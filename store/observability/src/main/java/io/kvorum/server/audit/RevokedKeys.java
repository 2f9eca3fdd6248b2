package io.kvorum.server.audit;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.server.apply.ChangeListener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers which keys this member's revocations deleted, because their responses do not say. The
 * responses are delivered right after their batch is published, so only one batch is kept.
 */
final class RevokedKeys implements ChangeListener {
  static final int KEYS_MAX = 1_000;

  private final Map<Long, Deleted> byLease = new HashMap<>();
  private boolean batchEnded;

  record Deleted(long count, List<ByteString> firstKeys) {}

  @Override
  public synchronized void revoked(long lease, List<byte[]> keys) {
    if (batchEnded) {
      byLease.clear();
      batchEnded = false;
    }
    // The extra byte lets Fields see that a key is too long.
    List<ByteString> first =
        keys.stream()
            .limit(KEYS_MAX)
            .map(key -> ByteString.copyFrom(key, 0, Math.min(key.length, Fields.KEY_BYTES_MAX + 1)))
            .toList();
    byLease.put(lease, new Deleted(keys.size(), first));
  }

  synchronized Deleted take(long lease) {
    Deleted deleted = byLease.remove(lease);
    return deleted == null ? new Deleted(0, List.of()) : deleted;
  }

  @Override
  public synchronized void published(long revision, List<Change> changes) {
    batchEnded = true;
  }

  @Override
  public void compacted(long compactRevision) {}

  @Override
  public synchronized void replaced(long revision) {
    batchEnded = true;
  }
}
