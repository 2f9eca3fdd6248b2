package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.Holding;
import io.kvorum.protocol.v1.LaggingWatcher;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.protocol.v1.LoadRow;
import io.kvorum.protocol.v1.LoadSource;
import io.kvorum.protocol.v1.SlowRequest;
import io.kvorum.protocol.v1.TopResponse;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Prints the tables of {@code kvorum top}. Whatever a client has chosen is escaped. */
final class TopTables {
  private static final String OTHER = "(other)";

  enum Grouping {
    ALL,
    CLIENT,
    METHOD,
    PREFIX
  }

  private final Printer printer;
  private final TopResponse top;

  TopTables(Printer printer, TopResponse top) {
    this.printer = printer;
    this.top = top;
  }

  void print(Grouping by) throws IOException {
    LoadRow total = top.getTotal();
    long members = top.getMembersList().stream().filter(m -> m.getError().isEmpty()).count();
    printer.line(
        "%s on %d %s: %s requests/s, %s/s in, %s/s out"
            .formatted(
                top.getOwnLoadOnly() ? "Your own load" : "Load",
                members,
                members == 1 ? "member" : "members",
                rate(total.getRequestsPerSecond()),
                Progress.size(total.getReceivedBytesPerSecond()),
                Progress.size(total.getSentBytesPerSecond())));
    printRows(by);
    if (top.getLaggingWatchersCount() > 0) {
      printLaggingWatchers();
    }
    if (top.getSlowRequestsCount() > 0) {
      printSlowRequests();
    }
    if (top.getHoldingsCount() > 0) {
      printHoldings();
    }
  }

  private void printHoldings() throws IOException {
    Table table = new Table(3, List.of("HELD", "LIMIT", "REFUSED", "RESOURCE", "MEMBER", "HOLDER"));
    for (Holding holding : top.getHoldingsList()) {
      table.add(
          List.of(
              amount(holding.getHeld(), holding),
              amount(holding.getLimit(), holding),
              Long.toString(holding.getRefused()),
              text(holding.getResourceBytes()),
              member(holding.getMemberId()),
              holding.hasClient() ? client(holding.getClient()) : cell(holding.getPrefix())));
    }
    printer.line("\nShared resources:");
    table.print(printer);
  }

  private static String amount(long amount, Holding holding) {
    return switch (holding.getUnit()) {
      case "" -> Long.toString(amount);
      case "bytes" -> Progress.size((double) amount);
      default -> amount + " " + text(holding.getUnitBytes());
    };
  }

  private void printRows(Grouping by) throws IOException {
    List<String> headings =
        new ArrayList<>(List.of("REQ/S", "ERR/S", "QUEUED/S", "IN/S", "OUT/S", "P50", "P99"));
    int numbers = headings.size();
    headings.addAll(
        by == Grouping.ALL ? List.of("CLIENT", "METHOD", "PREFIX") : List.of(by.name()));
    Table table = new Table(numbers, headings);
    List<LoadRow> rows =
        switch (by) {
          case ALL -> top.getRowsList();
          case CLIENT -> top.getClientsList();
          case METHOD -> top.getMethodsList();
          case PREFIX -> top.getPrefixesList();
        };
    rows.forEach(row -> table.add(cells(row, by)));
    printer.line("");
    table.print(printer);
  }

  private static List<String> cells(LoadRow row, Grouping by) {
    List<String> cells =
        new ArrayList<>(
            List.of(
                rate(row.getRequestsPerSecond()),
                rate(row.getErrorsPerSecond()),
                rate(row.getQueuedPerSecond()),
                Progress.size(row.getReceivedBytesPerSecond()),
                Progress.size(row.getSentBytesPerSecond()),
                duration(row.getP50Micros()),
                duration(row.getP99Micros())));
    boolean noClient = row.getClient().equals(LoadClient.getDefaultInstance());
    String client = noClient && row.getOther() ? OTHER : client(row.getClient());
    String method = text(row.getMethodBytes());
    String prefix = row.getOther() ? OTHER : cell(row.getPrefix());
    cells.addAll(
        switch (by) {
          case ALL -> List.of(client, method, prefix);
          case CLIENT -> List.of(client);
          case METHOD -> List.of(method);
          case PREFIX -> List.of(prefix);
        });
    return cells;
  }

  private void printLaggingWatchers() throws IOException {
    Table table =
        new Table(2, List.of("BEHIND", "NEXT REV", "STATE", "MEMBER", "CLIENT", "KEY", "END"));
    for (LaggingWatcher watcher : top.getLaggingWatchersList()) {
      table.add(
          List.of(
              Long.toString(watcher.getLagRevisions()),
              Long.toString(watcher.getNextRevision()),
              watcher.getBlocked() ? "blocked" : "reading",
              member(watcher.getMemberId()),
              client(watcher.getClient()),
              cell(watcher.getKey()),
              cell(watcher.getRangeEnd())));
    }
    printer.line("\nLagging watchers:");
    table.print(printer);
  }

  private void printSlowRequests() throws IOException {
    Table table =
        new Table(
            5,
            List.of(
                "TOOK", "QUEUED", "LIMIT", "COUNT", "OUT", "STARTED", "STATUS", "MEMBER", "CLIENT",
                "METHOD", "KEY", "END"));
    for (SlowRequest slow : top.getSlowRequestsList()) {
      Instant started = Instant.ofEpochMilli(slow.getStartUnixMillis());
      table.add(
          List.of(
              duration(slow.getDurationMicros()),
              duration(slow.getQueuedMicros()),
              slow.getLimit() > 0 ? Long.toString(slow.getLimit()) : "-",
              Long.toString(slow.getCount()),
              Progress.size((double) slow.getResponseBytes()),
              started.truncatedTo(ChronoUnit.SECONDS).toString(),
              text(slow.getCodeBytes()),
              member(slow.getMemberId()),
              client(slow.getClient()),
              text(slow.getMethodBytes()),
              cell(slow.getKey()),
              cell(slow.getRangeEnd())));
    }
    printer.line("\nRecent slow requests:");
    table.print(printer);
  }

  private String member(long id) {
    return top.getMembersList().stream()
        .filter(member -> member.getMemberId() == id)
        .map(TopTables::name)
        .findAny()
        .orElse(Long.toHexString(id));
  }

  static String name(LoadSource member) {
    return member.getName().isEmpty()
        ? Long.toHexString(member.getMemberId())
        : text(member.getNameBytes());
  }

  private static String client(LoadClient client) {
    if (client.getUser().isEmpty()) {
      return text(client.getAddressBytes());
    }
    String user = cell(client.getUserBytes());
    return client.getAddress().isEmpty() ? user : user + "@" + text(client.getAddressBytes());
  }

  /** Returns the bytes without control characters, or a dash if there are none. */
  static String text(ByteString bytes) {
    if (bytes.isEmpty()) {
      return "-";
    }
    String quoted = GoQuoting.quote(bytes);
    return quoted.substring(1, quoted.length() - 1);
  }

  /** Also escapes spaces, so that a client's text cannot pose as further columns. */
  private static String cell(ByteString bytes) {
    return text(bytes).replace(" ", "\\x20");
  }

  private static String rate(double perSecond) {
    return String.format(
        Locale.ROOT, perSecond == 0 || perSecond >= 10 ? "%.0f" : "%.1f", perSecond);
  }

  private static String duration(long micros) {
    if (micros == 0) {
      return "-";
    }
    return micros < 1_000_000
        ? String.format(Locale.ROOT, "%.1fms", micros / 1e3)
        : String.format(Locale.ROOT, "%.2fs", micros / 1e6);
  }
}
