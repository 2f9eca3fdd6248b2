package io.kvorum.server.maintenance;

import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.raft.Membership;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.logging.Log;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Compares a member that was converted from etcd with the other voters, before it serves clients.
 * The member must have caught up with the leader. Each voter is asked independently, so one that is
 * down delays nothing. The check ends when a majority has this member's data, or when none can.
 */
public final class ConversionHashCheck {
  private static final Log LOG = Log.of(ConversionHashCheck.class);
  private static final long FIRST_RETRY_MILLIS = 50;
  private static final long RETRY_MILLIS_MAX = 5_000;

  private enum Verdict {
    SAME,
    DIFFERENT,
    /** The voter has not reached this member's revision. It may be catching up. */
    BEHIND,
    UNKNOWN
  }

  /** {@code behindAt} is the revision of a voter that has not reached this member's, or else 0. */
  private record Finding(Verdict verdict, String detail, long behindAt) {
    Finding(Verdict verdict, String detail) {
      this(verdict, detail, 0);
    }
  }

  private final Kernel kernel;
  private final Membership membership;
  private final ContentHash own;
  private final PeerHashes peers;
  private final Duration patience;
  private final long startRevision;
  private final Map<Long, Finding> findings = new HashMap<>();
  private final CompletableFuture<Optional<String>> outcome = new CompletableFuture<>();

  /**
   * Creates the check of a member that has just caught up.
   *
   * @param patience how long a voter may stay behind without advancing before it counts as
   *     different
   */
  public ConversionHashCheck(
      Kernel kernel, Membership membership, ContentHash own, PeerHashes peers, Duration patience) {
    this.kernel = kernel;
    this.membership = membership;
    this.own = own;
    this.peers = peers;
    this.patience = patience;
    this.startRevision = kernel.store().revision();
  }

  /**
   * Completes with nothing if the member may serve, or else with the reason.
   *
   * @param threads runs one task for each other voter, until it is interrupted
   */
  public CompletableFuture<Optional<String>> start(Executor threads) {
    if (membership.isVoter(kernel.memberId())) {
      record(kernel.memberId(), new Finding(Verdict.SAME, "this member"));
    }
    for (long voter : membership.voters()) {
      if (voter != kernel.memberId()) {
        threads.execute(() -> follow(voter));
      }
    }
    return outcome;
  }

  private void follow(long voter) {
    long notBehindNanos = System.nanoTime();
    long retryMillis = FIRST_RETRY_MILLIS;
    long highestRevision = 0;
    try {
      while (!outcome.isDone()) {
        Finding finding = compare(voter);
        if (finding.verdict() != Verdict.BEHIND || finding.behindAt() > highestRevision) {
          highestRevision = Math.max(highestRevision, finding.behindAt());
          notBehindNanos = System.nanoTime();
        }
        boolean stuck =
            finding.verdict() == Verdict.BEHIND
                && System.nanoTime() - notBehindNanos >= patience.toNanos();
        record(voter, stuck ? new Finding(Verdict.DIFFERENT, finding.detail()) : finding);
        if (finding.verdict() == Verdict.SAME || finding.verdict() == Verdict.DIFFERENT) {
          return;
        }
        if (retryMillis == RETRY_MILLIS_MAX && !outcome.isDone()) {
          LOG.warn(
              "serving no clients until the hash is compared with a majority",
              "remote-peer-id",
              MemberIds.hex(voter),
              "reason",
              finding.detail());
        }
        Thread.sleep(retryMillis);
        retryMillis = Math.min(2 * retryMillis, RETRY_MILLIS_MAX);
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  private Finding compare(long voter) {
    try {
      HashKVResponse theirs = CorruptionCheck.await(done -> peers.hash(voter, 0, done));
      long revision = theirs.getHashRevision();
      if (revision < startRevision) {
        return new Finding(
            Verdict.BEHIND,
            "its revision is " + revision + " instead of " + startRevision,
            revision);
      }
      // After this read, this member has applied every entry that the voter had applied.
      CorruptionCheck.<Void>await(kernel.reads()::await);
      if (revision > kernel.store().revision()) {
        return new Finding(
            Verdict.DIFFERENT,
            "its revision is " + revision + " instead of " + kernel.store().revision());
      }
      HashKVResponse ours = CorruptionCheck.await(done -> own.hash(revision, done));
      if (theirs.getCompactRevision() != ours.getCompactRevision()) {
        return new Finding(
            theirs.getCompactRevision() < ours.getCompactRevision()
                ? Verdict.BEHIND
                : Verdict.DIFFERENT,
            "it is compacted at "
                + theirs.getCompactRevision()
                + " instead of "
                + ours.getCompactRevision());
      }
      String hash =
          "its hash at revision " + revision + " is " + Integer.toUnsignedString(theirs.getHash());
      return theirs.getHash() == ours.getHash()
          ? new Finding(Verdict.SAME, hash)
          : new Finding(
              Verdict.DIFFERENT, hash + " instead of " + Integer.toUnsignedString(ours.getHash()));
    } catch (StatusRuntimeException failed) {
      return new Finding(Verdict.UNKNOWN, failed.getMessage());
    }
  }

  private synchronized void record(long voter, Finding finding) {
    findings.put(voter, finding);
    if (finding.verdict() == Verdict.DIFFERENT) {
      LOG.error(
          "found different data on another member",
          "remote-peer-id",
          MemberIds.hex(voter),
          "reason",
          finding.detail());
    }
    if (outcome.isDone()) {
      return;
    }
    if (described(Verdict.SAME).size() >= membership.quorum()) {
      LOG.info(
          "the converted data matches a majority of the members",
          "members",
          described(Verdict.SAME));
      outcome.complete(Optional.empty());
    } else if (described(Verdict.DIFFERENT).size()
        > membership.voters().size() - membership.quorum()) {
      outcome.complete(Optional.of(String.join("; ", described(Verdict.DIFFERENT))));
    }
  }

  private List<String> described(Verdict verdict) {
    return findings.entrySet().stream()
        .filter(finding -> finding.getValue().verdict() == verdict)
        .map(finding ->
            "member " + MemberIds.hex(finding.getKey()) + ": " + finding.getValue().detail())
        .sorted()
        .toList();
  }
}
