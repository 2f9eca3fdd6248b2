package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The catalog never changes what a command finds. */
class ManifestCatalogTest {
  private Instant now = Backups.EPOCH;
  private final LockingBucket bucket = new LockingBucket(() -> now);
  private List<PublishedBackup> backups;
  private String file;

  private Repository open() throws IOException {
    return Repository.openOrCreate(
        bucket, Optional.empty(), Backups.settings(() -> now, FailPoint.NONE));
  }

  @BeforeEach
  void takeBackups() throws IOException {
    for (int i = 1; i <= 9; i++) {
      now = now.plusSeconds(300);
      open().publish(Backups.full(open(), "f" + i, i, i));
    }
    backups = open().backups().backups();
    file = bucket.list("catalog/").getLast().name();
    now = now.plus(Duration.ofDays(99));
  }

  @Test
  void aDamagedCatalogIsIgnored() throws IOException {
    byte[] intact = bucket.open(file).readAllBytes();
    for (int at = 0; at < intact.length; at += 41) {
      byte[] flipped = intact.clone();
      flipped[at] ^= (byte) 0x81;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(intact, at))) {
        now = now.plus(Duration.ofDays(99));
        bucket.delete(file);
        bucket.put(file, Content.of(damaged));
        assertThat(open().backups().backups()).as("byte %d", at).isEqualTo(backups);
      }
    }
  }

  @Test
  void aCopyHidesNeitherADeletedNorAReplacedManifest() throws IOException {
    bucket.delete("backups/f1.json");
    int bytes = (int) bucket.find("backups/f2.json").orElseThrow().bytes();
    bucket.delete("backups/f2.json");
    now = Backups.EPOCH.plusSeconds(601);
    bucket.memory.put("backups/f2.json", Content.of(new byte[bytes]));
    assertThat(open().backups().backups()).isEqualTo(backups.subList(2, 9));
    assertThat(open().backups().damaged()).containsOnlyKeys("f2");
  }

  @Test
  void aFileGoesWithTheLastManifestOfItsDay() throws IOException {
    for (PublishedBackup backup : backups) {
      assertThat(bucket.find(file)).isPresent();
      open().delete(backup.id(), false);
      open().collect(Repository.GRACE);
    }
    assertThat(bucket.list("catalog/")).isEmpty();
  }
}
