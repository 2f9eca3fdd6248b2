package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.LocalPortForward;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.PointInTime;
import io.kvorum.client.ShellWords;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.KvorumClusterStatus.Member;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** Runs kvorum or the user's etcdctl on this machine, through port forwards to a cluster. */
final class ClientCommand implements Callable<Integer> {
  private static final List<String> NAMES =
      List.of("get", "put", "del", "watch", "history", "undo", "client", "etcdctl");

  /** The exit code with which undo and history ask for the backups. */
  private static final int NEEDS_BACKUPS = 75;

  @Spec private CommandSpec spec;
  @ParentCommand private Plugin plugin;

  @Parameters(index = "0", paramLabel = "CLUSTER")
  private String name;

  @Parameters(index = "1..*", paramLabel = "ARGUMENT", description = "The command's own arguments.")
  private List<String> arguments = new ArrayList<>();

  @Option(names = "--member", description = "Connect only to this member, even if it is not ready.")
  private String member;

  @Option(
      names = "--help",
      usageHelp = true,
      description = "Show this help. CLUSTER -h shows the command's own.")
  private boolean help;

  static void addTo(CommandLine root) {
    for (String name : NAMES) {
      CommandLine line = new CommandLine(new ClientCommand());
      String program =
          switch (name) {
            case "etcdctl" -> "your etcdctl";
            case "client" -> "any command of kvorum, such as top,";
            default -> "kvorum " + name;
          };
      line.getCommandSpec()
          .usageMessage()
          .description(
              "Runs " + program + " against a cluster.",
              "It logs in as root, unless you pass --user or --cert.");
      if (name.matches("undo|history")) {
        line.getCommandSpec()
            .usageMessage()
            .footer("After a compaction, or with --from-backup [BACKUP], a Job reads the backups.");
      }
      root.addSubcommand(name, line.setUnmatchedOptionsArePositionalParams(true));
    }
  }

  /** Whether the arguments may contain keys and values, in which @ does not name a file. */
  static boolean isIn(String... arguments) {
    return Stream.of(arguments).anyMatch(NAMES::contains);
  }

  /** Returns the program and its arguments. */
  List<String> command() {
    List<String> command = new ArrayList<>(arguments);
    List<String> typed = spec.root().commandLine().getParseResult().originalArgs();
    int dashes = typed.indexOf("--");
    int position = command.size() - (typed.size() - dashes - 1);
    boolean anyCommand = Set.of("etcdctl", "client").contains(spec.name());
    // The parser drops the first "--", which the program needs unless it only precedes its command.
    if (dashes >= 0 && (position > 0 || !anyCommand)) {
      command.add(Math.max(0, position), "--");
    }
    if (!anyCommand) {
      command.addFirst(spec.name());
    } else if (command.isEmpty() || (!isEtcdctl() && command.getFirst().matches("-(?!h$).*"))) {
      // Without a command, kvorum would start a member.
      throw new ParameterException(spec.commandLine(), "name a command after the cluster");
    }
    command.addFirst(isEtcdctl() ? "etcdctl" : System.getProperty("kvorum.store", "kvorum"));
    return command;
  }

