package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.client.registration.InstanceAdmin;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum services drain}. */
@Command(
    name = "services drain",
    description =
        "Hides an instance from all consumers until services restore, also if it restarts. The"
            + " instance keeps running.")
public final class ServicesDrainCommand extends InstanceCommand {
  @Option(names = "--reason", paramLabel = "TEXT", description = "a note that services list shows")
  private String reason = "";

  @Option(
      names = "--force",
      fallbackValue = "true",
      description =
          "also drain an instance that is not registered, or whose registrant may undo it")
  private boolean force;

  @Option(names = "--retention", paramLabel = "TIME", description = RETENTION_HELP)
  private Duration retention = InstanceAdmin.RETENTION;

  public ServicesDrainCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  InstanceAdmin.Result change(InstanceAdmin admin, ByteString key) {
    return admin.drain(key, reason, force);
  }

  @Override
  Duration retention() {
    return retention;
  }

  @Override
  String advice(InstanceAdmin.Refusal refusal) {
    return switch (refusal) {
      case NOT_REGISTERED ->
          ". With --force, consumers that still keep it drop it, and it registers as drained.";
      case IGNORES_OVERRIDES -> ". With --force, it is hidden until it does so.";
      case NOT_AN_ENTRY, NO_PLACE_FOR_WEIGHT, KEEPS_CHANGING -> "";
    };
  }
}
