package io.kvorum.server.maintenance;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.base.Completion;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.kernel.DamageStatus;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.HashComparison.Answer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Compares this member's content with that of the others, by content hashes of one revision, in etcd's three ways:
 *
 * <ol>
 *   <li>{@link #initial}: before a member that has data takes part again;
 *   <li>{@link #periodic}: on the leader, at the newest revision;
 *   <li>{@link #compaction}: on the leader, by the hashes that the members took while they compacted. It reads no data.
 * </ol>
 *
 * <p>Who differs from the majority gets a CORRUPT alarm through the log; while it is raised, no write is taken. All members begin to hash at the same time, because
 * a compaction between two of them would make their hashes incomparable. If members do not answer, lag, or have compacted differently far, the check is logged as
 * undecided. The calls block until the slowest member has its hash, or until the time limit of {@link PeerHashes}.
 */
public final class CorruptionCheck {
  private static final Log LOG = Log.of(CorruptionCheck.class);

  /** A follower applies an entry a little later than the leader, so it is asked again. */
  private static final int LAG_RETRIES_MAX = 20;

  private static final long LAG_PAUSE_MILLIS = 100;

  /** A member keeps the hashes of no more compactions. */
  private static final int PENDING_COMPACTIONS_MAX = 10;

  private final Kernel kernel;
  private final Members members;
  private final Alarms alarms;
  private final ContentHash hash;
  private final PeerHashes peers;
  private final PeerHashes compactions;

  /** The compactions that are still to be compared, each with the number of attempts so far. */
  private final NavigableMap<Long, Integer> pending = new TreeMap<>();

  private long checkTerm;
  private long compactionChecked;

  /**
   * @param kernel with proposals on the member's own account
   * @param peers computes a hash on another member
   * @param compactions fetches the hash that another member took during a compaction
   */
  public CorruptionCheck(Kernel kernel, Members members, Alarms alarms, ContentHash hash, PeerHashes peers, PeerHashes compactions) {
    this.kernel = kernel;
    this.members = members;
    this.alarms = alarms;
    this.hash = hash;
    this.peers = peers;
    this.compactions = compactions;
  }

  /**
   * Before consensus begins.
   *
   * @return null, or why this member must not start
   */
  public synchronized String initial() {
    LOG.info("starting initial corruption check", "local-member-id", MemberIds.hex(kernel.memberId()));
    long revision = kernel.store().revision();
    List<CompletableFuture<Answer>> asked = askOthers(peers, revision);
    HashKVResponse own;
    try {
      own = own(revision);
    } catch (StatusRuntimeException failed) {
      if (failed.getStatus().getCode() != DamageStatus.UNAVAILABLE.getCode()) {
        throw failed;
      }
      LOG.warn("the initial corruption check is undecided; this member starts and repairs its damaged files", "error", failed.getMessage());
      return null;
    }
    List<Answer> answers = join(asked);
    int different = 0;
    for (Answer answer : answers) {
      if (answer.response() == null) {
        LOG.warn("cannot fetch hash from remote peer", "remote-peer-id", MemberIds.hex(answer.member()), "error", answer.failure());
      } else if (!answer.isComparableTo(own)) {
        LOG.warn("found different compact revision values from remote peer", fields(own, answer));
      } else if (answer.response().getHash() != own.getHash()) {
        LOG.warn("found different hash values from remote peer", fields(own, answer));
        different++;
      }
    }
    if (different > 0) {
      return MemberIds.hex(kernel.memberId()) + " found data inconsistency with peers";
    }
    long compared = answers.stream().filter(answer -> answer.isComparableTo(own)).count();
    if (compared == 0) {
      undecided("the initial corruption check is undecided; this member starts although its data was compared with no other member", own, answers);
    } else {
      LOG.info("initial corruption checking passed; no corruption", "local-member-id", MemberIds.hex(kernel.memberId()), "number-of-peers-checked", compared);
    }
    return null;
  }

  /** Does nothing while another member leads. */
  public synchronized void periodic() {
    if (!beginAsLeader()) {
      return;
    }
    long revision = kernel.store().revision();
    List<CompletableFuture<Answer>> asked = askOthers(peers, revision);
    HashKVResponse own = own(revision);
    List<Answer> answers = join(asked);
    // What the others had applied when they answered, this member has applied after it.
    await(kernel.reads()::await);
    HashKVResponse now = own.toBuilder().setHeader(kernel.header()).setCompactRevision(kernel.store().compactRevision()).build();
    for (Answer answer : answers) {
      if (isAhead(answer, now)) {
        return;
      }
    }
    HashComparison comparison = HashComparison.of(kernel.memberId(), own, answers);
    raiseAll(own, answers, comparison);
    if (comparison.isDecided()) {
      LOG.info("finished peer corruption check", "number-of-peers-checked", answers.stream().filter(answer -> answer.isComparableTo(own)).count());
    } else {
      undecided("the periodic corruption check is undecided; the next one tries again", own, answers);
    }
  }

  private static void undecided(String event, HashKVResponse own, List<Answer> answers) {
    Map<String, String> reasons = new LinkedHashMap<>();
    for (Answer answer : answers) {
      if (!answer.isComparableTo(own)) {
        reasons.put(
            MemberIds.hex(answer.member()),
            answer.response() == null ? answer.failure() : "it is compacted at " + answer.response().getCompactRevision() + " instead of " + own.getCompactRevision());
      }
    }
    LOG.warn(event, "revision", own.getHashRevision(), "number-of-peers-checked", answers.size() - reasons.size(), "not-compared", reasons);
  }

  /** Whether this member leads. If so, the check that begins may raise alarms in this term only. */
  private boolean beginAsLeader() {
    RaftStatus status = kernel.raft().get();
    checkTerm = status.term();
    return status.isLeader();
  }

  private boolean isAhead(Answer answer, HashKVResponse own) {
    if (answer.response() == null) {
      return false;
    }
    if (answer.response().getHeader().getRevision() > own.getHeader().getRevision()) {
      LOG.warn("revision from follower must be less than or equal to leader's", fields(own, answer));
      raise(answer.member());
      return true;
    }
    if (answer.response().getCompactRevision() > own.getCompactRevision()) {
      LOG.warn("compact revision from follower must be less than or equal to leader's", fields(own, answer));
      raise(answer.member());
      return true;
    }
    return false;
  }

  /**
   * Compares the newest compaction whose hash this member has. In a large store that may not be the last one, which is still running. Does nothing while another member
   * leads.
   */
  public synchronized void compaction() {
    long floor = kernel.store().compactRevision();
    if (floor > compactionChecked) {
      pending.putIfAbsent(floor, 0);
    }
    if (pending.size() > PENDING_COMPACTIONS_MAX) {
      pending.pollFirstEntry();
    }
    if (pending.isEmpty() || !beginAsLeader() || members.view().members().size() < 2) {
      return;
    }
    List<HashKVResponse> kept = pending.descendingKeySet().stream().flatMap(revision -> hash.kept(revision).stream()).toList();
    if (kept.isEmpty() && isSecondAttempt(floor)) {
      LOG.warn("the compaction hash check is undecided, because this member has not finished the compaction since its start", "revision", floor);
    }
    for (HashKVResponse own : kept) {
      if (compareCompaction(own)) {
        compactionChecked = own.getHashRevision();
        pending.headMap(compactionChecked, true).clear();
        return;
      }
    }
  }

  /** Returns whether the comparison is decided. */
  private boolean compareCompaction(HashKVResponse own) {
    List<Answer> answers = join(askOthers(compactions, own.getHashRevision()));
    HashComparison comparison = HashComparison.of(kernel.memberId(), own, answers);
    raiseAll(own, answers, comparison);
    if (comparison.isDecided()) {
      LOG.info("finished compaction hash check", "number-of-hashes-checked", 1, "revision", own.getHashRevision());
    } else if (isSecondAttempt(own.getHashRevision())) {
      undecided("the compaction hash check is undecided; the next one tries again", own, answers);
    }
    return comparison.isDecided();
  }

  /** Counts a failed attempt. Only the second one is logged, because members may still be compacting at the first. */
  private boolean isSecondAttempt(long revision) {
    return pending.merge(revision, 1, Integer::sum) == 2;
  }

  private void raiseAll(HashKVResponse own, List<Answer> answers, HashComparison comparison) {
    if (comparison.corrupt().isEmpty()) {
      return;
    }
    Map<String, String> hashes = new LinkedHashMap<>();
    hashes.put(MemberIds.hex(kernel.memberId()), Integer.toHexString(own.getHash()));
    for (Answer answer : answers) {
      hashes.put(MemberIds.hex(answer.member()), answer.response() == null ? "" : Integer.toHexString(answer.response().getHash()));
    }
    LOG.error(
        "detected hash mismatch", "revision", own.getHashRevision(), "compact-revision", own.getCompactRevision(), "hashes", hashes,
        "corrupt-members", comparison.corrupt().stream().map(MemberIds::hex).toList());
    comparison.corrupt().forEach(this::raise);
  }

  private void raise(long member) {
    if (alarms.isActive(AlarmType.CORRUPT, member)) {
      return;
    }
    AlarmRequest alarm = AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.ACTIVATE).setMemberID(member).setAlarm(AlarmType.CORRUPT).build();
    kernel
        .proposals()
        .proposeAsLeader(
            checkTerm,
            LogRequest.newBuilder().setAlarm(alarm),
            Completion.of(
                _ -> LOG.error("raised alarm CORRUPT", "member-id", MemberIds.hex(member)),
                reason -> LOG.warn("cannot raise alarm CORRUPT; trying again at the next check", "member-id", MemberIds.hex(member), "error", reason.getMessage())));
  }

  private HashKVResponse own(long revision) {
    return await(completion -> hash.hash(revision, completion));
  }

  private List<CompletableFuture<Answer>> askOthers(PeerHashes source, long revision) {
    return members.view().members().keySet().stream().filter(member -> member != kernel.memberId()).map(member -> ask(source, member, revision, LAG_RETRIES_MAX)).toList();
  }

  private static CompletableFuture<Answer> ask(PeerHashes source, long member, long revision, int retriesLeft) {
    return CorruptionCheck.<HashKVResponse>outcomeOf(completion -> source.hash(member, revision, completion))
        .handle((response, failure) -> answer(member, response, failure))
        .thenCompose(
            answer ->
                retriesLeft > 0 && EtcdError.FUTURE_REVISION.text().equals(answer.failure())
                    ? pause().thenCompose(_ -> ask(source, member, revision, retriesLeft - 1))
                    : CompletableFuture.completedFuture(answer));
  }

  private static CompletableFuture<Void> pause() {
    return new CompletableFuture<Void>().completeOnTimeout(null, LAG_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static List<Answer> join(List<CompletableFuture<Answer>> asked) {
    return asked.stream().map(CompletableFuture::join).toList();
  }

  private static Answer answer(long member, HashKVResponse response, Throwable failure) {
    if (failure == null) {
      return new Answer(member, response, null);
    }
    return new Answer(member, null, failure instanceof StatusRuntimeException refused ? String.valueOf(refused.getStatus().getDescription()) : String.valueOf(failure));
  }

  private static Object[] fields(HashKVResponse own, Answer answer) {
    return new Object[] {
      "remote-peer-id", MemberIds.hex(answer.member()), "revision", own.getHashRevision(), "local-revision", own.getHeader().getRevision(),
      "remote-revision", answer.response().getHeader().getRevision(), "local-compact-revision", own.getCompactRevision(),
      "remote-compact-revision", answer.response().getCompactRevision(), "local-hash", Integer.toHexString(own.getHash()),
      "remote-hash", Integer.toHexString(answer.response().getHash())
    };
  }

  /**
   * @throws StatusRuntimeException when it failed
   */
  static <T> T await(Consumer<Completion<T>> call) {
    try {
      return outcomeOf(call).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StatusRuntimeException refused ? refused : e;
    }
  }

  private static <T> CompletableFuture<T> outcomeOf(Consumer<Completion<T>> call) {
    CompletableFuture<T> future = new CompletableFuture<>();
    call.accept(Completion.into(future));
    return future;
  }
}
