package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.KeyStream;
import io.kvorum.client.PointInTime;
import io.kvorum.client.ShellWords;
import io.kvorum.kubernetes.ObjectName;
import io.kvorum.kubernetes.ObjectVersion;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.ClientCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.ConnectionOptions;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Printer;
import io.kvorum.server.cli.Session;
import io.kvorum.server.config.ArgumentBytes;
import io.kvorum.server.migrate.Progress;
import io.kvorum.server.undo.Report.Action;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code kvorum undo}. It saves its plan before it writes, so no compaction stops it halfway. */
@Command(
    name = "undo",
    description = "Puts a key or a prefix back as it was. Without --apply, it only previews.")
public final class UndoCommand extends ClientCommand {
  private static final int INCOMPLETE = 3;
  private static final String STALE_BASE =
      "the writes since --base-rev are compacted or too many; omit it and --apply to preview again,"
          + " and add --from-backup if the source is compacted too";
  private static final String NOT_COPIED =
      "--(time|rev|id|base-rev|apply|plan|target|hash|diff|show-secrets)";
  private static final Set<String> OF_TARGET =
      Set.of("--prefix", "--all-keys", "--leases", "--max-txn-ops", "--scratch");

  @Parameters(paramLabel = "KEY", description = "the key or prefix in the source")
  private String key;

  @Option(names = "--prefix", description = "restore all keys that begin with KEY")
  private boolean prefix;

  @Option(names = "--kubernetes", description = "KEY is namespace/shop, or deletions/4-9")
  private boolean kubernetes;

  @Option(names = "--etcd-prefix", paramLabel = "PATH", description = "that of kube-apiserver")
  private String etcdPrefix = "/registry";

  @Option(names = "--time", paramLabel = "TIME", description = "go back to " + PointInTime.FORMS)
  private String time;

  @Option(names = "--rev", paramLabel = "N", description = "go back to this revision")
  private long revision;

  @Option(names = "--apply", description = "make the changes")
  private boolean apply;

  @Option(names = "--base-rev", paramLabel = "N", description = "keep writes after this revision")
  private long base;

  @Option(names = "--hash", paramLabel = "HASH", description = "refuse other source data")
  private String expectedHash;

  @Option(names = "--to", paramLabel = "KEY", description = "write to this key or prefix instead")
  private String to;

  @Option(names = "--leases", paramLabel = "MODE", description = "skip (default), live or all")
  private Planner.Leases leases = Planner.Leases.SKIP;

  @Option(names = "--allow-empty", description = "delete the keys if the source has none of them")
  private boolean allowEmpty;

  @Option(names = "--all-keys", description = "accept the empty prefix, which covers all keys")
  private boolean allKeys;

  @Option(names = "--max-txn-ops", paramLabel = "N", description = "keys per transaction (128)")
  private int opsMax = 128;

  @Option(names = "--from-snapshot", paramLabel = "FILE", description = "read this etcd snapshot")
  private Path snapshot;

  @Mixin private Differences differences;
  @Mixin private ObjectRestore objects;
  @Mixin private SavedPlan kept;
  @Mixin private SavedStore saved;
  private ConnectionOptions other;
  private KeyRange target;
  private Session.Identity identity;
  private final CRC32C sourceHash = new CRC32C();
  private boolean baseGiven;
  private boolean continued;

  public UndoCommand(CommandContext shell) {
    super(shell);
  }

