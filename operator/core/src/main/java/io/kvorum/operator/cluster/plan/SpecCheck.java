package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.member.ConfigOptions;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.crd.AutoCompactionSpec;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.objects.Unsupported;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the API server's rules cannot see of a specification: version path, options that the operator owns, secrets that do not exist, schedules. */
public final class SpecCheck {
  private static final Set<String> RESERVED = Set.of(
      "name", "data-dir", "wal-dir", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "initial-advertise-peer-urls", "advertise-client-urls",
      "listen-client-urls", "listen-client-http-urls", "listen-peer-urls", "listen-metrics-urls", "discovery", "discovery-srv", "force-new-cluster",
      "force-new-cluster-id", "config-file", "quota-backend-bytes", "auto-compaction-mode", "auto-compaction-retention", "heartbeat-interval",
      "election-timeout", "client-cert-auth", "auto-tls", "peer-auto-tls", "standby-of", "standby-cacert", "standby-cert", "standby-key", "standby-user",
      "standby-password-file");
  private static final String[] RESERVED_STARTS = {"cert-", "key-", "trusted-ca-", "client-cert-", "peer-"};

  private SpecCheck() {}

  /** Reasons of the condition SpecAccepted. */
  public enum Reason {
    UNKNOWN_FIELDS,
    UNSUPPORTED_VERSION_PATH,
    RESERVED_OPTION,
    INVALID_OPTION,
    MISSING_SECRET,
    POD_REJECTED,
    INVALID_SCHEDULE
  }

  /** Why a specification is not carried out. */
  public record Refusal(Reason reason, String message) {}

  /** The first thing that is wrong; empty when the specification can be carried out. */
  public static Optional<Refusal> check(Situation situation) {
    KvorumClusterSpec spec = situation.spec();
    Optional<String> path = OldVersion.refusal(situation).or(() -> versionRefusal(situation));
    if (path.isPresent()) {
      return Optional.of(new Refusal(Reason.UNSUPPORTED_VERSION_PATH, path.get()));
    }
    Optional<String> unknown = Unsupported.in(situation.cluster());
    if (unknown.isPresent()) {
      return Optional.of(new Refusal(Reason.UNKNOWN_FIELDS, unknown.get()));
    }
    Optional<String> reserved = spec.config().keySet().stream().sorted().filter(name -> reserved(ConfigOptions.present(name))).findFirst();
    if (reserved.isPresent()) {
      return Optional.of(new Refusal(Reason.RESERVED_OPTION, "config." + reserved.get() + " is set by the operator itself; remove it from config"));
    }
    Optional<String> option = ConfigOptions.problem(spec.config());
    if (option.isPresent()) {
      return Optional.of(new Refusal(Reason.INVALID_OPTION, option.get()));
    }
    Optional<String> schedule = Schedules.problem(spec);
    if (schedule.isPresent()) {
      return Optional.of(new Refusal(Reason.INVALID_SCHEDULE, schedule.get()));
    }
    if (situation.facts().podRejection().isPresent()) {
      return Optional.of(new Refusal(Reason.POD_REJECTED, "no member is restarted, because the API server would reject its new pod: " + situation.facts().podRejection().get()));
    }
    List<String> missing = situation.facts().missingSecrets();
    return missing.isEmpty() ? Optional.empty() : Optional.of(new Refusal(
        Reason.MISSING_SECRET, missing.stream().map(name -> "secret " + name + (name.contains(" ") ? "" : " does not exist")).collect(Collectors.joining("; "))));
  }

  /** Describes a setting that is carried out, but probably does not mean what its author thinks. */
  public static Optional<String> warning(KvorumClusterSpec spec) {
    return Optional.ofNullable(spec.autoCompaction()).flatMap(AutoCompactionSpec::warning);
  }

  private static Optional<String> versionRefusal(Situation situation) {
    String wanted = situation.spec().version();
    if (wanted.equals(situation.cluster().acceptedVersion())) {
      return VersionPath.refusal(Rollback.agreedVersion(situation), wanted).or(() -> Rollback.levelRefusal(situation, wanted));
    }
    // In the middle of a rolling update, the wanted version must be able to follow each version that still runs.
    return Stream.concat(Stream.of(""), Rollback.versions(situation).stream())
        .flatMap(running -> VersionPath.refusal(running, wanted).stream())
        .findFirst()
        .or(() -> Rollback.levelRefusal(situation, wanted))
        .or(() -> Rollback.reasonToWait(situation, wanted));
  }

  /** Returns why the cluster must be left alone. Its other unknown fields only reject the spec. */
  public static Optional<String> freezing(Observation seen) {
    var action = seen.cluster().known().currentAction();
    String running = action == null ? "" : action.operation();
    Stream<KvorumResource<?, ?>> parts =
        Stream.concat(
            seen.members().stream(),
            seen.operations().stream().filter(one -> one.getMetadata().getName().equals(running)));
    String fields = seen.cluster().isMarkedForDeletion() ? ".*" : "spec.storage.retention.*";
    return Unsupported.in(seen.cluster(), fields).or(() -> parts.flatMap(one -> Unsupported.in(one).stream()).findFirst());
  }

  /** Whether members can take their configuration file. A name that they pass over does not keep them from the rest. */
  public static boolean reloadable(KvorumClusterSpec spec) {
    return ConfigOptions.problem(ConfigOptions.effective(spec.config())).isEmpty();
  }

  /** Whether the operator sets this option itself. */
  public static boolean reserved(String option) {
    for (String start : RESERVED_STARTS) {
      if (option.startsWith(start)) {
        return true;
      }
    }
    return RESERVED.contains(option);
  }
}
