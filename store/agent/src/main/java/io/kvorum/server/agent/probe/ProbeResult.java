package io.kvorum.server.agent.probe;

/** The result of one probe. The reason of an HTTP probe quotes neither request nor response. */
sealed interface ProbeResult {
  /** The probe passed. */
  record Success() implements ProbeResult {}

  /**
   * The probe failed.
   *
   * @param unreachable whether no connection could be made, as when the application is not running
   */
  record Failure(String reason, boolean unreachable) implements ProbeResult {
    Failure(String reason) {
      this(reason, false);
    }
  }

  /** The body of the response could not be read. The kubelet does not count such a probe. */
  record Inconclusive(String reason) implements ProbeResult {}
}
