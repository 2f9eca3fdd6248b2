package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.ActionParameters;
import io.kvorum.operator.cluster.plan.ActionParameters.Seed;
import io.kvorum.operator.cluster.plan.BackupFacts;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.VolumeGrowth;
import io.kvorum.operator.cluster.procedure.RestoreInPlace;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.KvorumMemberSpec.JoinMode;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Before the first cluster id is latched: one seed forms a cluster of one member.
 *
 * <ol>
 *   <li>Its ordinal is given out and written; then its object and claim are made, then its pod starts as a new cluster.
 *   <li>With a claim that a cluster of this name has left, it is the member of that claim, and is forced into a cluster of its own. It is restarted later without the
 *       force, as of an old template.
 *   <li>With a recovery or an etcd snapshot, a pod first makes its data directory from that, and is then replaced by the member's own, which holds no
 *       PVC or credentials of the backup; what cannot be read of it is corrected by the user. A change of {@code bootstrap} discards that member.
 *   <li>When it answers as its own leader, its cluster id is latched. From then on nobody ever starts as a new cluster again.
 *   <li>A seed that lost its volume before that never belonged to anything: it goes, and another ordinal begins. One that the user deleted is
 *       replaced later,
 *       like any other: it may hold the first writes.
 * </ol>
 */
public final class Bootstrap implements Rung {
  private static final Duration BOUND = Duration.ofHours(24);
  private static final Duration STUCK = Duration.ofMinutes(5);

