package io.kvorum.server.process;

import io.kvorum.client.Redaction;
import io.kvorum.server.agent.AgentCommand;
import io.kvorum.server.agent.registration.Deregister;
import io.kvorum.server.backup.BackupCommand;
import io.kvorum.server.backup.BackupDeleteCommand;
import io.kvorum.server.backup.BackupListCommand;
import io.kvorum.server.backup.BackupPruneCommand;
import io.kvorum.server.backup.BackupRunCommand;
import io.kvorum.server.backup.RepositoryCommand;
import io.kvorum.server.backup.VerifyCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.DelCommand;
import io.kvorum.server.cli.DisarmCommand;
import io.kvorum.server.cli.GetCommand;
import io.kvorum.server.cli.PromoteCommand;
import io.kvorum.server.cli.PutCommand;
import io.kvorum.server.cli.QuotaDeleteCommand;
import io.kvorum.server.cli.QuotaListCommand;
import io.kvorum.server.cli.QuotaSetCommand;
import io.kvorum.server.cli.ReloadCommand;
import io.kvorum.server.cli.ServicesDrainCommand;
import io.kvorum.server.cli.ServicesListCommand;
import io.kvorum.server.cli.ServicesRestoreCommand;
import io.kvorum.server.cli.ServicesWeightCommand;
import io.kvorum.server.cli.StandbyCommand;
import io.kvorum.server.cli.StatusCommand;
import io.kvorum.server.cli.TopCommand;
import io.kvorum.server.cli.UsageCommand;
import io.kvorum.server.cli.WatchCommand;
import io.kvorum.server.config.Flag;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.VersionText;
import io.kvorum.server.mirror.MirrorCommand;
import io.kvorum.server.offline.DumpLogCommand;
import io.kvorum.server.offline.ExportCommand;
import io.kvorum.server.offline.ImportCommand;
import io.kvorum.server.offline.InspectCommand;
import io.kvorum.server.offline.RestoreCommand;
import io.kvorum.server.rehearsal.RehearseCommand;
import io.kvorum.server.runtime.HaltingFailPoint;
import io.kvorum.server.undo.DeletedCommand;
import io.kvorum.server.undo.HistoryCommand;
import io.kvorum.server.undo.UndoCommand;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.UnmatchedArgumentException;

/** Runs the program's subcommands. Without a subcommand, the program runs a member. */
final class CommandDispatcher {
  private static final int USAGE = 2;

  /** The second words of the commands that have two. */
  static final Map<String, List<String>> SUBCOMMANDS =
      Map.of(
          "backup",
          List.of("run", "list", "prune", "delete"),
          "quota",
          List.of("list", "set", "delete"),
          "services",
          List.of("list", "drain", "restore", "weight"));

  private final String name;
  private final CommandContext shell;

  CommandDispatcher(String name, CommandContext shell) {
    this.name = name;
    this.shell = shell;
  }

  static boolean startsWithCommand(List<String> arguments) {
    return !arguments.isEmpty()
        && !arguments.getFirst().startsWith("-")
        && !arguments.getFirst().isEmpty();
  }

  /**
   * Moves a command to the front if connection flags come before it, as users of etcdctl write
   * them: {@code --endpoints=URL get KEY}. Any other command line stays as it is.
   */
  List<String> withCommandFirst(List<String> arguments) {
    if (startsWithCommand(arguments) || arguments.stream().noneMatch(this::takesConnectionFlags)) {
      return arguments;
    }
    CommandSpec flags = new StatusCommand(shell).commandLine().getCommandSpec();
    int index = 0;
    while (index < arguments.size() && arguments.get(index).startsWith("-")) {
      String[] flag = arguments.get(index).split("=", 2);
      OptionSpec option = flags.optionsMap().get(flag[0]);
      if (option == null) {
        return arguments;
      }
      index += flag.length == 1 && option.arity().min() > 0 ? 2 : 1;
    }
    if (index >= arguments.size() || !takesConnectionFlags(arguments.get(index))) {
      return arguments;
    }
    List<String> reordered = new ArrayList<>(arguments);
    String command = reordered.remove(index);
    if (index < reordered.size()
        && SUBCOMMANDS.getOrDefault(command, List.of()).contains(reordered.get(index))) {
      reordered.addFirst(reordered.remove(index));
    }
    reordered.addFirst(command);
    return reordered;
  }

  private boolean takesConnectionFlags(String command) {
    return parser(command).map(line -> line.getCommandSpec().findOption("--endpoints")).isPresent();
  }

