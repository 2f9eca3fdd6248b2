package io.kvorum.server.apply;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.base.Limits;
import java.io.IOException;

/** The one parser of the requests in log entries. It reads whatever a port has accepted. */
public final class LogRequests {
  /** An entry wraps its request in one more level. The rest is a margin for further wrappers. */
  private static final int NESTING_MAX = Limits.NESTING_MAX + 16;

  private static final Parser<LogRequest> PARSER =
      DiscardUnknownFieldsParser.wrap(LogRequest.parser());

  private LogRequests() {}

  /**
   * Returns the request, which shares the bytes of the entry.
   *
   * <p>Unknown fields inside a request are discarded, because stored logs can hold a client's
   * fields that would fill the heap. An unknown field at the top is a request of a later release.
   * It is kept, so that the member stops instead of skipping it.
   */
  public static LogRequest parse(byte[] data) throws IOException {
    LogRequest request = PARSER.parseFrom(input(data));
    if (request.getSerializedSize() == data.length) {
      return request;
    }
    UnknownFieldSet.Builder unknown = UnknownFieldSet.newBuilder();
    CodedInputStream in = input(data);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
          && LogRequest.getDescriptor().findFieldByNumber(WireFormat.getTagFieldNumber(tag))
              != null) {
        in.skipField(tag);
      } else {
        unknown.mergeFieldFrom(tag, in);
      }
    }
    return request.toBuilder().setUnknownFields(unknown.build()).build();
  }

  private static CodedInputStream input(byte[] data) {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(data).newCodedInput();
    in.enableAliasing(true);
    in.setRecursionLimit(NESTING_MAX);
    return in;
  }
}
