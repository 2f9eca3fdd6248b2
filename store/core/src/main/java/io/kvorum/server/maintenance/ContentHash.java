package io.kvorum.server.maintenance;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.RevisionException;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.DamageStatus;
import io.kvorum.server.kernel.Kernel;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** etcd's HashKV over this member's data, computed away from the event loops: it reads everything. */
public final class ContentHash {
  private final Kernel kernel;
  private final Executor workers;

  /**
   * @param workers where hashes are computed; bounded, a refusal is answered with TOO_MANY_REQUESTS
   */
  public ContentHash(Kernel kernel, Executor workers) {
    this.kernel = kernel;
    this.workers = workers;
  }

  /**
   * @param revision up to which changes count; 0 for the newest
   */
  public void hash(long revision, Completion<HashKVResponse> completion) {
    try {
      workers.execute(Context.current().wrap(() -> compute(revision, completion)));
    } catch (RejectedExecutionException e) {
      completion.failed(EtcdError.TOO_MANY_REQUESTS.exception());
    }
  }

  /** For clients: as in etcd, a recent compaction's revision keeps its hash. The newest revision is always read, so that comparing idle members finds damage. */
  void keptOrHash(long revision, Completion<HashKVResponse> completion) {
    kept(revision).filter(kept -> revision < kept.getHeader().getRevision()).ifPresentOrElse(completion::done, () -> hash(revision, completion));
  }

  /** The hash that this member took while it compacted to a revision, if it still has it. */
  Optional<HashKVResponse> kept(long revision) {
    return kernel.store().compactionHash(revision).map(kept -> answer(kernel.store().revision(), kept));
  }

  private HashKVResponse answer(long newest, ReadView.HashResult result) {
    return HashKVResponse.newBuilder()
        .setHeader(kernel.header(newest))
        .setHash(result.hash())
        .setCompactRevision(result.compactRevision())
        .setHashRevision(result.hashRevision())
        .build();
  }

  private void compute(long revision, Completion<HashKVResponse> completion) {
    if (Context.current().isCancelled()) {
      completion.failed(Status.CANCELLED.asRuntimeException());
      return;
    }
    HashKVResponse answer;
    try (ReadView view = kernel.store().view()) {
      answer = answer(view.revision(), view.hash(revision));
    } catch (RevisionException e) {
      completion.failed(refusal(e));
      return;
    } catch (UncheckedIOException damaged) {
      completion.failed(DamageStatus.of(damaged).asRuntimeException());
      return;
    }
    completion.done(answer);
  }

  private static StatusRuntimeException refusal(RevisionException e) {
    return switch (e) {
      case RevisionException.Compacted compacted -> EtcdError.COMPACTED.exception();
      case RevisionException.Future future -> EtcdError.FUTURE_REVISION.exception();
    };
  }
}
