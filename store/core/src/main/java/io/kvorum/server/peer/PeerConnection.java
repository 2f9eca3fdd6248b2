package io.kvorum.server.peer;

import static io.kvorum.server.peer.HandshakeTimeouts.SINGLE_CALL_MILLIS;
import static io.kvorum.server.peer.HandshakeTimeouts.TIMEOUT_MILLIS_MIN;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.protocol.internal.StreamEnd;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.front.ExtensionFrames;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * One connection to a peer, with at most one stream of messages. It runs on the transport's thread,
 * and only {@link #channel} may be called on others. {@link PeerLink} decides when to open it.
 */
final class PeerConnection {
  private static final CallOptions OPTIONS = CallOptions.DEFAULT.withOnReadyThreshold(1 << 20);

  enum State {
    /** There is no channel. */
    CLOSED,
    /** The channel has no stream. */
    IDLE,
    /** The peer has not accepted the stream yet. */
    OPENING,
    /** The stream carries messages. */
    UP
  }

  /** Hears of the transitions that the peer or the network has caused, after each one. */
  interface Listener {
    void accepted(PeerConnection connection);

    void ended(PeerConnection connection, boolean wasUp, Status status, Metadata trailers);

    /** Flow control may allow another batch. */
    void drain();

    /** Messages have arrived on the {@link ReturnPath}. Any thread calls this. */
    void received(RaftMessages batch);
  }

  private final boolean bulk;
  private final PeerChannels channels;
  private final SilenceWatch silence;
  private final Executor loop;
  private final Listener listener;
  private State state = State.CLOSED;
  private Stream stream;
  private volatile ManagedChannel channel;

  PeerConnection(
      boolean bulk, PeerChannels channels, SilenceWatch silence, Executor loop, Listener listener) {
    this.bulk = bulk;
    this.channels = channels;
    this.silence = silence;
    this.loop = loop;
    this.listener = listener;
  }

  /** Makes every transition. A stream exists only while the connection is opening or up. */
  private void enter(State next) {
    boolean allowed =
        switch (next) {
          case OPENING -> state == State.CLOSED || state == State.IDLE;
          case UP -> state == State.OPENING;
          case IDLE -> state == State.OPENING || state == State.UP;
          case CLOSED -> true;
        };
    if (!allowed) {
      throw new IllegalStateException("a peer connection cannot go from " + state + " to " + next);
    }
    state = next;
    stream = next == State.UP ? stream : null;
  }

  State state() {
    return state;
  }

  /** Returns null unless the connection is opening or up. */
  Stream stream() {
    return stream;
  }

  /** Returns null while the connection is closed. */
  ManagedChannel channel() {
    return channel;
  }

  /** Asks for a stream, and dials first if necessary. A failed dial leaves it closed. */
  void open(PeerUrls.Endpoint target, Metadata headers, Consumer<String> failed) {
    if (state == State.CLOSED) {
      // The control connection keeps trying, so it soon gives up a handshake that stays silent.
      long patience = bulk ? SINGLE_CALL_MILLIS : TIMEOUT_MILLIS_MIN;
      channel = channels.open(target, failed, patience, offer -> loop.execute(() -> take(offer)));
    }
    enter(State.OPENING);
    stream = new Stream(bulk ? OPTIONS : OPTIONS.withWaitForReady());
    headers.put(bulk ? PeerIdentity.BULK : PeerIdentity.RETURN_PATH, "true");
    headers.put(PeerIdentity.KEEP_ALIVE_MILLIS, Long.toHexString(silence.keepAliveMillis()));
    stream.call.start(stream, headers);
    stream.call.request(2);
  }

  /** An offer precedes the acceptance. One from a connection that was given up is not ready. */
  private void take(ExtensionFrames frames) {
    if (state == State.OPENING && frames.isReady()) {
      stream.frames = frames;
    }
  }

  private void accepted(Stream which) {
    if (which.isOpening()) {
      enter(State.UP);
      listener.accepted(this);
    }
  }

  private void ended(Stream which, Status status, Metadata trailers) {
    if (!which.hasEnded()) {
      boolean wasUp = state == State.UP;
      enter(State.IDLE);
      listener.ended(this, wasUp, status, trailers);
    }
  }

  boolean isReady() {
    return state == State.UP
        && (stream.frames == null ? stream.call.isReady() : stream.frames.isReady());
  }

  /** Sends a batch. The connection must be {@linkplain #isReady ready}. */
  void send(RaftMessages messages) {
    if (stream.frames == null) {
      stream.call.sendMessage(messages);
    } else {
      stream.frames.send(messages, stream::onReady);
    }
  }

  /** Cancels the stream, and then closes the connection. */
  void hangUp(String why) {
    if (stream != null) {
      stream.call.cancel(why, null);
    }
    close();
  }

  void close() {
    enter(State.CLOSED);
    if (channel != null) {
      channel.shutdownNow();
      channel = null;
    }
  }

  /** One attempt at a stream. Its callbacks come on any thread, and move to the transport's. */
  final class Stream extends ClientCall.Listener<StreamEnd> {
    private final ClientCall<RaftMessages, StreamEnd> call;

    /** Replaces the call. Null behind an HTTP/2 proxy. */
    private ExtensionFrames frames;

    private Stream(CallOptions options) {
      this.call = silence.interceptCall(PeerGrpc.getMessagesMethod(), options, channel);
    }

    boolean hasEnded() {
      return this != stream;
    }

    boolean isOpening() {
      return !hasEnded() && state == State.OPENING;
    }

    /** Shows the member that this direction works too. */
    void keepAlive() {
      if (!hasEnded() && frames != null && isReady()) {
        send(RaftMessages.getDefaultInstance());
      }
    }

    @Override
    public void onMessage(StreamEnd response) {
      if (response.hasReturned()) {
        listener.received(response.getReturned());
      } else if (response.getKeepsAlive()) {
        loop.execute(() -> accepted(this));
      } else {
        loop.execute(this::refuseOldPeer);
      }
      call.request(1);
    }

    /** A peer that {@link PeerGate} refuses would otherwise send its messages on this stream. */
    private void refuseOldPeer() {
      ended(this, Status.FAILED_PRECONDITION.withDescription(PeerIdentity.TOO_OLD), new Metadata());
      call.cancel(PeerIdentity.TOO_OLD, null);
    }

    @Override
    public void onReady() {
      loop.execute(listener::drain);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      loop.execute(() -> ended(this, status, trailers));
    }
  }
}
