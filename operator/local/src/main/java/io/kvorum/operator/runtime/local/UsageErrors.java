package io.kvorum.operator.runtime.local;

import io.kvorum.client.Redaction;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports a wrong command line as picocli does, but without the secrets in it. */
public final class UsageErrors implements IParameterExceptionHandler {
  @Override
  public int handleParseException(ParameterException mistake, String[] arguments) {
    CommandLine line = mistake.getCommandLine();
    PrintWriter err = line.getErr();
    List<String> unplaced =
        mistake instanceof UnmatchedArgumentException unmatched
            ? unmatched.getUnmatched()
            : List.of();
    err.println(Redaction.usageError(mistake.getMessage(), List.of(arguments), unplaced));
    if (!UnmatchedArgumentException.printSuggestions(mistake, err)) {
      line.usage(err);
    }
    err.flush();
    return line.getCommandSpec().exitCodeOnInvalidInput();
  }
}
