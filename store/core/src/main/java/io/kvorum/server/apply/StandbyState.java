package io.kvorum.server.apply;

import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredStandby;

/**
 * Whether the cluster is a standby, and how far it is. Only apply changes this state; any thread
 * may read it.
 */
public final class StandbyState implements MachinePart {
  private volatile StoredStandby stored = StoredStandby.getDefaultInstance();

  /** Returns the newest applied state. It changes before the rows of a seed become visible. */
  public StoredStandby get() {
    return stored;
  }

  void set(StoredStandby.Builder next) {
    stored = next.build();
  }

  @Override
  public void save(MachineState.Builder checkpoint) {
    if (!stored.equals(StoredStandby.getDefaultInstance())) {
      checkpoint.setStandby(stored);
    }
  }

  @Override
  public void restore(MachineState checkpoint) {
    stored = checkpoint.getStandby();
  }
}
