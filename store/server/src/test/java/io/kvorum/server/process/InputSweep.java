package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.kvorum.client.TextFile;
import io.kvorum.server.agent.AgentCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.logging.LogSettings;
import io.kvorum.server.logging.Logging;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.tls.TestCertificate;
import io.kvorum.server.tracing.Tracing;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Runs many commands in one child JVM with a small heap, so that a test sees all that they print or
 * log at level debug. They talk to a member that requires a login, and to an HTTP server that
 * refuses each request and repeats it in the response. Both are on the loopback interface.
 */
@SuppressWarnings("SystemOut")
final class InputSweep implements AutoCloseable {
  /** The name of the command that runs a member. */
  static final String MEMBER = "member";

  private static final String CASE = "\n=== case ";
  private static final Log LOG = Log.of(InputSweep.class);

  final String endpoint = LoneMember.freeUrl();
  final String storage;

  private final Path folder;
  private final HttpServer http;
  private final Server member;
  private final String clientUrl = LoneMember.freeUrl();
  private final String peerUrl = LoneMember.freeUrl();
  private final Map<String, List<String>> knownFlags = flags();
  private int count;

  InputSweep(Path folder) throws Exception {
    this.folder = folder;
    Logging.install(new LogSettings(Level.FINE, true, List.of("stderr")));
    http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    http.createContext(
        "/",
        exchange -> {
          String request =
              exchange.getRequestURI()
                  + " "
                  + new HashMap<>(exchange.getRequestHeaders())
                  + new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          byte[] body =
              ("<Error><Code>Denied</Code><Message><![CDATA[" + request + "]]></Message></Error>")
                  .getBytes(UTF_8);
          boolean head = exchange.getRequestMethod().equals("HEAD");
          exchange.sendResponseHeaders(403, head ? -1 : body.length);
          exchange.getResponseBody().write(head ? new byte[0] : body);
          exchange.close();
        });
    http.start();
    storage = "http://127.0.0.1:" + http.getAddress().getPort();
    new TestCertificate.Recipe("CN=test")
        .names("127.0.0.1")
        .selfSigned()
        .write(folder.resolve("cert"), folder.resolve("key"));
    String peer = LoneMember.freeUrl();
    member =
        Server.start(
            MemberFlags.config(
                "m0", folder.resolve("m0"), endpoint, peer, "m0=" + peer, "--bcrypt-cost=4"),
            Optional.of("right"));
    member.serving().toCompletableFuture().get(1, TimeUnit.MINUTES);
  }

