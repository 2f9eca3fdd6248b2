package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Reads from a disk and discards all changes, which shows what opening a log would find. */
public record DryRunDisk(Disk real) implements Disk {
  private record ReadOnlyFile(Optional<DiskFile> real) implements DiskFile {
    @Override
    public long size() throws IOException {
      return real.isPresent() ? real.get().size() : 0;
    }

    @Override
    public int read(ByteBuffer into, long position) throws IOException {
      return real.isPresent() ? real.get().read(into, position) : 0;
    }

    @Override
    public void write(ByteBuffer bytes, long position) {
      bytes.position(bytes.limit());
    }

    @Override
    public void force() {}

    @Override
    public void close() throws IOException {
      if (real.isPresent()) {
        real.get().close();
      }
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return real.list(directory);
  }

  @Override
  public DiskFile open(Path file, boolean writable) throws IOException {
    return new ReadOnlyFile(Optional.of(real.open(file, false)));
  }

  @Override
  public DiskFile create(Path file) {
    return new ReadOnlyFile(Optional.empty());
  }

  @Override
  public void createDirectory(Path directory) {}

  @Override
  public void rename(Path from, Path to) {}

  @Override
  public void delete(Path file) {}

  @Override
  public void syncDirectory(Path directory) {}
}
