package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A lifecycle rule has moved the files of a full backup to an archive tier. */
class ArchivedObjectsTest {
  private final InstantSource clock = InstantSource.fixed(Backups.EPOCH);
  private final MemoryStore store = new MemoryStore(clock, () -> {});
  private Repository repository;
  private PublishedBackup first;

  @BeforeEach
  void archive() throws IOException {
    repository =
        Repository.openOrCreate(store, Optional.empty(), Backups.settings(clock, FailPoint.NONE));
    first = repository.publish(Backups.full(repository, "first", 1, 1, 2));
    store.archived.addAll(Manifests.named(List.of(first)));
  }

  @Test
  void aFullBackupUploadsThemAgain() throws IOException {
    assertThat(repository.has(first.manifest().segments().getFirst())).isFalse();
    PublishedBackup second = repository.publish(Backups.full(repository, "second", 1, 1, 2));
    assertThat(Manifests.named(List.of(second))).isEqualTo(Manifests.named(List.of(first)));
    assertThat(store.archived).isEmpty();
  }

  @Test
  void theirChainCannotBeContinuedButStillCountsForTheRetention() throws IOException {
    assertThat(repository.notContinuable(List.of(first)).get("first").text())
        .endsWith("is archived");
    assertThat(repository.broken(List.of(first))).isEmpty();
  }

  @Test
  void noBackupIsPublishedIfTheyStayArchived() throws IOException {
    BackupManifest second = Backups.full(repository, "second", 1, 1, 2);
    store.archived.addAll(Manifests.named(List.of(first)));
    assertThatThrownBy(() -> repository.publish(second)).hasMessageContaining("archive tier");
    assertThat(repository.hasBackup("second")).isFalse();
  }
}
