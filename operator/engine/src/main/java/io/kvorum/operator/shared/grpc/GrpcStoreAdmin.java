package io.kvorum.operator.shared.grpc;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractBlockingStub;
import io.kvorum.client.Calls;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.Credentials;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Headers;
import io.kvorum.client.Login;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.StandbyReport;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.AuthDisableRequest;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthStatusRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DefragmentRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.MemberPromoteRequest;
import io.kvorum.protocol.etcdserverpb.MemberRemoveRequest;
import io.kvorum.protocol.etcdserverpb.MoveLeaderRequest;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.FollowRequest;
import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.ReloadRequest;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/** {@link StoreAdmin} over gRPC: etcd's API where it has the call, kvorum.v1.Admin where it has not. Safe for several threads. */
public final class GrpcStoreAdmin implements StoreAdmin, AutoCloseable {
  private static final Duration DEFRAGMENT_LIMIT = Duration.ofMinutes(10);

  /** Hashing a password takes seconds on a member that has just started and has little CPU. */
  static final Duration PASSWORD_LIMIT = Duration.ofSeconds(10);
  private static final String ROOT = "root";

  /** Refusals of a change of members that pass by themselves. */
  private static final List<EtcdError> NOT_READY =
      List.of(EtcdError.UNHEALTHY_CLUSTER, EtcdError.TOO_MANY_LEARNERS, EtcdError.LEARNER_NOT_READY, EtcdError.NOT_ENOUGH_STARTED_MEMBERS);

  private final Supplier<StoreAccess> access;
  private final Channels channels = new Channels();
  /** By URL: a member of a cluster that was restored would wait for the log index of a token that it never gave. */
  private final Map<String, AtomicReference<String>> tokens = new ConcurrentHashMap<>();

  private volatile List<Endpoint> observed = List.of();
  private final StoreObserver observer;
  private final DataComparisons comparisons;
  private final StandbyCalls standbyCalls;
  private final QuotaAdmin quotas;
  private final BackgroundCalls defragmentations = new BackgroundCalls(Duration.ofSeconds(3));

  /**
   * @param access asked for each call, so that rotated files and passwords count at once
   * @param clock the time of the answers
   */
  public GrpcStoreAdmin(Supplier<StoreAccess> access, Clock clock) {
    this.access = access;
    this.observer = new StoreObserver(this, clock);
    this.comparisons = new DataComparisons(this, clock);
    this.standbyCalls = new StandbyCalls(this);
    this.quotas = new GrpcQuotaAdmin(this, clock);
  }

  @Override
  public StoreState observeIdle(List<Endpoint> members) {
    return observe(members, true);
  }

  @Override
  public StoreState observe(List<Endpoint> members) {
    return observe(members, false);
  }

  private StoreState observe(List<Endpoint> members, boolean idle) {
    keepOnly(members);
    Optional<StandbyReport.Call> call = standbyCalls.last();
    StoreState seen = observer.observe(members, idle);
    return seen.withComparison(comparisons.last()).withStandby(new StandbyReport(seen.standby().leader(), seen.standby().details(), call));
  }

  @Override
  public Map<String, ProgressReport> progress(Map<String, String> urls) {
    return ProgressClient.read(urls);
  }

  /** Forgets the connections and tokens of all members but these. */
  public void keepOnly(List<Endpoint> members) {
    observed = List.copyOf(members);
    channels.keepOnly(members);
    tokens.keySet().retainAll(members.stream().map(Endpoint::clientUrl).toList());
  }

  @Override
  public long addLearner(List<Endpoint> through, String peerUrl) throws StoreException {
    for (Member member : read(through, this::members)) {
      if (member.getPeerURLsList().contains(peerUrl)) {
        return member.getID();
      }
    }
    MemberAddRequest request = MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(true).build();
    return write(through, endpoint -> call(endpoint, ClusterGrpc::newBlockingStub, stub -> stub.memberAdd(request).getMember().getID()));
  }

  @Override
  public void promote(List<Endpoint> through, long memberId) throws StoreException {
    MemberPromoteRequest request = MemberPromoteRequest.newBuilder().setID(memberId).build();
    writeUnlessDone(
        EtcdError.NOT_A_LEARNER, through, endpoint -> call(endpoint, ClusterGrpc::newBlockingStub, stub -> stub.memberPromote(request)));
  }

