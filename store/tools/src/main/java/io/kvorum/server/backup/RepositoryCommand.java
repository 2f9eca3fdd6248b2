package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.server.backup.repository.BackupException;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** What the commands over a repository of backups have in common: where it is, and how what came of them is told. */
public abstract class RepositoryCommand implements Callable<Integer> {
  /** For Jobs and units, which take every code but 0 for a failure. Older releases ignore the variable, but would refuse an option. */
  private static final String WARN_ONLY = "KVORUM_BACKUP_WARN_ONLY";

  @Mixin protected DestinationOptions destination;

  @Mixin protected ResultOptions result;

  /** What came of it, for people. */
  protected final PrintStream out;

  /** Progress, and why it failed. */
  protected final PrintStream err;

  /** Where credentials come from. */
  protected final Map<String, String> environment;

  private final String name;
  private int finding;

  /** @param name in the result, as it is called */
  protected RepositoryCommand(String name, PrintStream out, PrintStream err, Map<String, String> environment) {
    this.name = name;
    this.out = out;
    this.err = err;
    this.environment = environment;
  }

  /** @return the exit code, see {@link ResultOptions} */
  @Override
  public final Integer call() {
    destination.warnings = warning -> err.println(name + ": warning: " + warning);
    int code = result.run(name, out, err, this::runAndExplain);
    return code != 0 || Boolean.parseBoolean(environment.get(WARN_ONLY)) ? code : finding;
  }

  /** Sets the exit code of a command that succeeds, if it has found a hole or a broken backup. The higher code wins. */
  final void exitWithIf(boolean found, int code) {
    finding = Math.max(finding, found ? code : 0);
  }

  private JsonObject runAndExplain() throws IOException {
    try {
      return run();
    } catch (BackupException failed) {
      throw destination.explain(failed, advice(), environment);
    }
  }

  /** Returns what explains a file or directory that was given in place of a repository. */
  public InputAdvice advice() {
    return new InputAdvice(InputAdvice.Wanted.REPOSITORY, List.of());
  }

  /** As {@link ResultOptions.Work#run}. */
  protected abstract JsonObject run() throws IOException;

  final Instant now() {
    return destination.clock.instant();
  }

  /** A line for people, who get none beside a JSON object. */
  protected final void tell(String format, Object... arguments) {
    if (result.forPeople()) {
      out.printf(format + "%n", arguments);
    }
  }
}
