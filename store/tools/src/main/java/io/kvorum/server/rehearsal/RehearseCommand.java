package io.kvorum.server.rehearsal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.gson.JsonObject;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.client.TextFile;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.VolumeBudget;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.MemberListResponse;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.auth.TokenOptions;
import io.kvorum.server.base.ScratchDirectory;
import io.kvorum.server.cli.ClientCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.Printer;
import io.kvorum.server.cli.Session;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.GoSyntax;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.ReplacedEtcd;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.migrate.EtcdImport;
import io.kvorum.server.migrate.EtcdMemberState;
import io.kvorum.server.migrate.EtcdV2Keys;
import io.kvorum.server.migrate.EtcdWal;
import io.kvorum.server.migrate.EtcdWalDirectory;
import io.kvorum.server.migrate.SnapshotReader;
import io.kvorum.server.runtime.EtcdConversion;
import io.kvorum.server.runtime.directory.ConversionFiles;
import io.kvorum.server.runtime.directory.WalLocation;
import io.kvorum.server.standby.RemoteCluster;
import io.kvorum.server.tls.TlsException;
import io.kvorum.server.tls.TlsFiles;
import io.kvorum.server.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum rehearse}. It takes no lock on etcd's files, and writes only to its scratch. */
@Command(
    description =
        "Checks whether Kvorum can replace a running etcd member, and changes nothing. Run it on"
            + " the member's machine.")
public final class RehearseCommand extends ClientCommand {
  /** The releases that serve some calls without a login: those before 3.5.28 and 3.6.9. */
  private static final String LEGACY_ACCESS =
      "3\\.([0-4]\\.\\d+|5\\.(1?\\d|2[0-7])|6\\.[0-8])\\b.*";

  private static final Pattern SUPPORTED = Pattern.compile("3\\.([5-7])\\.(\\d+).*");

  private static final boolean IS_JVM =
      System.getProperty("org.graalvm.nativeimage.imagecode") == null;

  private static final String DENIED = ": permission denied; run this as root";

  @Parameters(
      paramLabel = "FLAG",
      description = "flags or a --config-file, after --, in place of those of etcd's process")
  private List<String> flags = List.of();

  @Option(
      names = "--unit",
      paramLabel = "UNIT",
      description = "name or path of etcd's systemd unit (default: that of its process)")
  private String unitName;

  @Option(names = "--scratch", paramLabel = "DIR", description = "directory for temporary files")
  private Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

  /** The files from which etcd has read its settings when it started. */
  private final List<Path> settingFiles = new ArrayList<>();

  private Optional<EtcdProcess> process = Optional.empty();
  private Printer printer;
  private int exitCode;

  /** Returns what it has seen, or throws the reason why the migration would fail. */
  private interface Check {
    String run() throws IOException;
  }

