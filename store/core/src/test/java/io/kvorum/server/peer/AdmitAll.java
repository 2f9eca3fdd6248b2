package io.kvorum.server.peer;

import io.kvorum.protocol.internal.RaftMessages;

/** The guard of a transport without a data directory. */
final class AdmitAll implements MessageGuard {
  @Override
  public void annotate(long to, RaftMessages.Builder batch) {}

  @Override
  public boolean admits(long from, RaftMessages batch) {
    return true;
  }
}
