package io.kvorum.server.backup;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.v1.BackupBeginRequest;
import io.kvorum.protocol.v1.BackupBeginResponse;
import io.kvorum.protocol.v1.BackupContentHashRequest;
import io.kvorum.protocol.v1.BackupContentHashResponse;
import io.kvorum.protocol.v1.BackupDigestRequest;
import io.kvorum.protocol.v1.BackupDigestResponse;
import io.kvorum.protocol.v1.BackupEndRequest;
import io.kvorum.protocol.v1.BackupFile;
import io.kvorum.protocol.v1.BackupKeepAliveRequest;
import io.kvorum.protocol.v1.BackupLogChunk;
import io.kvorum.protocol.v1.BackupLogEntry;
import io.kvorum.protocol.v1.BackupLogRequest;
import io.kvorum.protocol.v1.BackupSegmentChunk;
import io.kvorum.protocol.v1.BackupSegmentRequest;
import io.kvorum.server.backup.repository.BackupException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** A member's frozen state, as its reader has it: kept alive until closed, its content hash being computed meanwhile. One thread. */
final class RunningBackup implements AutoCloseable {
  private static final int LIMIT_SECONDS = 120;
  private static final long ALIVE_SECONDS = 30;
  private static final int STREAM_ATTEMPTS = 3;
  private static final long FREEZE_SECONDS = 60;

  final BackupBeginResponse begun;
  private final Source source;
  private final ScheduledExecutorService alive;
  private final FutureTask<BackupContentHashResponse> hash;

  private RunningBackup(Source source, BackupBeginResponse begun) {
    this.source = source;
    this.begun = begun;
    BackupContentHashRequest request = BackupContentHashRequest.newBuilder().setHandle(begun.getHandle()).build();
    this.hash = new FutureTask<>(() -> source.longAnswer(calls -> calls.contentHash(request)));
    Thread.ofVirtual().name("backup-hash").start(hash);
    this.alive = Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().name("backup-alive").factory());
    alive.scheduleWithFixedDelay(this::touch, ALIVE_SECONDS, ALIVE_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * @param run its name, the same when it is run again
   * @param afterIndex 0 for a full backup
   */
  static RunningBackup begin(Source source, String run, long afterIndex, long afterTerm) throws IOException {
    BackupBeginRequest request =
        BackupBeginRequest.newBuilder().setRun(run).setAfterIndex(afterIndex).setAfterTerm(afterTerm).setLimitSeconds(LIMIT_SECONDS).build();
    return new RunningBackup(source, source.answer(FREEZE_SECONDS, calls -> calls.begin(request)));
  }

  private void touch() {
    try {
      source.answer(source.callSeconds, calls -> calls.keepAlive(BackupKeepAliveRequest.newBuilder().setHandle(begun.getHandle()).build()));
    } catch (IOException failed) {
      // The next call with the handle says why.
    }
  }

  /** Whole content of a small file. */
  byte[] read(BackupFile file) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    copy(file, content, bytes -> {});
    return content.toByteArray();
  }

  /** Copies a file. A connection that breaks on the way is taken up again where it broke. */
  void copy(BackupFile file, OutputStream into, LongConsumer progress) throws IOException {
    CRC32C crc = new CRC32C();
    byte[] buffer = new byte[0];
    long offset = 0;
    for (int attempt = 1; offset < file.getLength(); attempt++) {
      BackupSegmentRequest request = BackupSegmentRequest.newBuilder().setHandle(begun.getHandle()).setName(file.getName()).setOffset(offset).build();
      try {
        Iterator<BackupSegmentChunk> chunks = source.stream(calls -> calls.segment(request));
        while (chunks.hasNext()) {
          ByteString data = chunks.next().getData();
          buffer = buffer.length < data.size() ? new byte[data.size()] : buffer;
          data.copyTo(buffer, 0);
          offset += data.size();
          progress.accept(data.size());
          crc.update(buffer, 0, data.size());
          into.write(buffer, 0, data.size());
        }
        break;
      } catch (StatusRuntimeException failed) {
        IOException failure = source.failure(failed);
        if (attempt >= STREAM_ATTEMPTS || !(failure instanceof Source.LostException)) {
          throw failure;
        }
      }
    }
    if (offset != file.getLength() || (int) crc.getValue() != file.getCrc32C()) {
      throw new Source.LostException(source.endpoint + ": file " + file.getName() + ": size or checksum differs from what the member announced");
    }
  }

  BackupDigestResponse digest(BackupFile file) throws IOException {
    return source.longAnswer(calls -> calls.digest(BackupDigestRequest.newBuilder().setHandle(begun.getHandle()).setName(file.getName()).build()));
  }

  /** Takes messages with entries. */
  interface LogSink {
    void take(BackupLogChunk chunk) throws IOException;
  }

  /** The log from an index up to the frozen entry. A stream that ends early, as it does during a slow upload, is resumed as long as each one brings an entry. */
  void log(long from, LogSink sink) throws IOException {
    long next = from;
    while (next <= begun.getIndex()) {
      BackupLogRequest request = BackupLogRequest.newBuilder().setHandle(begun.getHandle()).setFromIndex(next).build();
      try {
        Iterator<BackupLogChunk> chunks = source.stream(calls -> calls.log(request));
        while (chunks.hasNext()) {
          BackupLogChunk chunk = chunks.next();
          sink.take(chunk);
          next += chunk.getEntriesCount();
        }
        break;
      } catch (StatusRuntimeException failed) {
        IOException failure = source.failure(failed);
        if (next == request.getFromIndex() || !(failure instanceof Source.LostException)) {
          throw failure;
        }
      }
    }
    if (next != begun.getIndex() + 1) {
      throw new Source.LostException(source.endpoint + ": the member sent the log only up to entry " + (next - 1) + " instead of " + begun.getIndex());
    }
  }

  /** One entry up to the frozen one; empty if the member's log no longer has it. */
  Optional<BackupLogEntry> entry(long index) throws IOException {
    BackupLogRequest request = BackupLogRequest.newBuilder().setHandle(begun.getHandle()).setFromIndex(index).build();
    // Closing the context cancels the rest of the stream.
    try (Context.CancellableContext firstChunkOnly = Context.current().withCancellation()) {
      Context before = firstChunkOnly.attach();
      try {
        return Optional.of(source.stream(calls -> calls.log(request)).next().getEntries(0));
      } finally {
        firstChunkOnly.detach(before);
      }
    } catch (StatusRuntimeException failed) {
      IOException failure = source.failure(failed);
      if (failure instanceof BackupException gap && gap.reason() == BackupException.Reason.DELTA_GAP) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  boolean hasContentHash() {
    return hash.isDone();
  }

  /** What the member says its content is; waits for it. */
  BackupContentHashResponse contentHash() throws IOException {
    try {
      return hash.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failed ? failed : new IOException(e.getCause());
    }
  }

  /**
   * The backup is complete: the member and those that it tells keep the log behind it for the chain.
   *
   * @throws IOException when the member does not say so; the log may be cut before the next delta
   */
  void complete(String chain) throws IOException {
    end(chain);
  }

  private void end(String chain) throws IOException {
    source.answer(source.callSeconds, calls -> calls.end(BackupEndRequest.newBuilder().setHandle(begun.getHandle()).setChain(chain).build()));
  }

  @Override
  public void close() {
    alive.shutdownNow();
    hash.cancel(true);
    try {
      end("");
    } catch (IOException failed) {
      // It ends by itself.
    }
  }
}
