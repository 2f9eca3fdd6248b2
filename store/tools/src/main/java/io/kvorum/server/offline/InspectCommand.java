package io.kvorum.server.offline;

import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.server.backup.InputAdvice;
import io.kvorum.server.cli.OutputOptions;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.runtime.ProgressPorts;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.DataState;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum inspect}: prints the identity and the Raft state of a stopped member. */
@Command(description = "Prints the identity and the Raft state of a stopped member as JSON.")
public final class InspectCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DATADIR", description = "the member's data directory")
  private Path dataDirectory;

  @Option(
      names = "--wal-dir",
      paramLabel = "DIR",
      description = "the WAL directory, if it was moved after the member stopped")
  private Path walDirectory;

  @Mixin private OutputOptions output;

  private final PrintStream out;
  private final Map<String, String> environment;

  public InspectCommand(PrintStream out, Map<String, String> environment) {
    this.environment = environment;
    this.out = out;
  }

  @Override
  public Integer call() throws Exception {
    try {
      return inspect();
    } catch (IOException | DataDirectory.RefusedException failure) {
      if (!output.isJson()) {
        throw failure;
      }
      String field = "{\"%s\":\"%s\"}".formatted(DataState.FIELD, state(failure).value());
      throw new IOException(failure.getMessage() + " " + field, failure);
    }
  }

  private DataState state(Exception failure) {
    // Unlike a negated exists, notExists is false if the file system fails.
    boolean absent = Files.notExists(dataDirectory.resolve("member"), LinkOption.NOFOLLOW_LINKS);
    return absent || failure instanceof DamagedDataException
        ? DataState.DAMAGED
        : DataState.of(failure);
  }

  private int inspect() throws IOException, DataDirectory.RefusedException {
    Optional<String> wrong =
        new InputAdvice(InputAdvice.Wanted.DATA_DIRECTORY, List.of()).about(dataDirectory);
    if (wrong.isPresent()) {
      throw new IOException(wrong.get());
    }
    try (ProgressPorts ports = ProgressPorts.ofCommand(Activity.INSPECTING, environment)) {
      return new DataReport(dataDirectory, walDirectory, out).inspect(ports.progress());
    } catch (StoreCorruptException | LogCorruptException | DamagedDataException damaged) {
      // Operators before 0.6.0 recognize damage by these words.
      throw new DamagedDataException(
          "data is damaged; replace this member: "
              + damaged.getMessage()
              + "; if another member has intact data, start both first, so that this one can repair"
              + " itself; if this is the last copy, save it with kvorum export --skip-damaged");
    }
  }
}
