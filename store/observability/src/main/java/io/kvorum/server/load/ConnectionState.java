package io.kvorum.server.load;

/** What the calls of one connection have in common. Only its event loop uses this class. */
final class ConnectionState {
  /** Most calls have the same caller as the one before them. */
  Caller latestCaller;

  int openKeepAliveStreams;
  int unchargedCancellations;

  ConnectionState(Caller origin) {
    this.latestCaller = origin;
  }
}
