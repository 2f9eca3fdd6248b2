package io.kvorum.operator.crd;

import io.kvorum.operator.crd.KvorumClusterStatus.FeatureLevel;
import io.kvorum.operator.crd.KvorumClusterStatus.Operator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads facts from the messages of conditions, for a stored status that lacks their fields. The
 * operator 0.8 writes such statuses by default.
 */
public final class StatusMigration {
  private static final Pattern LEVEL =
      Pattern.compile("feature level (\\d{1,9}), which needs version (\\S+) or later");
  private static final Pattern OPERATOR =
      Pattern.compile(
          "the operator (\\S+) (?:holds its Lease in the namespace ([a-z0-9-]+)|runs)$");

  private StatusMigration() {}

  public static Optional<FeatureLevel> featureLevel(KvorumClusterStatus status) {
    return find(LEVEL, status.condition("RollbackPossible"))
        .map(found -> new FeatureLevel(Integer.parseInt(found.group(1)), found.group(2)));
  }

  public static Optional<Operator> operator(KvorumClusterStatus status) {
    return find(OPERATOR, status.condition("Managed"))
        .map(found -> new Operator(found.group(1), Api.orEmpty(found.group(2))));
  }

  static String serviceAccount(KvorumBackupStatus status) {
    return status.condition(KvorumBackupStatus.SERVICE_ACCOUNT).map(Condition::message).orElse("");
  }

  private static Optional<Matcher> find(Pattern pattern, Optional<Condition> condition) {
    return condition.map(one -> pattern.matcher(one.message())).filter(Matcher::find);
  }
}
