package io.kvorum.server.agent;

import io.kvorum.client.SrvRecords;
import io.kvorum.server.agent.dns.DnsServer;
import io.kvorum.server.agent.dns.DnsSettings;
import io.kvorum.server.base.HeapTrimmer;
import io.kvorum.server.logging.LogSettings;
import io.kvorum.server.logging.Logging;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kvorum agent}: serves until it is told to stop. */
@Command(
    name = "agent",
    description = {
      "Runs a sidecar proxy. It serves the etcd API on this pod's loopback address and forwards requests to the cluster with the agent's credentials.",
      "`agent deregister` removes the pod's registration; the agent keeps serving.",
      "Each flag can also be set as an environment variable, such as KVORUM_AGENT_DIAL_TIMEOUT for --dial-timeout.",
      "Without --endpoints and KVORUM_AGENT_ENDPOINTS, the agent also reads ETCDCTL_ENDPOINTS and etcdctl's other variables."
    })
public final class AgentCommand implements Callable<Integer> {
  /** Growth of the heap that is never worth a pause. */
  private static final long HEAP_GROWTH_BYTES = 16L << 20;

  private CommandSpec spec;
  private UpstreamOptions upstream;

  @Mixin private LocalOptions local;

  @Mixin private MirrorOptions mirror;

  @Mixin private RegistrationOptions registration;

  @Mixin private DnsOptions dns;

  @Option(names = "--log-level", paramLabel = "LEVEL", defaultValue = "info", description = "lowest level that is logged: debug, info, warn or error (default: ${DEFAULT-VALUE})")
  private String logLevel;

  @Option(names = {"-h", "--help"}, usageHelp = true, description = "print this help")
  private boolean help;

  private final Map<String, String> environment;
  private final CompletableFuture<String> stop;

  private AgentCommand(Map<String, String> environment, CompletableFuture<String> stop) {
    this.environment = environment;
    this.stop = stop;
  }

  /**
   * The command with its defaults.
   *
   * @param environment where options come from that are not given
   * @param stop completed, with the words of the log, when the agent is to end
   */
  public static CommandLine line(Map<String, String> environment, CompletableFuture<String> stop) {
    CommandLine line = new CommandLine(new AgentCommand(environment, stop)).setDefaultValueProvider(new EnvironmentDefaults(environment));
    // A password may hold ${...}; only the help has places that are filled in.
    return line.setInterpolateVariables(false)
        .setHelpFactory(
            (spec, colors) -> {
              spec.interpolateVariables(true);
              return new CommandLine.Help(spec, colors);
            });
  }

  @Spec
  void addConnectionFlags(CommandSpec command) {
    spec = command;
    upstream = new UpstreamOptions(command);
    String sync = "how often to learn the other members from the member list (default: never)";
    command.addOption(CommandLine.Model.OptionSpec.builder(UpstreamOptions.SYNC).type(String.class).paramLabel("DURATION").defaultValue("0").description(sync).build());
  }

  /** All options together. */
  AgentSettings settings() throws IOException {
    LocalSettings own = local.settings();
    return new AgentSettings(upstream.settings(environment, own.clientUrls(), this::srvEndpoints), own, mirror.settings(), discovery(), mirror.dataDirectory());
  }

  /** The system's resolver may be this agent, which has not started yet, so a temporary server forwards the lookup. */
  private List<String> srvEndpoints(String name) throws IOException {
    DnsSettings settings = dns.settings();
    try (DnsServer forwarding = settings.forward().isEmpty() ? null : DnsServer.withoutServices(settings)) {
      return SrvRecords.endpoints(name);
    }
  }

  private DiscoverySettings discovery() throws IOException {
    return new DiscoverySettings(registration.settings(environment), registration.controlSocket(), registration.pod(), dns.settings(), dns.services(registration.prefix()));
  }

  @Override
  public Integer call() throws IOException {
    Level level = LogSettings.level(logLevel);
    if (level == null) {
      throw new IOException("--log-level: unknown level \"" + logLevel + "\"");
    }
    Logging.install(new LogSettings(level, true, List.of("stderr")));
    new EnvironmentDefaults(environment).warn(spec.options());
    try (Agent agent = Agent.start(settings())) {
      agent.announceReady();
      agent.duties.every("heap-trim", HeapTrimmer.CHECK_MILLIS, HeapTrimmer.ofProcess(HEAP_GROWTH_BYTES, HeapTrimmer.PauseLimit.NONE)::check);
      agent.stopping(stop.join());
    }
    return 0;
  }
}
