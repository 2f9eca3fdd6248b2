package io.kvorum.client;

import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;

/** Explains calls that failed because of their connection. */
public final class TransportErrors {
  private static final int CAUSES_MAX = 16;

  /** gRPC describes a failed connection with one of these, and leaves the reason in the cause. */
  private static final List<String> GENERIC_TEXTS =
      List.of(
          "io exception",
          "ssl exception",
          "http2 exception",
          "channel closed",
          "Network closed",
          "Channel Pipeline");

  private TransportErrors() {}

  /** Whether gRPC's transport made this status. */
  public static boolean isTransportError(Status status) {
    String text = Objects.toString(status.getDescription(), "");
    return GENERIC_TEXTS.stream().anyMatch(text::startsWith) || text.contains("\nChannel Pipeline");
  }

  /** Returns the most specific text of a failure, in one line. */
  public static String reason(Status status) {
    Throwable cause = rootCause(status.getCause());
    if (cause instanceof UnknownHostException) {
      return "unknown host";
    }
    String text =
        cause == null || cause.getMessage() == null
            ? Objects.toString(status.getDescription(), status.getCode().name())
            : cause.getMessage();
    if (text.startsWith("not an SSL/TLS record")) {
      return "the response is not TLS";
    }
    return text.lines().findFirst().orElse("").replaceFirst("^\\w+\\(\\.\\.\\) failed.*?: ", "");
  }

  /** Returns {@link Calls#reason}, and the cause if that does not name it. */
  public static String withCause(Status status) {
    String text = Calls.reason(status);
    String cause = reason(status);
    return text.contains(cause) ? text : text + " (" + cause + ")";
  }

  /**
   * Explains the failure of a first call, which wrong TLS settings may have caused.
   *
   * @param flagPrefix as for {@link #hint}
   */
  public static String ofFirstCall(Status status, Address address, String flagPrefix) {
    return withCause(status) + (isTransportError(status) ? hint(status, address, flagPrefix) : "");
  }

  /**
   * Returns advice to append to the reason why a connection was not made, or the empty string.
   *
   * @param flagPrefix begins the command's TLS flags, such as "--" or "--source-"
   */
  public static String hint(Status status, Address address, String flagPrefix) {
    Throwable cause = status.getCause();
    if (cause instanceof ConnectException || rootCause(cause) instanceof UnknownHostException) {
      return "";
    }
    return address.secure()
        ? "; check that it serves TLS, and %1$scacert, %1$scert and %1$skey".formatted(flagPrefix)
        : "; if it serves TLS, use https:// and " + flagPrefix + "cacert";
  }

  private static Throwable rootCause(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && cause.getCause() != null && depth < CAUSES_MAX; depth++) {
      cause = cause.getCause();
    }
    return cause;
  }
}
