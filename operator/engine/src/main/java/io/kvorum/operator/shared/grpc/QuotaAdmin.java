package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.QuotaState;
import java.util.List;

/**
 * Quotas by prefix in the store. Each call asks at most three members, each for {@link
 * StoreAdmin#TIMEOUT}.
 */
public interface QuotaAdmin {
  /** Lists the quotas with a linearizable read, which adds nothing to the Raft log. */
  QuotaState quotas(List<Endpoint> through);

  /**
   * Makes the changes in order. One that is refused does not stop the others.
   *
   * @throws StoreException the first failure
   */
  void changeQuotas(List<Endpoint> through, List<QuotaChange> changes) throws StoreException;
}
