package io.kvorum.server.cli;

import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum get}. */
@Command(name = "get", description = "Reads a key or a range of keys.")
public final class GetCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "KEY", description = "the key, or the first of the range")
  private String key;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "RANGE_END",
      description = "the first key after the range")
  private String end;

  @Option(names = "--prefix", description = "read all keys that begin with KEY")
  private boolean prefix;

  @Option(names = "--from-key", description = "read KEY and all keys after it")
  private boolean fromKey;

  @Option(names = "--keys-only", description = "read only the keys, without values")
  private boolean keysOnly;

  @Option(names = "--print-value-only", description = "print only the values")
  private boolean valuesOnly;

  @Option(names = "--count-only", description = "print the number of keys")
  private boolean countOnly;

  @Option(names = "--limit", paramLabel = "N", description = "read at most this many keys")
  private long limit;

  @Option(names = "--rev", paramLabel = "REVISION", description = "read as of this revision")
  private long revision;

  @Option(names = "--order", paramLabel = "ORDER", description = "sort order: ASCEND or DESCEND")
  private RangeRequest.SortOrder order = RangeRequest.SortOrder.NONE;

  @Option(
      names = "--sort-by",
      paramLabel = "FIELD",
      description = "field to sort by: KEY, VALUE, VERSION, CREATE or MODIFY")
  private SortField sortBy = SortField.KEY;

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description =
          "l for linearizable (default); s for serializable, which needs no leader but may be"
              + " stale")
  private String consistency = "l";

  @Option(
      names = "--min-create-rev",
      paramLabel = "REVISION",
      description = "skip keys created before this revision")
  private long minCreateRevision;

  @Option(
      names = "--max-create-rev",
      paramLabel = "REVISION",
      description = "skip keys created after this revision")
  private long maxCreateRevision;

  @Option(
      names = "--min-mod-rev",
      paramLabel = "REVISION",
      description = "skip keys last modified before this revision")
  private long minModRevision;

  @Option(
      names = "--max-mod-rev",
      paramLabel = "REVISION",
      description = "skip keys last modified after this revision")
  private long maxModRevision;

  /** etcdctl's names for the API's sort targets. */
  private enum SortField {
    KEY,
    VERSION,
    CREATE,
    MODIFY,
    VALUE
  }

  public GetCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    RangeRequest request = request();
    Session.Kind kind =
        request.getSerializable() ? Session.Kind.LOCAL_READ : Session.Kind.LINEARIZABLE_READ;
    try (Session session = open()) {
      print(printer, session.call(kind, KVGrpc.getRangeMethod(), request));
    }
    printer.flush();
    return 0;
  }

  private RangeRequest request() {
    if (!consistency.equals("l") && !consistency.equals("s")) {
      throw new IllegalArgumentException("--consistency must be l or s, not " + consistency);
    }
    if (keysOnly && countOnly) {
      throw new IllegalArgumentException("--keys-only cannot be combined with --count-only");
    }
    KeyRange range = KeyRange.of(key, end, prefix, fromKey);
    return RangeRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.end())
        .setKeysOnly(keysOnly)
        .setCountOnly(countOnly)
        .setLimit(limit)
        .setRevision(revision)
        .setSortOrder(order)
        .setSortTarget(
            sortBy == SortField.MODIFY
                ? RangeRequest.SortTarget.MOD
                : RangeRequest.SortTarget.valueOf(sortBy.name()))
        .setSerializable(consistency.equals("s"))
        .setMinCreateRevision(minCreateRevision)
        .setMaxCreateRevision(maxCreateRevision)
        .setMinModRevision(minModRevision)
        .setMaxModRevision(maxModRevision)
        .build();
  }

  private void print(Printer printer, RangeResponse response) throws IOException {
    if (printer.isJson()) {
      printer.line(Printer.json(response));
    } else if (countOnly) {
      printer.line(response.getCount());
    } else {
      for (KeyValue pair : response.getKvsList()) {
        if (!valuesOnly) {
          printer.bytes(pair.getKey());
        }
        printer.bytes(pair.getValue());
      }
    }
  }
}
