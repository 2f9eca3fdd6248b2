package io.kvorum.server.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.protocol.internal.PeerRepairGrpc;
import io.kvorum.protocol.internal.RepairCheckpointRequest;
import io.kvorum.protocol.internal.RepairRecordsRequest;
import io.kvorum.protocol.internal.RepairRecordsResponse;
import io.kvorum.protocol.internal.SnapshotChunk;
import io.kvorum.protocol.internal.SnapshotFile;
import io.kvorum.protocol.internal.SnapshotOffer;
import io.kvorum.protocol.internal.SnapshotPart;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.StateMachine;
import io.kvorum.server.kernel.BlockingResponseStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Gives a member with damaged files this member's records, or its whole checkpoint. */
public final class RepairService extends PeerRepairGrpc.PeerRepairImplBase {
  private static final int RECORDS_MAX = 4_096;
  private static final int RESPONSE_BYTES_MAX = 8 << 20;

  /** Each side of a checkpoint's transfer gives up after this long without progress. */
  static final int STALL_SECONDS = 60;

  private final MvccStore store;
  private final RaftNode node;
  private final StateMachine machine;
  private final Executor diskReaders;
  private final Executor senders;

  /** Both executors are bounded, and a call that they refuse fails. */
  public RepairService(
      MvccStore store,
      RaftNode node,
      StateMachine machine,
      Executor diskReaders,
      Executor senders) {
    this.store = store;
    this.node = node;
    this.machine = machine;
    this.diskReaders = diskReaders;
    this.senders = senders;
  }

  private interface Work {
    void run() throws IOException, InterruptedException, ExecutionException, TimeoutException;
  }

  private static void run(Executor executor, StreamObserver<?> observer, Work work) {
    try {
      executor.execute(() -> {
        try {
          work.run();
          observer.onCompleted();
        } catch (InterruptedException stopping) {
          Thread.currentThread().interrupt();
          fail(observer, "the member is stopping");
        } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
          fail(observer, e.getMessage() == null ? e.toString() : e.getMessage());
        }
      });
    } catch (RejectedExecutionException busy) {
      fail(observer, "the member is busy or stopping");
    }
  }

  private static void fail(StreamObserver<?> observer, String reason) {
    observer.onError(Status.UNAVAILABLE.withDescription(reason).asRuntimeException());
  }

  @Override
  public void records(
      RepairRecordsRequest request, StreamObserver<RepairRecordsResponse> observer) {
    run(diskReaders, observer, () -> observer.onNext(read(request)));
  }

  private RepairRecordsResponse read(RepairRecordsRequest request) {
    RepairRecordsResponse.Builder response = RepairRecordsResponse.newBuilder();
    int count = Math.min(RECORDS_MAX, Math.min(request.getMainsCount(), request.getSubsCount()));
    long bytes = 0;
    for (int i = 0; i < count && bytes < RESPONSE_BYTES_MAX; i++) {
      ByteString encoding = ByteString.EMPTY;
      try {
        Optional<byte[]> stored = store.storedRecord(request.getMains(i), request.getSubs(i));
        if (stored.isPresent()) {
          encoding = UnsafeByteOperations.unsafeWrap(stored.get());
        } else if (request.getMains(i) <= store.compactRevision()) {
          response.setCompacted(true);
        }
      } catch (UncheckedIOException failure) {
        StoreCorruptException.rethrowUnlessIn(failure);
      }
      response.addEncodings(encoding);
      bytes += encoding.size();
    }
    return response.build();
  }

  @Override
  public void checkpoint(RepairCheckpointRequest request, StreamObserver<SnapshotPart> observer) {
    BlockingResponseStream<SnapshotPart> stream =
        new BlockingResponseStream<>(
            (ServerCallStreamObserver<SnapshotPart>) observer, "checkpoint");
    long indexMin = Math.max(1, request.getIndexMin());
    run(
        senders,
        observer,
        () -> {
          if (store.checkpointIndex() < indexMin) {
            node.atPosition(position -> takeCheckpoint(position, indexMin))
                .thenCompose(durable -> durable)
                .get(STALL_SECONDS, TimeUnit.SECONDS);
          }
          try (SnapshotFiles files = store.snapshot()) {
            if (files.checkpoint().index() < indexMin) {
              throw new IOException("the member has not applied log entry " + indexMin + " yet");
            }
            send(files, stream);
          }
        });
  }

  private CompletableFuture<SnapshotMeta> takeCheckpoint(SnapshotMeta position, long indexMin) {
    try {
      return position.index() < indexMin
          ? CompletableFuture.completedFuture(position)
          : machine.beginCheckpoint(position, () -> {});
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void send(SnapshotFiles files, BlockingResponseStream<SnapshotPart> stream)
      throws IOException {
    SnapshotOffer.Builder offer = SnapshotOffer.newBuilder();
    for (SnapshotFiles.Entry entry : files.entries()) {
      offer.addFiles(
          SnapshotFile.newBuilder()
              .setName(entry.name())
              .setLength(entry.length())
              .setCrc32C(entry.crc32c()));
    }
    stream.send(SnapshotPart.newBuilder().setOffer(offer).build(), STALL_SECONDS);
    for (SnapshotFiles.Entry entry : files.entries()) {
      for (long offset = 0; offset < entry.length(); ) {
        ByteBuffer data = ByteBuffer.allocate(SnapshotFiles.CHUNK_BYTES);
        if (files.read(entry.name(), offset, data) < 0) {
          throw new IOException(entry.name() + " is shorter than " + entry.length() + " bytes");
        }
        SnapshotChunk.Builder chunk =
            SnapshotChunk.newBuilder().setName(entry.name()).setOffset(offset);
        offset += data.flip().remaining();
        chunk.setData(UnsafeByteOperations.unsafeWrap(data));
        stream.send(SnapshotPart.newBuilder().setChunk(chunk).build(), STALL_SECONDS);
      }
    }
  }
}
