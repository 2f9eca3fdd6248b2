package io.kvorum.operator.shared.grpc;

import io.grpc.StatusRuntimeException;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.StandbyStatus.State;
import io.kvorum.operator.crd.StandbyStatusBuilder;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.store.StandbyReport;
import io.kvorum.operator.shared.store.StandbyReport.Call;
import io.kvorum.operator.shared.store.StandbyReport.Outcome;
import io.kvorum.protocol.v1.StandbyGrpc;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Runs Standby.Promote and Standby.Follow beside the reconciles, because comparing a large database
 * takes longer than a reconcile may. A new call cancels the one before. Thread-safe.
 */
final class StandbyCalls implements AutoCloseable {
  /** Ten minutes to compare the data, and two in which a planned promotion watches the leases. */
  private static final Duration LIMIT = Duration.ofMinutes(12);

  private final GrpcStoreAdmin store;
  private Optional<Thread> running = Optional.empty();
  private Optional<Call> last = Optional.empty();

  StandbyCalls(GrpcStoreAdmin store) {
    this.store = store;
  }

  /** Converts a member's report. */
  static StandbyReport report(io.kvorum.protocol.v1.StandbyStatus report) {
    StandbyReport.Details details =
        new StandbyReport.Details(
            report.getHasData(),
            report.getStalled(),
            report.getForced(),
            report.getSkippedRevisions(),
            Optional.of(report.getCaughtUpUnixMillis())
                .filter(millis -> millis > 0)
                .map(Instant::ofEpochMilli));
    return new StandbyReport(Optional.of(status(report)), details, Optional.empty());
  }

  private static StandbyStatus status(io.kvorum.protocol.v1.StandbyStatus report) {
    State state =
        switch (report.getState()) {
          case NONE -> State.NONE;
          case SEEDING -> State.SEEDING;
          case FOLLOWING, UNRECOGNIZED -> State.FOLLOWING;
          case DIVERGED -> State.DIVERGED;
          case PROMOTED -> State.PROMOTED;
        };
    return StandbyStatusBuilder.builder()
        .state(state)
        .source(report.getSourceList())
        .revision(report.getRevision())
        .sourceRevision(report.getSourceRevision())
        .lagRevisions(report.getLagRevisions())
        .lagSeconds(Duration.ofMillis(report.getLagMillis()).toSeconds())
        .verifiedRevision(report.getVerifiedRevision())
        .promotedRevision(report.getPromotedRevision())
        .problem(report.getProblem())
        .build();
  }

  synchronized Optional<Call> last() {
    return last;
  }

  synchronized void begin(
      List<Endpoint> through, String request, Function<StandbyGrpc.StandbyBlockingStub, ?> what) {
    close();
    last = Optional.of(new Call(request, Outcome.RUNNING, ""));
    running =
        Optional.of(
            Thread.ofVirtual().name("standby-call").start(() -> end(run(through, request, what))));
  }

  private Call run(
      List<Endpoint> through, String request, Function<StandbyGrpc.StandbyBlockingStub, ?> what) {
    try {
      store.write(
          through.stream().limit(1).toList(),
          leader -> store.call(leader, StandbyGrpc::newBlockingStub, LIMIT, what));
      return new Call(request, Outcome.DONE, "");
    } catch (StoreException e) {
      return new Call(
          request,
          e.reason() == StoreException.Reason.REFUSED ? Outcome.REFUSED : Outcome.UNANSWERED,
          e.getMessage());
    } catch (StatusRuntimeException | IllegalStateException e) {
      return new Call(request, Outcome.UNANSWERED, String.valueOf(e.getMessage()));
    }
  }

  private synchronized void end(Call result) {
    if (running.equals(Optional.of(Thread.currentThread()))) {
      last = Optional.of(result);
      running = Optional.empty();
    }
  }

  @Override
  public synchronized void close() {
    running.ifPresent(Thread::interrupt);
    running = Optional.empty();
  }
}
