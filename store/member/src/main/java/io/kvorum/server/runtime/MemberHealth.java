package io.kvorum.server.runtime;

import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadView;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.raft.Stall;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Kernel;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.front.HealthSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A running member's answers to its health endpoints. */
final class MemberHealth implements HealthSource {
  private static final byte[] ANY_KEY = {0};

  /** A disk that has not answered for this long fails the liveness check. */
  private static final long DISK_LIVENESS_MILLIS = 5_000;

  /** A restart would only begin a large request or snapshot again, so these get much longer. */
  private static final long APPLY_LIVENESS_MILLIS = 600_000;

  private final Kernel kernel;
  private final Supplier<Optional<Stall>> stalls;
  private final Members members;
  private final Alarms alarms;
  private final BooleanSupplier serving;

  /**
   * @param serving whether clients are let in
   */
  MemberHealth(Kernel kernel, Members members, Alarms alarms, BooleanSupplier serving, Supplier<Optional<Stall>> stalls) {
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
    // Damage counts at once, also while there is no quorum to commit its alarm.
    Stream<String> own = kernel.store().damage().stream().map(damage -> AlarmType.CORRUPT.name());
    return Stream.concat(alarms.active().stream().map(alarm -> alarm.getAlarm().name()), own).toList();
  }

  @Override
  public String stall() {
    return stalls.get().map(Stall::describe).orElse(null);
  }

  @Override
  public String lastingStall() {
    return stalls.get().filter(MemberHealth::isLasting).map(Stall::describe).orElse(null);
  }

  private static boolean isLasting(Stall stall) {
    return stall.millis() >= (stall.operation().waitsForDisk() ? DISK_LIVENESS_MILLIS : APPLY_LIVENESS_MILLIS);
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
