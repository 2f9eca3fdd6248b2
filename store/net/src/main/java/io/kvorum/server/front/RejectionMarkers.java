package io.kvorum.server.front;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/**
 * How {@link GrpcRequestLimits}, which sees the length of a request before gRPC's transport has it,
 * tells {@link RequestReading}, which can end the call, that it is refused: by a short message in
 * its place. It begins with bytes that no caller knows.
 */
final class RejectionMarkers {
  /** Requests of just this length are rare: they are looked at twice. */
  static final int MESSAGE_BYTES = 1_021;

  private static final int NO_ROOM = -1;

  private final byte[] secret;

  RejectionMarkers() {
    UUID random = UUID.randomUUID();
    secret =
        ByteBuffer.allocate(2 * Long.BYTES)
            .putLong(random.getMostSignificantBits())
            .putLong(random.getLeastSignificantBits())
            .array();
  }

  /** With gRPC's prefix: not compressed, and its length. */
  ByteBuf refuseTooLarge(int length, int largest) {
    return message(length, largest);
  }

  ByteBuf refuseOverBudget() {
    return message(0, NO_ROOM);
  }

  private ByteBuf message(int length, int largest) {
    byte[] bytes = new byte[GrpcRequestLimits.PREFIX_BYTES + MESSAGE_BYTES];
    ByteBuffer.wrap(bytes)
        .put((byte) 0)
        .putInt(MESSAGE_BYTES)
        .put(secret)
        .putInt(length)
        .putInt(largest);
    return Unpooled.wrappedBuffer(bytes);
  }

  /** What a message of {@link #MESSAGE_BYTES} stands for; null for itself. */
  Status read(byte[] message) {
    if (!Arrays.equals(message, 0, secret.length, secret, 0, secret.length)) {
      return null;
    }
    ByteBuffer rest = ByteBuffer.wrap(message).position(secret.length);
    int length = rest.getInt();
    int largest = rest.getInt();
    return largest == NO_ROOM ? EtcdError.TOO_MANY_REQUESTS.status() : tooLarge(length, largest);
  }

  /** In the words of grpc-go. */
  static Status tooLarge(int length, int largest) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max ("
            + Integer.toUnsignedString(length)
            + " vs. "
            + largest
            + ")");
  }
}
