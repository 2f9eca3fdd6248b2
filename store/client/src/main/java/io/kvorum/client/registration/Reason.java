package io.kvorum.client.registration;

import java.util.Locale;

/** What has happened to a registration, for logs and metrics. */
public enum Reason {
  /** The instance should be registered from now on. */
  READY(false, "the application is ready"),
  /** The instance should not be registered for now. */
  NOT_READY(true, "the application is not ready"),
  /** Consumers find the instance. */
  REGISTERED(false, "registered"),
  /** An override hides the instance. */
  DRAINED(false, "the instance is drained, so consumers do not find it"),
  /** The override no longer hides the instance. */
  RESTORED(false, "the instance is no longer drained"),
  /** The user's permissions do not cover the keys of overrides. */
  LIMITED_ACCESS(
      true,
      "the instance cannot be drained, because its user may not read and write all keys that begin"
          + " with its key"),
  /** A read has failed. */
  READ_FAILED(true, "cannot read the entry, retrying"),
  /** A grant or a write has failed. */
  WRITE_FAILED(true, "cannot write the entry, retrying"),
  /** A keep-alive has failed. */
  RENEWAL_FAILED(true, "cannot renew the lease, retrying"),
  /** No keep-alive has succeeded for one TTL. */
  OVERDUE(true, "the lease was not renewed in time; the entry has probably expired"),
  /** The store no longer has the lease. */
  LEASE_LOST(true, "the lease expired or was revoked, and the entry with it; registering again"),
  /** The key was deleted. */
  ENTRY_LOST(true, "the entry was removed by someone else; registering again"),
  /** The value or the lease of the key was edited. */
  ENTRY_CHANGED(true, "the entry was changed by someone else; writing it again"),
  /** The key holds something that is not this instance's. */
  ENTRY_TAKEN(true, "the key belongs to someone else; registering again after one lease time"),
  /** The instance is not ready, but the store is full. */
  REMOVAL_POSTPONED(
      true,
      "the store is full and could not register the instance again; removing the entry after one"
          + " lease time"),
  /** The instance has left. */
  REMOVED(false, "the entry was removed"),
  /** A call to remove the entry has failed. */
  REMOVAL_FAILED(true, "cannot remove the entry"),
  /** The removal has failed for one TTL. */
  LEFT_TO_EXPIRE(true, "the entry could not be removed, but its lease has probably expired since"),
  /** The instance leaves for good, on request. */
  DEREGISTERED(false, "asked to deregister"),
  /** The instance leaves for good, because its registrant stops. */
  STOPPED(false, "the registration is stopping"),
  /** The lease's id may have been granted by somebody else. */
  LEASE_REPLACED(true, "the lease may belong to someone else; registering again with a new one");

  private final boolean trouble;
  private final String text;

  Reason(boolean trouble, String text) {
    this.trouble = trouble;
    this.text = text;
  }

  /** Whether somebody may have to act. */
  public boolean isTrouble() {
    return trouble;
  }

  /** Returns a sentence for logs. */
  public String text() {
    return text;
  }

  /** Returns the value for a metric's label. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
