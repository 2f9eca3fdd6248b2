package io.kvorum.server.kv;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor.Marshaller;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.front.AbridgingMarshaller;
import io.kvorum.server.front.InboundBudget;
import io.kvorum.server.front.RequestParser;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Parses a transaction, but only the start of a large one that has too many operations. Its objects
 * would stall the event loop, and on a small heap it would get another error than etcd's.
 *
 * <p>The lists keep their lengths, for the error and the audit log. Their rest is a placeholder
 * without a key, so the transaction stays invalid even if the limit is raised before it is checked.
 */
final class TxnMarshaller implements AbridgingMarshaller<TxnRequest> {
  static final int PARSED_OPERATIONS = 16;

  private static final int COMPARE =
      TxnRequest.COMPARE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int SUCCESS =
      TxnRequest.SUCCESS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int FAILURE =
      TxnRequest.FAILURE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final RequestOp PLACEHOLDER =
      RequestOp.newBuilder().setRequestPut(PutRequest.getDefaultInstance()).build();

  /** An operation with more objects than these is a nested transaction, and is not parsed. */
  private static final int OPERATION_OBJECTS_MAX = 16;

  private final Marshaller<TxnRequest> whole = KVGrpc.getTxnMethod().getRequestMarshaller();
  private final IntSupplier operationsMax;

  TxnMarshaller(IntSupplier operationsMax) {
    this.operationsMax = operationsMax;
  }

  @Override
  public InputStream stream(TxnRequest txn) {
    return whole.stream(txn);
  }

  /** Only callers in this process get here. They hand over the object. */
  @Override
  public TxnRequest parse(InputStream message) {
    return whole.parse(message);
  }

  @Override
  public Class<TxnRequest> getMessageClass() {
    return TxnRequest.class;
  }

  @Override
  public TxnRequest getMessagePrototype() {
    return TxnRequest.getDefaultInstance();
  }

  @Override
  public Optional<TxnRequest> abridge(byte[] encoded) throws IOException {
    return encoded.length >= InboundBudget.LARGE_BYTES && hasTooMany(RequestParser.input(encoded))
        ? Optional.of(shortened(RequestParser.input(encoded)))
        : Optional.empty();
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

  private static <T extends Message> T next(
      CodedInputStream in, int index, Parser<T> parser, T placeholder) throws IOException {
    if (index < PARSED_OPERATIONS) {
      byte[] encoded = in.readByteArray();
      long heapBytes = RequestParser.heapBytes(encoded, placeholder.getDescriptorForType());
      return heapBytes <= OPERATION_OBJECTS_MAX * RequestParser.OBJECT_BYTES
          ? RequestParser.parse(encoded, parser)
          : placeholder;
    }
    in.skipRawBytes(in.readRawVarint32());
    return placeholder;
  }
}
