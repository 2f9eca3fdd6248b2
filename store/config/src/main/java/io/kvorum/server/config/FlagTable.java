package io.kvorum.server.config;

import static io.kvorum.server.config.Flag.Effect.ACTIVE;
import static io.kvorum.server.config.Flag.Effect.NO_EFFECT;
import static io.kvorum.server.config.Flag.Effect.RELOADABLE;
import static io.kvorum.server.config.Flag.Effect.REMOVED;
import static io.kvorum.server.config.Flag.Kind.BOOL;
import static io.kvorum.server.config.Flag.Kind.DURATION;
import static io.kvorum.server.config.Flag.Kind.INT;
import static io.kvorum.server.config.Flag.Kind.STRING;
import static io.kvorum.server.config.Flag.Kind.STRINGS;
import static io.kvorum.server.config.Flag.Kind.UINT;
import static io.kvorum.server.config.Flag.Kind.URLS;
import static io.kvorum.server.config.Flag.Section.AUDIT;
import static io.kvorum.server.config.Flag.Section.AUTH;
import static io.kvorum.server.config.Flag.Section.CLUSTERING;
import static io.kvorum.server.config.Flag.Section.FEATURES;
import static io.kvorum.server.config.Flag.Section.HIDDEN;
import static io.kvorum.server.config.Flag.Section.LOGGING;
import static io.kvorum.server.config.Flag.Section.MEMBER;
import static io.kvorum.server.config.Flag.Section.MONITORING;
import static io.kvorum.server.config.Flag.Section.SECURITY;
import static io.kvorum.server.config.Flag.Section.TRACING;
import static io.kvorum.server.config.Flag.Section.UNSAFE;

import io.kvorum.server.config.Flag.Effect;
import io.kvorum.server.config.Flag.Kind;
import io.kvorum.server.config.Flag.Section;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All flags of etcd 3.7, and those of 3.6 that it no longer has; the only place where they are named with their defaults. */
public final class FlagTable {
  private static final String ROTATION = "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}";

  private final Map<String, Flag> flags = new LinkedHashMap<>();

  private FlagTable() {
    member();
    clustering();
    security();
    operation();
    features();
    deprecated();
  }

  public static FlagTable create() {
    return new FlagTable();
  }

  /** In the order of the help. */
  public Map<String, Flag> all() {
    return Collections.unmodifiableMap(flags);
  }

  public Flag get(String name) {
    return flags.get(name);
  }

  /** Returns the names that may be suggested in place of a mistyped one. */
  List<String> currentNames() {
    return flags.values().stream().filter(flag -> flag.section() != HIDDEN || (flag.works() && flag.replacement() == null)).map(Flag::name).toList();
  }

  List<Flag> section(Section section) {
    List<Flag> found = new ArrayList<>();
    for (Flag flag : flags.values()) {
      if (flag.section() == section) {
        found.add(flag);
      }
    }
    return found;
  }

  private void add(Section section, String name, Kind kind, String defaultValue, Effect effect, String help) {
    flags.put(name, new Flag(name, kind, defaultValue, section, effect, null, help));
  }

