package io.kvorum.server.share;

import io.grpc.Status;
import io.kvorum.protocol.v1.Holding;
import java.util.Locale;

/** What clients share on a member, and can use up. */
public enum Resource {
  HISTORY(
      "bytes",
      "bytes of history",
      "write less often, and compact or set --auto-compaction-retention"),
  KEY_INDEX("bytes", "bytes of key index", "delete keys and compact, or raise the heap size"),
  LEASES("", "leases", "revoke or reuse leases, or raise the heap size"),
  LEASE_KEYS("", "keys on one lease", "use more leases, or raise --max-lease-keys"),
  RENEWALS("", "pipelined renewals", "renew less often"),
  CALLS("", "open calls", "end some calls, or raise the heap size"),
  RESERVED_CALLS("", "reserved calls", "close keep-alive streams that are not needed"),
  STREAMS("", "streams", "close streams that are not needed, or raise the heap size"),
  WATCHERS(
      "bytes", "bytes of watchers", "cancel watches that are not needed, or raise the heap size"),
  WATCH_BACKLOG("bytes", "bytes of watch backlog", "read the events"),
  CONNECTIONS(
      "",
      "connections",
      "close or reuse connections, or raise the limit of open files and the heap size"),
  TOKENS("", "tokens", "reuse tokens"),
  PASSWORD_CHECKS("", "waiting password checks", "log in once, and reuse the token"),
  REQUEST_MEMORY("bytes", "bytes of request memory", "send fewer large requests at once"),
  JSON_MEMORY("bytes", "bytes of parsed JSON", "send fewer or smaller requests, or use gRPC"),
  RESPONSE_MEMORY(
      "bytes", "bytes of response memory", "read the earlier responses, or ask for less"),
  EVENT_MEMORY("bytes", "bytes of event memory", "read the events"),
  GATEWAY_EVENTS("bytes", "bytes of gateway events", "read the events"),
  EVENT_LOOP("ms/s", "ms/s of event loop time", "send fewer requests"),
  AUDIT_QUEUE(
      "bytes", "bytes of the audit queue", "write less, or give the audit log a faster disk");

  private final String unit;
  private final String noun;
  private final String advice;

  Resource(String unit, String noun, String advice) {
    this.unit = unit;
    this.noun = noun;
    this.advice = advice;
  }

  /** The heap that one unit takes from the {@link HeapBudget}. A request is copied on its way. */
  public int heapBytes() {
    return switch (this) {
      case CONNECTIONS -> 16_384;
      case STREAMS -> 4_096;
      case REQUEST_MEMORY -> 4;
      case WATCHERS, WATCH_BACKLOG, GATEWAY_EVENTS -> 1;
      default -> 0;
    };
  }

  /** Returns the error for a holder, such as {@code the user "shop"}, that is at its limit. */
  public Status exceeded(String holder, long limit) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "kvorum: share exceeded: "
            + holder
            + " may hold at most "
            + limit
            + " "
            + noun
            + "; "
            + advice);
  }

  /** Returns a row for {@code kvorum top} that still lacks its holder. */
  public Holding.Builder holding(long held, long limit, long refused) {
    return Holding.newBuilder()
        .setResource(name().toLowerCase(Locale.ROOT).replace('_', '-'))
        .setUnit(unit)
        .setHeld(held)
        .setLimit(limit)
        .setRefused(refused);
  }
}
