package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.cluster.guard.SuccessorAdmitted;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.cluster.observe.LongWork;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Successor;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.cluster.plan.OldVersion;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.RevisionTrials;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.status.OperationStatuses;
import io.kvorum.operator.cluster.status.RefusalConditions;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.grpc.Requester;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.objects.Unsupported;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * One pass over one cluster: observe, plan, write, act.
 *
 * <p>What must be known after a crash is written before anything is done: member statuses, the cluster's status with the procedure under way, operations,
 * events; the action comes last. A write that fails ends the pass. Everything is read anew by the next pass, so a pass that ended anywhere is finished by it.
 *
 * <p>After a pass that had nothing to do, the next one asks the members and plans from caches, unless the cluster is healthy and has the same {@link IdleInputs}.
 * If the plan or the status differs, it starts again with fresh reads.
 */
public final class ClusterEngine {
  private final ClusterRuntime runtime;
  private final StoreAdmin store;
  private final Executor executor;
  private final RootPassword rootPassword;
  private final ProgressTracker tracker;
  private final Function<Observation, Plan> planner;
  private final BiFunction<Observation, Plan, KvorumClusterStatus> reporter;
  private final Progress progress;
  private final ExpectedWait expectedWait = new ExpectedWait();

  /** What was told of an action that was then refused, and that is tried again. */
  private Set<PlannedEvent> announced = Set.of();

  /** Refusals whose Event was sent, as long as they stay. */
  private final Set<String> told = new HashSet<>();

  /** What the last pass found, if it had nothing to do. */
  private Optional<Findings> idle = Optional.empty();
  private IdleInputs lastInputs;

  private record Findings(Outcome outcome, Map<String, KvorumMemberStatus> members, List<Set<String>> certificates, Optional<Boolean> auth) {}

  /** Told of each side effect just after it; a test ends the process there. */
  public interface Progress {
    /** Nobody listens. */
    Progress NONE = point -> {};

    void reached(String point);
  }

  /**
   * What came of a pass.
   *
   * @param failure why the action did not take effect, empty when it did or when there was none; the next pass sees what came of it
   * @param status as it was written before the action
   * @param waiting whether the failure only means that the cluster is not ready for the action yet, as happens in every healthy start
   */
  public record Outcome(Plan plan, String failure, KvorumClusterStatus status, boolean waiting) {
    public Outcome(Plan plan, String failure, KvorumClusterStatus status) {
      this(plan, failure, status, false);
    }
  }

  /**
   * @param planner decides
   * @param reporter makes the status of what was seen and decided
   */
  public ClusterEngine(
      ClusterRuntime runtime, StoreAdmin store, Function<Observation, Plan> planner, BiFunction<Observation, Plan, KvorumClusterStatus> reporter,
      Progress progress) {
    this.runtime = runtime;
    this.store = store;
    this.executor = new Executor(runtime, store);
    this.rootPassword = new RootPassword(runtime, store);
    this.tracker = new ProgressTracker(store::progress);
    this.planner = planner;
    this.reporter = reporter;
    this.progress = progress;
  }

  /** One pass; takes a few seconds at most, beside what the runtime itself takes. */
  public Outcome pass() {
    Optional<Findings> last = idle;
    idle = Optional.empty();
    if (last.isPresent() && runtime.unchangedSurroundings().filter(around -> stillHold(last.get(), around)).isPresent()) {
      idle = last;
      return last.get().outcome();
    }
    return freshPass();
  }

  private boolean stillHold(Findings last, Observation around) {
    StoreState answers = store.observeIdle(runtime.endpoints());
    IdleInputs before = lastInputs;
    lastInputs = IdleInputs.of(around, answers);
    if (lastInputs.equals(before) && waitsForNothing(last.outcome())) {
      return true;
    }
    Observation seen = observe(around, answers);
    return findings(seen, planner.apply(seen)).equals(Optional.of(last));
  }

