package io.kvorum.server.kv;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.protobuf.ProtoUtils;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.front.GrpcPort;
import io.kvorum.server.front.InboundBudget;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.IntSupplier;

/**
 * Parses a transaction, but only the start of a large one that has too many operations. Its objects
 * would take ten times its size in heap, which no budget counts, and would stall the event loop.
 *
 * <p>The lists keep their lengths, for the error and the audit log. Their rest is a placeholder
 * without a key, so the transaction stays invalid even if the limit is raised before it is checked.
 */
final class TxnMarshaller implements Marshaller<TxnRequest> {
  static final int PARSED_OPERATIONS = 16;

  private static final int COMPARE =
      TxnRequest.COMPARE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int SUCCESS =
      TxnRequest.SUCCESS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int FAILURE =
      TxnRequest.FAILURE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final RequestOp PLACEHOLDER =
      RequestOp.newBuilder().setRequestPut(PutRequest.getDefaultInstance()).build();

  private final Marshaller<TxnRequest> whole =
      ProtoUtils.marshallerWithRecursionLimit(
          TxnRequest.getDefaultInstance(), GrpcPort.NESTING_MAX);
  private final IntSupplier operationsMax;

  TxnMarshaller(IntSupplier operationsMax) {
    this.operationsMax = operationsMax;
  }

  @Override
  public InputStream stream(TxnRequest txn) {
    return whole.stream(txn);
  }

  @Override
  public TxnRequest parse(InputStream message) {
    try {
      if (message.markSupported() && message.available() >= InboundBudget.LARGE_BYTES) {
        message.mark(Integer.MAX_VALUE);
        try {
          if (hasTooMany(CodedInputStream.newInstance(message))) {
            message.reset();
            return shortened(CodedInputStream.newInstance(message));
          }
        } catch (InvalidProtocolBufferException malformed) {
          // The ordinary parser reports it.
        }
        message.reset();
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    return whole.parse(message);
  }

  private boolean hasTooMany(CodedInputStream in) throws IOException {
    int limit = operationsMax.getAsInt();
    int[] counts = new int[FAILURE + 1];
    for (int tag = in.readTag(); tag != 0 && in.skipField(tag); tag = in.readTag()) {
      if ((tag == COMPARE || tag == SUCCESS || tag == FAILURE) && ++counts[tag] > limit) {
        return true;
      }
    }
    return false;
  }

  private static TxnRequest shortened(CodedInputStream in) throws IOException {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case COMPARE ->
            txn.addCompare(
                next(in, txn.getCompareCount(), Compare.parser(), Compare.getDefaultInstance()));
        case SUCCESS ->
            txn.addSuccess(next(in, txn.getSuccessCount(), RequestOp.parser(), PLACEHOLDER));
        case FAILURE ->
            txn.addFailure(next(in, txn.getFailureCount(), RequestOp.parser(), PLACEHOLDER));
        default -> in.skipField(tag);
      }
    }
    return txn.build();
  }

  private static <T extends MessageLite> T next(
      CodedInputStream in, int index, Parser<T> parser, T placeholder) throws IOException {
    if (index < PARSED_OPERATIONS) {
      return in.readMessage(parser, ExtensionRegistryLite.getEmptyRegistry());
    }
    in.skipRawBytes(in.readRawVarint32());
    return placeholder;
  }
}