  @Spec
  void addSourceFlags(CommandSpec command) {
    other =
        new ConnectionOptions(
            command, flag -> new String[] {"--from" + flag.option().substring(1)}, Map.of());
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    boolean remote = other.given().namesCluster();
    refuse(
        kubernetes && (prefix || to != null || remote),
        "--kubernetes cannot be combined with --prefix, --to or --from-endpoints");
    refuse(
        !kubernetes && (objects.replace || !objects.namespaces.isEmpty()),
        "--replace and --only-namespace need --kubernetes");
    refuse(
        kubernetes && ObjectSource.isGroup(key) && (time != null || snapshot != null),
        "a group of deletions needs the history, so omit --time and --from-snapshot");
    to = to == null ? key : to;
    KeyRange registry = ObjectSource.registry(etcdPrefix);
    target = kubernetes ? registry : KeyRange.of(to, null, prefix, false);
    long files = Stream.of(saved.backup, snapshot).filter(file -> file != null).count();
    boolean own = !remote && files == 0;
    refuse(files + (saved.wal ? 1 : 0) > (remote ? 0 : 1), "give only one source of the old keys");
    refuse(snapshot != null && time != null, "a snapshot has no times; use --rev instead");
    refuse(saved.id != null && saved.backup == null, "--id needs --from-backup");
    refuse(revision < 0 || base < 0 || opsMax < 1, "revisions and --max-txn-ops must be above 0");
    boolean needsPoint = own && !kubernetes;
    refuse(
        time == null ? needsPoint && revision == 0 : revision > 0, "give either --time or --rev");
    refuse(prefix && to.isEmpty() && !allKeys, "the prefix is empty; confirm it with --all-keys");
    boolean covers = own && prefix && key.startsWith(to) && !key.equals(to);
    refuse(covers, "--to contains KEY, so the source would be deleted; choose another prefix");
    refuse(other.given().lacksPassword(), "--from-user needs --from-password-file");
    continued = kept.file != null;
    refuse(
        continued && (!apply || base == 0),
        "use --plan only in the command that an interrupted run has printed");
    Clock clock = PointInTime.systemClock();
    long millis =
        time == null ? 0 : Math.max(1, PointInTime.parse("--time", time, clock).toEpochMilli());
    KeyRange from = kubernetes ? registry : KeyRange.of(key, null, prefix, false);
    try (Session session = open();
        Session origin = remote ? open(other.given()) : session;
        SavedStore store = saved) {
      String reached = "cluster " + identify(session) + " at " + session.endpoints();
      var header = session.header(target);
      long began = header.getRevision();
      refuse(base > began, "--base-rev is ahead of this cluster, which is at revision " + began);
      baseGiven = base > 0;
      base = baseGiven ? base : began;
      refuse(
          !kept.bindTo(header.getClusterId(), target, base),
          "--plan is not of this cluster, KEY and --base-rev; use the command that its run"
              + " printed");
      if (kubernetes && apply) {
        new ControllerManager(session, registry).awaitLeader();
      }
      store.connect(shell, session, identity, from);
      findPlan(revision);
      boolean stale = baseGiven && base < began && !Source.isReadable(session, target, base + 1);
      refuse(stale && !kept.exists(), STALE_BASE);
      // The WAL may have moved on since an interrupted run.
      Source source =
          kept.exists() && (saved.isGiven() || kubernetes)
              ? savedChanges()
              : kubernetes ? objectsOrPlan(session, millis) : source(origin, from, millis);
      findPlan(source.revision());
      Instant instant = Instant.ofEpochMilli(source.timeMillis());
      String at =
          source.timeMillis() > 0 ? PointInTime.format(instant, clock.getZone()) : "unknown";
      Report report = new Report(printer, differences, source.revision());
      report.say("Target: " + reached, "target", identity.toString());
      String chosen = "Source: revision " + source.revision() + " of " + source.name();
      report.say(chosen + ", time " + at, "time", source.timeMillis() > 0 ? at : null);
      Path plan = Files.createTempFile(store.temporary.directory(), "plan", "");
      restore(session, source, own, plan, report);
      if (report.count(Action.OVERSIZED) > 0 && kept.exists()) {
        warn("the changes stay in " + kept.file + "; raise the limit and continue, or delete it");
      } else if (report.count(Action.UNSAFE) > 0 && continued && kept.exists()) {
        warn("the changes stay in " + kept.file + "; remove the cause and continue, or delete it");
      } else {
        kept.delete();
      }
      warnOf(report.count(Action.LEASED), "they have or had a lease; see --leases");
      warnOf(report.count(Action.CONFLICT), "they were written after revision " + base);
      warnOf(report.count(Action.OVERSIZED), "the server's --max-request-bytes is too low");
      warnOf(report.count(Action.UNSAFE), "they cannot come back safely");
      warnOf(report.count(Action.REPLACED), "other objects have their names; see --replace");
      if (apply && report.count(Action.REPLACE) > 0) {
        warn("restart the pods that have started with a replaced Secret, ConfigMap or PVC");
      }
      return report.isIncomplete() ? INCOMPLETE : 0;
    } catch (TooOldException failed) {
      if (TooOldException.callerHasBackups(shell)) {
        return TooOldException.EXIT_CODE;
      }
      throw failed;
    } catch (StatusRuntimeException failed) {
      if (EtcdError.COMPACTED.is(failed.getStatus())) {
        throw new IOException("the revision is compacted; use --from-backup", failed);
      } else if (remote && Calls.isRefusal(failed.getStatus())) {
        warn("one of the two clusters denies access; for the source, use --from-user");
      }
      throw failed;
    } finally {
      printer.flush();
    }
  }

