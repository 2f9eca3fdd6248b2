package io.kvorum.operator.shared.grpc;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.store.MemberIdentity;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.operator.shared.store.StandbyReport;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import io.kvorum.operator.shared.store.StoreState.ClockReading;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import io.kvorum.operator.shared.store.StoreState.MemberList;
import io.kvorum.protocol.etcdserverpb.AlarmMember;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.protocol.v1.DescribeResponse;
import io.kvorum.protocol.v1.Handover;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Asks every member at the same time what it is, then those that answered for the member list, which is linearizable and so takes a quorum.
 * Each call has a bound of two seconds, so that both rounds take less than five.
 *
 * <p>None of the calls goes through the Raft log. Alarm and AuthStatus would, so the alarms come from Describe, and {@link #authEnabled} asks differently.
 */
final class StoreObserver {
  /** Members asked for the list: the leader, and one more in case it has just gone. */
  private static final int LISTS = 2;

  private static final String NEVER_ISSUED = "is-authentication-enabled";

  private final GrpcStoreAdmin store;
  private final Clock clock;
  private volatile Settings settings = Settings.UNKNOWN;

  /** Only a log entry can change these. The position has each member's history and applied index from before they were read. */
  private record Settings(List<String> position, Optional<Boolean> authEnabled, QuotaState quotas) {
    static final Settings UNKNOWN = new Settings(List.of(), Optional.empty(), new QuotaState.Unknown());
  }

  StoreObserver(GrpcStoreAdmin store, Clock clock) {
    this.store = store;
    this.clock = clock;
  }

  StoreState observe(List<Endpoint> members, boolean idle) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Map<String, String> failures = new HashMap<>();
      List<Answer> answers = all(threads, members, member -> answer(member, idle), (member, e) -> failures.put(member.member(), CallFailure.describe(member, e)));
      if (answers.isEmpty()) {
        return new StoreState(List.of(), Optional.empty(), List.of(), Optional.empty(), Optional.empty(), failures);
      }
      List<Endpoint> first =
          answers.stream().sorted(Comparator.comparing(answer -> !answer.leads())).limit(idle ? 1 : LISTS).map(Answer::endpoint).toList();
      long clusterId = answers.getFirst().answer().clusterId();
      Optional<Listing> listing = all(threads, first, member -> new Listing(member, store.members(member)), (member, e) -> {}).stream().findFirst();
      Optional<MemberList> list = listing.map(found -> new MemberList(clusterId, found.members().stream().map(StoreObserver::listed).toList()));
      // Alarms are replicated state: the member that has applied most knows them best.
      List<ActiveAlarm> alarms = answers.stream().max(Comparator.comparingLong(answer -> answer.answer().appliedIndex())).map(Answer::alarms).orElseThrow();
      // A member that lags could still report the state from before a promotion.
      StandbyReport standby = answers.stream().filter(answer -> answer.leads() && list.isPresent())
          .max(Comparator.comparingLong(answer -> answer.answer().term())).map(Answer::standby).orElse(StandbyReport.UNKNOWN);
      Settings read = listing.map(found -> settings(found.endpoint(), answers, idle)).orElse(Settings.UNKNOWN);
      settings = read;
      return new StoreState(
          answers.stream().map(Answer::answer).toList(), list, alarms, read.authEnabled(), Optional.empty(), failures, standby, read.quotas(),
          MemberIdentity.disagreement(answers.stream().map(Answer::identity).toList()));
    }
  }

  private Settings settings(Endpoint member, List<Answer> answers, boolean idle) {
    List<String> position = answers.stream().map(one -> one.identity().historyId() + "/" + one.answer().appliedIndex()).toList();
    Settings last = settings;
    boolean complete = last.authEnabled().isPresent() && last.quotas() instanceof QuotaState.Listed listed && listed.failure().isEmpty();
    return idle && complete && position.equals(last.position()) ? last : new Settings(position, authEnabled(member), store.quotas().quotas(List.of(member)));
  }

  private record Listing(Endpoint endpoint, List<Member> members) {}

  private record Answer(Endpoint endpoint, MemberAnswer answer, List<ActiveAlarm> alarms, StandbyReport standby, MemberIdentity identity) {
    boolean leads() {
      return answer.memberId() == answer.leaderId();
    }
  }

  /** The answers that came, in the order of those who were asked. */
  private static <T> List<T> all(
      ExecutorService threads, List<Endpoint> members, Function<Endpoint, T> what, BiConsumer<Endpoint, StatusRuntimeException> failed) {
    List<Future<T>> asked = members.stream().map(endpoint -> threads.submit(() -> what.apply(endpoint))).toList();
    List<T> answers = new ArrayList<>();
    for (int i = 0; i < asked.size(); i++) {
      try {
        answers.add(asked.get(i).get());
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof StatusRuntimeException failure)) {
          throw new IllegalStateException(e.getCause());
        }
        failed.accept(members.get(i), failure);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return answers;
      }
    }
    return answers;
  }

  private StatusResponse status(Endpoint endpoint) {
    return store.call(endpoint, MaintenanceGrpc::newBlockingStub, stub -> stub.status(StatusRequest.getDefaultInstance()));
  }

  private static StatusResponse statusIn(DescribeResponse member) {
    return StatusResponse.newBuilder().setHeader(member.getHeader()).setLeader(member.getLeader()).setIsLearner(member.getIsLearner())
        .setRaftTerm(member.getHeader().getRaftTerm()).setRaftIndex(member.getCommittedIndex()).setRaftAppliedIndex(member.getAppliedIndex())
        .setDbSize(member.getSizes().getHistory()).setDbSizeInUse(member.getSizes().getHistoryInUse()).build();
  }

  private Answer answer(Endpoint endpoint, boolean idle) {
    Optional<StatusResponse> first = idle ? Optional.empty() : Optional.of(status(endpoint));
    Set<Long> members = idle || first.get().getIsLearner() ? Set.of() : ownList(endpoint);
    Instant asked = clock.instant();
    DescribeResponse described = store.call(endpoint, AdminGrpc::newBlockingStub, stub -> stub.describe(DescribeRequest.getDefaultInstance()));
    Instant answered = clock.instant();
    StatusResponse status = first.orElseGet(() -> statusIn(described));
    MemberAnswer answer =
        new MemberAnswer(
            endpoint.member(),
            answered,
            status.getHeader().getClusterId(),
            status.getHeader().getMemberId(),
            status.getLeader(),
            status.getRaftTerm(),
            described.getLastTerm(),
            status.getRaftIndex(),
            status.getRaftAppliedIndex(),
            status.getHeader().getRevision(),
            status.getDbSize(),
            status.getDbSizeInUse(),
            status.getIsLearner(),
            status.getLeader() != 0,
            described.getVersion(),
            described.getClusterVersion(),
            described.getConfigHash(),
            described.getCertificatesList().stream().map(one -> one.getRole() + ":" + one.getSha256()).collect(Collectors.toSet()),
            List.copyOf(status.getErrorsList()),
            reading(described.getClockMillis(), asked, answered),
            CapacityReader.of(described),
            RepairReader.of(described.getRepairs()),
            described.getFeatureLevel(),
            described.hasHandover() ? Optional.of(explain(endpoint.member(), described.getHandover())) : Optional.empty());
    return new Answer(
        endpoint, answer, described.getAlarmsList().stream().flatMap(StoreObserver::alarm).toList(), StandbyCalls.report(described.getStandby()),
        identity(answer, members, described));
  }

  private static String explain(String member, Handover handover) {
    return member + " has handed over leadership, because its " + (handover.getSlowDisk() ? "WAL fsyncs" : "round trips to a quorum") + " took "
        + handover.getOwnNanos() / 1_000_000 + " ms; check its " + (handover.getSlowDisk() ? "volume" : "node's network");
  }

  /** The member's own list, which needs no quorum; empty if the member refuses the call. */
  private Set<Long> ownList(Endpoint endpoint) {
    try {
      return store.call(endpoint, ClusterGrpc::newBlockingStub, stub -> stub.memberList(MemberListRequest.getDefaultInstance()))
          .getMembersList().stream().map(Member::getID).collect(Collectors.toSet());
    } catch (StatusRuntimeException e) {
      return Set.of();
    }
  }

  /** No response is an atomic view of the member, so only what Status before the list and Describe after it agree on counts. */
  private static MemberIdentity identity(MemberAnswer before, Set<Long> members, DescribeResponse after) {
    boolean sameLeader = before.term() == after.getHeader().getRaftTerm() && before.leaderId() == after.getLeader();
    boolean settled = before.appliedIndex() == after.getLastIndex();
    return new MemberIdentity(
        before.member(), before.clusterId(), before.memberId(), after.getHistoryId(), before.term(), sameLeader ? before.leaderId() : 0,
        settled ? before.appliedIndex() : 0, members);
  }

  /** The answer was made at some moment of the call: the middle is right to half of its length. */
  private static Optional<ClockReading> reading(long clockMillis, Instant asked, Instant answered) {
    long half = Duration.between(asked, answered).toMillis() / 2 + 1;
    return clockMillis == 0 ? Optional.empty() : Optional.of(new ClockReading(clockMillis - asked.toEpochMilli() - half, half));
  }

  /**
   * A member ignores tokens while authentication is off, and refuses one that it never issued while it is on, whatever certificate comes with it.
   *
   * @param member has just served a linearizable read, so its state is current
   */
  private Optional<Boolean> authEnabled(Endpoint member) {
    try {
      store.callWithToken(member, NEVER_ISSUED, ClusterGrpc::newBlockingStub, stub -> stub.memberList(MemberListRequest.getDefaultInstance()));
      return Optional.of(false);
    } catch (StatusRuntimeException e) {
      return EtcdError.INVALID_AUTH_TOKEN.is(e.getStatus()) ? Optional.of(true) : Optional.empty();
    }
  }

  private static Stream<ActiveAlarm> alarm(AlarmMember alarm) {
    return switch (alarm.getAlarm()) {
      case NOSPACE -> Stream.of(new ActiveAlarm(alarm.getMemberID(), ActiveAlarm.Kind.NOSPACE));
      case CORRUPT -> Stream.of(new ActiveAlarm(alarm.getMemberID(), ActiveAlarm.Kind.CORRUPT));
      case NONE, UNRECOGNIZED -> Stream.empty();
    };
  }

  private static ListedMember listed(Member member) {
    return new ListedMember(member.getID(), member.getName(), member.getPeerURLsList(), member.getClientURLsList(), member.getIsLearner());
  }
}
