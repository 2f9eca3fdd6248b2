package io.kvorum.server.migrate;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.bbolt.ByteSink;
import io.kvorum.protocol.etcdserverpb.SnapshotResponse;
import io.kvorum.server.base.Digests;
import io.kvorum.server.kernel.BlockingResponseStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;

/**
 * One caller of Snapshot: bytes go in, messages of 32 KiB go out, no faster than the caller takes them. The thread that writes waits; a caller that takes nothing for ten minutes
 * is given up.
 */
final class SnapshotStream implements ByteSink {
  private static final int BLOB_BYTES = 32 << 10;

  /** Messages are sent in bursts of this many, so that the event loop wakes up and writes to the socket once for all of them. */
  private static final int BURST_MESSAGES = 16;

  private static final int STALL_SECONDS = 600;

  private final BlockingResponseStream<SnapshotResponse> responses;
  private final MessageDigest digest = Digests.sha256();
  private ByteBuffer blob = ByteBuffer.allocate(BLOB_BYTES);
  private final List<SnapshotResponse> burst = new ArrayList<>(BURST_MESSAGES);
  private String version;
  private long remaining;

  /** To be made while the call is being taken: later no handler can be set. */
  SnapshotStream(ServerCallStreamObserver<SnapshotResponse> observer) {
    this.responses = new BlockingResponseStream<>(observer, "snapshot");
  }

  /**
   * @param total bytes of the file
   * @param storageVersion of its content
   */
  void begin(long total, String storageVersion) {
    version = storageVersion;
    remaining = total;
  }

  @Override
  public void write(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      int part = Math.min(bytes.remaining(), blob.remaining());
      blob.put(blob.position(), bytes, bytes.position(), part);
      blob.position(blob.position() + part);
      bytes.position(bytes.position() + part);
      if (!blob.hasRemaining()) {
        flush();
      }
    }
  }

  private void flush() {
    byte[] full = blob.array();
    int length = blob.position();
    digest.update(full, 0, length);
    remaining -= length;
    queue(full, length);
    if (burst.size() == BURST_MESSAGES) {
      sendBurst();
    }
    blob = ByteBuffer.allocate(BLOB_BYTES);
  }

  /** Sends what is left, the digest, and ends the stream. */
  void end() {
    if (blob.position() > 0) {
      flush();
    }
    byte[] sum = digest.digest();
    queue(sum, sum.length);
    sendBurst();
    responses.end();
  }

  private void sendBurst() {
    for (SnapshotResponse message : burst) {
      responses.send(message, STALL_SECONDS);
    }
    burst.clear();
  }

  private void queue(byte[] bytes, int length) {
    burst.add(
        SnapshotResponse.newBuilder()
            .setRemainingBytes(remaining)
            .setBlob(UnsafeByteOperations.unsafeWrap(bytes, 0, length))
            .setVersion(version)
            .build());
  }

  void fail(StatusRuntimeException reason) {
    responses.fail(reason);
  }
}
