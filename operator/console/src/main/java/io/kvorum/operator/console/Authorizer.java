package io.kvorum.operator.console;

import io.kvorum.operator.workload.Declaration.ClusterRef;
import java.util.Optional;

/**
 * Knows callers and their rights. It is asked before each answer, and again as long as a stream
 * goes on, so it remembers for a few seconds what it was told. Any thread.
 */
public interface Authorizer {
  /**
   * Who shows this token; empty for nobody.
   *
   * @param token never empty
   */
  Optional<Caller> authenticate(String token);

  /** Whether the caller may do this. */
  boolean may(Caller caller, ConsolePermission permission, ClusterRef cluster);
}
