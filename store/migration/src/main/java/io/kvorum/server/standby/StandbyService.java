package io.kvorum.server.standby;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.Cluster;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.StandbyPromotion;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StandbyStart;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.protocol.v1.FollowRequest;
import io.kvorum.protocol.v1.FollowResponse;
import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.PromoteResponse;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatusRequest;
import io.kvorum.protocol.v1.StandbyStatusResponse;
import io.kvorum.server.apply.RevisionSkip;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.logging.Log;
import io.kvorum.server.migrate.SnapshotReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Serves {@code kvorum.v1.Standby}. A member runs one change of the state at a time, on a thread of
 * its own.
 */
public final class StandbyService extends StandbyGrpc.StandbyImplBase {
  private static final Log LOG = Log.of(StandbyService.class);
  private static final long QUIET_MILLIS_DEFAULT = 1_000;
  private static final long QUIET_MILLIS_MAX = 600_000;

  private final StandbySupervisor standby;
  private final LocalCluster local;
  private final LeaseService leases;
  private final Executor threads;
  private final boolean dropV2Keys;
  private final Semaphore planned = new Semaphore(1);

  /** A forced promotion does not wait for a planned one that has lost its source. */
  private final Semaphore forced = new Semaphore(1);

  @FunctionalInterface
  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  /**
   * Uses at most two threads of the executor at a time.
   *
   * @param dropV2Keys whether every promotion may leave the source's keys of the v2 API behind
   */
  public StandbyService(
      StandbySupervisor standby, LeaseService leases, Executor threads, boolean dropV2Keys) {
    this.dropV2Keys = dropV2Keys;
    this.leases = leases;
    this.standby = standby;
    this.local = standby.local();
    this.threads = threads;
  }

  @Override
  public void status(StandbyStatusRequest request, StreamObserver<StandbyStatusResponse> observer) {
    observer.onNext(
        StandbyStatusResponse.newBuilder()
            .setHeader(local.kernel().header())
            .setStatus(standby.status())
            .build());
    observer.onCompleted();
  }

