package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.front.RequestParser;
import io.kvorum.server.kv.WireRequests;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LinearizableReadsTest {
  private static RequestOp get(boolean serializable) {
    var range = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setLimit(1);
    return RequestOp.newBuilder().setRequestRange(range.setSerializable(serializable)).build();
  }

  private static Optional<byte[]> of(TxnRequest txn) {
    return LinearizableReads.of(txn.toByteArray(), TxnRequest.getDescriptor());
  }

  @Test
  void everyRangeChangesAtAnyDepthThatAMemberServes() throws IOException {
    byte[] changed =
        of(WireRequests.nested(127, get(true)).toBuilder().addFailure(get(true)).build())
            .orElseThrow();
    assertThat(RequestParser.parse(changed, TxnRequest.parser()))
        .isEqualTo(WireRequests.nested(127, get(false)).toBuilder().addFailure(get(false)).build());
    assertThat(LinearizableReads.of(changed, TxnRequest.getDescriptor())).isEmpty();
  }

  @Test
  void aTransactionThatMayWriteIsNeverRepeated() {
    RequestOp put = RequestOp.newBuilder().setRequestPut(PutRequest.getDefaultInstance()).build();
    assertThat(of(WireRequests.nested(3, put).toBuilder().addFailure(get(true)).build())).isEmpty();
  }

  @Test
  void unknownFieldsAndLongVarintsDoNotKeepARangeSerializable() throws IOException {
    ByteString unknown = WireRequests.groups(500).concat(WireRequests.unknownFields(1_000));
    // Field 7 with the value 128, which is true.
    ByteString serializable = ByteString.fromHex("388001");
    ByteString sent =
        get(false).getRequestRange().toByteString().concat(serializable).concat(unknown);
    byte[] changed =
        LinearizableReads.of(sent.toByteArray(), RangeRequest.getDescriptor()).orElseThrow();
    assertThat(RequestParser.parse(changed, RangeRequest.parser()))
        .isEqualTo(get(false).getRequestRange());
    assertThat(changed).endsWith(unknown.toByteArray());
  }
}