  /** The step after the seed's volume was filled from a backup. */
  private static final String START = "Start";

  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (situation.clusterId() != 0) {
      return false;
    }
    draft.requeue(Draft.PROMPT);
    if (situation.spec().hibernated() && situation.members().isEmpty()) {
      draft.progress(Reason.HIBERNATING, "the cluster was never started, because hibernated is set");
      return true;
    }
    Optional<SpecCheck.Refusal> refusal = SpecCheck.check(situation);
    if (refusal.isPresent()) {
      draft.progress(Reason.BOOTSTRAPPING, refusal.get().message());
      return true;
    }
    if (source(situation).filter(found -> found.restore().isEmpty()).isPresent()) {
      draft.progress(Reason.WAITING_FOR_USER, (fromEtcd(situation) ? "bootstrap.etcdSnapshot: " : "bootstrap.recovery: ") + source(situation).get().problem());
      return true;
    }
    Optional<String> left = left(situation);
    if (left.isPresent() && situation.members().isEmpty() && situation.observation().claims().stream().noneMatch(claim -> claim.name().equals(left.get()))) {
      draft.progress(Reason.WAITING_FOR_USER, "bootstrap.volumeClaim: there is no PVC " + left.get() + " of a former cluster of this name");
      return true;
    }
    CurrentAction action = situation.currentAction().filter(current -> current.type() == Type.BOOTSTRAP).orElseGet(() -> begin(situation, draft));
    draft.current(action);
    Optional<MemberView> seed = situation.member(action.member());
    String waiting = seed.flatMap(MemberView::pod).map(PodState::waitingReason).filter(why -> !why.isEmpty()).map(why -> ": " + why).orElse("");
    draft.progress(
        source(situation).isPresent() ? Reason.RESTORING : Reason.BOOTSTRAPPING,
        "the first member is " + action.member() + (source(situation).isPresent() ? ", created from " + origin(situation) + waiting : ""));
    if (seed.isEmpty()) {
      create(situation, action, draft);
    } else if (seed.get().volumeLost() || waitsForFormerStorage(situation, seed.get()) || (hasFormerSource(situation, action) && !seed.get().podReady())) {
      discard(situation, seed.get(), draft);
    } else {
      form(situation, action, seed.get(), draft);
    }
    return true;
  }

  /** The user has corrected the storage class or the size, and the seed never got a volume of the former one. */
  private static boolean waitsForFormerStorage(Situation situation, MemberView seed) {
    boolean discarding = situation.currentAction().filter(action -> action.step().equals("Discard")).isPresent();
    boolean corrected = discarding || seed.otherStorageClass() || VolumeGrowth.waitsForFormerSize(situation, seed);
    return left(situation).isEmpty() && seed.id() == 0 && corrected && !seed.claim().orElseThrow().bound();
  }

  /** Whether the user has corrected the source that the seed's volume is filled from. Taking that back does not end the discarding. */
  private static boolean hasFormerSource(Situation situation, CurrentAction action) {
    String hash = ActionParameters.of(action, Seed.class).sourceHash();
    return !hash.isEmpty() && (action.step().equals("Discard") || !hash.equals(sourceHash(situation)));
  }

  private static String sourceHash(Situation situation) {
    return source(situation).map(_ -> Digest.sha256(KubernetesJson.mapper().valueToTree(situation.spec().bootstrap()).toString())).orElse("");
  }

  /** What the first member is made from; empty for an empty cluster. */
  private static Optional<Places.Found> source(Situation situation) {
    return requestedSource(situation).map(found -> BackupFacts.restoreRefusal(situation, fromEtcd(situation) ? "" : situation.spec().bootstrap().recovery().backupRef())
        .map(refusal -> new Places.Found(Optional.empty(), refusal)).orElse(found));
  }

  private static Optional<Places.Found> requestedSource(Situation situation) {
    if (fromEtcd(situation)) {
      return Optional.of(Places.resolve(situation.spec().bootstrap().etcdSnapshot(), Optional.ofNullable(situation.spec().backup())));
    }
    return Optional.ofNullable(situation.spec().bootstrap()).map(BootstrapSpec::recovery)
        .map(recovery -> Places.resolve(recovery, Optional.ofNullable(situation.spec().backup()), situation.observation().backups().all()));
  }

  private static boolean fromEtcd(Situation situation) {
    return situation.spec().bootstrap() != null && situation.spec().bootstrap().etcdSnapshot() != null;
  }

  private static String origin(Situation situation) {
    return fromEtcd(situation) ? "an etcd snapshot" : "a backup";
  }

  /** A forced pod is of no template that could have changed. */
  private static boolean stuck(Situation situation, PodState pod) {
    return !pod.waitingReason().isEmpty() && Duration.between(pod.createdAt(), situation.at()).compareTo(STUCK) >= 0;
  }

  /** The claim that the cluster goes on with; empty for none. */
  private static Optional<String> left(Situation situation) {
    return Optional.ofNullable(situation.spec().bootstrap()).map(BootstrapSpec::volumeClaim).filter(claim -> !claim.isEmpty());
  }

  private static CurrentAction begin(Situation situation, Draft draft) {
    String name = !situation.members().isEmpty()
        ? situation.members().getFirst().name()
        // What is in the volume knows the member by its name.
        : left(situation).map(Names::memberOf).orElseGet(() -> situation.cluster().getMetadata().getName() + "-" + draft.ordinal());
    // A member that is found here may have served already.
    return new Seed(situation.members().isEmpty() ? sourceHash(situation) : "").into(Steps.begin(Type.BOOTSTRAP, name, "Create", situation.at(), BOUND, "", "a new cluster"));
  }

  private static void create(Situation situation, CurrentAction action, Draft draft) {
    if (action.step().equals("Discard") || action.step().equals(START) || hasFormerSource(situation, action)) {
      // The object is gone for good, and so is its ordinal.
      draft.ended();
      return;
    }
    int ordinal = Names.ordinalOf(action.member());
    draft.current(Steps.issue(action));
    draft.act(new Action.CreateMember(action.member(), ordinal, source(situation).isPresent() ? JoinMode.RESTORE_SEED : JoinMode.SEED, situation.clusterToken()));
    draft.event(EventReason.MEMBER_CREATED, action.member(), "member " + action.member() + " was created");
  }

  private static void discard(Situation situation, MemberView seed, Draft draft) {
    CurrentAction action = draft.current().orElseThrow();
    draft.current(Steps.issue(action.step().equals("Discard") ? action : Steps.to(action, "Discard", situation.at())));
    draft.phase(seed.name(), Phase.REMOVING);
    if (seed.pod().isEmpty()) {
      // What a cluster has left is not this one's to delete.
      draft.act(new Action.ReleaseMember(seed.name(), left(situation).isPresent() && !hasFormerSource(situation, action)));
    } else if (!seed.pod().get().terminating()) {
      draft.act(new Action.DeletePod(seed.name(), seed.pod().get().uid(), "Discarded"));
    }
  }

  private static void form(Situation situation, CurrentAction action, MemberView seed, Draft draft) {
    boolean leads = seed.answer().filter(answer -> answer.clusterId() != 0 && answer.leaderId() != 0 && answer.leaderId() == answer.memberId()).isPresent();
    if (leads && seed.listed().isPresent()) {
      draft.latch(seed.answer().get().clusterId());
      draft.memory().revisionFloor(source(situation).isPresent() ? seed.answer().get().revision() : 0);
      draft.phase(seed.name(), Phase.VOTING);
      String from = source(situation).isPresent() ? " from " + origin(situation) + ", at revision " + seed.answer().get().revision() : "";
      draft.event(EventReason.CLUSTER_BOOTSTRAPPED, seed.name(), seed.name() + " has formed the cluster" + from);
      RestoreInPlace.warnOfUncertainTime(seed, draft);
      draft.succeeded();
      return;
    }
    draft.phase(seed.name(), Phase.STARTING);
    if (seed.pod().isEmpty()) {
      draft.current(Steps.issue(action));
      draft.act(new Action.StartPod(
          seed.name(), List.of(seed.name() + "=" + seed.spec().peerURL()), seed.spec().clusterToken(),
          // Without the restored data it must not begin an empty cluster.
          source(situation).isPresent() ? StartMode.EXISTING : left(situation).isPresent() ? StartMode.FORCE_NEW_CLUSTER : StartMode.NEW,
          source(situation).flatMap(Places.Found::restore).filter(_ -> !action.step().equals(START))));
    } else if (seed.pod().get().restored()) {
      if (!action.step().equals(START)) {
        RestoreInPlace.warnOfUncertainTime(seed, draft);
        draft.current(Steps.to(action, START, situation.at()));
      }
      if (!seed.pod().get().terminating()) {
        draft.act(new Action.DeletePod(seed.name(), seed.pod().get().uid(), "Restore"));
      }
    } else if ((left(situation).isPresent() ? stuck(situation, seed.pod().get()) : situation.updatedByRestart(seed)) && !seed.podReady() && !seed.pod().get().terminating()) {
      // What keeps it from running may be what the user has corrected since.
      draft.current(Steps.issue(action));
      draft.act(new Action.DeletePod(seed.name(), seed.pod().get().uid(), "TemplateChanged"));
    }
  }
}
