package io.kvorum.server.cli;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.Backoff;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Headers;
import io.kvorum.client.TransportErrors;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.server.config.ArgumentBytes;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code kvorum watch}. Once the watch exists, it outlives the loss of a member or of the leader:
 * it is created again at the next revision, so no event is lost or printed twice.
 */
@Command(
    name = "watch",
    customSynopsis = "kvorum watch [OPTIONS] KEY [RANGE_END] [-- PROGRAM [ARGUMENT...]]",
    description = {
      "Prints the changes of a key or a range of keys until it is stopped.",
      "PROGRAM is run for each event, with ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE,"
          + " ETCD_WATCH_KEY and ETCD_WATCH_VALUE."
    })
public final class WatchCommand extends ClientCommand {
  /** etcdctl's exit code for a watch that the server has cancelled. */
  private static final int CANCELLED = 5;

  private static final long PAUSE_MILLIS_MAX = 1_000;

  @Parameters(
      paramLabel = "KEY [RANGE_END]",
      description = "the key, or the range (default: ETCDCTL_WATCH_KEY, ETCDCTL_WATCH_RANGE_END)")
  private List<String> words = new ArrayList<>();

  @Option(names = "--prefix", description = "watch all keys that begin with KEY")
  private boolean prefix;

  @Option(names = "--rev", paramLabel = "REVISION", description = "begin at this past revision")
  private long nextRevision;

  @Option(names = "--prev-kv", description = "also print the previous key and value")
  private boolean previous;

  @Option(names = "--progress-notify", description = "print periodic progress notifications")
  private boolean progress;

  private List<String> program = List.of();
  private boolean created;
  private boolean interruptionReported;

  public WatchCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    KeyRange range = readArguments();
    Backoff backoff = new Backoff(new Random(), Backoff.FIRST_MILLIS, PAUSE_MILLIS_MAX);
    try (Session session = open()) {
      List<Address> untried = new ArrayList<>(session.endpoints());
      Address member = session.connect(untried);
      long deadline = System.nanoTime() + session.commandTimeout.toNanos();
      while (true) {
        try {
          return follow(
              session.connection(member).call(channel -> create(channel, range)), printer);
        } catch (StatusRuntimeException failed) {
          Calls.throwIfInterrupted();
          Status status = failed.getStatus();
          if (!isWorthRetrying(status) || (!created && System.nanoTime() - deadline > 0)) {
            throw failed;
          }
          if (created && !interruptionReported) {
            interruptionReported = true;
            warn(member + ": " + TransportErrors.reason(status) + "; reconnecting");
          }
        }
        Thread.sleep(backoff.nextMillis());
        try {
          member = session.next(member, untried, session.endpoints());
        } catch (ConnectException stillDown) {
          // A watch waits for its cluster for as long as the user lets it run.
        }
      }
    }
  }

  private static boolean isWorthRetrying(Status status) {
    return Calls.isTemporary(status) && !Calls.isTooLarge(status) && !Calls.isRefusal(status);
  }

  /** Splits the words into the range and the program, which "--" separates. */
  private KeyRange readArguments() {
    List<String> given = arguments();
    int separator = given.indexOf("--");
    if (separator >= 0) {
      program = given.subList(separator + 1, given.size());
      program.forEach(word -> ArgumentBytes.requireText("the command after --", word));
    }
    List<String> keys = new ArrayList<>(words.subList(0, words.size() - program.size()));
    if (keys.isEmpty()) {
      for (String variable : List.of("ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END")) {
        String value = shell.environment().getOrDefault(variable, "");
        if (value.isEmpty()) {
          break;
        }
        keys.add(value);
      }
    }
    if (keys.isEmpty() || keys.size() > 2) {
      throw new IllegalArgumentException(
          "give KEY and at most one RANGE_END; --prefix '' watches all keys");
    }
    return KeyRange.of(keys.getFirst(), keys.size() == 2 ? keys.getLast() : null, prefix, false);
  }

  /** Waits for the first response, because an expired token is reported there. */
  private BlockingWatch create(Channel channel, KeyRange range) {
    WatchCreateRequest.Builder request =
        WatchCreateRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.end())
            .setStartRevision(nextRevision)
            .setPrevKv(previous)
            .setProgressNotify(progress);
    BlockingWatch stream =
        new BlockingWatch(
            WatchGrpc.newBlockingV2Stub(Headers.withLeader(channel)),
            "the member ended the stream");
    WatchResponse response = stream.start(request.build(), BlockingWatch.NO_TIMEOUT);
    if (nextRevision == 0) {
      nextRevision = response.getHeader().getRevision() + 1;
    }
    if (interruptionReported) {
      warn("resumed at revision " + nextRevision);
    }
    created = true;
    interruptionReported = false;
    return stream;
  }

  private int follow(BlockingWatch stream, Printer printer)
      throws IOException, InterruptedException {
    while (true) {
      WatchResponse response = stream.next();
      if (response.getCompactRevision() != 0) {
        return fail(
            CANCELLED,
            EtcdError.COMPACTED.text()
                + " (the oldest revision is "
                + response.getCompactRevision()
                + ")");
      }
      if (response.getCanceled()) {
        return fail(CANCELLED, Calls.reason(WatchEnd.of(response)));
      }
      print(printer, response);
      List<Event> events = response.getEventsList();
      long seen =
          events.isEmpty()
              ? response.getHeader().getRevision()
              : events.getLast().getKv().getModRevision();
      nextRevision = Math.max(nextRevision, seen + 1);
      for (Event event : program.isEmpty() ? List.<Event>of() : events) {
        execute(response.getHeader().getRevision(), event);
      }
    }
  }

  private static void print(Printer printer, WatchResponse response) throws IOException {
    if (response.getEventsCount() == 0 && !printer.isJson()) {
      printer.line("progress notify: " + response.getHeader().getRevision());
    }
    if (printer.isJson()) {
      JsonObject fields = Printer.json(response);
      JsonObject json = new JsonObject();
      json.add("Header", fields.get("header"));
      json.add("Events", fields.has("events") ? fields.get("events") : new JsonArray());
      json.addProperty("CompactRevision", 0);
      json.addProperty("Canceled", false);
      json.addProperty("Created", false);
      json.addProperty("CancelReason", "");
      printer.line(json);
    } else {
      for (Event event : response.getEventsList()) {
        printer.line(event.getType());
        if (event.hasPrevKv()) {
          printer.pair(event.getPrevKv());
        }
        printer.pair(event.getKv());
      }
    }
    printer.flush();
  }

  private void execute(long revision, Event event) throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(program).inheritIO();
    Map<String, String> variables = builder.environment();
    variables.put("ETCD_WATCH_REVISION", Long.toString(revision));
    variables.put("ETCD_WATCH_EVENT_TYPE", '"' + event.getType().name() + '"');
    variables.put("ETCD_WATCH_KEY", GoQuoting.quote(event.getKv().getKey()));
    variables.put("ETCD_WATCH_VALUE", GoQuoting.quote(event.getKv().getValue()));
    int exitCode = builder.start().waitFor();
    if (exitCode != 0) {
      throw new IOException(program.getFirst() + " ended with exit code " + exitCode);
    }
  }
}
