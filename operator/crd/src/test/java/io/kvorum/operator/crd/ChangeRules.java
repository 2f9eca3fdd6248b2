package io.kvorum.operator.crd;

import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import java.util.Collections;
import java.util.List;

/**
 * The CEL rules that reject an unsafe change. {@link CrdGeneration} adds them to the CRDs. Each
 * applies only to an update that changes its fields, so a resource that an earlier release accepted
 * can still be restored and edited.
 */
final class ChangeRules {
  private static final String DURATION = "([0-9]{1,6}([.][0-9]+)?(ns|us|ms|s|m|h))+";
  private static final String RATE = "[^,]+= *([1-9][0-9]{0,5}|1000000) *";

  private static final String KEY =
      "([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?";

  /** The options that SpecCheck reports as reserved. */
  private static final String RESERVED =
      "name|(data|wal)-dir|config-file|initial-cluster.*|.*-urls|discovery(-srv)?"
          + "|force-new-cluster(-id)?|quota-backend-bytes|auto-(compaction-.*|tls)"
          + "|heartbeat-interval|election-timeout|standby-(of|cacert|cert|key|user|password-file)"
          + "|(cert|key|trusted-ca|client-cert|peer|experimental-peer)-.*";

  private ChangeRules() {}

  /** Adds the rule of every kind. Rules below spec do not run when spec itself is removed. */
  static void addCommon(JSONSchemaProps root) {
    add(root, "has(self.spec) || !has(oldSelf.spec)", "spec cannot be removed");
  }

  /** Adds the rules of a KvorumCluster. */
  static void addToCluster(JSONSchemaProps root) {
    JSONSchemaProps spec = root.getProperties().get("spec");
    quota(root);
    timing(spec);
    options(spec);
    for (String map :
        List.of(
            "podTemplate.labels",
            "podTemplate.annotations",
            "jobTemplate.labels",
            "jobTemplate.annotations",
            "storage.labels",
            "storage.annotations")) {
      String key = map.endsWith("labels") ? KEY : "(?i)" + KEY;
      add(
          spec,
          "!%s || self.%s.all(k, %s || (%s && k in oldSelf.%s))"
              .formatted(has("self." + map), map, matches("k", key), has("oldSelf." + map), map),
          map + " has an invalid key; use a name such as team or example.com/team");
    }
    for (String size :
        List.of(
            "backup.bytesPerSecond",
            "backup.delta.maxBytes",
            "maintenance.defragmentation.minReclaim")) {
      add(
          spec,
          ifChanged(size, "isQuantity(string(self." + size + "))"),
          size + " must be a quantity such as 64Mi");
    }
    String policy = "services.client.internalTrafficPolicy";
    add(
        spec,
        ifChanged(policy, "self." + policy + " != 'Local'"),
        "the internalTrafficPolicy Local would cut off the clients on nodes without a member; set"
            + " it on services.external");
  }

  /** The status has the sizes rounded down by up to a tenth. */
  private static void quota(JSONSchemaProps root) {
    JSONSchemaProps field = root.getProperties().get("spec").getProperties().get("quotaBytes");
    field.setType(null);
    field.setFormat(null);
    field.setXKubernetesIntOrString(true);
    field.setPattern("^[0-9]{1,15}$|^[0-9]{1,6}([.][0-9]{1,3})?([KMGT]i|[kMGT])$");
    add(field, bytes("self") + " >= 67108864.0", "quotaBytes must be at least 64Mi");
    add(
        root,
        "!%s || [%s].all(q, q >= %s || oldSelf.status.members.all(m, !has(m.databaseBytes) || double(m.databaseBytes + m.databaseBytes / 10) < q))"
            .formatted(has("oldSelf.status.members"), quota("self"), quota("oldSelf")),
        "quotaBytes must stay a tenth above the size of the database, or writes would fail; delete"
            + " keys, compact and defragment first");
  }

  private static String quota(String cluster) {
    String path = cluster + ".spec.quotaBytes";
    return "(%s ? %s : %d.0)".formatted(has(path), bytes(path), KvorumClusterSpec.DEFAULT_QUOTA);
  }

  /** A quantity with a fraction, such as 1.5Gi, has no asInteger(). */
  private static String bytes(String value) {
    return "quantity(string(" + value + ")).asApproximateFloat()";
  }

  private static void timing(JSONSchemaProps spec) {
    add(
        spec,
        "(%s == %s && %s == %s) || %s"
            .formatted(
                heartbeat("self"),
                heartbeat("oldSelf"),
                election("self"),
                election("oldSelf"),
                validTiming("self")),
        "electionTimeout (default 1s) must be between five times heartbeatInterval (default 100ms)"
            + " and 50s, and neither may be zero");
    add(
        spec,
        "!%s || !%s || (%s <= %s && %s <= %s)"
            .formatted(
                validTiming("self"),
                validTiming("oldSelf"),
                times(2, heartbeat("self")),
                election("oldSelf"),
                times(2, heartbeat("oldSelf")),
                election("self")),
        "members with the old and the new timing would miss each other's heartbeats; raise"
            + " electionTimeout first or lower heartbeatInterval first, and wait for that rolling"
            + " update");
  }

