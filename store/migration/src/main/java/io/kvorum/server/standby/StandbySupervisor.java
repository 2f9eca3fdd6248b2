package io.kvorum.server.standby;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.Cluster;
import io.kvorum.client.Credentials;
import io.kvorum.client.EtcdError;
import io.kvorum.client.PasswordFile;
import io.kvorum.client.Tls;
import io.kvorum.files.CheckedFiles;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.Attributes;
import io.kvorum.protocol.internal.ClusterMemberAttrSetRequest;
import io.kvorum.protocol.internal.FeatureLevelSetRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StandbyStart;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.cluster.ClusterView;
import io.kvorum.server.config.StandbyConfig;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.lease.LeaseSource;
import io.kvorum.server.logging.Log;
import io.kvorum.server.tls.ClientTlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Starts and stops a member's work for a standby, as the replicated state, the leadership and the
 * flags change. Every member measures its lag. Only the leader follows the source.
 */
public final class StandbySupervisor implements AutoCloseable {
  private static final Log LOG = Log.of(StandbySupervisor.class);
  private static final long STANDBY_TICK_MILLIS = 50;
  private static final long IDLE_TICK_MILLIS = 1_000;
  private static final Duration LAG_POLL_TIME = Duration.ofSeconds(1);
  private static final Duration FIRST_CONTACT_POLL_TIME = Duration.ofMillis(100);
  private static final Duration STALL_TIME = Duration.ofSeconds(30);
  static final String NOT_SUPPORTED =
      "every member must have started once with a version that has feature level "
          + FeatureLevel.STANDBY_AND_QUOTAS;

  private final LocalCluster local;
  private final Supplier<StandbyConfig> config;
  private final LagMeter lag;
  private final SourceLogin login;
  private final int levelAtStart;
  private final AtomicBoolean proposing = new AtomicBoolean();
  private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private volatile StandbyConfig settings;
  private volatile List<SourceWorker> lagWorkers = List.of();
  private List<SourceWorker> leaderWorkers = List.of();
  private long leaderTerm;

  /**
   * The lag workers' connections to the endpoints that respond. Each member has them, so a new
   * leader can forward keep-alives at once.
   */
  private final CopyOnWriteArrayList<RemoteCluster> connections = new CopyOnWriteArrayList<>();

  /** A new cluster becomes a standby only then, so that a wrong --standby-of leaves no trace. */
  private volatile boolean sourceResponded;

  private volatile Optional<Boolean> sourceHasAuth = Optional.empty();
  private volatile boolean sourceAskedForLogin;

  /** When the leader last had no problem. */
  private volatile long healthyAt = System.nanoTime();

  private StandbyStatus.State logged = StandbyStatus.State.NONE;
  private boolean closed;

  public StandbySupervisor(LocalCluster local, Supplier<StandbyConfig> config) {
    this.local = local;
    this.lag = local.lag();
    this.login = new SourceLogin(local.clusterId());
    this.config = config;
    this.settings = config.get();
    this.levelAtStart = announcedLevel();
  }

