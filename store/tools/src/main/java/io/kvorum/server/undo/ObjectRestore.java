package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.KeyStream;
import io.kvorum.kubernetes.ObjectVersion;
import io.kvorum.kubernetes.ObjectWriter;
import io.kvorum.kubernetes.UndoPlan;
import io.kvorum.kubernetes.UndoPlanner;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/** Plans and writes the objects of {@code kvorum undo --kubernetes}. */
final class ObjectRestore {
  private static final int SELECTION_MEBIBYTES_MAX = 128;
  private static final String CONFIRMATION = "--controller-manager-restarted";
  private static final Duration WEBHOOK_PATIENCE = Duration.ofMinutes(2);

  @Option(names = "--replace", description = "delete objects that have taken the old ones' names")
  boolean replace;

  @Option(names = "--only-namespace", paramLabel = "NAME", description = "restore only these")
  Set<String> namespaces = Set.of();

  @Option(names = "--watch", paramLabel = "TIME", description = "how long objects must stay (10s)")
  private Duration watch = Duration.ofSeconds(10);

  @Option(
      names = CONFIRMATION,
      description = "confirm the restart of a kube-controller-manager without a readable Lease")
  private boolean restarted;

  /** As {@link ObjectSource#doubts}. Saved changes have none. */
  Map<ByteString, Long> doubts = Map.of();

  private Session session;
  private KeyRange registry;
  private long base;
  private UndoPlan plan;

  /** Prints the plan, and saves the objects that it writes. */
  void plan(Planner context, KeyRange registry, KeyStream source, OutputStream saved, Report report)
      throws IOException, InterruptedException {
    this.session = context.session();
    this.registry = registry;
    this.base = context.base();
    var options =
        new UndoPlanner.Options(
            base, context.deleted()::contains, replace, doubts.keySet(), SELECTION_MEBIBYTES_MAX);
    KeyStream live = session.keys(registry, 0)::next;
    plan = new UndoPlanner(registry.key(), options).run(narrowed(source), live);
    for (UndoPlan.Step step : plan.steps()) {
      KeyValue now = step.live().map(ObjectVersion::pair).orElse(KeyValue.getDefaultInstance());
      print(step, report.differences.between(now, step.wanted().pair()), report);
      if (step.writes()) {
        step.wanted().pair().writeDelimitedTo(saved);
      }
    }
  }

  /**
   * Prints a command for each version of the objects that are left out for doubt.
   *
   * @param preview makes the command for a name and a revision
   */
  void printChoices(BiFunction<String, Long, String> preview, Report report) throws IOException {
    for (UndoPlan.Step step : plan.steps()) {
      ObjectVersion it = step.wanted();
      // A new namespace stays, but the content of the old one still depends on the choice.
      boolean open = step.action() == UndoPlan.Action.UNSAFE || it.isContainer();
      if (open && doubts.containsKey(it.key())) {
        long updated = it.pair().getModRevision();
        String earlier = preview.apply(it.typedName(), updated - 1);
        report.choice(
            it.key(), updated, earlier, preview.apply(it.typedName(), doubts.get(it.key())));
      }
    }
  }

  private KeyStream narrowed(KeyStream source) {
    return () -> {
      for (KeyValue pair; (pair = source.next()) != null; ) {
        if (namespaces.isEmpty()
            || namespaces.contains(ObjectVersion.of(registry.key(), pair).namespace())) {
          return pair;
        }
      }
      return null;
    };
  }

  private static void print(UndoPlan.Step step, List<String> diff, Report report)
      throws IOException {
    var note = Optional.of(step.note()).filter(text -> !text.isEmpty());
    report.key(Report.Action.valueOf(step.action().name()), step.wanted().key(), note, diff);
  }

  /** Prints the step that keeps the garbage collector from doing harm, or refuses without it. */
  void checkCollector(boolean apply, Report report) throws IOException, InterruptedException {
    if (plan.misleading().isEmpty()) {
      return;
    }
    ControllerManager manager = new ControllerManager(session, registry);
    boolean hasLease = manager.lease().isReadable();
    if (hasLease ? manager.leadsSinceDeletionOf(plan.misleading()) : restarted) {
      return;
    }
    String step =
        "The garbage collector remembers deleted owners, and could delete their objects again."
            + " Restart kube-controller-manager first"
            + (hasLease ? ":\n  " + ControllerManager.RESTART : ", and add " + CONFIRMATION + ".");
    report.say(step, "first", hasLease ? ControllerManager.RESTART : CONFIRMATION);
    if (apply) {
      throw new IOException(
          "nothing was written, because no restart of kube-controller-manager has followed the"
              + " deletion; restart it as shown above, and repeat this command");
    }
  }

  /** Returns whether an object had to be left out, which a repeated run may bring back. */
  boolean write(Report report, Consumer<String> warnings) throws IOException, InterruptedException {
    String time = watch.toMillis() % 1_000 == 0 ? watch.toSeconds() + "s" : watch.toMillis() + "ms";
    report.say("Writing the objects, and then watching them for " + time + ".", "watch", time);
    var writer = new ObjectWriter(new SessionStore(session), base, WEBHOOK_PATIENCE);
    List<UndoPlan.Step> findings = writer.run(plan, watch);
    for (UndoPlan.Step finding : findings) {
      print(finding, List.of(), report);
    }
    // This finding leaves the exit code 0, so a script that discards the report would miss it.
    if (findings.stream().anyMatch(finding -> finding.action() == UndoPlan.Action.EXISTS)) {
      warnings.accept(
          "an encrypted namespace or CRD has changed during this run, which may be another"
              + " deletion; check it with kubectl get");
    }
    return findings.stream().anyMatch(finding -> finding.action() == UndoPlan.Action.UNSAFE);
  }

  /** Returns how to undo the run. */
  String reverse() {
    List<UndoPlan.Step> steps = plan.steps();
    boolean onlyCreates = steps.stream().allMatch(it -> it.action() == UndoPlan.Action.CREATE);
    boolean storage = plan.writes().stream().anyMatch(it -> it.wanted().isStorage());
    boolean replaces = steps.stream().anyMatch(it -> it.action() == UndoPlan.Action.REPLACE);
    return "To undo this run, delete "
        + (onlyCreates ? "the objects with kubectl" : "only the objects marked create")
        + (storage ? ", and first set their PVs to Retain." : ".")
        + (replaces ? " kvorum deleted lists the objects that it has replaced." : "");
  }

  private record SessionStore(Session session) implements ObjectWriter.Store {
    @Override
    public KeyValue get(ByteString key) throws IOException, InterruptedException {
      return session.keys(new KeyRange(key, ByteString.EMPTY), 0).next();
    }

    @Override
    public boolean commit(TxnRequest txn) throws IOException, InterruptedException {
      try {
        return session.call(Session.Kind.WRITE, KVGrpc.getTxnMethod(), txn).getSucceeded();
      } catch (StatusRuntimeException | ConnectException failed) {
        Status status = Status.fromThrowable(failed);
        boolean lost = failed instanceof ConnectException || Calls.isUnreachable(status);
        if (!lost && !EtcdError.TOO_MANY_REQUESTS.is(status)) {
          throw failed;
        }
        pause(Duration.ofSeconds(1));
        return false;
      }
    }

    @Override
    public void pause(Duration time) throws InterruptedException {
      Thread.sleep(time);
    }
  }
}
