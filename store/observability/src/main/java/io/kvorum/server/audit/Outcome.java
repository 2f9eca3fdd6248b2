package io.kvorum.server.audit;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryErrors;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Whether a request took effect. */
enum Outcome {
  OK,
  REFUSED,
  /** The request may have been applied, or may still be. */
  UNKNOWN;

  private static final Set<EtcdError> UNDECIDED_ERRORS =
      EnumSet.of(
          EtcdError.TIMED_OUT,
          EtcdError.TIMED_OUT_LEADER_FAILURE,
          EtcdError.TIMED_OUT_CONNECTION_LOST,
          EtcdError.TIMED_OUT_WAITING_FOR_APPLIED_INDEX,
          EtcdError.TIMED_OUT_LEADER_TRANSFER,
          EtcdError.DEADLINE_EXCEEDED,
          EtcdError.LEADER_CHANGED,
          EtcdError.REQUEST_CANCELLED,
          EtcdError.SERVER_STOPPED);

  private static final Set<Status.Code> UNDECIDED_CODES =
      EnumSet.of(
          Status.Code.CANCELLED,
          Status.Code.UNKNOWN,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.INTERNAL,
          Status.Code.UNAVAILABLE,
          Status.Code.DATA_LOSS);

  /** The outcome of a request that reached its service. */
  static Outcome of(Status status) {
    if (status.isOk() || MemoryErrors.isAfterWrite(status)) {
      return OK;
    }
    // The lock and election services give every error the code Unknown, so the text decides first.
    String text = Objects.toString(status.getDescription(), "");
    Optional<EtcdError> known = EtcdError.of(text);
    if (known.isPresent()) {
      return UNDECIDED_ERRORS.contains(known.get()) ? UNKNOWN : REFUSED;
    }
    if (text.startsWith("election: ") || text.startsWith("mutex: ")) {
      return REFUSED;
    }
    return UNDECIDED_CODES.contains(status.getCode()) ? UNKNOWN : REFUSED;
  }

  /** Whether the member gave up on a request that it had accepted. No client can cause this. */
  static boolean isGivenUp(Status status) {
    return EtcdError.of(Objects.toString(status.getDescription(), ""))
        .filter(
            error -> error != EtcdError.REQUEST_CANCELLED && error != EtcdError.DEADLINE_EXCEEDED)
        .filter(UNDECIDED_ERRORS::contains)
        .isPresent();
  }

  /** Whether a call failed because of who made it. */
  static boolean isDenial(Status status) {
    return status.getCode() == Status.Code.PERMISSION_DENIED
        || status.getCode() == Status.Code.UNAUTHENTICATED
        || EtcdError.USER_NAME_IS_EMPTY.is(status);
  }

  void addTo(Fields event, Status status) {
    event.text("result", name().toLowerCase(Locale.ROOT));
    if (!status.isOk()) {
      event.text("code", status.getCode().name());
      event.text("error", Objects.toString(status.getDescription(), ""));
    }
  }
}
