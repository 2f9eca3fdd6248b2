package io.kvorum.operator.console;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The history of one key, newest first. Etcd's API has no call for it: each pair names the revision
 * that it was written at, so the one before is read just below; behind the first write of a key
 * there may be a deletion, and only a watch knows of those.
 */
final class KeyHistory {
  private final Reads reads;
  private final int limit;
  private final List<Responses.Change> items = new ArrayList<>();
  private boolean compacted;

  /** Reads of this key. */
  interface Reads {
    /**
     * The key at a revision, 0 for the newest.
     *
     * @throws StatusRuntimeException also where it was compacted
     */
    RangeResponse at(long revision);

    /** All deletions up to a revision. */
    KeyDeletions deletions(long until);
  }

  private KeyHistory(Reads reads, int limit) {
    this.reads = reads;
    this.limit = limit;
  }

  static Responses.History of(Reads reads, int limit) {
    return new KeyHistory(reads, limit).read();
  }

  private Responses.History read() {
    RangeResponse newest = reads.at(0);
    long revision = generation(KeyReader.first(newest), newest.getHeader().getRevision());
    if (items.size() < limit && revision > 0 && !compacted) {
      KeyDeletions deletions = reads.deletions(newest.getHeader().getRevision());
      Long deleted = deletions.revisions().floor(revision);
      while (deleted != null && items.size() < limit && !compacted) {
        items.add(KeyValues.delete(deleted));
        revision = items.size() < limit ? generation(before(deleted), deleted - 1) : deleted - 1;
        deleted = deletions.revisions().floor(revision);
      }
      compacted |= deleted == null && deletions.compacted();
    }
    return new Responses.History(items, items.size() == limit, compacted);
  }

  /**
   * From a pair back to where its key was made.
   *
   * @return the newest revision that was not looked at
   */
  private long generation(Optional<KeyValue> from, long revision) {
    Optional<KeyValue> pair = from;
    long left = revision;
    while (pair.isPresent() && items.size() < limit) {
      items.add(KeyValues.put(pair.get()));
      left = pair.get().getModRevision() - 1;
      boolean first = pair.get().getVersion() == 1 || items.size() == limit;
      pair = first ? Optional.empty() : before(pair.get().getModRevision());
    }
    return left;
  }

  private Optional<KeyValue> before(long revision) {
    try {
      return KeyReader.first(reads.at(revision - 1));
    } catch (StatusRuntimeException e) {
      if (!EtcdError.COMPACTED.is(e.getStatus())) {
        throw e;
      }
      compacted = true;
      return Optional.empty();
    }
  }
}
