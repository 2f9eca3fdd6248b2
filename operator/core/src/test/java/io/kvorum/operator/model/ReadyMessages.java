package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import java.util.List;
import java.util.regex.Pattern;

/** Checks the promise that a resource which is not ready says why, and what to do. */
public final class ReadyMessages {
  /** A cause of at least two words, and a later clause that begins with an instruction. */
  private static final Pattern EXPLAINED =
      Pattern.compile(
          "(?s)[^; ]+ [^; ].*; (.*, )?(so |then )?(wait|check|read|set|raise|correct"
              + "|create|change|remove|delete|repair|uncordon|bring|follow|run|copy|compare|see"
              + "|do not)\\b.*");

  private ReadyMessages() {}

  public static void assertExplained(List<Condition> conditions) {
    for (Condition condition : conditions) {
      if (condition.type().equals("Ready") && condition.status() != Condition.Status.TRUE) {
        assertThat(condition.message()).as(condition.reason()).matches(EXPLAINED);
      }
    }
  }
}
