package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.KeyUsage;
import io.kvorum.protocol.v1.UsageGrpc;
import io.kvorum.protocol.v1.UsageNode;
import io.kvorum.protocol.v1.UsageRequest;
import io.kvorum.protocol.v1.UsageResponse;
import io.kvorum.server.config.ArgumentBytes;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum usage}. */
@Command(
    name = "usage",
    description = {
      "Shows the keys and bytes below a prefix as a tree, largest first.",
      "LIVE is the size of the current versions. HISTORY is what a compaction can free."
    })
public final class UsageCommand extends ClientCommand {
  private static final String INDENT = "  ";

  private enum Order {
    BYTES,
    KEYS,
    NAME
  }

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "the prefix (default: all keys)")
  private String prefix = "";

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "levels to show, at most 8 (default: 2)")
  private int depth = 2;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "entries to show below each prefix, at most 1000 (default: 10)")
  private int limit = 10;

  @Option(names = "--sort", paramLabel = "ORDER", description = "bytes (default), keys or name")
  private Order order = Order.BYTES;

  @Option(
      names = "--separator",
      paramLabel = "CHARACTER",
      description = "the character that ends a level (default: /)")
  private String separator = "/";

  public UsageCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    if (depth < 1 || limit < 1) {
      throw new IllegalArgumentException("--depth and --limit must be at least 1");
    }
    UsageRequest request =
        UsageRequest.newBuilder()
            .setPrefix(ByteString.copyFrom(ArgumentBytes.of(prefix)))
            .setDepth(depth)
            .setLimit(limit)
            .setOrder(
                switch (order) {
                  case BYTES -> UsageRequest.Order.BYTES;
                  case KEYS -> UsageRequest.Order.KEYS;
                  case NAME -> UsageRequest.Order.NAME;
                })
            .setSeparator(ByteString.copyFrom(ArgumentBytes.of(separator)))
            .build();
    UsageResponse response;
    try (Session session = open()) {
      response = session.call(Session.Kind.LOCAL_READ, UsageGrpc.getTreeMethod(), request);
    }
    if (printer.isJson()) {
      printer.line(Printer.json(response));
    } else {
      Table table = new Table(4, List.of("TOTAL", "LIVE", "HISTORY", "KEYS", "NAME"));
      add(table, printer, response.getRoot(), "");
      table.print(printer);
    }
    printer.flush();
    if (response.getRestricted()) {
      warn("the sizes cover only the keys that you may read");
    }
    if (response.getTruncated()) {
      warn(
          "the tree is too large to show whole; give a longer prefix, or lower --depth or --limit");
    }
    return 0;
  }

  private static void add(Table table, Printer printer, UsageNode node, String indent) {
    boolean deleted = node.getIsKey() && node.getUsage().getKeys() == 0;
    table.add(
        row(
            node.getUsage(),
            indent + printer.prefix(node.getName()) + (deleted ? " (deleted)" : "")));
    node.getChildrenList().forEach(child -> add(table, printer, child, indent + INDENT));
    if (node.getOmittedChildren() > 0) {
      table.add(
          row(node.getOmitted(), indent + INDENT + "(" + node.getOmittedChildren() + " more)"));
    }
  }

  private static List<String> row(KeyUsage usage, String name) {
    return List.of(
        Progress.size((double) (usage.getLiveBytes() + usage.getHistoryBytes())),
        Progress.size((double) usage.getLiveBytes()),
        Progress.size((double) usage.getHistoryBytes()),
        Long.toString(usage.getKeys()),
        name);
  }
}
