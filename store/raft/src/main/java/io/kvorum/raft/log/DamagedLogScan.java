package io.kvorum.raft.log;

import io.kvorum.files.FileErrors;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.DiskIndex.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongToIntFunction;

/** Reads every intact record of a damaged log, and changes nothing. */
final class DamagedLogScan {
  /** Receives the findings in the order of the files. A payload is valid only during the call. */
  interface Visitor {
    /** A file with an intact header begins. */
    void header(Segment segment);

    void record(Segment segment, long offset, RecordFormat.Type type, ByteBuffer payload);

    /** Records may be lost before this offset. */
    void gap(Segment segment, long offset);

    /**
     * The last intact record of a file ends at this offset.
     *
     * @param fileBytes the size of the file, or 0 if some of it could not be read
     */
    void end(Segment segment, long offset, long fileBytes);
  }

  private DamagedLogScan() {}

  /**
   * Returns all files, oldest first. One whose header is lost gets a header with only its tag.
   *
   * @param knownTag returns the tag of the file with this number, or 0 if it is unknown
   */
  static List<Segment> run(Disk disk, Path directory, LongToIntFunction knownTag, Visitor visitor)
      throws IOException {
    List<Segment> segments = new ArrayList<>();
    for (long sequence : SegmentHeader.sequences(disk, directory)) {
      Path path = directory.resolve(SegmentHeader.fileName(sequence));
      Segment segment = withIntactHeader(disk, directory, sequence).orElse(null);
      if (segment != null) {
        visitor.header(segment);
      } else {
        int tag = knownTag.applyAsInt(sequence);
        long identity = Integer.toUnsignedLong(tag != 0 ? tag : firstTag(disk, path));
        segment =
            new Segment(
                path, new SegmentHeader(sequence, identity, 0, 0, 0, 0, HardState.EMPTY, false));
        visitor.gap(segment, SegmentHeader.BYTES);
      }
      records(disk, segment, visitor);
      segments.add(segment);
    }
    return segments;
  }

  /** Returns the file with this number, unless it is missing or its header is damaged. */
  static Optional<Segment> withIntactHeader(Disk disk, Path directory, long sequence)
      throws IOException {
    Path path = directory.resolve(SegmentHeader.fileName(sequence));
    try (SegmentReader reader = SegmentReader.open(disk, path)) {
      return Optional.of(new Segment(path, reader.header()))
          .filter(file -> file.sequence() == sequence);
    } catch (IOException failure) {
      LogCorruptException.requireDamage(failure);
      return Optional.empty();
    }
  }

  /** Only the first record may supply the tag, because later bytes could be a client's value. */
  private static int firstTag(Disk disk, Path path) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordFormat.HEADER_BYTES);
    try (DiskFile file = disk.open(path, false)) {
      file.read(header, SegmentHeader.BYTES);
      return RecordFormat.tag(header, 0);
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      return 0;
    }
  }

  private static void records(Disk disk, Segment segment, Visitor visitor) throws IOException {
    long end = SegmentHeader.BYTES;
    long fileBytes;
    try (SegmentReader reader = SegmentReader.open(disk, segment)) {
      for (long at = reader.readFrom(end); at >= 0; at = reader.readFrom(end)) {
        if (at > end) {
          visitor.gap(segment, at);
        }
        visitor.record(segment, at, reader.type(), reader.payload());
        end = reader.next();
        if (reader.type() == RecordFormat.Type.END) {
          break;
        }
      }
      fileBytes = reader.unreadableEnd() > end ? 0 : reader.size();
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      fileBytes = 0;
    }
    visitor.end(segment, end, fileBytes);
  }
}
