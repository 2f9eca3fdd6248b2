package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.StoredObject;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ListingLimitTest {
  /** An entry takes 160 bytes, and two for each character of its name. */
  private static final int CHARS_PER_MEBIBYTE = ((1 << 20) - 160) / 2;

  private static StoredObject named(int chars) {
    return new StoredObject("n".repeat(chars), 1, Instant.EPOCH, false);
  }

  private static ListingLimit withOneMebibyteLeft() throws BackupException {
    ListingLimit limit = new ListingLimit("s3://bucket");
    StoredObject mebibyte = named(CHARS_PER_MEBIBYTE);
    for (long left = Runtime.getRuntime().maxMemory() / 2 >> 20; left > 1; left--) {
      limit.add(mebibyte);
    }
    return limit;
  }

  @Test
  void aListMayTakeHalfOfTheHeap() throws BackupException {
    withOneMebibyteLeft().add(named(CHARS_PER_MEBIBYTE - 1));
    withOneMebibyteLeft().add(named(CHARS_PER_MEBIBYTE));
    ListingLimit limit = withOneMebibyteLeft();
    assertThatThrownBy(() -> limit.add(named(CHARS_PER_MEBIBYTE + 1)))
        .hasMessageContaining("half of the heap");
  }
}
