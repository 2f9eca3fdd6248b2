package io.kvorum.server.agent.probe;

/** Ends a probe that has failed before there was a response to judge. */
final class ProbeException extends Exception {
  private final boolean unreachable;

  ProbeException(String reason) {
    this(reason, false);
  }

  ProbeException(String reason, boolean unreachable) {
    super(reason, null, false, false);
    this.unreachable = unreachable;
  }

  ProbeResult.Failure result() {
    return new ProbeResult.Failure(getMessage(), unreachable);
  }
}
