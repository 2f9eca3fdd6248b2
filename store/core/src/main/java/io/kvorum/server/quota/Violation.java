package io.kvorum.server.quota;

import io.grpc.Status;
import io.kvorum.protocol.v1.Quota;

/** A limit that a write would exceed. */
public record Violation(Quota quota, Limit limit) {
  /** The two limits of a quota. */
  public enum Limit {
    KEYS,
    BYTES
  }

  /** The error does not tell the prefix's usage, because its caller may have no right to read. */
  public Status status() {
    String allowed =
        switch (limit) {
          case KEYS -> quota.getMaxKeys() + (quota.getMaxKeys() == 1 ? " key" : " keys");
          case BYTES -> quota.getMaxBytes() + " bytes";
        };
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "kvorum: quota exceeded: the prefix \""
            + PrefixText.of(quota.getPrefix())
            + "\" is limited to "
            + allowed
            + "; delete keys below it or raise its quota");
  }
}
