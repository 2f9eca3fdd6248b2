package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** Reads every record of a sealed segment and compares it with its checksum, and on wish with what Chronicle's own look-up gives. */
final class SegmentVerifier {
  private final Path directory;
  private final WorkListener work;

  SegmentVerifier(Path directory, WorkListener work) {
    this.work = work;
    this.directory = directory;
  }

  /**
   * @return records compared
   * @throws StoreCorruptException naming the file and the revision
   */
  long verify(Segment segment, boolean withChronicle) throws IOException {
    int count = segment.table().count();
    segment.verifySideFile();
    for (int i = 0; i < count; i++) {
      segment.verify(i);
      work.advance(WorkStep.VERIFY, segment.table().length(i));
    }
    if (withChronicle) {
      compareWithChronicle(segment);
    }
    return count;
  }

  /** Opens a copy, with the unused tail that sealing cut off as a hole: Chronicle demands its length and writes to what it opens. */
  private void compareWithChronicle(Segment segment) throws IOException {
    SideFile side = (SideFile) segment.table();
    Path data = directory.resolve(segment.info().dataName());
    Path copy = directory.resolve(segment.info().dataName() + FileNames.TEMPORARY);
    try {
      Files.copy(data, copy, StandardCopyOption.REPLACE_EXISTING);
      try (FileChannel channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
        channel.truncate(channel.size() - (side.hasVersionTable() ? VersionTable.bytes(side.count()) : 0));
        channel.write(java.nio.ByteBuffer.allocate(1), side.mapBytes() - 1);
      }
      try (ChronicleSegmentFile chronicle = ChronicleSegmentFile.openCopy(copy, side.mapSize())) {
        int i = chronicle.firstMismatch(side, segment.bytes());
        if (i >= 0) {
          throw new StoreCorruptException(data, "Chronicle reads another record at revision " + side.main(i) + "." + side.sub(i));
        }
      }
    } finally {
      Files.deleteIfExists(copy);
    }
  }
}