  @Override
  public void removeMember(List<Endpoint> through, long memberId) throws StoreException {
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(memberId).build();
    writeUnlessDone(EtcdError.MEMBER_NOT_FOUND, through, endpoint -> call(endpoint, ClusterGrpc::newBlockingStub, stub -> stub.memberRemove(request)));
  }

  @Override
  public void moveLeader(Endpoint leader, long to) throws StoreException {
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(to).build();
    write(List.of(leader), endpoint -> call(endpoint, MaintenanceGrpc::newBlockingStub, stub -> stub.moveLeader(request)));
  }

  @Override
  public void compact(List<Endpoint> through, long revision) throws StoreException {
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    writeUnlessDone(EtcdError.COMPACTED, through, endpoint -> call(endpoint, KVGrpc::newBlockingStub, stub -> stub.compact(request)));
  }

  @Override
  public void defragment(Endpoint member, String run) throws StoreException {
    String requester = Requester.name();
    defragmentations.await(member.member() + " " + run, () -> Requester.run(requester, () -> defragmentNow(member)));
  }

  private void defragmentNow(Endpoint member) throws StoreException {
    write(List.of(member), endpoint -> call(endpoint, MaintenanceGrpc::newBlockingStub, DEFRAGMENT_LIMIT, stub -> stub.defragment(DefragmentRequest.getDefaultInstance())));
  }

  @Override
  public void disarm(List<Endpoint> through, ActiveAlarm alarm) throws StoreException {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
            .setMemberID(alarm.memberId())
            .setAlarm(AlarmType.valueOf(alarm.kind().name()))
            .build();
    write(through, endpoint -> call(endpoint, MaintenanceGrpc::newBlockingStub, stub -> stub.alarm(request)));
  }

  @Override
  public void reload(Endpoint member) throws StoreException {
    write(List.of(member), endpoint -> call(endpoint, AdminGrpc::newBlockingStub, stub -> stub.reload(ReloadRequest.getDefaultInstance())));
  }

  @Override
  public boolean setRootPassword(List<Endpoint> through, String password) throws StoreException {
    UserAdmin users = new GrpcUserAdmin(this);
    if (users.accepts(through, ROOT, password)) {
      return false;
    }
    users.changePassword(through, ROOT, password);
    return true;
  }

  @Override
  public void enableAuth(List<Endpoint> through, String password) throws StoreException {
    if (password.isEmpty()) {
      throw new StoreException(StoreException.Reason.REFUSED, "root has no password, so nobody could log in");
    }
    boolean enabled =
        read(
            through,
            endpoint -> call(endpoint, AuthGrpc::newBlockingStub, stub -> stub.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()));
    if (enabled) {
      return;
    }
    AuthUserAddRequest user = AuthUserAddRequest.newBuilder().setName(ROOT).setPassword(password).build();
    AuthRoleAddRequest role = AuthRoleAddRequest.newBuilder().setName(ROOT).build();
    AuthUserGrantRoleRequest grant = AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build();
    writeUnlessDone(EtcdError.USER_NAME_ALREADY_EXISTS, through, endpoint -> call(endpoint, AuthGrpc::newBlockingStub, PASSWORD_LIMIT, stub -> stub.userAdd(user)));
    // Root may be left from when authentication was on before, with the password of then.
    AuthUserChangePasswordRequest change = AuthUserChangePasswordRequest.newBuilder().setName(ROOT).setPassword(password).build();
    write(through, endpoint -> call(endpoint, AuthGrpc::newBlockingStub, PASSWORD_LIMIT, stub -> stub.userChangePassword(change)));
    writeUnlessDone(EtcdError.ROLE_NAME_ALREADY_EXISTS, through, endpoint -> call(endpoint, AuthGrpc::newBlockingStub, stub -> stub.roleAdd(role)));
    write(through, endpoint -> call(endpoint, AuthGrpc::newBlockingStub, stub -> stub.userGrantRole(grant)));
    write(through, endpoint -> call(endpoint, AuthGrpc::newBlockingStub, stub -> stub.authEnable(AuthEnableRequest.getDefaultInstance())));
  }

  @Override
  public void disableAuth(List<Endpoint> through) throws StoreException {
    write(through, endpoint -> call(endpoint, AuthGrpc::newBlockingStub, stub -> stub.authDisable(AuthDisableRequest.getDefaultInstance())));
  }

