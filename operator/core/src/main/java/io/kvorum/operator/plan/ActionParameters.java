package io.kvorum.operator.plan;

import io.kvorum.operator.api.CurrentAction;
import io.kvorum.operator.api.CurrentActionBuilder;

/**
 * What the stored fields {@code target}, {@code term} and {@code revision} of a {@link
 * CurrentAction} mean to its procedure. Nothing else reads or writes them.
 */
public sealed interface ActionParameters {

  /** The action with these in their stored form. */
  CurrentAction into(CurrentAction action);

  /**
   * Those of an action.
   *
   * @throws ClassCastException when its procedure has another kind, which is a bug of the caller
   */
  static <T extends ActionParameters> T of(CurrentAction action, Class<T> kind) {
    return kind.cast(
        switch (action.type()) {
          case RESTORE_IN_PLACE -> new Restore(action.target(), action.revision());
          case COMPACT -> new Compaction(action.revision());
          default -> new Handover(action.target(), action.term());
        });
  }

  /**
   * Leadership on its way to another member, as a part of any other procedure.
   *
   * @param to the member that was asked to lead; empty while none is
   * @param askedInTerm only a higher term confirms it
   */
  record Handover(String to, long askedInTerm) implements ActionParameters {
    public static final Handover NONE = new Handover("", 0);

    public boolean asked() {
      return !to.isEmpty();
    }

    @Override
    public CurrentAction into(CurrentAction action) {
      return CurrentActionBuilder.builder(action).target(to).term(askedInTerm).build();
    }
  }

  /**
   * A restore in place.
   *
   * @param keptMember whose volume is kept; empty for none
   * @param seenRevision the newest that anybody may have seen before
   */
  record Restore(String keptMember, long seenRevision) implements ActionParameters {
    @Override
    public CurrentAction into(CurrentAction action) {
      // An older operator reads the revision from the term.
      return CurrentActionBuilder.builder(action)
          .target(keptMember)
          .term(seenRevision)
          .revision(seenRevision)
          .build();
    }
  }

  /**
   * A compaction.
   *
   * @param revision those before it go
   */
  record Compaction(long revision) implements ActionParameters {
    @Override
    public CurrentAction into(CurrentAction action) {
      return CurrentActionBuilder.builder(action).revision(revision).build();
    }
  }
}