  /** Any other cluster may wait for a timeout, such as that for healing. */
  private static boolean waitsForNothing(Outcome last) {
    return last.status().reason("Ready").equals("AllHealthy") && last.plan().progress().reason() == Reason.STABLE && last.plan().memory().leaderMoveSince().isEmpty()
        && last.status().standby() == null && MoveState.of(last.status()).filter(MoveState::isPending).isEmpty();
  }

  /** Returns nothing unless the cluster is at rest. It changes nothing. */
  private Optional<Findings> findings(Observation seen, Plan plan) {
    List<MemberAnswer> answers = seen.store().answers();
    boolean planned = plan.action().isPresent() || plan.currentAction().isPresent() || !plan.events().isEmpty() || !plan.requeueAfter().equals(Draft.IDLE);
    boolean pending = seen.trial().isPresent() || seen.cluster().isMarkedForDeletion() || !seen.facts().certificates().progress().waitingFor().isEmpty();
    if (planned || pending || answers.size() != seen.pods().size() || !runtime.refusals().isEmpty() || runtime.unprovenRootPassword().isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        new Findings(
            new Outcome(plan, "", reporter.apply(seen, plan)), StatusWriter.members(seen, plan),
            answers.stream().map(MemberAnswer::certificateFingerprints).toList(), seen.store().authEnabled()));
  }

  private Outcome freshPass() {
    Observation around = runtime.surroundings();
    Optional<String> unsupported = SpecCheck.freezing(around);
    if (unsupported.isPresent()) {
      return leaveAlone(around, unsupported.get());
    }
    StoreState answers = store.observe(runtime.endpoints());
    Observation found = observe(around, answers);
    Observation seen = OldVersion.isInUse(new Situation(found)) ? found : withBaseApplied(found);
    Plan plan = planWithDryRuns(seen);
    CurrentAction recorded = seen.cluster().known().currentAction();
    KvorumCluster written = write(seen, plan);
    if (plan.action().isEmpty()) {
      if (plan.currentAction().isEmpty()) {
        expectedWait.end();
      }
      idle = findings(seen, plan);
      idle.ifPresent(_ -> lastInputs = IdleInputs.of(seen, answers));
      return new Outcome(plan, "", written.getStatus());
    }
    String failure = "";
    boolean waiting = false;
    announced = Set.of();
    try {
      Requester.run(requester(plan, seen), () -> executor.execute(plan.action().get(), seen));
      expectedWait.end();
    } catch (StoreAdmin.StoreException e) {
      failure = e.getMessage();
      waiting = expectedWait.covers(e.reason(), seen.at());
    } catch (RefusedException e) {
      failure = e.getMessage();
      announced = Set.copyOf(plan.events());
    }
    progress.reached("acted-" + plan.action().get().getClass().getSimpleName());
    // A procedure clears its outcome when it issues an action. Any other action is that of another rule.
    if (plan.currentAction().filter(next -> next.outcome().isEmpty() && !next.equals(recorded)).isPresent()) {
      // Without this the next pass would have to issue the action again: it could not tell a crash before it from one after.
      runtime.writeStatus(KvorumResource.withStatus(written, StatusWriter.outcome(written.getStatus(), failure)));
      progress.reached("outcome-written");
    }
    return new Outcome(plan, failure.equals(CurrentAction.RUNNING) ? "" : failure, written.getStatus(), waiting);
  }

  /** Maintains what needs no plan, such as the members' configuration files and certificates. */
  private Observation withBaseApplied(Observation found) {
    Observation before = withTrial(found);
    runtime.applyBase(before);
    Observation seen = before.withCertificates(runtime.certificates());
    progress.reached("base-applied");
    rootPassword.follow(seen);
    return seen;
  }

  /** Plans again whenever the plan would stop a member whose successor is rejected. No successor is tried twice, which bounds the rounds. */
  private Plan planWithDryRuns(Observation seen) {
    Plan plan = planner.apply(seen);
    if (plan.currentAction().isEmpty()) {
      return plan;
    }
    Situation situation = new Situation(seen);
    Optional<Successor> successor = SuccessorAdmitted.untested(situation, plan);
    return successor.flatMap(next -> SuccessorAdmitted.tooSmall(situation, next).or(() -> runtime.rejection(next)))
        .map(why -> planWithDryRuns(seen.withPlacement(seen.placement().rejecting(successor.get(), why))))
        .orElse(plan);
  }

