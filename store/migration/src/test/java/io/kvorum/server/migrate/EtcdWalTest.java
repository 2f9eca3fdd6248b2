package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdWalWriter.MEMBER;
import static io.kvorum.server.migrate.EtcdWalWriter.message;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.raft.HardState;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests records that have a correct checksum, but that etcd cannot have written. */
final class EtcdWalTest {
  @TempDir Path directory;

  private void assertRefused(EtcdWalWriter wal) throws IOException {
    wal.writeTo(directory);
    try (EtcdWalDirectory files = EtcdWalDirectory.lock(directory)) {
      assertThatThrownBy(() -> EtcdWal.read(files))
          .isInstanceOf(RefusedFileException.class)
          .hasMessageContaining("is damaged at byte");
    }
  }

  @Test
  void aChangeOfTheMembershipThatCannotBeDecodedIsRefused() throws IOException {
    ByteString entry = message(1, 1, 2, 2, 3, 1, 4, ByteString.fromHex("00"));
    assertRefused(new EtcdWalWriter().record(EtcdWalFile.ENTRY, entry));
  }

  @Test
  void aNegativeCommitIndexIsRefused() throws IOException {
    assertRefused(new EtcdWalWriter().state(new HardState(2, 0, -1)));
  }

  @ParameterizedTest
  @CsvSource({"-1, 10", "2, -1", "2, 9223372036854775807"})
  void aSnapshotOutsideTheRangeOfTermsAndIndexesIsRefused(long term, long index)
      throws IOException {
    assertRefused(new EtcdWalWriter().snapshot(term, index, MEMBER).state(new HardState(2, 0, 0)));
  }

  @Test
  void anEntryThatCanHaveNoSuccessorIsRefused() throws IOException {
    assertRefused(new EtcdWalWriter().entry(2, Long.MAX_VALUE, ByteString.EMPTY));
  }
}
