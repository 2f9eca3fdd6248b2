package io.kvorum.server.offline;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.segment.SegmentedRevisionLog;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.base.Digests;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;

/**
 * Computes {@code Genesis.initialState}, by which members that were restored differently refuse
 * each other.
 */
final class InitialState {
  private InitialState() {}

  /**
   * Returns a digest of the keys, revisions, leases, users, quotas and alarms of a finished store.
   *
   * @param contentHash the HashKV of its keys
   */
  static long digest(Path store, int contentHash) throws IOException {
    try (RevisionLog log = SegmentedRevisionLog.open(store, MvccOptions.DEFAULT)) {
      RevisionLog.Manifest manifest = log.manifest();
      // The cluster id covers the members. A restore by an older release drops the used settings.
      MachineState state =
          MachineState.parseFrom(manifest.machineState()).toBuilder()
              .clearMembers()
              .clearFounders()
              .clearUsedForceSettings()
              .build();
      MessageDigest digest = Digests.sha256();
      digest.update(
          (contentHash + " " + manifest.revision() + " " + manifest.compactRevision() + " ")
              .getBytes(UTF_8));
      // The highest bit keeps the result apart from the reserved values.
      return ByteBuffer.wrap(digest.digest(state.toByteArray())).getLong() | Long.MIN_VALUE;
    }
  }
}
