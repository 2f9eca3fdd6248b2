package io.kvorum.server.config;

import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Limits;
import io.kvorum.server.config.Flag.Effect;
import io.kvorum.server.config.Parsed.Notice;
import io.kvorum.server.logging.LogSettings;
import io.kvorum.server.logging.Rotation;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.logging.Level;

/** The checks between flags, in etcd's order and words, and the making of the configuration. */
final class Checks {
  private static final String DEFAULT_NAME = "default";
  private static final String ANY_ADDRESS = "0.0.0.0";
  private static final long MAX_ELECTION_MILLIS = 50_000;
  private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
  private static final long RECOMMENDED_REQUEST_BYTES = 10L << 20;
  private static final int DEFAULT_BCRYPT_COST = 10;
  private static final int MIN_BCRYPT_COST = 4;
  private static final int MAX_BCRYPT_COST = 31;
  private static final int SAMPLES_MAX = 1_000_000;

  /** Well below the time after which the operator gives a member that is not ready a new pod. */
  private static final int USAGE_PREFIXES_MAX = 1_000;
  private static final Duration WARM_UP_MAX = Duration.ofMinutes(2);

  /** Of Linux, without the zero behind it. */
  private static final int SOCKET_PATH_BYTES_MAX = 107;

  /** As etcd 3.7 says it. */
  private static final Map<String, String> DEPRECATED =
      Map.of(
          "max-snapshots", "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
          "v2-deprecation", "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input.");

  private final FlagTable table;
  private final FlagValues values;
  private final List<Notice> notices;

  Checks(FlagTable table, FlagValues values, List<Notice> notices) {
    this.table = table;
    this.values = values;
    this.notices = notices;
  }

  /** How to log; needed before anything else can be refused in the right form. */
  static LogSettings log(FlagValues values) throws ConfigException {
    if (!Set.of("zap", "capnslog").contains(values.text("logger"))) {
      throw new ConfigException("unknown logger option " + GoSyntax.quote(values.text("logger")));
    }
    String format = values.text("log-format").isEmpty() ? "json" : values.text("log-format");
    if (!format.equals("json") && !format.equals("console")) {
      throw new ConfigException("unknown log format: " + format + ", supported values json, console");
    }
    String levelName = values.text("log-level").isEmpty() ? "info" : values.text("log-level").toLowerCase(Locale.ROOT);
    Level level = LogSettings.level(levelName);
    if (level == null) {
      throw new ConfigException("unrecognized level: " + GoSyntax.quote(values.text("log-level")));
    }
    List<String> outputs = values.strings("log-outputs");
    if (outputs.contains("default") && outputs.size() > 1) {
      throw new ConfigException("multi logoutput for \"default\" is not supported yet");
    }
    Rotation rotation = values.bool("enable-log-rotation") ? LogRotation.parse(outputs, values.text("log-rotation-config-json")) : null;
    return new LogSettings(level, format.equals("json"), outputs.isEmpty() ? List.of("stderr") : outputs, rotation);
  }

  ServerConfig config(LogSettings log) throws ConfigException {
    twins();
    removed();
    ServerConfig.Listen listen = listen();
    List<String> advertisePeer = advertise("initial-advertise-peer-urls", "listen-peer-urls", listen.peerUrls());
    boolean missingAdvertise = !values.isOfFile() && values.isGiven("listen-client-urls") && !values.isGiven("advertise-client-urls");
    List<String> advertiseClient = missingAdvertise ? List.of() : advertise("advertise-client-urls", "listen-client-urls", listen.clientUrls());
    advertisable("initial-advertise-peer-urls", advertisePeer);
    advertisable("advertise-client-urls", advertiseClient);
    Discovery discovery = new DiscoveryChecks(values).discovery();
    timing();
    StandbyConfig.check(values);
    admission();
    featureLevel();
    if (missingAdvertise || advertiseClient.isEmpty()) {
      throw new ConfigException("--advertise-client-urls is required when --listen-client-urls is set explicitly");
    }
    ServerConfig.Maintenance maintenance = maintenance();
    choices();
    TlsChecks tls = new TlsChecks(values, notices);
    tls.versions();
    ServerConfig.Security security = new ServerConfig.Security(tls.client(listen), tls.peer(listen));
    String name = values.text("name");
    if (name.equals(DEFAULT_NAME)) {
      notices.add(
          Notice.warn(
              "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same"
                  + " default name",
              "name", name));
    }
    deprecations();
    return new ServerConfig(
        name, dataDir(name), values.text("wal-dir").isEmpty() ? null : Path.of(values.text("wal-dir")), listen,
        cluster(name, advertisePeer, advertiseClient, discovery), limits(),
        new ServerConfig.Grpc(
            values.numberOrDefault("max-concurrent-streams"), values.duration("grpc-keepalive-min-time"),
            values.duration("grpc-keepalive-interval"), values.duration("grpc-keepalive-timeout")),
        http(), security, maintenance, auth(), Map.copyOf(values.gates()), log, AuditSettings.of(values), TracingSettings.of(values), Options.of(table, values));
  }

