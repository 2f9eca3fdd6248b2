package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.cluster.member.RevisionRecord.Failure;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.observe.Trial;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.ImageSpec;
import io.kvorum.operator.crd.UpdateSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.status.TransitionTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides when a revision has proven itself, and which member runs it until then. Pure.
 *
 * <ol>
 *   <li>The trial goes to a member that has the new template already, to the member that is being
 *       restarted, to the first pod that the user deletes with manual updates, or to a member that
 *       keeps failing with the old revision. A change without a restart goes to a healthy voter.
 *   <li>The trial stays with that member through new pods and corrections of the spec.
 *   <li>The revision is proven when a member runs all of it and has served for {@code
 *       minReadySeconds}.
 *   <li>The member returns to the revision that served if it does not start and the quorum needs it
 *       or a volume is being deleted, and for a hibernation or a recovery.
 *   <li>A trial that cannot pull its image fails. Only a requested restart repeats it.
 *   <li>Without a quorum, a return to the revision that served before needs no proof.
 * </ol>
 *
 * <p>The result is stored before anything is built from it, so a crash repeats no decision.
 *
 * @param wanted the revision that the spec asks for
 * @param templateHash returns the hash of the pods that are built from a revision
 * @param hasUnhashedSettings whether a member's pod has the wanted settings that the hash omits
 */
