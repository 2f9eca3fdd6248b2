package io.kvorum.server.kv;

import static io.kvorum.server.apply.Requests.op;
import static io.kvorum.server.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TxnMarshallerTest {
  private static final int LIMIT = 128;

  private static TxnRequest puts(int success, int failure) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    IntStream.range(0, success).forEach(i -> txn.addSuccess(op(put("s" + i, "v".repeat(1_000)))));
    IntStream.range(0, failure).forEach(i -> txn.addFailure(op(put("f" + i, "v".repeat(1_000)))));
    return txn.build();
  }

  private static Optional<TxnRequest> abridge(byte[] bytes) throws IOException {
    return new TxnMarshaller(() -> LIMIT).abridge(bytes);
  }

  @Test
  void aLargeTransactionAtTheLimitIsWhole() throws IOException {
    assertThat(abridge(puts(LIMIT, LIMIT).toByteArray())).isEmpty();
  }

  @Test
  void aNestedTransactionAtTheStartOfAnInvalidOneIsNotParsed() throws IOException {
    TxnRequest inner = WireRequests.tree(Collections.nCopies(10_000, op(put("k", "")).build()));
    TxnRequest sent = puts(0, LIMIT + 1).toBuilder().addSuccess(op(inner.toBuilder())).build();
    assertThat(abridge(sent.toByteArray()).orElseThrow().getSuccess(0).hasRequestTxn()).isFalse();
  }

  @Test
  void oneAboveTheLimitKeepsItsStartAndItsLengthAndCanNeverRun() throws IOException {
    TxnRequest sent = puts(2, LIMIT + 1);
    TxnRequest parsed = abridge(sent.toByteArray()).orElseThrow();
    assertThat(parsed.getSuccessList()).isEqualTo(sent.getSuccessList());
    assertThat(parsed.getFailureList()).hasSize(LIMIT + 1).startsWith(sent.getFailure(0));
    assertThat(Set.copyOf(parsed.getFailureList())).hasSize(TxnMarshaller.PARSED_OPERATIONS + 1);
    assertThat(KvChecks.txn(parsed, LIMIT)).isEqualTo(EtcdError.TOO_MANY_TXN_OPERATIONS);
    assertThat(KvChecks.txn(parsed, 2 * LIMIT)).isEqualTo(EtcdError.EMPTY_KEY);
  }

  @Test
  void aTruncatedTransactionIsMalformed() {
    for (int operations : new int[] {LIMIT, 2 * LIMIT}) {
      byte[] bytes = puts(operations, 0).toByteArray();
      assertThatThrownBy(() -> abridge(Arrays.copyOf(bytes, bytes.length - 1)))
          .isInstanceOf(InvalidProtocolBufferException.class)
          .hasMessageContaining("ended unexpectedly");
    }
  }
}