  private void member() {
    add(MEMBER, "name", STRING, "default", ACTIVE, "Human-readable name for this member.");
    add(MEMBER, "data-dir", STRING, "", ACTIVE, "Path to the data directory; '${name}.etcd' when empty.");
    add(MEMBER, "wal-dir", STRING, "", ACTIVE, "Path to a dedicated directory for the WAL (Raft log).");
    add(MEMBER, "snapshot-count", UINT, "10000", ACTIVE, "Number of Raft log entries kept for lagging members.");
    add(MEMBER, "heartbeat-interval", UINT, "100", ACTIVE, "Time (in milliseconds) of a heartbeat interval.");
    add(MEMBER, "election-timeout", UINT, "1000", ACTIVE, "Time (in milliseconds) for an election to timeout.");
    add(MEMBER, "initial-election-tick-advance", BOOL, "true", ACTIVE, "Whether to fast-forward initial election ticks on boot for faster election.");
    add(MEMBER, "listen-peer-urls", URLS, "http://localhost:2380", ACTIVE, "List of URLs to listen on for peer traffic.");
    add(MEMBER, "listen-client-urls", URLS, "http://localhost:2379", ACTIVE,
        "List of URLs to listen on for client gRPC traffic, and HTTP as long as --listen-client-http-urls is not given.");
    add(MEMBER, "listen-client-http-urls", URLS, "", ACTIVE,
        "List of URLs to listen on for HTTP only client traffic. Removes HTTP from --listen-client-urls.");
    add(MEMBER, "max-snapshots", UINT, "5", NO_EFFECT, "Maximum number of snapshot files to retain.");
    add(MEMBER, "max-wals", UINT, "5", ACTIVE, "Maximum number of WAL files to retain once a checkpoint covers them (0 is unlimited).");
    add(MEMBER, "memory-mlock", BOOL, "false", NO_EFFECT, "Keep pages of the database in RAM.");
    add(MEMBER, "quota-backend-bytes", INT, "0", RELOADABLE, "Database size above which writes are refused (0 means 2 GiB, negative means no limit).");
    add(MEMBER, "backend-bbolt-freelist-type", STRING, "map", NO_EFFECT, "Freelist type of bbolt.");
    add(MEMBER, "backend-batch-interval", DURATION, "0s", NO_EFFECT, "Maximum time before a commit of bbolt.");
    add(MEMBER, "backend-batch-limit", INT, "0", NO_EFFECT, "Maximum operations before a commit of bbolt.");
    add(MEMBER, "max-txn-ops", UINT, "128", RELOADABLE, "Maximum number of operations permitted in a transaction.");
    add(MEMBER, "max-request-bytes", UINT, "1572864", ACTIVE, "Maximum client request size in bytes the server will accept.");
    add(MEMBER, "max-concurrent-streams", Kind.UINT32, "4294967295", ACTIVE, "Maximum concurrent streams that each client can open at a time.");
    add(MEMBER, "enable-grpc-gateway", BOOL, "true", ACTIVE, "Enable the JSON gateway.");
    add(MEMBER, "grpc-keepalive-min-time", DURATION, "5s", ACTIVE, "Minimum interval that a client should wait before pinging the server.");
    add(MEMBER, "grpc-keepalive-interval", DURATION, "2h0m0s", ACTIVE, "Frequency of server-to-client pings (0 to disable).");
    add(MEMBER, "grpc-keepalive-timeout", DURATION, "20s", ACTIVE, "Time to wait for the response to a ping before the connection is closed (0 to disable).");
    add(MEMBER, "socket-reuse-port", BOOL, "false", ACTIVE, "Set SO_REUSEPORT on listeners.");
    add(MEMBER, "socket-reuse-address", BOOL, "false", ACTIVE, "Set SO_REUSEADDR on listeners.");
    add(MEMBER, "raft-read-timeout", DURATION, "5s", NO_EFFECT, "Read timeout on each connection between members.");
    add(MEMBER, "raft-write-timeout", DURATION, "5s", NO_EFFECT, "Write timeout on each connection between members.");
    add(MEMBER, "snapshot-catchup-entries", UINT, "5000", NO_EFFECT, "Number of entries kept for a slow follower after a snapshot.");
  }

