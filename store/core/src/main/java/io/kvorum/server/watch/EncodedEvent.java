package io.kvorum.server.watch;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * One change as watchers receive it: the field {@code events} of a WatchResponse, tag and length included, encoded once and shared by all streams. There
 * are two forms, without and with the previous pair, each built when first asked for. Not thread-safe: belongs to the watch thread.
 */
final class EncodedEvent {
  private static final int EVENT_TAG = tag(WatchResponse.EVENTS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
  private static final int TYPE_TAG = tag(Event.TYPE_FIELD_NUMBER, WireFormat.WIRETYPE_VARINT);
  private static final int KV_TAG = tag(Event.KV_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
  private static final int PREV_TAG = tag(Event.PREV_KV_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);

  private final byte[] key;
  private final long main;
  private final boolean delete;
  private final boolean creation;
  private final byte[] kv;
  private byte[] plain;
  private byte[] withPrevious;

  private EncodedEvent(byte[] key, long main, boolean delete, boolean creation, byte[] kv) {
    this.key = key;
    this.main = main;
    this.delete = delete;
    this.creation = creation;
    this.kv = kv;
  }

  static EncodedEvent of(Change change) {
    boolean creation = !change.delete() && change.createRevision() == change.main();
    return new EncodedEvent(change.key(), change.main(), change.delete(), creation, change.encoded());
  }

  /** Copies the record: it outlives the view. */
  static EncodedEvent of(Record record, byte[] key) {
    boolean delete = record.tombstone();
    return new EncodedEvent(key, record.main(), delete, !delete && record.createRevision() == record.main(), record.toByteArray());
  }

  byte[] plain() {
    if (plain == null) {
      plain = encode(null);
    }
    return plain;
  }

  /** The form with the pair at the revision before, if the event is no creation and that revision can still be read. */
  byte[] withPrevious(ReadView view) {
    if (withPrevious == null) {
      setPrevious(creation ? null : previous(view, key, main));
    }
    return withPrevious;
  }

  private void setPrevious(Record previous) {
    withPrevious = previous == null ? plain() : encode(previous.toByteArray());
  }

  /**
   * Prepares {@link #withPrevious} for many events.
   *
   * @return the bytes of the pairs that were copied; empty, with nothing copied, if those before the last event exceed the limit, or if a pair is not in the page cache and this thread may not wait
   */
  static OptionalLong copyPrevious(List<EncodedEvent> events, Supplier<ReadView> view, long bytesMax, boolean mayWait) {
    List<EncodedEvent> waiting = new ArrayList<>();
    List<Record> pairs = new ArrayList<>();
    long bytes = 0;
    for (EncodedEvent event : events) {
      if (event.creation || event.withPrevious != null) {
        continue;
      }
      if (bytes > bytesMax) {
        return OptionalLong.empty();
      }
      Record pair = previous(view.get(), event.key, event.main);
      if (pair == null) {
        event.setPrevious(null);
      } else if (!mayWait && !pair.isInMemory(Record.Part.VALUE)) {
        return OptionalLong.empty();
      } else {
        waiting.add(event);
        pairs.add(pair);
        bytes += (long) event.kv.length + pair.length();
      }
    }
    for (int i = 0; i < pairs.size(); i++) {
      waiting.get(i).setPrevious(pairs.get(i));
    }
    return OptionalLong.of(bytes);
  }

  /** The pair that a change replaced; null for a creation, and when the revision before is compacted. */
  static Record previous(ReadView view, Record change) {
    boolean creation = !change.tombstone() && change.createRevision() == change.main();
    return creation ? null : previous(view, change.key(), change.main());
  }

  /** As the other method. A creation opens no view. */
  static Record previous(LazyView view, Change change) {
    return !change.delete() && change.createRevision() == change.main() ? null : previous(view.get(), change.key(), change.main());
  }

  private static Record previous(ReadView view, byte[] key, long main) {
    return main - 1 < view.compactRevision() ? null : view.getAt(key, main - 1);
  }

  /** Bytes of the event of a change, found without copying it. */
  static int length(Record change, Record previous) {
    int body = (change.tombstone() ? 2 : 0) + fieldSize(change.length()) + (previous == null ? 0 : fieldSize(previous.length()));
    return fieldSize(body);
  }

  private byte[] encode(byte[] previous) {
    int body = (delete ? 2 : 0) + fieldSize(kv.length) + (previous == null ? 0 : fieldSize(previous.length));
    byte[] bytes = new byte[1 + CodedOutputStream.computeUInt32SizeNoTag(body) + body];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeUInt32NoTag(EVENT_TAG);
      out.writeUInt32NoTag(body);
      if (delete) {
        out.writeUInt32NoTag(TYPE_TAG);
        out.writeEnumNoTag(Event.EventType.DELETE_VALUE);
      }
      writeField(out, KV_TAG, kv);
      if (previous != null) {
        writeField(out, PREV_TAG, previous);
      }
      out.checkNoSpaceLeft();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes;
  }

  private static void writeField(CodedOutputStream out, int tag, byte[] message) throws IOException {
    out.writeUInt32NoTag(tag);
    out.writeUInt32NoTag(message.length);
    out.writeRawBytes(message);
  }

  private static int fieldSize(int length) {
    return 1 + CodedOutputStream.computeUInt32SizeNoTag(length) + length;
  }

  private static int tag(int field, int wireType) {
    return field << 3 | wireType;
  }
}