  /** A proxy may serve only keys. */
  @Override
  protected Session.Identity identify(Session session) throws IOException, InterruptedException {
    identity = identity == null ? session.pin(session.header(target)) : identity;
    return identity;
  }

  private Source savedChanges() {
    return new Source("the saved changes", revision, 0, () -> null);
  }

  /** Once the deletion is compacted, only the plan of an interrupted run has its objects. */
  private Source objectsOrPlan(Session session, long millis)
      throws IOException, InterruptedException {
    ObjectSource history = new ObjectSource(session, target, saved, this::warn);
    try {
      Source source =
          ObjectSource.isGroup(key) ? history.group(key) : named(session, history, millis);
      objects.doubts = history.doubts;
      return source;
    } catch (TooOldException compacted) {
      if (revision == 0 && millis == 0 && !TooOldException.callerHasBackups(shell)) {
        findPlan(SavedPlan.ANY_REVISION);
      }
      if (kept.exists()) {
        return savedChanges();
      }
      throw compacted;
    }
  }

  private Source named(Session session, ObjectSource history, long millis)
      throws IOException, InterruptedException {
    KeyRange crds = KeyRange.prefix(ObjectName.definitions(target.key()).toStringUtf8());
    ObjectName wanted = ObjectName.parse(key).expand(session.keys(crds, 0)::next);
    Optional<ObjectVersion> live = history.live(wanted);
    boolean deleting = live.isPresent() && live.get().object().isDeleting();
    if (deleting && live.get().isStorage()) {
      Deque<KeyValue> only = new ArrayDeque<>(List.of(live.get().pair()));
      return new Source("the pending deletion", only.getFirst().getModRevision(), 0, only::poll);
    }
    Source state;
    if (snapshot != null || millis > 0) {
      // The printed command must also be able to go further back than the backup of that time.
      String named = saved.id;
      state = source(session, target, millis);
      saved.id = saved.own ? named : saved.id;
    } else if (revision > 0) {
      state = saved.at(target, revision);
    } else {
      Instant now = PointInTime.systemClock().instant();
      state = saved.at(target, history.lastDeletion(wanted, live, now) - 1);
    }
    return history.named(wanted, state, snapshot != null || millis > 0 || revision > 0, apply);
  }

  private Source source(Session origin, KeyRange from, long millis)
      throws IOException, InterruptedException {
    if (snapshot != null) {
      return saved.openSnapshot(snapshot, revision);
    } else if (saved.backup != null) {
      return saved.open(revision, millis);
    } else if (other.given().namesCluster()) {
      return Source.live("the other cluster", origin, from, revision, millis);
    }
    Source live = Source.live("the history", origin, from, revision, millis);
    findPlan(live.revision());
    boolean lost = !kept.exists() && !Source.isReadable(origin, from, live.revision());
    return lost ? saved.at(from, live.revision()) : live;
  }