  private void clustering() {
    add(CLUSTERING, "initial-advertise-peer-urls", URLS, "http://localhost:2380", ACTIVE,
        "List of this member's peer URLs to advertise to the rest of the cluster.");
    add(CLUSTERING, "initial-cluster", STRING, "default=http://localhost:2380", ACTIVE, "Initial cluster configuration for bootstrapping.");
    add(CLUSTERING, "initial-cluster-state", Kind.CLUSTER_STATE, "new", ACTIVE, "'new' when bootstrapping a cluster, 'existing' when joining one.");
    add(CLUSTERING, "initial-cluster-wait-for-all", BOOL, "true", ACTIVE, "Create a new cluster only when all its members run without data, so that lost volumes cannot create a second one.");
    add(CLUSTERING, "slow-leader-handover", BOOL, "true", RELOADABLE, "Hand over leadership if this member's disk or network stays much slower than that of a quorum.");
    add(CLUSTERING, "initial-cluster-token", STRING, "etcd-cluster", ACTIVE, "Token of the cluster during bootstrap.");
    add(CLUSTERING, "advertise-client-urls", URLS, "http://localhost:2379", ACTIVE, "List of this member's client URLs to advertise to the public.");
    add(HIDDEN, "discovery", STRING, "", REMOVED, "Flag of etcd's v2 discovery, which is not supported.");
    add(CLUSTERING, "discovery-token", STRING, "", ACTIVE, "V3 discovery: token that identifies the new cluster in the discovery cluster.");
    add(CLUSTERING, "discovery-endpoints", STRINGS, "", ACTIVE, "V3 discovery: endpoints of the discovery cluster, comma-separated.");
    add(CLUSTERING, "discovery-dial-timeout", DURATION, "2s", ACTIVE, "V3 discovery: dial timeout.");
    add(CLUSTERING, "discovery-request-timeout", DURATION, "5s", ACTIVE, "V3 discovery: timeout of requests.");
    add(CLUSTERING, "discovery-keepalive-time", DURATION, "2s", ACTIVE, "V3 discovery: keepalive time.");
    add(CLUSTERING, "discovery-keepalive-timeout", DURATION, "6s", ACTIVE, "V3 discovery: keepalive timeout.");
    add(CLUSTERING, "discovery-insecure-transport", BOOL, "true", ACTIVE, "V3 discovery: disable transport security.");
    add(CLUSTERING, "discovery-insecure-skip-tls-verify", BOOL, "false", ACTIVE, "V3 discovery: skip verification of certificates.");
    add(CLUSTERING, "discovery-cert", STRING, "", ACTIVE, "V3 discovery: certificate file.");
    add(CLUSTERING, "discovery-key", STRING, "", ACTIVE, "V3 discovery: key file.");
    add(CLUSTERING, "discovery-cacert", STRING, "", ACTIVE, "V3 discovery: CA file.");
    add(CLUSTERING, "discovery-user", STRING, "", ACTIVE, "V3 discovery: username[:password].");
    add(CLUSTERING, "discovery-password", STRING, "", ACTIVE, "V3 discovery: password.");
    add(CLUSTERING, "discovery-fallback", Kind.FALLBACK, "exit", NO_EFFECT, "Behavior when v2 discovery fails.");
    add(HIDDEN, "discovery-proxy", STRING, "", REMOVED, "Flag of etcd's v2 discovery, which is not supported.");
    add(CLUSTERING, "discovery-srv", STRING, "", ACTIVE, "DNS domain whose SRV records name the members of the new cluster.");
    add(CLUSTERING, "discovery-srv-name", STRING, "", ACTIVE, "Suffix of the SRV service name, as in _etcd-server-SUFFIX._tcp.");
    add(CLUSTERING, "standby-of", Kind.STRINGS, "", RELOADABLE, "Client URLs of an etcd or Kvorum cluster that this cluster follows as a read-only standby.");
    add(CLUSTERING, "standby-cacert", STRING, "", RELOADABLE, "Standby: CA file that verifies the source's certificates.");
    add(CLUSTERING, "standby-cert", STRING, "", RELOADABLE, "Standby: client certificate file for the source.");
    add(CLUSTERING, "standby-key", STRING, "", RELOADABLE, "Standby: key file of that certificate.");
    add(CLUSTERING, "standby-user", STRING, "", RELOADABLE, "Standby: a user of the source with the root role.");
    add(CLUSTERING, "standby-password-file", STRING, "", RELOADABLE, "Standby: file with that user's password.");
    add(CLUSTERING, "standby-compare-interval", DURATION, StandbyConfig.COMPARE_INTERVAL_DEFAULT, RELOADABLE, "Standby: time between comparisons of the hashes (0 means none).");
    add(CLUSTERING, "strict-reconfig-check", BOOL, "true", ACTIVE, "Reject reconfiguration requests that would cause quorum loss.");
    add(CLUSTERING, "pre-vote", BOOL, "true", NO_EFFECT, "Run an additional election phase; it is always on.");
    add(CLUSTERING, "auto-compaction-retention", STRING, "0", RELOADABLE, "Auto compaction retention length. 0 means disable auto compaction.");
    add(CLUSTERING, "auto-compaction-mode", STRING, "periodic", RELOADABLE, "Meaning of --auto-compaction-retention: 'periodic' (hours or a duration) or 'revision' (a number of revisions).");
    add(CLUSTERING, "max-learners", INT, "1", RELOADABLE, "Maximum number of learners in the cluster.");
    add(CLUSTERING, "v2-deprecation", Kind.PHASES, "write-only", NO_EFFECT, "Phase of v2store deprecation; ignored.");
  }

