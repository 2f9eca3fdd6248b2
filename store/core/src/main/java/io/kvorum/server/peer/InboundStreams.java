package io.kvorum.server.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.internal.RaftMessage;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.protocol.internal.StreamEnd;
import io.kvorum.raft.Message;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.cluster.ClusterView;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.front.ExtensionFrames;
import io.kvorum.server.logging.Log;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The streams on which other members send messages to this one; of each member the newest counts. A message that consensus does not take (its queue
 * is full) is dropped: the protocol sends again. A member that gets removed is told so by the end of its stream.
 */
final class InboundStreams implements Members.Listener {
  private static final Log LOG = Log.of(InboundStreams.class);

  private final RaftNode node;
  private final PeerTransport transport;
  private final Map<Long, Stream> newest = new ConcurrentHashMap<>();

  InboundStreams(RaftNode node, PeerTransport transport) {
    this.node = node;
    this.transport = transport;
  }

  /** @param frames null if the connection has none */
  Stream open(long from, StreamObserver<StreamEnd> out, ExtensionFrames frames) {
    Stream stream = new Stream(from, (ServerCallStreamObserver<StreamEnd>) out);
    newest.put(from, stream);
    stream.out.setOnCancelHandler(stream::ended);
    stream.out.setOnReadyHandler(() -> stream.readyListener.run());
    if (frames != null) {
      frames.offer(PeerService.MESSAGE_BYTES_MAX, stream::onFrames);
    }
    // Tells the other side that it was accepted.
    out.onNext(StreamEnd.getDefaultInstance());
    return stream;
  }

  @Override
  public void changed(ClusterView view) {
    newest.forEach(
        (from, stream) -> {
          if (view.isRemoved(from)) {
            stream.close(Status.FAILED_PRECONDITION.withDescription(PeerIdentity.REMOVED));
          }
        });
  }

  /** Hands the messages of one member to consensus, whichever way they came. */
  static void deliver(RaftMessages batch, long from, RaftNode node, PeerTransport transport) {
    PeerMeter.Peer counts = transport.meter().of(from);
    counts.receivedBytes.add(batch.getSerializedSize());
    if (!transport.guard().admits(from, batch)) {
      return;
    }
    for (RaftMessage encoded : batch.getMessagesList()) {
      Message message;
      try {
        message = MessageCodec.decode(encoded);
      } catch (IllegalArgumentException e) {
        counts.receivedFailures.increment();
        LOG.warn("dropped a message from remote peer", "remote-peer-id", MemberIds.hex(from), "error", e.getMessage());
        continue;
      }
      if (message.from() != from) {
        continue;
      }
      if (message.type().isSnapshot()) {
        transport.fetchSnapshot(from);
      } else {
        node.receive(message);
      }
    }
  }

  final class Stream implements StreamObserver<RaftMessages>, ReturnPath {
    private final long from;
    private final ServerCallStreamObserver<StreamEnd> out;
    private final PeerMeter.Peer counts;
    private volatile Runnable readyListener = () -> {};
    private volatile boolean closed;

    Stream(long from, ServerCallStreamObserver<StreamEnd> out) {
      this.from = from;
      this.out = out;
      this.counts = transport.meter().of(from);
    }

    @Override
    public void onNext(RaftMessages batch) {
      deliver(batch, from, node, transport);
    }

    /** Frames count only while the stream lasts for which their sender was admitted. */
    private void onFrames(ByteBuffer batch) throws InvalidProtocolBufferException {
      if (!closed && !out.isCancelled()) {
        onNext(RaftMessages.parseFrom(batch));
      }
    }

    @Override
    public void onError(Throwable reason) {
      counts.receivedFailures.increment();
      ended();
    }

    @Override
    public void onCompleted() {
      ended();
      close(Status.OK);
    }

    @Override
    public synchronized boolean isOpen() {
      return !closed && newest.get(from) == this;
    }

    @Override
    public boolean isReady() {
      return out.isReady();
    }

    @Override
    public void onReady(Runnable listener) {
      readyListener = listener;
    }

    @Override
    public synchronized void send(RaftMessages batch) {
      if (!closed) {
        out.onNext(StreamEnd.newBuilder().setReturned(batch).build());
      }
    }

    private void ended() {
      if (newest.remove(from, this)) {
        node.peerClosed(from);
      }
    }

    /** Any thread; once. */
    private synchronized void close(Status status) {
      if (closed || out.isCancelled()) {
        return;
      }
      closed = true;
      if (status.isOk()) {
        out.onCompleted();
      } else {
        out.onError(status.asRuntimeException());
      }
    }
  }
}
