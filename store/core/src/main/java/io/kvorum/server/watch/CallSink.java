package io.kvorum.server.watch;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.front.OutboundBudget;
import io.kvorum.server.share.Resource;

/** Calls made by the watch thread alone. An interceptor may end the call at any time; what is sent after that goes nowhere. */
final class CallSink implements WatchSink {
  private static final System.Logger LOG = System.getLogger(WatchService.class.getName());

  /** Each stream buffers some events that no budget counts, so a client's further streams get smaller buffers. */
  private static final int FULL_BUFFER_STREAMS = 256;

  private static final int SMALL_BUFFER_BYTES = 2 << 10;

  private final long uncountedBytes;
  private final ServerCall<WatchRequest, WatchMessage> call;
  private final WatchMemory memory;

  /** Null for a caller in this process, such as the JSON gateway. */
  private final OutboundBudget.Connection connection;

  private OutboundBudget.Held held;

  CallSink(ServerCall<WatchRequest, WatchMessage> call, WatchMemory memory) {
    this.call = call;
    this.memory = memory;
    this.connection = call.getAttributes().get(OutboundBudget.CONNECTION);
    boolean many = connection != null && memory.ledger().isEnforced() && memory.ledger().accountOf(call).held(Resource.STREAMS) > FULL_BUFFER_STREAMS;
    this.uncountedBytes = many ? SMALL_BUFFER_BYTES : OutboundBudget.SMALL_BYTES;
    if (many) {
      call.setOnReadyThreshold(SMALL_BUFFER_BYTES);
    }
  }

  @Override
  public boolean isInProcess() {
    return connection == null;
  }

  @Override
  public boolean canSend(long bytes, long events) {
    return connection == null
        ? MemoryShares.decodedBytes(bytes, events) <= Math.min(Integer.MAX_VALUE, Math.min(memory.shares().responseHeapBytes(), memory.ledger().heap().besideDataBytes()))
        : bytes <= connection.responseBytesMax();
  }

  @Override
  public boolean reserve(long bytes) {
    release();
    if (bytes <= uncountedBytes) {
      return true;
    }
    if (connection == null) {
      return memory.reserveLocal(this, memory.ledger().accountOf(call), bytes);
    }
    held = connection.tryHoldEvents(call, bytes);
    return held != null;
  }

  @Override
  public void release() {
    if (connection == null) {
      memory.releaseLocal(this);
    } else if (held != null) {
      held.release();
      held = null;
    }
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void send(WatchMessage message) {
    try {
      // The in-process transport may read the message later, on another thread.
      call.sendMessage(connection == null ? message.inMemory() : message);
      if (held != null && call.isReady()) {
        release();
      }
    } catch (IllegalStateException ended) {
      LOG.log(System.Logger.Level.DEBUG, "response to a watch stream that has ended", ended);
    }
  }

  @Override
  public void request(int count) {
    call.request(count);
  }

  @Override
  public void close(Status status) {
    try {
      call.close(status, new Metadata());
    } catch (IllegalStateException ended) {
      LOG.log(System.Logger.Level.DEBUG, "watch stream had ended already", ended);
    }
  }
}
