package io.kvorum.operator.console;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads the history of one key, newest first. etcd's API has no call for that. Each version has its
 * modification revision, so the previous version is read at the revision before. A key may have
 * been deleted before it was created, and only a watch reveals deletions.
 */
final class KeyHistory {
  private final Reads reads;
  private final int limit;
  private final List<Responses.Change> items = new ArrayList<>();
  private boolean compacted;

  /** The store requests for one key. */
  interface Reads {
    /**
     * Reads the key at a revision, or at the latest one for 0.
     *
     * @throws StatusRuntimeException if the read fails or the revision is compacted
     */
    RangeResponse at(long revision);

    /** Returns the deletions up to a revision. */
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
    boolean more = false;
    if (items.size() < limit && revision > 0 && !compacted) {
      KeyDeletions deletions = reads.deletions(newest.getHeader().getRevision());
      Long deleted = deletions.revisions().floor(revision);
      while (deleted != null && items.size() < limit && !compacted) {
        items.add(KeyValues.delete(deleted));
        revision = items.size() < limit ? generation(before(deleted), deleted - 1) : deleted - 1;
        deleted = deletions.revisions().floor(revision);
      }
      more = deletions.more() && !compacted;
      compacted |= deleted == null && deletions.compacted();
    }
    return new Responses.History(items, more || items.size() == limit, compacted);
  }

  /**
   * Adds the versions from the given one back to the key's creation.
   *
   * @return the newest revision that has not been examined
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