  private static String validTiming(String spec) {
    return "[%s].all(h, [%s].all(e, h > duration('0s') && %s <= e && e <= duration('50s')))"
        .formatted(heartbeat(spec), election(spec), times(5, "h"));
  }

  private static String heartbeat(String spec) {
    return "duration" + orElse(spec + ".heartbeatInterval", "'100ms'");
  }

  private static String election(String spec) {
    return "duration" + orElse(spec + ".electionTimeout", "'1s'");
  }

  /** CEL cannot multiply a duration. */
  private static String times(int factor, String duration) {
    return String.join(" + ", Collections.nCopies(factor, duration));
  }

  /** A member keeps running with a wrong value of a reloadable option, but could not restart. */
  private static void options(JSONSchemaProps spec) {
    add(
        spec,
        changedOptions(RESERVED, "false"),
        "config has an option that the operator sets itself; use its own field, or remove it");
    add(
        spec,
        changedOptions(
            "log-level", valueMatches("(?i)debug|info|warn|warning|error|dpanic|panic|fatal")),
        "config.log-level must be debug, info, warn, error, panic or fatal");
    add(
        spec,
        changedOptions("max-learners|max-txn-ops", valueMatches("[1-9][0-9]{0,17}")),
        "config.max-learners and config.max-txn-ops must be positive numbers");
    add(
        spec,
        changedOptions(
            "max-lease-keys", valueMatches("[1-9][0-9]{0,8}|(1[0-9]|20)[0-9]{8}|2147483647")),
        "config.max-lease-keys must be a number from 1 to 2147483647");
    add(
        spec,
        changedOptions("fair-share-percent", valueMatches("[1-9][0-9]?|100")),
        "config.fair-share-percent must be a number from 1 to 100");
    add(
        spec,
        changedOptions("user-rate-limits", valueMatches("(" + RATE + ",)*" + RATE)),
        "config.user-rate-limits must be a list such as alice=100,*=1000, with rates up to"
            + " 1000000");
    add(
        spec,
        changedOptions(
            "fair-shares|slow-leader-handover",
            valueMatches("[01tTfF]|[tT]rue|TRUE|[fF]alse|FALSE")),
        "config.fair-shares and config.slow-leader-handover must be true or false");
    add(
        spec,
        changedOptions(
            "(experimental-)?warning-(apply|unary-request)-duration|standby-compare-interval",
            valueMatches("[0-9]{1,18}|" + DURATION)),
        "config.warning-apply-duration, config.warning-unary-request-duration and"
            + " config.standby-compare-interval must be durations such as 100ms");
    add(
        spec,
        changedOptions("auth-legacy-access", valueMatches("true|false")),
        "config.auth-legacy-access must be true or false");
    add(
        spec,
        changedOptions("corrupt-check-time", valueMatches("[0-9]{1,18}|" + DURATION)),
        "config.corrupt-check-time must be a duration such as 10m");
    add(
        spec,
        changedOptions(
            "compact-hash-check-time",
            valueMatches("[0-9]{1,18}|" + DURATION) + " && " + valueMatches(".*[1-9].*")),
        "config.compact-hash-check-time must be a positive duration such as 1m");
    String retention = "self.autoCompaction.retention";
    add(
        spec,
        ifChanged(
            "autoCompaction",
            "(self.autoCompaction.mode == 'Revision' ? %s : %s)"
                .formatted(
                    matches(retention, "[0-9]{0,18}"),
                    matches(
                        retention, "[0-9]{0,6}|[0-9]{1,4}d([0-9]{1,4}[hms]){0,3}|" + DURATION))),
        "autoCompaction.retention must be a number in mode Revision, and a duration such as 24h in"
            + " mode Periodic");
  }

  private static String changedOptions(String names, String condition) {
    return "!has(self.config) || self.config.all(k, !%s || (%s) || (has(oldSelf.config) && k in oldSelf.config && oldSelf.config[k] == self.config[k]))"
        .formatted(matches("k", names), condition);
  }

  /** An empty value stands for the default. */
  private static String valueMatches(String pattern) {
    return matches("self.config[k]", "|" + pattern);
  }

  private static String ifChanged(String field, String condition) {
    return "!%s || (%s && self.%s == oldSelf.%s) || %s"
        .formatted(has("self." + field), has("oldSelf." + field), field, field, condition);
  }

  private static String matches(String value, String pattern) {
    return value + ".matches('^(" + pattern + ")$')";
  }

  private static String orElse(String path, String fallback) {
    return "(%s ? %s : %s)".formatted(has(path), path, fallback);
  }

  /** Tests a field and each object above it. */
  private static String has(String path) {
    String parent = path.substring(0, path.lastIndexOf('.'));
    return parent.contains(".")
        ? "(" + has(parent) + " && has(" + path + "))"
        : "has(" + path + ")";
  }

  private static void add(JSONSchemaProps schema, String rule, String message) {
    schema.setXKubernetesValidations(
        schema
            .edit()
            .addNewXKubernetesValidation()
            .withRule(rule)
            .withMessage(message)
            .endXKubernetesValidation()
            .buildXKubernetesValidations());
  }
}
