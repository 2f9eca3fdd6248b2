package io.kvorum.server.lease;

import io.kvorum.client.EtcdError;
import io.kvorum.server.base.Completion;

/** The cluster that decides when the leases of a standby end. */
@FunctionalInterface
public interface LeaseSource {
  /** Refuses every renewal. */
  LeaseSource NONE = (id, completion) -> completion.failed(EtcdError.READ_ONLY_STANDBY.exception());

  /** Renews a lease without blocking. The result is its TTL in seconds, or 0 if it has ended. */
  void renew(long id, Completion<Long> completion);
}
