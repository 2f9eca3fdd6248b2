package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The repository has the full backups "old" and "new", and the delta "newest". */
class NewerBackupsTest {
  private Instant now = Backups.EPOCH;
  private final MemoryStore store = new MemoryStore(() -> now, () -> {});

  @BeforeEach
  void takeBackups() throws IOException {
    Repository repository = open();
    publish(repository, Backups.full(repository, "old", 1, 1));
    PublishedBackup full = publish(repository, Backups.full(repository, "new", 2, 2));
    publish(repository, Backups.delta(repository, "newest", new Chain(List.of(full))));
  }

  private PublishedBackup publish(Repository repository, BackupManifest manifest)
      throws IOException {
    now = manifest.completedAt();
    return repository.publish(manifest);
  }

  private Repository open() throws IOException {
    return Repository.openOrCreate(
        store, Optional.empty(), Backups.settings(() -> now, FailPoint.NONE));
  }

  private void requireLatest() throws IOException {
    requireLatest(Optional.empty());
  }

  private void requireLatest(Optional<String> cluster) throws IOException {
    Repository repository = open();
    Map<String, Instant> published = repository.publishedTimes();
    Repository.Listing listing = repository.backups();
    Chain chain = ChainSelector.choose(listing.backups(), cluster, new Target.Latest());
    repository.requireNoNewer(chain.last(), cluster, published, listing);
  }

  private void spoil(String id, String how) {
    String name = "backups/" + id + ".json";
    if (how.equals("missing")) {
      store.items.remove(name);
    } else {
      store.items.put(name, new MemoryStore.Item(new byte[] {'{'}, now.plusSeconds(1)));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "truncated"})
  void aNewerBackupThatCannotBeReadIsRefusedWithTheNameOfTheNewestReadableOne(String how) {
    spoil("newest", how);
    assertThatThrownBy(this::requireLatest)
        .hasMessageContainingAll("backup newest may be", "--id new ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "truncated"})
  void anOlderOneDoesNotMatterUnlessACopyHasLostTheTimes(String how) {
    spoil("old", how);
    assertThatCode(this::requireLatest).doesNotThrowAnyException();
    store.items.replaceAll((_, item) -> new MemoryStore.Item(item.bytes(), now.plusSeconds(60)));
    assertThatThrownBy(this::requireLatest).hasMessageContaining("--id newest ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"missing", "truncated"})
  void aNewerBackupDoesNotMatterIfADeltaShowsThatItIsOfAnotherCluster(String how)
      throws IOException {
    Repository repository = open();
    PublishedBackup full = publish(repository, foreign(Backups.full(repository, "other", 9, 9)));
    publish(repository, foreign(Backups.delta(repository, "next", new Chain(List.of(full)))));
    spoil("other", how);
    assertThatCode(() -> requireLatest(Optional.of("aa"))).doesNotThrowAnyException();
    spoil("next", how);
    assertThatThrownBy(() -> requireLatest(Optional.of("aa"))).hasMessageContaining("--id newest ");
  }

  private static BackupManifest foreign(BackupManifest own) {
    return new BackupManifest(
        own.id(),
        own.type(),
        new BackupManifest.Source("00000000000000cc", "00000000000000dd", "m1", "0.1.0", 1),
        own.startedAt(),
        own.completedAt(),
        own.span(),
        own.contentHash(),
        own.previous(),
        own.segments(),
        own.log(),
        own.state(),
        own.bytes(),
        own.newBytes());
  }

  @Test
  void aDeltaShowsThatItsFullBackupIsMissing() {
    store.items.keySet().removeIf(name -> name.startsWith("published/"));
    spoil("new", "missing");
    assertThatThrownBy(this::requireLatest)
        .hasMessageContainingAll("backup new may be", "--id old ");
  }

  @Test
  void aBackupThatWasDeletedOrGivenUpIsNotMissing() throws IOException {
    open().delete("newest", false);
    assertThatCode(this::requireLatest).doesNotThrowAnyException();
    spoil("new", "missing");
    Repository repository = open();
    repository.forgetMissingManifests();
    repository.collect(Duration.ZERO);
    assertThatCode(this::requireLatest).doesNotThrowAnyException();
  }
}
