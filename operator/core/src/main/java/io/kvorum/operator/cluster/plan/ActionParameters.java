package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentActionBuilder;
import java.util.List;

/**
 * A typed view of the fields {@code target}, {@code term} and {@code revision} of a {@link
 * CurrentAction}, whose meaning depends on the procedure. No other code reads or writes them.
 */
public sealed interface ActionParameters {

  /** Returns a copy of the action that stores these parameters. */
  CurrentAction into(CurrentAction action);

  /**
   * Reads the parameters of an action.
   *
   * @throws ClassCastException if the procedure has another type of parameters, which is a bug
   */
  static <T extends ActionParameters> T of(CurrentAction action, Class<T> kind) {
    return kind.cast(
        switch (action.type()) {
          case RESTORE_IN_PLACE -> new Restore(action.target(), action.revision());
          case BOOTSTRAP -> new Seed(action.target());
          case COMPACT -> new Compaction(action.revision());
          default -> new Handover(action.target(), action.term());
        });
  }

  /**
   * A leader transfer, which can be a step of any other procedure.
   *
   * @param to the member that was asked to lead, or empty before the request
   * @param askedInTerm the term of the request; only a higher term confirms the transfer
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
   * The creation of the first member.
   *
   * @param sourceHash identifies the {@code spec.bootstrap} that fills its volume, or is empty if
   *     none does. The CRD lets users correct that field only if this is set.
   */
  record Seed(String sourceHash) implements ActionParameters {
    @Override
    public CurrentAction into(CurrentAction action) {
      return CurrentActionBuilder.builder(action).target(sourceHash).build();
    }
  }

  /**
   * A restore in place.
   *
   * @param keptMember the member whose volume is kept, or empty
   * @param seenRevision the highest revision that a client may have seen before the restore
   */
  record Restore(String keptMember, long seenRevision) implements ActionParameters {
    @Override
    public CurrentAction into(CurrentAction action) {
      return CurrentActionBuilder.builder(action).target(keptMember).revision(seenRevision).build();
    }
  }

  /**
   * The move of a member by a restart or an addition. {@link MoveState#destination} reads it.
   *
   * @param nodes the nodes that would improve the spread, stored in {@code done}
   * @param podUid the pod that leaves its node
   */
  record Destination(List<String> nodes, String podUid) implements ActionParameters {
    @Override
    public CurrentAction into(CurrentAction action) {
      return CurrentActionBuilder.builder(action).done(nodes).podUID(podUid).build();
    }
  }

  /**
   * A compaction.
   *
   * @param revision older revisions are discarded
   */
  record Compaction(long revision) implements ActionParameters {
    @Override
    public CurrentAction into(CurrentAction action) {
      return CurrentActionBuilder.builder(action).revision(revision).build();
    }
  }
}