  private void findPlan(long at) throws IOException {
    Path own = saved.temporary.directory();
    String sources = commands().options(name -> name.matches("--from-.*|--cluster|--id"));
    String request = List.of(identity, key, leases, sources).toString();
    base = apply ? kept.find(own, request, at, !baseGiven) : base;
    if (!continued && kept.file != null) {
      continued = true;
      warn("continuing the interrupted run that has saved " + kept.file);
    }
  }

  private void restore(Session session, Source source, boolean own, Path plan, Report report)
      throws IOException, InterruptedException {
    LaterDeletions deleted = new LaterDeletions(session, target, base);
    long now = deleted.catchUp();
    // The reverse of a continued run must also cover its earlier parts.
    long before = continued ? base : now;
    Planner planner = new Planner(session, base, deleted, leases, own);
    if (kept.exists() && kubernetes) {
      // An address, a volume or an owner may have gone since the interruption.
      try (var in = kept.open();
          var out = new BufferedOutputStream(Files.newOutputStream(plan))) {
        KeyStream planned = () -> KeyValue.parseDelimitedFrom(in);
        objects.plan(planner, target, planned, out, report);
      }
      objects.checkCollector(true, report);
      write(plan, session, deleted, report, before, false);
      return;
    } else if (kept.exists() && (!deleted.complete || saved.isGiven())) {
      write(copySaved(plan), session, deleted, report, before, false);
      return;
    }
    refuse(baseGiven && !deleted.complete, STALE_BASE);
    long bytes = 0;
    OutputStream file = apply ? Files.newOutputStream(plan) : OutputStream.nullOutputStream();
    try (OutputStream out = new BufferedOutputStream(file)) {
      if (kubernetes) {
        objects.plan(planner, target, renamed(source.keys()), out, report);
      } else {
        bytes = planner.run(renamed(source.keys()), session.keys(target, 0)::next, out, report);
      }
    } catch (StatusRuntimeException failed) {
      if (!kept.exists() || !EtcdError.COMPACTED.is(failed.getStatus())) {
        throw failed;
      }
      write(copySaved(plan), session, deleted, report, before, false);
      return;
    }
    String hash = "%08x".formatted(sourceHash.getValue());
    refuse(
        expectedHash != null && !expectedHash.equals(hash),
        "the source differs from the preview, so nothing was written; preview again");
    long creates = report.count(Action.CREATE);
    long changes =
        Stream.of(Action.CHANGE, Action.CANCEL, Action.REPLACE).mapToLong(report::count).sum();
    long deletes = report.count(Action.DELETE);
    long total = creates + changes + deletes;
    if (report.hasDeleting) {
      warn("Kubernetes will delete the objects marked 'being deleted' again; use --kubernetes");
    }
    int room = report.hasObjects || kubernetes ? 1 : opsMax;
    boolean atomic = total <= 1 || (total <= room && bytes <= PlanWriter.TXN_BYTES_MAX);
    // The replacement of an object takes two transactions.
    atomic &= report.count(Action.REPLACE) == 0;
    String mode = atomic ? "atomic" : "not atomic";
    String counts = creates + " to create, " + changes + " to change, " + deletes + " to delete";
    report.say(counts + " (" + mode + ")", "mode", mode);
    if (report.count(Action.REPLACED) > 0) {
      // A revision would choose a version in the user's place.
      String at = objects.doubts.isEmpty() ? " --rev=" + source.revision() : "";
      String with = at + " --replace --target=" + identity;
      String preview = commands().of(key, name -> !name.matches(NOT_COPIED), with);
      report.say("To preview deleting the replacements, run:\n  " + preview, "preview", preview);
    }
    if (kubernetes) {
      objects.printChoices(this::previewAt, report);
      objects.checkCollector(apply, report);
    }
    if (total > 0 && !(apply && atomic)) {
      String pins = " --rev=" + source.revision() + " --base-rev=" + base + " --apply";
      pins += " --target=" + identity + " --hash=" + hash;
      if (apply) {
        pins += " --plan=" + ShellWords.quote(kept.keep(plan, saved.scratch));
      }
      String backup = saved.id == null ? "" : " --id=" + saved.id;
      String again = commands().of(key, name -> !name.matches(NOT_COPIED), backup + pins);
      String lead = apply ? "After an interruption" : "Nothing was written. To apply this";
      report.say(lead + ", run:\n  " + again, "apply", again);
    }
    if (total > 0 && apply) {
      write(plan, session, deleted, report, before, atomic);
    }
  }

