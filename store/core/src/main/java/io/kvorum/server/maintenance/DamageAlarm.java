package io.kvorum.server.maintenance;

import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Proposals;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Reacts when a running member finds a checksum mismatch in its own files. The operation that found
 * it has already failed.
 *
 * <ol>
 *   <li>The member logs the file and what to do.
 *   <li>It raises its CORRUPT alarm, and raises it again if it is disarmed while the member runs.
 *   <li>Whenever it is the leader, it transfers leadership to a voter without that alarm, because
 *       followers cannot catch up from damaged files. The voters are tried in turn.
 * </ol>
 */
public final class DamageAlarm {
  private static final Log LOG = Log.of(DamageAlarm.class);
  private static final long CHECK_MILLIS = 500;

  private final long self;
  private final Supplier<Optional<IOException>> damage;
  private final Proposals proposals;
  private final Alarms alarms;
  private final RaftNode node;

  // Only the timer's thread uses these fields.
  private boolean logged;
  private int transfers;

  private volatile boolean transferring;

  /**
   * @param damage supplies the damage that the store or the Raft log has found, if any
   */
  public DamageAlarm(
      long self,
      Supplier<Optional<IOException>> damage,
      Proposals proposals,
      Alarms alarms,
      RaftNode node) {
    this.self = self;
    this.damage = damage;
    this.proposals = proposals;
    this.alarms = alarms;
    this.node = node;
  }

  /** Checks twice a second for as long as the timer runs. */
  public void start(ScheduledExecutorService timer) {
    var _ =
        timer.scheduleWithFixedDelay(
            () -> damage.get().ifPresent(this::respond),
            CHECK_MILLIS,
            CHECK_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  private void respond(IOException found) {
    boolean first = !logged;
    if (first) {
      logged = true;
      LOG.error(
          "data is damaged; replace this member, then run etcdctl alarm disarm",
          "local-member-id",
          MemberIds.hex(self),
          "error",
          found.getMessage());
    }
    RaftStatus status = node.status();
    if (status.leader() != 0 && !alarms.isActive(AlarmType.CORRUPT, self)) {
      raise();
    }
    // A transfer holds proposals back, so the alarm gets one interval to be committed.
    if (!first && status.isLeader() && !transferring) {
      transferLeadership(status);
    }
  }

  /**
   * Unlike an alarm from the leader's hash comparison, this one is not fenced by term, because any
   * member knows its own damage.
   */
  private void raise() {
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.CORRUPT)
            .setMemberID(self);
    proposals.propose(
        LogRequest.newBuilder().setAlarm(alarm),
        new Completion<Object>() {
          @Override
          public void done(Object response) {
            LOG.error("raised alarm CORRUPT", "member-id", MemberIds.hex(self));
          }

          @Override
          public void failed(StatusRuntimeException reason) {
            LOG.warn("cannot raise alarm CORRUPT; trying again", "error", reason.getMessage());
          }
        });
  }

  private void transferLeadership(RaftStatus status) {
    List<Long> sound =
        status.membership().voters().stream()
            .filter(id -> id != self && !alarms.isActive(AlarmType.CORRUPT, id))
            .toList();
    if (!sound.isEmpty()) {
      transferring = true;
      var _ =
          node.transferLeadership(sound.get(Math.floorMod(transfers++, sound.size())))
              .whenComplete((moved, failure) -> transferring = false);
    }
  }
}
