package io.kvorum.server.cli;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.client.Followed;
import io.kvorum.client.registration.InstancePage;
import io.kvorum.client.registration.InstanceState;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum services list}, which is also what {@code kvorum services} does. */
@Command(
    name = "services list",
    description = {
      "Lists the registered services, or the instances of one.",
      "To change an instance, see services drain, services restore and services weight."
    })
public final class ServicesListCommand extends ServicesCommand {
  private static final int PAGE_KEYS = 2_000;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "SERVICE",
      description = "list its instances")
  private String service;

  @Option(
      names = "--instances",
      fallbackValue = "true",
      description = "list the instances of all services")
  private boolean instances;

  /** The number of a service's instances that are serving, and that are drained. */
  private record Counts(long serving, long drained) {
    Counts plus(Counts other) {
      return new Counts(serving + other.serving, drained + other.drained);
    }
  }

  public ServicesListCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  int run(Printer printer) throws IOException, InterruptedException {
    if (service == null && !instances) {
      printServices(printer);
    } else if (printer.isJson()) {
      printInstancesAsJson(printer);
    } else {
      Table table = new Table(0, InstanceRow.HEADINGS);
      forEachInstance(row -> table.add(row.cells(printer)));
      table.print(printer);
    }
    printer.flush();
    return 0;
  }

  /** Prints nothing before all pages have been read, so that a failure leaves no partial JSON. */
  private void printInstancesAsJson(Printer printer) throws IOException, InterruptedException {
    List<String> objects = new ArrayList<>();
    forEachInstance(row -> objects.add(row.json().toString()));
    printer.line("{\"instances\":[");
    for (int i = 0; i < objects.size(); i++) {
      printer.line(objects.get(i) + (i < objects.size() - 1 ? "," : ""));
    }
    printer.line("]}");
  }

  private void printServices(Printer printer) throws IOException, InterruptedException {
    Map<ByteString, Counts> services =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    forEachInstance(
        row -> {
          InstanceState.Status status = row.state().status();
          if (status == InstanceState.Status.SERVING) {
            services.merge(row.service(), new Counts(1, 0), Counts::plus);
          } else if (status == InstanceState.Status.DRAINED) {
            services.merge(row.service(), new Counts(0, 1), Counts::plus);
          }
        });
    if (printer.isJson()) {
      JsonArray all = new JsonArray();
      services.forEach((name, counts) -> all.add(json(name, counts)));
      printer.line("{\"services\":" + all + "}");
    } else {
      Table table = new Table(0, List.of("SERVICE", "SERVING", "DRAINED"));
      services.forEach(
          (name, counts) ->
              table.add(
                  List.of(
                      InstanceRow.cell(printer, name),
                      Long.toString(counts.serving()),
                      Long.toString(counts.drained()))));
      table.print(printer);
    }
  }

  private static JsonObject json(ByteString name, Counts counts) {
    JsonObject json = new JsonObject();
    json.addProperty("service", name.toStringUtf8());
    json.addProperty("serving", counts.serving());
    json.addProperty("drained", counts.drained());
    return json;
  }

  /** Each page is read at the newest revision, so a compaction cannot interrupt a long list. */
  private void forEachInstance(Consumer<InstanceRow> action)
      throws IOException, InterruptedException {
    ByteString prefix = prefix();
    ByteString listed = service == null ? prefix : prefix.concat(bytes(service)).concat(SLASH);
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setRangeEnd(listed.isEmpty() ? ZERO : Followed.behind(listed))
            .setLimit(PAGE_KEYS);
    try (Session session = open()) {
      Optional<ByteString> from = Optional.of(listed.isEmpty() ? ZERO : listed);
      while (from.isPresent()) {
        InstancePage page =
            InstancePage.of(
                session.call(
                    Session.Kind.LINEARIZABLE_READ,
                    KVGrpc.getRangeMethod(),
                    range.setKey(from.get()).build()));
        page.instances().forEach(state -> action.accept(InstanceRow.of(prefix, state)));
        from = page.last().map(last -> last.concat(ZERO));
      }
    }
  }
}
