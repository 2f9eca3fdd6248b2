package io.kvorum.server.load;

import io.grpc.MethodDescriptor;
import java.util.Set;

/**
 * How the calls of a method are counted and admitted.
 *
 * @param name without the package: {@code KV/Range}
 * @param timed whether the duration of a call says something about the member
 * @param queues whether a call may have to wait. Lease keep-alives, health checks and
 *     administration never do.
 * @param role what else the interceptor must do for a call
 */
record MeteredMethod(
    String fullName, String name, boolean unary, boolean timed, boolean queues, Role role) {
  enum Role {
    /** Its events are counted by watcher. */
    WATCH,
    /** Its service needs the caller's account in the context. */
    GRANT,
    /** As {@link #GRANT}. */
    KEEP_ALIVE,
    /** As {@link #GRANT}, but its connection has no known client yet. */
    LOGIN,
    /** It works also on a connection beyond its client's share. */
    HEALTH,
    OTHER
  }

  private static final Set<String> WAIT_FOR_CLIENTS = Set.of("Lock/Lock", "Election/Campaign");

  static MeteredMethod of(MethodDescriptor<?, ?> method) {
    String fullName = method.getFullMethodName();
    String name = fullName.substring(fullName.lastIndexOf('.') + 1);
    boolean unary = method.getType() == MethodDescriptor.MethodType.UNARY;
    boolean kv = name.startsWith("KV/");
    return new MeteredMethod(
        fullName,
        name,
        unary,
        kv || (unary && !WAIT_FOR_CLIENTS.contains(name)),
        kv || (unary && (name.startsWith("Lease/") || name.startsWith("Leases/"))),
        switch (name) {
          case "Watch/Watch" -> Role.WATCH;
          case "Lease/LeaseGrant", "Leases/PutWithLease" -> Role.GRANT;
          case "Lease/LeaseKeepAlive" -> Role.KEEP_ALIVE;
          case "Auth/Authenticate" -> Role.LOGIN;
          case "Health/Check", "Health/Watch" -> Role.HEALTH;
          default -> Role.OTHER;
        });
  }
}
