package io.kvorum.operator.cluster.state;

import io.kvorum.operator.crd.CurrentAction;
import java.util.List;

/** The steps of a restore in place during which the old members still serve. */
public final class RestorePreparation {
  public static final String CREATE = "Create";
  public static final String FILL = "Fill";
  public static final String BACKUP = "Backup";

  private RestorePreparation() {}

  /** Whether this is a restore that has not stopped the old members yet. */
  public static boolean isPreparing(CurrentAction action) {
    return action.type() == CurrentAction.Type.RESTORE_IN_PLACE
        && List.of(CREATE, FILL, BACKUP).contains(action.step());
  }
}
