package io.kvorum.server.cli;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.KubernetesObject;
import io.kvorum.client.PointInTime;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.TimesOfRequest;
import io.kvorum.server.cli.Session.Kind;
import io.kvorum.server.kv.TimesService;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Gatherers;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum history}. It replays a watch up to the revision that is current at its start. */
@Command(description = "Lists the puts and deletes of a key or a prefix, oldest first.")
public final class HistoryCommand extends ClientCommand {
  private static final int VALUE_BYTES_SHOWN = 60;
  private static final Duration POLL = Duration.ofMillis(50);

  @Parameters(paramLabel = "KEY", description = "the key or prefix")
  private String key;

  @Option(names = "--prefix", description = "list all keys that begin with KEY")
  private boolean prefix;

  @Option(names = "--rev", paramLabel = "REVISION", description = "begin at this revision")
  private long first;

  @Option(names = "--since", paramLabel = "TIME", description = "begin at " + PointInTime.FORMS)
  private String since;

  private final Clock clock = PointInTime.systemClock();
  private final Table table = new Table(1, List.of("REVISION", "TIME", "EVENT", "KEY", "VALUE"));
  private final List<Address> timeSources = new ArrayList<>();
  private long sinceSecond;
  private boolean found;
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
    try (Session session = open()) {
      var now = session.header(range);
      timeSources.addAll(session.endpoints());
      var member = session.connection(session.lastUsed);
      for (first = Math.max(1, first); first <= now.getRevision(); compacted = first) {
        try (var watch = member.call(channel -> watch(channel, range, session.commandTimeout))) {
          first = replay(session, watch, now.getRevision(), printer);
        }
        if (first == 0) {
          break;
        }
      }
    }
    if (printer.isJson()) {
      json.end(",\"compact_revision\":" + compacted);
    } else {
      table.print(printer);
    }
    printer.flush();
    if (compacted > 0) {
      warn("a compaction has removed the changes before revision " + compacted);
    }
    if (!found && !prefix) {
      warn(
          "no change of exactly this key was found; for the keys that begin with it, add --prefix");
    }
    return 0;
  }

  private BlockingWatch watch(Channel channel, KeyRange range, Duration timeout) {
    var request = WatchCreateRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    var watch = new BlockingWatch(WatchGrpc.newBlockingV2Stub(channel), "the member has stopped");
    watch.start(request.setStartRevision(first).setFragment(true).build(), timeout);
    return watch;
  }

  /** Returns 0 at the end, or the revision of a compaction that has cancelled the watch. */
  private long replay(Session session, BlockingWatch watch, long last, Printer printer)
      throws IOException, InterruptedException {
    // A member is silent while it scans a long history without a match.
    long pollsMax = session.commandTimeout.plusMinutes(1).dividedBy(POLL);
    for (long polls = 0; polls < pollsMax; polls++) {
      WatchResponse response = watch.next(POLL).orElse(null);
      if (response == null) {
        watch.requestProgress();
        continue;
      } else if (response.getCompactRevision() > first) {
        return response.getCompactRevision();
      } else if (response.getCanceled()) {
        throw WatchEnd.of(response).asRuntimeException();
      }
      List<Event> events = response.getEventsList();
      var wanted = events.stream().filter(event -> event.getKv().getModRevision() <= last);
      for (var page : wanted.gather(Gatherers.windowFixed(TimesService.REVISIONS_MAX)).toList()) {
        long[] millis = times(session, page);
        for (int i = 0; i < millis.length; i++) {
          print(printer, page.get(i), millis[i]);
        }
        printer.flush();
        polls = 0;
      }
      if (events.isEmpty()
          ? response.getHeader().getRevision() >= last
          : events.getLast().getKv().getModRevision() > last) {
        return 0;
      }
    }
    throw new IOException("the member has not sent the whole history; raise --command-timeout");
  }

  /** Asks the endpoints in turn while a time is unknown. One that fails is not asked again. */
  private long[] times(Session session, List<Event> events) throws InterruptedException {
    var request = TimesOfRequest.newBuilder();
    events.forEach(event -> request.addRevisions(event.getKv().getModRevision()));
    long[] millis = new long[events.size()];
    for (int i = 0; i < timeSources.size() && Arrays.stream(millis).anyMatch(t -> t == 0); ) {
      List<Address> one = List.of(timeSources.get(i));
      try {
        var known =
            session.call(one, Kind.LOCAL_READ, TimesGrpc.getTimesOfMethod(), request.build());
        Arrays.setAll(millis, at -> Math.max(millis[at], known.getTimesMillis(at)));
        i++;
      } catch (StatusRuntimeException | IOException failed) {
        warn(timeSources.remove(i) + " provides no times: " + failed.getMessage());
      }
    }
    return millis;
  }

  private void print(Printer printer, Event event, long millis) throws IOException {
    if (millis != 0 && millis / 1_000 < sinceSecond) {
      return;
    }
    found = true;
    String time = PointInTime.format(Instant.ofEpochMilli(millis), clock.getZone());
    var summary = KubernetesObject.summary(event.getKv().getValue());
    if (printer.isJson()) {
      JsonObject object = Printer.json(event);
      object.addProperty("type", event.getType().name());
      object.addProperty("time", millis == 0 ? null : time);
      summary.ifPresent(text -> object.addProperty("object", text));
      json.add(object);
      return;
    }
    ByteString value = event.getKv().getValue();
    ByteString shown = value.substring(0, Math.min(value.size(), VALUE_BYTES_SHOWN));
    String rest = shown.size() < value.size() ? "... (" + value.size() + " bytes)" : "";
    table.add(
        List.of(
            Long.toString(event.getKv().getModRevision()),
            millis == 0 ? "unknown" : time,
            event.getType().name(),
            printer.prefix(event.getKv().getKey()),
            event.getType() == Event.EventType.PUT
                ? summary.orElse(printer.quoted(shown) + rest)
                : ""));
    table.printIfLarge(printer);
  }
}