  private String previewAt(String name, long at) {
    String pins = " --rev=" + at + " --target=" + identity;
    return commands().of(name, it -> it.equals("--id") || !it.matches(NOT_COPIED), pins);
  }

  private Path copySaved(Path plan) throws IOException {
    try (var in = kept.open();
        var out = Files.newOutputStream(plan)) {
      in.transferTo(out);
    }
    return plan;
  }

  private void write(
      Path plan,
      Session session,
      LaterDeletions deleted,
      Report report,
      long before,
      boolean atomic)
      throws IOException, InterruptedException {
    if (kubernetes) {
      // The saved changes stay for what a repeated run may bring back.
      continued |= objects.write(report, this::warn);
      String result = report.isIncomplete() ? "Partly done" : "Done";
      report.say(result + ". " + objects.reverse(), "undo", null);
      return;
    }
    PlanWriter writer = new PlanWriter(session, deleted, report, atomic);
    try {
      writer.run(
          plan, opsMax, new Progress(shell.err(), "writing", Files.size(plan), System::nanoTime));
    } catch (IOException | StatusRuntimeException failed) {
      warn("the run has stopped after " + writer.changes + " confirmed changes");
      throw failed;
    }
    printReverse(writer, before, session, report);
    if (!deleted.complete) {
      warn("a compaction may have hidden that a restored key was created and deleted meanwhile");
    }
  }

  private void printReverse(PlanWriter writer, long before, Session session, Report report)
      throws IOException, InterruptedException {
    var made = writer.revisions;
    boolean alone =
        !continued && !writer.lostResponse && made.getMax() - made.getMin() + 1 == made.getCount();
    String first = " --allow-empty --rev=" + (alone ? made.getMin() - 1 : before);
    String last = " --base-rev=" + (alone ? made.getMax() + " --apply" : session.revision(target));
    String back = commands().of(to, OF_TARGET::contains, first + last + " --target=" + identity);
    String lead =
        alone ? "undo this run" : "preview undoing all writes to the keys during this run";
    report.say("Done. To " + lead + ":\n  " + back, "undo", back);
  }

  /** Moves the keys to the target, and fails if there are none, as after a typing error. */
  private KeyStream renamed(KeyStream keys) {
    ByteString head = ByteString.copyFrom(ArgumentBytes.of(to));
    int length = ArgumentBytes.of(key).length;
    AtomicBoolean mayEnd = new AtomicBoolean(allowEmpty);
    return () -> {
      var pair = keys.next();
      boolean none = !mayEnd.getAndSet(true) && pair == null;
      refuse(
          none,
          "the source has no such key; check KEY, --prefix and the time, or give --allow-empty");
      if (pair == null) {
        return null;
      }
      sourceHash.update(pair.toByteArray());
      ByteString moved = kubernetes ? pair.getKey() : head.concat(pair.getKey().substring(length));
      refuse(moved.isEmpty(), "KEY itself would become the empty key; choose another --to");
      return pair.toBuilder().setKey(moved).build();
    };
  }

  private void warnOf(long keys, String reason) {
    if (keys > 0) {
      warn(keys + " of the keys stay as they are, because " + reason);
    }
  }

  private static void refuse(boolean wrong, String message) {
    if (wrong) {
      throw new IllegalArgumentException(message);
    }
  }
}
