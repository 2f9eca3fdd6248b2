package io.kvorum.server.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The streams on which other members send messages to this one; only the end of its newest control stream says that a member has gone.
 * A message that consensus does not take (its queue
 * is full) is dropped: the protocol sends again. A member that gets removed is told so by the end of its stream.
 */
final class InboundStreams implements Members.Listener {
  private static final Log LOG = Log.of(InboundStreams.class);
  private static final StreamEnd ALIVE = StreamEnd.newBuilder().setKeepsAlive(true).build();
  private static final long KEEP_ALIVE_MILLIS_MIN = 50;
  /** A sender of frames sends one within two intervals. If none arrives for longer, the keepalives pause, so that it learns of that. */
  private static final int QUIET_INTERVALS_MAX = 4;

  private final RaftNode node;
  private final PeerTransport transport;
  private final Map<Long, Stream> newest = new ConcurrentHashMap<>();
  private final Set<Stream> open = ConcurrentHashMap.newKeySet();

  InboundStreams(RaftNode node, PeerTransport transport) {
    this.node = node;
    this.transport = transport;
  }

  /** @param frames null if the connection has none */
  Stream open(long from, StreamObserver<StreamEnd> out, ExtensionFrames frames, Metadata headers) {
    Stream stream = new Stream(from, (ServerCallStreamObserver<StreamEnd>) out);
    open.add(stream);
    stream.out.setOnCancelHandler(stream::ended);
    stream.out.setOnReadyHandler(() -> stream.readyListener.run());
    if (frames != null) {
      frames.offer(PeerService.MESSAGE_BYTES_MAX, stream::onFrames);
    }
    // Tells the other side that it was accepted.
    stream.respond(ALIVE);
    if (!headers.containsKey(PeerIdentity.BULK)) {
      newest.put(from, stream);
      transport.heard(from, stream);
    }
    Long wantedMillis = PeerGate.id(headers.get(PeerIdentity.KEEP_ALIVE_MILLIS));
    if (wantedMillis != null) {
      long millis = Math.max(KEEP_ALIVE_MILLIS_MIN, wantedMillis);
      stream.keepAlives = transport.loop().scheduleWithFixedDelay(() -> stream.keepAlive(frames), millis, millis, TimeUnit.MILLISECONDS);
    }
    return stream;
  }

  @Override
  public void changed(ClusterView view) {
    for (Stream stream : open) {
      if (view.isRemoved(stream.from)) {
        stream.close(Status.FAILED_PRECONDITION.withDescription(PeerIdentity.REMOVED));
      }
    }
  }

  /** Hands the messages of one member to consensus, whichever way they came. */
  static void deliver(RaftMessages batch, long from, RaftNode node, PeerTransport transport) {
    PeerMeter.Peer counts = transport.meter().of(from);
    counts.receivedBytes.add(batch.getSerializedSize());
    if (batch.getMessagesCount() == 0 || !transport.guard().admits(from, batch)) {
      return;
    }
    for (int i = 0; i < batch.getMessagesCount(); i++) {
      Message message;
      try {
        message = MessageCodec.decode(batch.getMessages(i));
      } catch (IllegalArgumentException e) {
        counts.receivedFailures.increment();
        LOG.warn("dropped a message from remote peer", "remote-peer-id", MemberIds.hex(from), "error", e.getMessage());
        continue;
      }
      if (message.from() != from) {
        continue;
      }
      if (message.type() == Message.Type.TIMEOUT_NOW) {
        counts.offeredTerm = message.term() + 1;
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
    private volatile Future<?> keepAlives;
    private long framesSeen;
    private long quietIntervals;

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
    public void send(RaftMessages batch) {
      respond(StreamEnd.newBuilder().setReturned(batch).build());
    }

    private synchronized void respond(StreamEnd response) {
      if (!closed) {
        out.onNext(response);
      }
    }

    private void keepAlive(ExtensionFrames frames) {
      long received = frames == null ? 0 : frames.framesReceived();
      quietIntervals = received > 0 && received == framesSeen ? quietIntervals + 1 : 0;
      framesSeen = received;
      if (!open.contains(this)) {
        keepAlives.cancel(false);
      } else if (quietIntervals <= QUIET_INTERVALS_MAX && out.isReady()) {
        respond(ALIVE);
      }
    }

    private void ended() {
      boolean wasOpen = open.remove(this);
      // Entries that arrive after the end of the control stream make a follower trust its leader again.
      if (newest.remove(from, this) || wasOpen && !newest.containsKey(from)) {
        node.peerClosed(from);
      }
    }

    /** Any thread; once. */
    private synchronized void close(Status status) {
      if (closed || out.isCancelled()) {
        return;
      }
      closed = true;
      open.remove(this);
      if (status.isOk()) {
        out.onCompleted();
      } else {
        out.onError(status.asRuntimeException());
      }
    }
  }
}
