package io.kvorum.operator.shared.store;

import io.kvorum.operator.crd.PrefixQuota;

/**
 * A quota in the store.
 *
 * @param maxBytes 0 for no limit
 * @param maxKeys 0 for no limit
 * @param owner marks the quotas that the operator has set; any other text is somebody else's
 */
public record Quota(String prefix, long maxBytes, long maxKeys, String owner) {
  /** Returns the quota that a spec asks for. */
  public static Quota of(PrefixQuota wanted, String owner) {
    return new Quota(
        wanted.prefix(),
        wanted.byteLimit(),
        wanted.maxKeys() == null ? 0 : wanted.maxKeys(),
        owner);
  }
}
