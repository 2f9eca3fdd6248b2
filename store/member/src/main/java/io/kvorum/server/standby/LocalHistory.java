package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionException;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** The keys of this member. Hashes are computed on the calling thread. */
record LocalHistory(MvccStore store) implements KeyHistory {
  private static final int PAGE_BYTES = 1 << 20;

  @Override
  public HashKVResponse hash(long revision) {
    ReadView.HashResult result = read(view -> view.hash(revision));
    return HashKVResponse.newBuilder()
        .setHash(result.hash())
        .setCompactRevision(result.compactRevision())
        .build();
  }

  @Override
  public List<KeyValue> page(ByteString from, long revision) {
    return read(
        view -> {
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

  /** Returns the rows of one revision that are puts. */
  Set<KeyValue> putsOf(long revision) {
    Set<KeyValue> puts = new HashSet<>();
    try (ReadView view = store.view()) {
      view.changes(
          revision,
          0,
          record -> {
            if (record.main() == revision && !record.tombstone()) {
              puts.add(pair(record));
            }
            return record.main() == revision;
          });
    }
    return puts;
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