  /** Returns the exit code. */
  int run(List<String> arguments) {
    String subcommand = arguments.getFirst();
    List<String> rest = arguments.subList(1, arguments.size());
    String second = rest.isEmpty() ? "" : rest.getFirst();
    return switch (subcommand) {
      case "help" ->
          startsWithCommand(rest) && !second.equals("help")
              ? helpOf(rest)
              : print(CommandList.help(name));
      case "version" -> print(VersionText.text());
      case "completion" -> completion(rest);
      case "agent" -> agent(rest);
      case "idle" -> idle();
      case "await-name" -> NameWait.run(rest, shell.err());
      // The launcher runs these two where the operator's libraries are installed.
      case "up", "console" ->
          fail(
              name
                  + " "
                  + subcommand
                  + ": this installation has only the store. The command is part of the release"
                  + " archive, and of ./kvorum in the source tree.");
      case "gateway", "grpc-proxy" ->
          fail(
              name
                  + " "
                  + subcommand
                  + ": not supported. For a local proxy that follows the members and can cache"
                  + " keys, see "
                  + name
                  + " agent --help. etcd's own "
                  + subcommand
                  + " also works in front of Kvorum.");
      default -> {
        int words = SUBCOMMANDS.getOrDefault(subcommand, List.of()).contains(second) ? 2 : 1;
        String command = String.join(" ", arguments.subList(0, words));
        yield parser(command)
            .map(line -> execute(line, command, arguments.subList(words, arguments.size())))
            .orElseGet(() -> fail(CommandList.unknown(name, subcommand)));
      }
    };
  }

  /** Keeps a container running for kubectl kvorum undo, because the images have no sleep. */
  private static int idle() {
    return new CompletableFuture<Integer>().completeOnTimeout(0, 1, TimeUnit.DAYS).join();
  }

  private int helpOf(List<String> command) {
    List<String> arguments = new ArrayList<>(command);
    arguments.add("--help");
    return run(arguments);
  }

  Optional<CommandLine> parser(String command) {
    PrintStream out = shell.out();
    PrintStream err = shell.err();
    Map<String, String> environment = shell.environment();
    return Optional.ofNullable(
        switch (command) {
          case "put" -> new PutCommand(shell).commandLine();
          case "get" -> new GetCommand(shell).commandLine();
          case "del" -> new DelCommand(shell).commandLine();
          case "undo" -> new UndoCommand(shell).commandLine();
          case "history" -> new HistoryCommand(shell).commandLine();
          case "deleted" -> new DeletedCommand(shell).commandLine();
          case "watch" -> new WatchCommand(shell).commandLine();
          case "status" -> new StatusCommand(shell).commandLine();
          case "disarm" -> new DisarmCommand(shell).commandLine();
          case "usage" -> new UsageCommand(shell).commandLine();
          case "quota", "quota list" -> new QuotaListCommand(shell).commandLine();
          case "quota set" -> new QuotaSetCommand(shell).commandLine();
          case "quota delete" -> new QuotaDeleteCommand(shell).commandLine();
          case "services", "services list" -> new ServicesListCommand(shell).commandLine();
          case "services drain" -> new ServicesDrainCommand(shell).commandLine();
          case "services restore" -> new ServicesRestoreCommand(shell).commandLine();
          case "services weight" -> new ServicesWeightCommand(shell).commandLine();
          case "top" -> new TopCommand(shell).commandLine();
          case "reload" -> new ReloadCommand(shell).commandLine();
          case "rehearse" -> new RehearseCommand(shell).commandLine();
          case "standby" -> new StandbyCommand(shell).commandLine();
          case "promote" -> new PromoteCommand(shell).commandLine();
          case "dump-log" -> new CommandLine(new DumpLogCommand(out, err));
          case "inspect" -> new CommandLine(new InspectCommand(out, environment));
          case "import" -> new CommandLine(new ImportCommand(out, err, environment));
          case "export" -> new CommandLine(new ExportCommand(out, err));
          case "mirror" -> new CommandLine(new MirrorCommand(out, err, environment));
          case "backup" -> new CommandLine(new BackupCommand(out, err, environment, failPoint()));
          case "backup list" -> new CommandLine(new BackupListCommand(out, err, environment));
          case "backup run" ->
              new CommandLine(new BackupRunCommand(out, err, environment, failPoint()));
          case "backup prune" ->
              new CommandLine(new BackupPruneCommand(out, err, environment, failPoint()));
          case "backup delete" ->
              new CommandLine(new BackupDeleteCommand(out, err, environment, failPoint()));
          case "restore" -> new CommandLine(new RestoreCommand(out, err, environment));
          case "verify" -> new CommandLine(new VerifyCommand(out, err, environment));
          // Only for completion: agent() runs it with the process's signals.
          case "agent" -> AgentCommand.line(environment, new CompletableFuture<>());
          default -> null;
        });
  }