  public void start(Duties duties) {
    try (Stream<Path> leftovers =
        CheckedFiles.isDirectory(local.snapshots())
            ? Files.list(local.snapshots())
            : Stream.empty()) {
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
    duties.repeat(
        "standby",
        duties.timer(),
        0,
        IDLE_TICK_MILLIS,
        () -> {
          tick();
          return isStandby() ? STANDBY_TICK_MILLIS : IDLE_TICK_MILLIS;
        });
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

  StandbyConfig settings() {
    return settings;
  }

  SourceLogin login() {
    return login;
  }

  /** What the source has said during the first seed. Empty until it has accepted this member. */
  Optional<Boolean> sourceHasAuth() {
    return sourceHasAuth;
  }

  boolean sourceAskedForLogin() {
    return sourceAskedForLogin;
  }

  LocalCluster local() {
    return local;
  }

  /** Returns what forwards keep-alives to the source. It takes a thread for each renewal. */
  public LeaseSource leaseSource(Executor threads) {
    return new MergedRenewals(
        new KeepAliveForwarder(local, () -> List.copyOf(connections), threads));
  }

  boolean isSupported() {
    return local.supports(FeatureLevel.STANDBY_AND_QUOTAS);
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
            .<Credentials>map(file -> new Credentials.User(flags.user(), new PasswordFile(file)))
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
      sourceResponded = false;
      sourceHasAuth = Optional.empty();
      sourceAskedForLogin = false;
      lagWorkers = stop(lagWorkers);
      leaderWorkers = stop(leaderWorkers);
    }
  }

  private synchronized void tick() {
    if (closed) {
      return;
    }
    StoredStandby state = local.state();
    RaftStatus raft = local.kernel().raft().get();
    lag.memberIsAt(System.nanoTime(), local.revision());
    logState();
    if (isSeeding()) {
      login.load(settings);
    }
    if (state.getProblem().isEmpty()) {
      healthyAt = System.nanoTime();
    }
    if (!isStandby()) {
      lag.reset(System.nanoTime());
      waiting.forEach(writable -> writable.complete(null));
      waiting.clear();
    }
    if (raft.isLeader() && isPending() && isSupported() && sourceResponded) {
      propose(StandbyRequest.newBuilder().setStart(StandbyStart.newBuilder().setRevision(1)));
    }
    raiseFeatureLevel(raft.isLeader() && state.getActive());
    boolean active = state.getActive() && settings.hasSource();
    if (!isStandby() || !settings.hasSource()) {
      lagWorkers = stop(lagWorkers);
    } else if (lagWorkers.isEmpty()) {
      lagWorkers = startLagWorkers();
    }
    boolean follows = active && raft.isLeader() && state.getDivergence().isEmpty();
    if (!follows || raft.term() != leaderTerm) {
      leaderWorkers = stop(leaderWorkers);
    }
    if (follows && leaderWorkers.isEmpty()) {
      leaderTerm = raft.term();
      leaderWorkers = startFollowing();
    }
    String problem =
        settings.hasSource() ? problem(leaderWorkers) : "the leader has no --standby-of";
    if (state.getActive() && raft.isLeader() && !problem.equals(state.getProblem())) {
      propose(StandbyRequest.newBuilder().setNote(StandbyNote.newBuilder().setProblem(problem)));
    }
  }

  /** Returns the feature level that this member announces. */
  public int announcedLevel() {
    return FeatureLevel.announced(
        settings.hasSource() || !local.state().equals(StoredStandby.getDefaultInstance()));
  }

  /**
   * A member that gets --standby-of without a restart announces itself again. The leader raises the
   * level early, so that a disaster does not find a new member unannounced.
   */
  private void raiseFeatureLevel(boolean leadsStandby) {
    ClusterView view = local.members().view();
    var self = view.member(local.kernel().memberId());
    if (self != null
        && self.featureLevel() == FeatureLevel.STANDBY_AND_QUOTAS
        && announcedLevel() > self.featureLevel()
        && announcedLevel() > levelAtStart) {
      propose(
          LogRequest.newBuilder()
              .setClusterMemberAttrSet(
                  ClusterMemberAttrSetRequest.newBuilder()
                      .setMemberId(self.id())
                      .setMemberAttributes(
                          Attributes.newBuilder()
                              .setName(self.name())
                              .addAllClientUrls(self.clientUrls()))
                      .setFeatureLevel(announcedLevel())));
    } else if (leadsStandby
        && view.featureLevel() < FeatureLevel.STAGED_SEEDS
        && view.supports(FeatureLevel.STAGED_SEEDS)) {
      propose(
          LogRequest.newBuilder()
              .setFeatureLevelSet(
                  FeatureLevelSetRequest.newBuilder().setLevel(FeatureLevel.STAGED_SEEDS)));
    }
  }

  private List<SourceWorker> startFollowing() {
    ComparisonSchedule schedule =
        new ComparisonSchedule(settings.compareInterval(), System::nanoTime);
    AtomicReference<Optional<SourceSession>> following = new AtomicReference<>(Optional.empty());
    SourceWorker.Work keys =
        (source, worked) -> {
          try (SourceSession session = SourceSession.open(source)) {
            new KeyFollower(local, session, new SecureRandom().nextLong() | 1, worked)
                .run(following, schedule);
          }
        };
    return List.of(
        worker("standby-keys", cluster(settings).orElseThrow(), keys),
        stateWorker(
            "standby-state",
            following::get,
            (follower, current, worked) -> follower.followData(current, schedule, worked)),
        stateWorker("standby-users", following::get, StateFollower::followUsers));
  }

  private SourceWorker stateWorker(
      String name, Supplier<Optional<SourceSession>> following, StateFollower.Task task) {
    return SourceWorker.start(
        name,
        cluster(settings).orElseThrow(),
        local,
        endpoint -> "cannot copy the source's leases, users or compactions",
        (_, worked) -> StateFollower.run(local, following, task, worked));
  }

  private void logState() {
    StandbyStatus.State now = state();
    if (now != logged) {
      logged = now;
      LOG.info(
          "the state of the standby has changed",
          "state",
          StandbyMetrics.label(now),
          "revision",
          local.revision());
    }
  }

  private SourceWorker worker(String name, Cluster source, SourceWorker.Work work) {
    return SourceWorker.start(name, source, local, endpoint -> "source " + endpoint, work);
  }

  /** Starts one for each endpoint, so that a checked connection is ready when another one hangs. */
  private List<SourceWorker> startLagWorkers() {
    Cluster source = cluster(settings).orElseThrow();
    return source.members().stream()
        .map(endpoint -> new Cluster(List.of(endpoint), source.tls(), source.credentials()))
        .map(member -> worker("standby-lag", member, this::measureLag))
        .toList();
  }

  private void measureLag(RemoteCluster source, Runnable worked) throws InterruptedException {
    try {
      while (true) {
        // A source that is itself a standby has only what its primary had that much earlier.
        long askedAt =
            System.nanoTime()
                - source.lagBehindAnother(local.clusterId()).orElse(Duration.ZERO).toNanos();
        long revision = local.revision();
        ResponseHeader header = source.header();
        lag.sourceReported(header.getRevision());
        if (isSeeding() && !sourceHasAuth.orElse(false)) {
          sourceHasAuth = Optional.of(source.authStatus().getEnabled());
        }
        sourceResponded = true;
        // The revision of another cluster or history says nothing about what this member lacks.
        StoredStandby state = local.state();
        boolean followed =
            header.getClusterId() == state.getSourceCluster()
                && header.getRevision() >= revision
                && state.getDivergence().isEmpty();
        if (followed) {
          connections.addIfAbsent(source);
        } else {
          connections.remove(source);
        }
        // The meter needs its samples in order, so only the oldest connection gives them.
        if (connections.indexOf(source) == 0) {
          lag.sourceWasAt(askedAt, header.getRevision());
        }
        worked.run();
        Thread.sleep(state.getSourceCluster() == 0 ? FIRST_CONTACT_POLL_TIME : LAG_POLL_TIME);
      }
    } catch (StatusRuntimeException refused) {
      if (EtcdError.USER_NAME_IS_EMPTY.is(refused.getStatus())) {
        sourceAskedForLogin = true;
      }
      throw refused;
    } finally {
      connections.remove(source);
    }
  }

  private void propose(StandbyRequest.Builder request) {
    propose(local.entry(request));
  }

  /** Proposes without waiting, one entry at a time. A later tick repeats an entry that failed. */
  private void propose(LogRequest.Builder request) {
    if (!proposing.compareAndSet(false, true)) {
      return;
    }
    local
        .kernel()
        .proposals()
        .propose(request, Completion.of(_ -> proposing.set(false), _ -> proposing.set(false)));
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

  /** One endpoint that responds is enough. */
  private String lagProblem() {
    return connections.isEmpty() ? problem(lagWorkers) : "";
  }

  private StandbyStatus.State state() {
    StoredStandby state = local.state();
    if (!state.getDivergence().isEmpty()) {
      return StandbyStatus.State.DIVERGED;
    }
    if (isSeeding() || state.hasSeedPosition()) {
      return StandbyStatus.State.SEEDING;
    }
    if (state.getActive()) {
      return StandbyStatus.State.FOLLOWING;
    }
    return state.getPromotedRevision() == 0
        ? StandbyStatus.State.NONE
        : StandbyStatus.State.PROMOTED;
  }

  private Duration lagTime(long now, StoredStandby state, long caughtUpUnixMillis) {
    // While the leader has a problem, the users or leases may be behind although the keys are not.
    long nanos =
        Math.max(now - lag.completeAt(), state.getProblem().isEmpty() ? 0 : now - healthyAt);
    // A restart must not hide for how long the source has been unreachable.
    boolean unreachable = caughtUpUnixMillis > 0 && !lagProblem().isEmpty();
    long millis = unreachable ? System.currentTimeMillis() - caughtUpUnixMillis : 0;
    return Duration.ofNanos(Math.max(nanos, TimeUnit.MILLISECONDS.toNanos(millis)));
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
            .setForced(state.getForced())
            .setSkippedRevisions(state.getSkippedRevisions())
            .setSourceClusterId(state.getSourceCluster())
            .setCaughtUpUnixMillis(
                (isStandby() ? local.contact() : state.getContact()).getCaughtUpUnixMillis())
            .setSeeds(state.getSeeds());
    if (isStandby()) {
      long now = System.nanoTime();
      lag.memberIsAt(now, revision);
      long sourceRevision = lag.sourceRevision();
      Duration behindBy = lagTime(now, state, status.getCaughtUpUnixMillis());
      status
          .setSourceRevision(sourceRevision == 0 ? 0 : Math.max(sourceRevision, revision))
          .setLagRevisions(Math.max(0, sourceRevision - revision))
          .setLagMillis(behindBy.toMillis())
          .setHasData(!isSeeding())
          .setStalled(!isSeeding() && behindBy.compareTo(STALL_TIME) > 0);
      String behind =
          state.hasSeedPosition()
              ? "the standby is still loading a snapshot of the source"
              : "the standby has not caught up yet; if the lag keeps growing, check the network,"
                  + " the standby's quorum and disks, and whether the source is itself a stalled"
                  + " standby";
      String unsupported = isPending() && !isSupported() ? NOT_SUPPORTED : "";
      Stream.of(
              state.getDivergence(),
              state.getProblem(),
              lagProblem(),
              unsupported,
              status.getStalled() ? behind : "")
          .filter(text -> !text.isEmpty())
          .findFirst()
          .ifPresent(status::setProblem);
    } else if (settings.hasSource() && state.getPromotedRevision() == 0) {
      status.setProblem(
          "the cluster already had data, so --standby-of takes effect only after the action"
              + " follow of `kvorum standby`");
    }
    return status.build();
  }

  @Override
  public synchronized void close() {
    closed = true;
    lagWorkers = stop(lagWorkers);
    leaderWorkers = stop(leaderWorkers);
  }
}
