package io.kvorum.mvcc.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.segment.disk.SpaceWatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SegmentFilesTest {
  @Test
  void aShutdownKeepsOnlyTheSegmentsThatWereStillInUse(@TempDir Path directory) throws IOException {
    GuardedDirectory guarded = new GuardedDirectory(directory, MvccOptions.DEFAULT);
    FileCopies copies =
        new FileCopies(
            guarded, new SpaceWatch(directory, 0, System::nanoTime, () -> {}), Optional.empty());
    SegmentRepairer repairer =
        new SegmentRepairer(Optional.empty(), new SegmentChain(), copies, guarded);
    List<Runnable> queued = new ArrayList<>();
    SegmentFiles files =
        new SegmentFiles(guarded, FailPoint.NONE, false, 1, queued::add, copies, repairer);
    ActiveSegment unwanted = files.create(SegmentSize.small());
    ActiveSegment inUse = files.create(SegmentSize.small());

    files.discard(unwanted);
    files.keepFiles();
    files.discard(inUse);
    queued.forEach(Runnable::run);

    assertThat(directory.toFile().list()).containsExactly("active-2.seg");
  }
}
