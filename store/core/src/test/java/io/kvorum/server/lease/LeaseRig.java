package io.kvorum.server.lease;

import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.ReadView;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.ProposalGuard;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.apply.DirectLog;
import io.kvorum.server.apply.DirectLog.Answer;
import io.kvorum.server.apply.Machine;
import io.kvorum.server.apply.ModelMembers;
import io.kvorum.server.apply.ModelStore;
import io.kvorum.server.apply.Requests;
import io.kvorum.server.apply.WaitingCalls;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Limits;
import io.kvorum.server.base.LinearizableReads;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.share.Ledger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** One member with the real state machine and lessor, a log without consensus, and a clock, reads and an executor that do as the test says. */
final class LeaseRig implements Proposals, WaitingCalls, LinearizableReads {
  static final Limits LIMITS = new Limits(1_572_864, 128, 100, 1_000, 0, 600_000);

  final ModelStore store = new ModelStore();
  volatile long nanos = 77_000_000_000L;
  final Ledger ledger = new Ledger();
  final Lessor lessor = new Lessor(() -> nanos, new LeaseOwners(ledger, () -> 8_000));
  final Machine machine = new Machine(new Machine.Parts(store, lessor, new ModelMembers(), new Alarms(), new AuthState()), this, List.of());
  volatile RaftStatus status = status(Role.FOLLOWER, 1, 0, 0, 0);
  final Kernel kernel = new Kernel(0xc, 0xa, store, () -> status, this, this, LIMITS);
  final ProposalGuard guard = machine.proposalGuard();
  /** Runs once, between the next decision of the leader and its append. */
  Runnable beforeAppend = () -> {};
  boolean batching;
  final LeaseKeeper keeper = new LeaseKeeper(lessor, kernel, Runnable::run, () -> batching);

  /** Refuses reads with this while set. */
  volatile EtcdError readsFail;

  /** Linearizable reads get no answer while set; confirmations of the leader still do. */
  volatile boolean applyIsBusy;

  /** Refuses proposals with this while set. */
  volatile EtcdError proposalsFail;

  /** Proposals wait until {@link #applyNext}. */
  boolean holdProposals;

  final Deque<LogRequest> held = new ArrayDeque<>();
  final List<LogRequest> proposed = new ArrayList<>();
  int reads;
  private final Map<Long, Completion<?>> waiting = new HashMap<>();
  private long nextId = 1;

  private static RaftStatus status(Role role, long term, long leader, long commit, long applied) {
    return new RaftStatus(0xa, role, term, leader, commit, commit, applied, Membership.EMPTY, 0, Map.of());
  }

  synchronized void lead(long term) {
    status = status(Role.LEADER, term, 0xa, 0, 0);
    machine.leadershipChanged(status);
  }

  synchronized void follow(long term, long leader) {
    status = status(Role.FOLLOWER, term, leader, 0, 0);
    machine.leadershipChanged(status);
  }

  void committed(long commit, long applied) {
    status = status(status.role(), status.term(), status.leader(), commit, applied);
  }

  void sleep(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** Lets time pass, with a check every half second. */
  void pass(long millis) {
    for (long left = millis; left > 0; left -= 500) {
      sleep(Math.min(left, 500));
      keeper.check();
    }
  }

  @Override
  public void await(Completion<Void> completion) {
    if (!applyIsBusy) {
      confirmLeader(completion);
    }
  }

  @Override
  public void confirmLeader(Completion<Void> completion) {
    reads++;
    if (readsFail != null) {
      completion.failed(readsFail.exception());
    } else {
      completion.done(null);
    }
  }

  @Override
  public synchronized <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    proposed.add(request.build());
    if (proposalsFail != null) {
      completion.failed(proposalsFail.exception());
      return;
    }
    waiting.put(nextId, completion);
    LogRequest entry = request.setHeader(request.getHeader().toBuilder().setId(nextId++)).build();
    guard.appended(new Entry(status.term(), machine.appliedIndex() + held.size() + 1, EntryType.NORMAL, 0, entry.toByteArray()), machine.appliedIndex());
    if (holdProposals) {
      held.add(entry);
    } else {
      apply(entry);
    }
  }

  @Override
  public synchronized <T> void proposeAsLeader(long term, LogRequest.Builder request, Completion<T> completion) {
    Runnable overtaking = beforeAppend;
    beforeAppend = () -> {};
    overtaking.run();
    if (status.isLeader() && status.term() == term && !guard.isStale(request.build().toByteArray(), machine.appliedIndex())) {
      propose(request, completion);
    } else {
      completion.failed(EtcdError.NOT_LEADER.exception());
    }
  }

  @Override
  public void proposeMembership(MembershipChange.Kind kind, long id, MemberContext.Builder context, Completion<ResponseHeader> completion) {
    throw new UnsupportedOperationException();
  }

  /** The callers of all held proposals give up; the entries may still be applied. */
  synchronized void timeOutHeld() {
    List.copyOf(held).forEach(entry -> waiting.remove(entry.getHeader().getId()).failed(EtcdError.TIMED_OUT.exception()));
  }

  synchronized void applyNext() {
    apply(held.remove());
  }

  private void apply(LogRequest request) {
    Entry entry = new Entry(1, machine.appliedIndex() + 1, EntryType.NORMAL, 0, request.toByteArray());
    machine.apply(entry);
    machine.endBatch(entry.index());
  }

  @Override
  public Waiting find(long requestId) {
    Completion<?> completion = waiting.remove(requestId);
    return completion == null ? null : new DirectLog.Call(requestId, completion);
  }

  <T> Answer<T> ask(LogRequest.Builder request) {
    Answer<T> answer = new Answer<>();
    propose(request, answer);
    return answer;
  }

  void grant(long id, long ttl) {
    ask(LogRequest.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl))).get();
  }

  void put(String key, long lease) {
    PutRequest.Builder put = Requests.put(key, "v").setLease(lease);
    ask(LogRequest.newBuilder().setPut(put)).get();
  }

  static LeaseKeepAliveRequest keepAlive(long id) {
    return LeaseKeepAliveRequest.newBuilder().setID(id).build();
  }

  Answer<LeaseKeepAliveResponse> renew(LeaseLeader leader, long id) {
    Answer<LeaseKeepAliveResponse> answer = new Answer<>();
    leader.renew(keepAlive(id), answer);
    return answer;
  }

  boolean exists(String key) {
    try (ReadView view = store.view()) {
      return view.get(Requests.bytes(key).toByteArray()) != null;
    }
  }

  long revocations() {
    return proposed.stream().filter(LogRequest::hasLeaseRevoke).count();
  }
}