  /** Returns who requested the operation that the plan works on, or an empty name. */
  private String requester(Plan plan, Observation seen) {
    String name = plan.currentAction().map(CurrentAction::operation).orElse("");
    return seen.operations().stream()
        .filter(operation -> operation.getMetadata().getName().equals(name))
        .map(runtime::requester)
        .findFirst()
        .orElse("");
  }

  private Outcome leaveAlone(Observation seen, String why) {
    KvorumClusterStatus status = StatusWriter.frozen(seen, why);
    runtime.writeStatus(KvorumResource.withStatus(seen.cluster(), status));
    if (told.add(why)) {
      runtime.publishOnce(new PlannedEvent(EventReason.UNKNOWN_FIELDS, "", why));
    }
    return new Outcome(new Draft(new Situation(seen)).finish("Unsupported"), "", status);
  }

  private Observation observe(Observation around, StoreState answers) {
    var operations = around.operations().stream().filter(operation -> Unsupported.in(operation).isEmpty()).toList();
    Observation seen = new Observation(
        around.at(), around.cluster(), around.members(), around.pods(), around.claims(), around.nodes(), operations, around.data(), around.backups(),
        runtime.recognise(answers), around.facts(), around.inventory()).withPlacement(around.placement());
    Map<String, LongWork.Advance> advances = tracker.update(new Situation(seen), runtime::metricsUrls);
    return seen.withWork(new LongWork(advances, runtime.inspectionProblems(), tracker.unrepaired()));
  }

  /** Decides which member may run an unproven change, and stores that before any pod or file is built from it. */
  private Observation withTrial(Observation seen) {
    return seen.withTrial(runtime.revisions().flatMap(revisions -> {
      var trials = new RevisionTrials(new Situation(seen), revisions.wanted(), revisions::templateHash, revisions::hasUnhashedSettings);
      Optional<RevisionRecord> record = trials.next(revisions.read());
      record.filter(_ -> seen.facts().holdsLease()).ifPresent(revisions::write);
      return record.flatMap(trials::trial);
    }));
  }

  private KvorumCluster write(Observation seen, Plan plan) {
    Map<String, KvorumMemberStatus> statuses = StatusWriter.members(seen, plan);
    for (KvorumMember member : seen.members()) {
      KvorumMemberStatus status = statuses.get(member.getMetadata().getName());
      if (status != null) {
        runtime.writeMember(KvorumResource.withStatus(member, status));
        progress.reached("member-written");
      }
    }
    // An end before the procedure is forgotten, a beginning after it is recorded: a crash between the two is then seen for what it is.
    writeOperations(seen, plan, true);
    List<Refusal> refusals = runtime.refusals();
    KvorumClusterStatus status = RefusalConditions.with(refusals, reporter.apply(seen, plan), seen.cluster().known(), seen.at());
    KvorumCluster written = runtime.writeStatus(KvorumResource.withStatus(seen.cluster(), status));
    progress.reached("status-written");
    writeOperations(seen, plan, false);
    plan.events().stream().filter(event -> !announced.contains(event)).forEach(runtime::publish);
    refusals.stream().filter(refusal -> !refusal.passing() && told.add(refusal.text())).forEach(refusal -> runtime.publishOnce(refusal.event()));
    told.retainAll(refusals.stream().map(Refusal::text).toList());
    return written;
  }

  private void writeOperations(Observation seen, Plan plan, boolean ended) {
    var statuses = OperationStatuses.of(seen, plan);
    for (KvorumOperation operation : seen.operations()) {
      var status = statuses.get(operation.getMetadata().getName());
      if (status != null && status.phase().isFinal() == ended) {
        runtime.writeOperation(KvorumResource.withStatus(operation, status));
        progress.reached("operation-written");
      }
    }
  }
}
