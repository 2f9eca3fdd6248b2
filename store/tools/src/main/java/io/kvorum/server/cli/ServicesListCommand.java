package io.kvorum.server.cli;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.client.Followed;
import io.kvorum.client.PageSize;
import io.kvorum.client.registration.InstancePage;
import io.kvorum.client.registration.InstanceState;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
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
  private static final int SORTED_SERVICES_MAX = 10_000;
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

  /** The number of entries that exceed a limit. */
  private long skipped;

  private interface Action<T> {
    void accept(T value) throws IOException;
  }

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
  protected int run(Printer printer) throws IOException, InterruptedException {
    if (service == null && !instances) {
      printServices(printer);
    } else if (printer.isJson()) {
      JsonList list = new JsonList(printer, "instances", "\n");
      forEachInstance(row -> list.add(row.json()));
      list.end();
    } else {
      Table table = new Table(0, InstanceRow.HEADINGS);
      forEachInstance(row -> {
        table.add(row.cells(printer));
        table.printIfLarge(printer);
      });
      table.print(printer);
    }
    printer.flush();
    if (skipped > 0) {
      warn(
          skipped
              + (skipped == 1 ? " entry exceeds" : " entries exceed")
              + " a limit that consumers enforce; --instances shows which");
    }
    return 0;
  }

  private void printServices(Printer printer) throws IOException, InterruptedException {
    if (printer.isJson()) {
      JsonList list = new JsonList(printer, "services", "");
      forEachService(entry -> list.add(json(entry.getKey(), entry.getValue())));
      list.end();
    } else {
      Table table = new Table(0, List.of("SERVICE", "SERVING", "DRAINED"));
      forEachService(entry -> {
        table.add(
            List.of(
                InstanceRow.cell(printer, entry.getKey()),
                Long.toString(entry.getValue().serving()),
                Long.toString(entry.getValue().drained())));
        table.printIfLarge(printer);
      });
      table.print(printer);
    }
  }

  /** Sorts the services by name, in blocks of up to {@value #SORTED_SERVICES_MAX}. */
  private void forEachService(Action<Map.Entry<ByteString, Counts>> action)
      throws IOException, InterruptedException {
    Map<ByteString, Counts> services =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    forEachInstance(row -> {
      InstanceState.Status status = row.state().status();
      if (status == InstanceState.Status.SERVING) {
        services.merge(row.service(), new Counts(1, 0), Counts::plus);
      } else if (status == InstanceState.Status.DRAINED) {
        services.merge(row.service(), new Counts(0, 1), Counts::plus);
      }
      if (services.size() > SORTED_SERVICES_MAX) {
        // Later keys can belong only to this service, or to one that it is nested in.
        ByteString path = row.service().concat(SLASH);
        for (ByteString name : List.copyOf(services.keySet())) {
          if (!name.isEmpty() && !path.startsWith(name.concat(SLASH))) {
            action.accept(Map.entry(name, services.remove(name)));
          }
        }
      }
    });
    for (Map.Entry<ByteString, Counts> entry : services.entrySet()) {
      action.accept(entry);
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
  private void forEachInstance(Action<InstanceRow> action)
      throws IOException, InterruptedException {
    ByteString prefix = prefix();
    ByteString listed = service == null ? prefix : prefix.concat(bytes(service)).concat(SLASH);
    RangeRequest.Builder range =
        RangeRequest.newBuilder().setRangeEnd(listed.isEmpty() ? ZERO : Followed.behind(listed));
    PageSize size = PageSize.growingTo(PAGE_KEYS);
    try (Session session = open()) {
      Optional<ByteString> from = Optional.of(listed.isEmpty() ? ZERO : listed);
      while (from.isPresent()) {
        range.setKey(from.get());
        InstancePage page = InstancePage.of(session.range(kv -> KeyReader.page(kv, range, size)));
        for (InstanceState state : page.instances()) {
          skipped += state.violation().isPresent() ? 1 : 0;
          action.accept(InstanceRow.of(prefix, state));
        }
        from = page.last().map(last -> last.concat(ZERO));
      }
    }
  }
}
