package io.kvorum.server.peer;

import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.protocol.internal.SnapshotPart;
import io.kvorum.protocol.internal.SnapshotReply;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The sender's end of a snapshot transfer, whichever member opened the call. */
interface SnapshotCall extends AutoCloseable {
  /** Waits for flow control, and returns false if the call has ended. */
  boolean write(SnapshotPart part, long timeoutSeconds)
      throws StatusException, InterruptedException, TimeoutException;

  /** Returns the next reply, or null if the call has ended. */
  SnapshotReply read(long timeoutSeconds)
      throws StatusException, InterruptedException, TimeoutException;

  @Override
  void close();

  /** A call that the sender opened. */
  record Pushed(BlockingClientCall<SnapshotPart, SnapshotReply> call) implements SnapshotCall {
    @Override
    public boolean write(SnapshotPart part, long timeoutSeconds)
        throws StatusException, InterruptedException, TimeoutException {
      return call.write(part, timeoutSeconds, TimeUnit.SECONDS);
    }

    @Override
    public SnapshotReply read(long timeoutSeconds)
        throws StatusException, InterruptedException, TimeoutException {
      return call.read(timeoutSeconds, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
      call.cancel("transfer ended", null);
    }
  }
}
