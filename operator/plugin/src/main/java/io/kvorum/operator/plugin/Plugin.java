package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.client.PointInTime;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationSpecBuilder;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.runtime.local.StandardErrorLog;
import io.kvorum.operator.runtime.local.UsageErrors;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.runtime.OperatorVersion;
import io.kvorum.operator.shared.status.AdvisedCommand;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** {@code kubectl kvorum}: asks the operator for one-shot work by a KvorumOperation, follows it to its end, and shows how a cluster is doing. */
@Command(
    name = "kubectl kvorum",
    description = "Shows Kvorum clusters and runs operations on them, such as a restart or a backup.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND")
public final class Plugin {
  private static final Duration LOOK = Duration.ofSeconds(1);
  private static final String CLEAR = "\u001b[H\u001b[2J";

  @Spec private CommandSpec spec;

  @Option(names = {"-n", "--namespace"}, scope = ScopeType.INHERIT, description = "Namespace (default: that of the context).")
  private String namespace;

  @Option(names = "--context", scope = ScopeType.INHERIT, description = "Context of the kubeconfig (default: its current one).")
  private String context;

  @Option(names = "--kubeconfig", scope = ScopeType.INHERIT, description = "Kubeconfig file (default: as kubectl finds it).")
  private Path kubeconfig;

  @Option(names = "--local", scope = ScopeType.INHERIT, paramLabel = "DIR", description = "Work on the data directory of kvorum up instead of Kubernetes.")
  private Path local;

  @Option(names = "--no-wait", scope = ScopeType.INHERIT, description = "Return immediately instead of waiting until the operation has finished.")
  private boolean noWait;

  @Option(names = "--fingerprint", scope = ScopeType.INHERIT, description = "Refuse any other cluster or history. It takes the value from a status message, or the KvorumCluster's UID.")
  private String fingerprint;

  private final Supplier<Objects> given;

  public Plugin() {
    this.given = null;
  }

  Plugin(Supplier<Objects> given) {
    this.given = given;
  }

  /** Exit code: 0 done, 1 failed or refused, 2 wrong arguments. */
  public static void main(String... arguments) {
    StandardErrorLog.install();
    // System.out would hide that the reader of a pipe has gone, and logs --follow would never end.
    PrintWriter out = new PrintWriter(new FileOutputStream(FileDescriptor.out), true, System.out.charset());
    System.exit(commandLine(new Plugin()).setExpandAtFiles(!ClientCommand.isIn(arguments)).setOut(out).execute(arguments));
  }

  static CommandLine commandLine(Plugin plugin) {
    CommandLine root = new CommandLine(plugin);
    ClientCommand.addTo(root);
    root.getCommandSpec().version("kubectl kvorum " + OperatorVersion.read());
    root.getSubcommands().values().forEach(command -> command.getCommandSpec().version(root.getCommandSpec().version()));
    return root
        .setAllowSubcommandsAsOptionParameters(true)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(Instant.class, text -> instant(text, PointInTime.systemClock()))
        .setParameterExceptionHandler(new UsageErrors())
        .setExecutionExceptionHandler(
            (failure, line, parsed) -> {
              if (failure instanceof PluginException || failure instanceof KubernetesClientException) {
                String reason = failure instanceof KubernetesClientException refused && refused.getStatus() != null ? refused.getStatus().getMessage() : null;
                line.getErr().println("kubectl kvorum: " + (reason == null ? failure.getMessage() : reason).lines().findFirst().orElse(""));
                return 1;
              }
              throw failure;
            });
  }

