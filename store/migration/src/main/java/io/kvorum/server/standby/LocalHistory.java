package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionException;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The keys of this member. Hashes are computed on the calling thread. */
record LocalHistory(MvccStore store) implements KeyHistory {
  private static final int PAGE_BYTES = 1 << 20;

  @Override
  public HashKVResponse hash(long revision) {
    return response(read(view -> view.hash(revision)));
  }

  @Override
  public Optional<HashKVResponse> hashAsIfCompacted(long revision, long floor) {
    return Optional.of(response(read(view -> view.hash(revision, floor))));
  }

  private static HashKVResponse response(ReadView.HashResult result) {
    return HashKVResponse.newBuilder()
        .setHash(result.hash())
        .setCompactRevision(result.compactRevision())
        .build();
  }

  @Override
  public List<KeyValue> page(ByteString from, long revision) {
    return read(view -> {
      List<KeyValue> page = new ArrayList<>();
      Iterator<Record> records = view.scan(from.toByteArray(), new byte[1], revision);
      for (long bytes = 0;
          bytes < PAGE_BYTES && records.hasNext();
          bytes += page.getLast().getSerializedSize()) {
        page.add(pair(records.next()));
      }
      return page;
    });
  }

  long keyCount() {
    return read(view -> view.range(new RangeQuery(new byte[1], new byte[1], 0, 0, true)).count());
  }

  /**
   * Returns the leases whose keys the revisions above {@code after} have deleted, or nothing if
   * they made any other change.
   */
  Optional<Set<Long>> leasesEmptied(long after, long upTo) {
    return read(view -> {
      Set<Long> leases = new HashSet<>();
      view.changes(
          after + 1,
          0,
          record -> {
            if (record.main() > upTo) {
              return false;
            }
            Record deleted =
                record.tombstone() ? view.getAt(record.key(), record.main() - 1) : null;
            leases.add(deleted == null ? 0 : deleted.lease());
            return !leases.contains(0L);
          });
      return leases.contains(0L) ? Optional.empty() : Optional.of(leases);
    });
  }

  static KeyValue pair(Record record) {
    try {
      return KeyValue.parseFrom(record.toByteArray());
    } catch (InvalidProtocolBufferException damaged) {
      throw new IllegalStateException(
          "the record of revision " + record.main() + " cannot be read", damaged);
    }
  }

  private <T> T read(Function<ReadView, T> read) {
    try (ReadView view = store.view()) {
      return read.apply(view);
    } catch (RevisionException.Compacted compacted) {
      throw EtcdError.COMPACTED.exception();
    } catch (RevisionException.Future future) {
      throw EtcdError.FUTURE_REVISION.exception();
    }
  }
}
