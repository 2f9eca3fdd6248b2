package io.kvorum.server.migrate;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kvorum.raft.HardState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/** Writes a WAL in etcd's format. */
public final class EtcdWalWriter {
  public static final long MEMBER = 0x8e9e05c52164694dL;
  public static final long CLUSTER = 0xcdf818194e3a8c32L;

  private final List<ByteArrayOutputStream> files = new ArrayList<>();
  private final CRC32C crc = new CRC32C();
  private HardState state = HardState.EMPTY;

  public EtcdWalWriter() {
    nextFile();
    record(EtcdWalFile.SNAPSHOT, message(1, 0L, 2, 0L));
  }

  /** Encodes pairs of a field number and a value, which is a number, a text or bytes. */
  public static ByteString message(Object... fields) {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (int i = 0; i < fields.length; i += 2) {
        int field = (Integer) fields[i];
        switch (fields[i + 1]) {
          case Number number -> out.writeUInt64(field, number.longValue());
          case String text -> out.writeString(field, text);
          default -> out.writeBytes(field, (ByteString) fields[i + 1]);
        }
      }
      out.flush();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteString();
  }

  public EtcdWalWriter nextFile() {
    files.add(new ByteArrayOutputStream());
    frame(message(1, EtcdWalFile.CHECKSUM, 2, crc.getValue()));
    record(EtcdWalFile.METADATA, message(1, MEMBER, 2, CLUSTER));
    return state.equals(HardState.EMPTY) ? this : state(state);
  }

  public EtcdWalWriter entry(long term, long index, ByteString data) {
    return record(EtcdWalFile.ENTRY, message(1, 0, 2, term, 3, index, 4, data));
  }

  public EtcdWalWriter confChange(long term, long index, int type, long member, String json) {
    ByteString change = message(1, 77, 2, type, 3, member, 4, json);
    return record(EtcdWalFile.ENTRY, message(1, 1, 2, term, 3, index, 4, change));
  }

  public EtcdWalWriter state(HardState next) {
    state = next;
    return record(
        EtcdWalFile.HARD_STATE, message(1, next.term(), 2, next.vote(), 3, next.commit()));
  }

  public EtcdWalWriter snapshot(long term, long index, long... voters) {
    ByteString members = ByteString.EMPTY;
    for (long voter : voters) {
      members = members.concat(message(1, voter));
    }
    return record(EtcdWalFile.SNAPSHOT, message(1, index, 2, term, 3, members));
  }

  EtcdWalWriter record(int type, ByteString data) {
    crc.update(data.toByteArray());
    frame(message(1, type, 2, crc.getValue(), 3, data));
    return this;
  }

  private void frame(ByteString record) {
    long padding = (8L - record.size() % 8) % 8;
    long word = record.size() | (padding == 0 ? 0 : (0x80 | padding) << 56);
    ByteBuffer frame = ByteBuffer.allocate(8 + record.size() + (int) padding);
    frame.order(ByteOrder.LITTLE_ENDIAN).putLong(word).put(record.toByteArray());
    files.getLast().writeBytes(frame.array());
  }

  int fileCount() {
    return files.size();
  }

  /** The number of bytes in the last file. */
  int position() {
    return files.getLast().size();
  }

  /** Writes all files. The last one has preallocated space. */
  public List<Path> writeTo(Path directory) throws IOException {
    Files.createDirectories(directory);
    List<Path> paths = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      byte[] bytes = files.get(i).toByteArray();
      int size = bytes.length + (i == files.size() - 1 ? 2_048 : 0);
      Path path = directory.resolve("%016x-%016x.wal".formatted(i, 0));
      paths.add(Files.write(path, Arrays.copyOf(bytes, size)));
    }
    return paths;
  }
}