  @Command(description = "Shows the status of a cluster, or of all clusters in the namespace.", mixinStandardHelpOptions = true)
  int status(
      @Parameters(arity = "0..1", paramLabel = "CLUSTER") String cluster,
      @Option(names = {"-w", "--watch"}, description = "Print the status again whenever it changes.") boolean watch)
      throws InterruptedException {
    try (Objects objects = objects()) {
      String shown = null;
      do {
        StringBuilder text = new StringBuilder();
        for (KvorumCluster found : cluster == null ? objects.clusters() : List.of(cluster(objects, cluster))) {
          String backups = BackupCommands.table(objects.backups(found.getMetadata().getName()));
          text.append(text.isEmpty() ? "" : "\n").append(objects.doubt(found).map(line -> line + "\n").orElse(""));
          text.append(StatusText.render(found)).append(backups.isEmpty() ? "" : "\n" + backups);
          objects.operations().stream().filter(one -> one.getSpec().clusterRef().equals(found.getMetadata().getName()) && !one.known().phase().isFinal())
              .forEach(one -> text.append("\nOperation " + one.getMetadata().getName() + ": " + OperationFollower.line(one) + "\n"));
        }
        if (!text.toString().equals(shown)) {
          shown = text.toString();
          out().print((watch && System.console() != null ? CLEAR : "") + (shown.isEmpty() ? "No clusters.\n" : shown));
          out().flush();
        }
        if (watch) {
          TimeUnit.NANOSECONDS.sleep(LOOK.toNanos());
        }
      } while (watch);
    }
    return 0;
  }

  @Command(description = "Prints the logs of all members, or of those that are named, ordered by time.", mixinStandardHelpOptions = true)
  int logs(
      @Parameters(index = "0", paramLabel = "CLUSTER") String cluster, @Parameters(index = "1..*", arity = "0..*", paramLabel = "MEMBER") List<String> members,
      @Mixin LogOptions options)
      throws InterruptedException {
    if (options.follow && options.previous) {
      throw new CommandLine.ParameterException(spec.subcommands().get("logs"), "--follow and --previous cannot be combined");
    }
    try (Objects objects = objects()) {
      KubernetesApi api = objects.api();
      cluster(objects, cluster);
      return new MemberLogs(api, cluster, members == null ? List.of() : members, options, out(), spec.commandLine().getErr()).run(MemberLogs.POLL);
    }
  }

  @Command(description = "Writes a support bundle without secrets: objects, Events, logs and versions.", mixinStandardHelpOptions = true)
  int report(@Parameters(paramLabel = "CLUSTER") String cluster, @Mixin ReportCommand report) {
    try (Objects objects = objects()) {
      report.run(objects.api(), cluster, Instant.now(), out(), spec.commandLine().getErr());
      try {
        objects.cluster(cluster).ifPresent(found -> warn(objects, found));
      } catch (KubernetesClientException unreadable) {
        // The report has already noted that the cluster cannot be read.
      }
      return 0;
    }
  }

  @Command(name = "transfer-leader", description = "Transfers the leadership to another member.", mixinStandardHelpOptions = true)
  int transferLeader(
      @Parameters(paramLabel = "CLUSTER") String cluster, @Option(names = "--to", description = "Member that should become the leader (default: the operator chooses).") String to)
      throws InterruptedException {
    return ask(cluster, "transfer-leader", operation().transferLeader(new KvorumOperationSpec.TransferLeader(to)));
  }

  @Command(description = "Restarts members one at a time. The leader comes last, after a leadership transfer.", mixinStandardHelpOptions = true)
  int restart(
      @Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(arity = "0..*", paramLabel = "MEMBER") List<String> members,
      @Option(names = "--reason", description = "Reason for the restart, which appears in the Events.") String reason)
      throws InterruptedException {
    return ask(cluster, "restart", operation().restart(new KvorumOperationSpec.Restart(members, reason)));
  }

  @Command(description = "Replaces a member with a new one that has an empty volume.", mixinStandardHelpOptions = true)
  int replace(
      @Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(paramLabel = "MEMBER") String member,
      @Option(names = "--keep-volume", description = "Keep the old volume; the cluster never uses it again.") boolean keepVolume)
      throws InterruptedException {
    return ask(cluster, "replace", operation().replaceMember(new KvorumOperationSpec.ReplaceMember(member, keepVolume)));
  }

  @Command(name = "delete-member", description = "Deletes a KvorumMember, so that the operator replaces it. Unlike replace, it accepts a learner.", mixinStandardHelpOptions = true)
  void deleteMember(@Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(paramLabel = "MEMBER") String member) {
    edit(cluster, edits -> edits.deleteMember(member), "deletion of " + member + " requested");
  }