  @Override
  public void compareData(List<Endpoint> members, long revision) {
    comparisons.begin(members, revision);
  }

  @Override
  public void changeQuotas(List<Endpoint> through, List<QuotaChange> changes) throws StoreException {
    quotas.changeQuotas(through, changes);
  }

  /** The store's quotas by prefix. */
  QuotaAdmin quotas() {
    return quotas;
  }

  @Override
  public void promoteStandby(List<Endpoint> through, String request, boolean force, boolean skipLeaseCheck) {
    standbyCalls.begin(through, request, stub -> stub.promote(PromoteRequest.newBuilder().setForce(force).setSkipLeaseCheck(skipLeaseCheck).build()));
  }

  @Override
  public void followSource(List<Endpoint> through, String request, boolean acceptSource) {
    standbyCalls.begin(through, request, stub -> stub.follow(FollowRequest.newBuilder().setAcceptSource(acceptSource).build()));
  }

  @Override
  public void close() {
    standbyCalls.close();
    comparisons.close();
    defragmentations.close();
    channels.close();
  }

  /** The linearizable member list, asked of one member. */
  List<Member> members(Endpoint endpoint) {
    MemberListRequest request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return call(endpoint, ClusterGrpc::newBlockingStub, stub -> stub.memberList(request).getMembersList());
  }

