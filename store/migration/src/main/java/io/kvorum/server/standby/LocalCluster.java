package io.kvorum.server.standby;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AuthStatusResponse;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.SourceContact;
import io.kvorum.protocol.internal.SourceLeases;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.server.apply.StandbyState;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.base.Completion;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.lease.Lessor;
import io.kvorum.server.migrate.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * The standby's own cluster, as the threads that follow the source use it. All calls block, and
 * fail with {@link StatusRuntimeException}.
 *
 * @param kernel its proposals need no permission
 * @param snapshots the directory for downloads
 */
public record LocalCluster(
    Kernel kernel,
    StandbyState standby,
    Lessor lessor,
    AuthState auth,
    Members members,
    LagMeter lag,
    Path snapshots) {
  /** Each entry stays below this size, apart from its last row. */
  static final int ENTRY_BYTES = 512 << 10;

  private static final int LEASES_PER_ENTRY = 10_000;
  private static final int BUSY_ATTEMPTS_MAX = 150;
  private static final Duration BUSY_PAUSE = Duration.ofMillis(100);

  StoredStandby state() {
    return standby.get();
  }

  long revision() {
    return kernel.store().revision();
  }

  long clusterId() {
    return kernel.header().getClusterId();
  }

  boolean supports(int featureLevel) {
    return members.view().supports(featureLevel);
  }

  SourceContact contact() {
    return lag.contact(state().getContact(), System.nanoTime(), System.currentTimeMillis());
  }

  /**
   * Every entry carries the last contact, so that it is known after a restart without the source.
   */
  LogRequest.Builder entry(StandbyRequest.Builder request) {
    return LogRequest.newBuilder().setStandby(request.setContact(contact()));
  }

  LocalHistory history() {
    return new LocalHistory(kernel.store());
  }

  SnapshotReader snapshotOf(RemoteCluster source) throws IOException {
    return source.snapshot(snapshots, kernel.store().diskSpace().reserveBytes());
  }

  /** Waits until this member has applied everything that is committed. */
  void catchUp() {
    LocalCluster.<Void>await(completion -> kernel.reads().await(completion));
  }

  /** Proposes an entry, and waits until this member has applied it. */
  void propose(StandbyRequest.Builder request) {
    for (int attempt = 1; ; attempt++) {
      try {
        LocalCluster.<ResponseHeader>await(
            completion -> kernel.proposals().propose(entry(request), completion));
        return;
      } catch (StatusRuntimeException refused) {
        // Such an entry has not reached the log, and giving up would start a seed again.
        if (!EtcdError.TOO_MANY_REQUESTS.is(refused.getStatus()) || attempt == BUSY_ATTEMPTS_MAX) {
          throw explained(refused);
        }
        LockSupport.parkNanos(BUSY_PAUSE.toNanos());
      }
    }
  }

  private static StatusRuntimeException explained(StatusRuntimeException refused) {
    String advice =
        EtcdError.REQUEST_IS_TOO_LARGE.is(refused.getStatus())
            ? "; raise --max-request-bytes on this cluster"
            : "";
    return refused
        .getStatus()
        .withDescription(
            "this cluster did not store the change: " + Calls.reason(refused.getStatus()) + advice)
        .asRuntimeException();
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
        .map(lease ->
            LeaseGrantRequest.newBuilder().setID(lease.getKey()).setTTL(lease.getValue()).build())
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

  private static <T> void await(Consumer<Completion<T>> call) {
    Calls.join(start(call));
  }

  static <T> CompletableFuture<T> start(Consumer<Completion<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    call.accept(Completion.into(result));
    return result;
  }
}
