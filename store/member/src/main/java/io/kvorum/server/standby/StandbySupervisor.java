package io.kvorum.server.standby;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.Cluster;
import io.kvorum.client.Credentials;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StandbyStart;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.TextFile;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.StandbyConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.tls.ClientTlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Starts and stops a member's work for a standby, as the replicated state, the leadership and the
 * flags change. Every member measures its lag. Only the leader follows the source.
 */
public final class StandbySupervisor implements MetricSource, AutoCloseable {
  private static final Log LOG = Log.of(StandbySupervisor.class);
  private static final long STANDBY_TICK_MILLIS = 50;
  private static final long IDLE_TICK_MILLIS = 1_000;
  private static final Duration LAG_POLL_TIME = Duration.ofSeconds(1);
  static final String NOT_SUPPORTED =
      "every member must have started once with a version that has feature level "
          + FeatureLevel.STANDBY_AND_QUOTAS;

  private final LocalCluster local;
  private final Members members;
  private final Supplier<StandbyConfig> config;
  private final ScheduledExecutorService timer;
  private final LagMeter lag = new LagMeter(System.nanoTime());
  private final AtomicBoolean proposing = new AtomicBoolean();
  private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private volatile StandbyConfig settings;
  private volatile List<SourceWorker> lagWorkers = List.of();
  private List<SourceWorker> leaderWorkers = List.of();
  private long leaderTerm;
  private StandbyStatus.State logged = StandbyStatus.State.NONE;
  private boolean closed;

  public StandbySupervisor(
      LocalCluster local,
      Members members,
      Supplier<StandbyConfig> config,
      ScheduledExecutorService timer) {
    this.local = local;
    this.members = members;
    this.config = config;
    this.timer = timer;
    this.settings = config.get();
  }

  public void start() {
    try (Stream<Path> leftovers =
        Files.isDirectory(local.snapshots()) ? Files.list(local.snapshots()) : Stream.empty()) {
      for (Path file : leftovers.toList()) {
        Files.delete(file);
      }
    } catch (IOException failed) {
      LOG.warn(
          "cannot delete an interrupted download",
          "directory",
          local.snapshots().toString(),
          "error",
          failed.toString());
    }
    timer.execute(this::tick);
  }

  /**
   * Whether the cluster refuses writes, because it is a standby or about to become one. Cheap; any
   * thread.
   */
  public boolean isStandby() {
    return isPending() || local.state().getActive();
  }

  /** Whether the cluster serves no keys, because it has no complete copy. */
  boolean isSeeding() {
    return isPending() || local.state().getSeeding();
  }

  /**
   * Whether the cluster is new and has a source, but the entry that makes it a standby is not
   * applied yet.
   */
  private boolean isPending() {
    return settings.hasSource()
        && local.revision() == 1
        && local.state().equals(StoredStandby.getDefaultInstance())
        && local.lessor().size() == 0
        && local.auth().stored().getUsersCount() == 0;
  }

  /**
   * Completes when this member first sees that the cluster is no standby. Call it once the member
   * is up to date.
   */
  public synchronized CompletableFuture<Void> whenWritable() {
    if (!isStandby()) {
      return CompletableFuture.completedFuture(null);
    }
    waiting.add(new CompletableFuture<>());
    return waiting.getLast();
  }

  LocalCluster local() {
    return local;
  }

  LagMeter lag() {
    return lag;
  }

  boolean isSupported() {
    return members.view().supports(FeatureLevel.STANDBY_AND_QUOTAS);
  }

  Optional<Cluster> source() {
    return cluster(config.get());
  }