  @Command(name = "exclude-pvc", description = "Makes the cluster ignore a PVC that no member uses. The PVC keeps its data.", mixinStandardHelpOptions = true)
  void excludePvc(@Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(paramLabel = "PVC") String claim) {
    edit(cluster, edits -> edits.exclude(claim), claim + " excluded");
  }

  @Command(description = "Sets an annotation of a cluster, or removes it with KEY-.", mixinStandardHelpOptions = true)
  void annotate(@Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(paramLabel = "KEY=VALUE") String change) {
    edit(cluster, edits -> edits.annotate(change), cluster + " annotated");
  }

  private void edit(String cluster, Consumer<ClusterEdits> change, String done) {
    try (Objects objects = objects()) {
      change.accept(new ClusterEdits(cluster(objects, cluster), objects.client()));
      out().println(done);
    }
  }

  @Command(description = "Releases unused disk space, one member at a time.", mixinStandardHelpOptions = true)
  int defragment(@Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(arity = "0..*", paramLabel = "MEMBER") List<String> members)
      throws InterruptedException {
    return ask(cluster, "defragment", operation().defragment(new KvorumOperationSpec.Defragment(members)));
  }

  @Command(description = "Removes old revisions of keys (compaction).", mixinStandardHelpOptions = true)
  int compact(
      @Parameters(paramLabel = "CLUSTER") String cluster, @Option(names = "--revision", description = "Revision to compact at (default: the newest).") Long revision)
      throws InterruptedException {
    return ask(cluster, "compact", operation().compact(new KvorumOperationSpec.Compact(revision)));
  }

  @Command(name = "rotate-certificates", description = "Issues new certificates. With --authority, it also rotates the CA.", mixinStandardHelpOptions = true)
  int rotateCertificates(@Parameters(paramLabel = "CLUSTER") String cluster, @Option(names = "--authority", description = "Also rotate the certificate authority (CA).") boolean authority)
      throws InterruptedException {
    KvorumOperationSpec.RotateCertificates.Kind kind =
        authority ? KvorumOperationSpec.RotateCertificates.Kind.CERTIFICATE_AUTHORITY : KvorumOperationSpec.RotateCertificates.Kind.LEAF;
    return ask(cluster, "rotate-certificates", operation().rotateCertificates(new KvorumOperationSpec.RotateCertificates(kind)));
  }

  @Command(description = "Recovers from a permanent loss of quorum, starting from one surviving member.", mixinStandardHelpOptions = true)
  int recover(
      @Parameters(paramLabel = "CLUSTER") String cluster, @Option(names = "--survivor", description = "Member to recover from (default: the one with the most recent data).") String survivor,
      @Option(names = "--min-revision", description = "Reject the recovery if the survivor's newest revision is lower than this.") Long minRevision,
      @Option(names = "--acknowledge-data-loss", required = true, description = "Confirm that writes which the survivor does not have are lost.") boolean acknowledged)
      throws InterruptedException {
    return ask(cluster, "recover", operation().recoverQuorum(new KvorumOperationSpec.RecoverQuorum(survivor, minRevision, acknowledged)));
  }

  @Command(description = "Promotes a standby, so that it accepts writes. Stop the clients of its source first.", mixinStandardHelpOptions = true)
  int promote(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Option(names = "--force", description = "Promote without asking the source, after a disaster. Writes that the standby has not received are lost.") boolean force,
      @Option(names = "--skip-lease-check", description = "Do not wait (up to two minutes) to see whether clients still renew leases at the source. Use it only if no client can reach the source.")
          boolean skipLeaseCheck)
      throws InterruptedException {
    return ask(cluster, "promote", operation().promote(new KvorumOperationSpec.Promote(force, null)), flag(ClusterKeys.SKIP_LEASE_CHECK.name(), skipLeaseCheck));
  }

