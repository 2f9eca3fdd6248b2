package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.server.base.Directories;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.logging.Logging;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.SilentProxy;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * In every state of a member, every call must get a documented response, never an internal
 * exception.
 */
@Tag("integration")
class EveryAnswerTest {
  /** The request timeout for this file's election timeouts, plus a margin for a busy machine. */
  private static final long ANSWER_MILLIS = 60_000;

  private static final long SHORT_MILLIS = 300;

  /** The calls that may block until something happens. */
  private static final List<String> WAITING = List.of("/Watch", "/Observe", "/Lock", "/Campaign");

  /**
   * As in etcd, a leader accepts one membership change at a time. Further changes that another
   * member forwards wait until the request timeout.
   */
  private static final Pattern CHANGE_OF_MEMBERS =
      Pattern.compile("Cluster/Member(Add|Remove|Update|Promote)");

  @TempDir Path temp;

  /**
   * The log lines that have a stack trace. Neither a client's action nor a shutdown may look like a
   * server fault.
   */
  private final Queue<String> traces = new ConcurrentLinkedQueue<>();

  private final Handler log =
      new Handler() {
        @Override
        public void publish(LogRecord entry) {
          if (entry.getThrown() != null
              && entry.getLevel().intValue() >= Level.WARNING.intValue()) {
            StringWriter trace = new StringWriter();
            entry.getThrown().printStackTrace(new PrintWriter(trace));
            traces.add(entry.getLoggerName() + ": " + entry.getMessage() + "\n" + trace);
          }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  @BeforeEach
  void listen() {
    Logging.show(Level.INFO);
    Logger.getLogger("").addHandler(log);
  }

  @AfterEach
  void leaveNoTraces() {
    Logger.getLogger("").removeHandler(log);
    assertThat(traces).isEmpty();
  }

  private static Set<String> withoutStreams(Set<String> unanswered) {
    return unanswered.stream()
        .filter(call -> WAITING.stream().noneMatch(call::contains))
        .collect(Collectors.toSet());
  }

  private static Server start(
      String name, Path directory, String clientUrl, String peerUrl, String cluster, String... more)
      throws Exception {
    return Server.start(MemberFlags.config(name, directory, clientUrl, peerUrl, cluster, more));
  }

  /**
   * Repeats all calls from before the action begins until it has finished. Each call is made at
   * least once.
   */
  private static void meanwhile(RpcSweep calls, Action action) throws Exception {
    AtomicBoolean over = new AtomicBoolean();
    CountDownLatch begun = new CountDownLatch(1);
    CompletableFuture<Void> calling =
        CompletableFuture.runAsync(
            () -> {
              try {
                do {
                  begun.countDown();
                  calls.all(SHORT_MILLIS, true);
                } while (!over.get());
              } catch (Exception broken) {
                throw new IllegalStateException(broken);
              }
            },
            task -> Thread.ofPlatform().daemon().start(task));
    begun.await();
    try {
      action.run();
    } finally {
      over.set(true);
      calling.get(ANSWER_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private interface Action {
    void run() throws Exception;
  }

  @Test
  void without_a_leader_and_while_it_stops_then() throws Exception {
    List<LoneMember> pair = LoneMember.pair(temp, "--election-timeout=500");
    LoneMember left = pair.getFirst();
    try (RpcSweep calls = new RpcSweep(left.url)) {
      pair.getLast().close();
      assertThat(withoutStreams(calls.all(ANSWER_MILLIS, false))).isEmpty();
      assertThat(calls.undocumented).isEmpty();
      assertThat(calls.seen)
          .anyMatch(answer -> answer.contains("request timed out") || answer.contains("no leader"));
      meanwhile(calls, left::close);
      assertThat(calls.undocumented).isEmpty();
    }
  }

  /**
   * The member follows the leader but lags. Calls that need the newest state wait for it, and the
   * others are served from the older state.
   */
  @Test
  void as_a_voter_that_is_behind() throws Exception {
    int peerPort = FreePorts.one();
    try (SilentProxy way = new SilentProxy(peerPort)) {
      List<LoneMember> members = LoneMember.threeWithOneBehind(way, peerPort, temp);
      try (RpcSweep calls = new RpcSweep(members.getLast().url)) {
        way.hold();
        ByteString key = ByteString.copyFromUtf8("newest");
        KVGrpc.newBlockingStub(members.getFirst().channel)
            .put(PutRequest.newBuilder().setKey(key).build());
        RangeRequest own = RangeRequest.newBuilder().setKey(key).setSerializable(true).build();
        Runnable catchUp =
            () -> {
              assertThat(
                      MaintenanceGrpc.newBlockingStub(members.getLast().channel)
                          .status(StatusRequest.getDefaultInstance())
                          .getLeader())
                  .as("follows")
                  .isNotZero();
              assertThat(KVGrpc.newBlockingStub(members.getLast().channel).range(own).getCount())
                  .as("is behind")
                  .isZero();
              way.release();
            };
        Predicate<String> awaited =
            call ->
                WAITING.stream().noneMatch(call::contains)
                    && !CHANGE_OF_MEMBERS.matcher(call).find();
        assertThat(calls.all(ANSWER_MILLIS, false, catchUp, awaited)).isEmpty();
        assertThat(calls.undocumented).isEmpty();
        assertThat(
                KVGrpc.newBlockingStub(members.getLast().channel)
                    .range(own.toBuilder().setSerializable(false).build())
                    .getCount())
            .isEqualTo(1);
      } finally {
        // Stop the member with the long election timeout first. As the last leader, it would look
        // for a successor for a long time.
        for (LoneMember member : members.reversed()) {
          member.close();
        }
      }
    }
  }

  @Test
  void clients_that_leave_in_the_middle_of_an_answer_are_no_fault() throws Exception {
    try (LoneMember member = new LoneMember(temp)) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel);
      for (int i = 0; i < 10; i++) {
        kv.put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k" + i))
                .setValue(ByteString.copyFrom(new byte[1_000_000]))
                .build());
      }
      RangeRequest all =
          RangeRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k"))
              .setRangeEnd(ByteString.copyFromUtf8("l"))
              .build();
      for (int i = 0; i < 10; i++) {
        ClientCall<RangeRequest, RangeResponse> call =
            member.channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
        CountDownLatch answering = new CountDownLatch(1);
        call.start(
            new ClientCall.Listener<>() {
              @Override
              public void onHeaders(Metadata headers) {
                answering.countDown();
              }
            },
            new Metadata());
        call.sendMessage(all);
        call.halfClose();
        // The connection buffers a part of the response, and the rest waits in the member.
        assertThat(answering.await(ANSWER_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        call.cancel("gone", null);
      }
      assertThat(kv.range(all.toBuilder().setCountOnly(true).build()).getCount()).isEqualTo(10);
    }
  }

  /**
   * The token looks like one from a member that is ahead, so this member waits for it until the
   * request timeout.
   */
  @Test
  void with_a_token_that_it_cannot_know() throws Exception {
    try (LoneMember member = new LoneMember(temp, "--bcrypt-cost=4");
        RpcSweep calls = new RpcSweep(member.url, "madeupmadeupmade.999999999")) {
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel);
      auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build());
      auth.userGrantRole(
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());
      assertThat(calls.all(ANSWER_MILLIS, false)).isEmpty();
      assertThat(calls.undocumented).isEmpty();
      assertThat(calls.seen).contains("UNAUTHENTICATED etcdserver: invalid auth token");
    }
  }

  @Test
  void as_a_learner_from_its_first_moment_on() throws Exception {
    String clientUrl = LoneMember.freeUrl();
    String peerUrl = LoneMember.freeUrl();
    try (LoneMember first = new LoneMember(temp.resolve("m0"));
        RpcSweep calls = new RpcSweep(clientUrl)) {
      var members =
          ClusterGrpc.newBlockingStub(first.channel)
              .memberAdd(
                  MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(true).build())
              .getMembersList();
      String cluster =
          "learner="
              + peerUrl
              + ","
              + members.stream()
                  .filter(member -> !member.getName().isEmpty())
                  .map(member -> member.getName() + "=" + member.getPeerURLs(0))
                  .collect(Collectors.joining(","));
      Server[] learner = new Server[1];
      meanwhile(
          calls,
          () ->
              learner[0] =
                  start(
                      "learner",
                      temp.resolve("learner"),
                      clientUrl,
                      peerUrl,
                      cluster,
                      "--initial-cluster-state=existing"));
      try {
        assertThat(withoutStreams(calls.all(ANSWER_MILLIS, false))).isEmpty();
        assertThat(calls.undocumented).isEmpty();
        assertThat(calls.seen)
            .contains("FAILED_PRECONDITION etcdserver: rpc not supported for learner");
      } finally {
        learner[0].close();
      }
    }
  }

  @Test
  void while_it_starts_with_much_to_apply_and_while_it_stops() throws Exception {
    Path cut = temp.resolve("cut");
    try (LoneMember before = new LoneMember(temp.resolve("m0"))) {
      KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(before.channel);
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k"))
              .setValue(ByteString.copyFrom(new byte[100]))
              .build();
      for (int i = 0; i < 100; i++) {
        var puts = java.util.stream.IntStream.range(0, 200).mapToObj(n -> kv.put(put)).toList();
        for (var answer : puts) {
          answer.get(ANSWER_MILLIS, TimeUnit.MILLISECONDS);
        }
      }
      // The copy simulates a power failure. A cleanly closed member would leave nothing to apply.
      Directories.copy(temp.resolve("m0"), cut);
    }
    String clientUrl = LoneMember.freeUrl();
    String peerUrl = LoneMember.freeUrl();
    try (RpcSweep calls = new RpcSweep(clientUrl)) {
      Server[] member = new Server[1];
      meanwhile(calls, () -> member[0] = start("m0", cut, clientUrl, peerUrl, "m0=" + peerUrl));
      meanwhile(calls, () -> member[0].close());
      assertThat(calls.undocumented).isEmpty();
      assertThat(calls.seen).isNotEmpty();
    }
  }
}
