package io.kvorum.mvcc.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.segment.disk.SpaceWatch;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SparesTest {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFileForALargerStoreIsGivenBackWhenSpaceIsLow(boolean low, @TempDir Path directory) {
    GuardedDirectory guarded = new GuardedDirectory(directory, MvccOptions.DEFAULT);
    FileCopies copies =
        new FileCopies(
            guarded, new SpaceWatch(directory, 0, System::nanoTime, () -> {}), Optional.empty());
    SegmentFiles files =
        new SegmentFiles(
            guarded,
            FailPoint.NONE,
            false,
            1,
            Runnable::run,
            copies,
            new SegmentRepairer(Optional.empty(), new SegmentChain(), copies, guarded));
    SpaceWatch space = new SpaceWatch(directory, low ? Long.MAX_VALUE : 0, () -> 0, () -> {});
    try (Spares spares = new Spares(files, space, Runnable::run, () -> 0)) {
      spares.prepare(
          SegmentSize.next(2 << 20, 0, SegmentSize.CHUNKS_PER_RECORD_GUESS, Long.MAX_VALUE));

      spares.shrink(SegmentSize.small());

      assertThat(directory.toFile().listFiles(f -> f.length() > 1 << 20)).hasSize(low ? 0 : 1);
    }
  }
}
