package io.kvorum.server.watch;

import io.grpc.Status;

/** The network side of one watch stream. Called by the watch thread only, so that a stream's calls never overlap. */
interface WatchSink {
  /** Whether a response would go out without piling up in the transport's buffer. */
  boolean isReady();

  /** Whether the receiver is in this process, like the JSON gateway, and so does its work in {@link #send}. */
  default boolean isInProcess() {
    return false;
  }

  /** Whether a response of this size can ever be sent. */
  default boolean canSend(long bytes, long events) {
    return bytes <= Integer.MAX_VALUE;
  }

  /** Reserves buffer memory for the next response, and releases that of the one before. Returns false when there is none now. Called only when the sink is ready. */
  default boolean reserve(long bytes) {
    return true;
  }

  /** Releases the reserved memory: the transport has written the response, or the call is over. */
  default void release() {}

  /** Has read the whole message when it returns, if the message is {@link WatchMessage#streamed streamed}. */
  void send(WatchMessage message);

  /** Lets the client's next requests in. */
  void request(int count);

  void close(Status status);
}
