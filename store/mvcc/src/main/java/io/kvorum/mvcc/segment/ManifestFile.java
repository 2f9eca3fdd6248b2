package io.kvorum.mvcc.segment;

import io.kvorum.files.FailPoint;
import io.kvorum.files.FileErrors;
import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * What is true: the facts of one checkpoint and the sealed segments that hold its history.
 *
 * <p>Format 1, big endian: magic, format, index, term, revision, compact revision, length and bytes of the machine state, number of segments and their facts, CRC-32C of
 * all before it.
 *
 * @param facts the checkpoint
 * @param segments in revision order
 */
record ManifestFile(RevisionLog.Manifest facts, List<SegmentInfo> segments) {
  private static final long MAGIC = 0x4b564d414e490001L;
  private static final int FORMAT = 1;
  private static final int CONTENT_BYTES = 16;

  /** What a directory holds before its first checkpoint. It tells a new store from one that lost its manifest. */
  static final ManifestFile EMPTY = new ManifestFile(new RevisionLog.Manifest(0, 0, 1, -1, new byte[0]), List.of());

  boolean isEmpty() {
    return facts.index() == 0 && facts.revision() <= 1 && segments.isEmpty() && facts.machineState().length == 0;
  }

  byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeLong(MAGIC);
      out.writeInt(FORMAT);
      out.writeLong(facts.index());
      out.writeLong(facts.term());
      out.writeLong(facts.revision());
      out.writeLong(facts.compactRevision());
      out.writeInt(facts.machineState().length);
      out.write(facts.machineState());
      out.writeInt(segments.size());
      for (SegmentInfo segment : segments) {
        out.write(HexFormat.of().parseHex(segment.content()));
        out.writeLong(segment.number());
        out.writeInt(segment.count());
        out.writeLong(segment.payloadBytes());
        out.writeLong(segment.dataBytes());
        out.writeLong(segment.sideBytes());
        out.writeInt(segment.sideCrc());
        out.writeLong(segment.streamBytes());
        out.writeInt(segment.streamCrc());
      }
      CRC32C crc = new CRC32C();
      crc.update(bytes.toByteArray());
      out.writeInt((int) crc.getValue());
    } catch (IOException e) {
      throw new IllegalStateException("writing to memory", e);
    }
    return bytes.toByteArray();
  }

  /**
   * @param origin for messages
   * @throws StoreCorruptException if the bytes are damaged
   * @throws NewerFormatException if a newer version wrote them
   */
  static ManifestFile decode(byte[] bytes, Path origin) throws IOException {
    if (bytes.length < Long.BYTES + 2 * Integer.BYTES || ByteBuffer.wrap(bytes).getLong() != MAGIC) {
      throw new StoreCorruptException(origin, "not a manifest");
    }
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, bytes.length - Integer.BYTES);
    if ((int) crc.getValue() != ByteBuffer.wrap(bytes).getInt(bytes.length - Integer.BYTES)) {
      throw new StoreCorruptException(origin, "checksum mismatch");
    }
    ByteBuffer in = ByteBuffer.wrap(bytes, 0, bytes.length - Integer.BYTES);
    in.getLong();
    int format = in.getInt();
    if (format > FORMAT) {
      throw new NewerFormatException(origin, format, FORMAT);
    }
    try {
      return decodeBody(in);
    } catch (BufferUnderflowException | NegativeArraySizeException e) {
      throw new StoreCorruptException(origin, "ends too early");
    }
  }

  private static ManifestFile decodeBody(ByteBuffer in) {
    long index = in.getLong();
    long term = in.getLong();
    long revision = in.getLong();
    long compactRevision = in.getLong();
    int stateBytes = in.getInt();
    if (stateBytes > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] machineState = new byte[stateBytes];
    in.get(machineState);
    List<SegmentInfo> segments = new ArrayList<>();
    byte[] content = new byte[CONTENT_BYTES];
    for (int left = in.getInt(); left > 0; left--) {
      in.get(content);
      segments.add(
          new SegmentInfo(
              HexFormat.of().formatHex(content),
              in.getLong(),
              in.getInt(),
              in.getLong(),
              in.getLong(),
              in.getLong(),
              in.getInt(),
              in.getLong(),
              in.getInt()));
    }
    return new ManifestFile(new RevisionLog.Manifest(index, term, revision, compactRevision, machineState), List.copyOf(segments));
  }

  /** Reads a manifest, and returns null if the file does not exist. A medium's error counts as damage. */
  static ManifestFile read(Path path) throws IOException {
    byte[] bytes;
    try {
      bytes = bytes(path);
    } catch (NoSuchFileException missing) {
      return null;
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      throw new StoreCorruptException(path, "read error: " + unreadable.getMessage());
    }
    return decode(bytes, path);
  }

  /** This is no damage, because a process with more memory may have written the file. */
  private static final class TooLargeException extends IOException {
    private static final long serialVersionUID = 1;

    TooLargeException(Path path, long mebibytesMax) {
      super(path + ": larger than the limit of " + mebibytesMax + " MiB, a quarter of the heap; give the process more memory");
    }
  }

  /** Returns the content of a manifest. Decoding copies it, and both copies must fit the old generation. */
  static byte[] bytes(Path path) throws IOException {
    long mebibytesMax = Math.min(Runtime.getRuntime().maxMemory() / 4, Integer.MAX_VALUE) >> 20;
    if (Files.size(path) > mebibytesMax << 20) {
      throw new TooLargeException(path, mebibytesMax);
    }
    return Files.readAllBytes(path);
  }

  /** Replaces the directory's manifest: temporary file, fsync, rename, fsync of the directory. Durable when it returns. */
  void write(Path directory, FailPoint failPoint) throws IOException {
    Path temporary = directory.resolve(FileNames.MANIFEST + FileNames.TEMPORARY);
    try (FileChannel channel = PrivateFiles.write(temporary)) {
      ByteBuffer bytes = ByteBuffer.wrap(encode());
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    } catch (IOException e) {
      throw NoSpaceException.from(e);
    }
    failPoint.reached(FailPoints.MANIFEST_BEFORE_RENAME);
    Files.move(temporary, directory.resolve(FileNames.MANIFEST), StandardCopyOption.ATOMIC_MOVE);
    failPoint.reached(FailPoints.MANIFEST_BEFORE_DIRECTORY_SYNC);
    syncDirectory(directory);
    failPoint.reached(FailPoints.MANIFEST_AFTER_DIRECTORY_SYNC);
  }

  /** Makes creations and renames in a directory durable. */
  static void syncDirectory(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
