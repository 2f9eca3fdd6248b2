package io.kvorum.operator.shared.status;

import io.kvorum.operator.crd.Condition.Status;

/**
 * What the condition CredentialsKept says: whether this site has the credentials of the users that
 * came from another cluster.
 */
public record CredentialsReport(Status status, Reason reason, String message) {
  /** The type of the condition. */
  public static final String TYPE = "CredentialsKept";

  /** For a standby whose users cannot be read. */
  public static final CredentialsReport NOT_READ =
      new CredentialsReport(
          Status.UNKNOWN, Reason.NOT_READ, "the operator has not read the users of the standby");

  /** The reasons of the condition. */
  public enum Reason {
    COMPLETE,
    SITE_DIFFERS,
    CREDENTIALS_MISSING,
    INHERITED_USERS,
    NOT_READ
  }

  /** Whether somebody should read the message. */
  public boolean warns() {
    return reason != Reason.COMPLETE && reason != Reason.NOT_READ;
  }
}
