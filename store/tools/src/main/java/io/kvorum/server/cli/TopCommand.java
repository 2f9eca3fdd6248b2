package io.kvorum.server.cli;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.LoadSource;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.protocol.v1.TopResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum top}. */
@Command(
    name = "top",
    description = {
      "Shows which clients load the cluster, with which methods and on which prefixes.",
      "It also lists watchers that lag, recent slow requests, and who holds shared resources."
          + " The exit code is 1 if the load of a member is missing."
    })
public final class TopCommand extends ClientCommand {
  private static final Duration REFRESH = Duration.ofSeconds(2);

  enum Order {
    REQUESTS,
    BYTES,
    TIME
  }

  @Option(
      names = "--by",
      paramLabel = "COLUMN",
      description = "one row for each client, method or prefix (default: all, each combination)")
  private TopTables.Grouping by = TopTables.Grouping.ALL;

  @Option(
      names = "--sort",
      paramLabel = "ORDER",
      description = "requests, bytes or time, which is the sum of latencies (default: time)")
  private Order order = Order.TIME;

  @Option(
      names = "--window",
      paramLabel = "DURATION",
      description = "the period that the rates cover, up to 1m (default: 10s)")
  private Duration window = Duration.ofSeconds(10);

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "rows in each table, up to 1000 (default: 20)")
  private int limit = 20;

  @Option(names = "--local", description = "show only the member that is called")
  private boolean local;

  @Option(names = "--watch", description = "print again every two seconds, until interrupted")
  private boolean watch;

  public TopCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    TopRequest request = request();
    try (Session session = open()) {
      while (true) {
        boolean complete = print(printer, ask(session, request));
        if (!watch) {
          return complete ? 0 : FAILED;
        }
        Thread.sleep(REFRESH);
      }
    }
  }

  private TopRequest request() {
    if (window.toSeconds() < 1 || window.compareTo(Duration.ofMinutes(1)) > 0) {
      throw new IllegalArgumentException("--window must be between 1s and 1m");
    }
    if (limit < 1 || limit > 1_000) {
      throw new IllegalArgumentException("--limit must be between 1 and 1000");
    }
    return TopRequest.newBuilder()
        .setWindowSeconds((int) window.toSeconds())
        .setLimit(limit)
        .setLocal(local)
        .setOrder(
            switch (order) {
              case REQUESTS -> TopRequest.Order.REQUESTS;
              case BYTES -> TopRequest.Order.BYTES;
              case TIME -> TopRequest.Order.TIME;
            })
        .build();
  }

  private static TopResponse ask(Session session, TopRequest request)
      throws IOException, InterruptedException {
    try {
      return session.call(Session.Kind.LOCAL_READ, LoadGrpc.getTopMethod(), request);
    } catch (StatusRuntimeException refused) {
      if (refused.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        throw new IOException(
            "the endpoint does not report its load; it is etcd or a proxy", refused);
      }
      throw refused;
    }
  }

  /** Returns whether every member's load is included. */
  private boolean print(Printer printer, TopResponse top) throws IOException {
    if (printer.isJson()) {
      printer.line(Printer.json(top));
    } else {
      if (watch) {
        printer.line("--- " + Instant.now().truncatedTo(ChronoUnit.SECONDS));
      }
      new TopTables(printer, top).print(by);
    }
    printer.flush();
    boolean complete = true;
    for (LoadSource member : top.getMembersList()) {
      if (!member.getError().isEmpty()) {
        complete = false;
        warn(
            "the load of "
                + TopTables.name(member)
                + " is missing: "
                + TopTables.text(member.getErrorBytes()));
      }
    }
    return complete;
  }
}
