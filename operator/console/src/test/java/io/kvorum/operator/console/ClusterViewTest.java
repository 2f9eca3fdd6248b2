package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.operator.shared.store.RepairReport;
import io.kvorum.operator.shared.store.StandbyReport;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClusterViewTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final String STATUS =
      """
      phase: Running
      leader: {name: kv-0}
      quorum: {voters: 3, healthyVoters: 3}
      members:
      - {name: kv-0, role: Leader, phase: Voting}
      - {name: kv-1, role: Voter, phase: Voting}
      - {name: kv-2, role: Voter, phase: Voting}
      certificates: [{name: ca, notAfter: '2026-01-11T12:00:00Z'}]
      conditions:
      - {type: Ready, status: 'True', reason: AllHealthy}
      - {type: Progressing, status: 'False', reason: Stable}
      """;

  private static MemberAnswer answer(int member, int leader, long term, long applied) {
    return new MemberAnswer(
        "kv-" + member,
        NOW,
        7,
        member + 1,
        leader + 1,
        term,
        term,
        100,
        applied,
        50,
        4096,
        1024,
        false,
        leader >= 0,
        "1.2.3",
        "1.2.3",
        "",
        Set.of(),
        List.of());
  }

  private static Responses.Cluster portrait(String status, MemberAnswer... answers) {
    return portrait(status, List.of(), answers);
  }

  private static Responses.Cluster portrait(
      String status, List<ActiveAlarm> alarms, MemberAnswer... answers) {
    return portrait(
        status, new StoreState(List.of(answers), Optional.empty(), alarms, Optional.empty()));
  }

  private static Responses.Cluster portrait(String status, StoreState store) {
    FakeClusterSource source = new FakeClusterSource();
    return ClusterView.of(
        new ClusterView.Inputs(
            source.cluster(source.put("shop", "kv", status)).orElseThrow(),
            store,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            new Responses.Permissions(true, true, true, true, true),
            NOW));
  }

  private static Stream<String> roles(Responses.Cluster cluster) {
    return cluster.memberList().stream().map(Responses.Member::role);
  }

  @Test
  void membersShowTheirRepairs() {
    List<RepairReport.Repair> done =
        List.of(new RepairReport.Repair(NOW, "1.seg", "fetched from kv-2"));
    var damage = Optional.of(new RepairReport.Damage("2.seg", ""));
    Responses.Cluster seen =
        portrait(
            STATUS,
            answer(0, 0, 3, 100).withRepairs(new RepairReport(Optional.empty(), done, 1)),
            answer(1, 0, 3, 100).withRepairs(new RepairReport(Optional.empty(), done, 2)),
            answer(2, 0, 3, 100).withRepairs(new RepairReport(damage, done, 1)));

    assertThat(seen.memberList().get(0).message())
        .isEqualTo("The member repaired 1.seg at " + NOW + ": fetched from kv-2.");
    assertThat(seen.memberList().get(1).message()).contains("2 times in 7 days");
    assertThat(seen.memberList().get(2).message()).isEqualTo("The member is repairing 2.seg.");
  }

  @Test
  void aHealthyClusterHasNothingToSay() {
    Responses.Cluster seen =
        portrait(STATUS, answer(0, 0, 3, 100), answer(1, 0, 3, 90), answer(2, 0, 3, 100));

    assertThat(seen.summary().healthy()).isTrue();
    assertThat(seen.summary().message()).isEmpty();
    assertThat(seen.summary().leader()).isEqualTo("kv-0");
    assertThat(seen.quorum()).isEqualTo(new Responses.Quorum(3, 3, 2, 1));
    assertThat(seen.action()).isNull();
    assertThat(roles(seen)).containsExactly("leader", "follower", "follower");
    Responses.Member second = seen.memberList().get(1);
    assertThat(second.lag()).isEqualTo("10");
    assertThat(second.alarms()).isEmpty();
    assertThat(second.message()).isNull();
    assertThat(seen.certificates().getFirst().daysLeft()).isEqualTo(10);
  }

  @Test
  void anAlarmIsSeenBeforeTheOperatorWritesIt() {
    List<ActiveAlarm> alarms = List.of(new ActiveAlarm(2, ActiveAlarm.Kind.NOSPACE));
    Responses.Cluster seen =
        portrait(STATUS, alarms, answer(0, 0, 3, 100), answer(1, 0, 3, 90), answer(2, 0, 3, 100));

    assertThat(seen.summary().healthy()).isFalse();
    assertThat(seen.summary().message())
        .isEqualTo("Writes are refused: the NOSPACE alarm is raised.");
    assertThat(seen.memberList().get(1).alarms()).containsExactly("NOSPACE");
    assertThat(seen.summary().writesRefused()).isTrue();
    assertThat(seen.alarms()).containsExactly(new Responses.Alarm("NOSPACE", "2"));
  }

  @Test
  void aStandbyIsShownUntilItIsPromoted() {
    String status = "{standby: {state: Following, source: [a], lagRevisions: 7, lagSeconds: 2}}";

    assertThat(portrait(status, List.of()).standby())
        .isEqualTo(new Responses.Standby("Following", List.of("a"), "7", 2, "0", ""));
    assertThat(portrait(status.replace("Following", "Promoted"), List.of()).standby()).isNull();
  }

  @Test
  void theListKnowsFromTheStatusThatWritesAreRefused() {
    FakeClusterSource source = new FakeClusterSource();
    for (String reason :
        List.of("QuotaExceeded", "VolumeFull", "NoSpaceAlarm", "CorruptAlarm", "NoAlarm")) {
      String status = "{conditions: [{type: Any, status: 'False', reason: " + reason + "}]}";
      assertThat(
              ClusterView.summary(source.cluster(source.put("shop", "kv", status)).orElseThrow())
                  .writesRefused())
          .as(reason)
          .isEqualTo(!reason.equals("NoAlarm"));
    }
  }

  @Test
  void aSuspendedScheduleHasNoMessageThatSaysItAgain() {
    KvorumBackupSchedule schedule =
        Serialization.unmarshal(
            """
            apiVersion: kvorum.io/v1alpha1
            kind: KvorumBackupSchedule
            metadata: {name: nightly}
            spec: {clusterRef: kv, schedule: 0 3 * * *, suspend: true}
            status: {message: suspended}
            """,
            KvorumBackupSchedule.class);
    FakeClusterSource source = new FakeClusterSource();
    Responses.Cluster seen =
        ClusterView.of(
            new ClusterView.Inputs(
                source.cluster(source.put("shop", "kv", STATUS)).orElseThrow(),
                StoreState.UNKNOWN,
                List.of(),
                List.of(),
                List.of(schedule),
                List.of(),
                new Responses.Permissions(true, true, true, true, true),
                NOW));

    assertThat(seen.schedules().getFirst().suspended()).isTrue();
    assertThat(seen.schedules().getFirst().message()).isEmpty();
  }

  @Test
  void aLeaderThatDoesNotAnswerIsSeenBeforeTheOperatorWritesIt() {
    Responses.Cluster seen = portrait(STATUS, answer(1, 0, 3, 100), answer(2, 0, 3, 100));

    assertThat(seen.summary().healthy()).isFalse();
    assertThat(seen.summary().leader()).isNull();
    assertThat(seen.summary().message()).contains("The cluster has no leader");
    assertThat(roles(seen)).containsExactly("down", "follower", "follower");
    assertThat(seen.memberList().getFirst().message()).isEqualTo("The member does not respond.");
  }

  @Test
  void theNewestTermSaysWhoLeads() {
    Responses.Cluster seen = portrait(STATUS, answer(1, 0, 3, 100), answer(2, 2, 4, 100));

    assertThat(roles(seen)).containsExactly("down", "follower", "leader");
    assertThat(seen.summary().message()).isEqualTo("No response from kv-0.");
  }

  @Test
  void whatTheOperatorDoesAndWhyItWaitsIsSaidInWords() {
    String busy =
        STATUS.replace(
                "status: 'False', reason: Stable",
                "status: 'True', reason: Blocked, message: 'G6 no quorum would be left'")
            + "currentAction: {type: RestartMember, member: kv-1, step: MoveLeader,"
            + " reason: the template changed, startedAt: '2026-01-01T00:00:00Z'}\n";

    assertThat(portrait(busy, answer(0, 0, 3, 100)).action())
        .isEqualTo(
            new Responses.Activity(
                "Restart member kv-1: move leader",
                "the template changed; G6 no quorum would be left",
                "2026-01-01T00:00:00Z"));
  }

  @Test
  void aClusterThatNobodyHasLookedAtIsShownToo() {
    Responses.Cluster seen = portrait("{}");

    assertThat(seen.summary().phase()).isEqualTo("Pending");
    assertThat(seen.summary().message()).contains("has not reconciled");
    assertThat(seen.quorum()).isNull();
  }

  @Test
  void aStalledReseedIsShown() {
    StandbyReport report =
        new StandbyReport(
            Optional.empty(),
            new StandbyReport.Details(true, true, false, 0, Optional.empty()),
            Optional.empty());
    assertThat(
            portrait("{standby: {state: Seeding}}", StoreState.UNKNOWN.withStandby(report))
                .standby()
                .state())
        .isEqualTo("Reseeding, stalled");
  }

  @Test
  void membersThatDisagreeAreAFailure() {
    StoreState split =
        new StoreState(
            List.of(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Map.of(),
            StandbyReport.UNKNOWN,
            new QuotaState.Unknown(),
            Optional.of("two leaders"));
    Responses.Summary summary =
        portrait("{phase: Running, members: [{name: kv-0, role: Voter}]}", split).summary();
    assertThat(summary.phase()).isEqualTo("Failed");
    assertThat(summary.message()).isEqualTo("two leaders");
  }
}
