package io.kvorum.server.process;

import static io.kvorum.server.apply.Requests.put;
import static io.kvorum.server.apply.Requests.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.MemberRemoveRequest;
import io.kvorum.protocol.v1.QuotaDeleteRequest;
import io.kvorum.protocol.v1.QuotaListRequest;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.server.base.BytesMarshaller;
import io.kvorum.server.base.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three members with the smallest documented heap get generated requests of every type. Each round
 * calls every method, and ends with a kill while a request is in progress.
 *
 * <p>Every request is served or refused, and a refused one puts nothing. No member exits. A ledger
 * between the requests loses no acknowledged write, and a restart of all members keeps the hash.
 */
class GeneratedRequestsIT {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int ROUNDS = Integer.getInteger("kvorum.rounds", 3);
  private static final int MEMBERS = 3;
  private static final int MORE_KV_CALLS = 8;
  private static final long DEADLINE_MILLIS = 60_000;

  /** These may wait for another client, and so may a stream. */
  private static final Set<String> WAITING = Set.of("Lock", "Campaign");

  private static final Set<String> ETCD_TEXTS =
      Arrays.stream(EtcdError.values()).map(EtcdError::text).collect(Collectors.toSet());

  private final Random random = new Random(SEED);
  private final RequestGenerator generator =
      new RequestGenerator(random, "http://127.0.0.1:" + FreePorts.some(1).getFirst());
  private final Process[] members = new Process[MEMBERS];
  private final Map<String, Long> ledger = new TreeMap<>();
  private final Map<Status.Code, Integer> outcomes = new TreeMap<>();
  private Processes processes;

  @AfterEach
  void stop() throws InterruptedException {
    processes.close();
  }

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void noRequestStopsAMemberOrLosesAWrite(@TempDir Path directory) throws Exception {
    System.out.println("seed " + SEED);
    processes = new Processes(directory, MEMBERS);
    start(0, 1, 2);
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    RpcSweep.SERVICES.forEach(service -> methods.addAll(service.getMethods()));
    for (int i = 0; i < MORE_KV_CALLS; i++) {
      methods.addAll(List.of(KVGrpc.getPutMethod(), KVGrpc.getTxnMethod(), KVGrpc.getTxnMethod()));
    }
    for (int round = 0; round < ROUNDS; round++) {
      Collections.shuffle(methods, random);
      for (MethodDescriptor<?, ?> method : methods) {
        check(method);
      }
      int victim = random.nextInt(MEMBERS);
      CompletableFuture<Status> inProgress = send(KVGrpc.getTxnMethod(), random.nextInt(MEMBERS));
      record();
      assertUnharmed("round " + round);
      processes.kill(victim);
      inProgress.join();
      start(victim);
    }
    long revision = record();
    int hash = hash(0, revision);
    processes.killAll();
    start(0, 1, 2);
    for (int member = 0; member < MEMBERS; member++) {
      assertThat(ledgerOf(member)).containsAllEntriesOf(ledger);
      assertThat(hash(member, revision)).isEqualTo(hash);
    }
    assertUnharmed("the restart");
    System.out.println(ledger.size() + " writes in the ledger, outcomes " + outcomes);
    assertThat(outcomes)
        .containsKeys(Status.Code.OK, Status.Code.INVALID_ARGUMENT, Status.Code.RESOURCE_EXHAUSTED);
  }

  private void start(int... which) throws Exception {
    Path program = Processes.DIST.resolve("bin/kvorum");
    for (int member : which) {
      members[member] =
          processes.start(
              program,
              "-Xmx128m",
              member,
              "--bcrypt-cost=4",
              "--max-txn-ops=" + (member == 0 ? 1_024 : 128));
    }
    for (int member : which) {
      processes.awaitReady(member);
      processes.channel(member).resetConnectBackoff();
    }
    processes.awaitLeader();
  }

  private void check(MethodDescriptor<?, ?> method) throws Exception {
    long before = record();
    Status status = send(method, random.nextInt(MEMBERS)).join();
    String what = "seed " + SEED + ", " + method.getFullMethodName() + ": " + status;
    assertUnharmed(what);
    outcomes.merge(status.getCode(), 1, Integer::sum);
    String text = String.valueOf(status.getDescription());
    switch (status.getCode()) {
      case OK -> repair(method.getBareMethodName());
      case DEADLINE_EXCEEDED -> assertThat(mayWait(method)).as(what).isTrue();
      case INTERNAL -> assertThat(text).as(what).startsWith("grpc: error unmarshalling request");
      // A busy machine can cause an election, and then the outcome is unknown.
      case UNAVAILABLE -> {
        assertThat(text).as(what).isIn(ETCD_TEXTS);
        repair(method.getBareMethodName());
      }
      // etcd's lock and election services have no other code.
      case UNKNOWN -> assertThat(text).as(what).doesNotContain("Application error");
      default -> {
        if (KVGrpc.SERVICE_NAME.equals(method.getServiceName())
            && !text.startsWith("kvorum: the request was applied")) {
          var newer =
              range(RequestGenerator.FIRST_KEY, "\0")
                  .setMinModRevision(before + 1)
                  .setKeysOnly(true)
                  .setLimit(1);
          assertThat(retried(() -> processes.kv(0).range(newer.build())).getKvsCount())
              .as(what)
              .isZero();
        }
      }
    }
  }

