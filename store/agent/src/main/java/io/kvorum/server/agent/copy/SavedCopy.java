package io.kvorum.server.agent.copy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.agent.saved.PairSink;
import io.kvorum.server.agent.saved.Position;
import io.kvorum.server.agent.saved.SavedState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Saves the current pairs of the copy, without their history, and turns them into a base again. It
 * runs on the follower's thread.
 */
final class SavedCopy {
  /** The content of the file. */
  record Loaded(Base base, Position position) {}

  private final SavedState state;
  private final LocalCopy.Settings settings;
  private final CopyStore store;

  SavedCopy(SavedState state, LocalCopy.Settings settings, CopyStore store) {
    this.state = state;
    this.settings = settings;
    this.store = store;
  }

  /** Returns the saved pairs, if there are any and they fit into the limits of the copy. */
  Optional<Loaded> load() {
    Pairs pairs = new Pairs();
    return state
        .load(settings.messageBytesMax(), pairs)
        .map(position -> {
          ResponseHeader header =
              ResponseHeader.newBuilder()
                  .setClusterId(position.clusterId())
                  .setRaftTerm(position.term())
                  .setRevision(position.revision())
                  .build();
          return new Loaded(Base.of(header, new ArrayList<>(pairs.byKey.values())), position);
        });
  }

  private final class Pairs implements PairSink {
    private final TreeMap<ByteString, Change> byKey =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    private long bytes;
    private long heapBytes;

    @Override
    public void accept(ByteString key, ByteString value) throws IOException {
      Change before = byKey.remove(key);
      if (before != null) {
        count(before, -1);
      }
      if (!value.isEmpty()) {
        Change pair = Changes.put(KeyValue.parseFrom(value), 0);
        byKey.put(UnsafeByteOperations.unsafeWrap(pair.key()), pair);
        count(pair, 1);
      }
      if (bytes > settings.maxBytes() || heapBytes > settings.heapBytes()) {
        throw new IOException("it is larger than --mirror-max-bytes or the heap allows");
      }
    }

    private void count(Change pair, int sign) {
      bytes += (long) sign * pair.encoded().length;
      heapBytes += sign * HeapCost.read(pair);
    }
  }

  void changed(List<Change> changes) {
    for (Change change : changes) {
      state.changed(
          UnsafeByteOperations.unsafeWrap(change.key()),
          change.delete() ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(change.encoded()));
    }
  }

  void replaced() {
    state.replaced();
  }

  void discard() {
    state.discard();
  }

  void save(Position position) {
    state.save(position, this::snapshot);
  }

  /** Ends the saving. With a position, it first saves for the last time. */
  void close(Optional<Position> position) {
    position.ifPresentOrElse(last -> state.saveAndClose(last, this::snapshot), state::close);
  }

  private SavedState.Snapshot snapshot() {
    ReadView view = store.view();
    return new SavedState.Snapshot() {
      @Override
      public void writeTo(PairSink sink) throws IOException {
        for (Iterator<Record> all = view.scan(new byte[1], new byte[1], 0); all.hasNext(); ) {
          Record pair = all.next();
          sink.accept(
              UnsafeByteOperations.unsafeWrap(pair.key()),
              UnsafeByteOperations.unsafeWrap(pair.toByteArray()));
        }
      }

      @Override
      public void close() {
        view.close();
      }
    };
  }
}
