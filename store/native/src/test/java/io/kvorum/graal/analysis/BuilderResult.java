package io.kvorum.graal.analysis;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The exit status and the output of GraalVM's builder. */
record BuilderResult(int status, String output) {
  /** Kvorum has about 170,000. Far fewer mean that the analysis did not get beyond the start. */
  private static final int METHODS_MIN = 100_000;

  /** Each method costs memory in the build, and space in every member and agent. */
  private static final int METHODS_MAX = 190_000;

  /** The builder also prints the count after a failure, so its last line is required too. */
  private static final Pattern FINISHED =
      Pattern.compile("(?s) ([\\d,]+) methods found reachable.*\nFinished generating ");

  /** Quarkus prints an exception and skips its remaining settings, except for a missing class. */
  private static final Pattern QUARKUS_FAILED =
      Pattern.compile(
          "(?m)^(?!\\t|java.lang.ClassNotFoundException)(.+)\n(?:\tat .*\n)*?"
              + "\tat io.quarkus.runner.Feature.beforeAnalysis");

  /** A user's build goes on without such a substitution, but the tested builder must apply all. */
  private static final Pattern MISFIT = Pattern.compile("Warning: the executable will be slower.*");

  private static final Pattern ERROR =
      Pattern.compile("(?m)^(Error|Fatal error|Terminating due to).*");

  /** Returns the number of reachable methods, if the analysis is complete and found no fault. */
  int requireAccepted() throws AnalysisException {
    if (status != 0) {
      throw new AnalysisException("The builder failed with status " + status + ". " + reason());
    }
    // Some options end the builder early with status 0, and so can any class initializer.
    Matcher finished = FINISHED.matcher(output);
    if (!finished.find()) {
      throw new AnalysisException(
          "The builder exited before it finished the analysis. " + reason());
    }
    Matcher quarkus = QUARKUS_FAILED.matcher(output);
    if (quarkus.find()) {
      throw new AnalysisException("Quarkus could not configure the builder: " + quarkus.group(1));
    }
    Matcher misfit = MISFIT.matcher(output);
    if (misfit.find()) {
      throw new AnalysisException("A substitution was left out. " + misfit.group());
    }
    int methods = Integer.parseInt(finished.group(1).replace(",", ""));
    if (methods < METHODS_MIN) {
      throw new AnalysisException(
          "The analysis reached only %d methods, and Kvorum has more than %d. Check the main class."
              .formatted(methods, METHODS_MIN));
    }
    if (methods > METHODS_MAX) {
      throw new AnalysisException(
          "The analysis reached %d methods, more than %d. Find the library that has added them, or raise the limit."
              .formatted(methods, METHODS_MAX));
    }
    return methods;
  }

  /** Requires that {@link #requireAccepted} fails, and that the builder gives this reason. */
  void requireRejected(String expected) throws AnalysisException {
    try {
      requireAccepted();
    } catch (AnalysisException rejected) {
      if (status != 0 && output.contains(expected)) {
        return;
      }
      throw new AnalysisException(
          "The builder did not report the planted fault (%s). %s"
              .formatted(expected, rejected.getMessage()));
    }
    throw new AnalysisException("The analysis accepted the planted fault (" + expected + ").");
  }

  private String reason() {
    Matcher error = ERROR.matcher(output);
    return "Its output is above." + (error.find() ? " The first error is:\n" + error.group() : "");
  }
}
