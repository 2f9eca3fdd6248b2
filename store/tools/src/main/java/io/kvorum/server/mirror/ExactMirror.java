package io.kvorum.server.mirror;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Backoff;
import io.kvorum.client.Calls;
import io.kvorum.client.TransportErrors;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.server.standby.DivergedException;
import io.kvorum.server.standby.EventStream;
import io.kvorum.server.standby.KeyHistory;
import io.kvorum.server.standby.RemoteCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Keeps an ordinary cluster, usually etcd, identical to a source, with one transaction for each
 * revision. The destination's revision is the position, so the mirror stores nothing and can be
 * restarted at any time:
 *
 * <ol>
 *   <li>It waits while the source is a standby, so that it can be started before the promotion.
 *   <li>It keeps all leases of the destination alive, because an expiry there would make a
 *       revision.
 *   <li>It compares the two clusters at the destination's revision, and repeats each later revision
 *       of the source.
 *   <li>In between, it copies leases without keys, compactions, users and roles, and compares the
 *       clusters again.
 * </ol>
 */
final class ExactMirror {
  private static final Duration GIVE_UP_TIME = Duration.ofMinutes(5);
  private static final Duration PROMOTION_POLL_TIME = Duration.ofMillis(100);
  private static final Duration ROUND_TIME = Duration.ofSeconds(1);
  private static final int ROUNDS_PER_AUTH_CHECK = 5;
  private static final int ROUNDS_PER_COMPARISON = 300;
  private static final long PAUSE_MILLIS_MAX = 1_000;

  private final MirrorSide from;
  private final MirrorSide to;
  private final boolean untilCaughtUp;
  private final PrintStream err;
  private final UserCopier users;
  private final Backoff backoff = new Backoff(new Random(), Backoff.FIRST_MILLIS, PAUSE_MILLIS_MAX);
  private long workedAt = System.nanoTime();

  /**
   * The newest revision that the destination is known to have from the source; 0 before the first
   * comparison.
   */
  private long written;

  /** The destination is compacted at least this far. */
  private long compacted = 1;

  ExactMirror(
      MirrorSide from, MirrorSide to, boolean untilCaughtUp, Path downloads, PrintStream err) {
    this.from = from;
    this.to = to;
    this.untilCaughtUp = untilCaughtUp;
    this.users = new UserCopier(downloads);
    this.err = err;
  }

  /**
   * Returns the revision at which the clusters are equal. Without {@code untilCaughtUp}, it ends
   * only with an exception.
   */
  long run(boolean dropV2Keys) throws IOException, InterruptedException {
    try (LeaseRenewer renewer = new LeaseRenewer(to)) {
      for (int turn = 0; ; turn++) {
        try (RemoteCluster source = from.open(turn);
            RemoteCluster destination = to.open(turn + turn / from.cluster().members().size())) {
          // A wrong address or password should show now, not after the promotion.
          firstCall("source", source, RemoteCluster::standbyStatus);
          firstCall("destination", destination, RemoteCluster::header);
          awaitPromotion(source);
          if (!dropV2Keys && written == 0) {
            source.requireNoV2Keys();
          }
          requireTwoClusters(source, destination);
          warnOfLowerTerm(source.header(), destination.header());
          renewer.start();
          return follow(source, destination, new ExactLeases(source, destination, renewer));
        } catch (StatusRuntimeException failed) {
          if (!isTemporary(failed.getStatus())
              || System.nanoTime() - workedAt > GIVE_UP_TIME.toNanos()) {
            throw new IOException(RemoteCluster.reason(failed), failed);
          }
          err.println("mirror: " + RemoteCluster.reason(failed) + "; trying again");
          Thread.sleep(backoff.nextMillis());
        } catch (EventStream.CompactedException gap) {
          throw new DivergedException(gap.getMessage() + ", beyond the destination");
        }
      }
    }
  }

  /**
   * etcd reports some effects of an election, such as a dropped proposal, with the code UNKNOWN.
   */
  private static boolean isTemporary(Status status) {
    return Calls.isTemporary(status)
        || status.getCode() == Status.Code.UNKNOWN
        || status.getCode() == Status.Code.INTERNAL;
  }

  /** Makes a call, and names the side of the mirror if it cannot connect. */
  private static void firstCall(String side, RemoteCluster cluster, Consumer<RemoteCluster> call) {
    try {
      call.accept(cluster);
    } catch (StatusRuntimeException failed) {
      Status status = failed.getStatus();
      if (!TransportErrors.isTransportError(status)) {
        throw failed;
      }
      String reason = TransportErrors.ofFirstCall(status, cluster.address(), "--" + side + "-");
      throw status.withDescription(side + ": " + reason).asRuntimeException();
    }
  }

  private void awaitPromotion(RemoteCluster source) throws InterruptedException {
    if (written == 0 && source.isStandby()) {
      err.println("mirror: waiting until the source is promoted");
      while (source.isStandby()) {
        worked();
        Thread.sleep(PROMOTION_POLL_TIME);
      }
    }
  }

