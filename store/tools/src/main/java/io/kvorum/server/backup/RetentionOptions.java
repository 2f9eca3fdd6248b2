package io.kvorum.server.backup;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.server.backup.repository.PrunePlan;
import io.kvorum.server.backup.repository.Pruning;
import io.kvorum.server.config.GoSyntax;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Option;

/** The options that say which backups are kept. */
final class RetentionOptions {
  @Option(
      names = "--keep-last",
      paramLabel = "N",
      description = "keep the newest N full backups with their deltas; broken chains do not count")
  private Integer keepLast;

  @Option(
      names = "--keep-for",
      paramLabel = "DURATION",
      description =
          "keep all backups of this time span, such as 168h or 7d; a backup is kept if this or"
              + " --keep-last covers it")
  private String keepFor;

  @Option(
      names = "--include-named",
      description = "also delete backups that were taken with --id, or by the operator")
  private boolean includeNamed;

  @Option(
      names = "--grace",
      paramLabel = "DURATION",
      defaultValue = "24h",
      description =
          "how long to keep files that no backup refers to, because a running backup may still need"
              + " them (default: ${DEFAULT-VALUE})")
  private String grace;

  PrunePlan plan(UnaryOperator<Instant> periodStart) {
    if (keepLast == null && keepFor == null) {
      throw new IllegalArgumentException("give --keep-last, --keep-for or both");
    }
    if (keepLast != null && keepLast < 1) {
      throw new IllegalArgumentException("--keep-last must be at least 1");
    }
    Optional<Duration> age = Optional.ofNullable(keepFor).map(text -> duration("--keep-for", text));
    return new PrunePlan(
        new RetentionPolicy(keepLast == null ? 0 : keepLast, age), periodStart, includeNamed);
  }

  Duration grace() {
    return duration("--grace", grace);
  }

  /** Parses one of Go's durations, or whole days. */
  static Duration duration(String option, String text) {
    String refusal = option + " must be a duration such as 30m, 168h or 7d, not " + text;
    if (text.startsWith("-")) {
      throw new IllegalArgumentException(refusal);
    }
    try {
      return text.matches("[0-9]{1,5}d")
          ? Duration.ofDays(Long.parseLong(text.substring(0, text.length() - 1)))
          : GoSyntax.duration(text);
    } catch (IllegalArgumentException malformed) {
      throw new IllegalArgumentException(refusal, malformed);
    }
  }

  /** Prints the result for people, and returns it for programs. */
  static JsonObject report(Pruning.Result result, boolean dryRun, Consumer<String> lines) {
    String verb = dryRun ? "would delete " : "deleted ";
    result.deleted().forEach(id -> lines.accept(verb + id));
    result
        .deferred()
        .forEach(id -> lines.accept("the storage still locks " + id + "; a later run deletes it"));
    lines.accept(
        "%s%d backups, and %d remain, of which %d are broken"
            .formatted(verb, result.deleted().size(), result.kept(), result.broken()));
    if (result.named() > 0) {
      lines.accept(
          result.named()
              + " backups have names of their own, and are pruned only with --include-named");
    }
    if (result.collected().objects() > 0) {
      lines.accept(
          "deleted %d files of %d bytes that no backup needs"
              .formatted(result.collected().objects(), result.collected().bytes()));
    }
    JsonObject json = new JsonObject();
    json.addProperty("dryRun", dryRun);
    json.add("deleted", array(result.deleted()));
    json.add("deferred", array(result.deferred()));
    json.addProperty("kept", result.kept());
    json.addProperty("brokenBackups", result.broken());
    json.addProperty("objects", result.collected().objects());
    json.addProperty("bytes", result.collected().bytes());
    return json;
  }

  private static JsonArray array(List<String> ids) {
    JsonArray array = new JsonArray();
    ids.forEach(array::add);
    return array;
  }
}
