package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A repository with two backups, whose files are older than the grace period. */
class MissingManifestsTest {
  @TempDir Path elsewhere;
  private Path root;
  private List<String> files;

  @BeforeEach
  void takeBackups() throws IOException {
    root = elsewhere.resolve("repository");
    Repository repository = open();
    PublishedBackup full = repository.publish(Backups.full(repository, "f1", 1, 1, 2));
    repository.publish(Backups.delta(repository, "d1", new Chain(List.of(full))));
    files = Backups.content(root);
    for (String file : files) {
      Files.setLastModifiedTime(
          root.resolve(file), FileTime.from(Instant.now().minus(Duration.ofDays(2))));
    }
  }

  private Repository open() throws IOException {
    return Repository.openOrCreate(
        new FolderStore(root, FailPoint.NONE), Optional.empty(), Settings.of(RateLimit.NONE));
  }

  private Path moveAway(String name) throws IOException {
    return Files.move(root.resolve(name), elsewhere.resolve(name));
  }

  private void putManifestsBack() throws IOException {
    Files.createDirectories(root.resolve("backups"));
    for (String name : List.of("backups/f1.json", "backups/d1.json")) {
      Files.move(elsewhere.resolve(name), root.resolve(name));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"moved", "unmounted", "dangling link", "file"})
  void nothingIsCollectedWithoutTheManifests(String mistake) throws IOException {
    moveAway("backups");
    Path backups = root.resolve("backups");
    switch (mistake) {
      case "unmounted" -> Files.createDirectory(backups);
      case "dangling link" -> Files.createSymbolicLink(backups, elsewhere.resolve("nothing"));
      case "file" -> Files.createFile(backups);
      default -> {}
    }
    assertThatThrownBy(() -> open().collect(Duration.ZERO))
        .hasMessageContaining(backups.toString());
    Files.deleteIfExists(backups);
    putManifestsBack();
    assertThat(Backups.content(root)).isEqualTo(files);
  }

  @ParameterizedTest
  @ValueSource(strings = {"backups", "segments"})
  void aLinkedDirectoryIsListed(String name) throws IOException {
    Files.createSymbolicLink(root.resolve(name), moveAway(name));
    assertThat(open().collect(Duration.ZERO).objects()).isZero();
    assertThat(open().broken(open().backups().backups())).isEmpty();
  }

  @Test
  void theFilesOfOneMissingManifestStayUntilTheUserGivesThemUp() throws IOException {
    Files.delete(root.resolve("backups/d1.json"));
    List<String> before = Backups.content(root);

    assertThatThrownBy(() -> open().collect(Repository.GRACE))
        .hasMessageContaining("--forget-missing");
    assertThat(Backups.content(root)).isEqualTo(before);

    Repository repository = open();
    repository.forgetMissingManifests();
    assertThat(repository.collect(Repository.GRACE).objects()).isEqualTo(1);
    assertThat(root.resolve("published").toFile().list()).containsExactly("f1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"collection", "full backup"})
  void aBackupWithoutAListGetsOneFromTheNext(String run) throws IOException {
    moveAway("published");
    Repository repository = open();
    if (run.equals("collection")) {
      repository.collect(Repository.GRACE);
    } else {
      repository.publish(Backups.full(repository, "f2", 2, 3));
    }
    Files.delete(root.resolve("backups/d1.json"));
    List<String> before = Backups.content(root);

    assertThatThrownBy(() -> open().collect(Repository.GRACE))
        .hasMessageContaining("--forget-missing");
    assertThat(Backups.content(root)).isEqualTo(before);
  }

  @Test
  void aBackupThatAnEarlierReleaseHasDeletedIsNotMissing() throws IOException {
    Files.move(
        root.resolve("backups/d1.json"),
        Files.createDirectory(root.resolve("deleted")).resolve("d1.json"));

    assertThat(open().collect(Duration.ZERO).objects()).isEqualTo(1);
    assertThat(root.resolve("published").toFile().list()).containsExactly("f1");
  }

  @Test
  void aNewBackupDoesNotHideThatManifestsAreMissing() throws IOException {
    moveAway("backups");
    Repository repository = open();
    // It has the same state as f1, as in an idle cluster.
    repository.publish(Backups.full(repository, "f2", 1, 1));
    Path garbage =
        root.resolve(Kind.LOG.object(repository.put(Kind.LOG, Content.of(new byte[1])).hex()));
    assertThatThrownBy(() -> open().collect(Duration.ZERO))
        .hasMessageContaining("--forget-missing");
    assertThat(garbage).doesNotExist();

    putManifestsBack();
    assertThat(Backups.content(root)).containsAll(files);
    open().delete("f1", true, Duration.ZERO);
    assertThat(open().collect(Duration.ZERO).objects()).isEqualTo(2);
  }

  @Test
  void theSettingsAreNotResetWhileFilesOfBackupsExist() throws IOException {
    moveAway("backups");
    moveAway("repository.json");
    assertThatThrownBy(this::open).hasMessageContaining("put the file back");
    assertThat(root.resolve("repository.json")).doesNotExist();
  }

  @Test
  void theUserCanGiveUpTheMissingBackups() throws IOException {
    moveAway("backups");
    Repository repository = open();
    repository.publish(Backups.full(repository, "f2", 1, 1));
    repository.forgetMissingManifests();
    assertThat(repository.collect(Repository.GRACE).objects()).isEqualTo(2);
    assertThat(root.resolve("held")).isEmptyDirectory();
  }
}
