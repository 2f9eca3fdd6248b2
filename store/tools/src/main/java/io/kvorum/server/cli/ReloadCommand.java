package io.kvorum.server.cli;

import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.OptionChange;
import io.kvorum.protocol.v1.ReloadRequest;
import io.kvorum.protocol.v1.ReloadResponse;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code kvorum reload}. */
@Command(
    name = "reload",
    description = {
      "Makes the member at each endpoint read its configuration file and TLS files again.",
      "If a file is invalid, the member keeps its configuration and the exit code is 1."
    })
public final class ReloadCommand extends EachMemberCommand {
  public ReloadCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    try (Session session = open()) {
      Replies<ReloadResponse> replies =
          askAll(session, AdminGrpc.getReloadMethod(), ReloadRequest.getDefaultInstance());
      if (printer.isJson()) {
        printer.line(replies.json("Reload"));
      } else {
        for (Reply<ReloadResponse> reply : replies.list()) {
          print(printer, reply.endpoint() + ": ", reply.response());
        }
      }
      printer.flush();
      return replies.complete() ? 0 : FAILED;
    }
  }

  private static void print(Printer printer, String prefix, ReloadResponse response)
      throws IOException {
    for (OptionChange change : response.getChangedList()) {
      printer.line(prefix + "changed " + describe(change));
    }
    for (OptionChange change : response.getRestartNeededList()) {
      printer.line(prefix + "needs a restart to change " + describe(change));
    }
    if (response.getTlsChanged()) {
      printer.line(prefix + "loaded new TLS files");
    } else if (response.getChangedCount() + response.getRestartNeededCount() == 0) {
      printer.line(prefix + "nothing changed");
    }
  }

  private static String describe(OptionChange change) {
    return change.getName()
        + " from "
        + shown(change.getBefore())
        + " to "
        + shown(change.getAfter());
  }

  private static String shown(String value) {
    return value.isEmpty() ? "the default" : value;
  }
}
