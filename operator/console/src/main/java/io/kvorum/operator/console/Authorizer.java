package io.kvorum.operator.console;

import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.Optional;

/**
 * Authenticates and authorizes callers. It is consulted for every request and repeatedly during a
 * stream, so implementations should cache results for a few seconds. They must be thread-safe.
 */
public interface Authorizer {
  /**
   * Returns the token's user, or empty if the token is invalid.
   *
   * @param token never empty
   */
  Optional<Caller> authenticate(String token);

  /** Whether the caller has this permission for the cluster. */
  boolean may(Caller caller, ConsolePermission permission, ClusterRef cluster);
}
