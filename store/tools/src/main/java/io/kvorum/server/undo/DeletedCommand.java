package io.kvorum.server.undo;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.PointInTime;
import io.kvorum.kubernetes.DeletionLog;
import io.kvorum.kubernetes.DeletionLog.Deletion;
import io.kvorum.kubernetes.ObjectName;
import io.kvorum.server.cli.ClientCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Printer;
import io.kvorum.server.cli.Session;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kvorum deleted}. */
@Command(description = "Lists deletions of Kubernetes objects in groups, each with its undo.")
public final class DeletedCommand extends ClientCommand {
  @Option(names = "--since", paramLabel = "TIME", description = "begin at " + PointInTime.FORMS)
  private String since;

  @Option(names = "--etcd-prefix", paramLabel = "PATH", description = "that of kube-apiserver")
  private String etcdPrefix = "/registry";

  @Mixin private SavedStore saved;

  private final Clock clock = PointInTime.systemClock();

  public DeletedCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    KeyRange registry = ObjectSource.registry(etcdPrefix);
    Instant start = since == null ? Instant.EPOCH : PointInTime.parse("--since", since, clock);
    DeletionLog log = new DeletionLog(registry.key(), _ -> false);
    try (Session session = open();
        SavedStore store = saved) {
      Session.Identity target = session.pin(session.header(registry));
      store.previous = true;
      store.connect(shell, session, target, registry);
      var history = new TimedHistory(session, registry, store, this::warn);
      long gapEnd = history.read(store.startBefore(start), log::add);
      long startMillis = start.getEpochSecond() * 1_000;
      List<List<Deletion>> groups =
          log.groups().stream()
              .filter(group -> isRecent(group.getLast().millis(), startMillis))
              .toList();
      String options = commands().options(this::isCopied);
      for (List<Deletion> group : groups) {
        String name = ObjectSource.GROUP + group.getFirst().root() + "-" + group.getLast().root();
        String undo = commands().bound("undo --kubernetes " + name + options, target);
        print(printer, group, undo, log.isUndone(group));
      }
      printer.flush();
      if (groups.isEmpty()) {
        warn("no deletion was found below " + printer.prefix(registry.key()));
      }
      if (gapEnd > 0 && isRecent(Source.timeOf(session, gapEnd), startMillis)) {
        String advice = store.isGiven() ? "" : "; add --from-backup LOCATION or --from-wal";
        warn("the history before revision " + gapEnd + " is incomplete" + advice);
        if (log.unseen() > 0) {
          warn(log.unseen() + " deletions began before that, and are not listed");
        }
      }
    }
    return 0;
  }

  private boolean isCopied(String option) {
    return !option.matches("--(since|write-out|target)")
        && Stream.of(ConnectionFlag.values()).noneMatch(flag -> flag.option().equals(option));
  }

  private static boolean isRecent(long millis, long startMillis) {
    return millis == 0 || millis >= startMillis;
  }

  private void print(Printer printer, List<Deletion> group, String undo, boolean undone)
      throws IOException {
    Map<String, Integer> types = new TreeMap<>();
    Set<String> namespaces = new TreeSet<>();
    for (Deletion deletion : group) {
      ObjectName name = deletion.object().name();
      String custom = deletion.object().isCustom() ? "." + name.group() : "";
      types.merge(name.resource() + custom, 1, Integer::sum);
      namespaces.add(deletion.object().namespace());
    }
    namespaces.remove("");
    long millis = group.getFirst().millis();
    String time =
        millis == 0 ? null : PointInTime.format(Instant.ofEpochMilli(millis), clock.getZone());
    if (printer.isJson()) {
      JsonObject json = new JsonObject();
      json.addProperty("time", time);
      json.add("types", new JsonObject());
      types.forEach(json.getAsJsonObject("types")::addProperty);
      json.add("namespaces", new JsonArray());
      namespaces.forEach(json.getAsJsonArray("namespaces")::add);
      json.addProperty("undo", undo);
      json.addProperty("undone", undone);
      printer.line(json);
      return;
    }
    List<String> counts = new ArrayList<>();
    types.forEach((type, count) -> counts.add(count + " " + type));
    String where = namespaces.isEmpty() ? "" : " in " + String.join(", ", namespaces);
    String summary = printer.prefix(ByteString.copyFromUtf8(String.join(", ", counts) + where));
    String state = undone ? " (undone)" : "";
    printer.line((time == null ? "unknown" : time) + "  " + summary + state + "\n  " + undo);
  }
}
