package io.kvorum.server.apply;

import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.metrics.Histogram;
import io.kvorum.server.metrics.MetricsText;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;

/**
 * Latency histograms by operation, under etcd's operation names. Internal requests that etcd does
 * not have are not recorded. Thread-safe.
 */
public final class OperationTimes {
  private static final Map<RequestKind, String> NAMES =
      new EnumMap<>(
          Map.ofEntries(
              Map.entry(RequestKind.PUT, "Put"),
              Map.entry(RequestKind.TXN, "Txn"),
              Map.entry(RequestKind.DELETE_RANGE, "DeleteRange"),
              Map.entry(RequestKind.COMPACTION, "Compaction"),
              Map.entry(RequestKind.LEASE_GRANT, "LeaseGrant"),
              Map.entry(RequestKind.LEASE_REVOKE, "LeaseRevoke"),
              Map.entry(RequestKind.LEASE_CHECKPOINT, "LeaseCheckpoint"),
              Map.entry(RequestKind.PUT_WITH_LEASE, "PutWithLease"),
              Map.entry(RequestKind.ALARM, "Alarm"),
              Map.entry(RequestKind.CLUSTER_VERSION_SET, "ClusterVersionSet"),
              Map.entry(RequestKind.MEMBER_ATTRIBUTES_SET, "ClusterMemberAttrSet"),
              Map.entry(RequestKind.DOWNGRADE_SET, "DowngradeInfoSet")));

  private final Supplier<Histogram> histograms;

  /** Only the constructor changes it, so any thread may read it. */
  private final Map<RequestKind, Outcomes> byKind = new EnumMap<>(RequestKind.class);

  private final Map<String, Outcomes> others = new ConcurrentHashMap<>();

  /** The latencies of one operation, split into successes and failures. */
  public static final class Outcomes {
    private final Histogram succeeded;
    private final Histogram failed;

    private Outcomes(Supplier<Histogram> histograms) {
      this.succeeded = histograms.get();
      this.failed = histograms.get();
    }

    public void record(boolean success, long nanos) {
      (success ? succeeded : failed).record(nanos);
    }
  }

  /**
   * @param histograms creates empty histograms that all have the same buckets
   */
  OperationTimes(Supplier<Histogram> histograms) {
    this.histograms = histograms;
    for (RequestKind kind : NAMES.keySet()) {
      byKind.put(kind, new Outcomes(histograms));
    }
  }

  static String name(RequestKind kind) {
    return NAMES.getOrDefault(kind, kind.name());
  }

  /** Returns the histograms for a request, or null if its kind is not recorded. */
  Outcomes of(RequestKind kind, LogRequest request) {
    return kind == RequestKind.AUTH ? named(authName(request)) : byKind.get(kind);
  }

  /**
   * Returns the histograms for a named operation.
   *
   * @param operation one of a fixed set of names; never client input, which would be unbounded
   */
  Outcomes named(String operation) {
    return others.computeIfAbsent(operation, name -> new Outcomes(histograms));
  }

  private static String authName(LogRequest request) {
    for (var field : request.getAllFields().keySet()) {
      String name = field.getJsonName();
      if (name.startsWith("auth")) {
        return Character.toUpperCase(name.charAt(0)) + name.substring(1);
      }
    }
    return "Auth";
  }

  /**
   * Writes the histograms that have at least one sample.
   *
   * @param labels builds the labels from the operation and its success, {@code true} or {@code
   *     false}
   */
  void collect(MetricsText out, String family, String help, BinaryOperator<String> labels) {
    Map<String, Outcomes> all = new TreeMap<>(others);
    NAMES.forEach((kind, name) -> all.put(name, byKind.get(kind)));
    all.forEach((operation, outcomes) -> {
      if (!outcomes.succeeded.isEmpty()) {
        out.histogram(family, help, labels.apply(operation, "true"), outcomes.succeeded);
      }
      if (!outcomes.failed.isEmpty()) {
        out.histogram(family, help, labels.apply(operation, "false"), outcomes.failed);
      }
    });
  }
}
