package io.kvorum.operator.users.workload;

import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.users.identity.Workload;

/** One step about one workload. Each is done already when it is repeated. */
public sealed interface WorkloadAction {
  Workload workload();

  /** Makes or completes the Secret; a password that is there stays. */
  record WriteSecret(Workload workload, boolean credentials) implements WorkloadAction {}

  /** Changes the workload's user or role. */
  record InStore(Workload workload, AuthChange change) implements WorkloadAction {}

  record DeleteSecret(Workload workload) implements WorkloadAction {}
}
