package io.kvorum.server.kv;

import static io.kvorum.server.apply.Requests.delete;
import static io.kvorum.server.apply.Requests.op;
import static io.kvorum.server.apply.Requests.otherwise;
import static io.kvorum.server.apply.Requests.put;
import static io.kvorum.server.apply.Requests.range;
import static io.kvorum.server.apply.Requests.then;
import static io.kvorum.server.apply.Requests.version;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.LogRequests;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.front.RequestParser;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RequestParserFuzzTest {
  private static final int OPERATIONS_MAX = 20;

  private static final TxnRequest MIXED =
      otherwise(
              then(op(put("a", "1")), op(then(op(range("a", "b")), op(delete("c", "d"))))),
              op(range("a").setLimit(3)))
          .addCompare(version("a", Compare.CompareResult.EQUAL, 1))
          .build();

  private static final List<Message> SAMPLES =
      List.of(
          MIXED,
          WireRequests.nested(100, op(put("a", "1")).build()),
          then()
              .addAllFailure(
                  Collections.nCopies(OPERATIONS_MAX + 1, op(put("a", "v".repeat(3_200))).build()))
              .build());

  private static final List<Message> OTHERS =
      List.of(
          MemberAddRequest.newBuilder().addPeerURLs("http://127.0.0.1:1").build(),
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder().addFilters(WatchCreateRequest.FilterType.NOPUT))
              .build());

  @Test
  void whateverThePortAcceptsIsMeasuredAndCanBeReadFromTheLog() throws InterruptedException {
    List<byte[]> samples =
        List.of(
            SAMPLES.get(0).toByteArray(),
            SAMPLES.get(1).toByteArray(),
            SAMPLES.get(2).toByteArray(),
            MIXED.toByteString().concat(WireRequests.groups(50)).toByteArray(),
            MIXED.toByteString().concat(WireRequests.unknownFields(50)).toByteArray());
    int refused =
        Fuzz.of(2_000, samples)
            .refusedWith(InvalidProtocolBufferException.class)
            .run(RequestParserFuzzTest::accept);
    assertThat(refused).isPositive();
  }

  private static void accept(byte[] encoded) throws IOException {
    for (Message other : OTHERS) {
      try {
        measuredAndParsed(encoded, other);
      } catch (InvalidProtocolBufferException ofAnotherType) {
        // The samples are transactions.
      }
    }
    Optional<TxnRequest> abridged = new TxnMarshaller(() -> OPERATIONS_MAX).abridge(encoded);
    if (abridged.isPresent()) {
      assertThat(KvChecks.txn(abridged.get(), Integer.MAX_VALUE)).isNotNull();
      return;
    }
    TxnRequest txn = (TxnRequest) measuredAndParsed(encoded, TxnRequest.getDefaultInstance());
    byte[] entry = LogRequest.newBuilder().setTxn(txn).build().toByteArray();
    try {
      assertThat(LogRequests.parse(entry).toByteArray()).isEqualTo(entry);
    } catch (IOException unreadable) {
      throw new AssertionError("an accepted request cannot be read from the log", unreadable);
    }
  }

  private static Message measuredAndParsed(byte[] encoded, Message type) throws IOException {
    long heapBytes = RequestParser.heapBytes(encoded, type.getDescriptorForType());
    Message parsed = RequestParser.parse(encoded, type.getParserForType());
    assertThat(objects(parsed) * RequestParser.OBJECT_BYTES).isLessThanOrEqualTo(heapBytes);
    return parsed;
  }

  /** Counts the messages and list elements below a message, which has no unknown fields. */
  private static long objects(Message message) {
    assertThat(message.getUnknownFields().isEmpty()).isTrue();
    long objects = 0;
    for (Object value : message.getAllFields().values()) {
      if (value instanceof List<?> list) {
        for (Object element : list) {
          objects += 1 + (element instanceof Message inner ? objects(inner) : 0);
        }
      } else if (value instanceof Message inner) {
        objects += 1 + objects(inner);
      }
    }
    return objects;
  }
}
