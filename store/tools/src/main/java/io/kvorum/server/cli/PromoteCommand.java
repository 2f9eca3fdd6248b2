package io.kvorum.server.cli;

import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.PromoteResponse;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum promote}. */
@Command(
    name = "promote",
    description = {
      "Turns a standby into a cluster that accepts writes.",
      "The standby waits for its source's last revision and compares the data. If the source still"
          + " changes or cannot be reached, nothing happens and the exit code is 1."
    })
public final class PromoteCommand extends ClientCommand {
  @Option(
      names = "--force",
      description = "do not ask the source; writes that the standby has not received are lost")
  private boolean force;

  @Option(
      names = "--quiet-time",
      paramLabel = "DURATION",
      description = "how long the source must have been without a change (default: 1s)")
  private Duration quietTime = Duration.ofSeconds(1);

  public PromoteCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  int run(Printer printer) throws IOException, InterruptedException {
    StandbyCommand.allowForComparison(this);
    try (Session session = open()) {
      PromoteRequest request =
          PromoteRequest.newBuilder()
              .setForce(force)
              .setQuietMillis(Math.max(1, quietTime.toMillis()))
              .build();
      PromoteResponse response =
          session.call(Session.Kind.WRITE, StandbyGrpc.getPromoteMethod(), request);
      StandbyStatus status = response.getStatus();
      String comparison =
          status.getVerifiedRevision() == status.getPromotedRevision()
              ? "where the source had the same data"
              : "without a comparison with the source";
      printer.line(
          printer.isJson()
              ? Printer.json(response)
              : "promoted at revision " + status.getPromotedRevision() + ", " + comparison);
      printer.flush();
      return 0;
    }
  }
}
