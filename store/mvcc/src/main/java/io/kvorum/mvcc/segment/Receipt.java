package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FileErrors;
import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A file which records that one stream of a snapshot has arrived. It is encoded as a manifest,
 * which gives it a checksum. It is not fsynced, because losing it only repeats that stream. Its
 * name ends in {@code .tmp}, so that earlier releases delete it.
 *
 * @param content the name of the stream's content
 * @param snapshotIndex the log index of the snapshot that it came with
 * @param segment the local segment with the stream's records. If it has only some, or if there is
 *     none, the member had the others already, and the file also holds the stream's rows
 */
record Receipt(String content, long snapshotIndex, Optional<SegmentInfo> segment) {
  private static final String SUFFIX = ".received" + FileNames.TEMPORARY;

  /** Returns the intact receipts of a directory. */
  static List<Receipt> readAll(Path directory) throws IOException {
    List<Receipt> receipts = new ArrayList<>();
    for (Path file : CheckedFiles.list(directory)) {
      if (file.toString().endsWith(SUFFIX)) {
        read(file).ifPresent(receipts::add);
      }
    }
    return receipts;
  }

  private static Optional<Receipt> read(Path file) throws IOException {
    String name = file.getFileName().toString();
    String content = name.substring(0, name.length() - SUFFIX.length());
    try {
      ManifestFile stored = ManifestFile.decode(ManifestFile.bytes(file), file);
      return Optional.of(
          new Receipt(content, stored.facts().index(), stored.segments().stream().findFirst()));
    } catch (StoreCorruptException | NewerFormatException unusable) {
      return Optional.empty();
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
      return Optional.empty();
    }
  }

  /** Whether the segment has all records of the stream. */
  boolean isWhole() {
    return segment.isPresent() && segment.get().content().equals(content);
  }

  String fileName() {
    return content + SUFFIX;
  }

  /** Writes the file. The rows are empty if the segment is whole. */
  void write(Path directory, byte[] rows) throws IOException {
    RevisionLog.Manifest facts = new RevisionLog.Manifest(snapshotIndex, 0, 0, 0, rows);
    ByteBuffer bytes = ByteBuffer.wrap(new ManifestFile(facts, segment.stream().toList()).encode());
    try (FileChannel channel = PrivateFiles.write(directory.resolve(fileName()))) {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    } catch (IOException e) {
      throw NoSpaceException.from(e);
    }
  }

  StreamRows readRows(Path directory) throws IOException {
    Path file = directory.resolve(fileName());
    return new StreamRows(
        ManifestFile.decode(ManifestFile.bytes(file), file).facts().machineState());
  }
}
