package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.client.Cluster;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.Credentials;
import io.kvorum.client.Tls;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.files.FailPoint;
import io.kvorum.files.FaultyFileSystem;
import io.kvorum.files.FaultyFileSystem.FailOnce;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest.Type;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.FolderStore;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.Kind;
import io.kvorum.server.backup.repository.ObjectReference;
import io.kvorum.server.backup.repository.PrunePlan;
import io.kvorum.server.backup.repository.Pruning;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Settings;
import io.kvorum.server.base.Directories;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.directory.StagedDirectory;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fails each file call of a backup, a prune and a restore in turn. The repository has the chains a
 * and b, whose files are older than the grace period, and one file of garbage.
 */
@Tag("integration")
class FailedCallsTest {
  private static final PrintStream QUIET = new PrintStream(OutputStream.nullOutputStream());
  private static final List<String> BACKUPS = List.of("a-full", "a-delta", "b-full", "b-delta");

  @TempDir static Path shared;
  @AutoClose private static LoneMember member;
  @TempDir Path temp;

  @FunctionalInterface
  private interface Work {
    void run(Path home) throws Exception;
  }

  @FunctionalInterface
  private interface Check {
    void run(Path home, Set<String> restorable, boolean succeeded) throws Exception;
  }

  @BeforeAll
  static void takeBackups() throws Exception {
    member = new LoneMember(shared.resolve("data"));
    BackupWorld.put(member.channel, "in a segment", 100);
    restart();
    for (String id : BACKUPS) {
      BackupWorld.put(member.channel, id, 100);
      backup(shared, id, id.endsWith("full") ? Type.FULL : Type.DELTA);
    }
    open(shared).put(Kind.LOG, Content.of(new byte[1]));
    BackupWorld.put(member.channel, "in a new segment", 100);
    restart();
  }

  private static void restart() throws Exception {
    member.close();
    member = new LoneMember(shared.resolve("data"));
  }

  private static FolderStore store(Path home) {
    return new FolderStore(home.resolve("repository"), FailPoint.NONE);
  }

  private static Repository open(Path home) throws IOException {
    return Repository.openOrCreate(store(home), Optional.empty(), Settings.of(RateLimit.NONE));
  }

  private static void backup(Path home, String id, Type type) throws IOException {
    Cluster cluster = Cluster.of(List.of(member.url), Tls.DEFAULT, new Credentials.Nobody());
    var settings =
        new BackupRun.Settings(
            type,
            Optional.empty(),
            id,
            false,
            false,
            HistoryBackups::isContinuous,
            home,
            QUIET,
            FailPoint.NONE);
    new BackupRun(
            settings, open(home), store(home), new Sources(cluster, ConnectionLimits.NONE, QUIET))
        .run();
  }

  /** Reads all files of all listed backups, and fails if one is damaged or is marked so. */
  private static Set<String> restorable(Path home) throws IOException {
    assertThat(home.resolve("repository/repository.json"))
        .hasSameBinaryContentAs(shared.resolve("repository/repository.json"));
    Repository repository = open(home);
    Repository.Listing listing = repository.backups();
    assertThat(listing.damaged()).isEmpty();
    assertThat(repository.broken(listing.backups())).isEmpty();
    for (PublishedBackup backup : listing.backups()) {
      for (ObjectReference object : backup.manifest().objects()) {
        repository.readWhole(object);
      }
    }
    return listing.backups().stream().map(PublishedBackup::id).collect(Collectors.toSet());
  }

  private void failEachCall(String error, Work work, Check check) throws Exception {
    for (int call = 0; ; call++) {
      Path home = temp.resolve("call-" + call);
      Directories.copy(shared.resolve("repository"), home.resolve("repository"));
      for (var object : store(home).list("")) {
        Files.setLastModifiedTime(
            home.resolve("repository").resolve(object.name()),
            FileTime.from(Instant.now().minus(Duration.ofDays(2))));
      }
      FailOnce fault = new FailOnce(call, error);
      Throwable failure = catchThrowable(() -> work.run(new FaultyFileSystem(fault).wrap(home)));
      assertThatCode(() -> check.run(home, restorable(home), failure == null))
          .as("call %d, %s: %s", call, fault.failed(), failure)
          .doesNotThrowAnyException();
      if (failure instanceof BackupException known) {
        assertThat(known.reason())
            .as("%s: %s", fault.failed(), failure)
            .isIn(Reason.DESTINATION_UNAVAILABLE, Reason.FAILED);
      }
      if (fault.failed().isEmpty()) {
        assertThat(failure).isNull();
        assertThat(call).isGreaterThan(100);
        return;
      }
      FileTrees.delete(home);
    }
  }

  @ParameterizedTest
  @EnumSource(Type.class)
  void aBackupIsWholeIfItSucceedsAndHarmsNoOther(Type type) throws Exception {
    failEachCall(
        FaultyFileSystem.EIO,
        home -> backup(home, "new", type),
        (home, restorable, succeeded) -> {
          assertThat(restorable).containsAll(BACKUPS);
          if (succeeded) {
            assertThat(open(home).backup("new").manifest().type()).isEqualTo(type);
          }
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {FaultyFileSystem.EIO, FaultyFileSystem.EMFILE})
  void aPruneDeletesOnlyTheOldChainAndKeepsItsFilesForTheGracePeriod(String error)
      throws Exception {
    PrunePlan plan = new PrunePlan(new RetentionPolicy(1, Optional.empty()), time -> time, true);
    long withoutGarbage = new BackupWorld(shared.resolve("repository")).bytes() - 1;
    failEachCall(
        error,
        home ->
            new Pruning(open(home), plan, Instant.now()).run(all -> all, Repository.GRACE, false),
        (home, restorable, succeeded) -> {
          assertThat(restorable)
              .contains("b-full", "b-delta")
              .hasSizeLessThanOrEqualTo(succeeded ? 2 : 4);
          assertThat(new BackupWorld(home.resolve("repository")).bytes() - withoutGarbage)
              .isBetween(0L, succeeded ? 0L : 1L);
        });
  }

  @Test
  void aRestoreLeavesTheNewestStateOrNoMember() throws Exception {
    Genesis genesis = new GenesisFile(shared.resolve("data/member")).read();
    long hash = open(shared).backup("b-delta").manifest().contentHash().hash();
    failEachCall(
        FaultyFileSystem.EIO,
        home -> {
          Repository repository = open(home);
          Selection selection = Selection.of(repository, null, true, null, 0, null, QUIET);
          try (StagedDirectory staged = StagedDirectory.create(home.resolve("restored"))) {
            var restored =
                new Restoring(repository, selection.chain(), selection.target(), QUIET)
                    .run(staged.store(), staged.received());
            Restoring.found(
                staged.store(), restored, genesis, 1, MachineState.getDefaultInstance());
            staged.finish(genesis);
          }
        },
        (home, restorable, succeeded) -> {
          assertThat(restorable).containsAll(BACKUPS);
          if (succeeded || Files.exists(home.resolve("restored/member"))) {
            assertThat(new GenesisFile(home.resolve("restored/member")).read()).isEqualTo(genesis);
            try (MvccStore store =
                    VersionedStore.open(
                        home.resolve("restored/member/store"), MvccOptions.DEFAULT);
                ReadView view = store.view()) {
              assertThat(Integer.toUnsignedLong(view.hash(0).hash())).isEqualTo(hash);
            }
          }
        });
  }
}