  /** A deprecated name and its replacement must not both be given on the command line. */
  private void twins() throws ConfigException {
    for (Flag flag : table.all().values()) {
      if (flag.replacement() == null || !values.isGiven(flag.name())) {
        continue;
      }
      String now = flag.replacement();
      boolean both = flag.isGate() ? FeatureGates.parse(values.text("feature-gates")).containsKey(now) : values.isGiven(now);
      if (both && !values.onCommandLine().contains(flag.name())) {
        // etcd 3.7 ignores the old name in a file or a variable, so templates for several versions can have both.
        values.remove(flag.name());
        notices.add(Notice.warn("ignoring " + flag.name() + ", because its replacement " + now + " is set too"));
        continue;
      }
      if (!flag.isGate() && values.isGiven(now)) {
        throw new ConfigException("cannot set --" + flag.name() + " and --" + now + " at the same time, please use --" + now + " only");
      }
      if (flag.isGate() && values.text("feature-gates").contains(now)) {
        boolean on = FeatureGates.parse(values.text("feature-gates")).getOrDefault(now, FeatureGates.DEFAULTS.get(now));
        String gate = "--feature-gates=" + now + "=" + on;
        throw new ConfigException(
            "cannot specify both flags: --" + flag.name() + "=" + values.bool(flag.name()) + " and " + gate + " at the same time, please just use " + gate);
      }
    }
  }

  /** What cannot be done must never look as if it were done. */
  private void removed() throws ConfigException {
    for (String name : values.names()) {
      Flag flag = table.get(name);
      if (flag.effect() == Effect.REMOVED && !values.text(name).equals(flag.defaultValue())) {
        throw new ConfigException("--" + name + " is not supported: it belongs to etcd's v2 discovery, which etcd 3.7 has removed; use --discovery-token and --discovery-endpoints");
      }
    }
  }

  private ServerConfig.Listen listen() throws ConfigException {
    List<String> clientHttp = bindable("listen-client-http-urls");
    for (String url : values.urls("listen-client-urls")) {
      if (clientHttp.contains(url)) {
        throw new ConfigException("cannot bind both --listen-client-urls and --listen-client-http-urls on the same url " + url);
      }
    }
    ServerConfig.Listen listen =
        new ServerConfig.Listen(
            bindable("listen-peer-urls"), bindable("listen-client-urls"), clientHttp, bindable("listen-metrics-urls"),
            values.bool("socket-reuse-port"), values.bool("socket-reuse-address"));
    ownSockets(listen);
    return listen;
  }

  /** Whoever listens on a Unix socket takes its name from the one before. */
  private static void ownSockets(ServerConfig.Listen listen) throws ConfigException {
    Set<String> taken = new HashSet<>();
    for (List<String> urls : List.of(listen.peerUrls(), listen.clientUrls(), listen.clientHttpUrls(), listen.metricsUrls())) {
      for (String path : urls.stream().filter(Urls::isUnix).map(Urls::socketPath).distinct().toList()) {
        if (!taken.add(path)) {
          throw new ConfigException("the Unix socket " + path + " is named by two of the --listen-...-urls flags, and each needs a socket of its own");
        }
      }
    }
  }

