package io.kvorum.raft.node;

import io.kvorum.files.FailPoint;
import java.util.concurrent.CompletableFuture;

/** Blocks the threads that reach one fail point until the test releases them. */
final class BlockingFailPoint implements FailPoint {
  static final String FSYNC = "raft.log.before-sync";
  static final String APPLY = "machine.apply";
  static final String CHECKPOINT = "machine.checkpoint";

  private record Armed(String point, CompletableFuture<Void> released) {}

  private volatile Armed armed = new Armed("", new CompletableFuture<>());

  void at(String point) {
    armed = new Armed(point, new CompletableFuture<>());
  }

  void release() {
    armed.released().complete(null);
  }

  @Override
  public void reached(String point) {
    Armed now = armed;
    if (now.point().equals(point)) {
      now.released().join();
    }
  }
}
