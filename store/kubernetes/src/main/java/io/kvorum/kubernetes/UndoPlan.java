package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What an undo does with each object. The writes come last, in their order.
 *
 * @param misleading the objects whose deletion the running garbage collector must not have seen
 */
public record UndoPlan(List<Step> steps, Set<ByteString> misleading) {
  /** What happens to an object. */
  public enum Action {
    CREATE,
    /** The pending deletion of a PV or PVC is cancelled. */
    CANCEL,
    /** The object that has taken its name is deleted first. */
    REPLACE,
    /** It gets the owner references that an interrupted run has left out. */
    CHANGE,
    /** The garbage collector deletes it with the replacement that owns it. */
    DELETE,
    EXISTS,
    /** Another object has its name, and stays. */
    REPLACED,
    UNSAFE,
    CONFLICT,
    /** It was deleted or replaced after the undo had written it. */
    LOST,
    /** It is gone again, but its controller or its expiry routinely deletes such an object. */
    REMOVED
  }

  /**
   * One line of the plan.
   *
   * @param live the object that has the name now
   * @param owners the keys of those owners that exist or come back
   */
  public record Step(
      Action action,
      ObjectVersion wanted,
      Optional<ObjectVersion> live,
      List<ByteString> owners,
      String reason) {
    public boolean writes() {
      return Set.of(Action.CREATE, Action.CANCEL, Action.REPLACE, Action.CHANGE).contains(action);
    }

    /** Returns the reason, and names the object without its data. */
    public String note() {
      return Stream.of(reason.replaceAll("\\p{C}", "?"), wanted.object().summary().orElse(""))
          .filter(part -> !part.isEmpty())
          .collect(Collectors.joining("; "));
    }

    public Step became(Action outcome, String why) {
      return new Step(outcome, wanted, live, owners, why);
    }
  }

  public List<Step> writes() {
    return steps.stream().filter(Step::writes).toList();
  }
}
