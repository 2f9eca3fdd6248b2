package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.BlockingWatch;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class KeyDeletionsTest {
  private static final long NEWEST = 1_000_000;

  private record Replay(StreamObserver<WatchResponse> out, long compacted, List<Long> deletions)
      implements StreamObserver<WatchRequest> {
    @Override
    public void onNext(WatchRequest request) {
      var response = WatchResponse.newBuilder();
      long from = request.getCreateRequest().getStartRevision();
      if (request.hasProgressRequest()) {
        response.getHeaderBuilder().setRevision(NEWEST);
      } else if (from < compacted) {
        response.setCanceled(true).setCompactRevision(compacted);
      } else {
        deletions.stream()
            .filter(at -> at >= from)
            .forEach(at -> response.addEventsBuilder().getKvBuilder().setModRevision(at));
      }
      out.onNext(response.build());
    }

    @Override
    public void onError(Throwable cancelled) {}

    @Override
    public void onCompleted() {}
  }

  private static KeyDeletions search(long compacted, long nanosPerRevision, List<Long> deletions)
      throws IOException {
    var service =
        ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
            .addMethod(
                WatchGrpc.getWatchMethod(),
                ServerCalls.asyncBidiStreamingCall(out -> new Replay(out, compacted, deletions)));
    AtomicLong clock = new AtomicLong();
    try (FakeMember member = new FakeMember(false, List.of(service.build()))) {
      String target = URI.create(member.endpoint().clientUrl()).getAuthority();
      var channel = Grpc.newChannelBuilder(target, InsecureChannelCredentials.create()).build();
      try {
        return KeyDeletions.read(
            from -> {
              clock.addAndGet((NEWEST - from) * nanosPerRevision);
              var watch = new BlockingWatch(WatchGrpc.newBlockingV2Stub(channel), "ended");
              watch.create(WatchCreateRequest.newBuilder().setStartRevision(from).build());
              return watch;
            },
            NEWEST,
            clock::get);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void theSearchGoesBackToTheCompaction() throws IOException {
    KeyDeletions result = search(500, 0, List.of(7L, 600L, NEWEST));
    assertThat(result.revisions()).containsExactly(600L, NEWEST);
    assertThat(result.compacted()).isTrue();
    assertThat(result.more()).isFalse();
  }

  @Test
  void aHistoryThatTakesTooLongGivesTheRecentDeletionsAndSaysSo() throws IOException {
    KeyDeletions result = search(0, 20_000, List.of(7L, 950_000L));
    assertThat(result.revisions()).containsExactly(950_000L);
    assertThat(result.more()).isTrue();
  }

  @Test
  void theNewest200AreKept() throws IOException {
    KeyDeletions result = search(0, 0, LongStream.rangeClosed(1, 300).boxed().toList());
    assertThat(result.revisions()).hasSize(200).startsWith(101L);
    assertThat(result.more()).isTrue();
  }
}
