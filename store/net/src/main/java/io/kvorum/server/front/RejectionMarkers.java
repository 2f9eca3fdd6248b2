package io.kvorum.server.front;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.metrics.CallMeter.UnreadableRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;

/**
 * The marker messages that stand for rejected requests. {@link GrpcRequestLimits} sees a request's
 * length first but cannot fail the call, so it substitutes a marker, which {@link RequestReading}
 * turns into an error. A marker begins with random bytes, so clients cannot forge one.
 */
public final class RejectionMarkers {
  /**
   * The length of a marker. It is an unusual one, because real requests of this length need an
   * extra check.
   */
  static final int MESSAGE_BYTES = 1_021;

  private static final int OVER_BUDGET = -1;

  private final byte[] secret;

  RejectionMarkers() {
    UUID random = UUID.randomUUID();
    secret =
        ByteBuffer.allocate(2 * Long.BYTES)
            .putLong(random.getMostSignificantBits())
            .putLong(random.getLeastSignificantBits())
            .array();
  }

  /** Returns the marker for an oversized request, including gRPC's message prefix. */
  ByteBuf refuseTooLarge(int length, int largest) {
    return message(length, largest);
  }

  /** Returns the marker for a request without room. The error's text must be short. */
  ByteBuf refuseOverBudget(Status error) {
    byte[] text = error.getDescription().getBytes(StandardCharsets.UTF_8);
    return message(text.length, OVER_BUDGET)
        .setBytes(GrpcRequestLimits.PREFIX_BYTES + MESSAGE_BYTES - text.length, text);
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

  /**
   * Returns the error that a message of {@link #MESSAGE_BYTES} stands for, or null if it is a real
   * request.
   */
  Status read(byte[] message) {
    if (!Arrays.equals(message, 0, secret.length, secret, 0, secret.length)) {
      return null;
    }
    ByteBuffer rest = ByteBuffer.wrap(message).position(secret.length);
    int length = rest.getInt();
    int largest = rest.getInt();
    if (largest != OVER_BUDGET) {
      return tooLarge(Integer.toUnsignedLong(length), largest);
    }
    String text = new String(message, MESSAGE_BYTES - length, length, StandardCharsets.UTF_8);
    return text.equals(EtcdError.TOO_MANY_REQUESTS.text())
        ? EtcdError.TOO_MANY_REQUESTS.status()
        : Status.RESOURCE_EXHAUSTED.withDescription(text);
  }

  /** Returns the error for an oversized request, with the text of grpc-go. */
  public static Status tooLarge(long length, int largest) {
    return Status.RESOURCE_EXHAUSTED
        .withDescription(
            "grpc: received message larger than max (" + length + " vs. " + largest + ")")
        .withCause(new UnreadableRequest());
  }
}
