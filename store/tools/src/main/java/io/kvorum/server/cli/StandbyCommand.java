package io.kvorum.server.cli;

import io.kvorum.protocol.v1.FollowRequest;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.protocol.v1.StandbyStatusRequest;
import io.kvorum.server.config.GoSyntax;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum standby}. */
@Command(
    name = "standby",
    description = {
      "Shows the state and the lag of a standby.",
      "With the action follow, it turns a cluster that has data into a standby of its --standby-of,"
          + " provided that the source has the same data."
    })
public final class StandbyCommand extends ClientCommand {
  /** Hashing a large store takes much longer than an ordinary request. */
  private static final Duration COMPARISON_TIME = Duration.ofMinutes(15);

  @Parameters(arity = "0..1", paramLabel = "ACTION", description = "status (default) or follow")
  private String action = "status";

  @Option(
      names = "--accept-source",
      description =
          "with follow: confirm that the source is right although the standby doubts it; the"
              + " standby loses the keys and users that the source lacks")
  private boolean acceptSource;

  public StandbyCommand(CommandContext shell) {
    super(shell);
  }

  /**
   * Raises the timeout of a command that makes a cluster compare its data, unless the command line
   * has one.
   */
  static void allowForComparison(ClientCommand command) {
    if (command.arguments().stream()
        .noneMatch(argument -> argument.startsWith("--command-timeout"))) {
      command.commandTimeout = Optional.of(COMPARISON_TIME);
    }
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    if (action.equals("follow")) {
      allowForComparison(this);
    } else if (!action.equals("status")) {
      throw new IllegalArgumentException(
          "the action must be status or follow, not "
              + action
              + "; to promote a standby, use the command promote");
    } else if (acceptSource) {
      throw new IllegalArgumentException("--accept-source needs the action follow");
    }
    try (Session session = open()) {
      StandbyStatus status =
          action.equals("follow")
              ? session
                  .call(
                      Session.Kind.WRITE,
                      StandbyGrpc.getFollowMethod(),
                      FollowRequest.newBuilder().setAcceptSource(acceptSource).build())
                  .getStatus()
              : session
                  .call(
                      Session.Kind.LOCAL_READ,
                      StandbyGrpc.getStatusMethod(),
                      StandbyStatusRequest.getDefaultInstance())
                  .getStatus();
      printer.line(printer.isJson() ? Printer.json(status) : text(status));
      if (action.equals("follow") && !printer.isJson()) {
        printer.line(
            "If the standby needs a snapshot, it checks that too and may stop again. `kvorum"
                + " standby` shows the result.");
      } else if (!printer.isJson() && status.getState() == StandbyStatus.State.DIVERGED) {
        printer.line(
            "To follow again:\n  " + commands().bound("standby follow", identify(session)));
      }
      printer.flush();
      return 0;
    }
  }

  private static String text(StandbyStatus status) {
    StringJoiner lines = new StringJoiner("\n");
    switch (status.getState()) {
      case NONE, UNRECOGNIZED -> lines.add("State:     not a standby");
      case PROMOTED -> lines.add("State:     promoted at revision " + status.getPromotedRevision());
      case SEEDING, FOLLOWING, DIVERGED ->
          lines
              .add(
                  "State:     "
                      + status.getState().name().toLowerCase(Locale.ROOT)
                      + (status.getStalled() ? ", stalled" : ""))
              .add("Source:    " + String.join(",", status.getSourceList()))
              .add("Revision:  " + status.getRevision())
              .add(
                  "Lag:       "
                      + status.getLagRevisions()
                      + " revisions, "
                      + GoSyntax.text(Duration.ofMillis(status.getLagMillis())))
              .add(
                  "Compared:  "
                      + (status.getVerifiedRevision() == 0
                          ? "not yet"
                          : "equal at revision " + status.getVerifiedRevision()));
    }
    if (status.getState() == StandbyStatus.State.SEEDING && status.getHasData()) {
      lines.add("Data:      the previous copy is served, and can be promoted with --force");
    }
    if (status.getForced()) {
      lines.add("Forced:    " + PromoteCommand.lostWrites(status));
    }
    if (!status.getProblem().isEmpty()) {
      lines.add("Problem:   " + status.getProblem().replaceAll("\\p{Cc}", " "));
    }
    return lines.toString();
  }
}
