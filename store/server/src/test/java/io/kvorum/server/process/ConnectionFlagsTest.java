package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.Headers;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine.Model.CommandSpec;

@Tag("integration")
class ConnectionFlagsTest {
  /** Every other command must connect. ConsoleFlagsTest covers the console. */
  private static final Set<String> WITHOUT_CLUSTER =
      Set.of(
          "up",
          "console",
          "help",
          "version",
          "completion",
          "backup list",
          "backup delete",
          "backup prune",
          "verify",
          "restore",
          "import",
          "export",
          "inspect",
          "dump-log");

  @TempDir Path temp;

  /** Records the token of each call. */
  private static final class Recorder extends ServerStreamTracer.Factory implements AutoCloseable {
    private final BlockingQueue<String> tokens = new LinkedBlockingQueue<>();
    private final Server server;

    Recorder() throws IOException {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .addStreamTracerFactory(this)
              .addService(
                  new KVGrpc.KVImplBase() {
                    @Override
                    public void range(
                        RangeRequest request, StreamObserver<RangeResponse> response) {
                      response.onNext(
                          RangeResponse.newBuilder()
                              .setHeader(
                                  ResponseHeader.newBuilder()
                                      .setRevision(1)
                                      .setClusterId(server.getPort()))
                              .build());
                      response.onCompleted();
                    }
                  })
              .build()
              .start();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
      if (!method.startsWith("grpc.health")) {
        tokens.add(Objects.requireNonNullElse(headers.get(Headers.TOKEN), "none"));
      }
      return new ServerStreamTracer() {};
    }

    String endpoint() {
      return "127.0.0.1:" + server.getPort();
    }

    Map<String, String> variables() {
      return Map.of("ETCDCTL_ENDPOINTS", endpoint(), "ETCDCTL_AUTH_JWT_TOKEN", "shell");
    }

    String firstToken() throws InterruptedException {
      return tokens.poll(30, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
      server.shutdownNow();
    }
  }

  static Stream<String> commands() {
    return CommandList.all().stream()
        .map(CommandList.Entry::name)
        .flatMap(name ->
            Stream.concat(
                Stream.of(name),
                CommandDispatcher.SUBCOMMANDS.getOrDefault(name, List.of()).stream()
                    .map(word -> name + " " + word)))
        .filter(name -> !WITHOUT_CLUSTER.contains(name));
  }

  /** The agent would take over this JVM's signals, so AgentOptionsTest covers its variables. */
  static Stream<String> commandsThatEnd() {
    return commands().filter(name -> !name.equals("agent"));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void eachCommandHasAllFlags(String command) {
    PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
    CommandContext shell =
        new CommandContext(
            InputStream.nullInputStream(), nowhere, nowhere, Map.of(), _ -> List.of());
    CommandSpec spec =
        new CommandDispatcher("kvorum", shell).parser(command).orElseThrow().getCommandSpec();
    for (String prefix :
        command.equals("mirror") ? List.of("--source-", "--destination-") : List.of("--")) {
      for (ConnectionFlag flag : ConnectionFlag.values()) {
        assertThat(spec.optionsMap())
            .containsKey(flag.option().replace("--", prefix).replaceFirst("\\b-endpoints", ""));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("commandsThatEnd")
  void eachCommandReadsTheVariablesButAMirrorsDestinationGetsNoCredentials(String command)
      throws Exception {
    try (Recorder cluster = new Recorder();
        Recorder destination = new Recorder()) {
      List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
      arguments.addAll(
          switch (command) {
            case "put" -> List.of("k", "v");
            case "get", "del", "watch", "quota delete" -> List.of("k");
            case "undo" -> List.of("k", "--rev=1");
            case "quota set" -> List.of("k", "--max-keys=1");
            case "history" -> List.of("k");
            case "services drain", "services restore" -> List.of("web", "a");
            case "services weight" -> List.of("web", "a", "2");
            case "backup" -> List.of("--destination=" + temp);
            case "backup run" -> List.of("--destination=" + temp, "--keep-last=1");
            case "mirror" -> List.of("--destination=" + destination.endpoint());
            default -> List.<String>of();
          });
      try (CommandRun run = CommandRun.of(cluster.variables(), arguments.toArray(String[]::new))) {
        assertThat(cluster.firstToken()).as(run::err).isEqualTo("shell");
        if (command.equals("mirror")) {
          assertThat(destination.firstToken()).as(run::err).isEqualTo("none");
        } else if (command.startsWith("backup")) {
          awaitEnd(run);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "true,--type=full,shell",
    "true,--token=own,own",
    "false,--type=full,none",
    "false,--insecure-skip-tls-verify,none"
  })
  void aBackupWithEndpointsUsesOnlyVariablesOfTheSameCluster(
      boolean same, String flag, String token) throws Exception {
    try (Recorder cluster = new Recorder();
        Recorder other = new Recorder();
        CommandRun run =
            CommandRun.of(
                (same ? cluster : other).variables(),
                "--endpoints=" + cluster.endpoint(),
                "backup",
                "--destination=" + temp,
                flag)) {
      assertThat(cluster.firstToken()).as(run::err).isEqualTo(token);
      assertThat(run.err().contains("ignoring ETCDCTL_AUTH_JWT_TOKEN")).isEqualTo(!same);
      awaitEnd(run);
    }
  }

  @Test
  void aBackupWithOnlyEndpointsUsesVariablesThatNameNoCluster() throws Exception {
    try (Recorder cluster = new Recorder();
        CommandRun run =
            CommandRun.of(
                Map.of("ETCDCTL_AUTH_JWT_TOKEN", "shell"),
                "backup",
                "--endpoints=" + cluster.endpoint(),
                "--destination=" + temp)) {
      assertThat(cluster.firstToken()).as(run::err).isEqualTo("shell");
      awaitEnd(run);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "backup --endpoints=URL --destination=DIR, --cacert",
    "mirror --source=URL --destination=URL --source-insecure-skip-tls-verify, --destination-cacert",
    "mirror --exact --source=URL --destination=URL, --source-cacert"
  })
  void anUnknownCaIsReportedWithTheFlagThatHelps(String command, String flag) throws Exception {
    String url = LoneMember.freeUrl().replace("http", "https");
    String peer = LoneMember.freeUrl();
    var config = MemberFlags.config("m", temp.resolve("m"), url, peer, "m=" + peer, "--auto-tls");
    String[] arguments =
        command.replace("URL", url).replace("DIR", temp.resolve("backups").toString()).split(" ");
    try (var _ = io.kvorum.server.runtime.Server.start(config);
        CommandRun run = CommandRun.of(Map.of(), arguments)) {
      run.await(run::err, flag);
      assertThat(run.err())
          .contains("signed by unknown authority")
          .doesNotContain("io exception", "Pipeline");
    }
  }

  @ParameterizedTest
  @CsvSource({"backup", "verify", "restore", "mirror", "agent", "import"})
  void aWrongArgumentIsReportedWithoutTheHelp(String command) throws Exception {
    assertThat(CommandRun.of(Map.of(), command, "--zzz").error(2).lines())
        .hasSize(2)
        .endsWith("See kvorum " + command + " --help.");
  }

  /** A backup writes to its directory until it reports its result. */
  private static void awaitEnd(CommandRun backup) throws InterruptedException {
    backup.await(backup::err, "does not support backups");
  }
}
