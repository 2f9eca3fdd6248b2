package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.plan.Plan.Progress;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.crd.MemoryBuilder;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The plan of one pass while it is being made. It lives and dies inside {@code Planner.plan}. */
public final class Draft {
  /** A pass is due this soon while something is under way. */
  public static final Duration PROMPT = Duration.ofSeconds(1);

  /** A pass is due this soon when nothing is. */
  public static final Duration IDLE = Duration.ofSeconds(15);

  static final Duration LONGEST_BACKOFF = Duration.ofHours(1);

  private final Instant at;
  private final List<KvorumOperation> all;
  private final MemoryBuilder memory;
  private final Map<String, KvorumMemberStatus> members = new HashMap<>();
  private final Map<String, KvorumOperationStatus> operations = new HashMap<>();
  private final List<PlannedEvent> events = new ArrayList<>();
  private Optional<Action> action = Optional.empty();
  private Optional<CurrentAction> current;
  private Progress progress = new Progress(Reason.STABLE, Optional.empty(), "");
  private String guard = "";
  private long clusterId;
  private int nextOrdinal;
  private Duration requeue = IDLE;

  public Draft(Situation situation) {
    this.at = situation.at();
    this.all = situation.observation().operations();
    this.memory = MemoryBuilder.builder(situation.status().memory());
    this.current = situation.currentAction();
    this.clusterId = situation.clusterId();
    this.nextOrdinal = Math.max(
        situation.status().nextMemberOrdinal(), situation.members().stream().mapToInt(member -> member.spec().ordinal() + 1).max().orElse(0));
  }

  /** The one action of this pass. A second one is a bug. */
  public void act(Action next) {
    if (action.isPresent()) {
      throw new IllegalStateException("two actions in one reconciliation: " + action.get() + " and " + next);
    }
    action = Optional.of(next);
    requeue(PROMPT);
  }

  public boolean acts() {
    return action.isPresent();
  }

  /** What the pass is about; shown as Progressing. */
  public void progress(Reason reason, String message) {
    progress = new Progress(reason, Optional.empty(), message);
  }

  /** Adds a remark to what the pass is about. */
  public void explain(String remark) {
    progress = new Progress(progress.reason(), progress.guard(), progress.message() + "; " + remark);
  }

  public Reason progress() {
    return progress.reason();
  }

  /** The pass wants something that a guard forbids. The first guard counts; whatever decides later overrides it. */
  public void blocked(Guard.Blocked by, String what) {
    guard = by.guard().code();
    progress = new Progress(Reason.BLOCKED, Optional.of(by.guard()), what + ": " + by.reason());
    requeue(PROMPT);
  }

  /** It goes on as it is until other clusters have done theirs. */
  public void waits(Guard.Blocked behind, String forWhat) {
    guard = behind.guard().code();
    progress = new Progress(Reason.BLOCKED, Optional.of(behind.guard()), forWhat + ": " + behind.reason());
  }

  /** A pass no later than this. */
  public void requeue(Duration after) {
    if (after.compareTo(requeue) < 0) {
      requeue = after;
    }
  }

  public void event(EventReason reason, String member, String message) {
    events.add(new PlannedEvent(reason, member, message));
  }

  /** The procedure that is under way after this pass. */
  public Optional<CurrentAction> current() {
    return current;
  }

  /** Begins a procedure or goes on with it. */
  public void current(CurrentAction next) {
    current = Optional.of(next);
    requeue(PROMPT);
  }

  /** The procedure ended well. */
  public void succeeded() {
    current = Optional.empty();
    memory.lastDisruption(Api.time(at));
    memory.failures(0);
    memory.retryAfter("");
    requeue(PROMPT);
  }

  /** The procedure ended without touching anything that others must be spared from. */
  public void ended() {
    current = Optional.empty();
    requeue(PROMPT);
  }

  /**
   * The procedure was given up, and the operation that asked for it fails; the next one that is not healing waits: half a minute, doubled with each
   * failure in a row, at most an hour.
   */
  public void failed() {
    String asked = current.map(CurrentAction::operation).orElse("");
    all.stream().filter(operation -> operation.getMetadata().getName().equals(asked))
        .filter(operation -> operations.getOrDefault(asked, operation.known()).phase() == KvorumOperationStatus.Phase.RUNNING)
        .forEach(operation -> operation(operation, KvorumOperationStatus.Phase.FAILED, "", "failed, see the Events of the cluster"));
    current = Optional.empty();
    memory.lastDisruption(Api.time(at));
    Duration wait = Duration.ofSeconds(30).multipliedBy(1L << Math.min(memory.failures(), 7));
    memory.retryAfter(Api.time(at.plus(wait.compareTo(LONGEST_BACKOFF) > 0 ? LONGEST_BACKOFF : wait)));
    memory.failures(memory.failures() + 1);
    requeue(PROMPT);
  }

