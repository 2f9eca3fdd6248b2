package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdWalFile.CHECKSUM;
import static io.kvorum.server.migrate.EtcdWalFile.ENTRY;
import static io.kvorum.server.migrate.EtcdWalFile.HARD_STATE;
import static io.kvorum.server.migrate.EtcdWalFile.SNAPSHOT;
import static io.kvorum.server.migrate.EtcdWalWriter.MEMBER;
import static io.kvorum.server.migrate.EtcdWalWriter.message;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.lease.Lessor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fuzzes the reader of etcd's WAL, up to the translation of its entries. An input is a file, or a
 * list of records that get correct frames and checksums.
 */
class EtcdWalFuzzTest {
  /** An input that begins with this byte has records: each is a type, a length and the data. */
  private static final byte RECORDS = 'R';

  private static final int FILES_MAX = 3;

  @TempDir Path directory;

  @Test
  void aDamagedWalIsReadOrRefused() throws Exception {
    new EtcdDatabaseWriter("3.7.0", 2, 11).member(MEMBER, false).writeTo(directory.resolve("db"));
    String member = EtcdDatabaseWriter.memberJson(5, true);
    ByteString put = message(2, message(1, "key", 2, "value"));
    List<ByteString> entries =
        List.of(
            entry(1, message(1, 77, 2, 3, 3, 5, 4, member)),
            entry(0, message(1, 9, 2, "PUT", 3, "/0/members/5/attributes", 4, "{\"name\":\"a\"}")),
            entry(0, message(100, message(2, "app"), 6, message(2, message(4, message(2, put))))),
            entry(0, message(8, message(1, 60, 2, 5))),
            entry(0, message(1100, message(1, "app", 4, "hash"))));
    List<byte[]> samples = new ArrayList<>(entries.stream().map(EtcdWalFuzzTest::log).toList());
    EtcdWalWriter file =
        new EtcdWalWriter()
            .snapshot(2, 10, MEMBER)
            .record(HARD_STATE, message(1, 2, 3, 10))
            .entry(2, 11, message(4, message(1, "k".repeat(600))));
    samples.add(Files.readAllBytes(file.writeTo(wal()).getFirst()));

    Fuzz fuzz = Fuzz.of(1_000, samples).refusedWith(RefusedFileException.class);
    assertThat(fuzz.run(this::read)).isPositive();
  }

  private static ByteString entry(int type, ByteString data) {
    return message(1, type, 2, 2, 3, 11, 4, data);
  }

  /** Has a snapshot, two files, and an entry that a later one replaces. */
  private static byte[] log(ByteString entry) {
    return ByteString.copyFrom(
            List.of(
                ByteString.copyFrom(new byte[] {RECORDS}),
                record(SNAPSHOT, message(1, 10, 2, 2, 3, message(1, MEMBER))),
                record(HARD_STATE, message(1, 2, 2, 1, 3, 10)),
                record(ENTRY, entry),
                record(ENTRY, message(2, 2, 3, 12)),
                record(CHECKSUM, ByteString.EMPTY),
                record(ENTRY, message(2, 3, 3, 12))))
        .toByteArray();
  }

  private static ByteString record(int type, ByteString data) {
    return ByteString.copyFrom(new byte[] {(byte) type, (byte) data.size()}).concat(data);
  }

  private Path wal() {
    return directory.resolve("wal");
  }

  private void write(byte[] input) throws IOException {
    for (Path old : EtcdWalDirectory.list(wal())) {
      Files.delete(old);
    }
    EtcdWalWriter writer = new EtcdWalWriter();
    if (input.length == 0 || input[0] != RECORDS) {
      Files.write(writer.writeTo(wal()).getFirst(), input);
      return;
    }
    for (int at = 1; at + 2 <= input.length; ) {
      int length = Math.min(Byte.toUnsignedInt(input[at + 1]), input.length - at - 2);
      if (input[at] == CHECKSUM && writer.fileCount() < FILES_MAX) {
        writer.nextFile();
      } else {
        writer.record(input[at], ByteString.copyFrom(input, at + 2, length));
      }
      at += 2 + length;
    }
    writer.writeTo(wal());
  }

  private void read(byte[] input) throws IOException {
    write(input);
    var rules = new EtcdEntryTranslator.Rules(1, 2, false);
    var translator = new EtcdEntryTranslator(rules, new AuthState(), new Lessor(() -> 0));
    try (EtcdWalDirectory files = EtcdWalDirectory.open(wal(), false)) {
      EtcdWal wal = EtcdWal.read(files);
      assertThat(wal.hardState().commit()).isBetween(0L, wal.lastIndex());
      for (long index = wal.snapshot().index() + 1; index <= wal.lastIndex(); index++) {
        translator.translate(wal.entry(index));
      }
      EtcdMemberState.read(directory, wal);
    }
  }
}
