package io.kvorum.server.usage;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.UsageRequest;

/** A valid usage request, with its defaults filled in. */
record UsageQuery(
    ByteString prefix,
    int depth,
    int limit,
    UsageRequest.Order order,
    byte separator,
    ByteString after) {
  private static final int DEPTH_MAX = 8;
  private static final int LIMIT_MAX = 1_000;
  private static final int DEFAULT_LIMIT = 20;

  /**
   * Validates a request.
   *
   * @throws IllegalArgumentException with a message for the caller
   */
  static UsageQuery of(UsageRequest request) {
    require(
        request.getDepth() >= 0 && request.getDepth() <= DEPTH_MAX,
        "the depth must be between 1 and " + DEPTH_MAX + ", not " + request.getDepth());
    require(
        request.getLimit() >= 0 && request.getLimit() <= LIMIT_MAX,
        "the limit must be between 1 and " + LIMIT_MAX + ", not " + request.getLimit());
    require(request.getSeparator().size() <= 1, "the separator must be a single byte");
    require(
        request.getOrder() != UsageRequest.Order.UNRECOGNIZED,
        "the order must be BYTES, KEYS or NAME");
    require(
        request.getAfter().isEmpty()
            || (request.getOrder() == UsageRequest.Order.NAME
                && request.getAfter().startsWith(request.getPrefix())),
        "\"after\" needs the order NAME, and must begin with the prefix");
    return new UsageQuery(
        request.getPrefix(),
        Math.max(1, request.getDepth()),
        request.getLimit() == 0 ? DEFAULT_LIMIT : request.getLimit(),
        request.getOrder(),
        request.getSeparator().isEmpty() ? (byte) '/' : request.getSeparator().byteAt(0),
        request.getAfter());
  }

  private static void require(boolean valid, String message) {
    if (!valid) {
      throw new IllegalArgumentException(message);
    }
  }
}
