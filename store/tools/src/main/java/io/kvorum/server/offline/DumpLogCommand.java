package io.kvorum.server.offline;

import io.kvorum.server.cli.OutputOptions;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum dump-log}: prints the committed entries in the Raft logs of stopped members. */
@Command(
    description = {
      "Prints the committed Raft log entries of a stopped member, one per line, in base64.",
      "Given several members of one cluster, it prints the entries that their logs together"
          + " prove to be committed."
    })
public final class DumpLogCommand implements Callable<Integer> {
  @Parameters(
      paramLabel = "DATADIR",
      arity = "1..*",
      description = "a member's data directory; name several if all members stopped at once")
  private List<Path> dataDirectories;

  @Option(names = "--index", description = "begin each line with the entry's index and a space")
  private boolean index;

  @Option(
      names = "--wal-dir",
      paramLabel = "DIR",
      description =
          "the WAL directory, if it was moved after the member stopped; repeat the flag for each"
              + " member, in the order of the data directories")
  private List<Path> walDirectories = List.of();

  @Mixin private OutputOptions output;

  private final PrintStream out;
  private final PrintStream err;

  /**
   * @param out receives the entries
   * @param err receives warnings about missing entries
   */
  public DumpLogCommand(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  @Override
  public Integer call() throws IOException, DataDirectory.RefusedException {
    int members = dataDirectories.size();
    if (!walDirectories.isEmpty() && walDirectories.size() != members) {
      throw new DataDirectory.RefusedException(
          members
              + " data directories and "
              + walDirectories.size()
              + " times --wal-dir: give it"
              + " once for each data directory, or not at all");
    }
    List<ClusterLogDump.Directories> directories =
        IntStream.range(0, members).mapToObj(this::directoriesOf).toList();
    EntryPrinter lines = new EntryPrinter(out, index, output.isWriteOutJson());
    if (members == 1) {
      new DataReport(
              directories.getFirst().dataDirectory(), directories.getFirst().walDirectory(), out)
          .dump(lines)
          .forEach(damage -> err.println("dump-log: warning: " + damage));
    } else {
      new ClusterLogDump(directories, lines, err).dump();
    }
    out.flush();
    return 0;
  }

  private ClusterLogDump.Directories directoriesOf(int member) {
    Path wal = walDirectories.isEmpty() ? null : walDirectories.get(member);
    return new ClusterLogDump.Directories(dataDirectories.get(member), wal);
  }
}
