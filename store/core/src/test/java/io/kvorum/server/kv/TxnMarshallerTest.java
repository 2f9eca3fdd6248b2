package io.kvorum.server.kv;

import static io.kvorum.server.apply.Requests.op;
import static io.kvorum.server.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import java.io.ByteArrayInputStream;
import java.util.Arrays;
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

  private static TxnRequest parse(byte[] bytes) {
    return new TxnMarshaller(() -> LIMIT).parse(new ByteArrayInputStream(bytes));
  }

  @Test
  void aLargeTransactionAtTheLimitIsWhole() {
    assertThat(parse(puts(LIMIT, LIMIT).toByteArray())).isEqualTo(puts(LIMIT, LIMIT));
  }

  @Test
  void oneAboveTheLimitKeepsItsStartAndItsLengthAndCanNeverRun() {
    TxnRequest sent = puts(2, LIMIT + 1);
    TxnRequest parsed = parse(sent.toByteArray());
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
      assertThatThrownBy(() -> parse(Arrays.copyOf(bytes, bytes.length - 1)))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageContaining("Invalid protobuf");
    }
  }
}
