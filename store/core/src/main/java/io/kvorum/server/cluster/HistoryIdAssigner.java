package io.kvorum.server.cluster;

import io.kvorum.client.HistoryId;
import io.kvorum.protocol.internal.FeatureLevelSetRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Gives a {@link History} to members that have none because an older release wrote their state. A
 * cluster that only ever ran this release has it from the first announcement on, and nothing is
 * proposed here. Every member runs this periodically, with at most one proposal in flight.
 *
 * <ol>
 *   <li>A member without a history id asks for it through the log, once per term.
 *   <li>A leader that has the id answers by repeating it in the log.
 *   <li>A leader that has none asks too. Once its own request is applied, it has seen all earlier
 *       entries, and it proposes a new id. That replaces any id that a follower still has, which
 *       costs a full backup and is always safe.
 * </ol>
 *
 * <p>Older releases apply these entries as "raise the feature level to 0", which changes nothing.
 */
public final class HistoryIdAssigner implements Runnable {
  private final Members members;
  private final Supplier<RaftStatus> raft;
  private final Proposals proposals;
  private final RandomGenerator random;
  private final AtomicBoolean inFlight = new AtomicBoolean();
  private volatile long askedInTerm;

  /** Proposes nothing before the first {@link #run}. */
  public HistoryIdAssigner(
      Members members, Supplier<RaftStatus> raft, Proposals proposals, RandomGenerator random) {
    this.members = members;
    this.raft = raft;
    this.proposals = proposals;
    this.random = random;
  }

  @Override
  public void run() {
    RaftStatus status = raft.get();
    if (inFlight.get() || status.leader() == 0 || !members.anyAnnounced()) {
      return;
    }
    History history = members.history();
    if (history.isKnown()) {
      if (status.isLeader() && members.isHistoryWanted()) {
        set(history, status.term());
      }
    } else if (askedInTerm != status.term()) {
      inFlight.set(true);
      proposals.propose(
          entry(FeatureLevelSetRequest.newBuilder().setHistoryWanted(true)),
          completion(() -> askedInTerm = status.term()));
    } else if (status.isLeader()) {
      long origin = history.origin() == 0 ? members.view().clusterId() : history.origin();
      set(new History(HistoryId.forRunningHistory(random), origin), status.term());
    }
  }

  /** A former leader's proposal must not replace the id that its successor has set. */
  private void set(History history, long term) {
    inFlight.set(true);
    FeatureLevelSetRequest.Builder request =
        FeatureLevelSetRequest.newBuilder()
            .setHistoryId(history.id())
            .setHistoryOrigin(history.origin());
    proposals.proposeAsLeader(term, entry(request), completion(() -> {}));
  }

  private static LogRequest.Builder entry(FeatureLevelSetRequest.Builder request) {
    return LogRequest.newBuilder().setFeatureLevelSet(request);
  }

  private Completion<Object> completion(Runnable applied) {
    return Completion.of(
        _ -> {
          applied.run();
          inFlight.set(false);
        },
        _ -> {
          // The next run tries again.
          inFlight.set(false);
        });
  }
}
