package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.keys.Key;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.store.StandbyReport;
import java.util.Optional;

/**
 * The call that promotes a standby or makes one. It runs beside the reconciles, and is repeated if
 * its result was lost. A refusal fails the operation, because another attempt could promote the
 * standby in a quiet second, while clients still use the source.
 */
record StandbyCall(Situation situation, Task task) {
  private static final String STEP = "Call";
  private static final int MESSAGE_BYTES = 1_000;

  /** Starts the call unless it runs or has ended, and returns whether it did. */
  boolean make(Action action, String doing, Draft draft) {
    Optional<StandbyReport.Call> call = observed();
    if (call.isPresent() && call.get().outcome() == StandbyReport.Outcome.REFUSED) {
      draft.operation(task.operation(), Phase.FAILED, STEP, shown(call.get().message()));
    } else if (call.isEmpty() || call.get().outcome() == StandbyReport.Outcome.UNANSWERED) {
      draft.running(
          task.operation(),
          STEP,
          call.map(lost -> shown("trying again after: " + lost.message())).orElse(doing));
      draft.act(action);
    }
    return draft.acts();
  }

  boolean isDone() {
    return observed().filter(call -> call.outcome() == StandbyReport.Outcome.DONE).isPresent();
  }

  private Optional<StandbyReport.Call> observed() {
    return situation
        .observation()
        .store()
        .standby()
        .call()
        .filter(call -> call.request().equals(task.id()));
  }

  /** Returns an option of the call, which is a field or else an annotation. */
  boolean isSet(Boolean field, Key<Boolean> annotation) {
    return field != null ? field : annotation.value(task.operation()).orElse(false);
  }

  static String shown(String message) {
    return Text.bytes(Text.shown(message), MESSAGE_BYTES);
  }
}
