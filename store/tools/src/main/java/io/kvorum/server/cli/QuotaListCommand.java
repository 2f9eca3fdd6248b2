package io.kvorum.server.cli;

import io.kvorum.protocol.v1.KeyUsage;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.protocol.v1.QuotaListRequest;
import io.kvorum.protocol.v1.QuotaListResponse;
import io.kvorum.protocol.v1.QuotaStatus;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.server.migrate.Progress;
import io.kvorum.server.quota.PrefixText;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code kvorum quota list}, which is also what {@code kvorum quota} does. */
@Command(
    name = "quota list",
    description = {
      "Lists the quotas by prefix, and how much of each is used.",
      "To change them, see quota set --help and quota delete --help."
    })
public final class QuotaListCommand extends ClientCommand {
  private static final String NONE = "-";

  public QuotaListCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    QuotaListResponse response;
    try (Session session = open()) {
      response =
          session.call(
              Session.Kind.LINEARIZABLE_READ,
              QuotasGrpc.getListMethod(),
              QuotaListRequest.getDefaultInstance());
    }
    if (printer.isJson()) {
      printer.line(Printer.json(response));
    } else {
      Table table =
          new Table(5, List.of("USED", "LIVE", "MAX BYTES", "KEYS", "MAX KEYS", "PREFIX", "OWNER"));
      response.getQuotasList().forEach(status -> table.add(row(printer, status)));
      table.print(printer);
    }
    printer.flush();
    return 0;
  }

  private static List<String> row(Printer printer, QuotaStatus status) {
    Quota quota = status.getQuota();
    KeyUsage usage = status.getUsage();
    long percent =
        Math.max(
            percent(usage.getLiveBytes(), quota.getMaxBytes()),
            percent(usage.getKeys(), quota.getMaxKeys()));
    return List.of(
        percent + "%",
        Progress.size((double) usage.getLiveBytes()),
        quota.getMaxBytes() == 0 ? NONE : Progress.size((double) quota.getMaxBytes()),
        Long.toString(usage.getKeys()),
        quota.getMaxKeys() == 0 ? NONE : Long.toString(quota.getMaxKeys()),
        printer.prefix(quota.getPrefix()),
        quota.getOwner().isEmpty() ? NONE : PrefixText.of(quota.getOwnerBytes()));
  }

  private static long percent(long used, long limit) {
    return limit == 0 ? 0 : 100 * used / limit;
  }
}
