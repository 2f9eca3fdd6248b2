package io.kvorum.operator.plugin;

import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberRepairs;
import io.kvorum.operator.cluster.plan.Rollback;
import io.kvorum.operator.cluster.state.RefusedWrites;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.status.Readiness;
import io.kvorum.operator.shared.status.TextTable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A cluster's status as people read it. */
final class StatusText {
  private static final long MEBIBYTE = 1L << 20;

  private StatusText() {}

  /** Everything about one cluster: what it is, its members, what is under way, and each condition that is not as it should be. */
  static String render(KvorumCluster cluster) {
    KvorumClusterStatus status = cluster.known();
    StringBuilder text = new StringBuilder();
    line(text, "Cluster", cluster.getMetadata().getName() + (status.clusterID().isEmpty() ? "" : "  (" + status.clusterID() + ")"));
    line(text, "Phase", word(status.phase()) + "  " + status.summary());
    status.condition("Ready").filter(ready -> RefusedWrites.isReason(ready.reason())).ifPresent(ready -> line(text, "Writes", "refused (" + ready.reason() + ")"));
    if (status.standby() != null) {
      line(text, "Standby", standby(status.standby()));
    }
    if (status.version() != null) {
      line(text, "Version", either(status.version().cluster(), "unknown") + target(status.version()));
    }
    if (status.leader() != null) {
      line(text, "Leader", status.leader().name() + "  term " + status.leader().term() + "  since " + status.leader().since());
    }
    if (status.quorum() != null) {
      KvorumClusterStatus.Quorum quorum = status.quorum();
      line(
          text, "Quorum",
          quorum.healthyVoters() + " of " + quorum.voters() + " voters healthy, " + quorum.required() + " needed, " + quorum.faultTolerance()
              + " more can fail");
    }
    if (status.storage() != null && status.storage().databaseSize() != null) {
      line(text, "Database", status.storage().databaseSize() + ", " + status.storage().inUse() + " in use, quota used " + status.storage().quotaUsedPercent() + " %");
    }
    status.condition(Rollback.POSSIBLE).ifPresent(rollback -> line(text, "Rollback", rollback.message()));
    if (status.currentAction() != null) {
      line(text, "Doing", doing(status.currentAction()));
    }
    progress(cluster).forEach(member -> line(text, "Progress", member));
    text.append('\n').append(members(status.members()));
    Set<String> printed = new HashSet<>(Set.of(""));
    for (Condition condition : status.conditions()) {
      if (!condition.type().equals(MemberProgress.CONDITION) && !condition.type().equals(Readiness.STALLED) && (condition.trouble() || hasNotice(condition))) {
        text.append('\n').append(condition.type()).append(": ").append(word(condition.status())).append(", ").append(condition.reason());
        text.append(printed.stream().anyMatch(earlier -> earlier.contains(condition.message())) ? "" : ": " + condition.message());
        printed.add(condition.message());
      }
    }
    return text.append(text.charAt(text.length() - 1) == '\n' ? "" : "\n").toString();
  }

  /** Wraps the message about the members that start, restore or catch up, so that each has its own line. */
  static List<String> progress(KvorumCluster cluster) {
    return cluster.known().condition(MemberProgress.CONDITION).map(found -> List.of(found.message().split("; "))).orElse(List.of());
  }

  private static String standby(StandbyStatus standby) {
    String source = word(standby.state()) + "  " + String.join(",", standby.source()) + "  read-only";
    return switch (standby.state()) {
      case NONE -> "None  accepts writes";
      case PROMOTED -> "Promoted  at revision " + standby.promotedRevision() + ", accepts writes";
      case SEEDING -> source;
      case FOLLOWING, DIVERGED ->
          source + ", revision " + standby.revision() + ", lag " + standby.lagRevisions() + " revisions and " + standby.lagSeconds() + " s, verified at "
              + standby.verifiedRevision() + (standby.problem().isEmpty() ? "" : "; " + standby.problem());
    };
  }

  /** The cluster is not at rest although Progressing is false, a promotion changes something for clients, or a member has repaired its data. */
  private static boolean hasNotice(Condition condition) {
    return Set.of("Progressing", CredentialsReport.TYPE, MemberRepairs.INTACT).contains(condition.type()) && !condition.message().isEmpty();
  }

  private static String target(KvorumClusterStatus.Version version) {
    return version.target() == null || version.target().isEmpty() || version.target().equals(version.cluster()) ? "" : "  updating to " + version.target();
  }

  private static String doing(CurrentAction action) {
    return word(action.type()) + (action.member().isEmpty() ? "" : " " + action.member()) + ", " + either(action.type() == CurrentAction.Type.ROTATE_CERTIFICATES ? "" : action.step(), "beginning") + ", since " + action.startedAt();
  }

  private static String members(List<KvorumClusterStatus.Member> members) {
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("MEMBER", "ROLE", "PHASE", "READY", "VERSION", "LAG", "DB", "NODE", "ZONE"));
    for (KvorumClusterStatus.Member member : members) {
      rows.add(
          List.of(
              member.name(), word(member.role()), word(member.phase()), Boolean.TRUE.equals(member.ready()) ? "yes" : "no", either(member.version(), "-"),
              member.lagEntries() == null ? "-" : member.lagEntries().toString(), size(member.databaseBytes()), either(member.node(), "-"),
              either(member.zone(), "-")));
    }
    return TextTable.render(rows);
  }

  private static void line(StringBuilder text, String name, String value) {
    text.append(name).append(':').repeat(' ', 10 - name.length()).append(value.stripTrailing()).append('\n');
  }

  private static String either(String text, String otherwise) {
    return text == null || text.isEmpty() ? otherwise : text;
  }

  private static String size(Long bytes) {
    return bytes == null ? "-" : (bytes + MEBIBYTE - 1) / MEBIBYTE + "Mi";
  }

  /** A constant as statuses show it; a dash where there is none. */
  static String word(Enum<?> constant) {
    return constant == null ? "-" : Api.word(constant);
  }
}
