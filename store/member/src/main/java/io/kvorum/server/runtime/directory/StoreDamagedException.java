package io.kvorum.server.runtime.directory;

import io.kvorum.mvcc.StoreCorruptException;

/**
 * A running member has stopped because of damage that it can repair only while it starts. The
 * process passes this exception to {@code Server#restart}.
 */
public final class StoreDamagedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final StoreCorruptException damage;
  private final boolean replace;

  StoreDamagedException(StoreCorruptException damage, boolean replace) {
    super(damage.getMessage(), damage);
    this.damage = damage;
    this.replace = replace;
  }

  StoreCorruptException damage() {
    return damage;
  }

  /** Whether the start must replace the store, although it could open it. */
  boolean replacesStore() {
    return replace;
  }
}
