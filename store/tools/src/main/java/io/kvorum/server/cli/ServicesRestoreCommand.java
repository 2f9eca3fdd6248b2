package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.client.registration.InstanceAdmin;
import picocli.CommandLine.Command;

/** {@code kvorum services restore}. */
@Command(
    name = "services restore",
    description = "Ends the drain of an instance. Consumers find it again while it is ready.")
public final class ServicesRestoreCommand extends InstanceCommand {
  public ServicesRestoreCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  InstanceAdmin.Result change(InstanceAdmin admin, ByteString key) {
    return admin.restore(key);
  }
}