  private HaltingFailPoint failPoint() {
    return HaltingFailPoint.of(shell.environment().get(HaltingFailPoint.VARIABLE));
  }

  /** Serves until a signal arrives. The process then exits by that signal, as a member does. */
  private int agent(List<String> arguments) {
    if (!arguments.isEmpty() && arguments.getFirst().equals("deregister")) {
      return Deregister.run(
          arguments.subList(1, arguments.size()), shell.environment(), shell.out(), shell.err());
    }
    CompletableFuture<Signals.Stop> signal = new CompletableFuture<>();
    Signals.watch(signal::complete);
    CommandLine line = AgentCommand.line(shell.environment(), signal.thenApply(stop -> stop.text));
    int code = execute(line, "agent", arguments);
    if (code == 0 && signal.isDone()) {
      Signals.die(signal.join());
    }
    return code;
  }

  private int completion(List<String> arguments) {
    String usage =
        "Usage: %1$s completion bash|zsh\nAdd this line to ~/.bashrc or ~/.zshrc:\n".formatted(name)
            + "  source <(%1$s completion bash)\n".formatted(name);
    if (arguments.equals(List.of("--help")) || arguments.equals(List.of("-h"))) {
      return print(usage);
    }
    if (!arguments.equals(List.of("bash")) && !arguments.equals(List.of("zsh"))) {
      shell.err().print(usage);
      return USAGE;
    }
    CommandSpec program = CommandSpec.create().name(name);
    for (Flag flag : FlagTable.create().all().values()) {
      if (flag.works() && flag.section() != Flag.Section.HIDDEN) {
        program.addOption(OptionSpec.builder("--" + flag.name()).build());
      }
    }
    for (CommandList.Entry entry : CommandList.all()) {
      program.addSubcommand(
          entry.name(),
          parser(entry.name()).orElseGet(() -> new CommandLine(CommandSpec.create())));
    }
    SUBCOMMANDS.forEach((first, words) -> {
      for (String word : words) {
        program.subcommands().get(first).addSubcommand(word, parser(first + " " + word).get());
      }
    });
    CommandSpec backup = program.subcommands().get("backup").getCommandSpec();
    OptionSpec type = backup.findOption("--type");
    backup
        .remove(type)
        .add(type.toBuilder().completionCandidates(List.of("full", "delta")).build());
    // The script works in both shells.
    return print(AutoComplete.bash(name, new CommandLine(program)));
  }

  /**
   * Runs a command. An error is reported in one or two lines, without a stack trace or the full
   * help.
   */
  int execute(CommandLine line, String command, List<String> arguments) {
    String called = name + " " + command;
    UsageMessageSpec help = line.getCommandSpec().name(called).usageMessage();
    help.abbreviateSynopsis(true).sortOptions(false).width(100).longOptionsMaxWidth(30);
    help.descriptionHeading("%nExample:%n  " + name + " " + CommandList.example(command) + "%n%n");
    help.parameterListHeading("%nArguments:%n").optionListHeading("%nFlags:%n");
    BinaryArguments.checkCommand(line, shell.environment());
    line.setOut(new PrintWriter(shell.out(), true, StandardCharsets.UTF_8));
    line.setErr(new PrintWriter(shell.err(), true, StandardCharsets.UTF_8));
    line.setExecutionExceptionHandler(
        (failure, ignored, parsed) -> fail(called + ": " + failure.getMessage()));
    line.setParameterExceptionHandler((mistake, ignored) -> {
      List<String> unplaced =
          mistake instanceof UnmatchedArgumentException unmatched
              ? unmatched.getUnmatched()
              : List.of();
      shell
          .err()
          .println(called + ": " + Redaction.usageError(mistake.getMessage(), arguments, unplaced));
      if (line.getCommand() instanceof BackupRunCommand scheduled) {
        scheduled.reportStart();
      }
      // Users of etcdutl give a snapshot as an argument.
      if (line.getCommand() instanceof RepositoryCommand reader) {
        line.getUnmatchedArguments().stream()
            .flatMap(argument -> reader.advice().aboutArgument(argument).stream())
            .findFirst()
            .ifPresent(advice -> shell.err().println(called + ": " + advice));
      }
      if (!UnmatchedArgumentException.printSuggestions(mistake, shell.err())) {
        shell.err().println("See " + called + " --help.");
      }
      return USAGE;
    });
    return line.execute(arguments.toArray(String[]::new));
  }

  private int print(String text) {
    shell.out().print(text);
    shell.out().flush();
    return 0;
  }

  private int fail(String message) {
    shell.err().println(message);
    return 1;
  }
}
