package io.kvorum.server.config;

import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Limits;
import io.kvorum.server.logging.LogSettings;
import io.kvorum.server.tls.TlsSettings;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * All that a server is told by its user, checked.
 *
 * @param name this member's name
 * @param dataDir where everything is kept
 * @param walDir where the log is kept, null for inside of dataDir
 * @param listen the ports
 * @param cluster who the members are and how the cluster begins
 * @param limits bounds of requests
 * @param grpc bounds of connections
 * @param http rules of the HTTP endpoints
 * @param security TLS
 * @param maintenance periodic work
 * @param auth tokens and passwords
 * @param featureGates etcd's features by name
 * @param log how to log
 * @param audit empty when the audit log is off
 * @param tracing empty when tracing is off
 * @param options what was given
 */
public record ServerConfig(
    String name,
    Path dataDir,
    Path walDir,
    Listen listen,
    Cluster cluster,
    Limits limits,
    Grpc grpc,
    Http http,
    Security security,
    Maintenance maintenance,
    Auth auth,
    Map<String, Boolean> featureGates,
    LogSettings log,
    Optional<AuditSettings> audit,
    Optional<TracingSettings> tracing,
    Options options) {
  public StandbyConfig standby() {
    return StandbyConfig.of(options.given());
  }

  /** Whether a new cluster needs all of its members, and not only a majority. */
  public boolean waitsForAllFounders() {
    return !cluster.existing() && !"false".equals(options.given().get("initial-cluster-wait-for-all"));
  }

  /** Whether this member hands over leadership when it is slow. */
  public boolean handsOver() {
    return !"false".equals(options.given().get("slow-leader-handover"));
  }

  /** Whether this member admits the calls that older releases of etcd served to everybody. */
  public boolean admitsLegacyCalls() {
    return "true".equals(options.given().get("auth-legacy-access"));
  }

  /** Returns the feature levels that --feature-level and --batch-lease-expiries ask for. */
  public List<Integer> requestedFeatureLevels() {
    int level = (int) GoSyntax.integer(options.given().getOrDefault("feature-level", "0"), BigInteger.ZERO, BigInteger.valueOf(Integer.MAX_VALUE));
    boolean batches = "true".equals(options.given().get("batch-lease-expiries"));
    return batches ? List.of(level, FeatureLevel.BATCHED_EXPIRIES) : List.of(level);
  }

  /** The prefixes that have usage metrics even without a quota. */
  public List<String> usageMetricsPrefixes() {
    return Stream.of(options.given().getOrDefault("usage-metrics-prefixes", "").split(",")).filter(prefix -> !prefix.isEmpty()).distinct().toList();
  }

  /** Fair shares and rate limits; parsed at each call. */
  public AdmissionConfig admission() {
    return AdmissionConfig.of(options);
  }

  /** Zero for none. */
  public Duration warmUpTime() {
    return GoSyntax.duration(options.given().getOrDefault("warm-up-time", "0s"));
  }

  /**
   * URLs to listen on.
   *
   * @param clientHttpUrls when not empty, HTTP is served here and clientUrls serve gRPC alone
   */
  public record Listen(
      List<String> peerUrls, List<String> clientUrls, List<String> clientHttpUrls, List<String> metricsUrls, boolean reusePort, boolean reuseAddress) {}

  /**
   * @param initial peer URLs of each member by name, as the cluster begins
   * @param existing join a running cluster instead of making a new one
   * @param forceNew drop all other members
   * @param discovery how the founders of a new cluster learn of each other; unless it is by {@code initial}, that has this member alone
   * @param forceNewToken with {@code forceNew}: gives the cluster a new id, so that none of the dropped members is ever taken for one of it; empty keeps the id
   * @param forceNewOnce whether {@code forceNew} comes from the configuration file or a variable, where it is easily left behind
   * @param dropV2Keys convert or promote although etcd has keys of the v2 API
   */
  public record Cluster(
      List<String> advertisePeerUrls,
      List<String> advertiseClientUrls,
      SortedMap<String, List<String>> initial,
      boolean existing,
      String token,
      boolean strictReconfigCheck,
      int maxLearners,
      boolean forceNew,
      String forceNewToken,
      boolean forceNewOnce,
      boolean dropV2Keys,
      boolean electionTickAdvance,
      Discovery discovery) {}

  /**
   * @param maxConcurrentStreams for one connection
   * @param keepAliveMinTime clients that ping more often are sent away
   * @param keepAliveInterval pings of the server, zero for none
   * @param keepAliveTimeout how long it waits for their answer
   */
  public record Grpc(long maxConcurrentStreams, Duration keepAliveMinTime, Duration keepAliveInterval, Duration keepAliveTimeout) {}

  /**
   * @param cors allowed origins, {@code *} for all
   * @param hostWhitelist allowed host names, {@code *} for all
   * @param gateway whether the JSON gateway is wanted
   * @param extensiveMetrics histograms of calls as well
   */
  public record Http(List<String> cors, List<String> hostWhitelist, boolean gateway, boolean extensiveMetrics) {}

  /**
   * TLS of both sides; used for URLs with https alone.
   *
   * @param client of the ports for clients and for metrics
   * @param peer of the peer port, and of connections to other members
   */
  public record Security(TlsSettings client, TlsSettings peer) {}

  /**
   * @param keepEntries log entries kept for members that lag
   * @param maxLogFiles log files kept behind a checkpoint, 0 for no bound
   * @param autoCompactionRevisions whether the retention counts revisions, else it is a time
   * @param autoCompactionRetention 0 for none; revisions, or nanoseconds
   * @param configuredQuotaBytes as given: 0 is the default quota, negative none
   */
  public record Maintenance(
      long keepEntries,
      int maxLogFiles,
      boolean autoCompactionRevisions,
      long autoCompactionRetention,
      long configuredQuotaBytes,
      Duration corruptCheckTime,
      Duration compactHashCheckTime,
      Duration warningApplyDuration,
      Duration warningUnaryRequestDuration) {}

  /**
   * @param token --auth-token
   * @param tokenTtlSeconds of simple tokens
   * @param bcryptCost 4 to 31
   * @param clientCertificates whether clients show certificates that are verified; then the name in one is a user
   */
  public record Auth(String token, long tokenTtlSeconds, int bcryptCost, boolean clientCertificates) {}
}
