package io.kvorum.files;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;

/** An open file of a {@link FaultyFileSystem}. */
final class FaultyChannel extends FileChannel {
  private final FileChannel channel;
  private final Path file;
  private final FaultyFileSystem.Hook hook;

  FaultyChannel(FileChannel channel, Path file, FaultyFileSystem.Hook hook) {
    this.channel = channel;
    this.file = file;
    this.hook = hook;
  }

  private FileChannel before(String call) throws IOException {
    hook.before(call, file);
    return channel;
  }

  @Override
  public int read(ByteBuffer bytes) throws IOException {
    return before("read").read(bytes);
  }

  @Override
  public int read(ByteBuffer bytes, long position) throws IOException {
    return before("read").read(bytes, position);
  }

  @Override
  public long read(ByteBuffer[] buffers, int offset, int length) throws IOException {
    return before("read").read(buffers, offset, length);
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    return before("write").write(bytes);
  }

  @Override
  public int write(ByteBuffer bytes, long position) throws IOException {
    return before("write").write(bytes, position);
  }

  @Override
  public long write(ByteBuffer[] buffers, int offset, int length) throws IOException {
    return before("write").write(buffers, offset, length);
  }

  @Override
  public long position() throws IOException {
    return channel.position();
  }

  @Override
  public FileChannel position(long position) throws IOException {
    channel.position(position);
    return this;
  }

  @Override
  public long size() throws IOException {
    return before("stat").size();
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    before("truncate").truncate(size);
    return this;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    before("fsync").force(metadata);
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    return before("read").transferTo(position, count, target);
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long position, long count)
      throws IOException {
    return before("write").transferFrom(source, position, count);
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
    return before("mmap").map(mode, position, size);
  }

  @Override
  public MemorySegment map(MapMode mode, long position, long size, Arena arena) throws IOException {
    return before("mmap").map(mode, position, size, arena);
  }

  @Override
  public FileLock lock(long position, long size, boolean shared) throws IOException {
    return before("lock").lock(position, size, shared);
  }

  @Override
  public FileLock tryLock(long position, long size, boolean shared) throws IOException {
    return before("lock").tryLock(position, size, shared);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    channel.close();
  }
}
