package io.kvorum.server.process;

import static io.kvorum.server.apply.Requests.delete;
import static io.kvorum.server.apply.Requests.op;
import static io.kvorum.server.apply.Requests.put;
import static io.kvorum.server.apply.Requests.range;
import static io.kvorum.server.kv.WireRequests.field;
import static io.kvorum.server.kv.WireRequests.groups;
import static io.kvorum.server.kv.WireRequests.nested;
import static io.kvorum.server.kv.WireRequests.tree;
import static io.kvorum.server.kv.WireRequests.unknownFields;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.base.BytesMarshaller;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends requests below the size limit whose shape makes them expensive, to a member with the
 * smallest documented heap. At the end, the member is killed and must replay all of them.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RequestShapesIT {
  private static final MethodDescriptor<?, ?> PUT = KVGrpc.getPutMethod();
  private static final MethodDescriptor<?, ?> TXN = KVGrpc.getTxnMethod();
  private static final String TOO_MANY_OPERATIONS = "kvorum: request has too many operations";

  private Processes processes;
  private Process member;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    processes = new Processes(directory, 1);
    startMember();
  }

  private void startMember() throws Exception {
    Path program = Processes.DIST.resolve("bin/kvorum");
    // The long election timeout gives a write 45 s, so that a busy machine does not fail it.
    member =
        processes.start(program, "-Xmx128m", 0, "--max-txn-ops=1024", "--election-timeout=20000");
    processes.awaitReady(0);
    processes.status(0);
  }

  @AfterEach
  void theMemberStillServesWrites() throws Exception {
    assertThat(call(PUT, put("after", "1").build().toByteString()).isOk())
        .as(Files.readString(processes.log(0)))
        .isTrue();
    assertThat(member.isAlive()).isTrue();
  }

  @AfterAll
  void aRestartGivesTheSameHash() throws Exception {
    try (Processes _ = processes) {
      int hash = processes.hash(0, 0);
      processes.kill(0);
      startMember();
      assertThat(processes.hash(0, 0)).isEqualTo(hash);
    }
  }

  private Status call(MethodDescriptor<?, ?> method, ByteString request) {
    return call(method, request, CallOptions.DEFAULT);
  }

  private Status call(MethodDescriptor<?, ?> method, ByteString request, CallOptions options) {
    try {
      ClientCalls.blockingUnaryCall(
          processes.channel(0),
          method.toBuilder(BytesMarshaller.INSTANCE, BytesMarshaller.INSTANCE).build(),
          options.withDeadlineAfter(60, TimeUnit.SECONDS),
          request.toByteArray());
      return Status.OK;
    } catch (StatusRuntimeException refused) {
      return refused.getStatus();
    }
  }

  private Status txn(TxnRequest txn) {
    return call(TXN, txn.toByteString());
  }

  private static List<RequestOp> times(int count, RequestOp.Builder op) {
    return Collections.nCopies(count, op.build());
  }

  private static Stream<RequestOp> puts(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> op(put(prefix + i, "")).build());
  }

  @Test
  void unknownGroupsAreServedUpToTheNestingLimit() {
    ByteString put = put("k", "v").build().toByteString();
    assertThat(call(PUT, put.concat(groups(999)))).isEqualTo(Status.OK);
    assertThat(call(PUT, put.concat(groups(1_000)))).isEqualTo(Status.OK);
    assertThat(call(PUT, put.concat(groups(1_001))).getDescription())
        .startsWith("grpc: error unmarshalling request: ");
  }

  @Test
  void transactionsAreAppliedUpToTheNestingLimit() {
    RequestOp put = op(put("k", "v")).build();
    assertThat(txn(nested(497, put))).isEqualTo(Status.OK);
    assertThat(txn(nested(498, put))).isEqualTo(Status.OK);
    assertThat(txn(nested(499, put)).getDescription())
        .isEqualTo(EtcdError.TOO_MANY_TXN_OPERATIONS.text());
  }

  @Test
  void unknownFieldsTakeNoHeapAndNeverReachTheWal() throws Exception {
    ByteString unknown =
        unknownFields(350_000).concat(field(15, ByteString.copyFromUtf8("stowaway")));
    ByteString put = put("passenger", "v").build().toByteString().concat(unknown);
    assertThat(call(KVGrpc.getRangeMethod(), range("k").build().toByteString().concat(unknown)))
        .isEqualTo(Status.OK);
    assertThat(call(PUT, put)).isEqualTo(Status.OK);
    assertThat(call(TXN, field(2, field(2, put)))).isEqualTo(Status.OK);
    StringBuilder wal = new StringBuilder();
    try (Stream<Path> files = Files.list(processes.dataDirectory(0).resolve("member/log"))) {
      for (Path file : files.toList()) {
        wal.append(Files.readString(file, ISO_8859_1).replace("\0", ""));
      }
    }
    assertThat(wal.indexOf("passenger")).isPositive();
    assertThat(wal.indexOf("stowaway")).isNegative();
  }

  @Test
  void aRequestWhoseObjectsCannotFitIsRefusedBeforeItIsParsed() {
    ByteString emptyRanges =
        ByteString.copyFrom(Collections.nCopies(500_000, field(2, field(1, ByteString.EMPTY))));
    assertThat(call(TXN, field(2, field(4, emptyRanges))).getDescription())
        .startsWith(TOO_MANY_OPERATIONS);
    ByteString urls =
        ByteString.copyFrom(Collections.nCopies(650_000, field(1, ByteString.copyFromUtf8("/"))));
    assertThat(call(ClusterGrpc.getMemberAddMethod(), urls).getDescription())
        .startsWith(TOO_MANY_OPERATIONS);
    assertThat(call(TXN, emptyRanges).getDescription())
        .isEqualTo(EtcdError.TOO_MANY_TXN_OPERATIONS.text());
  }

  @Test
  void manyRequestsWithManyOperationsAreServedOrToldToWait() throws Exception {
    ByteString large = write(40_000);
    assertServedOrToldToWait(16, () -> call(TXN, large));
    CallOptions compressed = CallOptions.DEFAULT.withCompression("gzip");
    assertServedOrToldToWait(16, () -> call(TXN, large, compressed));
    // This one is so short that its length does not count.
    ByteString small = write(550);
    assertThat(small.size()).isLessThan(4 << 10);
    assertServedOrToldToWait(2_000, () -> call(TXN, small));
  }

  private static ByteString write(int gets) {
    return tree(times(gets, op(range("?")))).toBuilder()
        .addSuccess(op(put("k", "v")))
        .build()
        .toByteString();
  }

  private static void assertServedOrToldToWait(int calls, Supplier<Status> call) throws Exception {
    List<Status> outcomes = SmallHeapMember.concurrently(calls, call::get);
    assertThat(outcomes)
        .contains(Status.OK)
        .filteredOn(status -> !status.isOk())
        .allSatisfy(status ->
            assertThat(status.getDescription()).isEqualTo(EtcdError.TOO_MANY_REQUESTS.text()));
  }

  @Test
  void repeatedScansOfDeletedKeysAndOfOwnPutsAreRefusedByDefault() {
    String refusal = "kvorum: transaction scans too much";
    List<RequestOp> deletes = times(1_000, op(delete("s", "\0")));
    assertThat(
            txn(tree(Stream.concat(puts("s", 30_000), deletes.stream()).toList())).getDescription())
        .startsWith(refusal);
    assertThat(txn(tree(puts("s", 30_000).toList()))).isEqualTo(Status.OK);
    assertThat(txn(tree(deletes.subList(0, 1)))).isEqualTo(Status.OK);
    assertThat(txn(tree(deletes)).getDescription()).startsWith(refusal);
    assertThat(txn(tree(deletes.subList(0, 128)))).isEqualTo(Status.OK);
  }
}