  @Command(name = "follow", description = "Turns a cluster that has data into a read-only standby of its spec.standby, for a failback.", mixinStandardHelpOptions = true)
  int followSource(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Option(names = "--accept-source", description = "Confirm that the source is right although the standby cannot prove it. The source's keys and users replace the standby's.")
          boolean acceptSource)
      throws InterruptedException {
    StandbyStatus standby;
    try (Objects objects = objects()) {
      standby = cluster(objects, cluster).known().standby();
    }
    return ask(cluster, "follow", operation().follow(new KvorumOperationSpec.Follow(standby == null ? null : standby.promotedRevision(), null)), flag(ClusterKeys.ACCEPT_SOURCE.name(), acceptSource));
  }

  @Command(description = "Takes a backup of a cluster.", mixinStandardHelpOptions = true)
  int backup(
      @Parameters(paramLabel = "CLUSTER") String cluster,
      @Option(names = "--type", defaultValue = "full", description = "full, or delta for an incremental backup of the writes since the previous one (default: full).") KvorumBackupSpec.Type type,
      @Option(names = "--verify", description = "Verify the backup by restoring it and comparing it with the member's data.") boolean verify,
      @Option(names = "--delete-artefact", description = "Delete the stored data when the KvorumBackup object is deleted (default: keep it).") boolean delete,
      @Option(names = "--wait", description = "Wait until the backup has finished; this is the default without --no-wait.") boolean wait)
      throws InterruptedException {
    try (Objects objects = objects()) {
      BackupCommands backups = new BackupCommands(objects, out());
      warn(objects, cluster(objects, cluster));
      String name = backups.ask(cluster(objects, cluster), type, verify, delete ? KvorumBackupSpec.DeletionPolicy.DELETE : KvorumBackupSpec.DeletionPolicy.RETAIN);
      if (noWait && !wait) {
        return 0;
      }
      try (EarlyExit exit = new EarlyExit(() -> spec.commandLine().getErr().println("backup " + name + " continues without this command, unless you delete it"))) {
        int code = backups.follow(name, verify);
        exit.cancel();
        return code;
      }
    }
  }

  @Command(name = "verify", description = "Verifies a backup by restoring it and comparing it with the data that was backed up.", mixinStandardHelpOptions = true)
  int verify(@Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(paramLabel = "BACKUP") String backup) throws InterruptedException {
    try (Objects objects = objects()) {
      new BackupCommands(objects, out()).restorable(cluster(objects, cluster).getMetadata().getName(), backup);
    }
    return ask(cluster, "verify", operation().verifyBackup(new KvorumOperationSpec.VerifyBackup(backup)));
  }

  @Command(
      description = {
        "Restores a backup, in place or into a new cluster.",
        "In place, all clients are interrupted and everything written after the backup is lost. Into a new cluster: kubectl kvorum restore CLUSTER BACKUP --into NEW | kubectl apply -f -"
      },
      mixinStandardHelpOptions = true)
  int restore(
      @Parameters(paramLabel = "CLUSTER") String cluster, @Parameters(paramLabel = "BACKUP") String backup,
      @Option(names = "--revision", description = "Restore up to this revision (default: the whole backup).") Long revision,
      @Option(names = "--time", description = "Restore to this time: " + PointInTime.FORMS + ". It requires --into.") Instant time,
      @Option(names = "--into", paramLabel = "NEW", description = "Print the manifest of a new KvorumCluster with this name that starts from the backup. This changes nothing.") String into,
      @Option(names = "--acknowledge-data-loss", description = "Required for an in-place restore: confirm that writes after the backup are lost.") boolean acknowledged)
      throws InterruptedException {
    if (revision != null && time != null) {
      throw new CommandLine.ParameterException(spec.subcommands().get("restore"), "--revision and --time cannot be combined");
    }
    if (into == null && !acknowledged) {
      throw new CommandLine.ParameterException(
          spec.subcommands().get("restore"),
          "restoring " + cluster + " in place loses everything written after the backup; confirm it with --acknowledge-data-loss, or restore into a new cluster"
              + " by adding --into NEW | kubectl apply -f -");
    }
    if (into == null && time != null) {
      throw new CommandLine.ParameterException(spec.subcommands().get("restore"), "--time works only with --into; use --revision to restore in place");
    }
    try (Objects objects = objects()) {
      KvorumCluster found = cluster(objects, cluster);
      new BackupCommands(objects, out()).restorable(cluster, backup);
      if (into != null) {
        BootstrapSpec.Target target = revision == null && time == null ? null : new BootstrapSpec.Target(revision, time == null ? null : time.toString());
        out().print(BackupCommands.manifest(found, into, backup, target));
        out().flush();
        if (List.of(found.getSpec().tls().client().mode(), found.getSpec().tls().peer().mode()).contains(TlsSpec.Mode.SECRET)) {
          spec.commandLine().getErr().println(
              "warning: the manifest names the TLS Secrets of " + cluster + "; replace them unless their certificates also have the DNS names of " + into);
        }
        return 0;
      }
    }
    return ask(cluster, "restore", operation().restoreInPlace(new KvorumOperationSpec.RestoreInPlace(backup, revision, acknowledged)));
  }

