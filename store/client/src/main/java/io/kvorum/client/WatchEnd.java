package io.kvorum.client;

import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.WatchResponse;

/** Converts the reason for which a member cancelled a watch into a status. */
public final class WatchEnd {
  /** Go formats a status as {@code rpc error: code = PermissionDenied desc = etcdserver: ...}. */
  private static final String DESCRIPTION = " desc = ";

  private WatchEnd() {}

  /**
   * Returns the status for a cancelled watch, or {@code UNKNOWN} if the reason is not one of etcd's
   * errors.
   */
  public static Status of(WatchResponse response) {
    String reason = response.getCancelReason();
    int text = reason.indexOf(DESCRIPTION);
    return EtcdError.of(text < 0 ? reason : reason.substring(text + DESCRIPTION.length()))
        .map(EtcdError::status)
        .orElseGet(() ->
            Status.UNKNOWN.withDescription(reason.isEmpty() ? "the watch was cancelled" : reason));
  }
}
