package io.kvorum.server.process;

import io.kvorum.client.SrvRecords;
import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.config.ArgumentBytes;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.logging.Log;
import io.kvorum.server.logging.LogSettings;
import io.kvorum.server.logging.Logging;
import io.kvorum.server.process.crypto.FastSignatures;
import io.kvorum.server.runtime.directory.DataState;
import io.kvorum.server.runtime.directory.StartException;
import io.quarkus.runtime.Quarkus;
import io.quarkus.runtime.annotations.QuarkusMain;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;

/**
 * The program. Verbs, versions, help and refusals need no container; only a configuration that may serve starts one.
 */
@QuarkusMain
public final class Main {
  private static final Log LOG = Log.of(Main.class);
  /** How long the address of a name is remembered. */
  private static final String ADDRESS_SECONDS = "1";

  private Main() {}

  public static void main(String... args) throws IOException {
    // The name of a member that is just being created must not stay unknown for the ten seconds that are Java's default, and a pod that was made anew has
    // another address behind its name: it must be found before the half minute that is the default of Java, and gRPC's own (the system property).
    Security.setProperty("networkaddress.cache.negative.ttl", ADDRESS_SECONDS);
    Security.setProperty("networkaddress.cache.ttl", ADDRESS_SECONDS);
    System.setProperty("networkaddress.cache.ttl", ADDRESS_SECONDS);
    // Netty wants it only for the ids of its channels, and warns on a machine that has no network interface.
    System.setProperty("io.netty.machineId", "02:00:00:00:00:00");
    // Netty's arenas, gRPC's own event loops and the carriers of virtual threads would follow the cores of the node.
    String cores = Integer.toString(ProcessLimits.ofProcess().cores());
    System.getProperties().putIfAbsent("io.netty.availableProcessors", cores);
    System.getProperties().putIfAbsent("jdk.virtualThreadScheduler.parallelism", cores);
    List<String> arguments;
    Map<String, String> environment;
    try {
      arguments = ImageCommand.withoutJava(ArgumentBytes.ofThisProcess().arguments(List.of(args)));
      environment = ArgumentBytes.ofThisProcess().variables(System.getenv());
    } catch (IllegalArgumentException lost) {
      refuse(lost);
      return;
    }
    Optional<String> program = ImageCommand.programName(arguments);
    if (program.isPresent()) {
      arguments = arguments.subList(1, arguments.size());
    }
    String name = program.orElse(System.getProperty("kvorum.name", "kvorum"));
    CommandDispatcher verbs = new CommandDispatcher(name, new CommandContext(System.in, System.out, System.err, environment, SrvRecords::endpoints));
    List<String> command = verbs.withCommandFirst(arguments);
    if (CommandDispatcher.startsWithCommand(command)) {
      Logging.install(new LogSettings(Level.WARNING, false, List.of("stderr")));
      System.exit(verbs.run(command));
    }
    try {
      BinaryArguments.checkMember(arguments, environment);
    } catch (IllegalArgumentException binary) {
      refuse(binary);
    }
    if (System.getProperty("org.graalvm.nativeimage.imagecode") == null && arguments.stream().noneMatch(flag -> flag.matches("--?(version|help|h)(=.*)?"))) {
      LargeMember.restartWithG1(ProcessLimits.ofProcess());
    }
    List<String> given = arguments;
    arguments = ImageCommand.withDefaults(arguments, System.getenv(), ImageCommand::hasDataInWorkingDirectory);
    ConfigSource source = new ConfigSource();
    switch (new ConfigParser(FlagTable.create(), source).parse(arguments, System.getenv())) {
      case Parsed.Print print when print.isHelp() && !name.equals("etcd") -> {
        // On a terminal, the flags would push the commands off the screen.
        String flags = System.console() == null ? "\nThe flags of a member follow.\n" + print.out() : "";
        write(FileDescriptor.out, CommandList.help(name) + flags);
        System.exit(0);
      }
      case Parsed.Print print -> {
        write(FileDescriptor.err, print.err());
        write(FileDescriptor.out, print.out());
        System.exit(print.exitCode());
      }
      case Parsed.Refused refused -> {
        install(refused.log());
        refused.notices().forEach(Main::log);
        log(refused.refusal());
        System.exit(1);
      }
      case Parsed.Serve serve -> {
        install(serve.config().log());
        serve.notices().forEach(Main::log);
        Optional<String> refusal = new ImageDataGuard(Path.of("/"), System.getenv()).refusal(serve.config().name(), serve.config().dataDir(), !arguments.equals(given))
            .or(() -> EmptyStartGuard.refusal(serve.config(), System.getenv()));
        if (refusal.isPresent()) {
          LOG.fatal(StartException.REFUSED, "error", refusal.get(), DataState.FIELD, DataState.REFUSED.value());
          System.exit(1);
        }
        if (name.equals("etcd")) {
          ProcessName.becomeEtcd();
        }
        SmallContainer.limitAllocators(ProcessLimits.ofProcess());
        FastSignatures.install();
        Quarkus.run(Application.class, source.arguments(arguments));
      }
    }
  }

  private static void refuse(IllegalArgumentException reason) throws IOException {
    write(FileDescriptor.err, reason.getMessage() + "\n");
    System.exit(1);
  }

  private static void install(LogSettings settings) throws IOException {
    try {
      Logging.install(settings);
    } catch (IOException e) {
      Logging.install(LogSettings.DEFAULT);
      LOG.fatal("failed to verify flags", "error", e.getMessage());
      System.exit(1);
    }
  }

  static void log(Parsed.Notice notice) {
    Object[] pairs = notice.keysAndValues().toArray();
    switch (notice.severity()) {
      case INFO -> LOG.info(notice.event(), pairs);
      case WARN -> LOG.warn(notice.event(), pairs);
      case FATAL -> LOG.fatal(notice.event(), pairs);
    }
  }

  private static void write(FileDescriptor to, String text) throws IOException {
    try (OutputStream out = new FileOutputStream(to)) {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }
  }
}
