package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.client.registration.InstanceAdmin;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum services weight}. */
@Command(
    name = "services weight",
    description =
        "Changes the weight of a running instance until it is reset, also if it restarts.")
public final class ServicesWeightCommand extends InstanceCommand {
  @Parameters(
      index = "2",
      paramLabel = "WEIGHT",
      description = "a number from 1 to 65535, or reset for the weight that the instance registers")
  private String weight;

  @Option(names = "--retention", paramLabel = "TIME", description = RETENTION_HELP)
  private Duration retention = InstanceAdmin.RETENTION;

  public ServicesWeightCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  InstanceAdmin.Result change(InstanceAdmin admin, ByteString key) {
    if (weight.equals("reset")) {
      return admin.resetWeight(key);
    }
    if (!weight.matches("[0-9]{1,9}")) {
      throw new IllegalArgumentException("WEIGHT must be a number from 1 to 65535, or reset");
    }
    return admin.setWeight(key, Integer.parseInt(weight));
  }

  @Override
  Duration retention() {
    return retention;
  }
}
