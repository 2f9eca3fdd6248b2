package io.kvorum.server.cli;

import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.PromoteResponse;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum promote}. */
@Command(
    name = "promote",
    description = {
      "Turns a standby into a cluster that accepts writes.",
      "The standby waits for its source's last revision and compares the data. If the source still"
          + " changes, has clients that renew leases, or cannot be reached, nothing happens and the"
          + " exit code is 1."
    })
public final class PromoteCommand extends ClientCommand {
  @Option(
      names = "--force",
      description =
          "do not ask the source; writes that the standby has not received are lost, and their"
              + " revisions are skipped")
  private boolean force;

  @Option(
      names = "--quiet-time",
      paramLabel = "DURATION",
      description = "how long the source must have been without a change (default: 1s)")
  private Duration quietTime = Duration.ofSeconds(1);

  @Option(
      names = "--skip-lease-check",
      description =
          "do not wait to see whether clients still renew leases at the source; only if no client"
              + " can reach it")
  private boolean skipLeaseCheck;

  @Option(
      names = "--drop-v2-keys",
      description = "promote although the source has keys of etcd's v2 API, which are not copied")
  private boolean dropV2Keys;

  public PromoteCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    StandbyCommand.allowForComparison(this);
    try (Session session = open()) {
      PromoteRequest request =
          PromoteRequest.newBuilder()
              .setForce(force)
              .setSkipLeaseCheck(skipLeaseCheck)
              .setDropV2Keys(dropV2Keys)
              .setQuietMillis(Math.max(1, quietTime.toMillis()))
              .build();
      PromoteResponse response =
          session.call(Session.Kind.WRITE, StandbyGrpc.getPromoteMethod(), request);
      printer.line(printer.isJson() ? Printer.json(response) : text(response.getStatus()));
      printer.flush();
      return 0;
    }
  }

  private String text(StandbyStatus status) {
    String promoted = "promoted at revision " + status.getPromotedRevision();
    // A member that does not name its source does not report a forced promotion either.
    boolean forced =
        status.getForced()
            || (force && status.getSourceClusterId() == 0)
            || status.getVerifiedRevision() != status.getPromotedRevision();
    if (!forced) {
      return promoted + ", where the source had the same data";
    }
    return promoted
        + ", without a comparison with the source\n"
        + lostWrites(status)
        + "\n"
        + (status.getSkippedRevisions() == 0
            ? "Not all members were upgraded, so no revisions were skipped, and fencing tokens may"
                + " repeat those of the source."
            : "The cluster continues at revision "
                + (status.getPromotedRevision() + status.getSkippedRevisions())
                + ", above the source's fencing tokens. Keep all clients away from the source.");
  }

  static String lostWrites(StandbyStatus status) {
    long caughtUp = status.getCaughtUpUnixMillis();
    return "Later writes to the source may be lost. "
        + (caughtUp == 0
            ? "It is not known when the standby was last up to date."
            : "The standby was last known to be up to date at "
                + Instant.ofEpochSecond(caughtUp / 1_000)
                + ".");
  }
}