  @Override
  public void promote(PromoteRequest request, StreamObserver<PromoteResponse> observer) {
    if (request.getQuietMillis() < 0 || request.getQuietMillis() > QUIET_MILLIS_MAX) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription("kvorum: the quiet time must be at most ten minutes")
              .asRuntimeException());
      return;
    }
    Context call = Context.current();
    run(
        request.getForce() ? forced : planned,
        "the cluster was not promoted",
        () -> promote(request, call),
        observer,
        () ->
            PromoteResponse.newBuilder()
                .setHeader(local.kernel().header())
                .setStatus(standby.status())
                .build());
  }

  private void promote(PromoteRequest request, Context call)
      throws IOException, InterruptedException {
    StoredStandby state = local.state();
    if (state.getPromotedRevision() != 0) {
      return;
    }
    if (!standby.isStandby()) {
      throw new IOException("it is not a standby");
    }
    if (standby.isSeeding()) {
      throw new IOException(
          "it has not finished loading a snapshot of its source, so it has no consistent data");
    }
    if (request.getForce() && local.supports(FeatureLevel.STAGED_SEEDS)) {
      long highest =
          Math.max(local.kernel().store().revision(), local.contact().getHighestRevision());
      long first = RevisionSkip.target(highest, RevisionSkip.MARGIN, System.currentTimeMillis());
      local.propose(StandbyRequest.newBuilder().setPromoteAndSkip(first - highest));
    } else if (request.getForce()) {
      local.propose(
          StandbyRequest.newBuilder().setPromote(StandbyPromotion.newBuilder().setForce(true)));
    } else if (!state.getDivergence().isEmpty()) {
      throw new DivergedException(state.getDivergence());
    } else {
      Duration quietTime =
          Duration.ofMillis(
              request.getQuietMillis() == 0 ? QUIET_MILLIS_DEFAULT : request.getQuietMillis());
      try (RemoteCluster source = connect();
          SourceSession session = SourceSession.open(source)) {
        if (!dropV2Keys && !request.getDropV2Keys()) {
          source.requireNoV2Keys();
        }
        new Promoter(local, session, leases, call::isCancelled)
            .promote(quietTime, !request.getSkipLeaseCheck());
      }
    }
    LOG.info(
        "promoted the standby, which accepts writes from now on",
        "revision",
        local.state().getPromotedRevision(),
        "forced",
        request.getForce());
  }

  @Override
  public void follow(FollowRequest request, StreamObserver<FollowResponse> observer) {
    run(
        planned,
        "the cluster does not follow the source",
        () -> follow(request.getAcceptSource()),
        observer,
        () ->
            FollowResponse.newBuilder()
                .setHeader(local.kernel().header())
                .setStatus(standby.status())
                .build());
  }

  private void follow(boolean accept) throws IOException {
    if (standby.isStandby() && local.state().getDivergence().isEmpty()) {
      return;
    }
    if (!standby.isSupported()) {
      throw new IOException(StandbySupervisor.NOT_SUPPORTED);
    }
    try (RemoteCluster source = connect();
        SourceSession session = SourceSession.open(source)) {
      SourceCheck check = SourceCheck.of(local, source);
      boolean proven = check.proveKeys();
      boolean diverged = standby.isStandby();
      if (!proven && !diverged) {
        throw new IOException(
            "the source has compacted revision "
                + check.revision()
                + ", so the data cannot be compared; start with an empty cluster");
      }
      if (!proven && !accept) {
        check.requireSameIdentity();
      }
      if (diverged && accept) {
        // Without a proof, the users come with the next snapshot.
        if (proven) {
          takeUsers(session);
        }
      } else if (source.authStatus().getAuthRevision() < local.authStatus().getAuthRevision()) {
        throw diverged
            ? DivergedException.doubt(SourceCheck.OLDER_USERS)
            : new IOException(SourceCheck.OLDER_USERS);
      }
      local.propose(
          StandbyRequest.newBuilder()
              .setIdentity(check.identity())
              .setStart(
                  StandbyStart.newBuilder()
                      .setRevision(check.revision())
                      .setSourceCluster(check.header().getClusterId())
                      .setAccepted(accept && !proven)));
    }
  }

  private void takeUsers(SourceSession session) throws IOException {
    try (SnapshotReader snapshot = local.snapshotOf(session.source())) {
      session.confirm();
      local.replaceAuth(snapshot.auth());
    }
  }

  /** Returns a connection to the first endpoint that responds. */
  private RemoteCluster connect() throws IOException {
    Cluster cluster =
        standby.source().orElseThrow(() -> new IOException("this member has no --standby-of"));
    List<String> failures = new ArrayList<>();
    for (int turn = 0; turn < cluster.members().size(); turn++) {
      RemoteCluster source = RemoteCluster.of(cluster, turn);
      try {
        source.header();
        return source;
      } catch (StatusRuntimeException failed) {
        source.close();
        boolean silent = failed.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED;
        failures.add(
            source.address()
                + ": "
                + (silent ? "no response in time" : RemoteCluster.reason(failed)));
      }
    }
    throw new IOException(
        "the source does not respond ("
            + String.join("; ", failures)
            + "); if it is lost, a standby can be promoted with --force");
  }

  private <R> void run(
      Semaphore running,
      String failure,
      Task task,
      StreamObserver<R> observer,
      Supplier<R> response) {
    if (!running.tryAcquire()) {
      observer.onError(
          Status.UNAVAILABLE
              .withDescription(
                  "kvorum: this member is already changing the standby's state; try again")
              .asRuntimeException());
      return;
    }
    // Without a handler, the response to a cancelled call would throw.
    ((ServerCallStreamObserver<R>) observer).setOnCancelHandler(() -> {});
    try {
      threads.execute(() -> {
        Status status = attempt(running, failure, task);
        if (status.isOk()) {
          observer.onNext(response.get());
          observer.onCompleted();
        } else {
          observer.onError(status.asRuntimeException());
        }
      });
    } catch (RejectedExecutionException stopping) {
      running.release();
      observer.onError(EtcdError.SERVER_STOPPED.exception());
    }
  }

  private Status attempt(Semaphore running, String failure, Task task) {
    try {
      local.catchUp();
      task.run();
      return Status.OK;
    } catch (IOException refused) {
      return Status.FAILED_PRECONDITION.withDescription(
          "kvorum: " + failure + ": " + refused.getMessage());
    } catch (RuntimeException failed) {
      return Status.UNAVAILABLE.withDescription(
          "kvorum: the request failed and may be repeated: " + RemoteCluster.reason(failed));
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return EtcdError.SERVER_STOPPED.status();
    } finally {
      running.release();
    }
  }
}
