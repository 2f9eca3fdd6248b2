package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;

/** Files in memory whose durable content a test can damage, also while they are open. */
final class DamagingDisk implements Disk {
  private static final int BLOCK_BYTES = 4096;

  private static final class Content implements DiskFile {
    byte[] bytes = new byte[0];
    byte[] forced = new byte[0];
    int forces;
    int badBlockAt = -1;

    @Override
    public synchronized long size() {
      return bytes.length;
    }

    @Override
    public synchronized void write(ByteBuffer from, long position) {
      if (position + from.remaining() > bytes.length) {
        bytes = Arrays.copyOf(bytes, (int) position + from.remaining());
      }
      from.get(bytes, (int) position, from.remaining());
    }

    @Override
    public synchronized int read(ByteBuffer into, long position) throws IOException {
      int count = Math.clamp(bytes.length - position, 0, into.remaining());
      if (badBlockAt >= 0 && position < badBlockAt + BLOCK_BYTES && position + count > badBlockAt) {
        throw new IOException("Input/output error");
      }
      into.put(bytes, (int) Math.min(position, bytes.length), count);
      return count;
    }

    @Override
    public synchronized void force() {
      forced = bytes.clone();
      forces++;
    }

    @Override
    public void close() {}

    int used() {
      int end = bytes.length;
      while (end > 1 && bytes[end - 1] == 0) {
        end--;
      }
      return end;
    }
  }

  private final Map<Path, Content> files = new ConcurrentSkipListMap<>();

  /** Returns the files as they are now, for a process that starts after this one was killed. */
  DamagingDisk afterKill() {
    DamagingDisk after = new DamagingDisk();
    files.forEach((path, content) -> {
      Content copy = new Content();
      copy.bytes = content.bytes.clone();
      copy.forced = content.forced;
      copy.badBlockAt = content.badBlockAt;
      after.files.put(path, copy);
    });
    return after;
  }

  void loseUnforcedWrites(Path file) {
    files.get(file).bytes = files.get(file).forced.clone();
  }

  int forces(Path file) {
    return files.get(file).forces;
  }

  void flip(Path file, int offset) {
    files.get(file).bytes[offset] ^= 0x10;
  }

  void failReads(Path file, int blockAt) {
    files.get(file).badBlockAt = blockAt;
  }

  void deleteAll(Path directory) {
    files.keySet().removeIf(path -> path.startsWith(directory));
  }

  /** Flips a bit within the records or the header of any WAL file. */
  void flipUsedBit(Path directory, Random random) {
    Path file = anyWalFile(directory, random);
    flip(file, random.nextInt(files.get(file).used()));
  }

  /** Removes, truncates or zeroes a WAL file, or removes all. */
  void damageFileAsAWhole(Path directory, Random random) {
    Path file = anyWalFile(directory, random);
    Content content = files.get(file);
    switch (random.nextInt(4)) {
      case 0 -> delete(file);
      case 1 -> content.bytes = Arrays.copyOf(content.bytes, random.nextInt(content.used()));
      case 2 -> Arrays.fill(content.bytes, (byte) 0);
      default -> deleteAll(directory);
    }
  }

  void damageAny(Path directory, Random random) {
    Path file = anyWalFile(directory, random);
    Content content = files.get(file);
    int blockAt = random.nextInt(content.used()) / BLOCK_BYTES * BLOCK_BYTES;
    int blockEnd = Math.min(content.bytes.length, blockAt + BLOCK_BYTES);
    switch (random.nextInt(5)) {
      case 0 -> flipUsedBit(directory, random);
      case 1 -> Arrays.fill(content.bytes, blockAt, blockEnd, (byte) 0);
      case 2 -> failReads(file, blockAt);
      default -> damageFileAsAWhole(directory, random);
    }
    Content committed = files.get(directory.resolve(CommitMark.NAME));
    if (committed != null && random.nextInt(4) == 0) {
      committed.badBlockAt = 0;
    }
  }

  private Path anyWalFile(Path directory, Random random) {
    List<Path> wal =
        list(directory).stream()
            .filter(name -> SegmentHeader.sequenceOf(name) >= 0)
            .map(directory::resolve)
            .filter(path -> files.get(path).size() > 0)
            .toList();
    return random.nextBoolean() ? wal.getLast() : wal.get(random.nextInt(wal.size()));
  }

  @Override
  public void createDirectory(Path directory) {}

  @Override
  public List<String> list(Path directory) {
    return files.keySet().stream()
        .filter(path -> path.getParent().equals(directory))
        .map(path -> path.getFileName().toString())
        .toList();
  }

  @Override
  public DiskFile create(Path file) {
    Content content = new Content();
    files.put(file, content);
    return content;
  }

  @Override
  public DiskFile open(Path file, boolean writable) throws IOException {
    Content content = files.get(file);
    if (content == null) {
      throw new NoSuchFileException(file.toString());
    }
    return content;
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    files.put(to, (Content) open(from, true));
    files.remove(from);
  }

  @Override
  public void delete(Path file) {
    files.remove(file);
  }

  @Override
  public void syncDirectory(Path directory) {}
}
