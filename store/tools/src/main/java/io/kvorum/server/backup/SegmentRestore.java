package io.kvorum.server.backup;

import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.protocol.internal.BackupState;
import io.kvorum.server.backup.repository.BackupManifest.Segment;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/**
 * Streams the segments of a full backup into an empty store, which receives them like a snapshot of
 * a leader. One thread downloads, decrypts, hashes and decompresses them while another rebuilds
 * them, so nothing is on the disk twice.
 */
final class SegmentRestore {
  private static final int BLOCK_BYTES = 256 << 10;
  private static final int BLOCKS_MAX = 64;

  /** A block that the store is given, and whose buffer is free when it has taken it. */
  @SuppressWarnings("ArrayRecordComponent") // It is never compared.
  private record Write(byte[] buffer, Future<?> done) {}

  private final Repository repository;
  private final IncomingSnapshot incoming;
  private final ExecutorService rebuilder;
  private final Progress progress;
  private final Deque<Write> writes = new ArrayDeque<>();

  /** The store must get no more bytes after a failure. Only the rebuilder uses this. */
  private boolean failed;

  private SegmentRestore(
      Repository repository,
      IncomingSnapshot incoming,
      ExecutorService rebuilder,
      Progress progress) {
    this.repository = repository;
    this.incoming = incoming;
    this.rebuilder = rebuilder;
    this.progress = progress;
  }

  /** Fills the store, and the empty directory that {@link MvccStore#install} then needs. */
  static void run(
      Repository repository,
      BackupState state,
      List<Segment> segments,
      MvccStore store,
      Path directory,
      Progress progress)
      throws IOException {
    // The store takes the checksums from its own manifest, which is the first file.
    List<SnapshotFiles.Entry> files = new ArrayList<>();
    files.add(new SnapshotFiles.Entry(state.getManifestName(), state.getManifest().size(), 0));
    segments.forEach(one -> files.add(new SnapshotFiles.Entry(one.name(), one.bytes(), 0)));
    try (IncomingSnapshot incoming = store.receive(files);
        ExecutorService rebuilder = BackgroundTasks.thread("restore-rebuild")) {
      incoming.write(state.getManifestName(), 0, state.getManifest().asReadOnlyByteBuffer());
      SegmentRestore restore = new SegmentRestore(repository, incoming, rebuilder, progress);
      for (Segment segment : segments) {
        restore.copy(segment);
      }
      for (Write write : restore.writes) {
        BackgroundTasks.await(write.done());
      }
      incoming.finish(directory);
    }
  }

  private void copy(Segment segment) throws IOException {
    try (InputStream in = Restoring.open(repository, segment)) {
      long offset = 0;
      int length;
      do {
        byte[] buffer = freeBuffer(in);
        length = in.readNBytes(buffer, 0, buffer.length);
        if (length > 0) {
          submit(segment.name(), offset, buffer, length);
        }
        offset += length;
        progress.advance(length);
      } while (length == BLOCK_BYTES);
    }
  }

  private byte[] freeBuffer(InputStream current) throws IOException {
    if (writes.size() < BLOCKS_MAX) {
      return new byte[BLOCK_BYTES];
    }
    Write oldest = writes.removeFirst();
    try {
      BackgroundTasks.await(oldest.done());
      return oldest.buffer();
    } catch (IOException | RuntimeException refused) {
      // If the object is damaged, its end says so and marks it for the next backup to replace.
      current.transferTo(OutputStream.nullOutputStream());
      throw refused;
    }
  }

  private void submit(String name, long offset, byte[] buffer, int length) {
    Future<?> done =
        rebuilder.submit(() -> {
          if (!failed) {
            failed = true;
            incoming.write(name, offset, ByteBuffer.wrap(buffer, 0, length));
            failed = false;
          }
          return null;
        });
    writes.addLast(new Write(buffer, done));
  }
}