  /** One bounded call with this token instead of the operator's, and without a login. */
  <S extends AbstractBlockingStub<S>, T> T callWithToken(Endpoint endpoint, String token, Function<Channel, S> stub, Function<S, T> what) {
    Channel channel = Headers.withToken(Requester.addTo(channels.to(endpoint, access.get())), token);
    return what.apply(stub.apply(channel).withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
  }

  /** One bounded call, with the operator's credentials, and once more when they were not taken. */
  <S extends AbstractBlockingStub<S>, T> T call(Endpoint endpoint, Function<Channel, S> stub, Function<S, T> what) {
    return call(endpoint, stub, limits -> limits.requestTimeout(TIMEOUT), what);
  }

  /** As above with a bound of its own. */
  <S extends AbstractBlockingStub<S>, T> T call(Endpoint endpoint, Function<Channel, S> stub, Duration limit, Function<S, T> what) {
    return call(endpoint, stub, limits -> limit, what);
  }

  private <S extends AbstractBlockingStub<S>, T> T call(Endpoint endpoint, Function<Channel, S> stub, Function<ConnectionLimits, Duration> timeout, Function<S, T> what) {
    StoreAccess now = access.get();
    Duration limit = timeout.apply(now.limits());
    ManagedChannel channel = channels.to(endpoint, now);
    AtomicReference<String> token = tokens.computeIfAbsent(endpoint.clientUrl(), url -> new AtomicReference<>(now.token().map(Credentials.Bearer::token).orElse(Login.NONE)));
    Supplier<S> prepared = () -> stub.apply(Headers.withToken(Requester.addTo(channel), token.get())).withDeadlineAfter(limit.toMillis(), TimeUnit.MILLISECONDS);
    try {
      return what.apply(prepared.get());
    } catch (StatusRuntimeException e) {
      // Without a token, a member takes the client certificate's common name as the user, and that need not be root.
      boolean wrongUser = token.get().isEmpty() && EtcdError.PERMISSION_DENIED.is(e.getStatus());
      if (now.login().isEmpty() || !(wrongUser || Login.wantsToken(e.getStatus()))) {
        throw e;
      }
      LoginResult login = logIn(channel, now).orElseGet(() -> logInAtVoter(endpoint, now));
      token.set(login.token());
      try {
        // Without a token, the client certificate may still be root's.
        return what.apply(prepared.get());
      } catch (StatusRuntimeException again) {
        boolean forLackOfToken = Login.wantsToken(again.getStatus()) || EtcdError.PERMISSION_DENIED.is(again.getStatus());
        throw forLackOfToken && !login.answered() ? Status.UNAVAILABLE.withDescription(CallFailure.NO_LOGIN).asRuntimeException() : again;
      }
    }
  }

  /**
   * What came of a login.
   *
   * @param token {@link Login#NONE} unless a password was accepted
   * @param answered false if no member has judged the password, which takes a leader
   */
  private record LoginResult(String token, boolean answered) {}

  /**
   * Logs in with the first password that a member takes.
   *
   * @return empty when the member is a learner, which logs nobody in but takes the tokens of voters
   */
  private static Optional<LoginResult> logIn(ManagedChannel member, StoreAccess now) {
    // Only the hash gets more time. A member that is unreachable or has no leader must not hold up the reconcile.
    Duration limit = now.limits().requestTimeout(member.getState(false) == ConnectivityState.READY ? PASSWORD_LIMIT : TIMEOUT);
    for (StoreAccess.Login login : now.logins()) {
      try {
        return Optional.of(new LoginResult(Calls.join(Login.once(Headers.withLeader(member), login.user(), login.password(), limit.toNanos())), true));
      } catch (StatusRuntimeException e) {
        if (EtcdError.NOT_SUPPORTED_FOR_LEARNER.is(e.getStatus())) {
          return Optional.empty();
        }
        if (!EtcdError.AUTHENTICATION_FAILED.is(e.getStatus())) {
          return Optional.of(new LoginResult(Login.NONE, reason(e.getStatus()) == StoreException.Reason.REFUSED));
        }
      }
    }
    return Optional.of(new LoginResult(Login.NONE, true));
  }

  /** Gets a token for a learner, from the first of the others that gives one. */
  private LoginResult logInAtVoter(Endpoint learner, StoreAccess now) {
    boolean answered = false;
    for (Endpoint other : observed) {
      Optional<LoginResult> login = other.equals(learner) ? Optional.empty() : logIn(channels.to(other, now), now);
      if (login.filter(result -> !result.token().isEmpty()).isPresent()) {
        return login.get();
      }
      answered |= login.filter(LoginResult::answered).isPresent();
    }
    return new LoginResult(Login.NONE, answered);
  }

  /**
   * Sends a write to one member only, because a write that may have arrived is never retried. The next reconcile observes whether it was applied. A read
   * chooses that member, so that one that is down or has no leader does not block all writes.
   */
  <T> T write(List<Endpoint> through, Function<Endpoint, T> what) throws StoreException {
    Endpoint member = through.size() == 1 ? through.getFirst() : read(through, this::requireReachable);
    try {
      return what.apply(member);
    } catch (StatusRuntimeException e) {
      throw failure(member, e);
    }
  }

  private Endpoint requireReachable(Endpoint member) {
    try {
      members(member);
    } catch (StatusRuntimeException e) {
      // A refusal shows that the member answers, and the write will report its own.
      if (reason(e.getStatus()) == StoreException.Reason.UNAVAILABLE) {
        throw e;
      }
    }
    return member;
  }

  /** Asks one member after the other until one answers for good, at most three. */
  static <T> T read(List<Endpoint> through, Function<Endpoint, T> what) throws StoreException {
    StoreException last = new StoreException(StoreException.Reason.UNAVAILABLE, "there is no member to connect to");
    for (Endpoint endpoint : through.subList(0, Math.min(3, through.size()))) {
      try {
        return what.apply(endpoint);
      } catch (StatusRuntimeException e) {
        last = failure(endpoint, e);
        if (last.reason() != StoreException.Reason.UNAVAILABLE) {
          throw last;
        }
      }
    }
    throw last;
  }

  /** As {@link #write}; this refusal means that it is done already. */
  void writeUnlessDone(EtcdError done, List<Endpoint> through, Function<Endpoint, ?> what) throws StoreException {
    write(through, member -> {
      try {
        return what.apply(member);
      } catch (StatusRuntimeException e) {
        if (done.is(e.getStatus())) {
          return done;
        }
        throw e;
      }
    });
  }

  private static StoreException failure(Endpoint member, StatusRuntimeException e) {
    return new StoreException(reason(e.getStatus()), CallFailure.ofAction(member, e));
  }

  private static StoreException.Reason reason(Status status) {
    if (NOT_READY.stream().anyMatch(error -> error.is(status))) {
      return StoreException.Reason.NOT_READY;
    }
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL -> StoreException.Reason.UNAVAILABLE;
      case RESOURCE_EXHAUSTED -> StoreException.Reason.NOT_READY;
      default -> StoreException.Reason.REFUSED;
    };
  }
}
