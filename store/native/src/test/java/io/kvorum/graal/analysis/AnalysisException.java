package io.kvorum.graal.analysis;

/** A failed check, with a message that is complete without a stack trace. */
final class AnalysisException extends Exception {
  AnalysisException(String message) {
    super(message);
  }
}
