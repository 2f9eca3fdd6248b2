package io.kvorum.server.runtime;

import io.grpc.ServerInterceptor;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The interceptors of the client ports, in the order in which a call passes them. An interceptor
 * sees the refusals and delays of those after it, and nothing of a call that is refused before it.
 */
enum InterceptorOrder {
  /** The span covers all the time that the member takes, and every refusal. */
  TRACING,

  /** The audit log must have the refusals of every limit and of authentication. */
  AUDIT,

  /**
   * A client's load includes its refused calls. A call that waits for its fair share has not yet
   * been admitted to the memory for responses.
   */
  LOAD,

  /** Calls that wait further on, for memory or for a token's log entry, must count as open. */
  OPEN_CALLS,

  /** The memory limit applies to every response that the services produce. */
  RESPONSE_MEMORY,

  /**
   * A standby without a complete copy may not have its source's users yet. Clients must get an
   * error that they retry, and not a rejection of their credentials.
   */
  STANDBY,

  /**
   * As in etcd, a learner or a member without a leader says so before it checks credentials. Such a
   * member may never apply the log entry that a token waits for.
   */
  CALL_RULES,

  /**
   * It comes before authentication, so a call that meets the end of the seed is checked by one of
   * them.
   */
  FIRST_SEED,

  /** It marks the calls whose refusal by authentication an option may waive. */
  LEGACY_ACCESS,

  /** Authentication gives the services the identity of the caller. */
  ACCESS,

  /** A stream counts for its user, who is known only after the wait for a new token. */
  OPEN_STREAMS,

  /** The history id belongs to a service's response. This interceptor refuses nothing. */
  HISTORY_HEADER;

  /** Returns the interceptors as gRPC takes them: it calls the last one of the list first. */
  static List<ServerInterceptor> forGrpc(Map<InterceptorOrder, ServerInterceptor> interceptors) {
    return List.copyOf(new EnumMap<>(interceptors).values()).reversed();
  }
}
