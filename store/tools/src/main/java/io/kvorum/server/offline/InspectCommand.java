package io.kvorum.server.offline;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum inspect}: prints the identity and the Raft state of a stopped member. */
@Command(
    sortOptions = false,
    description = "Prints the identity and the Raft state of a stopped member as JSON.")
public final class InspectCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DATADIR", description = "the member's data directory")
  private Path dataDirectory;

  @Option(
      names = "--wal-dir",
      paramLabel = "DIR",
      description = "the WAL directory, if it was moved after the member stopped")
  private Path walDirectory;

  @Option(names = "--json", description = "has no effect; the output is always JSON")
  private boolean json;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this help")
  private boolean help;

  private final PrintStream out;

  public InspectCommand(PrintStream out) {
    this.out = out;
  }

  @Override
  public Integer call() throws Exception {
    return new DataReport(dataDirectory, walDirectory, out).inspect();
  }
}
