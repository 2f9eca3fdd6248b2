package io.kvorum.operator.cluster.rule.maintenance;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Continuous;
import io.kvorum.operator.backups.catalog.Retention;
import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.plan.VolumeGrowth;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * What disturbs nobody: a voter's missing pod is started, voters go behind the client Service, alarms of members that are gone are disarmed, claims grow one by
 * one (the one that lags least last), deltas are taken by themselves, members take their configuration anew until they report it. Reached when
 * nothing else is to be done, and in passes in which a procedure waits.
 */
public final class Upkeep implements Rung {
  private static final Duration RELOAD_EVERY = Duration.ofSeconds(5);

  @Override
  public boolean decide(Situation situation, Draft draft) {
    act(situation, draft, "");
    return draft.acts();
  }

  /** @param busy member that a procedure has in hand and that is left alone */
  public void act(Situation situation, Draft draft, String busy) {
    if (!start(situation, draft, busy) && !serve(situation, draft, busy) && !disarm(situation, draft) && !grow(situation, draft)
        && !backups(situation, draft)) {
      reload(situation, draft, busy);
    }
  }

  /** The members go on, while something is waited for before they stop. */
  public void keepRunning(Situation situation, Draft draft) {
    if (!EndedPods.delete(situation, draft)) {
      start(situation, draft, "");
    }
  }

  /** What the cluster takes by itself; and, when no schedule says what is kept, what is not. */
  private static boolean backups(Situation situation, Draft draft) {
    BackupSpec spec = situation.spec().backup();
    if (spec == null || !spec.continuous() || StandbyFacts.seeding(situation)) {
      return false;
    }
    Optional<BackupAction.CreateBackup> due = Continuous.due(situation.at(), situation.cluster(), situation.backups());
    due.ifPresent(run -> draft.act(new Action.CreateBackup(run)));
    String name = situation.cluster().getMetadata().getName();
    boolean scheduled = situation.observation().backups().schedules().stream().anyMatch(schedule -> schedule.getSpec().clusterRef().equals(name));
    if (due.isEmpty() && !scheduled) {
      new Retention(situation.at(), name, Optional.of(situation.cluster()), situation.backups(), List.of()).deletable().stream().findFirst()
          .ifPresent(old -> draft.act(new Action.DeleteBackup(new BackupAction.DeleteBackup(old.getMetadata().getName(), old.getMetadata().getUid()))));
    }
    return draft.acts();
  }

  /** A voter without a pod does not wait for the procedure of another one. Without a member list, one that is being removed may be a voter no more. */
  private static boolean start(Situation situation, Draft draft, String busy) {
    Optional<MemberView> missing =
        situation.voters().stream().filter(voter -> voter.pod().isEmpty() && !voter.volumeLost() && !voter.name().equals(busy))
            .filter(voter -> situation.listed() || voter.status().phase() != Phase.REMOVING).findFirst();
    missing.ifPresent(voter -> {
      draft.event(EventReason.POD_RECREATED, voter.name(), voter.name() + " had no pod and gets a new one");
      draft.act(new Action.StartPod(voter.name(), situation.initialPeers(), voter.spec().clusterToken(), StartMode.EXISTING));
    });
    return missing.isPresent();
  }

  public static boolean serve(Situation situation, Draft draft, String busy) {
    boolean served = situation.voters().stream().anyMatch(voter -> voter.podReady() && voter.pod().get().servesClients());
    for (MemberView voter : situation.voters()) {
      boolean settled = !voter.name().equals(busy) && !voter.deletedByUser();
      if (settled && voter.status().phase() != Phase.VOTING) {
        draft.phase(voter.name(), Phase.VOTING);
      }
      // A member that waits for its replacement gets clients only if they would otherwise have no endpoint.
      boolean wanted = settled || (!served && !voter.name().equals(busy));
      if (wanted && situation.authAsWanted() && voter.podReady() && !voter.pod().get().servesClients()) {
        draft.act(new Action.ServeClients(voter.name(), true));
        return true;
      }
    }
    return false;
  }

  /** An alarm of a member that is gone, which a recovery or a restore has left: nobody else would ever disarm it. */
  private static boolean disarm(Situation situation, Draft draft) {
    Optional<ActiveAlarm> left = situation.observation().store().alarms().stream()
        .filter(alarm -> situation.observation().store().membership()
            .filter(list -> list.members().stream().noneMatch(member -> member.id() == alarm.memberId())).isPresent())
        .findFirst();
    left.ifPresent(alarm -> draft.act(new Action.DisarmAlarm(alarm.memberId(), alarm.kind().name())));
    return left.isPresent();
  }

  private static boolean grow(Situation situation, Draft draft) {
    long wanted = situation.spec().storage().bytes();
    Optional<MemberView> corrected = whose(situation, VolumeGrowth::asksTooMuch).stream().findFirst();
    if (corrected.isPresent()) {
      draft.act(new Action.GrowClaim(corrected.get().name(), wanted));
      return true;
    }
    List<MemberView> small = whose(situation, VolumeGrowth::asksTooLittle);
    Optional<MemberView> growing = whose(situation, VolumeGrowth::comesFirst).stream().findFirst();
    if (growing.isPresent() && draft.progress() == Reason.STABLE) {
      draft.progress(Reason.RESIZING_VOLUMES, "the volume of " + growing.get().name() + " grows");
    }
    if (small.isEmpty() || growing.isPresent()) {
      return false;
    }
    MemberView next = small.stream().max(Comparator.comparing(member -> situation.lag(member).orElse(Long.MAX_VALUE))).orElseThrow();
    if (draft.progress() == Reason.STABLE) {
      draft.progress(Reason.RESIZING_VOLUMES, "the volume of " + next.name() + " grows");
    }
    draft.event(EventReason.VOLUME_GROWING, next.name(), "the volume of " + next.name() + " is being enlarged to " + wanted + " bytes");
    draft.act(new Action.GrowClaim(next.name(), wanted));
    return true;
  }

  private static List<MemberView> whose(Situation situation, BiPredicate<Situation, ClaimState> test) {
    return situation.members().stream().filter(member -> member.claim().filter(claim -> test.test(situation, claim)).isPresent()).toList();
  }

  /** One after the other, and another each time: one that never takes it does not keep the rest from it. */
  private static void reload(Situation situation, Draft draft, String busy) {
    List<MemberView> stale = situation.members().stream().filter(member -> !member.name().equals(busy) && stale(situation, member)).toList();
    if (stale.isEmpty()) {
      return;
    }
    if (draft.progress() == Reason.STABLE) {
      draft.progress(Reason.CONFIGURING, "reloading the configuration of " + stale.size() + " members");
    }
    String next = stale.get((int) (situation.at().getEpochSecond() % stale.size())).name();
    draft.event(EventReason.CONFIG_RELOADED, next, next + " was told to reload its configuration");
    draft.act(new Action.Reload(next));
    draft.requeue(RELOAD_EVERY);
  }

  private static boolean stale(Situation situation, MemberView member) {
    if (!member.podReady() || member.answer().isEmpty() || situation.outdated(member) || !situation.getsWantedSpec(member)) {
      return false;
    }
    return situation.facts().configPublished() && !situation.facts().configHash().isEmpty()
        && !member.answer().get().configHash().equals(situation.facts().configHash()) && SpecCheck.reloadable(situation.spec());
  }
}
