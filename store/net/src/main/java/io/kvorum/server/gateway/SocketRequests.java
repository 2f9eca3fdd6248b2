package io.kvorum.server.gateway;

import com.google.protobuf.Message;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The requests that come as messages of a WebSocket or as pieces of a streamed body, any number in each. The next message is taken when those of the one before have been sent on. */
final class SocketRequests implements Requests {
  private final Consumer<Consumer<byte[]>> receive;
  private final Executor threads;
  private final Parser parser;
  private Runnable onMore = () -> {};
  private Requests.Written message;
  private boolean waiting;
  private boolean ended;

  /**
   * @param receive runs an action with the next message, or with null after the last
   * @param threads where messages are read
   */
  SocketRequests(Consumer<Consumer<byte[]>> receive, Executor threads, Parser parser) {
    this.receive = receive;
    this.threads = threads;
    this.parser = parser;
  }

  /** Who asks again when a message has come. */
  void onMore(Runnable action) {
    this.onMore = action;
  }

  @Override
  public synchronized Message next() {
    Message next = message == null ? null : message.next();
    if (next == null && !over() && !waiting) {
      waiting = true;
      // From here on it no longer counts as held.
      message = null;
      receive.accept(bytes -> threads.execute(() -> take(bytes)));
    }
    return next;
  }

  private void take(byte[] bytes) {
    synchronized (this) {
      waiting = false;
      ended = bytes == null;
      message = ended ? null : new Requests.Written(new JsonValues(new String(bytes, StandardCharsets.UTF_8)), parser);
    }
    onMore.run();
  }

  @Override
  public synchronized boolean over() {
    return ended || (message != null && message.failed());
  }
}