  private void security() {
    add(SECURITY, "cert-file", STRING, "", ACTIVE, "Path to the client server TLS cert file.");
    add(SECURITY, "key-file", STRING, "", ACTIVE, "Path to the client server TLS key file.");
    add(SECURITY, "client-cert-auth", BOOL, "false", ACTIVE, "Require client certificates (mTLS).");
    add(SECURITY, "client-cert-file", STRING, "", ACTIVE, "Path to an explicit client cert file of the server.");
    add(SECURITY, "client-key-file", STRING, "", ACTIVE, "Path to an explicit client key file of the server.");
    add(SECURITY, "client-crl-file", STRING, "", ACTIVE, "Path to the client certificate revocation list file.");
    add(SECURITY, "client-cert-allowed-hostname", STRINGS, "", ACTIVE, "Allowed SAN hostnames for client cert authentication.");
    add(SECURITY, "trusted-ca-file", STRING, "", ACTIVE, "Path to the client server TLS trusted CA cert file.");
    add(SECURITY, "auto-tls", BOOL, "false", ACTIVE, "Client TLS using generated certificates.");
    add(SECURITY, "peer-cert-file", STRING, "", ACTIVE, "Path to the peer server TLS cert file.");
    add(SECURITY, "peer-key-file", STRING, "", ACTIVE, "Path to the peer server TLS key file.");
    add(SECURITY, "peer-client-cert-auth", BOOL, "false", ACTIVE, "Require client certificates from peers (mTLS).");
    add(SECURITY, "peer-client-cert-file", STRING, "", ACTIVE, "Path to an explicit peer client cert file.");
    add(SECURITY, "peer-client-key-file", STRING, "", ACTIVE, "Path to an explicit peer client key file.");
    add(SECURITY, "peer-trusted-ca-file", STRING, "", ACTIVE, "Path to the peer server TLS trusted CA file.");
    add(SECURITY, "peer-cert-allowed-cn", STRINGS, "", ACTIVE, "Allowed CNs for inter-peer TLS authentication.");
    add(SECURITY, "peer-cert-allowed-hostname", STRINGS, "", ACTIVE, "Allowed SAN hostnames for inter-peer TLS authentication.");
    add(SECURITY, "peer-auto-tls", BOOL, "false", ACTIVE, "Peer TLS using generated certificates.");
    add(SECURITY, "peer-crl-file", STRING, "", ACTIVE, "Path to the peer certificate revocation list file.");
    add(SECURITY, "peer-skip-client-san-verification", BOOL, "false", ACTIVE, "Skip verification of SAN field for peer connections.");
    add(SECURITY, "self-signed-cert-validity", UINT, "1", ACTIVE, "Years for which generated certificates are valid.");
    add(SECURITY, "cipher-suites", STRINGS, "", ACTIVE, "Supported TLS cipher suites (empty means etcd's defaults).");
    add(SECURITY, "cors", Kind.ORIGINS, "*", ACTIVE, "Origins allowed by CORS (empty or * means all).");
    add(SECURITY, "host-whitelist", STRINGS, "*", ACTIVE, "Host names accepted in HTTP requests, if the server is not secure (empty or * means all).");
    add(SECURITY, "tls-min-version", STRING, "TLS1.2", ACTIVE, "Minimum TLS version: TLS1.2, TLS1.3.");
    add(SECURITY, "tls-max-version", STRING, "", ACTIVE, "Maximum TLS version: TLS1.2, TLS1.3 (empty means the newest).");
    add(AUTH, "auth-token", STRING, "simple", ACTIVE, "Type of authentication token and its options ('simple' or 'jwt').");
    add(AUTH, "bcrypt-cost", UINT, "10", ACTIVE, "Cost of the bcrypt algorithm for hashing passwords, 4 to 31.");
    add(AUTH, "auth-token-ttl", UINT, "300", ACTIVE, "TTL (in seconds) of an auth token.");
    add(AUTH, "auth-legacy-access", BOOL, "false", RELOADABLE, "Let everybody make the calls that etcd served without a login before 3.5.28 and 3.6.9, including compaction.");
  }

