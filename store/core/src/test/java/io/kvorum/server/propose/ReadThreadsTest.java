package io.kvorum.server.propose;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.node.ReadCallback;
import io.kvorum.server.base.Completion;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.peer.FakeNode;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReadThreadsTest {
  private final CompletableFuture<Thread> continuedOn = new CompletableFuture<>();
  private final Completion<Void> read =
      Completion.of(
          _ -> continuedOn.complete(Thread.currentThread()), continuedOn::completeExceptionally);

  @Test
  void aReadContinuesOnTheEventLoopThatAsked() throws Exception {
    CompletableFuture<ReadCallback> asked = new CompletableFuture<>();
    var reads =
        new ReadIndexReads(
            new FakeNode() {
              @Override
              public void readIndex(ReadCallback callback) {
                asked.complete(callback);
              }
            });
    try (EventLoops loops = EventLoops.single("client-port")) {
      loops.group().execute(() -> reads.await(read));
      asked.get(30, SECONDS).ready();
      assertThat(continuedOn.get(30, SECONDS).getName()).startsWith("client-port");
    }
  }

  @Test
  void theReadOfASoleVoterContinuesAtOnce() throws Exception {
    try (EventLoops loops = EventLoops.single("client-port")) {
      var done =
          loops
              .group()
              .submit(() -> {
                new ReadIndexReads(new FakeNode()).await(read);
                return continuedOn.isDone();
              });
      assertThat(done.get(30, SECONDS)).isTrue();
    }
  }
}