  private static boolean mayWait(MethodDescriptor<?, ?> method) {
    return method.getType() != MethodDescriptor.MethodType.UNARY
        || WAITING.contains(method.getBareMethodName());
  }

  /** Completes with OK at the first response. */
  private CompletableFuture<Status> send(MethodDescriptor<?, ?> method, int member) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    ByteString request = generator.next((Message) marshaller.getMessagePrototype());
    ClientCall<byte[], byte[]> call =
        processes
            .channel(member)
            .newCall(
                method.toBuilder(BytesMarshaller.INSTANCE, BytesMarshaller.INSTANCE).build(),
                CallOptions.DEFAULT
                    .withMaxInboundMessageSize(Integer.MAX_VALUE)
                    .withDeadlineAfter(
                        mayWait(method) ? 300 : DEADLINE_MILLIS, TimeUnit.MILLISECONDS));
    CompletableFuture<Status> outcome = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] response) {
            outcome.complete(Status.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request.toByteArray());
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    return outcome.whenComplete((_, _) -> call.cancel("the outcome is known", null));
  }

  /** Takes back what would make the cluster refuse all further requests of a kind. */
  private void repair(String method) {
    var channel = processes.channel(0);
    switch (method) {
      case "Alarm" -> {
        var maintenance = MaintenanceGrpc.newBlockingStub(channel);
        for (var alarm :
            retried(() -> maintenance.alarm(AlarmRequest.getDefaultInstance())).getAlarmsList()) {
          var disarm =
              AlarmRequest.newBuilder()
                  .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                  .setMemberID(alarm.getMemberID())
                  .setAlarmValue(alarm.getAlarmValue());
          retried(() -> maintenance.alarm(disarm.build()));
        }
      }
      case "Set" -> {
        var quotas = QuotasGrpc.newBlockingStub(channel);
        for (var status :
            retried(() -> quotas.list(QuotaListRequest.getDefaultInstance())).getQuotasList()) {
          retried(() ->
              quotas.delete(
                  QuotaDeleteRequest.newBuilder()
                      .setPrefix(status.getQuota().getPrefix())
                      .build()));
        }
      }
      case "MemberAdd" -> {
        var cluster = ClusterGrpc.newBlockingStub(channel);
        for (var member :
            retried(() ->
                    cluster.memberList(
                        MemberListRequest.newBuilder().setLinearizable(true).build()))
                .getMembersList()) {
          if (member.getIsLearner()) {
            retried(() ->
                cluster.memberRemove(
                    MemberRemoveRequest.newBuilder().setID(member.getID()).build()));
          }
        }
      }
      default -> {}
    }
  }

  /** Adds a write to the ledger, and returns its revision. */
  private long record() {
    int member = ledger.size() % MEMBERS;
    String key = "a/" + ledger.size();
    long revision =
        retried(() -> processes.kv(member).put(put(key, "").build())).getHeader().getRevision();
    ledger.put(key, revision);
    return revision;
  }

  private Map<String, Long> ledgerOf(int member) {
    return retried(() -> processes.kv(member).range(range("a/", "a0").build()))
        .getKvsList()
        .stream()
        .collect(
            Collectors.toMap(pair -> pair.getKey().toStringUtf8(), pair -> pair.getModRevision()));
  }

  private int hash(int member, long revision) {
    // A linearizable read makes the member apply all that is committed.
    retried(() -> processes.kv(member).range(range("a").build()));
    return processes.hash(member, revision);
  }

  /** Repeats a call during an election. */
  private static <T> T retried(Supplier<T> call) {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(DEADLINE_MILLIS);
    while (true) {
      try {
        return call.get();
      } catch (StatusRuntimeException failure) {
        if (failure.getStatus().getCode() != Status.Code.UNAVAILABLE
            || System.nanoTime() > deadline) {
          throw failure;
        }
      }
    }
  }

  private void assertUnharmed(String what) throws Exception {
    for (int member = 0; member < MEMBERS; member++) {
      String log = Files.readString(processes.log(member));
      assertThat(members[member].isAlive()).as("%s%n%s", what, log).isTrue();
      assertThat(log)
          .as(what)
          .doesNotContain("OutOfMemoryError", "StackOverflowError", "\tat io.kvorum");
    }
  }
}