  private void operation() {
    add(MONITORING, "enable-pprof", BOOL, "false", NO_EFFECT, "Serve profiling data of the Go runtime.");
    add(MONITORING, "metrics", STRING, "basic", ACTIVE, "Level of detail of metrics: basic or extensive.");
    add(MONITORING, "usage-metrics-prefixes", STRINGS, "", RELOADABLE, "Comma-separated key prefixes whose keys and bytes are exported as metrics (at most 1000).");
    add(MONITORING, "listen-metrics-urls", URLS, "", ACTIVE, "List of URLs to listen on for the /metrics and /health endpoints.");
    add(LOGGING, "logger", STRING, "zap", ACTIVE, "Logger of etcd; 'capnslog' is treated as 'zap'.");
    add(LOGGING, "log-outputs", STRINGS, "default", ACTIVE, "Where to log, comma-separated: 'default', 'stderr', 'stdout', 'systemd/journal' or file paths.");
    add(LOGGING, "log-level", STRING, "info", RELOADABLE, "Lowest level that is logged: debug, info, warn, error, panic or fatal.");
    add(LOGGING, "log-format", STRING, "json", ACTIVE, "Format of log lines: json or console.");
    add(LOGGING, "enable-log-rotation", BOOL, "false", ACTIVE, "Rotate the log file; --log-outputs must then be a single path.");
    add(LOGGING, "log-rotation-config-json", STRING, ROTATION, ACTIVE, "Log rotation settings in JSON: size in MB, age in days, number of old files.");
    add(LOGGING, "warning-unary-request-duration", DURATION, "300ms", RELOADABLE, "Duration of a request after which a warning is logged.");
    add(AUDIT, "audit-log-path", STRING, "", ACTIVE, "Where to write the audit log: a file path, 'stdout' or 'stderr' (empty means no audit log).");
    add(AUDIT, "audit-log-maxsize", UINT, "100", ACTIVE, "Size in MiB at which the audit log file is rotated.");
    add(AUDIT, "audit-log-maxbackup", UINT, "10", ACTIVE, "Number of rotated audit log files to keep (0 keeps all).");
    add(AUDIT, "audit-log-maxage", UINT, "0", ACTIVE, "Days for which rotated audit log files are kept (0 means no limit).");
    add(AUDIT, "audit-log-on-failure", STRING, "drop", ACTIVE, "What to do while the audit log cannot be written: 'drop' events, or 'refuse' changes.");
    add(TRACING, "enable-distributed-tracing", BOOL, "false", ACTIVE, "Send traces to an OpenTelemetry collector.");
    add(TRACING, "distributed-tracing-address", STRING, "localhost:4317", ACTIVE, "Address of the collector's OTLP gRPC port.");
    add(TRACING, "distributed-tracing-service-name", STRING, "etcd", ACTIVE, "Service name in traces; use the same for all members.");
    add(TRACING, "distributed-tracing-instance-id", STRING, "", ACTIVE, "Instance ID in traces; the member's name when empty.");
    add(TRACING, "distributed-tracing-sampling-rate", INT, "0", ACTIVE, "Requests per million that are traced when the caller sends no trace context.");
  }

