package io.kvorum.server.propose;

import static io.kvorum.server.apply.Requests.delete;
import static io.kvorum.server.apply.Requests.log;
import static io.kvorum.server.apply.Requests.op;
import static io.kvorum.server.apply.Requests.otherwise;
import static io.kvorum.server.apply.Requests.put;
import static io.kvorum.server.apply.Requests.then;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.DiskSpace;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeResponse;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.ClusterMemberAttrSetRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.RaftStatus.FollowerProgress;
import io.kvorum.raft.Role;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.ReadCallback;
import io.kvorum.server.apply.ApplyMeter;
import io.kvorum.server.apply.DirectLog;
import io.kvorum.server.apply.DirectLog.Answer;
import io.kvorum.server.apply.ModelStore;
import io.kvorum.server.apply.PutCost;
import io.kvorum.server.base.Limits;
import io.kvorum.server.metrics.MetricsText;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LogProposalsTest {
  private static final Limits LIMITS = new Limits(10_000, 128, 100, 1_000, 2_000, 1_000);
  private static final long MEMBER = 0x1234_5678_9abc_def0L;

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final FakeNode node = new FakeNode();
  private final ModelStore store = new ModelStore();
  private final DirectLog replica = new DirectLog(store);
  private Optional<DiskSpace> quorum = Optional.of(DiskSpace.UNLIMITED);
  private long now = 1_000_000_000L;
  private final PendingCalls calls = new PendingCalls(MEMBER, 1_700_000_000_000L, () -> now, LIMITS);
  private final LogProposals proposals =
      new LogProposals(MEMBER, node, calls, new SpaceQuota(new WalBacklog(() -> false, System::nanoTime), MEMBER, store, () -> quorum, replica.alarms, LIMITS::quotaBytes, lease -> 0), LIMITS, timer);

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private static void assertRefused(Answer<?> answer, EtcdError error) {
    assertThatThrownBy(answer::get).isInstanceOfSatisfying(StatusRuntimeException.class, e -> assertThat(e.getStatus()).isSameAs(error.status()));
  }

  private Answer<PutResponse> propose(LogRequest.Builder request) {
    Answer<PutResponse> answer = new Answer<>();
    proposals.propose(request, answer);
    return answer;
  }

  private LogRequest proposed(int index) {
    try {
      return LogRequest.parseFrom(node.proposed.get(index));
    } catch (InvalidProtocolBufferException broken) {
      throw new IllegalStateException(broken);
    }
  }

  private void passSeconds(long seconds) {
    now += TimeUnit.SECONDS.toNanos(seconds);
  }

  private void sweep() {
    calls.sweep(node::status);
  }

  private void leader(Role role, long leader) {
    node.status = FakeNode.status(role, leader, 0, 0, Map.of());
    calls.leadershipChanged(node.status);
  }

  @Test
  void aCallIsFoundByItsIdAndCompletedOnce() {
    Answer<PutResponse> answer = propose(log(put("a", "1")));
    assertThat(answer.isPending()).isTrue();
    long id = proposed(0).getHeader().getId();
    var waiting = calls.find(id);
    waiting.succeeded(PutResponse.getDefaultInstance());
    waiting.refused(EtcdError.NO_SPACE);
    assertThat(answer.get()).isEqualTo(PutResponse.getDefaultInstance());
    assertThat(calls.find(id)).isNull();
  }

  private Answer<PutResponse> announce() {
    return propose(LogRequest.newBuilder().setClusterMemberAttrSet(ClusterMemberAttrSetRequest.newBuilder().setMemberId(MEMBER)));
  }

  @Test
  void onlyAWaitingAnnouncementIsProposedAgainAfterASnapshot() {
    propose(log(put("a", "1")));
    Answer<PutResponse> announced = announce();
    calls.snapshotInstalled();
    assertThat(node.proposed).hasSize(3);
    assertThat(proposed(2)).isEqualTo(proposed(1));

    calls.find(proposed(2).getHeader().getId()).succeeded(PutResponse.getDefaultInstance());
    assertThat(announced.isPending()).isFalse();
    calls.snapshotInstalled();
    assertThat(node.proposed).hasSize(3);
  }

  @Test
  void anAnnouncementFailsAtOnceIfItsRepetitionIsRefused() {
    Answer<PutResponse> announced = announce();
    node.result = RaftNode.ProposeResult.REFUSED;
    calls.snapshotInstalled();
    assertRefused(announced, EtcdError.TOO_MANY_REQUESTS);
  }

  @Test
  void onlyAWaitingAnnouncementIsProposedAgainToTheNextLeader() {
    propose(log(put("a", "1")));
    announce();
    leader(Role.FOLLOWER, 2);
    leader(Role.FOLLOWER, 0);
    assertThat(node.proposed).as("the first leader gets what has waited for it").hasSize(2);
    leader(Role.FOLLOWER, 2);
    assertThat(node.proposed).hasSize(3);
    assertThat(proposed(2)).isEqualTo(proposed(1));
  }

  @Test
  void idsAreUniqueAndBeginWithTheMemberAndTheStartTime() {
    Set<Long> ids = new HashSet<>();
    for (int i = 0; i < 1_000; i++) {
      propose(log(delete("a")));
      long id = proposed(i).getHeader().getId();
      assertThat(id >>> 48).isEqualTo(MEMBER & 0xffff);
      assertThat(ids.add(id)).isTrue();
    }
    assertThat(ids).contains((MEMBER << 48) | ((1_700_000_000_000L << 8) & ((1L << 48) - 1)));
  }

  @Test
  void nobodyWaitsForIdsOfOtherMembersOrNone() {
    propose(log(put("a", "1")));
    long id = proposed(0).getHeader().getId();
    assertThat(calls.find(id ^ 1L << 60)).isNull();
    assertThat(calls.find(id + PendingCalls.CAPACITY)).isNull();
    assertThat(calls.find(0)).isNull();
  }

  @Test
  void theNumberOfWaitingCallsIsBoundedAndOneSlowCallBlocksNoOther() {
    Answer<PutResponse> slow = propose(log(delete("a")));
    for (int i = 1; i < PendingCalls.CAPACITY; i++) {
      propose(log(delete("a")));
    }
    assertThat(EtcdError.TOO_MANY_REQUESTS.status().getCode()).as("as it arrives from etcd").isEqualTo(io.grpc.Status.Code.UNKNOWN);
    assertRefused(propose(log(delete("a"))), EtcdError.TOO_MANY_REQUESTS);
    for (int i = 1; i < PendingCalls.CAPACITY; i++) {
      calls.find(proposed(i).getHeader().getId()).succeeded(PutResponse.getDefaultInstance());
    }
    for (int i = 0; i < 100; i++) {
      assertThat(propose(log(delete("a"))).isPending()).isTrue();
    }
    assertThat(slow.isPending()).isTrue();
  }

  @Test
  void aRequestAboveTheLimitIsTooLargeAndOneAtTheLimitPasses() {
    LogRequest.Builder large = log(delete("a").setKey(ByteString.copyFrom(new byte[LIMITS.maxRequestBytes()])));
    assertRefused(propose(large), EtcdError.REQUEST_IS_TOO_LARGE);
    assertThat(node.proposed).isEmpty();
    propose(log(delete("a").setKey(ByteString.copyFrom(new byte[1_000]))));
    int overhead = node.proposed.getFirst().length - 1_000;
    assertThat(propose(log(delete("a").setKey(ByteString.copyFrom(new byte[LIMITS.maxRequestBytes() - overhead])))).isPending()).isTrue();
    assertThat(node.proposed.get(1)).hasSize(LIMITS.maxRequestBytes());
    assertRefused(propose(log(delete("a").setKey(ByteString.copyFrom(new byte[LIMITS.maxRequestBytes() - overhead + 1])))), EtcdError.REQUEST_IS_TOO_LARGE);
  }

  @Test
  void whatConsensusRefusesIsTooManyRequestsAndAStoppedOneIsServerStopped() {
    node.result = RaftNode.ProposeResult.REFUSED;
    assertRefused(propose(log(put("a", "1"))), EtcdError.TOO_MANY_REQUESTS);
    node.result = RaftNode.ProposeResult.STOPPED;
    assertRefused(propose(log(put("a", "1"))), EtcdError.SERVER_STOPPED);
  }

  @Test
  void moreThanFiveThousandUnappliedEntriesRefuseNewOnes() {
    node.status = FakeNode.status(Role.LEADER, 1, 5_001, 0, Map.of());
    assertRefused(propose(log(put("a", "1"))), EtcdError.TOO_MANY_REQUESTS);
    node.status = FakeNode.status(Role.LEADER, 1, 5_000, 0, Map.of());
    assertThat(propose(log(put("a", "1"))).isPending()).isTrue();
  }

  @Test
  void leasesMayBeRevokedLongerWhereTheyHavePriority() {
    SpaceQuota quota = new SpaceQuota(new WalBacklog(() -> false, System::nanoTime), MEMBER, store, () -> quorum, replica.alarms, LIMITS::quotaBytes, lease -> 0);
    LogProposals priority = new LogProposals(MEMBER, node, calls, quota, LIMITS, timer, true, Optional::empty);
    node.status = FakeNode.status(Role.LEADER, 1, 10_000, 0, Map.of());
    Answer<LeaseRevokeResponse> revoked = new Answer<>();
    priority.propose(revoke(), revoked);
    assertThat(revoked.isPending()).isTrue();
    Answer<PutResponse> put = new Answer<>();
    priority.propose(log(put("a", "1")), put);
    assertRefused(put, EtcdError.TOO_MANY_REQUESTS);
    assertRefused(propose(revoke()), EtcdError.TOO_MANY_REQUESTS);
    node.status = FakeNode.status(Role.LEADER, 1, 10_001, 0, Map.of());
    Answer<LeaseRevokeResponse> late = new Answer<>();
    priority.propose(revoke(), late);
    assertRefused(late, EtcdError.TOO_MANY_REQUESTS);
  }

  private static LogRequest.Builder revoke() {
    return LogRequest.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1));
  }

  @Test
  void tellsHowLongCallersWaitedByWhatTheyAskedFor() {
    ApplyMeter meter = new ApplyMeter(Duration.ofDays(1));
    PendingCalls measured = new PendingCalls(MEMBER, 1_700_000_000_000L, () -> now, LIMITS, meter.requests());
    SpaceQuota quota = new SpaceQuota(new WalBacklog(() -> false, System::nanoTime), MEMBER, store, () -> quorum, replica.alarms, LIMITS::quotaBytes, lease -> 0);
    LogProposals timed = new LogProposals(MEMBER, node, measured, quota, LIMITS, timer);
    timed.propose(log(put("a", "1")), new Answer<PutResponse>());
    timed.propose(log(put("b", "1")), new Answer<PutResponse>());
    timed.propose(revoke(), new Answer<LeaseRevokeResponse>());
    now += TimeUnit.MILLISECONDS.toNanos(3);
    measured.find(proposed(0).getHeader().getId()).succeeded(PutResponse.getDefaultInstance());
    measured.find(proposed(2).getHeader().getId()).refused(EtcdError.LEASE_NOT_FOUND);
    passSeconds(60);
    measured.sweep(node::status);
    MetricsText text = new MetricsText();
    meter.collect(text);
    assertThat(text.toString())
        .contains("etcd_server_request_duration_seconds_bucket{success=\"true\",type=\"Put\",le=\"0.002\"} 0\n")
        .contains("etcd_server_request_duration_seconds_bucket{success=\"true\",type=\"Put\",le=\"0.004\"} 1\n")
        .contains("etcd_server_request_duration_seconds_count{success=\"true\",type=\"LeaseRevoke\"} 1\n")
        .contains("etcd_server_request_duration_seconds_bucket{success=\"false\",type=\"Put\",le=\"8.192\"} 0\n")
        .contains("etcd_server_request_duration_seconds_count{success=\"false\",type=\"Put\"} 1\n")
        .doesNotContain("type=\"Txn\"");
  }

  @Test
  void closingFailsWhatWaitsAndWhatComes() {
    Answer<PutResponse> waiting = propose(log(put("a", "1")));
    proposals.close();
    assertRefused(waiting, EtcdError.SERVER_STOPPED);
    assertRefused(propose(log(put("a", "1"))), EtcdError.SERVER_STOPPED);
    Answer<ResponseHeader> change = new Answer<>();
    proposals.proposeMembership(MembershipChange.Kind.REMOVE, 3, MemberContext.newBuilder(), change);
    assertRefused(change, EtcdError.SERVER_STOPPED);
  }

  @Test
  void aWriteThatNeverSawALeaderExceedsItsDeadlineAfterSevenSeconds() {
    node.status = FakeNode.status(Role.FOLLOWER, 0, 0, 0, Map.of());
    Answer<PutResponse> answer = propose(log(put("a", "1")));
    passSeconds(6);
    sweep();
    assertThat(answer.isPending()).isTrue();
    passSeconds(1);
    sweep();
    assertRefused(answer, EtcdError.DEADLINE_EXCEEDED);
  }

  @Test
  void aWriteUnderAStableLeaderTimesOutPlainly() {
    leader(Role.FOLLOWER, 2);
    passSeconds(100);
    Answer<PutResponse> answer = propose(log(put("a", "1")));
    passSeconds(7);
    sweep();
    assertRefused(answer, EtcdError.TIMED_OUT);
  }

  @Test
  void aWriteThatBeganShortlyBeforeAnElectionBlamesTheFormerLeader() {
    leader(Role.FOLLOWER, 2);
    passSeconds(100);
    Answer<PutResponse> answer = propose(log(put("a", "1")));
    passSeconds(1);
    leader(Role.FOLLOWER, 3);
    passSeconds(6);
    sweep();
    assertRefused(answer, EtcdError.TIMED_OUT_LEADER_FAILURE);
  }

  @Test
  void aWriteWhoseLeaderWasLostAndNotReplacedTimesOutPlainly() {
    leader(Role.FOLLOWER, 2);
    Answer<PutResponse> answer = propose(log(put("a", "1")));
    passSeconds(1);
    leader(Role.FOLLOWER, 0);
    passSeconds(6);
    sweep();
    assertRefused(answer, EtcdError.TIMED_OUT);
  }

  @Test
  void aLeaderThatHearsNoQuorumBlamesTheConnections() {
    leader(Role.LEADER, 1);
    passSeconds(100);
    Answer<PutResponse> answer = propose(log(put("a", "1")));
    node.status = FakeNode.status(Role.LEADER, 1, 0, 0, Map.of(2L, new FollowerProgress(0, false, false), 3L, new FollowerProgress(0, false, false)));
    passSeconds(7);
    sweep();
    assertRefused(answer, EtcdError.TIMED_OUT_CONNECTION_LOST);
  }

  @Test
  void aMembershipChangeCarriesItsRequestIdAndIsRetriedWhileConsensusRefuses() throws Exception {
    node.result = RaftNode.ProposeResult.REFUSED;
    Answer<ResponseHeader> answer = new Answer<>();
    proposals.proposeMembership(MembershipChange.Kind.ADD_LEARNER, 9, MemberContext.newBuilder().setId(9), answer);
    assertThat(answer.isPending()).isTrue();
    node.result = RaftNode.ProposeResult.ACCEPTED;
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (node.changeCount() == 0 && System.nanoTime() < deadline) {
      Thread.onSpinWait();
    }
    MembershipChange change = node.changes.getFirst();
    assertThat(change.kind()).isEqualTo(MembershipChange.Kind.ADD_LEARNER);
    calls.find(MemberContext.parseFrom(change.context()).getRequestId()).refused(EtcdError.TOO_MANY_LEARNERS);
    assertRefused(answer, EtcdError.TOO_MANY_LEARNERS);
  }

  @Test
  void aPutBeyondTheQuotaRaisesTheAlarmThroughTheLogAndAnswersWhenItIsRaised() {
    Answer<PutResponse> fits = propose(log(put("a", "x".repeat(1_700))));
    assertThat(fits.isPending()).isTrue();
    Answer<PutResponse> exceeds = propose(log(put("a", "x".repeat(1_744))));
    assertThat(node.proposed).hasSize(2);
    AlarmRequest alarm = proposed(1).getAlarm();
    assertThat(alarm).isEqualTo(AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.ACTIVATE).setAlarm(AlarmType.NOSPACE).setMemberID(MEMBER).build());
    assertThat(exceeds.isPending()).isTrue();
    assertRefused(propose(log(put("a", "x".repeat(1_744)))), EtcdError.NO_SPACE);
    replica.apply(node.proposed.get(1));
    calls.find(proposed(1).getHeader().getId()).succeeded(null);
    assertRefused(exceeds, EtcdError.NO_SPACE);
    assertRefused(propose(log(put("a", "x".repeat(1_744)))), EtcdError.NO_SPACE);
    assertThat(node.proposed).as("the alarm is raised once").hasSize(2);
  }

  @Test
  void theQuotaRaisesNoAlarmWhileACompactionIsFreeingSpace() {
    store.compaction = new CompletableFuture<>();
    assertRefused(propose(log(put("a", "x".repeat(1_744)))), EtcdError.TOO_MANY_REQUESTS);
    assertThat(node.proposed).isEmpty();
    store.compaction.complete(null);
    propose(log(put("a", "x".repeat(1_744))));
    assertThat(proposed(0).getAlarm().getAlarm()).isEqualTo(AlarmType.NOSPACE);
  }

  @Test
  void aDiskBelowItsReserveRefusesDataAndTakesDeletions() {
    quorum = free(15);
    Answer<PutResponse> refused = propose(log(put("a", "1")));
    calls.find(proposed(0).getHeader().getId()).refused(EtcdError.TIMED_OUT);
    assertRefused(refused, EtcdError.NO_SPACE);
    assertThat(propose(log(delete("a"))).isPending()).isTrue();
  }

  @Test
  void theAlarmOfTheReserveIsClearedWhenAQuorumIsKnownToHaveRoom() {
    quorum = free(15);
    proposals.followDiskSpace();
    replica.apply(node.proposed.get(0));
    for (Optional<DiskSpace> notEnough : List.of(free(15), free(17), Optional.<DiskSpace>empty())) {
      quorum = notEnough;
      proposals.followDiskSpace();
    }
    assertThat(node.reads).isEmpty();
    quorum = free(18);
    proposals.followDiskSpace();
    node.reads.getLast().ready();
    replica.apply(node.proposed.get(1));
    assertThat(replica.alarms.active()).isEmpty();
  }

  @Test
  void theAlarmOfTheQuotaIsNeverClearedEvenIfItReplacesThatOfTheReserve() {
    quorum = free(15);
    proposals.followDiskSpace();
    calls.find(proposed(0).getHeader().getId()).refused(EtcdError.TIMED_OUT);
    quorum = free(100);
    propose(log(put("a", "x".repeat(1_744))));
    replica.apply(node.proposed.get(0));
    proposals.followDiskSpace();
    replica.apply(node.proposed.get(1));
    node.reads.getLast().ready();
    proposals.followDiskSpace();
    assertThat(node.reads).hasSize(1);
    assertThat(node.proposed).hasSize(2);
  }

  private static Optional<DiskSpace> free(long mebibytes) {
    return Optional.of(new DiskSpace(mebibytes << 20, 16 << 20, DiskSpace.Keys.NONE));
  }

  @Test
  void costsFollowEtcdsRule() {
    assertThat(PutCost.of(log(put("abc", "de")))).isEqualTo(261);
    assertThat(PutCost.of(log(delete("abc")))).isZero();
    assertThat(PutCost.of(LogRequest.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setTTL(5)))).isEqualTo(64);
    var nested = then(op(put("a", "12")), op(put("b", "3")), op(delete("c")));
    assertThat(PutCost.of(log(otherwise(then(op(put("d", "1234567890"))), op(nested))))).as("the larger branch").isEqualTo(2 * 256 + 5);
  }

  @Test
  void readIndexFailuresBecomeEtcdsErrors() {
    Map<ReadCallback.Failure, EtcdError> expected =
        Map.of(
            ReadCallback.Failure.LEADER_CHANGED, EtcdError.LEADER_CHANGED,
            ReadCallback.Failure.TIMED_OUT, EtcdError.TIMED_OUT,
            ReadCallback.Failure.STOPPED, EtcdError.SERVER_STOPPED,
            ReadCallback.Failure.TOO_MANY, EtcdError.TOO_MANY_REQUESTS);
    assertThat(expected.keySet()).containsAll(List.of(ReadCallback.Failure.values()));
    ReadIndexReads reads = new ReadIndexReads(node);
    expected.forEach(
        (reason, error) -> {
          Answer<Void> answer = new Answer<>();
          reads.await(answer);
          node.reads.getLast().failed(reason);
          assertRefused(answer, error);
        });
    Answer<Void> answer = new Answer<>();
    reads.await(answer);
    node.reads.getLast().ready();
    assertThat(answer.get()).isNull();
  }
}
