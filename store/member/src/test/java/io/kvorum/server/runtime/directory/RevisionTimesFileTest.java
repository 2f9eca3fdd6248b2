package io.kvorum.server.runtime.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.kvorum.files.WriteGuard;
import io.kvorum.server.apply.RevisionTimes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevisionTimesFileTest {
  private static final long HISTORY = 7;

  private final RevisionTimes times = new RevisionTimes();
  private Path path;
  private RevisionTimesFile file;

  @BeforeEach
  void saveFourRevisions(@TempDir Path temp) throws IOException {
    path = temp.resolve("times");
    file = new RevisionTimesFile(path, times, 0, 1);
    for (long revision = 2; revision <= 4; revision++) {
      times.extend(revision, revision / 2 * 10);
      file.save(HISTORY, WriteGuard.NONE);
    }
  }

  private List<Long> load(long history, long checkpoint) {
    RevisionTimes loaded = new RevisionTimes();
    var _ = new RevisionTimesFile(path, loaded, history, checkpoint);
    return LongStream.rangeClosed(1, Math.max(4, checkpoint)).mapToObj(loaded::secondOf).toList();
  }

  @Test
  void loadsOnlyWhatBothTheFileAndTheCheckpointHave() throws IOException {
    assertThat(load(HISTORY, 5)).containsExactly(0L, 10L, 10L, 20L, 0L);
    assertThat(load(HISTORY, 2)).containsExactly(0L, 10L, 0L, 0L);
    times.moveTo(3);
    file.save(HISTORY, WriteGuard.NONE);
    assertThat(load(HISTORY, 4)).containsExactly(0L, 10L, 10L, 0L);
  }

  @Test
  void ignoresAnotherHistoryButFollowsANewIdOfItsOwn() throws IOException {
    assertThat(load(8, 4)).containsOnly(0L);
    file.save(8, WriteGuard.NONE);
    assertThat(load(8, 4)).containsExactly(0L, 10L, 10L, 20L);
  }

  @Test
  void damageOnlyMakesTimesUnknown() throws IOException {
    byte[] intact = Files.readAllBytes(path);
    for (int i = 0; i < intact.length; i++) {
      byte[] flipped = intact.clone();
      flipped[i] ^= 1;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(intact, i))) {
        Files.write(path, damaged);
        assertThat(load(HISTORY, 4)).isIn(List.of(0L, 0L, 0L, 0L), List.of(0L, 10L, 10L, 0L));
      }
    }
  }

  @Test
  void aFailedSaveIsRepeatedAndTheFileIsBounded() throws IOException {
    LongStream.rangeClosed(21, 200_000).forEach(revision -> times.extend(revision, revision));
    WriteGuard full =
        () -> {
          throw new IOException("no space left");
        };
    assertThatIOException().isThrownBy(() -> file.save(HISTORY, full));
    file.save(HISTORY, WriteGuard.NONE);
    assertThat(load(HISTORY, 200_000).getLast()).isEqualTo(200_000);
    assertThat(Files.size(path)).isLessThanOrEqualTo(5 << 19);
  }

  @Test
  void thinnedTimesAreStillThinnedAfterAStart() throws IOException {
    LongStream.rangeClosed(21, 200_000).forEach(revision -> times.extend(revision, revision));
    file.save(HISTORY, WriteGuard.NONE);
    RevisionTimes loaded = new RevisionTimes();
    var _ = new RevisionTimesFile(path, loaded, HISTORY, 200_000);
    assertThat(loaded.roundDown(1_000)).isBetween(800L, 999L);
    times.markUnsaved();
    assertThat(loaded.takeUnsaved(200_000)).isEqualTo(times.takeUnsaved(200_000));
  }

  @Test
  void exactTimesKeepTheFormatOfRelease060() {
    assertThat(path)
        .hasBinaryContent(
            HexFormat.of()
                .parseHex(
                    "00000000000000010000000000000000062f82ae"
                        + "0000000000000003000000000000000adfc45b40"
                        + "000000000000000400000000000000148dcc020b"));
  }
}