  private void features() {
    add(FEATURES, "feature-gates", Kind.GATES, "", ACTIVE, "Features to turn on or off, comma-separated: Name=true|false.");
    add(FEATURES, "corrupt-check-time", DURATION, "0s", RELOADABLE, "Time between checks that all members hold the same data (0 means no checks).");
    add(FEATURES, "compact-hash-check-time", DURATION, "1m0s", RELOADABLE, "Time between comparisons of the hashes that members compute at compactions.");
    add(FEATURES, "compaction-batch-limit", INT, "1000", NO_EFFECT, "Revisions deleted in each compaction batch.");
    add(FEATURES, "compaction-sleep-interval", DURATION, "10ms", NO_EFFECT, "Sleep between compaction batches.");
    add(FEATURES, "watch-progress-notify-interval", DURATION, "10m0s", ACTIVE, "Time between progress notifications of watches.");
    add(FEATURES, "fair-shares", BOOL, "false", RELOADABLE, "Queue the requests of a busy client, so that it cannot slow down other clients.");
    add(FEATURES, "max-lease-keys", UINT, AdmissionConfig.DEFAULT_LEASE_KEYS, RELOADABLE, "With --fair-shares or a prefix quota: maximum number of keys on one lease.");
    add(FEATURES, "fair-share-percent", UINT, AdmissionConfig.DEFAULT_PERCENT, RELOADABLE, "With --fair-shares: share of time for one client's large requests while others are active.");
    add(FEATURES, "user-rate-limits", STRING, "", RELOADABLE, "Requests per second that users may make on this member, such as alice=100,*=1000.");
    add(FEATURES, "batch-lease-expiries", BOOL, "false", ACTIVE, "Revoke many expired leases in one log entry. Once all members have it, the cluster cannot be rolled back below 0.4.0.");
    add(FEATURES, "feature-level", UINT, "0", ACTIVE, "Feature level to enter once all members support it, which can prevent a rollback (0 means only when a feature needs it).");
    add(FEATURES, "warm-up-time", DURATION, "0s", ACTIVE, "Duration of the JIT warm-up after a start, during which /readyz fails (at most 2m).");
    add(FEATURES, "warning-apply-duration", DURATION, "100ms", RELOADABLE, "Duration of an apply after which a warning is logged.");
    add(FEATURES, "downgrade-check-time", DURATION, "5s", NO_EFFECT, "Time between checks of the downgrade state.");
    add(FEATURES, "bootstrap-defrag-threshold-megabytes", UINT, "0", NO_EFFECT, "Free space in megabytes above which a start defragments the database.");
    add(UNSAFE, "force-new-cluster", BOOL, "false", ACTIVE, "Start a new one-member cluster from the data of this member.");
    add(UNSAFE, "force-new-cluster-token", STRING, "", ACTIVE, "With --force-new-cluster: a token from which the new cluster gets its own ID.");
    add(UNSAFE, "drop-v2-keys", BOOL, "false", ACTIVE, "Convert a data directory of etcd, or promote a standby of it, although etcd has keys of the v2 API, which are left behind.");
    add(UNSAFE, "unsafe-no-fsync", BOOL, "false", NO_EFFECT, "Disable fsync. Kvorum ignores this flag and always calls fsync.");
    add(HIDDEN, "config-file", STRING, "", ACTIVE, "Path to the configuration file; all other flags and environment variables are then ignored.");
    add(HIDDEN, "version", BOOL, "false", ACTIVE, "Print the version and exit.");
    for (String name : List.of(
        "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force", "max-result-buffer", "max-retry-attempts",
        "peer-heartbeat-interval", "peer-election-timeout", "retry-interval", "snapshot", "v", "vv", "test.coverprofile", "test.outputdir")) {
      add(HIDDEN, name, Kind.IGNORED, "", NO_EFFECT, "Flag of an old etcd release; ignored.");
    }
  }

  private void deprecated() {
    for (String name : List.of(
        "compact-hash-check-time", "corrupt-check-time", "compaction-batch-limit", "compaction-sleep-interval", "watch-progress-notify-interval",
        "warning-apply-duration", "warning-unary-request-duration", "bootstrap-defrag-threshold-megabytes", "memory-mlock", "snapshot-catchup-entries",
        "downgrade-check-time", "peer-skip-client-san-verification", "enable-distributed-tracing", "distributed-tracing-address",
        "distributed-tracing-service-name", "distributed-tracing-instance-id", "distributed-tracing-sampling-rate")) {
      Flag now = flags.get(name);
      String old = "experimental-" + name;
      flags.put(old, new Flag(old, now.kind(), now.defaultValue(), HIDDEN, now.effect(), name, "Deprecated name of --" + name + "."));
    }
    Map<String, String> gates = Map.of(
        "experimental-initial-corrupt-check", "InitialCorruptCheck",
        "experimental-compact-hash-check-enabled", "CompactHashCheck",
        "experimental-enable-lease-checkpoint", "LeaseCheckpoint",
        "experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist",
        "experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer",
        "experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag");
    gates.forEach(
        (old, gate) ->
            flags.put(old, new Flag(old, BOOL, String.valueOf(FeatureGates.DEFAULTS.get(gate)), HIDDEN, ACTIVE, gate, "Deprecated form of a feature gate.")));
  }
}