  public RehearseCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    this.printer = printer;
    try (Session session = open()) {
      StatusResponse status =
          session.call(
              Session.Kind.LOCAL_READ,
              MaintenanceGrpc.getStatusMethod(),
              StatusRequest.getDefaultInstance());
      Matcher version = SUPPORTED.matcher(status.getVersion());
      require(
          version.matches(),
          "etcd " + status.getVersion() + " is not 3.5 to 3.7; import a snapshot of an older etcd");
      report("ok", "version", "etcd " + status.getVersion() + " at " + session.lastUsed);
      for (String problem : status.getErrorsList()) {
        report("warning", "status", "etcd reports " + problem.strip() + "; resolve that first");
      }
      process =
          EtcdProcess.find(Optional.ofNullable(unitName).map(EtcdUnit::name), session.lastUsed);
      ServerConfig config =
          config(Integer.parseInt(version.group(1)), Integer.parseInt(version.group(2)));
      List<Path> unitFiles = checkUnit();
      if (process.isPresent()) {
        check("process", () -> unchanged(process.get()));
        checkReadiness(process.get());
      }
      check("tls", () -> certificates(config.security()));
      if (TokenOptions.isJwt(config.auth().token())) {
        check("jwt", () -> tokenKeys(config.auth().token()));
      }
      MemberListResponse members =
          session.call(
              Session.Kind.LOCAL_READ,
              ClusterGrpc.getMemberListMethod(),
              MemberListRequest.getDefaultInstance());
      check("directory", () -> directory(config, status, members.getMembersList()));
      jobs(config.dataDir(), unitFiles);
      int member = session.endpoints().indexOf(session.lastUsed);
      try (RemoteCluster etcd = RemoteCluster.of(session.cluster, session.limits, member)) {
        check("conversion", () -> convert(etcd, status, config));
      }
    } catch (AccessDeniedException denied) {
      return fail(FAILED, denied.getFile() + DENIED);
    }
    return exitCode;
  }

  private ServerConfig config(int minor, int patch) throws IOException {
    // A command that is pasted from a manifest begins with the program.
    List<String> arguments = flags.stream().dropWhile(word -> word.matches("(.*/)?etcd")).toList();
    Map<String, String> variables = new HashMap<>();
    if (process.isPresent()) {
      variables.putAll(process.get().environment());
    } else {
      String unseen =
          "cannot find etcd's process; run this as root on the member's machine, with that member"
              + " in --endpoints";
      require(!flags.isEmpty(), unseen);
      report("warning", "process", unseen + ". Its variables and its user are not checked");
    }
    if (flags.isEmpty()) {
      arguments = process.orElseThrow().flags();
    } else {
      variables.putAll(shell.environment());
    }
    Path directory =
        process.isPresent() ? Files.readSymbolicLink(process.get().path("cwd")) : Path.of("");
    ConfigParser.FileReader reader =
        file -> {
          if (!flags.isEmpty()) {
            return TextFile.read(file);
          }
          settingFiles.add(directory.resolve(file));
          return TextFile.read(settingFiles.getLast());
        };
    var replaced = new ReplacedEtcd(minor, patch, directory.toAbsolutePath());
    Parsed parsed =
        new ConfigParser(FlagTable.create(), reader)
            .parse(arguments, variables, Optional.of(replaced));
    Parsed.Serve serve =
        switch (parsed) {
          case Parsed.Serve accepted -> accepted;
          case Parsed.Refused refused ->
              throw new IOException("Kvorum refuses etcd's settings: " + refused.reason());
          case Parsed.Print print ->
              throw new IOException(
                  "Kvorum refuses etcd's flags: "
                      + print.err().lines().findFirst().orElse("--version"));
        };
    report("ok", "flags", "Kvorum accepts the settings of member " + serve.config().name());
    for (Parsed.Notice notice : serve.notices()) {
      if (notice.severity() != Parsed.Severity.INFO) {
        StringBuilder text = new StringBuilder(notice.event());
        for (int i = 0; i < notice.keysAndValues().size(); i++) {
          text.append(i % 2 == 0 ? " " : "=").append(notice.keysAndValues().get(i));
        }
        report(notice.isIgnoredByEtcd() ? "failed" : "warning", "flags", text.toString());
      }
    }
    if (serve.config().cluster().forceNew()) {
      report("warning", "flags", "--force-new-cluster drops the other members; remove it");
    }
    return serve.config();
  }

  /** Returns the unit's files, if there is one. */
  private List<Path> checkUnit() throws IOException {
    // A service in which this command runs too does not stop Kvorum.
    Optional<String> own = new EtcdProcess(ProcessHandle.current()).unit();
    Optional<String> running =
        process.flatMap(EtcdProcess::unit).filter(unit -> !own.equals(Optional.of(unit)));
    Optional<String> name = Optional.ofNullable(unitName).or(() -> running);
    if (name.isEmpty()) {
      return List.of();
    }
    EtcdUnit unit = new EtcdUnit(name.get(), EtcdUnit.DIRECTORIES);
    settingFiles.addAll(unit.files);
    settingFiles.addAll(unit.environmentFiles());
    if (IS_JVM && unit.stopsJitCompiler()) {
      report("failed", "unit", "MemoryDenyWriteExecute stops a JVM; remove it");
    }
    // A container has other files, but its image is replaced too.
    Path root = running.isPresent() ? process.orElseThrow().path("root") : Path.of("/");
    check("unit", () -> programs(unit, root));
    for (String limit : unit.limits()) {
      report("warning", "unit", "check that Kvorum can run with " + limit);
    }
    return unit.files;
  }

  /** A member needs the programs and libraries that this command has loaded. */
  static String programs(EtcdUnit unit, Path root) throws IOException {
    Set<Path> needed = new TreeSet<>();
    if (IS_JVM) {
      needed.add(Path.of("/bin/bash"));
      needed.add(Path.of(System.getProperty("kvorum.launcher", "/bin/bash")));
    }
    for (String mapping : Files.readAllLines(Path.of("/proc/self/maps"))) {
      if (mapping.matches("\\S+ r-x.* /.*")) {
        needed.add(Path.of(mapping.substring(mapping.indexOf('/'))));
      }
    }
    needed.removeIf(file -> !Files.exists(file));
    Set<Path> forbidden = new TreeSet<>();
    for (Path file : needed) {
      Path real = file.toRealPath();
      require(
          Files.exists(Path.of(root.toString(), real.toString())),
          "the unit hides " + real + "; see its ProtectHome, InaccessiblePaths and RootDirectory");
      if (unit.forbids(real)) {
        forbidden.add(real.getParent());
      }
    }
    require(forbidden.isEmpty(), "NoExecPaths stops Kvorum; add " + forbidden + " to ExecPaths");
    return "Kvorum's programs are available in " + unit.files.getFirst();
  }

  /** On the JVM, a member needs Netty's native library to tell systemd that it is ready. */
  private void checkReadiness(EtcdProcess etcd) throws IOException {
    Map<String, String> variables = etcd.environment();
    if (IS_JVM
        && variables.containsKey("NOTIFY_SOCKET")
        && !variables.getOrDefault("KVORUM_JVM_OPTIONS", "").contains("-Dio.netty.native.workdir=")
        && !EtcdProcess.loadsFromTmp(Files.readAllLines(etcd.path("mounts"), ISO_8859_1))) {
      report(
          "failed",
          "unit",
          "/tmp is read-only or noexec, so Kvorum cannot tell systemd that it is ready; name a"
              + " writable and executable directory in the unit with"
              + " Environment=KVORUM_JVM_OPTIONS=-Dio.netty.native.workdir=DIR");
    }
  }

  /** Kvorum would start with what the files say now, which etcd has never tried. */
  private String unchanged(EtcdProcess etcd) throws IOException {
    for (Path file : settingFiles) {
      require(
          !Files.exists(file) || !etcd.startedBefore(Files.getLastModifiedTime(file).toInstant()),
          file + " has changed since etcd started; restart this member, and run this again");
    }
    return "etcd runs as process " + etcd.handle().pid();
  }

  private static String certificates(ServerConfig.Security security) throws IOException {
    try {
      for (TlsSettings settings : List.of(security.client(), security.peer())) {
        TlsFiles.open(settings);
      }
    } catch (TlsException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
    boolean none = security.client().isEmpty() && security.peer().isEmpty();
    return none ? "no certificate is configured" : "Kvorum reads the certificates and keys";
  }

  private static String tokenKeys(String flag) throws IOException {
    try {
      TokenOptions.jwt(flag, GoSyntax::duration, () -> 0);
    } catch (IllegalArgumentException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
    return "Kvorum reads the keys of --auth-token";
  }

  private String directory(ServerConfig config, StatusResponse status, List<Member> members)
      throws IOException {
    var files = new ConversionFiles(config.dataDir(), WalLocation.of(config), FailPoint.NONE);
    require(
        files.holdsOnlyEtcd(),
        files.member()
            + " is not etcd's data, or is converted already; if etcd runs in a container, put its"
            + " flags after --, with the paths of this machine");
    Path owned = process.map(etcd -> etcd.path("")).orElse(files.snap().resolve("db"));
    check("owner", () -> owner(files, Files.getOwner(owned)));
    check(
        "space",
        () -> {
          EtcdConversion.requireSpace(
              files.member(),
              Files.size(files.snap().resolve("db")),
              path -> path.toFile().getUsableSpace());
          EtcdConversion.requireSpace(files.etcdWal(), 0, path -> path.toFile().getUsableSpace());
          return "a second copy of the database fits";
        });
    try (EtcdWalDirectory live = EtcdWalDirectory.open(files.etcdWal(), false)) {
      files.requireMovable();
      EtcdWal wal = EtcdWal.read(live);
      require(
          wal.clusterId() == status.getHeader().getClusterId(),
          files.etcdWal() + " belongs to another cluster than --endpoints");
      require(
          wal.memberId() != status.getHeader().getMemberId()
              || wal.lastIndex() >= status.getRaftIndex(),
          files.etcdWal()
              + " lacks entries of the running member, so it is an older copy; correct the flags,"
              + " or run this again if the disk is slow");
      check("member", () -> listed(config, members, wal.memberId()));
      check(
          "v2 keys",
          () -> {
            if (config.cluster().dropV2Keys()) {
              return "--drop-v2-keys leaves them behind";
            }
            EtcdV2Keys.read(files.snap(), wal).requireNone();
            return "none";
          });
      EtcdMemberState.requireKnownVersion("", status.getRaftIndex(), status.getRaftTerm(), wal);
    }
    return files.member() + " has an intact WAL, and its files can be set aside";
  }

  private static String listed(ServerConfig config, List<Member> members, long id)
      throws IOException {
    Member listed =
        members.stream()
            .filter(member -> member.getID() == id)
            .findFirst()
            .orElseThrow(() -> new IOException("the cluster has removed this directory's member"));
    requireListed("name", List.of(config.name()), List.of(listed.getName()));
    ServerConfig.Cluster cluster = config.cluster();
    requireListed(
        "advertise-client-urls", cluster.advertiseClientUrls(), listed.getClientURLsList());
    // Nobody connects to the peer URL of a single member, so it is often out of date.
    if (members.size() > 1) {
      requireListed(
          "initial-advertise-peer-urls", cluster.advertisePeerUrls(), listed.getPeerURLsList());
    }
    return "the settings match the member list";
  }

  private static void requireListed(String flag, List<String> given, List<String> listed)
      throws IOException {
    require(
        Set.copyOf(given).equals(Set.copyOf(listed)),
        "--%s is %s, but the member list has %s; correct the settings, or give all flags after --"
            .formatted(flag, String.join(",", given), String.join(",", listed)));
  }

  static String owner(ConversionFiles files, UserPrincipal user) throws IOException {
    Path database = files.snap().resolve("db");
    String name = user.getName();
    List<Path> needed = new ArrayList<>(List.of(files.member(), files.snap(), database));
    needed.addAll(EtcdWalDirectory.list(files.etcdWal()));
    for (Path file : needed) {
      UserPrincipal owner = Files.getOwner(file);
      require(
          owner.equals(user) || name.equals("root"),
          "%s belongs to %s, but the member runs as %s; change the user, or run chown -R"
              .formatted(file, owner, name));
    }
    return "start Kvorum as the user " + name;
  }

  private void jobs(Path dataDir, List<Path> unitFiles) throws IOException {
    CopyJobs jobs = new CopyJobs(dataDir.toAbsolutePath());
    unitFiles.forEach(file -> jobs.search(file, 0));
    CheckedFiles.list(Path.of("/etc")).stream()
        .filter(file -> file.toString().matches("/etc/(ana)?cron.*"))
        .forEach(file -> jobs.search(file, 0));
    jobs.search(Path.of("/var/spool/cron"), 0);
    EtcdUnit.DIRECTORIES.forEach(directory -> jobs.search(directory, 0));
    if (!jobs.unreadable.isEmpty()) {
      report("warning", "jobs", "cannot read " + jobs.unreadable + "; run this as root");
    }
    if (jobs.found.isEmpty()) {
      report("ok", "jobs", "found no cron job or systemd unit that copies etcd's files");
    } else {
      report(
          "warning",
          "jobs",
          jobs.found
              + " may copy or open etcd's files, which will be no backup; use kvorum backup or"
              + " etcdctl snapshot save");
    }
  }

  private String convert(RemoteCluster etcd, StatusResponse status, ServerConfig config)
      throws IOException {
    try (ScratchDirectory work = ScratchDirectory.create(scratch, "rehearse", shell.err());
        SnapshotReader snapshot =
            etcd.snapshot(
                work.directory(), status.getDbSize() + VolumeBudget.of(scratch).reserveBytes())) {
      boolean enabled = snapshot.auth().getEnabled();
      if (enabled && status.getVersion().matches(LEGACY_ACCESS) && !config.admitsLegacyCalls()) {
        report(
            "warning",
            "auth",
            "this etcd serves some calls without a login, which clients such as Patroni 4.0 need;"
                + " set --auth-legacy-access to keep them working");
      } else {
        report("ok", "auth", enabled ? "on; the users and roles are kept" : "off");
      }
      // etcd may compact while a large snapshot is converted, so its hash comes first.
      int theirs = etcdHash(etcd, snapshot);
      long began = System.nanoTime();
      Path store = Files.createDirectory(work.directory().resolve("store"));
      EtcdImport.Result ours =
          new EtcdImport(shell.err(), System::nanoTime, true)
              .run(snapshot.file(), MachineState.getDefaultInstance(), store);
      double seconds = (System.nanoTime() - began) / 1e9;
      require(
          theirs == ours.hash(),
          "the converted snapshot has another hash than etcd at revision "
              + ours.revision()
              + "; do not migrate, and compare etcd's members with etcdctl endpoint hashkv");
      return String.format(
          Locale.ROOT,
          "took %.1f s, and has etcd's hash %s at revision %d",
          seconds,
          Integer.toUnsignedString(ours.hash()),
          ours.revision());
    }
  }

  private static int etcdHash(RemoteCluster etcd, SnapshotReader snapshot) throws IOException {
    AtomicLong newest = new AtomicLong(Math.max(1, snapshot.compactRevision()));
    snapshot.forEachRow(row -> newest.accumulateAndGet(row.getPair().getModRevision(), Math::max));
    long revision = newest.get();
    String again =
        "etcd has compacted its history, so the hashes cannot be compared; run this again";
    // Some versions hash the compacted revision itself only if it is asked for as the newest.
    long asked = revision == snapshot.compactRevision() ? 0 : revision;
    HashKVResponse theirs;
    try {
      theirs = etcd.hash(asked);
    } catch (StatusRuntimeException failed) {
      require(!EtcdError.COMPACTED.is(failed.getStatus()), again);
      throw failed;
    }
    require(asked > 0 || theirs.getHeader().getRevision() == revision, again);
    require(
        Math.max(0, theirs.getCompactRevision()) == Math.max(0, snapshot.compactRevision()), again);
    return theirs.getHash();
  }

  private static void require(boolean condition, String problem) throws IOException {
    if (!condition) {
      throw new IOException(problem);
    }
  }

  private void check(String name, Check check) throws IOException {
    try {
      report("ok", name, check.run());
    } catch (IOException | StatusRuntimeException failed) {
      String advice = failed instanceof AccessDeniedException ? DENIED : "";
      report(
          "failed",
          name,
          failed instanceof StatusRuntimeException refused
              ? reason(refused.getStatus()) + "; with authentication, this needs the role root"
              : failed.getMessage() + advice);
    }
  }

  private void report(String result, String check, String message) throws IOException {
    if (result.equals("failed")) {
      exitCode = FAILED;
    }
    JsonObject json = new JsonObject();
    json.addProperty("result", result);
    json.addProperty("check", check);
    json.addProperty("message", message);
    printer.line(printer.isJson() ? json : "%-8s %-11s %s".formatted(result, check, message));
    printer.flush();
  }
}
