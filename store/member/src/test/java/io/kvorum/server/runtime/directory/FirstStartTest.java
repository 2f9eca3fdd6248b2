package io.kvorum.server.runtime.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.HardState;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.LogVolume;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FirstStartTest {
  @TempDir Path home;

  /** Runs a member that finds no leader. */
  private void start(boolean votes) throws Exception {
    try (DataDirectory directory = DataDirectory.open(home.resolve("data"), home.resolve("wal"));
        SegmentedLog log =
            SegmentedLog.open(
                directory.log(),
                LogOptions.defaults(),
                LogVolume.UNLIMITED,
                WalDamage.stateCopy(directory.member()))) {
      directory.guardAgainstEtcd();
      LostDataGuard.markUnannounced(directory.member());
      directory.logBegun();
      if (votes) {
        log.append(new HardState(1, 2, 0), List.of());
        log.sync();
        log.mark();
      }
    }
  }

  /** Returns whether a start with these directories leaves the first WAL in its place. */
  private boolean keepsWal(String dataDirectory, String walDirectory) throws Exception {
    new FirstStart(home.resolve(dataDirectory), home.resolve(walDirectory)).releaseBlankWal();
    return Directories.hasLog(home.resolve("wal"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAWalWithoutAVoteMoves(boolean votes) throws Exception {
    start(votes);
    assertThat(keepsWal("data", "other")).isEqualTo(votes);
    assertThat(Directories.hasLog(home.resolve("other"))).isEqualTo(!votes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAWalWithoutAVoteIsDeletedAfterItsOwnDataDirectory(boolean votes) throws Exception {
    start(votes);
    assertThat(keepsWal("another member", "wal")).isTrue();
    FileTrees.delete(home.resolve("data"));
    assertThat(keepsWal("data", "wal")).isEqualTo(votes);
  }

  @Test
  void aWalThatHasLostItsVoteDoesNotMove() throws Exception {
    start(false);
    Path file = home.resolve("wal/0000000000000001.log");
    byte[] blank = Files.readAllBytes(file);
    start(true);
    Files.write(file, blank);
    assertThat(keepsWal("data", "other")).isTrue();
  }
}
