package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import io.kvorum.server.logging.Rotation;
import io.kvorum.server.tls.TlsSettings;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigParserTest {
  private static Parsed parse(Map<String, String> environment, String... arguments) {
    ConfigParser.FileReader noFiles =
        file -> {
          throw new NoSuchFileException(file.toString());
        };
    return new ConfigParser(FlagTable.create(), noFiles).parse(Arrays.asList(arguments), environment);
  }

  private static Parsed parseYaml(String yaml, String... more) {
    String[] arguments = Arrays.copyOf(more, more.length + 1);
    arguments[more.length] = "--config-file=etcd.yml";
    return new ConfigParser(FlagTable.create(), file -> yaml).parse(Arrays.asList(arguments), Map.of("ETCD_NAME", "ignored"));
  }

  private static ServerConfig serve(String... arguments) {
    return serve(parse(Map.of(), arguments));
  }

  private static ServerConfig serve(Parsed parsed) {
    assertThat(parsed).isInstanceOf(Parsed.Serve.class);
    return ((Parsed.Serve) parsed).config();
  }

  private static String refusal(Parsed parsed) {
    assertThat(parsed).isInstanceOf(Parsed.Refused.class);
    Parsed.Notice notice = ((Parsed.Refused) parsed).refusal();
    return notice.event() + " " + notice.keysAndValues();
  }

  @Test
  void the_audit_log_and_tracing_are_off_until_they_are_asked_for() {
    assertThat(serve().audit()).isEmpty();
    assertThat(serve().tracing()).isEmpty();
    assertThat(serve("--audit-log-path=-", "--audit-log-maxsize=2", "--audit-log-maxage=3", "--audit-log-on-failure=refuse").audit())
        .contains(new AuditSettings("stdout", new Rotation(2 << 20, 3, 10, false, false), true));
    ServerConfig former =
        serve(
            "--experimental-enable-distributed-tracing", "--experimental-distributed-tracing-address=127.0.0.1:1", "--experimental-distributed-tracing-service-name=s",
            "--experimental-distributed-tracing-instance-id=i", "--experimental-distributed-tracing-sampling-rate=5");
    assertThat(former.tracing()).contains(new TracingSettings("127.0.0.1:1", "s", "i", 5, Set.of(TracingSettings.Field.values())));
  }

  private static List<String> events(Parsed parsed) {
    return ((Parsed.Serve) parsed).notices().stream().map(Parsed.Notice::event).toList();
  }

  @Test
  @SmallHeap
  void any_file_is_read_or_refused() throws Exception {
    List<byte[]> samples =
        List.of(
            """
            name: m1
            data-dir: &here m1.data
            listen-client-urls: http://127.0.0.1:2379,https://127.0.0.1:2380
            quota-backend-bytes: 0x10000
            heartbeat-interval: 100
            log-outputs: [stderr, "a b"]
            warning-apply-duration: 1.5s
            client-transport-security: &tls {cert-file: 'a', key-file: b, client-cert-auth: true}
            peer-transport-security: *tls
            """,
            """
            # comment
            "initial-cluster": |
              m1=http://h1:2380
            initial-advertise-peer-urls: >-
              http://h1:2380
            socket-options:
              reuse-port: false
            max-txn-ops: 1_000
            enable-pprof: ~
            auto-compaction-retention: "1h30m"
            """)
            .stream()
            .map(yaml -> yaml.getBytes(StandardCharsets.UTF_8))
            .toList();
    Fuzz.of(800, samples).run(input -> parseYaml(new String(input, StandardCharsets.UTF_8)));
    assertThat(refusal(parseYaml("data-dir: \"a\\0b\""))).contains("invalid path");
    assertThat(refusal(parseYaml("a: [" + "0,".repeat(500_000) + "]"))).contains("etcd.yml has more than the limit of 20000");
  }

  @Test
  @SmallHeap
  void any_command_line_is_read_or_refused() throws Exception {
    String sample =
        "--name a --initial-cluster=a=http://h:1,b=unix://x@y --advertise-client-urls https://u:p@[::1]:2 --discovery-user u:p --feature-gates=A=true"
            + " --auth-token jwt,ttl=1m --auto-compaction-retention 1h30m --quota-backend-bytes 0x10 --user-rate-limits a=1 --log-rotation-config-json={\"maxsize\":1} --enable-log-rotation";
    List<byte[]> samples = List.of(sample.getBytes(StandardCharsets.UTF_8), sample.replaceAll(" --feature-gates=\\S+", "").getBytes(StandardCharsets.UTF_8));
    Fuzz.of(800, samples).run(input -> parse(Map.of(), new String(input, StandardCharsets.UTF_8).split(" ", -1)));
  }

  @Test
  void values_that_hold_themselves_or_more_than_memory_are_refused() {
    assertThat(refusal(parseYaml("name: &a [[*a]]"))).contains("name");
    StringBuilder yaml = new StringBuilder("a0: &a0 [x, x]\n");
    for (int level = 1; level < 25; level++) {
      yaml.append("a%d: &a%d [*a%d, *a%d]\n".formatted(level, level, level - 1, level - 1));
    }
    assertThat(refusal(parseYaml(yaml + "name: *a24"))).contains("name");
  }

  @Test
  void without_anything_it_is_etcds_default() {
    ServerConfig config = serve();
    assertThat(config.name()).isEqualTo("default");
    assertThat(config.dataDir()).hasToString("default.etcd");
    assertThat(config.listen().clientUrls()).containsExactly("http://localhost:2379");
    assertThat(config.listen().peerUrls()).containsExactly("http://localhost:2380");
    assertThat(config.cluster().initial()).containsExactly(Map.entry("default", List.of("http://localhost:2380")));
    assertThat(config.cluster().advertiseClientUrls()).containsExactly("http://localhost:2379");
    assertThat(config.cluster().existing()).isFalse();
    assertThat(config.cluster().token()).isEqualTo("etcd-cluster");
    assertThat(config.limits().maxRequestBytes()).isEqualTo(1_572_864);
    assertThat(config.limits().maxTxnOps()).isEqualTo(128);
    assertThat(config.limits().electionMillis()).isEqualTo(1000);
    assertThat(config.limits().quotaBytes()).isEqualTo(2L << 30);
    assertThat(config.limits().watchProgressMillis()).isEqualTo(600_000);
    assertThat(config.grpc().maxConcurrentStreams()).isEqualTo(4_294_967_295L);
    assertThat(config.grpc().keepAliveMinTime()).isEqualTo(Duration.ofSeconds(5));
    assertThat(config.http().cors()).containsExactly("*");
    assertThat(config.maintenance().autoCompactionRetention()).isZero();
    assertThat(config.options().given()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      nullValues = "-",
      value = {
        "--name=a,-,a",
        "--name,a,a",
        "-name,a,a",
        "-name=a,-,a",
        "--name=,-,''",
        "--name,--name,--name",
      })
  void values_come_behind_a_space_or_an_equals_sign_with_one_dash_or_two(String first, String second, String name) {
    ServerConfig config = second == null ? serve(first) : serve(first, second);
    assertThat(config.name()).isEqualTo(name);
  }

  @ParameterizedTest
  @CsvSource({"--force-new-cluster,true", "--force-new-cluster=T,true", "--force-new-cluster=false,false", "-force-new-cluster=1,true"})
  void a_boolean_may_stand_bare(String argument, boolean expected) {
    assertThat(serve(argument).cluster().forceNew()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nonsense | flag provided but not defined: -nonsense",
        "---name=a | bad flag syntax: ---name=a",
        "--=a | bad flag syntax: --=a",
        "--name | flag needs an argument: -name",
        "--pre-vote=maybe | invalid boolean value \"maybe\" for -pre-vote: parse error",
        "--snapshot-count=-1 | invalid value \"-1\" for flag -snapshot-count: parse error",
        "--max-concurrent-streams=4294967296 | invalid value \"4294967296\" for flag -max-concurrent-streams: strconv.ParseUint: parsing \"4294967296\": value out of range",
        "--watch-progress-notify-interval=5 | invalid value \"5\" for flag -watch-progress-notify-interval: parse error",
        "--initial-cluster-state=old | invalid value \"old\" for flag -initial-cluster-state: invalid value",
        "--feature-gates=No=true | invalid value \"No=true\" for flag -feature-gates: unrecognized feature gate: No",
        "--listen-peer-urls=localhost:1 | URL scheme must be http, https, unix, or unixs: localhost:1",
        "--listen-peer-urls=http://localhost | URL address does not have the form \"host:port\": http://localhost",
        "--listen-peer-urls=http://localhost:1/x | URL must not contain a path: http://localhost:1/x",
        "--listen-peer-urls=ftp://localhost:1 | URL scheme must be http, https, unix, or unixs: ftp://localhost:1",
      })
  void what_cannot_be_understood_shows_the_usage_and_exits_with_2(String argument, String message) {
    Parsed parsed = parse(Map.of(), argument.split(" "));
    assertThat(parsed).isInstanceOfSatisfying(
        Parsed.Print.class,
        print -> {
          assertThat(print.exitCode()).isEqualTo(2);
          assertThat(print.err()).contains(message + "\n").contains("Usage:\n");
          assertThat(print.out()).isEmpty();
        });
  }

  @Test
  void help_prints_every_documented_flag_and_exits_with_0() {
    for (String help : List.of("-h", "--help", "-help")) {
      assertThat(parse(Map.of(), help)).isInstanceOfSatisfying(
          Parsed.Print.class,
          print -> {
            assertThat(print.exitCode()).isZero();
            assertThat(print.out()).contains("Member:\n  --name 'default'\n").contains("--initial-cluster-token 'etcd-cluster'").doesNotContain("experimental");
          });
    }
  }

  @Test
  void version_prints_four_lines_of_etcd_then_ours() {
    assertThat(parse(Map.of(), "--version")).isInstanceOfSatisfying(
        Parsed.Print.class,
        print -> {
          assertThat(print.exitCode()).isZero();
          assertThat(print.out().lines().map(line -> line.split(": ")[0])).containsExactly("etcd Version", "Git SHA", "Go Version", "Go OS/Arch", "Kvorum Version");
          assertThat(print.out()).startsWith("etcd Version: 3.7.4\n");
        });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--listen-client-urls=http://127.0.0.1:1 | --advertise-client-urls is required when --listen-client-urls is set explicitly",
        "positional | \"positional\" is not a valid flag",
        "--listen-peer-urls=http://example.com:1 | expected IP in URL for binding (http://example.com:1)",
        "--listen-peer-urls=http://:2380 | expected IP in URL for binding (http://:2380)",
        "--initial-advertise-peer-urls=http://:2380 | must be \"host:port\"",
        "--heartbeat-interval=0 | --heartbeat-interval must be >0 (set to 0ms)",
        "--election-timeout=0 | --election-timeout must be >0 (set to 0ms)",
        "--heartbeat-interval=300 | --election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[300ms]",
        "--election-timeout=60000 | --election-timeout[60000ms] is too long, and should be set less than 50000ms",
        "--feature-level=2147483648 | --feature-level is too large; this version supports levels up to 5",
        "--warm-up-time=121s | --warm-up-time must be between 0s and 2m0s (set to 2m1s)",
        "--warm-up-time=-1s | --warm-up-time must be between 0s and 2m0s (set to -1s)",
        "--audit-log-on-failure=block | --audit-log-on-failure must be drop or refuse (set to \"block\")",
        "--audit-log-maxsize=0 | --audit-log-maxsize must be at least 1",
        "--audit-log-path=a.log --log-outputs=a.log | give the audit log a file of its own",
        "--auto-compaction-mode=often | unknown auto-compaction-mode \"often\"",
        "--auto-compaction-retention=x | error parsing CompactionRetention",
        "--compact-hash-check-time=0s | --compact-hash-check-time must be >0 (set to 0s)",
        "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2 | min version (TLS1.3) is greater than max version (TLS1.2)",
        "--experimental-corrupt-check-time=1s --corrupt-check-time=1s | cannot set --experimental-corrupt-check-time and --corrupt-check-time at the same time",
        "--experimental-initial-corrupt-check --feature-gates=InitialCorruptCheck=true | cannot specify both flags: --experimental-initial-corrupt-check=true",
        "--feature-gates=LeaseCheckpointPersist=true | enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
        "--initial-cluster=a=http://h:1,b=http://h:1 | has duplicate url",
        "--initial-cluster=a=nonsense | error setting up initial cluster: URL scheme must be",
        "--log-level=loud | unrecognized level: \"loud\"",
        "--log-format=xml | unknown log format: xml",
        "--cert-file=c.pem | KeyFile and CertFile must both be present[key: , cert: c.pem]",
        "--peer-key-file=k.pem | KeyFile and CertFile must both be present[key: k.pem, cert: ]",
        "--cert-file=c --key-file=k --client-cert-file=x | ClientKeyFile and ClientCertFile must both be present or both absent",
        "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1 | TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:1 with HTTPS scheme",
        "--listen-metrics-urls=https://127.0.0.1:1 | must be provided for client url",
        "--listen-peer-urls=https://127.0.0.1:1 | cannot listen on TLS for 127.0.0.1:1: KeyFile and CertFile are not presented",
        "--listen-peer-urls=https://127.0.0.1:1 --peer-auto-tls --self-signed-cert-validity=0 | selfSignedCertValidity is invalid,it should be greater than 0",
        "--peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b | AllowedCNs and AllowedHostnames are mutually exclusive",
        "--tls-min-version=TLS1.1 | unexpected TLS version \"TLS1.1\" (must be one of: TLS1.2, TLS1.3)",
        "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2 | min version (TLS1.3) is greater than max version (TLS1.2)",
        "--tls-min-version=TLS1.3 --cipher-suites=TLS_X | cipher suites cannot be configured when only TLS1.3 is enabled",
        "--advertise-client-urls=http://:1 | must be in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"",
        "--listen-metrics-urls=unix:///a --listen-peer-urls=unix:/a | the Unix socket /a is named by two",
        "--auth-token=jws | auth: invalid auth options",
        "--discovery=http://x | --discovery is not supported",
      })
  void what_must_not_start_is_refused_with_etcds_words(String arguments, String message) {
    assertThat(refusal(parse(Map.of(), arguments.split(" ")))).contains(message);
  }

  @Test
  void the_path_of_a_socket_has_a_bound() {
    String path = "/" + "a".repeat(106);
    assertThat(serve("--listen-metrics-urls=unix://" + path).listen().metricsUrls()).containsExactly("unix://" + path);
    assertThat(refusal(parse(Map.of(), "--listen-metrics-urls=unix://" + path + "a"))).contains("can have at most 107 bytes, but this one has 108");
  }

  @Test
  void the_environment_sets_what_no_flag_sets() {
    Parsed parsed = parse(Map.of("ETCD_NAME", "e", "ETCD_DATA_DIR", "", "ETCD_ELECTION_TIMEOUT", "2000", "ETCD_FORCE_NEW_CLUSTER", "true"), "--snapshot-count=7");
    ServerConfig config = serve(parsed);
    assertThat(config.name()).isEqualTo("e");
    assertThat(config.dataDir()).hasToString("e.etcd");
    assertThat(config.limits().electionMillis()).isEqualTo(2000);
    assertThat(config.cluster().forceNew()).isTrue();
    assertThat(config.maintenance().keepEntries()).isEqualTo(7);
    assertThat(events(parsed)).contains("recognized and used environment variable");
  }

  @Test
  void a_variable_that_a_flag_shadows_is_fatal() {
    assertThat(refusal(parse(Map.of("ETCD_NAME", "e"), "--name=f")))
        .contains("conflicting environment variable is shadowed by corresponding command-line flag")
        .contains("ETCD_NAME");
  }

  @Test
  void unknown_variables_only_warn_and_the_version_is_dropped() {
    Parsed parsed = parse(Map.of("ETCD_ROOT_PASSWORD", "x", "ETCD_VERSION", "3", "OTHER", "y"));
    assertThat(events(parsed)).contains("unrecognized environment variable", "cannot set special environment variable");
    assertThat(((Parsed.Serve) parsed).notices()).noneMatch(notice -> notice.keysAndValues().toString().contains("OTHER"));
  }

  @Test
  void a_variable_with_a_bad_value_is_refused() {
    assertThat(refusal(parse(Map.of("ETCD_SNAPSHOT_COUNT", "many")))).contains("invalid value \"many\" for ETCD_SNAPSHOT_COUNT: parse error");
  }

  @Test
  void the_initial_cluster_follows_the_name_and_the_advertised_peer_urls() {
    assertThat(serve("--name=a", "--initial-advertise-peer-urls=http://h:2,http://h:1").cluster().initial())
        .containsExactly(Map.entry("a", List.of("http://h:1", "http://h:2")));
    assertThat(serve("--name=a", "--initial-cluster=b=http://h:2,a=http://h:3,a=http://h:1").cluster().initial())
        .isEqualTo(new TreeMap<>(Map.of("a", List.of("http://h:1", "http://h:3"), "b", List.of("http://h:2"))));
  }

  @Test
  void deprecated_names_count_and_are_warned_about() {
    Parsed parsed = parse(Map.of(), "--experimental-watch-progress-notify-interval=5s", "--experimental-initial-corrupt-check", "--vv");
    assertThat(serve(parsed).limits().watchProgressMillis()).isEqualTo(5000);
    assertThat(serve(parsed).featureGates()).containsEntry("InitialCorruptCheck", true);
    assertThat(events(parsed)).anyMatch(event -> event.startsWith("--experimental-watch-progress-notify-interval is deprecated"));
  }

  @ParameterizedTest
  @CsvSource({
    "periodic,2,7200000000000",
    "periodic,5m,300000000000",
    "revision,1000,1000",
    "periodic,0,0",
  })
  void retention_of_auto_compaction(String mode, String retention, long expected) {
    ServerConfig config = serve("--auto-compaction-mode=" + mode, "--auto-compaction-retention=" + retention);
    assertThat(config.maintenance().autoCompactionRetention()).isEqualTo(expected);
    assertThat(config.maintenance().autoCompactionRevisions()).isEqualTo(mode.equals("revision"));
  }

  @ParameterizedTest
  @CsvSource({"0,2147483648", "-1,-1", "53248,53248"})
  void quota(String given, long expected) {
    assertThat(serve("--quota-backend-bytes=" + given).limits().quotaBytes()).isEqualTo(expected);
  }

  @Test
  void a_listener_on_all_addresses_advertises_this_machine() {
    ServerConfig config = serve("--listen-peer-urls=http://0.0.0.0:9", "--name=a");
    assertThat(config.cluster().advertisePeerUrls()).hasSize(1).allMatch(url -> url.endsWith(":9") && !url.contains("0.0.0.0"));
    assertThat(config.cluster().initial().get("a")).isEqualTo(config.cluster().advertisePeerUrls());
  }

  @Test
  void a_configuration_file_replaces_flags_and_environment() {
    ServerConfig config =
        serve(
            parseYaml(
                """
                name: m1
                data-dir: /d
                listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
                advertise-client-urls: http://127.0.0.1:1
                heartbeat-interval: 50
                watch-progress-notify-interval: 5000000000
                log-outputs: [stdout]
                feature-gates: CompactHashCheck=true
                experimental-snapshot-catch-up-entries: 9
                client-transport-security:
                  cert-file: ""
                  client-cert-auth: false
                unknown-key: 1
                """,
                "--name=ignored"));
    assertThat(config.name()).isEqualTo("m1");
    assertThat(config.listen().clientUrls()).containsExactly("http://127.0.0.1:1", "http://127.0.0.1:2");
    assertThat(config.limits().heartbeatMillis()).isEqualTo(50);
    assertThat(config.limits().watchProgressMillis()).isEqualTo(5000);
    assertThat(config.log().outputs()).containsExactly("stdout");
    assertThat(config.featureGates()).containsEntry("CompactHashCheck", true);
  }

  @Test
  void a_configuration_file_needs_no_advertised_urls() {
    ServerConfig config = serve(parseYaml("listen-client-urls: http://127.0.0.1:1\nv2-deprecation: any\n"));
    assertThat(config.cluster().advertiseClientUrls()).containsExactly("http://localhost:2379");
  }

  @Test
  void tls_in_a_configuration_file() {
    TlsSettings peer =
        serve(parseYaml("peer-transport-security:\n  cert-file: a\n  key-file: b\n  trusted-ca-file: c\n  client-cert-auth: true\n  allowed-cn: [x, y]\n")).security().peer();
    assertThat(peer.certFile()).isEqualTo("a");
    assertThat(peer.keyFile()).isEqualTo("b");
    assertThat(peer.trustedCaFile()).isEqualTo("c");
    assertThat(peer.clientCertAuth()).isTrue();
    assertThat(peer.allowedNames()).containsExactly("x", "y");
    TlsSettings client = serve(parseYaml("client-transport-security:\n  auto-tls: true\n")).security().client();
    assertThat(client.auto()).isTrue();
    assertThat(client.skipSanVerification()).isTrue();
  }

  @Test
  void certificates_beside_plain_urls_are_warned_about() {
    assertThat(events(parse(Map.of(), "--cert-file=c", "--key-file=k", "--client-cert-auth")))
        .contains(
            "scheme is http or unix while key and cert files are present; ignoring key and cert files",
            "scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL");
    assertThat(events(parse(Map.of(), "--cert-file=c", "--key-file=k", "--auto-tls"))).contains("ignoring client auto TLS since certs given");
  }

  @Test
  void a_missing_or_broken_configuration_file_is_refused() {
    assertThat(refusal(parse(Map.of("ETCD_CONFIG_FILE", "no.yml")))).contains("open no.yml: no such file or directory");
    assertThat(refusal(parseYaml("a: [1"))).contains("error converting YAML to JSON");
    assertThat(refusal(parseYaml("- a"))).contains("not a mapping");
    assertThat(refusal(parseYaml("snapshot-count: many"))).contains("invalid value \"many\" for snapshot-count");
  }

  @Test
  void tabs_separate_values_and_are_named_with_their_line_where_they_indent() {
    assertThat(serve(parseYaml("name:\tm1\nsnapshot-count: \t 7\t# entries\n")).name()).isEqualTo("m1");
    assertThat(refusal(parseYaml("name: m1\nclient-transport-security:\n\tcert-file: c\n"))).contains("yaml: line 3: found a tab character that violates indentation");
    assertThat(refusal(parseYaml("name: m1\nlog-outputs: [a\ndata-dir: d\n"))).contains("yaml: line 3: ");
  }

  @Test
  void a_file_that_cannot_be_read_is_refused_with_the_reason() {
    ConfigParser.FileReader refusing =
        file -> {
          throw new FileSystemException(file.toString(), null, "why");
        };
    assertThat(refusal(new ConfigParser(FlagTable.create(), refusing).parse(List.of("--config-file=etcd.yml"), Map.of()))).contains("open etcd.yml: why]");
  }

  @Test
  void gates_of_etcd_3_7_are_taken() {
    assertThat(serve("--feature-gates=FastLeaseKeepAlive=false,PriorityRequest=true").featureGates()).containsEntry("FastLeaseKeepAlive", false).containsEntry("PriorityRequest", true);
  }

  @Test
  void every_default_fits_its_own_flag_and_every_flag_has_its_variable() {
    Map<String, String> seen = new LinkedHashMap<>();
    for (Flag flag : FlagTable.create().all().values()) {
      if (flag.kind() != Flag.Kind.IGNORED) {
        new FlagValues(FlagTable.create()).set(flag, flag.defaultValue());
      }
      assertThat(seen.put(flag.environment(), flag.name())).as(flag.name()).isNull();
      assertThat(flag.environment()).matches("ETCD_[A-Z0-9_.]+");
    }
    assertThat(seen).hasSizeGreaterThan(140);
  }
}
