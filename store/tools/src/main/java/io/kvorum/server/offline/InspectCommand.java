package io.kvorum.server.offline;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum inspect}: says who a member that does not run is, and how far it came. */
@Command(sortOptions = false)
public final class InspectCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DATADIR", description = "the member's data directory")
  private Path dataDirectory;

  @Option(
      names = "--wal-dir",
      paramLabel = "DIR",
      description = "where the log is, if it was moved since the member ran")
  private Path walDirectory;

  @Option(names = "--json", description = "one JSON object, which is printed anyway")
  private boolean json;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "this text")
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
