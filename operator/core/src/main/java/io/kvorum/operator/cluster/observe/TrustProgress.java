package io.kvorum.operator.cluster.observe;

/**
 * What a reconcile has found out about a change of certificates. Each text can be empty.
 *
 * @param waitingFor what the current step waits for
 * @param problem why the certificates that the spec asks for cannot be used
 * @param restartHold why a restart with the new {@code clientAuth} would lock a client out
 * @param retained why a CA stays trusted that no member's certificate needs
 */
public record TrustProgress(
    String waitingFor, String problem, String restartHold, String retained) {
  public static final TrustProgress NONE = new TrustProgress("", "", "", "");

  /** Combines the progress of the client and peer planes. */
  public TrustProgress and(TrustProgress other) {
    return new TrustProgress(
        join(waitingFor, other.waitingFor),
        join(problem, other.problem),
        join(restartHold, other.restartHold),
        join(retained, other.retained));
  }

  private static String join(String first, String second) {
    return first.isEmpty() || second.isEmpty() ? first + second : first + "; " + second;
  }
}
