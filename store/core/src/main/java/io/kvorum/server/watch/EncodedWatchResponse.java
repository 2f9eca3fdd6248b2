package io.kvorum.server.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.io.InputStream;

/**
 * A watch response from a cluster, with its events still encoded. Decoding makes small events ten
 * times as large on the heap, so a receiver either forwards them encoded or checks their number
 * first.
 *
 * @param head all fields except the events
 * @param events the encoded event fields
 */
public record EncodedWatchResponse(WatchResponse head, ByteString events, int eventCount) {
  /** {@code Watch.Watch} with responses of this type. */
  public static final MethodDescriptor<WatchRequest, EncodedWatchResponse> METHOD =
      WatchGrpc.getWatchMethod().toBuilder(
              WatchGrpc.getWatchMethod().getRequestMarshaller(), new Marshaller())
          .build();

  /** Returns the response with its events decoded. */
  public WatchResponse decode() throws InvalidProtocolBufferException {
    return head.toBuilder().mergeFrom(events).build();
  }

  private static EncodedWatchResponse of(ByteString bytes) throws IOException {
    CodedInputStream in = bytes.newCodedInput();
    int first = bytes.size();
    int end = first;
    int count = 0;
    while (!in.isAtEnd()) {
      int at = in.getTotalBytesRead();
      int tag = in.readTag();
      in.skipField(tag);
      if (WireFormat.getTagFieldNumber(tag) == WatchResponse.EVENTS_FIELD_NUMBER) {
        first = Math.min(first, at);
        end = in.getTotalBytesRead();
        count++;
      }
    }
    // Encoders write the elements of a repeated field one after the other.
    ByteString head = bytes.substring(0, first).concat(bytes.substring(end));
    return new EncodedWatchResponse(
        WatchResponse.parseFrom(head), bytes.substring(first, end), count);
  }

  private static final class Marshaller
      implements MethodDescriptor.Marshaller<EncodedWatchResponse> {
    @Override
    public InputStream stream(EncodedWatchResponse response) {
      return response.head.toByteString().concat(response.events).newInput();
    }

    @Override
    public EncodedWatchResponse parse(InputStream stream) {
      try {
        return of(ByteString.readFrom(stream));
      } catch (IOException e) {
        throw Status.INTERNAL
            .withDescription("cannot decode a watch response of the cluster")
            .withCause(e)
            .asRuntimeException();
      }
    }
  }
}
