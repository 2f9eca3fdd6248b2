package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.server.config.ArgumentBytes;
import picocli.CommandLine.Option;

/** The base class of the {@code kvorum services} commands. */
abstract class ServicesCommand extends ClientCommand {
  static final ByteString SLASH = ByteString.copyFromUtf8("/");

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "key prefix of all services (default: services/)")
  private String prefix = "services/";

  ServicesCommand(CommandContext shell) {
    super(shell);
  }

  /** Returns the prefix, with a trailing slash unless it is empty. */
  final ByteString prefix() {
    ByteString given = bytes(prefix);
    return given.isEmpty() || given.endsWith(SLASH) ? given : given.concat(SLASH);
  }

  static ByteString bytes(String argument) {
    return ByteString.copyFrom(ArgumentBytes.of(argument));
  }
}
