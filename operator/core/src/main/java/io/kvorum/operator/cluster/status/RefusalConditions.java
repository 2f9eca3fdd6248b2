package io.kvorum.operator.cluster.status;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Explanation;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.status.TransitionTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Adds refused writes to the conditions. They are appended to the message of Progressing, and Ready
 * is False while a required object is missing. Pure.
 */
public final class RefusalConditions {
  private static final int MESSAGE_BYTES = 2000;

  private RefusalConditions() {}

  /**
   * Returns the status with these refusals.
   *
   * @param before the stored status, from which unchanged conditions keep their transition time
   */
  public static KvorumClusterStatus with(
      List<Refusal> refusals, KvorumClusterStatus status, KvorumClusterStatus before, Instant at) {
    if (refusals.isEmpty()) {
      return status;
    }
    List<Condition> updated =
        status.conditions().stream()
            .map(condition -> withRefusals(refusals, condition, before, at))
            .toList();
    return KvorumClusterStatusBuilder.builder(status).conditions(updated).build();
  }

  private static Condition withRefusals(
      List<Refusal> refusals, Condition condition, KvorumClusterStatus before, Instant at) {
    return switch (condition.type()) {
      case "Ready" -> ready(refusals, condition, before, at);
      case "Progressing" -> {
        String message = texts(refusals.stream(), condition.message());
        yield changed(condition, condition.status(), condition.reason(), message, before, at);
      }
      default -> condition;
    };
  }

  private static Condition ready(
      List<Refusal> refusals, Condition condition, KvorumClusterStatus before, Instant at) {
    List<Refusal> missing = refusals.stream().filter(Refusal::missing).toList();
    if (missing.isEmpty()) {
      return condition;
    }
    String reason =
        condition.status() == Status.TRUE ? missing.getFirst().reason().text() : condition.reason();
    String step =
        missing.getFirst().reason() == EventReason.NAME_TAKEN
            ? "remove that object unless it is being deleted, or give the cluster another name"
            : "correct the spec, or the quota or policy that refuses it, and the operator retries";
    // The refusal comes first. Without pods, the rest of the message would only say to wait.
    String refused = new Explanation(texts(missing.stream(), ""), step).text(MESSAGE_BYTES);
    boolean alone =
        reason.equals("Bootstrapping")
            && before.members().stream().allMatch(one -> Api.orEmpty(one.revisionHash()).isEmpty());
    String message =
        alone || condition.message().isEmpty() ? refused : refused + "; " + condition.message();
    return changed(condition, Status.FALSE, reason, Text.bytes(message, MESSAGE_BYTES), before, at);
  }

  private static String texts(Stream<Refusal> refusals, String first) {
    String all =
        Stream.concat(Stream.of(first), refusals.map(Refusal::text))
            .filter(text -> !text.isEmpty())
            .distinct()
            .collect(Collectors.joining("; "));
    return Text.bytes(all, MESSAGE_BYTES);
  }

  private static Condition changed(
      Condition from,
      Status status,
      String reason,
      String message,
      KvorumClusterStatus before,
      Instant at) {
    String since = TransitionTime.of(before.condition(from.type()), status, at);
    return new Condition(from.type(), status, reason, message, since, from.observedGeneration());
  }
}
