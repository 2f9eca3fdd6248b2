package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.HeapBudget;
import io.kvorum.server.share.Ledger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestAdmissionTest {
  private static final MemoryShares SHARES = new MemoryShares(128 << 20);

  private final Ledger ledger = new Ledger(new HeapBudget(SHARES.combinedBytes()));
  private final InboundBudget budget = new InboundBudget(ledger, SHARES.requestBytes(), () -> 0);

  private final class Call extends ServerCall<Object, Object> {
    @Override
    public Attributes getAttributes() {
      return Attributes.newBuilder().set(InboundBudget.CONNECTION, budget).build();
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(Object message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Object, Object> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }

  /** Returns the parsed transaction, or its refusal. */
  private Object admit(int operations) {
    RequestOp range =
        RequestOp.newBuilder().setRequestRange(RangeRequest.getDefaultInstance()).build();
    byte[] bytes =
        TxnRequest.newBuilder()
            .addAllSuccess(Collections.nCopies(operations, range))
            .build()
            .toByteArray();
    List<Object> received = new ArrayList<>();
    ServerCall.Listener<Object> service =
        new ServerCall.Listener<>() {
          @Override
          public void onMessage(Object message) {
            received.add(message);
          }
        };
    var listener =
        new RequestAdmission().interceptCall(new Call(), new Metadata(), (_, _) -> service);
    var marshaller = (PrototypeMarshaller<?>) KVGrpc.getTxnMethod().getRequestMarshaller();
    // The port counts a request's length before it is read.
    assertThat(budget.take(bytes.length)).isTrue();
    listener.onMessage(new RequestReading.Encoded(marshaller, bytes, false));
    listener.onComplete();
    budget.release(bytes.length);
    assertThat(budget.heldBytes()).isZero();
    return received.getFirst();
  }

  @ParameterizedTest
  @CsvSource({"false, 65536", "true, 13107"})
  void aTransactionMayTakeHalfOfWhatTheDataLeaves(boolean fullIndex, int operationsMax) {
    ledger.heap().count(() -> fullIndex ? SHARES.dataBytes() : 0);

    assertThat(admit(operationsMax - 1).getClass()).isEqualTo(TxnRequest.class);
    assertThat(admit(operationsMax).getClass()).isEqualTo(TxnRequest.class);
    RequestReading.Refused refused = (RequestReading.Refused) admit(operationsMax + 1);
    assertThat(refused.status().getDescription())
        .startsWith("kvorum: request has too many operations");
  }
}
