package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.raft.Membership;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.server.apply.DirectLog.Answer;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A lease never expires before the time that a renewal has promised. */
class LeaseFencingTest {
  private static final String NOT_PRIMARY = EtcdError.NOT_PRIMARY_LESSOR.text();

  private final LeaseRig rig = new LeaseRig();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final LocalLeases local = new LocalLeases(rig.lessor, rig.keeper, rig.kernel, timer);

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  /** Moves Raft to another term without notifying the lessor. */
  private void deposeSilently() {
    rig.status = new RaftStatus(0xa, Role.FOLLOWER, 3, 9, 0, 0, 0, Membership.EMPTY, 0, Map.of());
  }

  @Test
  void aFormerLeadersExpiryDoesNotReachTheLog() {
    rig.lead(2);
    rig.grant(1, 2);
    rig.put("lock", 1);
    rig.pass(1_500);
    deposeSilently();
    rig.pass(2_000);
    assertThat(rig.exists("lock")).isTrue();
  }

  @Test
  void aFormerLeadersCheckpointDoesNotReachTheLog() {
    rig.lead(2);
    rig.grant(1, 1_000);
    rig.pass(299_000);
    deposeSilently();
    rig.pass(2_000);
    assertThat(rig.lessor.find(1).remainingSeconds()).isZero();
  }

  @Test
  void aRenewalTakesBackACheckpointThatTimedOutAndCommitsLater() {
    rig.lead(2);
    rig.grant(1, 1_000);
    rig.holdProposals = true;
    rig.pass(300_500);
    rig.timeOutHeld();
    Answer<LeaseKeepAliveResponse> answer = rig.renew(local, 1);
    while (!rig.held.isEmpty()) {
      rig.applyNext();
    }
    assertThat(answer.get().getTTL()).isEqualTo(1_000);
    assertThat(rig.lessor.find(1).remainingSeconds()).isZero();
  }

  @Test
  void aLeaderThatIsCutOffStopsRenewingWithinTheElectionTimeout() {
    rig.lead(2);
    rig.grant(1, 60);
    rig.keeper.check();
    rig.readsFail = EtcdError.TIMED_OUT;
    rig.sleep(LeaseRig.LIMITS.electionMillis());
    assertThat(rig.renew(local, 1).error()).isEqualTo(NOT_PRIMARY);
  }

  @Test
  void aLeaderThatIsHandingOverAsksAQuorumForEachRenewal() {
    rig.lead(2);
    rig.grant(1, 60);
    rig.keeper.check();
    rig.status = new RaftStatus(0xa, Role.LEADER, 2, 0xa, 0, 0, 0, Membership.EMPTY, 9, Map.of());
    rig.readsFail = EtcdError.LEADER_CHANGED;
    assertThat(rig.renew(local, 1).error()).isEqualTo(NOT_PRIMARY);
  }

  @Test
  void aLeaderThatIsCutOffDoesNotSayThatALeaseIsGone() {
    rig.lead(2);
    rig.grant(1, 60);
    rig.keeper.check();
    rig.readsFail = EtcdError.TIMED_OUT;
    assertThat(rig.renew(local, 2).error()).isEqualTo(NOT_PRIMARY);
  }

  @Test
  void aNewLeadersRenewalKeepsTheTimeThatTheFormerLeaderMayStillPromise() {
    rig.grant(1, 10);
    rig.lead(3);
    assertThat(rig.renew(local, 1).get().getTTL()).isEqualTo(10);
    rig.pass(10_900);
    assertThat(rig.renew(local, 1).get().getTTL()).isEqualTo(10);
  }

  @Test
  void aNewLeaderRenewsNothingBeforeItHasAppliedTheEarlierTerms() {
    rig.grant(1, 60);
    rig.applyIsBusy = true;
    rig.lead(3);
    assertThat(rig.renew(local, 1).error()).isEqualTo(NOT_PRIMARY);
  }

  @Test
  void renewalsGoOnWhileApplyIsBusy() {
    rig.lead(2);
    rig.grant(1, 5);
    rig.applyIsBusy = true;
    rig.committed(10, 9);
    rig.pass(3_000);
    Answer<LeaseKeepAliveResponse> first = rig.renew(local, 1);
    rig.sleep(LocalLeases.RENEWAL_WAIT_MILLIS);
    first.await();
    assertThat(first.get().getTTL()).isEqualTo(5);
    assertThat(rig.renew(local, 1).get().getTTL()).as("the next one does not wait").isEqualTo(5);
  }
}
