package io.kvorum.server.undo;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.client.PointInTime;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.server.cli.ClientCommand;
import io.kvorum.server.cli.CommandContext;
import io.kvorum.server.cli.JsonList;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Printer;
import io.kvorum.server.cli.Session;
import io.kvorum.server.cli.Table;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum history}. It lists the changes up to the revision that is current at its start. */
@Command(description = "Lists the puts and deletes of a key or a prefix, oldest first.")
public final class HistoryCommand extends ClientCommand {
  private static final int VALUE_BYTES_SHOWN = 60;

  @Parameters(paramLabel = "KEY", description = "the key or prefix")
  private String key;

  @Option(names = "--prefix", description = "list all keys that begin with KEY")
  private boolean prefix;

  @Option(names = "--rev", paramLabel = "REVISION", description = "begin at this revision")
  private long first;

  @Option(names = "--since", paramLabel = "TIME", description = "begin at " + PointInTime.FORMS)
  private String since;

  @Mixin private Differences differences;
  @Mixin private SavedStore saved;

  private final Clock clock = PointInTime.systemClock();
  private final Table table = new Table(1, List.of("REVISION", "TIME", "EVENT", "KEY", "VALUE"));
  private long sinceSecond;
  private boolean found;
  private boolean omitted;
  private JsonList json;

  public HistoryCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    KeyRange range = KeyRange.of(key, null, prefix, false);
    sinceSecond = since == null ? 0 : PointInTime.parse("--since", since, clock).getEpochSecond();
    json = new JsonList(printer, "events", "\n");
    long compacted = 0;
    try (Session session = open();
        SavedStore store = saved) {
      if (TooOldException.callerHasBackups(shell) && startIsCompacted(session, range)) {
        return TooOldException.EXIT_CODE;
      }
      first = Math.max(1, first);
      store.previous = differences.wanted;
      if (store.isGiven()) {
        store.connect(shell, session, session.pin(session.header(range)), range);
        first = Math.max(first, store.startBefore(Instant.ofEpochSecond(sinceSecond)));
      }
      var history = new TimedHistory(session, range, store, this::warn);
      compacted =
          history.read(first, (event, millis) -> print(printer, event, millis), printer::flush);
    }
    if (printer.isJson()) {
      json.end(",\"compact_revision\":" + compacted);
    } else {
      table.print(printer);
    }
    printer.flush();
    if (omitted) {
      warn("the values of Kubernetes Secrets are left out; to print them, add --show-secrets");
    }
    if (compacted > 0 && !saved.isGiven()) {
      String more = TooOldException.callerHasBackups(shell) ? "" : " LOCATION or --from-wal";
      warn("for older changes, add --from-backup" + more);
    }
    if (compacted > saved.lastGapEnd) {
      warn("a compaction has removed the changes before revision " + compacted);
    }
    if (!found && !prefix) {
      warn(
          "no change of exactly this key was found; for the keys that begin with it, add --prefix");
    }
    return 0;
  }

  private boolean startIsCompacted(Session session, KeyRange range)
      throws IOException, InterruptedException {
    long oldest = first > 0 || since != null ? new LiveHistory(session, range, false).oldest() : 0;
    long millis = oldest > first ? Source.timeOf(session, oldest) : 0;
    return oldest > first && (millis == 0 || millis / 1_000 >= sinceSecond);
  }

  private void print(Printer printer, Event event, long millis) throws IOException {
    if (millis != 0 && millis / 1_000 < sinceSecond) {
      return;
    }
    // Each later change is after --since too, even if a wrong clock has dated it before.
    sinceSecond = millis != 0 && millis <= clock.millis() ? 0 : sinceSecond;
    found = true;
    String time = PointInTime.format(Instant.ofEpochMilli(millis), clock.getZone());
    var summary = StoredObject.of(event.getKv().getValue()).summary();
    boolean hidden = event.getType() == Event.EventType.PUT && differences.hides(event.getKv());
    List<String> diff =
        differences.wanted && !event.hasPrevKv() && event.getKv().getVersion() != 1
            ? List.of("(the previous value is compacted)")
            : differences.between(event.getPrevKv(), event.getKv());
    JsonObject object = printer.isJson() ? Printer.json(event) : new JsonObject();
    String below = Report.attach(diff, object);
    if (printer.isJson()) {
      object.remove("prev_kv");
      if (hidden) {
        object.getAsJsonObject("kv").remove("value");
        object.addProperty("hidden", true);
        omitted = true;
      }
      object.addProperty("type", event.getType().name());
      object.addProperty("time", millis == 0 ? null : time);
      summary.ifPresent(text -> object.addProperty("object", text));
      json.add(object);
      return;
    }
    ByteString value = event.getKv().getValue();
    ByteString shown = value.substring(0, Math.min(value.size(), VALUE_BYTES_SHOWN));
    String rest = shown.size() < value.size() ? "... (" + value.size() + " bytes)" : "";
    String cell = summary.orElse(hidden ? "(hidden)" : printer.quoted(shown) + rest);
    table.add(
        List.of(
            Long.toString(event.getKv().getModRevision()),
            millis == 0 ? "unknown" : time,
            event.getType().name(),
            printer.prefix(event.getKv().getKey()),
            (event.getType() == Event.EventType.PUT ? cell : "") + below));
    table.printIfLarge(printer);
  }
}