  private static Optional<Cluster> cluster(StandbyConfig flags) {
    if (!flags.hasSource()) {
      return Optional.empty();
    }
    Credentials credentials =
        flags
            .passwordFile()
            .<Credentials>map(
                file -> new Credentials.User(flags.user(), () -> TextFile.password(file)))
            .orElseGet(Credentials.Nobody::new);
    Tls tls =
        ClientTlsFiles.of(
            flags.caFile().orElse(null),
            flags.certFile().orElse(null),
            flags.keyFile().orElse(null),
            false);
    return Optional.of(Cluster.of(flags.endpoints(), tls, credentials));
  }

  /** Takes changed flags. */
  public synchronized void reload() {
    if (!config.get().equals(settings)) {
      settings = config.get();
      lagWorkers = stop(lagWorkers);
      leaderWorkers = stop(leaderWorkers);
    }
  }

  private synchronized void tick() {
    if (closed) {
      return;
    }
    timer.schedule(
        this::tick, isStandby() ? STANDBY_TICK_MILLIS : IDLE_TICK_MILLIS, TimeUnit.MILLISECONDS);
    StoredStandby state = local.state();
    RaftStatus raft = local.kernel().raft().get();
    lag.memberIsAt(System.nanoTime(), local.revision());
    logState();
    if (!isStandby()) {
      waiting.forEach(writable -> writable.complete(null));
      waiting.clear();
    }
    if (raft.isLeader() && isPending() && isSupported()) {
      propose(StandbyRequest.newBuilder().setStart(StandbyStart.newBuilder().setRevision(1)));
    }
    boolean active = state.getActive() && settings.hasSource();
    if (!active) {
      lagWorkers = stop(lagWorkers);
    } else if (lagWorkers.isEmpty()) {
      lagWorkers = List.of(worker("standby-lag", this::measureLag));
    }
    boolean follows = active && raft.isLeader() && state.getDivergence().isEmpty();
    if (!follows || raft.term() != leaderTerm) {
      leaderWorkers = stop(leaderWorkers);
    }
    if (follows && leaderWorkers.isEmpty()) {
      leaderTerm = raft.term();
      ComparisonSchedule schedule =
          new ComparisonSchedule(settings.compareInterval(), System::nanoTime);
      leaderWorkers =
          List.of(
              worker(
                  "standby-keys",
                  (source, worked) ->
                      new KeyFollower(local, source, new SecureRandom().nextLong() | 1, worked)
                          .run()),
              worker(
                  "standby-state",
                  (source, worked) -> new StateFollower(local, source).run(schedule, worked)));
    }
    String problem =
        settings.hasSource() ? problem(leaderWorkers) : "the leader has no --standby-of";
    if (state.getActive() && raft.isLeader() && !problem.equals(state.getProblem())) {
      propose(StandbyRequest.newBuilder().setNote(StandbyNote.newBuilder().setProblem(problem)));
    }
  }

  private void logState() {
    StandbyStatus.State now = state();
    if (now != logged) {
      logged = now;
      LOG.info(
          "the state of the standby has changed",
          "state",
          label(now),
          "revision",
          local.revision());
    }
  }

  private SourceWorker worker(String name, SourceWorker.Work work) {
    return SourceWorker.start(name, cluster(settings).orElseThrow(), local, work);
  }

  private void measureLag(RemoteCluster source, Runnable worked) throws InterruptedException {
    while (true) {
      long askedAt = System.nanoTime();
      ResponseHeader header = source.header();
      // The revision of another cluster or history says nothing about what this member lacks.
      if (header.getClusterId() == local.state().getSourceCluster()
          && local.state().getDivergence().isEmpty()) {
        lag.sourceWasAt(askedAt, header.getRevision());
      }
      worked.run();
      Thread.sleep(LAG_POLL_TIME);
    }
  }

  /** Proposes without waiting, one entry at a time. A later tick repeats an entry that failed. */
  private void propose(StandbyRequest.Builder request) {
    if (!proposing.compareAndSet(false, true)) {
      return;
    }
    local
        .kernel()
        .proposals()
        .propose(
            LogRequest.newBuilder().setStandby(request),
            new Completion<ResponseHeader>() {
              @Override
              public void done(ResponseHeader header) {
                proposing.set(false);
              }

              @Override
              public void failed(StatusRuntimeException reason) {
                proposing.set(false);
              }
            });
  }