  private boolean isEtcdctl() {
    return spec.name().equals("etcdctl");
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> command = command();
    List<String> options =
        command.stream()
            .takeWhile(word -> !word.equals("--"))
            .map(word -> word.split("=", 2)[0])
            .toList();
    Set<ConnectionFlag> given = EnumSet.allOf(ConnectionFlag.class);
    given.removeIf(flag -> Stream.of(flag.options()).noneMatch(options::contains));
    if (given.contains(ConnectionFlag.ENDPOINTS) || given.contains(ConnectionFlag.DISCOVERY_SRV)) {
      throw new ParameterException(
          spec.commandLine(),
          "other endpoints would get the credentials of " + name + "; use --member instead");
    }
    List<LocalPortForward> forwards = new ArrayList<>();
    try (Objects objects = plugin.objects()) {
      var target = new ClientEnvironment(objects.client(), plugin.cluster(objects, name));
      Map<ConnectionFlag, String> variables = target.variables(given);
      variables.keySet().removeAll(given);
      List<Pod> pods = pods(target);
      for (Pod pod : pods) {
        forwards.add(
            objects
                .client()
                .pods()
                .resource(pod)
                .portForward(PodConfig.CLIENT_PORT, InetAddress.ofLiteral("127.0.0.1"), 0));
      }
      String host =
          (target.cluster().getSpec().tls().client().on() ? "https" : "http") + "://127.0.0.1:";
      variables.put(
          ConnectionFlag.ENDPOINTS,
          forwards.stream().map(one -> host + one.getLocalPort()).collect(Collectors.joining(",")));
      String launcher = ShellWords.join(plugin.prefix(target.namespace())) + " undo " + name;
      var backups = new BackupReader(objects, target.cluster(), spec.commandLine().getErr());
      int code =
          command.get(1).matches("undo|history")
              ? runWithBackups(command, variables, launcher, backups, pods)
              : run(command, variables, launcher, false);
      for (int i = 0; code != 0 && i < pods.size(); i++) {
        if (!forwards.get(i).getServerThrowables().isEmpty()) {
          spec.commandLine()
              .getErr()
              .printf(
                  "kubectl kvorum: the port forward %d to %s failed; check that the pod runs, and"
                      + " that you may get and create pods/portforward%n",
                  forwards.get(i).getLocalPort(), pods.get(i).getMetadata().getName());
        }
      }
      return code;
    } finally {
      for (LocalPortForward forward : forwards) {
        forward.close();
      }
    }
  }

  /** Returns the leader first. etcdctl gets one endpoint, because some commands refuse more. */
  private List<Pod> pods(ClientEnvironment target) {
    List<Pod> pods =
        target.cluster().known().members().stream()
            .filter(one -> member == null ? one.role() != Role.LEARNER : one.name().equals(member))
            .sorted(Comparator.comparing(one -> one.role() != Role.LEADER))
            .map(Member::name)
            .map(pod -> target.client().pods().inNamespace(target.namespace()).withName(pod).get())
            .filter(pod -> pod != null && (member != null || Readiness.isPodReady(pod)))
            .toList();
    if (pods.isEmpty()) {
      throw new PluginException(
          "the cluster "
              + name
              + " has no "
              + (member == null ? "ready member" : "pod " + member)
              + "; kubectl kvorum status shows the members, and --member selects one");
    }
    return isEtcdctl() ? pods.subList(0, 1) : pods;
  }

  /** Tries the live history first, because that needs neither a Job nor its permissions. */
  private int runWithBackups(
      List<String> command,
      Map<ConnectionFlag, String> variables,
      String launcher,
      BackupReader backups,
      List<Pod> pods)
      throws InterruptedException {
    var typed = UndoArguments.of(command, PointInTime.systemClock());
    if (typed.source().isEmpty()) {
      int code = run(command, variables, launcher, backups.exist() && !typed.has("--from-.*"));
      if (code != NEEDS_BACKUPS) {
        return code;
      }
    }
    var obstacle = backups.obstacle(typed);
    if (obstacle.isEmpty()) {
      return backups.run(typed, pods, launcher);
    }
    spec.commandLine().getErr().println("kubectl kvorum: " + obstacle.get());
    return typed.source().isEmpty() ? run(command, variables, launcher, false) : 1;
  }

  private int run(
      List<String> command,
      Map<ConnectionFlag, String> variables,
      String launcher,
      boolean hasBackups)
      throws InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    Map<String, String> environment = builder.environment();
    // The shell's variables describe another cluster.
    Stream.of(ConnectionFlag.values()).map(ConnectionFlag::variable).forEach(environment::remove);
    variables.forEach((flag, value) -> environment.put(flag.variable(), value));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("KVORUM_UNDO_COMMAND", launcher);
    environment.compute("KVORUM_UNDO_HAS_BACKUPS", (_, _) -> hasBackups ? "true" : null);
    try {
      Process process = builder.start();
      Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
      return process.waitFor();
    } catch (IOException missing) {
      throw new PluginException(missing.getMessage() + "; install that program");
    }
  }
}
