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
 */
record MeteredMethod(String fullName, String name, boolean unary, boolean timed, boolean queues) {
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
        kv || (unary && (name.startsWith("Lease/") || name.startsWith("Leases/"))));
  }

  boolean isWatch() {
    return name.equals("Watch/Watch");
  }
}