  /** What must survive a restart of the operator. */
  public MemoryBuilder memory() {
    return memory;
  }

  public void latch(long id) {
    clusterId = id;
  }

  /** Gives out an ordinal that was never used and never will be again. */
  public int ordinal() {
    return nextOrdinal++;
  }

  /** Makes sure that this ordinal, which an existing member or PVC has, is never given out. */
  public void reserveOrdinal(int used) {
    nextOrdinal = Math.max(nextOrdinal, used + 1);
  }

  /** The member's status as this pass will write it. */
  public KvorumMemberStatus member(String name) {
    return members.getOrDefault(name, KvorumMemberStatus.EMPTY);
  }

  public void member(String name, KvorumMemberStatus status) {
    members.put(name, status);
  }

  /** Moves a member to a phase. */
  public void phase(String name, Phase phase) {
    KvorumMemberStatus status = members.get(name);
    if (status != null && status.phase() != phase) {
      members.put(name, Members.phase(status, phase, at));
    }
  }

  /** One more attempt to heal a member. */
  public void attempted(String name) {
    members.computeIfPresent(name, (key, status) -> KvorumMemberStatusBuilder.builder(status).attempts(status.attempts() + 1).build());
  }

  /** Whether this plan has given the operation a status, or runs its procedure. */
  public boolean concerns(KvorumOperation operation) {
    String name = operation.getMetadata().getName();
    return operations.containsKey(name) || current.filter(action -> action.operation().equals(name)).isPresent();
  }

  /** Whether this plan has ended the operation. */
  public boolean hasEnded(KvorumOperation operation) {
    return operations.getOrDefault(operation.getMetadata().getName(), KvorumOperationStatus.EMPTY).phase().isFinal();
  }

  /** Shows the step of a running operation, unless its status already does. */
  public void running(KvorumOperation operation, String step, String message) {
    KvorumOperationStatus old = operation.known();
    if (old.phase() != KvorumOperationStatus.Phase.RUNNING || !old.step().equals(step) || !old.message().equals(message)) {
      operation(operation, KvorumOperationStatus.Phase.RUNNING, step, message);
    }
  }

  /** An operation's new status. */
  public void operation(KvorumOperation operation, KvorumOperationStatus.Phase phase, String step, String message) {
    operation(operation, phase, step, message, "");
  }

  /** As above, of one after which the cluster grows again. @param reached by the operation itself */
  public void operation(KvorumOperation operation, KvorumOperationStatus.Phase phase, String step, String message, String reached) {
    KvorumOperationStatus old = operation.getStatus() == null ? KvorumOperationStatus.EMPTY : operation.getStatus();
    String started = old.startedAt().isEmpty() ? Api.time(at) : old.startedAt();
    operations.put(
        operation.getMetadata().getName(),
        KvorumOperationStatusBuilder.builder(old)
            .observedGeneration(operation.getMetadata().getGeneration()).phase(phase).type(operation.getSpec().type()).step(step).startedAt(started)
            .finishedAt(phase.isFinal() ? Api.time(at) : "").message(message).reached(reached).build());
    if (old.phase() != phase) {
      EventReason reason = switch (phase) {
        case PENDING, RUNNING -> EventReason.OPERATION_STARTED;
        case SUCCEEDED -> EventReason.OPERATION_FINISHED;
        case FAILED -> EventReason.OPERATION_FAILED;
        case REJECTED -> EventReason.OPERATION_REJECTED;
      };
      event(reason, "", operation.getMetadata().getName() + ": " + (message.isEmpty() ? operation.getSpec().type() : message));
    }
    requeue(PROMPT);
  }

  /** The plan as it is carried out. @param rung that has decided */
  public Plan finish(String rung) {
    if (!guard.isEmpty() && progress.reason() == Reason.BLOCKED && !memory.blocked().equals(guard)) {
      event(EventReason.BLOCKED, "", progress.text());
    }
    memory.blocked(progress.reason() == Reason.BLOCKED ? guard : "");
    return new Plan(rung, action, current, progress, clusterId, nextOrdinal, memory.build(), members, operations, events, requeue);
  }
}
