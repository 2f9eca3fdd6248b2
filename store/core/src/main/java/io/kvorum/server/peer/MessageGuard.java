package io.kvorum.server.peer;

import io.kvorum.protocol.internal.RaftMessages;

/** Sees each batch of Raft messages on the transport's thread, in both directions. */
public interface MessageGuard {
  /** Adds what the receiver's guard needs to know. */
  void annotate(long to, RaftMessages.Builder batch);

  /** Returns whether Raft may see the batch. */
  boolean admits(long from, RaftMessages batch);
}