  private List<String> bindable(String flag) throws ConfigException {
    List<String> urls = values.urls(flag);
    for (String url : urls) {
      if (Urls.isUnix(url)) {
        int bytes = Urls.socketPath(url).getBytes(StandardCharsets.UTF_8).length;
        if (bytes > SOCKET_PATH_BYTES_MAX) {
          throw new ConfigException("--" + flag + " " + url + ": the path of a Unix socket can have at most " + SOCKET_PATH_BYTES_MAX + " bytes, but this one has " + bytes);
        }
        continue;
      }
      if (!Urls.host(url).equals("localhost") && !Urls.isIp(Urls.host(url))) {
        throw new ConfigException("expected IP in URL for binding (" + url + ")");
      }
      if (Urls.port(url) < 0) {
        throw new ConfigException("address " + url + ": invalid port");
      }
    }
    return urls;
  }

  /** The advertised URLs; the default follows a listener on all addresses, with this machine's name. */
  private List<String> advertise(String flag, String listenFlag, List<String> listen) {
    List<String> urls = values.urls(flag);
    boolean isDefault = !values.isGiven(flag) && urls.size() == 1;
    String first = listen.getFirst();
    if (isDefault && values.isGiven(listenFlag) && Urls.host(first).equals(ANY_ADDRESS)) {
      return List.of("http://" + hostAddress() + ":" + Urls.port(first));
    }
    return urls;
  }

  private static String hostAddress() {
    try {
      return java.net.InetAddress.getLocalHost().getHostAddress();
    } catch (java.net.UnknownHostException e) {
      return "localhost";
    }
  }

  private static void advertisable(String flag, List<String> urls) throws ConfigException {
    for (String url : urls) {
      if (!Urls.isUnix(url) && Urls.host(url).isEmpty()) {
        String list = GoSyntax.quote(String.join(",", urls));
        String forms = flag.startsWith("initial") ? "\"host:port\"" : "in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"";
        throw new ConfigException("--" + flag + " " + list + " must be " + forms + " (unexpected empty host (" + url + "))");
      }
    }
  }

  private void admission() throws ConfigException {
    try {
      AdmissionConfig.of(Options.of(table, values));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(e.getMessage());
    }
  }

  private void featureLevel() throws ConfigException {
    if (values.number("feature-level") > Integer.MAX_VALUE) {
      throw new ConfigException("--feature-level is too large; this version supports levels up to " + FeatureLevel.SUPPORTED);
    }
  }

  private void timing() throws ConfigException {
    Duration warmUp = values.duration("warm-up-time");
    if (warmUp.isNegative() || warmUp.compareTo(WARM_UP_MAX) > 0) {
      throw new ConfigException("--warm-up-time must be between 0s and " + GoSyntax.text(WARM_UP_MAX) + " (set to " + GoSyntax.text(warmUp) + ")");
    }
    long heartbeat = values.number("heartbeat-interval");
    long election = values.number("election-timeout");
    if (heartbeat == 0) {
      throw new ConfigException("--heartbeat-interval must be >0 (set to 0ms)");
    }
    if (election == 0) {
      throw new ConfigException("--election-timeout must be >0 (set to 0ms)");
    }
    if (heartbeat > election / 5) {
      throw new ConfigException("--election-timeout[" + election + "ms] should be at least as 5 times as --heartbeat-interval[" + heartbeat + "ms]");
    }
    if (election > MAX_ELECTION_MILLIS) {
      throw new ConfigException("--election-timeout[" + election + "ms] is too long, and should be set less than " + MAX_ELECTION_MILLIS + "ms");
    }
  }

