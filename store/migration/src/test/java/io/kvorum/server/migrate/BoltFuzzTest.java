package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdBuckets.ascii;
import static io.kvorum.server.migrate.EtcdBuckets.number;
import static io.kvorum.server.migrate.EtcdBuckets.revision;
import static io.kvorum.server.migrate.EtcdWalWriter.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bbolt.BoltFormatException;
import io.kvorum.bbolt.BoltReader;
import io.kvorum.bbolt.BoltWriter;
import io.kvorum.bbolt.Bucket;
import io.kvorum.bbolt.ByteSource;
import io.kvorum.server.base.Fuzz;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fuzzes the reader of bbolt's pages, and that of the state that etcd keeps in them. */
class BoltFuzzTest {
  /** The smallest pages leave the fewest bytes that mean nothing. */
  private static final int PAGE_BYTES = 1_024;

  private static final int PAGE_HEADER_BYTES = 16;
  private static final int CHECKSUMMED_BYTES = 56;

  /** Fails with an unchecked exception if a reader passes the end of the file. */
  private record Memory(ByteBuffer file) implements ByteSource {
    @Override
    public long size() {
      return file.capacity();
    }

    @Override
    public void read(long offset, ByteBuffer into) {
      into.put(file.slice(Math.toIntExact(offset), into.remaining()));
    }
  }

  @Test
  void aDamagedDatabaseIsReadOrRefused() throws Exception {
    List<byte[]> samples = List.of(database(1, 1), database(40, 3), database(3, 900));
    Fuzz fuzz =
        Fuzz.of(5_000, samples).refusedWith(BoltFormatException.class, RefusedFileException.class);
    assertThat(fuzz.run(BoltFuzzTest::read)).isPositive();
  }

  /** The history is an inline bucket, a tree, or a leaf with overflow pages. */
  private static byte[] database(int revisions, int valueBytes) throws IOException {
    Bucket.Rows history =
        sink -> {
          for (int i = 0; i < revisions; i++) {
            sink.row(revision(2 + i, 0, false), ByteBuffer.allocate(valueBytes));
          }
        };
    Bucket.Rows meta =
        sink -> {
          sink.row(EtcdBuckets.SCHEDULED_COMPACTION, ByteBuffer.wrap(revision(2, 0, false)));
          sink.row(EtcdBuckets.STORAGE_VERSION, ByteBuffer.wrap(ascii("3.7.0")));
        };
    List<Bucket> buckets =
        Stream.of(
                new Bucket(EtcdBuckets.KEY, history),
                new Bucket(EtcdBuckets.META, meta),
                row(EtcdBuckets.AUTH, EtcdBuckets.AUTH_REVISION, number(3)),
                row(EtcdBuckets.AUTH_USERS, ascii("u"), message(1, "u", 3, "r").toByteArray()),
                row(EtcdBuckets.AUTH_ROLES, ascii("r"), message(1, "r").toByteArray()),
                row(EtcdBuckets.LEASE, number(7), message(1, 7, 2, 60).toByteArray()),
                row(EtcdBuckets.MEMBERS, ascii("1"), ascii(EtcdDatabaseWriter.memberJson(1, true))))
            .sorted(Comparator.comparing(Bucket::name))
            .toList();
    BoltWriter writer = new BoltWriter(PAGE_BYTES, buckets);
    BoltWriter.Layout layout = writer.plan();
    ByteBuffer file = ByteBuffer.allocate((int) layout.bytes());
    writer.write(layout, file::put);
    return file.array();
  }

  private static Bucket row(String bucket, byte[] key, byte[] value) {
    return new Bucket(bucket, sink -> sink.row(key, ByteBuffer.wrap(value)));
  }

  private static void read(byte[] input) throws IOException {
    byte[] bytes = Arrays.copyOf(input, Math.max(input.length, 2 * PAGE_BYTES));
    ByteBuffer file = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    // An input with a partial page keeps its checksums, so that wrong ones occur too.
    if (bytes.length % PAGE_BYTES == 0) {
      repairChecksum(file, 0);
      repairChecksum(file, PAGE_BYTES);
    }
    BoltReader reader = BoltReader.open(new Memory(file));
    for (String bucket : reader.buckets()) {
      reader.forEach(
          bucket,
          (_, value) -> {
            if (bucket.equals(EtcdBuckets.MEMBERS)) {
              EtcdMemberJson.parse(UTF_8.decode(value).toString());
            }
          });
    }
    EtcdState.read(BoltReader.open(new Memory(file)));
  }

  /** A meta page ends with the FNV-1a hash of its fields. */
  private static void repairChecksum(ByteBuffer file, int page) {
    int start = page + PAGE_HEADER_BYTES;
    long hash = 0xCBF29CE484222325L;
    for (int i = 0; i < CHECKSUMMED_BYTES; i++) {
      hash = (hash ^ Byte.toUnsignedInt(file.get(start + i))) * 0x100000001B3L;
    }
    file.putLong(start + CHECKSUMMED_BYTES, hash);
  }
}