  static Instant instant(String text, Clock clock) {
    try {
      return PointInTime.parse("the time", text, clock);
    } catch (IllegalArgumentException wrong) {
      throw new CommandLine.TypeConversionException(wrong.getMessage());
    }
  }

  private static KvorumOperationSpecBuilder operation() {
    return KvorumOperationSpecBuilder.builder();
  }

  private static Map<String, String> flag(String annotation, boolean set) {
    return set ? Map.of(annotation, "true") : Map.of();
  }

  private int ask(String cluster, String verb, KvorumOperationSpecBuilder choice) throws InterruptedException {
    return ask(cluster, verb, choice, Map.of());
  }

  private int ask(String cluster, String verb, KvorumOperationSpecBuilder choice, Map<String, String> annotations) throws InterruptedException {
    try (Objects objects = objects()) {
      warn(objects, cluster(objects, cluster));
      KvorumOperation operation = new KvorumOperation();
      String name = cluster + "-" + verb + "-" + UUID.randomUUID().toString().substring(0, 8);
      operation.setMetadata(new ObjectMetaBuilder().withName(name).withAnnotations(annotations).build());
      operation.setSpec(choice.clusterRef(cluster).build());
      objects.create(operation);
      out().println("operation " + name + " requested");
      out().flush();
      // The operator itself gives up at the operation's deadline.
      Duration patience = Duration.ofSeconds(operation.getSpec().deadlineSeconds()).plusMinutes(1);
      return noWait ? 0 : new OperationFollower(objects, name, out(), spec.commandLine().getErr()).follow(patience);
    }
  }

  private void warn(Objects objects, KvorumCluster cluster) {
    objects.doubt(cluster).ifPresent(spec.commandLine().getErr()::println);
  }

  KvorumCluster cluster(Objects objects, String name) {
    KvorumCluster found = objects.cluster(name).orElseThrow(() -> new PluginException("there is no cluster " + name + "; check the name and --namespace"));
    if (fingerprint != null && !fingerprint.equals(AdvisedCommand.fingerprint(found)) && !fingerprint.equals(found.getMetadata().getUid())) {
      throw new PluginException("this command was printed for another cluster, or before a restore, recovery or promotion of " + name
          + "; check --context, and take the current advice from kubectl kvorum status");
    }
    return found;
  }

  /** Returns the first words of a command that reaches the same namespace. */
  List<String> prefix(String inNamespace) {
    List<String> words = new ArrayList<>(List.of("kubectl", "kvorum", "-n", inNamespace));
    Optional.ofNullable(context).ifPresent(name -> words.add("--context=" + name));
    Optional.ofNullable(kubeconfig).ifPresent(file -> words.add("--kubeconfig=" + file));
    return words;
  }

  Objects objects() {
    if (given != null) {
      return given.get();
    }
    return local != null ? new LocalObjects(local) : new KubernetesObjects(kubeconfig, context, namespace);
  }

  private PrintWriter out() {
    return spec.commandLine().getOut();
  }
}
