package io.kvorum.server.undo;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.TimesOfRequest;
import io.kvorum.server.backup.HistoryReplay.Sink;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import io.kvorum.server.cli.Session.Kind;
import java.io.Flushable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** Reads the changes of a range with their times, from the backups and then the live history. */
final class TimedHistory {
  /** Takes changes in order. A time is 0 if it is unknown. */
  interface Reader {
    void take(Event event, long millis) throws IOException;
  }

  private final Session session;
  private final KeyRange range;
  private final SavedStore saved;
  private final Consumer<String> warn;
  private final List<Address> timeSources;

  TimedHistory(Session session, KeyRange range, SavedStore saved, Consumer<String> warn) {
    this.session = session;
    this.range = range;
    this.saved = saved;
    this.warn = warn;
    timeSources = new ArrayList<>(saved.own ? session.endpoints() : List.of());
  }

  /** Reads up to the present, and returns the end of the last gap, or 0 if nothing is missing. */
  long read(long first, Reader reader) throws IOException, InterruptedException {
    return read(first, reader, () -> {});
  }

  long read(long first, Reader reader, Flushable afterPage)
      throws IOException, InterruptedException {
    long now = session.revision(range);
    Sink sink =
        (page, known) -> {
          long[] millis = times(page, known);
          for (int i = 0; i < millis.length; i++) {
            reader.take(page.get(i), millis[i]);
          }
          afterPage.flush();
        };
    first = saved.isGiven() ? saved.changes(first, Long.MAX_VALUE, sink) : first;
    var live = new LiveHistory(session, range, saved.previous);
    return Math.max(saved.own ? live.read(first, now, sink) : 0, saved.lastGapEnd);
  }

  /** Asks the endpoints in turn while a time is unknown. One that fails is not asked again. */
  private long[] times(List<Event> events, long logged) throws IOException {
    var request = TimesOfRequest.newBuilder();
    events.forEach(event -> request.addRevisions(event.getKv().getModRevision()));
    long[] millis = new long[events.size()];
    Arrays.fill(millis, logged);
    for (int i = 0; i < timeSources.size() && Arrays.stream(millis).anyMatch(t -> t == 0); ) {
      List<Address> one = List.of(timeSources.get(i));
      try {
        var known =
            session.call(one, Kind.LOCAL_READ, TimesGrpc.getTimesOfMethod(), request.build());
        Arrays.setAll(millis, at -> Math.max(millis[at], known.getTimesMillis(at)));
        i++;
      } catch (StatusRuntimeException | IOException failed) {
        warn.accept(timeSources.remove(i) + " provides no times: " + failed.getMessage());
      } catch (InterruptedException stop) {
        Thread.currentThread().interrupt();
        throw new IOException("the command was interrupted", stop);
      }
    }
    return millis;
  }
}
