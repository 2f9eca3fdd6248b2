package io.kvorum.server.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/** The standard streams, environment variables and DNS resolver that a command uses. */
public record CommandContext(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    SrvLookup srv) {

  /** Resolves DNS SRV records. */
  @FunctionalInterface
  public interface SrvLookup {
    /**
     * Returns the targets of a name as HOST:PORT.
     *
     * @throws IOException if the name has no records, or no name server responds
     */
    List<String> targets(String name) throws IOException;
  }
}
