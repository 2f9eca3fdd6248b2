package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.KeyUsage;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.protocol.v1.QuotaSetRequest;
import io.kvorum.protocol.v1.QuotaSetResponse;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.server.config.ArgumentBytes;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum quota set}. */
@Command(
    name = "quota set",
    description = {
      "Limits the bytes or keys below a prefix. It replaces the prefix's whole quota.",
      "After the first quota, the cluster cannot go back to a release without quotas."
    })
public final class QuotaSetCommand extends ClientCommand {
  private static final Pattern SIZE = Pattern.compile("(\\d+(?:\\.\\d+)?) ?(?:([kKMGT])(i)?)?B?");
  private static final String UNITS = "KMGT";

  @Parameters(index = "0", paramLabel = "PREFIX", description = "the prefix, or \"\" for all keys")
  private String prefix;

  @Option(
      names = "--max-bytes",
      paramLabel = "SIZE",
      description = "the limit on live bytes, such as 500000, 100Mi or 2GB (default: none)")
  private String maxBytes = "0";

  @Option(names = "--max-keys", paramLabel = "N", description = "the limit on keys (default: none)")
  private long maxKeys;

  @Option(
      names = "--owner",
      paramLabel = "TEXT",
      description = "a note that says who manages this quota")
  private String owner = "";

  public QuotaSetCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    Quota quota =
        Quota.newBuilder()
            .setPrefix(ByteString.copyFrom(ArgumentBytes.of(prefix)))
            .setMaxBytes(bytes(maxBytes))
            .setMaxKeys(maxKeys)
            .setOwner(owner)
            .build();
    if (quota.getMaxBytes() == 0 && maxKeys == 0) {
      throw new IllegalArgumentException("give --max-bytes or --max-keys, with a limit above 0");
    }
    QuotaSetResponse response;
    try (Session session = open()) {
      response =
          session.call(
              Session.Kind.WRITE,
              QuotasGrpc.getSetMethod(),
              QuotaSetRequest.newBuilder().setQuota(quota).build());
    }
    printer.line(printer.isJson() ? Printer.json(response) : "OK");
    printer.flush();
    KeyUsage used = response.getUsage();
    if ((maxKeys > 0 && used.getKeys() >= maxKeys)
        || (quota.getMaxBytes() > 0 && used.getLiveBytes() >= quota.getMaxBytes())) {
      warn(
          "the prefix is already full (keys: %d, live: %s), so writes that grow it are refused"
              .formatted(used.getKeys(), Progress.size((double) used.getLiveBytes())));
    }
    return 0;
  }

  /** Parses a size with the units of Kubernetes: M is 1000 * 1000, and Mi is 1024 * 1024. */
  static long bytes(String text) {
    Matcher size = SIZE.matcher(text);
    if (size.matches()) {
      int power = size.group(2) == null ? 0 : UNITS.indexOf(size.group(2).replace('k', 'K')) + 1;
      BigDecimal unit = BigDecimal.valueOf(size.group(3) == null ? 1000 : 1024).pow(power);
      BigDecimal bytes = new BigDecimal(size.group(1)).multiply(unit);
      if (bytes.toBigInteger().bitLength() < Long.SIZE
          && (bytes.signum() == 0 || bytes.longValue() > 0)) {
        return bytes.longValue();
      }
    }
    throw new IllegalArgumentException(
        "--max-bytes must be a size such as 500000, 100Mi or 2GB, not " + text);
  }
}