public record RevisionTrials(
    Situation situation,
    Revision wanted,
    Function<Revision, String> templateHash,
    Predicate<String> hasUnhashedSettings) {
  /** The cluster has this condition only while a change is unproven. */
  public static final String CONDITION = "RevisionProven";

  /** A new pod or an election usually takes less than this. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** The kubelet tries several times within this, so a short outage of a registry fails nothing. */
  private static final Duration PULL_PATIENCE = Duration.ofMinutes(5);

  /** Returns the record for this reconcile. There is none until a member has served. */
  public Optional<RevisionRecord> next(Optional<RevisionRecord> stored) {
    if (stored.isPresent()) {
      return stored.map(this::advance);
    }
    return situation.members().stream().anyMatch(this::servesWithWanted)
        ? Optional.of(RevisionRecord.first(situation.cluster(), wanted))
        : Optional.empty();
  }

  /** Describes the record for the planner, unless the wanted revision is the one that served. */
  public Optional<Trial> trial(RevisionRecord record) {
    return record.served().id().equals(wanted.id())
        ? Optional.empty()
        : Optional.of(
            new Trial(
                record.trialMember(),
                templateHash.apply(record.served()),
                record.served().version(),
                RevisionRecord.forceToken(situation.cluster(), wanted),
                RevisionRecord.isForced(situation.cluster(), wanted),
                failure(record).map(this::advice).orElse("")));
  }

  private Optional<Failure> failure(RevisionRecord record) {
    return Optional.ofNullable(record.failure())
        .filter(failure -> wanted.imageId().equals(failure.id()))
        .filter(_ -> !RevisionRecord.isForced(situation.cluster(), wanted));
  }

  private String advice(Failure failure) {
    String retry = AdvisedCommand.plugin(situation.cluster(), "restart");
    return failure.cause() + "; revert or correct the spec, or try again with " + retry;
  }

  private Optional<Failure> failedPull(MemberView member) {
    String cause = member.name() + " could not pull the image " + wanted.image() + ": ";
    Instant due = situation.at().minus(PULL_PATIENCE);
    return member
        .pod()
        .filter(pod -> pod.lacksImage() && !situation.outdated(member))
        .filter(pod -> !keepsTrial(member) || pod.createdAt().isBefore(due))
        .map(pod -> Text.bytes(cause + pod.waitingReason(), Api.MESSAGE / 4))
        .map(text -> new Failure(wanted.imageId(), Api.time(situation.at()), text));
  }

  private boolean isRetried(Failure failure) {
    CurrentAction action = situation.status().currentAction();
    return situation.members().stream().anyMatch(this::isRestarting)
        && action.cause() == CurrentAction.Cause.OPERATION
        && situation.since(action.startedAt()).compareTo(situation.since(failure.at())) < 0;
  }

  private RevisionRecord advance(RevisionRecord record) {
    if (record.served().id().equals(wanted.id())) {
      return record.withTrial("");
    }
    if (situation.members().stream().anyMatch(this::proves)
        || (quorumIsLost() && record.previousId().equals(wanted.id()))) {
      return record.withServed(wanted);
    }
    if (failure(record).filter(failure -> !isRetried(failure)).isPresent()) {
      return record;
    }
    if (situation.recovering() || situation.hibernating()) {
      return record.withTrial("");
    }
    boolean inPlace = templateHash.apply(record.served()).equals(situation.facts().templateHash());
    Optional<Failure> failed = situation.member(record.trialMember()).flatMap(this::failedPull);
    if (failed.isPresent() && !inPlace && !RevisionRecord.isForced(situation.cluster(), wanted)) {
      return record.withFailure(failed.get());
    }
    return record.withTrial(
        situation
            .member(record.trialMember())
            .filter(member -> inPlace ? !isDown(member) : keepsTrial(member))
            .or(() -> candidates(inPlace).filter(this::mayTry).findFirst())
            .filter(member -> !wouldGetNoPod(member))
            .map(MemberView::name)
            .orElse(""));
  }

  private boolean wouldGetNoPod(MemberView member) {
    return situation.facts().podRejection().isPresent()
        && (member.pod().isEmpty() || situation.outdated(member));
  }

  private boolean servesWithWanted(MemberView member) {
    return situation.healthy(member)
        && !situation.outdated(member)
        && member.answer().orElseThrow().configHash().equals(situation.facts().configHash());
  }

  private boolean proves(MemberView member) {
    if (!servesWithWanted(member) || !hasUnhashedSettings.test(member.name())) {
      return false;
    }
    Duration needed = Duration.ofSeconds(situation.spec().update().minReadySeconds());
    // The condition may be that of an earlier pod if no operator was running.
    return !member.pod().orElseThrow().createdAt().plus(needed).isAfter(situation.at())
        && member.status().conditions().stream()
            .filter(one -> one.type().equals("Ready") && one.status() == Condition.Status.TRUE)
            .anyMatch(ready -> situation.since(ready.lastTransitionTime()).compareTo(needed) >= 0);
  }

  private boolean mayTry(MemberView member) {
    return !yieldsToEvacuation(member) || situation.healthy(member);
  }

  private boolean keepsTrial(MemberView member) {
    if (situation.healthy(member)) {
      return !situation.outdated(member) || isRestarting(member);
    }
    if (yieldsToEvacuation(member) && isDown(member)) {
      return MemberProgress.isAdvancing(situation, member);
    }
    boolean neededForQuorum =
        quorumIsLost()
            && situation.voterCount() > 1
            && !RestartOrder.serves(situation, member)
            && !MemberProgress.isAdvancing(situation, member);
    return !neededForQuorum;
  }

  /** No member can join while a voter is down, so the data could not leave a deleted volume. */
  private boolean yieldsToEvacuation(MemberView member) {
    return !VolumeHealth.deleting(situation).isEmpty() && member.voter(situation.listed());
  }

  private Stream<MemberView> candidates(boolean inPlace) {
    if (!situation.quorumAvailable() && situation.voterCount() != 1) {
      return Stream.empty();
    }
    Stream<MemberView> updated =
        situation.members().stream()
            .filter(member -> member.pod().isPresent() && !situation.outdated(member))
            .filter(member -> !inPlace || situation.healthy(member))
            .sorted(
                Comparator.comparing((MemberView member) -> !situation.healthy(member))
                    .thenComparing(situation::leads));
    Stream<MemberView> restarting = situation.members().stream().filter(this::isRestarting);
    if (inPlace || SpecCheck.check(situation).isPresent()) {
      return Stream.concat(updated, restarting);
    }
    Stream<MemberView> needingPod =
        situation.members().stream().filter(member -> isDeletedByUser(member) || fails(member));
    return Stream.of(updated, restarting, needingPod).flatMap(Function.identity());
  }

  /** Healing restarts a member to repair it, and not to change it. */
  private boolean isRestarting(MemberView member) {
    return situation
        .currentAction()
        .filter(action -> action.type() == CurrentAction.Type.RESTART_MEMBER)
        .filter(action -> action.cause() != CurrentAction.Cause.UNHEALTHY)
        .filter(action -> action.member().equals(member.name()))
        .isPresent();
  }

  private boolean isDeletedByUser(MemberView member) {
    return situation.spec().update().strategy() == UpdateSpec.Strategy.MANUAL
        && member.voter(situation.listed())
        && member.pod().isEmpty()
        && !member.volumeLost();
  }

  /** The change may be the user's remedy for this failure, such as more memory. */
  private boolean fails(MemberView member) {
    boolean cannotStart =
        member.pod().isEmpty()
            ? member.hasRun()
            : member.pod().filter(PodState::failing).isPresent();
    return cannotStart
        && isDown(member)
        && !member.volumeLost()
        && !member.unreachable()
        && !member.damaged();
  }

  private boolean isDown(MemberView member) {
    return member.broken()
        && situation.since(member.status().unhealthySince()).compareTo(PATIENCE) >= 0;
  }

  private boolean quorumIsLost() {
    return !situation.quorumAvailable()
        && situation.since(situation.status().memory().quorumLostSince()).compareTo(PATIENCE) >= 0;
  }

  /** Returns the condition, which says how to revert or force the change. */
  public static Optional<Condition> condition(Situation situation) {
    return situation.observation().trial().map(trial -> condition(situation, trial));
  }

  private static Condition condition(Situation situation, Trial trial) {
    String reason = trial.forced() ? "Forced" : trial.member().isEmpty() ? "NotTried" : "OnTrial";
    String since =
        TransitionTime.of(
            situation.status().condition(CONDITION), Condition.Status.FALSE, situation.at());
    var metadata = situation.cluster().getMetadata();
    String message =
        trial.forced()
            ? "the change is forced: new pods, agents and Jobs get it although no member has served"
                + " with it"
            : (trial.member().isEmpty()
                    ? "no member has the changed spec yet"
                    : "only "
                        + trial.member()
                        + " gets the changed spec"
                        + pullPolicyHint(situation, trial))
                + "; until a member has served with it, all other pods, agents and Jobs get the"
                + " last revision that served, with version "
                + trial.servedVersion()
                + "; only if the old revision cannot run, force the change: "
                + AdvisedCommand.annotate(
                    situation.cluster(), ClusterKeys.FORCE_REVISION.name(), trial.forceToken());
    boolean pulling =
        situation
            .member(trial.member())
            .flatMap(MemberView::pod)
            .filter(PodState::lacksImage)
            .isPresent();
    if (pulling && !trial.forced() && trial.failure().isEmpty()) {
      message =
          trial.member() + " cannot pull its image, so revert or correct the spec; " + message;
    }
    if (!trial.failure().isEmpty()) {
      // Forcing would spread the missing image, so it helps only if the old pods fail too.
      boolean oldPodFails =
          situation.members().stream()
              .filter(situation::outdated)
              .anyMatch(member -> member.pod().orElseThrow().failing());
      reason = EventReason.TRIAL_FAILED.text();
      message =
          trial.failure() + (oldPodFails && !situation.quorumAvailable() ? "; " + message : "");
    }
    return new Condition(
        CONDITION, Condition.Status.FALSE, reason, message, since, metadata.getGeneration());
  }

  private static String pullPolicyHint(Situation situation, Trial trial) {
    boolean inPlace = trial.servedTemplate().equals(situation.facts().templateHash());
    return inPlace && situation.spec().image().pullPolicy() != ImageSpec.PullPolicy.IF_NOT_PRESENT
        ? ", and it tries a new image.pullPolicy when you restart it"
        : "";
  }
}
