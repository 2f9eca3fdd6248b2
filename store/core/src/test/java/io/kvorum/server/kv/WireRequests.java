package io.kvorum.server.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Builds requests, and parts of their encoding, that no client library would send by accident. */
public final class WireRequests {
  private static final byte START_GROUP_15 = 0x7b;
  private static final byte END_GROUP_15 = 0x7c;

  /** Three levels of such lists stay within the default of {@code --max-txn-ops}. */
  private static final int LIST_OPERATIONS = 42;

  private WireRequests() {}

  /** Returns an unknown field that consists of nested groups. */
  public static ByteString groups(int depth) {
    byte[] bytes = new byte[2 * depth];
    Arrays.fill(bytes, 0, depth, START_GROUP_15);
    Arrays.fill(bytes, depth, 2 * depth, END_GROUP_15);
    return ByteString.copyFrom(bytes);
  }

  /** Returns unknown fields with different numbers. */
  public static ByteString unknownFields(int count) {
    ByteString.Output bytes = ByteString.newOutput();
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      for (int i = 0; i < count; i++) {
        out.writeInt32(20 + i, 0);
      }
      out.flush();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteString();
  }

  /** Returns a length-delimited field. */
  public static ByteString field(int number, ByteString content) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(number, content)
        .build()
        .toByteString();
  }

  /** Returns a transaction that has the operation inside so many nested transactions. */
  public static TxnRequest nested(int depth, RequestOp op) {
    TxnRequest txn = TxnRequest.newBuilder().addSuccess(op).build();
    for (int i = 0; i < depth; i++) {
      txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn)).build();
    }
    return txn;
  }

  /** Returns a transaction with up to 74,088 operations that {@code --max-txn-ops} allows. */
  public static TxnRequest tree(List<RequestOp> ops) {
    if (ops.size() <= LIST_OPERATIONS) {
      return TxnRequest.newBuilder().addAllSuccess(ops).build();
    }
    List<RequestOp> parents = new ArrayList<>();
    for (int first = 0; first < ops.size(); first += LIST_OPERATIONS) {
      List<RequestOp> part = ops.subList(first, Math.min(ops.size(), first + LIST_OPERATIONS));
      parents.add(RequestOp.newBuilder().setRequestTxn(tree(part)).build());
    }
    return tree(parents);
  }
}
