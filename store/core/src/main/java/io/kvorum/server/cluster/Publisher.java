package io.kvorum.server.cluster;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.Attributes;
import io.kvorum.protocol.internal.ClusterMemberAttrSetRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.logging.Log;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Announces a started member's name and client URLs through the log; until then others see it as unstarted. */
public final class Publisher {
  private static final Log LOG = Log.of(Publisher.class);
  private static final long RETRY_MILLIS = 100;

  private final Proposals proposals;
  private final ScheduledExecutorService timer;

  public Publisher(Proposals proposals, ScheduledExecutorService timer) {
    this.proposals = proposals;
    this.timer = timer;
  }

  /**
   * Proposes until it is applied; a failed attempt is followed by the next after 100 ms, for as long as the timer runs. Call once.
   *
   * @param offeredHistoryId random; becomes the history id if no member has announced itself before
   * @return completes when the log has it
   */
  public CompletableFuture<Void> publish(long memberId, String name, List<String> clientUrls, int featureLevel, long offeredHistoryId) {
    var request =
        ClusterMemberAttrSetRequest.newBuilder()
            .setMemberId(memberId)
            .setMemberAttributes(Attributes.newBuilder().setName(name).addAllClientUrls(clientUrls))
            .setFeatureLevel(featureLevel)
            .setOfferedHistoryId(offeredHistoryId)
            .build();
    return attempt(() -> LogRequest.newBuilder().setClusterMemberAttrSet(request), new CompletableFuture<>())
        .thenRun(() -> LOG.info("published local member to cluster through raft", "local-member-id", MemberIds.hex(memberId), "local-member-attributes", name + " " + clientUrls));
  }

  /** Proposes this member's time for a skip of revisions that is due, with the same retries. */
  public CompletableFuture<Void> skipRevisions() {
    return attempt(() -> LogRequest.newBuilder().setSkipRevisionsMillis(System.currentTimeMillis()), new CompletableFuture<>());
  }

  private CompletableFuture<Void> attempt(Supplier<LogRequest.Builder> request, CompletableFuture<Void> applied) {
    proposals.propose(
        request.get(),
        Completion.of(
            _ -> applied.complete(null),
            reason -> {
              if (EtcdError.SERVER_STOPPED.text().equals(reason.getStatus().getDescription())) {
                return;
              }
              LOG.warn("failed to publish local member to cluster through raft", "error", reason.getStatus().getDescription());
              try {
                timer.schedule(() -> attempt(request, applied), RETRY_MILLIS, TimeUnit.MILLISECONDS);
              } catch (RejectedExecutionException e) {
                LOG.debug("stopping before the local member was published");
              }
            }));
    return applied;
  }
}
