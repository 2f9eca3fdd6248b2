package io.kvorum.server.peer;

import io.kvorum.protocol.internal.RaftMessages;

/**
 * The response side of the stream that another member has opened to this one. It carries the
 * messages for that member while this member cannot connect to it, for example because the proxy in
 * front of it has stopped accepting connections. Thread-safe.
 */
interface ReturnPath {
  /** Whether the stream still exists. */
  boolean isOpen();

  /** Whether flow control allows another batch. */
  boolean isReady();

  /** Sets what runs whenever {@link #isReady} becomes true. */
  void onReady(Runnable listener);

  /** Sends a batch, or drops it if the stream has ended. */
  void send(RaftMessages batch);
}
