package io.kvorum.server.standby;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AuthStatusResponse;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.SourceLeases;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.server.apply.StandbyState;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Kernel;
import io.kvorum.server.lease.Lessor;
import io.kvorum.server.migrate.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The standby's own cluster, as the threads that follow the source use it. All calls block, and
 * fail with {@link StatusRuntimeException}.
 *
 * @param kernel its proposals need no permission
 * @param snapshots the directory for downloads
 */
public record LocalCluster(
    Kernel kernel, StandbyState standby, Lessor lessor, AuthState auth, Path snapshots) {
  /** Each entry stays below this size, apart from its last row. */
  static final int ENTRY_BYTES = 512 << 10;

  /**
   * For a lease that the source has lost before it could be asked. The deletion of its keys is on
   * its way.
   */
  static final long UNKNOWN_TTL_SECONDS = 60;

  private static final int LEASES_PER_ENTRY = 10_000;

  StoredStandby state() {
    return standby.get();
  }

  long revision() {
    return kernel.store().revision();
  }

  LocalHistory history() {
    return new LocalHistory(kernel.store());
  }

  SnapshotReader snapshotOf(RemoteCluster source) throws IOException {
    return source.snapshot(snapshots, kernel.store().diskSpace().reserveBytes());
  }

  /** Waits until this member has applied everything that is committed. */
  void catchUp() {
    this.<Void>await(completion -> kernel.reads().await(completion));
  }

  /** Proposes an entry, and waits until this member has applied it. */
  void propose(StandbyRequest.Builder request) {
    try {
      this.<ResponseHeader>await(
          completion ->
              kernel.proposals().propose(LogRequest.newBuilder().setStandby(request), completion));
    } catch (StatusRuntimeException refused) {
      String advice =
          EtcdError.REQUEST_IS_TOO_LARGE.is(refused.getStatus())
              ? "; raise --max-request-bytes on this cluster"
              : "";
      throw refused
          .getStatus()
          .withDescription(
              "this cluster did not store the change: "
                  + Calls.reason(refused.getStatus())
                  + advice)
          .asRuntimeException();
    }
  }

  void note(StandbyNote.Builder note) {
    propose(StandbyRequest.newBuilder().setNote(note));
  }

  /** Grants leases or corrects their TTLs, and removes the leases that are gone. */
  void changeLeases(Map<Long, Long> ttls, List<Long> gone) {
    List<LeaseGrantRequest> grants = grants(ttls);
    for (int from = 0; from < Math.max(grants.size(), gone.size()); from += LEASES_PER_ENTRY) {
      propose(
          StandbyRequest.newBuilder()
              .setLeases(
                  SourceLeases.newBuilder()
                      .addAllGrants(part(grants, from))
                      .addAllGone(part(gone, from))));
    }
  }

  private static <T> List<T> part(List<T> all, int from) {
    return all.subList(Math.min(from, all.size()), Math.min(from + LEASES_PER_ENTRY, all.size()));
  }

  static List<LeaseGrantRequest> grants(Map<Long, Long> ttls) {
    return ttls.entrySet().stream()
        .map(
            lease ->
                LeaseGrantRequest.newBuilder()
                    .setID(lease.getKey())
                    .setTTL(lease.getValue())
                    .build())
        .toList();
  }

  AuthStatusResponse authStatus() {
    StoredAuth stored = auth.stored();
    return RemoteCluster.authStatus(stored.getEnabled(), stored.getRevision());
  }

  /** Replaces the users and roles if they differ. That ends all simple tokens. */
  void replaceAuth(StoredAuth stored) {
    if (!stored.equals(auth.stored())) {
      propose(StandbyRequest.newBuilder().setAuth(stored.toByteString()));
    }
  }

  private <T> void await(Consumer<Completion<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    call.accept(
        new Completion<>() {
          @Override
          public void done(T answer) {
            result.complete(answer);
          }

          @Override
          public void failed(StatusRuntimeException reason) {
            result.completeExceptionally(reason);
          }
        });
    Calls.join(result);
  }
}
