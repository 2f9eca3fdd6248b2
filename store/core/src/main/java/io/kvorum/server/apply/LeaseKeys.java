package io.kvorum.server.apply;

/** Looks up the keys that are attached to leases without copying them. */
@FunctionalInterface
public interface LeaseKeys {
  /** For requests in which no lease has keys. */
  LeaseKeys NONE = (_, _) -> null;

  /**
   * Returns the lease's lowest key at or after {@code from}, or null if there is none or the lease
   * is unknown.
   */
  byte[] keyAtOrAfter(long lease, byte[] from);
}
