package io.kvorum.server.rehearsal;

import com.google.gson.JsonObject;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.VolumeBudget;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.auth.TokenOptions;
import io.kvorum.server.base.ScratchDirectory;
import io.kvorum.server.base.TextFile;
import io.kvorum.server.cli.ClientCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.Printer;
import io.kvorum.server.cli.Session;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.GoSyntax;
import io.kvorum.server.config.Parsed;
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
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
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

  private static final String DENIED = ": permission denied; run this as root";

  @Parameters(paramLabel = "FLAG", description = "etcd's flags or its --config-file, after --")
  private List<String> flags = List.of();

  @Option(
      names = "--unit",
      paramLabel = "UNIT",
      description = "name or path of etcd's systemd unit")
  private String unitName;

  @Option(names = "--scratch", paramLabel = "DIR", description = "directory for temporary files")
  private Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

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
    EtcdUnit unit;
    try {
      unit = unitName == null ? null : new EtcdUnit(unitName, EtcdUnit.DIRECTORIES);
    } catch (AccessDeniedException denied) {
      return fail(FAILED, denied.getFile() + DENIED);
    }
    ServerConfig config = config(unit);
    if (unit != null) {
      checkUnit(unit, config);
    }
    if (config.cluster().forceNew()) {
      report("warning", "flags", "--force-new-cluster drops the other members; remove it");
    }
    check("tls", () -> certificates(config.security()));
    if (TokenOptions.isJwt(config.auth().token())) {
      check("jwt", () -> tokenKeys(config.auth().token()));
    }
    try (Session session = open()) {
      StatusResponse status =
          session.call(
              Session.Kind.LOCAL_READ,
              MaintenanceGrpc.getStatusMethod(),
              StatusRequest.getDefaultInstance());
      check(
          "version",
          () -> {
            require(
                status.getVersion().matches("3\\.[5-7]\\..*"),
                status.getVersion() + " is not 3.5 to 3.7; import a snapshot of an older etcd");
            return "etcd " + status.getVersion() + " at " + session.lastUsed;
          });
      for (String problem : status.getErrorsList()) {
        report("warning", "status", "etcd reports " + problem.strip() + "; resolve that first");
      }
      check("directory", () -> directory(config, status, unit));
      jobs(config.dataDir(), unit == null ? List.of() : unit.files);
      int member = session.endpoints().indexOf(session.lastUsed);
      try (RemoteCluster etcd = RemoteCluster.of(session.cluster, session.limits, member)) {
        check("conversion", () -> convert(etcd, status, config));
      }
    }
    return exitCode;
  }

  private ServerConfig config(EtcdUnit unit) throws IOException {
    // A command that is pasted from a manifest begins with the program.
    List<String> given = flags.stream().dropWhile(word -> word.matches("(.*/)?etcd")).toList();
    Parsed parsed =
        new ConfigParser(FlagTable.create(), TextFile::read)
            .parse(
                unit == null || !flags.isEmpty() ? given : unit.flags(),
                unit == null ? shell.environment() : unit.environment);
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
        report("warning", "flags", text.toString());
      }
    }
    return serve.config();
  }

  private void checkUnit(EtcdUnit unit, ServerConfig config) throws IOException {
    Path working = Path.of(unit.last("WorkingDirectory", "/").replaceFirst("^-", ""));
    require(
        config.dataDir().isAbsolute() || Files.isSameFile(working, Path.of(".")),
        "the unit's data directory is relative, so run this in " + working);
    if (unit.last("MemoryDenyWriteExecute", "no").matches("yes|true|on|1")) {
      report("warning", "unit", "MemoryDenyWriteExecute stops a JVM; remove it");
    }
    String limit = unit.last("MemoryMax", unit.last("MemoryLimit", "infinity"));
    if (!limit.equals("infinity")) {
      report("warning", "unit", "check that the memory limit " + limit + " is enough for Kvorum");
    }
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

  private String directory(ServerConfig config, StatusResponse status, EtcdUnit unit)
      throws IOException {
    var files = new ConversionFiles(config.dataDir(), WalLocation.of(config), FailPoint.NONE);
    require(
        files.holdsOnlyEtcd(),
        files.member()
            + " is not etcd's data, or is converted already; run this on the member's machine and"
            + " in its working directory, with its --unit or its flags");
    check("owner", () -> owner(files, unit));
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

  private static String owner(ConversionFiles files, EtcdUnit unit) throws IOException {
    Path database = files.snap().resolve("db");
    String name = unit == null ? Files.getOwner(database).getName() : unit.last("User", "root");
    UserPrincipal user =
        database.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(name);
    List<Path> needed = new ArrayList<>(List.of(files.member(), files.snap(), database));
    needed.addAll(EtcdWalDirectory.list(files.etcdWal()));
    for (Path file : needed) {
      UserPrincipal owner = Files.getOwner(file);
      require(
          owner.equals(user) || name.matches("root|0"),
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
      exitCode = FAILED;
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
    JsonObject json = new JsonObject();
    json.addProperty("result", result);
    json.addProperty("check", check);
    json.addProperty("message", message);
    printer.line(printer.isJson() ? json : "%-8s %-11s %s".formatted(result, check, message));
    printer.flush();
  }
}
