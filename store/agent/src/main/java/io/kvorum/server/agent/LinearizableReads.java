package io.kvorum.server.agent;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.base.Limits;
import io.kvorum.server.front.RequestParser;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * Makes an encoded range or transaction linearizable. It changes the bytes, because the parsed form
 * of a request that a member accepts can be larger than an agent's heap.
 */
final class LinearizableReads {
  private static final FieldDescriptor SERIALIZABLE =
      RangeRequest.getDescriptor().findFieldByNumber(RangeRequest.SERIALIZABLE_FIELD_NUMBER);

  /** Each byte of a varint has seven bits of its value, and this bit if more bytes follow. */
  private static final byte CONTINUATION_BIT = (byte) 0x80;

  private LinearizableReads() {}

  /** Returns nothing if the request writes, is malformed or has no serializable range. */
  static Optional<byte[]> of(byte[] request, Descriptor type) {
    byte[] copy = request.clone();
    try {
      boolean reads = clearSerializable(RequestParser.input(request), type, copy, 0);
      return reads && !Arrays.equals(copy, request) ? Optional.of(copy) : Optional.empty();
    } catch (IOException malformed) {
      // The member reports it.
      return Optional.empty();
    }
  }

  /** Returns whether the message only reads. */
  private static boolean clearSerializable(
      CodedInputStream in, Descriptor type, byte[] copy, int depth) throws IOException {
    if (type == PutRequest.getDescriptor()
        || type == DeleteRangeRequest.getDescriptor()
        || depth == Limits.NESTING_MAX) {
      return false;
    }
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wireType = WireFormat.getTagWireType(tag);
      if (field != null
          && field.getType() == FieldDescriptor.Type.MESSAGE
          && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        int outerLimit = in.pushLimit(in.readRawVarint32());
        if (!clearSerializable(in, field.getMessageType(), copy, depth + 1)) {
          return false;
        }
        in.popLimit(outerLimit);
        continue;
      }
      int start = in.getTotalBytesRead();
      in.skipField(tag);
      if (field == SERIALIZABLE && wireType == WireFormat.WIRETYPE_VARINT) {
        for (int i = start; i < in.getTotalBytesRead(); i++) {
          copy[i] &= CONTINUATION_BIT;
        }
      }
    }
    return true;
  }
}
