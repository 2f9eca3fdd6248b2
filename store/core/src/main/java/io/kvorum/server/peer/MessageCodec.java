package io.kvorum.server.peer;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.protocol.internal.LogEntry;
import io.kvorum.protocol.internal.RaftMessage;
import io.kvorum.protocol.internal.SnapshotDescriptor;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.SnapshotMeta;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeSet;

/** Consensus messages as protobuf and back. The bytes of entries are not copied in either direction: neither side writes to them. */
final class MessageCodec {
  private static final Message.Type[] TYPES = Message.Type.values();
  private static final EntryType[] ENTRY_TYPES = EntryType.values();

  /** What a message without entries counts for in bounds, bytes. */
  private static final int MESSAGE_BYTES = 64;

  private MessageCodec() {}

  /** Bytes that a message counts for in queues and batches; close to its encoded size. */
  static long sizeBytes(Message message) {
    long bytes = MESSAGE_BYTES;
    for (Entry entry : message.entries()) {
      bytes += entry.sizeBytes();
    }
    return bytes;
  }

  static RaftMessage encode(Message message) {
    RaftMessage.Builder out =
        RaftMessage.newBuilder()
            .setType(message.type().ordinal())
            .setFrom(message.from())
            .setTo(message.to())
            .setTerm(message.term())
            .setLogTerm(message.logTerm())
            .setIndex(message.index())
            .setCommit(message.commit())
            .setReject(message.wireFlag())
            .setRejectHint(message.wireHint())
            .setContext(message.wireContext());
    for (Entry entry : message.entries()) {
      out.addEntries(
          LogEntry.newBuilder()
              .setTerm(entry.term())
              .setIndex(entry.index())
              .setType(entry.type().ordinal())
              .setTimeMillis(entry.timeMillis())
              .setData(UnsafeByteOperations.unsafeWrap(entry.data())));
    }
    if (message.snapshot() != null) {
      out.setSnapshot(encode(message.snapshot()));
    }
    return out.build();
  }

  private static SnapshotDescriptor encode(SnapshotMeta meta) {
    return SnapshotDescriptor.newBuilder()
        .setIndex(meta.index())
        .setTerm(meta.term())
        .addAllVoters(meta.membership().voters())
        .addAllLearners(meta.membership().learners())
        .build();
  }

  /**
   * Reads what {@link #encode} wrote.
   *
   * @throws IllegalArgumentException if a type is unknown: the sender is newer than the agreed feature level
   */
  static Message decode(RaftMessage in) {
    if (in.getType() < 0 || in.getType() >= TYPES.length) {
      throw new IllegalArgumentException("unknown message type " + in.getType());
    }
    Entry[] entries = new Entry[in.getEntriesCount()];
    for (int i = 0; i < entries.length; i++) {
      LogEntry entry = in.getEntries(i);
      if (entry.getType() < 0 || entry.getType() >= ENTRY_TYPES.length) {
        throw new IllegalArgumentException("unknown entry type " + entry.getType());
      }
      entries[i] = new Entry(entry.getTerm(), entry.getIndex(), ENTRY_TYPES[entry.getType()], entry.getTimeMillis(), bytes(entry.getData()));
    }
    return new Message(
        TYPES[in.getType()],
        in.getFrom(),
        in.getTo(),
        in.getTerm(),
        in.getLogTerm(),
        in.getIndex(),
        in.getCommit(),
        in.getReject(),
        in.getRejectHint(),
        in.getContext(),
        List.of(entries),
        in.hasSnapshot() ? decode(in.getSnapshot()) : null);
  }

  private static SnapshotMeta decode(SnapshotDescriptor in) {
    Membership membership = new Membership(new TreeSet<>(in.getVotersList()), new TreeSet<>(in.getLearnersList()));
    return new SnapshotMeta(in.getIndex(), in.getTerm(), membership);
  }

  private static byte[] bytes(ByteString string) {
    Taker taker = new Taker();
    try {
      UnsafeByteOperations.unsafeWriteTo(string, taker);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return taker.bytes != null && taker.bytes.length == string.size() ? taker.bytes : string.toByteArray();
  }

  /** Takes the array out of a string that consists of exactly one, as parsed strings do. It ignores any other part. */
  private static final class Taker extends ByteOutput {
    private byte[] bytes;

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
      bytes = length == value.length ? value : null;
    }

    @Override
    public void writeLazy(ByteBuffer value) {}

    @Override
    public void write(byte[] value, int offset, int length) {}

    @Override
    public void write(byte value) {}

    @Override
    public void write(ByteBuffer value) {}
  }
}
