package io.kvorum.operator.backups.run;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.shared.status.Text;
import java.util.Optional;

/**
 * How far a Job is, as its command reports it in a line of JSON.
 *
 * @param amount changes only when the Job advances
 * @param text the amount with a rate, for people
 */
record JobProgress(String amount, String text) {
  /** Returns the last report in the log, or one with empty texts. */
  static JobProgress last(String log) {
    return log.lines()
        .flatMap(line -> parse(line).stream())
        .reduce(new JobProgress("", ""), (_, later) -> later);
  }

  private static Optional<JobProgress> parse(String line) {
    try {
      JsonNode report = KubernetesJson.mapper().readTree(line).path("progress");
      return Optional.of(new JobProgress(shown(report.path("amount")), shown(report.path("text"))))
          .filter(found -> !found.amount.isEmpty());
    } catch (JsonProcessingException otherOutput) {
      return Optional.empty();
    }
  }

  private static String shown(JsonNode text) {
    return Text.bytes(Text.shown(text.asText()), 160);
  }
}
