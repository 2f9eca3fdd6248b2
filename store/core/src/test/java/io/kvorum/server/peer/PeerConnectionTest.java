package io.kvorum.server.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.protocol.internal.StreamEnd;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.peer.PeerConnection.State;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class PeerConnectionTest {
  private static final PeerUrls.Endpoint TARGET = PeerUrls.parse("http://127.0.0.1:1");
  private static final RaftMessages BATCH = RaftMessages.newBuilder().setFoundingId(7).build();

  @AutoClose private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(0);
  private final Queue<Runnable> loop = new ArrayDeque<>();
  private final List<FakeChannel> dialled = new ArrayList<>();
  private final List<FakeCall> calls = new ArrayList<>();
  private final List<String> heard = new ArrayList<>();
  private PeerConnection connection = connection(false, this::dial);

  @ParameterizedTest
  @CsvSource({
    "OPENING, accept, UP, accepted in UP",
    "OPENING, end, IDLE, ended in IDLE",
    "UP, accept, UP,",
    "UP, end, IDLE, lost in IDLE",
    "IDLE, accept, IDLE,",
    "IDLE, end, IDLE,",
    "CLOSED, accept, CLOSED,",
    "CLOSED, end, CLOSED,"
  })
  void thePeerMovesOnlyAConnectionWithAStream(State from, String event, State to, String report) {
    reach(from);

    if (event.equals("accept")) {
      calls.getLast().accept();
    } else {
      calls.getLast().end();
    }
    assertThat(connection.state()).as("outside the transport's thread").isEqualTo(from);
    runLoop();

    assertState(to);
    assertThat(heard).isEqualTo(report == null ? List.of() : List.of(report));
  }

  @ParameterizedTest
  @EnumSource(State.class)
  void hangingUpClosesAnyConnectionWithoutAReport(State from) {
    reach(from);
    boolean hadStream = connection.stream() != null;

    connection.hangUp("enough");
    calls.getLast().end();
    runLoop();

    assertState(State.CLOSED);
    assertThat(dialled.getLast().isShutdown()).isTrue();
    assertThat(calls.getLast().cancelled).isEqualTo(hadStream ? "enough" : null);
    assertThat(heard).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"OPENING", "UP"})
  void aSecondStreamIsRefused(State from) {
    reach(from);

    assertThatIllegalStateException().isThrownBy(this::open).withMessageContaining(from.name());

    assertState(from);
    assertThat(calls).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"IDLE, 1", "CLOSED, 2"})
  void aNewStreamIgnoresTheCallbacksOfTheFormerOne(State from, int channels) {
    reach(from);
    open();

    calls.getFirst().accept();
    calls.getFirst().end();
    runLoop();

    assertState(State.OPENING);
    assertThat(heard).isEmpty();
    assertThat(dialled).hasSize(channels);
  }

  @Test
  void theAcceptanceOfAnOldReleaseEndsTheStream() {
    reach(State.OPENING);

    calls.getLast().listener.onMessage(StreamEnd.getDefaultInstance());
    runLoop();

    assertState(State.IDLE);
    assertThat(heard).containsExactly("ended in IDLE");
    assertThat(calls.getLast().cancelled).contains("release before 0.8");
  }

  @Test
  void aFailedDialLeavesTheConnectionClosed() {
    connection =
        connection(
            false,
            (_, _, _, _) -> {
              throw new IllegalArgumentException("no TLS");
            });

    assertThatIllegalArgumentException().isThrownBy(this::open);

    assertState(State.CLOSED);
  }

  @Test
  void messagesFollowFlowControlInBothDirections() {
    reach(State.UP);
    FakeCall call = calls.getLast();

    connection.send(BATCH);
    call.ready = false;
    assertThat(connection.isReady()).isFalse();
    call.listener.onReady();
    call.listener.onMessage(StreamEnd.newBuilder().setReturned(BATCH).build());
    runLoop();

    assertThat(call.sent).containsExactly(BATCH);
    assertThat(heard).containsExactly("received 7", "drain");
  }

  @ParameterizedTest
  @CsvSource({"false, kvorum-return-path, true, 1000", "true, kvorum-bulk, false, 15000"})
  void eachKindHasItsHeaderAndItsPatience(boolean bulk, String header, boolean waits, long millis) {
    connection = connection(bulk, this::dial);

    open();

    FakeCall call = calls.getLast();
    assertThat(call.headers.keys()).containsExactlyInAnyOrder(header, "kvorum-keepalive-millis");
    assertThat(call.headers.get(PeerIdentity.KEEP_ALIVE_MILLIS)).isEqualTo("1f4");
    assertThat(call.options.isWaitForReady()).isEqualTo(waits);
    assertThat(dialled.getLast().patienceMillis).isEqualTo(millis);
  }

  /** Every state is reached with one call, so that its callbacks can still arrive. */
  private void reach(State state) {
    open();
    switch (state) {
      case OPENING -> {}
      case UP -> calls.getLast().accept();
      case IDLE -> calls.getLast().end();
      case CLOSED -> connection.close();
    }
    runLoop();
    assertState(state);
    heard.clear();
  }

  private void assertState(State state) {
    assertThat(connection.state()).isEqualTo(state);
    assertThat(connection.channel() == null).isEqualTo(state == State.CLOSED);
    assertThat(connection.stream() != null).isEqualTo(state == State.OPENING || state == State.UP);
    assertThat(connection.isReady()).isEqualTo(state == State.UP);
  }

  private void open() {
    connection.open(TARGET, new Metadata(), _ -> {});
  }

  private void runLoop() {
    while (!loop.isEmpty()) {
      loop.remove().run();
    }
  }

  private ManagedChannel dial(Object target, Object failed, long patienceMillis, Object offered) {
    dialled.add(new FakeChannel(patienceMillis));
    return dialled.getLast();
  }

  private PeerConnection connection(boolean bulk, PeerChannels channels) {
    var silence = new SilenceWatch(timer, 1_000, CompletableFuture::new);
    return new PeerConnection(bulk, channels, silence, loop::add, new Recorder());
  }

  private final class Recorder implements PeerConnection.Listener {
    @Override
    public void accepted(PeerConnection which) {
      heard.add("accepted in " + which.state());
    }

    @Override
    public void ended(PeerConnection which, boolean wasUp, Status status, Metadata trailers) {
      heard.add((wasUp ? "lost in " : "ended in ") + which.state());
    }

    @Override
    public void drain() {
      heard.add("drain");
    }

    @Override
    public void received(RaftMessages batch) {
      heard.add("received " + batch.getFoundingId());
    }
  }

  private final class FakeChannel extends ManagedChannel {
    private final long patienceMillis;
    private boolean shutdown;

    FakeChannel(long patienceMillis) {
      this.patienceMillis = patienceMillis;
    }

    @Override
    @SuppressWarnings("unchecked") // A connection calls only the method Messages.
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      calls.add(new FakeCall(options));
      return (ClientCall<Q, A>) calls.getLast();
    }

    @Override
    public String authority() {
      return "peer";
    }

    @Override
    public ManagedChannel shutdown() {
      throw new UnsupportedOperationException("a graceful shutdown would wait for the stream");
    }

    @Override
    public ManagedChannel shutdownNow() {
      shutdown = true;
      return this;
    }

    @Override
    public boolean isShutdown() {
      return shutdown;
    }

    @Override
    public boolean isTerminated() {
      return shutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return shutdown;
    }
  }

  private static final class FakeCall extends ClientCall<RaftMessages, StreamEnd> {
    private final CallOptions options;
    private final List<RaftMessages> sent = new ArrayList<>();
    private Listener<StreamEnd> listener;
    private Metadata headers;
    private String cancelled;
    private boolean ready = true;

    FakeCall(CallOptions options) {
      this.options = options;
    }

    void accept() {
      listener.onMessage(StreamEnd.newBuilder().setKeepsAlive(true).build());
    }

    void end() {
      listener.onClose(Status.UNAVAILABLE, new Metadata());
    }

    @Override
    public void start(Listener<StreamEnd> listener, Metadata headers) {
      this.listener = listener;
      this.headers = headers;
    }

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(String message, Throwable cause) {
      cancelled = message;
    }

    @Override
    public void halfClose() {}

    @Override
    public void sendMessage(RaftMessages message) {
      sent.add(message);
    }
  }
}