  private static List<SourceWorker> stop(List<SourceWorker> workers) {
    workers.forEach(SourceWorker::close);
    return List.of();
  }

  private static String problem(List<SourceWorker> workers) {
    return workers.stream()
        .map(SourceWorker::problem)
        .filter(problem -> !problem.isEmpty())
        .findFirst()
        .orElse("");
  }

  private StandbyStatus.State state() {
    StoredStandby state = local.state();
    if (!state.getDivergence().isEmpty()) {
      return StandbyStatus.State.DIVERGED;
    }
    if (isSeeding()) {
      return StandbyStatus.State.SEEDING;
    }
    if (state.getActive()) {
      return StandbyStatus.State.FOLLOWING;
    }
    return state.getPromotedRevision() == 0
        ? StandbyStatus.State.NONE
        : StandbyStatus.State.PROMOTED;
  }

  /** Returns what this member knows. Any thread. */
  public StandbyStatus status() {
    StoredStandby state = local.state();
    long revision = local.revision();
    StandbyStatus.Builder status =
        StandbyStatus.newBuilder()
            .setState(state())
            .addAllSource(settings.endpoints())
            .setRevision(revision)
            .setVerifiedRevision(state.getVerifiedRevision())
            .setPromotedRevision(state.getPromotedRevision())
            .setSeeds(state.getSeeds());
    if (isStandby()) {
      long now = System.nanoTime();
      lag.memberIsAt(now, revision);
      long sourceRevision = lag.sourceRevision();
      status
          .setSourceRevision(sourceRevision == 0 ? 0 : Math.max(sourceRevision, revision))
          .setLagRevisions(Math.max(0, sourceRevision - revision))
          .setLagMillis(TimeUnit.NANOSECONDS.toMillis(now - lag.completeAt()));
      String unsupported = isPending() && !isSupported() ? NOT_SUPPORTED : "";
      Stream.of(state.getDivergence(), state.getProblem(), problem(lagWorkers), unsupported)
          .filter(text -> !text.isEmpty())
          .findFirst()
          .ifPresent(status::setProblem);
    } else if (settings.hasSource() && state.getPromotedRevision() == 0) {
      status.setProblem(
          "the cluster already had data, so --standby-of takes effect only after `kvorum standby"
              + " follow`");
    }
    return status.build();
  }

  private static String label(StandbyStatus.State state) {
    return state.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public void collect(MetricsText out) {
    StandbyStatus status = status();
    for (StandbyStatus.State state :
        List.of(
            StandbyStatus.State.SEEDING,
            StandbyStatus.State.FOLLOWING,
            StandbyStatus.State.DIVERGED,
            StandbyStatus.State.PROMOTED)) {
      out.gauge(
          "kvorum_standby_state",
          "Whether the cluster is a standby in this state.",
          MetricsText.labels("state", label(state)),
          status.getState() == state ? 1 : 0);
    }
    out.gauge(
            "kvorum_standby_lag_revisions",
            "Revisions of the source that this member lacks.",
            (double) status.getLagRevisions())
        .gauge(
            "kvorum_standby_lag_seconds",
            "Time since this member last had everything that the source had.",
            status.getLagMillis() / 1000.0)
        .gauge(
            "kvorum_standby_verified_revision",
            "The newest revision at which the standby and its source were equal.",
            (double) status.getVerifiedRevision())
        .counter(
            "kvorum_standby_seeds_total",
            "Snapshots of the source that the cluster has loaded.",
            (double) status.getSeeds());
  }

  @Override
  public synchronized void close() {
    closed = true;
    lagWorkers = stop(lagWorkers);
    leaderWorkers = stop(leaderWorkers);
  }
}