  private ServerConfig.Maintenance maintenance() throws ConfigException {
    String mode = values.text("auto-compaction-mode");
    // etcd 3.4 and 3.5 need no mode while compaction is off.
    if (mode.isEmpty() && retention(mode) != 0) {
      throw new ConfigException("undefined auto-compaction-mode");
    }
    if (!mode.isEmpty() && !mode.equals("periodic") && !mode.equals("revision")) {
      throw new ConfigException("unknown auto-compaction-mode " + GoSyntax.quote(mode));
    }
    if (values.duration("compact-hash-check-time").compareTo(Duration.ZERO) <= 0) {
      throw new ConfigException("--compact-hash-check-time must be >0 (set to " + GoSyntax.text(values.duration("compact-hash-check-time")) + ")");
    }
    Map<String, Boolean> gates = values.gates();
    if (gates.get("LeaseCheckpointPersist") && !gates.get("LeaseCheckpoint")) {
      throw new ConfigException("enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
    }
    return new ServerConfig.Maintenance(
        values.numberOrDefault("snapshot-count"), values.intNumber("max-wals"), mode.equals("revision"), retention(mode), values.number("quota-backend-bytes"),
        values.duration("corrupt-check-time"), values.duration("compact-hash-check-time"),
        values.duration("warning-apply-duration"), values.durationOrDefault("warning-unary-request-duration"));
  }

  /** A bare number is revisions, or hours; else a duration, in nanoseconds. */
  private long retention(String mode) throws ConfigException {
    String text = values.text("auto-compaction-retention");
    try {
      long number = text.isEmpty() ? 0 : Long.parseLong(text);
      return mode.equals("revision") ? number : Duration.ofHours(number).toNanos();
    } catch (NumberFormatException notANumber) {
      try {
        long nanos = GoSyntax.duration(text).toNanos();
        // As in etcd, a duration in revision mode counts as its number of nanoseconds.
        return nanos;
      } catch (IllegalArgumentException e) {
        throw new ConfigException("error parsing CompactionRetention: time: invalid duration " + GoSyntax.quote(text));
      }
    } catch (ArithmeticException e) {
      throw new ConfigException("error parsing CompactionRetention: value out of range");
    }
  }

  private void choices() throws ConfigException {
    long samples = values.bool("enable-distributed-tracing") ? values.number("distributed-tracing-sampling-rate") : 0;
    if (samples < 0 || samples > SAMPLES_MAX) {
      throw new ConfigException("distributed tracing configurition is not valid: (tracing sampling rate must be " + (samples < 0 ? "positive" : "less than " + SAMPLES_MAX) + ")");
    }
    if (values.strings("usage-metrics-prefixes").size() > USAGE_PREFIXES_MAX) {
      throw new ConfigException("--usage-metrics-prefixes may list at most " + USAGE_PREFIXES_MAX + " prefixes");
    }
    String metrics = values.text("metrics");
    if (!metrics.equals("basic") && !metrics.equals("extensive")) {
      notices.add(Notice.warn("unknown value of --metrics, using basic", "metrics", metrics));
    }
    String token = values.text("auth-token");
    if (!token.isEmpty() && !token.matches("(?s)(simple|jwt)(,.*)?")) {
      // The value is omitted, because the flag's name invites a token or a password.
      throw new ConfigException("auth: invalid auth options: --auth-token must be simple or jwt,sign-method=METHOD,priv-key=FILE,...");
    }
    long cost = values.number("bcrypt-cost");
    if (isNoBcryptCost(cost)) {
      notices.add(Notice.warn("use default bcrypt cost instead of the invalid given cost", "min-cost", MIN_BCRYPT_COST, "max-cost", MAX_BCRYPT_COST, "given-cost", cost));
    }
    if (values.number("max-request-bytes") > RECOMMENDED_REQUEST_BYTES) {
      notices.add(
          Notice.warn(
              "exceeded recommended request limit", "max-request-bytes", values.number("max-request-bytes"),
              "recommended-request-bytes", RECOMMENDED_REQUEST_BYTES));
    }
  }

  private static boolean isNoBcryptCost(long cost) {
    return cost < MIN_BCRYPT_COST || cost > MAX_BCRYPT_COST;
  }

  private ServerConfig.Auth auth() {
    long cost = values.number("bcrypt-cost");
    return new ServerConfig.Auth(
        values.text("auth-token"), values.numberOrDefault("auth-token-ttl"), isNoBcryptCost(cost) ? DEFAULT_BCRYPT_COST : (int) cost, values.bool("client-cert-auth"));
  }

  private void deprecations() {
    if (values.text("logger").equals("capnslog")) {
      notices.add(Notice.warn("--logger=capnslog is ignored, and the log has zap's format. Use '--log-format=console' for plain text."));
    }
    for (String name : values.names()) {
      Flag flag = table.get(name);
      if (flag.replacement() != null) {
        String now = flag.isGate() ? "--feature-gates=" + flag.replacement() + "=true" : "--" + flag.replacement();
        notices.add(Notice.warn("--" + name + " is deprecated, and etcd 3.7 no longer has it. Use '" + now + "' instead."));
      } else if (DEPRECATED.containsKey(name)) {
        notices.add(Notice.warn(DEPRECATED.get(name)));
      }
      if (flag.effect() == Effect.NO_EFFECT) {
        notices.add(IgnoredOptions.withoutEffect(name));
      }
    }
    if (!values.text("force-new-cluster-token").isEmpty() && !values.bool("force-new-cluster")) {
      notices.add(Notice.warn("ignoring force-new-cluster-token, because force-new-cluster is not set"));
    }
  }

  private Path dataDir(String name) {
    String dir = values.text("data-dir");
    if (!dir.isEmpty()) {
      return Path.of(dir);
    }
    notices.add(Notice.warn("'data-dir' was empty; using default", "data-dir", name + ".etcd"));
    return Path.of(name + ".etcd");
  }

  private ServerConfig.Cluster cluster(String name, List<String> advertisePeer, List<String> advertiseClient, Discovery discovery) throws ConfigException {
    String text = values.text("initial-cluster");
    String defaultText = table.get("initial-cluster").defaultValue();
    if (text.equals(defaultText) && !name.equals(DEFAULT_NAME) || !(discovery instanceof Discovery.Listed)) {
      StringBuilder own = new StringBuilder();
      advertisePeer.forEach(url -> own.append(own.isEmpty() ? "" : ",").append(name).append('=').append(url));
      text = own.toString();
    }
    SortedMap<String, List<String>> initial;
    try {
      initial = Urls.cluster(text);
    } catch (IllegalArgumentException e) {
      String hint = name.contains(",") || name.contains("=") ? " (--name " + GoSyntax.quote(name) + " must not contain ',' or '=')" : Urls.clusterHint(text);
      throw new ConfigException("error setting up initial cluster: " + e.getMessage() + hint);
    }
    // The list was read without the spaces around its names, but a block scalar leaves a newline in the member's own name.
    if (!name.equals(name.strip()) && initial.containsKey(name.strip())) {
      initial.put(name, initial.remove(name.strip()));
    }
    Set<String> seen = new HashSet<>();
    for (List<String> urls : initial.values()) {
      for (String url : urls) {
        if (!seen.add(url)) {
          throw new ConfigException("initial cluster " + text + " has duplicate url");
        }
      }
    }
    int learners = Math.max(1, values.intNumber("max-learners"));
    return new ServerConfig.Cluster(
        advertisePeer, advertiseClient, initial, values.text("initial-cluster-state").equals("existing"),
        discovery instanceof Discovery.Registry registry ? registry.token() : values.text("initial-cluster-token"),
        values.bool("strict-reconfig-check"), learners, values.bool("force-new-cluster"), values.text("force-new-cluster-token"),
        !values.onCommandLine().contains("force-new-cluster"), values.bool("drop-v2-keys"), values.bool("initial-election-tick-advance"), discovery);
  }

  private Limits limits() {
    long quota = values.number("quota-backend-bytes");
    return new Limits(
        values.intNumber("max-request-bytes"), values.intNumber("max-txn-ops"), values.intNumber("heartbeat-interval"),
        values.intNumber("election-timeout"), quota == 0 ? DEFAULT_QUOTA_BYTES : quota, values.durationOrDefault("watch-progress-notify-interval").toMillis());
  }

  private ServerConfig.Http http() {
    String cors = values.text("cors");
    List<String> origins = cors.isEmpty() || cors.equals("*") ? List.of("*") : Urls.parse(cors);
    List<String> hosts = new ArrayList<>(values.strings("host-whitelist"));
    return new ServerConfig.Http(
        origins, hosts.isEmpty() ? List.of("*") : hosts, values.bool("enable-grpc-gateway"), values.text("metrics").equals("extensive"));
  }
}