  private void warnOfLowerTerm(ResponseHeader source, ResponseHeader destination) {
    if (source.getClusterId() == destination.getClusterId()
        && source.getRaftTerm() > destination.getRaftTerm()) {
      err.println(
          "mirror: warning: the destination has the source's cluster id and a lower Raft term,"
              + " which clients such as Patroni ignore; restart them when you move them there");
    }
  }

  /** Ids may be equal, and a key would make a revision. A lease without keys makes none. */
  private static void requireTwoClusters(RemoteCluster source, RemoteCluster destination)
      throws IOException {
    long probe = new Random().nextLong(1, Long.MAX_VALUE);
    destination.call(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(probe).setTTL(GIVE_UP_TIME.toSeconds()).build());
    boolean same = !source.grantedTtls(List.of(probe)).isEmpty();
    destination.call(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(probe).build());
    if (same) {
      throw new IOException(
          "the mirror would feed its own source: --source and --destination lead to one cluster");
    }
  }

  /** A destination that was restored from the source after the promotion is past the gap. */
  private static void requireNoSkippedRevisions(StandbyStatus source, long start)
      throws DivergedException {
    if (source.getSkippedRevisions() > 0
        && start < source.getPromotedRevision() + source.getSkippedRevisions()) {
      throw new DivergedException(
          "the source was promoted with --force at revision "
              + source.getPromotedRevision()
              + " and skipped "
              + source.getSkippedRevisions()
              + " revisions, which a mirror cannot repeat. The destination is at revision "
              + start
              + ", and may have writes that the source lacks");
    }
  }

  private long follow(RemoteCluster source, RemoteCluster destination, ExactLeases leases)
      throws IOException, EventStream.CompactedException {
    long start = destination.header().getRevision();
    long target = source.header().getRevision();
    requireNoSkippedRevisions(source.standbyStatus(), start);
    if (start > target) {
      throw new DivergedException(
          "the destination is at revision " + start + ", but the source only at " + target);
    }
    if (source.compactedAbove(start) > start) {
      throw new DivergedException(
          "the source has compacted revision " + start + ", at which the destination is");
    }
    if (start != written) {
      // After a lost response, the revision may also come from another writer.
      KeyHistory.compare(source, destination, start);
      err.println("mirror: the clusters are equal at revision " + start);
    }
    written = start;
    RevisionWriter writer = new RevisionWriter(source, destination);
    try (EventStream stream = EventStream.open(source, start)) {
      long roundAt = System.nanoTime();
      for (long round = 0; !untilCaughtUp || written < target; ) {
        write(stream.next(ROUND_TIME), writer, leases);
        if (System.nanoTime() - roundAt >= ROUND_TIME.toNanos()) {
          copyState(source, destination, leases, round++ % ROUNDS_PER_AUTH_CHECK == 0);
          if (round % ROUNDS_PER_COMPARISON == 0 && source.compactedAbove(written) == written) {
            KeyHistory.compare(source, destination, written);
            err.println("mirror: the clusters are equal at revision " + written);
          }
          roundAt = System.nanoTime();
          worked();
        }
      }
    }
    copyState(source, destination, leases, true);
    KeyHistory.compare(source, destination, written);
    long now = source.header().getRevision();
    if (now != target) {
      throw new IOException(
          "the source still changes: it went from revision "
              + target
              + " to "
              + now
              + "; stop its clients and run the mirror again");
    }
    return written;
  }

  private void write(List<Event> events, RevisionWriter writer, ExactLeases leases)
      throws IOException {
    List<Event> fresh =
        events.stream().filter(event -> event.getKv().getModRevision() > written).toList();
    for (int first = 0, end = 0; first < fresh.size(); first = end) {
      long revision = fresh.get(first).getKv().getModRevision();
      while (end < fresh.size() && fresh.get(end).getKv().getModRevision() == revision) {
        end++;
      }
      if (revision != written + 1) {
        throw new DivergedException(
            "the source has no revision between " + written + " and " + revision);
      }
      leases.grantFor(fresh.subList(first, end));
      writer.write(revision, fresh.subList(first, end)).ifPresent(leases::revoked);
      written = revision;
      worked();
    }
  }

  private void copyState(
      RemoteCluster source, RemoteCluster destination, ExactLeases leases, boolean withUsers)
      throws IOException {
    long revision = destination.header().getRevision();
    if (revision != written) {
      throw RevisionWriter.otherWriter(revision, written);
    }
    leases.sync();
    compacted = destination.compactedAbove(compacted);
    long theirs = source.compactedAbove(compacted);
    if (theirs > compacted && theirs <= written) {
      destination.call(
          KVGrpc.getCompactMethod(), CompactionRequest.newBuilder().setRevision(theirs).build());
    }
    if (withUsers) {
      users.sync(source, destination);
    }
  }

  private void worked() {
    workedAt = System.nanoTime();
    backoff.reset();
  }
}
