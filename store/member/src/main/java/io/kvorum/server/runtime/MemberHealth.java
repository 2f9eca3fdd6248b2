package io.kvorum.server.runtime;

import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadView;
import io.kvorum.raft.Stall;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.base.Completion;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.front.HealthSource;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.maintenance.RepairLog;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A running member's answers to its health endpoints. */
final class MemberHealth implements HealthSource {
  private static final byte[] ANY_KEY = {0};

  /** A disk that has not answered for this long fails the liveness check. */
  private static final long DISK_LIVENESS_MILLIS = 5_000;

  private final Kernel kernel;
  private final WorkProgress progress;
  private final Supplier<Optional<Stall>> stalls;
  private final Members members;
  private final Alarms alarms;
  private final BooleanSupplier serving;

  /**
   * @param serving whether clients are let in
   */
  MemberHealth(Kernel kernel, Members members, Alarms alarms, BooleanSupplier serving, Supplier<Optional<Stall>> stalls, WorkProgress progress) {
    this.progress = progress;
    this.stalls = stalls;
    this.kernel = kernel;
    this.members = members;
    this.alarms = alarms;
    this.serving = serving;
  }

  @Override
  public boolean isServing() {
    return serving.getAsBoolean();
  }

  @Override
  public List<String> alarms() {
    return alarms.active().stream().map(alarm -> alarm.getAlarm().name()).toList();
  }

  @Override
  public String stall() {
    return stalls.get().map(Stall::describe).orElse(null);
  }

  @Override
  public String lastingStall() {
    return stalls.get().filter(stall -> isLasting(stall, progress.sample())).map(Stall::describe).orElse(null);
  }

  /** A restart would only begin a large request or snapshot again, so these may last for as long as they advance. */
  static boolean isLasting(Stall stall, WorkProgress.Sample work) {
    return stall.operation().waitsForDisk() ? stall.millis() >= DISK_LIVENESS_MILLIS : stall.millis() >= WorkProgress.STUCK_AFTER.toMillis() && work.isStuck();
  }

  HttpResponse progressReport(RepairLog repairs) {
    boolean slowApply = stalls.get().filter(stall -> stall.operation() == Stall.Operation.APPLY).isPresent();
    return ProgressPorts.report(progress, repairs, slowApply, kernel.raft().get().applied());
  }

  @Override
  public boolean hasLeader() {
    return kernel.raft().get().leader() != 0;
  }

  @Override
  public boolean isLearner() {
    return members.isLocalLearner();
  }

  @Override
  public String serializableRead() {
    if (kernel.store().isReplacingIndex()) {
      // A liveness probe must not restart the member for this. The checks of stalls and of progress judge an install.
      return null;
    }
    try (ReadView view = kernel.store().view()) {
      view.get(ANY_KEY);
      return null;
    } catch (RuntimeException e) {
      return String.valueOf(e.getMessage());
    }
  }

  @Override
  public void linearizableRead(Consumer<String> outcome) {
    if (stalls.get().isPresent()) {
      // The read would outlast the probe's timeout, and the probe would never see the reason.
      outcome.accept("not attempted, because this member has stalled");
      return;
    }
    kernel
        .reads()
        .await(
            new Completion<>() {
              @Override
              public void done(Void nothing) {
                outcome.accept(serializableRead());
              }

              @Override
              public void failed(StatusRuntimeException reason) {
                outcome.accept(reason.getStatus().getDescription());
              }
            });
  }
}
