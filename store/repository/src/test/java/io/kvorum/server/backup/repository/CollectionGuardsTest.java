package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Garbage collection keeps what a running backup or an unreadable manifest may need. */
class CollectionGuardsTest {
  private Instant now = Backups.EPOCH.plusSeconds(3_600);

  @Test
  void anObjectThatIsUploadedAgainDuringACollectionStays() throws IOException {
    MemoryStore store = new MemoryStore(() -> now, () -> {});
    Repository repository = open(store, FailPoint.NONE);
    repository.publish(Backups.full(repository, "old", 1, 1));
    String segment = store.list("segments/").getFirst().name();
    byte[] content = store.items.get(segment).bytes();
    repository.publish(Backups.full(repository, "new", 2, 2));
    repository.delete("old", false);
    now = now.plus(Repository.GRACE.multipliedBy(2));
    FailPoint upload =
        point -> {
          if (point.equals(BackupFailPoints.BEFORE_COLLECT)) {
            store.items.replace(segment, new MemoryStore.Item(content, now));
          }
        };

    assertThat(open(store, upload).collect(Repository.GRACE).objects())
        .as("only the state of the old backup is collected")
        .isOne();

    assertThat(store.items).containsKey(segment);
  }

  @Test
  void aReuseMarkerProtectsItsObjectUntilTheEndOfTheNextDay() throws IOException {
    ReuseMarkers markers = new ReuseMarkers(new MemoryStore(() -> now, () -> {}), () -> now);
    String segment = Kind.SEGMENT.object(Backups.hex(1));
    now = Instant.parse("2026-01-01T23:59:59Z");
    markers.add(segment);

    now = now.plus(Duration.ofDays(1));
    assertThat(markers.protects(segment)).isTrue();

    now = now.plusSeconds(1);
    assertThat(markers.protects(segment)).isFalse();
  }

  @Test
  void aDeferredBackupStaysWhileAnUnreadableManifestMayDependOnIt() throws IOException {
    LockingBucket bucket = new LockingBucket(() -> now);
    Repository repository = open(bucket, FailPoint.NONE);
    repository.publish(Backups.full(repository, "f", 1, 1));
    repository.delete("f", false);
    assertThat(repository.deferredDeletions()).containsExactly("f");
    repository.publish(
        Backups.delta(repository, "d", Chain.endingAt(repository.backups().backups(), "f")));
    bucket.memory.items.get(Manifests.object("d")).bytes()[0] ^= 1;
    now = now.plus(LockingBucket.RETENTION.multipliedBy(2));

    assertThatThrownBy(() -> open(bucket, FailPoint.NONE).collect(Repository.GRACE))
        .isInstanceOf(ContentCorruptException.class);

    assertThat(bucket.memory.items).containsKey(Manifests.object("f"));
  }

  private Repository open(ObjectStore store, FailPoint failPoint) throws IOException {
    return Repository.openOrCreate(store, Optional.empty(), Backups.settings(() -> now, failPoint));
  }
}
