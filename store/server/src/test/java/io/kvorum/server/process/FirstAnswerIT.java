package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.base.Observers;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills real processes, and checks that no client sees an older revision than before, even at the
 * first moment of the restart.
 */
class FirstAnswerIT {
  private static final int WRITES = 20_000;
  private static final int UNDER_WAY = 500;
  private static final long DEADLINE_SECONDS = 120;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir Path temp;

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(5))
          .build();

  /** Writes, and returns the highest revision that was acknowledged. */
  private static long write(Processes processes, int member) throws InterruptedException {
    AtomicLong newest = new AtomicLong();
    Semaphore room = new Semaphore(UNDER_WAY);
    KVGrpc.KVStub kv =
        KVGrpc.newStub(processes.channel(member))
            .withWaitForReady()
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    for (int i = 0; i < WRITES; i++) {
      room.acquire();
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("key" + i))
              .setValue(ByteString.copyFromUtf8("value" + i))
              .build();
      kv.put(
          put,
          Observers.of(
              response -> newest.accumulateAndGet(response.getHeader().getRevision(), Math::max),
              _ -> room.release(),
              room::release));
    }
    room.acquire(UNDER_WAY);
    return newest.get();
  }

  private String http(int port, String path, String body) throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .timeout(Duration.ofSeconds(DEADLINE_SECONDS));
    return http.send(
            body == null
                ? request.build()
                : request.POST(HttpRequest.BodyPublishers.ofString(body)).build(),
            HttpResponse.BodyHandlers.ofString())
        .body();
  }

  private static long serializable(Processes processes, int member) {
    return processes
        .kv(member)
        .range(RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build())
        .getHeader()
        .getRevision();
  }

  private long throughGateway(Processes processes, int member)
      throws IOException, InterruptedException {
    String answer =
        http(
            processes.clientPort(member),
            "/v3/kv/range",
            "{\"key\":\"a2V5\",\"serializable\":true}");
    return Long.parseLong(answer.replaceAll(".*\"revision\":\"(\\d+)\".*", "$1"));
  }

  private static long watched(Processes processes, int member) throws InterruptedException {
    BlockingQueue<Long> revisions = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> watch =
        WatchGrpc.newStub(processes.channel(member))
            .withWaitForReady()
            .watch(Observers.of(response -> revisions.add(response.getHeader().getRevision())));
    watch.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build());
    Long first = revisions.poll(DEADLINE_SECONDS, TimeUnit.SECONDS);
    watch.onCompleted();
    return first == null ? -1 : first;
  }

  /**
   * Returns the first response for each kind of read. Many clients start at once and retry until
   * they get one.
   */
  private List<Long> firstAnswers(Processes processes, int member) throws Exception {
    List<Callable<Long>> ways =
        List.of(
            () -> serializable(processes, member),
            () -> processes.status(member).getHeader().getRevision(),
            () -> watched(processes, member),
            () -> throughGateway(processes, member));
    ConcurrentLinkedQueue<Long> answers = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> callers = new ArrayList<>();
    for (Callable<Long> way : ways) {
      CompletableFuture<Void> done = new CompletableFuture<>();
      callers.add(done);
      Thread.ofPlatform().daemon().start(() -> untilAnswered(way, answers, done));
    }
    CompletableFuture.allOf(callers.toArray(CompletableFuture[]::new))
        .get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    return List.copyOf(answers);
  }

  private static void untilAnswered(
      Callable<Long> way, ConcurrentLinkedQueue<Long> answers, CompletableFuture<Void> done) {
    while (true) {
      try {
        answers.add(way.call());
        done.complete(null);
        return;
      } catch (IOException notListening) {
        try {
          Thread.sleep(2);
        } catch (InterruptedException e) {
          done.completeExceptionally(e);
          return;
        }
      } catch (Exception unexpected) {
        done.completeExceptionally(unexpected);
        return;
      }
    }
  }

  @Test
  void a_killed_member_answers_nobody_before_it_has_all_that_it_had() throws Exception {
    int metrics = FreePorts.one();
    String[] options = {"--listen-metrics-urls=http://127.0.0.1:" + metrics};
    try (Processes processes = new Processes(temp, 1)) {
      processes.start(0, options);
      processes.awaitReady(0);
      long newest = write(processes, 0);
      assertThat(newest).isEqualTo(WRITES + 1);
      processes.kill(0);

      processes.start(0, options);
      CompletableFuture<String> healthy = new CompletableFuture<>();
      Thread.ofPlatform().daemon().start(() -> untilHealthy(metrics, healthy));
      assertThat(firstAnswers(processes, 0)).hasSize(4).containsOnly(newest);
      // The member is published after its replay. It lets clients in before it logs that it is
      // ready.
      assertThat(healthy.get(DEADLINE_SECONDS, TimeUnit.SECONDS))
          .contains("published local member to cluster through raft");
    }
  }

  /**
   * Polls /health on the metrics port, which opens before the client ports. Completes with the
   * member's log as of the first healthy response.
   */
  private void untilHealthy(int port, CompletableFuture<String> log) {
    try {
      while (true) {
        try {
          if (http(port, "/health?serializable=true", null).contains("\"health\":\"true\"")) {
            log.complete(java.nio.file.Files.readString(temp.resolve("m0.log")));
            return;
          }
        } catch (IOException notListening) {
          // The loop retries.
        }
        Thread.sleep(2);
      }
    } catch (Exception unexpected) {
      log.completeExceptionally(unexpected);
    }
  }

  @Test
  void a_killed_member_of_three_shows_no_less_than_before_with_and_without_the_others()
      throws Exception {
    try (Processes processes = new Processes(temp, 3)) {
      processes.startAll();
      int leader = processes.awaitLeader();
      int follower = (leader + 1) % 3;
      long newest = write(processes, leader);
      long shown = serializable(processes, follower);
      processes.kill(follower);
      processes.start(follower);
      assertThat(firstAnswers(processes, follower)).hasSize(4).containsOnly(newest);

      long last =
          processes
              .kv(leader)
              .put(PutRequest.newBuilder().setKey(KEY).build())
              .getHeader()
              .getRevision();
      assertThat(last).isGreaterThan(shown);
      for (int member = 0; member < 3; member++) {
        processes.kill(member);
      }
      processes.start(leader);
      assertThat(firstAnswers(processes, leader))
          .as("without a quorum, right after the last write was acknowledged")
          .hasSize(4)
          .containsOnly(last);
    }
  }
}