  /**
   * Runs the main method of a class with the folder as its argument, and returns the output of each
   * case.
   */
  static Map<String, String> outputs(Class<?> main, Path folder) throws Exception {
    Path log = folder.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Dchronicle.analytics.disable=true",
                "-Djava.util.logging.manager=org.jboss.logmanager.LogManager",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName(),
                folder.toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      int code = process.waitFor();
      String all = "start\n" + new String(Files.readAllBytes(log), UTF_8);
      assertThat(code).as("%s", all.substring(Math.max(0, all.length() - 5_000))).isZero();
      Map<String, String> outputs = new LinkedHashMap<>();
      for (String part : all.split(CASE, -1)) {
        String[] lines = part.split("\n", 2);
        outputs.merge(lines[0], lines[1], String::concat);
      }
      return outputs;
    } finally {
      process.destroyForcibly();
    }
  }

  /** Returns the long names of the flags of each command that take a value. */
  static Map<String, List<String>> flags() {
    Map<String, List<String>> flags = new LinkedHashMap<>();
    flags.put(
        MEMBER,
        FlagTable.create().all().values().stream()
            .filter(flag ->
                List.of("STRING", "STRINGS", "URLS", "ORIGINS").contains(flag.kind().name()))
            .map(flag -> "--" + flag.name())
            .toList());
    CommandDispatcher dispatcher = dispatcher(Map.of());
    for (CommandList.Entry entry : CommandList.all()) {
      Stream.concat(
              Stream.of(entry.name()),
              CommandDispatcher.SUBCOMMANDS.getOrDefault(entry.name(), List.of()).stream()
                  .map(word -> entry.name() + " " + word))
          .forEach(command ->
              dispatcher
                  .parser(command)
                  .ifPresent(line -> flags.put(command, withValue(line.getCommandSpec()))));
    }
    return flags;
  }

  private static List<String> withValue(CommandSpec command) {
    return command.options().stream()
        .filter(option -> !option.typeInfo().isBoolean())
        .map(OptionSpec::longestName)
        .toList();
  }

  private static CommandDispatcher dispatcher(Map<String, String> environment) {
    return new CommandDispatcher(
        "kvorum",
        new CommandContext(
            InputStream.nullInputStream(), System.out, System.err, environment, _ -> List.of()));
  }

  String file(String content) throws IOException {
    return Files.writeString(folder.resolve("file-" + count++), content).toString();
  }

  /**
   * Runs a command with all else that it needs to make use of a flag.
   *
   * @param title must not contain a secret
   * @param given the arguments that pass the flag, which are none if a variable does
   */
  void run(
      String title, String command, String flag, List<String> given, Map<String, String> variables)
      throws Exception {
    System.out.println(CASE + command + " " + title);
    Map<String, String> environment = new HashMap<>(variables);
    // Nothing may ask the metadata service of the machine.
    environment.put("AWS_EC2_METADATA_DISABLED", "true");
    if (!variables.containsKey("AWS_ROLE_ARN")
        && !variables.containsKey("AWS_CONTAINER_CREDENTIALS_FULL_URI")) {
      environment.putIfAbsent("AWS_ACCESS_KEY_ID", "id");
      environment.putIfAbsent("AWS_SECRET_ACCESS_KEY", "key");
    }
    Map<String, String> others = otherFlags(command, flag, variables);
    others.remove(flag);
    List<String> arguments = new ArrayList<>(positional(command));
    others.forEach((name, value) -> arguments.add(name + "=" + value));
    arguments.addAll(given);
    FutureTask<Boolean> task =
        new FutureTask<>(() -> execute(command, flag, arguments, environment));
    Thread.ofPlatform().daemon().start(task);
    // These two try again for ever if their token is refused.
    boolean endless = command.matches("watch|mirror") && flag.endsWith("jwt-token");
    try {
      task.get(endless ? 1 : 60, TimeUnit.SECONDS);
    } catch (TimeoutException running) {
      if (!endless) {
        throw running;
      }
    } finally {
      task.cancel(true);
    }
  }

  private boolean execute(
      String command, String flag, List<String> arguments, Map<String, String> environment)
      throws Exception {
    switch (command) {
      case MEMBER -> member(flag, arguments, environment);
      case "agent" -> {
        CompletableFuture<String> stop = CompletableFuture.completedFuture("the test is over");
        var _ =
            dispatcher(environment)
                .execute(AgentCommand.line(environment, stop), command, arguments);
      }
      default -> {
        arguments.addAll(0, List.of(command.split(" ", -1)));
        var _ = dispatcher(environment).run(arguments);
      }
    }
    return true;
  }

  private static List<String> positional(String command) {
    return switch (command) {
      case "get", "del", "watch", "quota delete" -> List.of("k");
      case "put", "services drain", "services restore" -> List.of("a", "b");
      case "undo" -> List.of("k", "--rev=1");
      case "quota set" -> List.of("k", "--max-keys=1");
      case "services weight" -> List.of("a", "b", "1");
      case "backup run", "backup prune" -> List.of("--keep-last=1");
      case "history" -> List.of("k");
      case "import" -> List.of("s3://bucket/snapshot.db");
      case "backup delete", "verify", "restore" -> List.of("--id=a");
      default -> List.of();
    };
  }

  private Map<String, String> otherFlags(
      String command, String flag, Map<String, String> variables) {
    Map<String, String> others = new LinkedHashMap<>();
    others.put("--endpoints", endpoint);
    others.put(
        "--destination",
        variables.containsKey("AZURE_STORAGE_ACCOUNT") ? "azblob://bucket" : "s3://bucket");
    others.put("--azure-endpoint", storage);
    others.put("--data-dir", folder.resolve("data-" + count++).toString());
    others.put("--listen-client-urls", clientUrl);
    others.put("--log-level", "debug");
    if (command.equals("mirror")) {
      others.putAll(Map.of("--source", endpoint, "--destination", endpoint));
    }
    if (command.equals(MEMBER)) {
      others.putAll(
          Map.of(
              "--advertise-client-urls",
              clientUrl,
              "--listen-peer-urls",
              peerUrl,
              "--initial-advertise-peer-urls",
              peerUrl,
              "--initial-cluster",
              "default=" + peerUrl));
    }
    if (flag.matches("--(readiness|startup).*")) {
      others.putAll(
          Map.of(
              "--register",
              "service",
              "--register-name",
              "a",
              "--register-address",
              "127.0.0.1:1",
              "--control-socket",
              folder.resolve("control").toString(),
              flag.replace("-header", ""),
              storage));
    }
    if (flag.contains("password")) {
      others.put(flag.replaceFirst("password.*", "user"), "root");
    }
    if (flag.matches(".*-(cert|key|cacert|ca|crl)(-file)?")) {
      String prefix = flag.replaceFirst("(client-)?(cert|key|cacert|trusted-ca|crl)(-file)?$", "");
      String suffix = flag.endsWith("-file") ? "-file" : "";
      others.putAll(
          Map.of(
              prefix + "cert" + suffix,
              folder.resolve("cert").toString(),
              prefix + "key" + suffix,
              folder.resolve("key").toString()));
      Stream.of("client-cert-file", "client-key-file")
          .filter(_ -> flag.contains("client-"))
          .forEach(
              name -> others.put(prefix + name, folder.resolve(name.split("-", -1)[1]).toString()));
      List<String> urls =
          command.equals(MEMBER)
              ? flag.startsWith("--peer")
                  ? List.of(
                      "--listen-peer-urls", "--initial-advertise-peer-urls", "--initial-cluster")
                  : List.of("--listen-client-urls", "--advertise-client-urls")
              : List.of("--endpoints", prefix.replaceFirst("-$", ""));
      urls.forEach(
          name -> others.computeIfPresent(name, (_, url) -> url.replace("http:", "https:")));
    }
    List<String> known = knownFlags.get(command);
    others.keySet().retainAll(known);
    if (flag.endsWith("-ca-file") && known.contains("--azure-endpoint")) {
      others.put("--azure-endpoint", storage.replace("http:", "https:"));
    }
    return others;
  }

  /**
   * Does what the main class does, but stops the member at once. It starts only if a file or a URL
   * matters.
   */
  private void member(String flag, List<String> arguments, Map<String, String> environment)
      throws Exception {
    switch (new ConfigParser(FlagTable.create(), TextFile::read).parse(arguments, environment)) {
      case Parsed.Print print -> System.out.println(print.err() + print.out());
      case Parsed.Refused refused -> {
        refused.notices().forEach(Main::log);
        Main.log(refused.refusal());
      }
      case Parsed.Serve serve -> {
        serve.notices().forEach(Main::log);
        try {
          start(flag, serve.config(), environment);
        } catch (StartException | IllegalArgumentException refused) {
          LOG.error("failed to start", refused);
        }
      }
    }
  }

  private static void start(String flag, ServerConfig config, Map<String, String> environment)
      throws Exception {
    Optional<String> password = RootPasswordFile.read(environment);
    if (config.tracing().isPresent()) {
      Tracing.start(config.tracing().get(), environment).ifPresent(Tracing::close);
    } else if (flag.matches("--(auth-token|advertise-client-urls|(?!config|standby).*-file)")) {
      Server.start(config, password).close();
    }
  }

  @Override
  public void close() {
    System.out.println(CASE + "end");
    member.close();
    http.stop(0);
  }
}
