package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.QuotaDeleteRequest;
import io.kvorum.protocol.v1.QuotaDeleteResponse;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.server.config.ArgumentBytes;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code kvorum quota delete}. */
@Command(
    name = "quota delete",
    description = "Removes the quota of a prefix, and prints 1, or 0 if it had none.")
public final class QuotaDeleteCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "PREFIX", description = "the exact prefix of the quota")
  private String prefix;

  public QuotaDeleteCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    QuotaDeleteRequest request =
        QuotaDeleteRequest.newBuilder()
            .setPrefix(ByteString.copyFrom(ArgumentBytes.of(prefix)))
            .build();
    try (Session session = open()) {
      QuotaDeleteResponse response =
          session.call(Session.Kind.WRITE, QuotasGrpc.getDeleteMethod(), request);
      printer.line(printer.isJson() ? Printer.json(response) : response.getDeleted() ? "1" : "0");
    }
    printer.flush();
    return 0;
  }
}
