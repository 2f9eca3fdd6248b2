package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.internal.LoadCounts;
import io.kvorum.protocol.internal.MemberLoad;
import io.kvorum.protocol.v1.Holding;
import io.kvorum.protocol.v1.LaggingWatcher;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.protocol.v1.LoadRow;
import io.kvorum.protocol.v1.SlowRequest;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.protocol.v1.TopResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Merges the counts of several members into the rates of a {@link TopResponse}. */
final class LoadSummary {
  static final Comparator<Holding> FULLEST_FIRST =
      Comparator.comparingDouble(
          holding -> -(double) holding.getHeld() / Math.max(1, holding.getLimit()));

  private static final LoadClient NO_CLIENT = LoadClient.getDefaultInstance();

  private final Rates total = new Rates();
  private final Map<Group, Rates> clients = new LinkedHashMap<>();
  private final Map<Group, Rates> methods = new LinkedHashMap<>();
  private final Map<Group, Rates> prefixes = new LinkedHashMap<>();
  private final Map<Group, Rates> rows = new LinkedHashMap<>();
  private final List<LaggingWatcher> lagging = new ArrayList<>();
  private final List<Holding> holdings = new ArrayList<>();
  private final List<SlowRequest> slow = new ArrayList<>();

  private record Group(LoadClient client, String method, ByteString prefix, boolean other) {}

  void add(long memberId, MemberLoad load) {
    double perSecond = 1e9 / Math.max(1, load.getWindowNanos());
    for (LoadCounts row : load.getRowsList()) {
      LoadClient client = row.getClient();
      boolean other = row.getOther();
      List.of(
              total,
              at(clients, client, "", ByteString.EMPTY, other && client.equals(NO_CLIENT)),
              at(methods, NO_CLIENT, row.getMethod(), ByteString.EMPTY, false),
              at(prefixes, NO_CLIENT, "", row.getPrefix(), other),
              at(rows, client, row.getMethod(), row.getPrefix(), other))
          .forEach(rates -> rates.add(row, perSecond));
    }
    load.getLaggingWatchersList()
        .forEach(watcher -> lagging.add(watcher.toBuilder().setMemberId(memberId).build()));
    load.getHoldingsList()
        .forEach(holding -> holdings.add(holding.toBuilder().setMemberId(memberId).build()));
    load.getSlowRequestsList()
        .forEach(request -> slow.add(request.toBuilder().setMemberId(memberId).build()));
  }

  private static Rates at(
      Map<Group, Rates> groups,
      LoadClient client,
      String method,
      ByteString prefix,
      boolean other) {
    return groups.computeIfAbsent(new Group(client, method, prefix, other), _ -> new Rates());
  }

  TopResponse.Builder toResponse(TopRequest.Order order, int limit) {
    lagging.sort(Comparator.comparingLong(watcher -> -watcher.getLagRevisions()));
    slow.sort(Comparator.comparingLong(request -> -request.getStartUnixMillis()));
    return TopResponse.newBuilder()
        .setTotal(total.toRow())
        .addAllClients(largest(clients, order, limit))
        .addAllMethods(largest(methods, order, limit))
        .addAllPrefixes(largest(prefixes, order, limit))
        .addAllRows(largest(rows, order, limit))
        .addAllLaggingWatchers(lagging.stream().limit(limit).toList())
        .addAllHoldings(holdings.stream().sorted(FULLEST_FIRST).limit(limit).toList())
        .addAllSlowRequests(slow.stream().limit(limit).toList());
  }

  private static List<LoadRow> largest(
      Map<Group, Rates> groups, TopRequest.Order order, int limit) {
    return groups.entrySet().stream()
        .sorted(Comparator.comparingDouble(group -> -group.getValue().size(order)))
        .limit(limit)
        .map(group ->
            group
                .getValue()
                .toRow()
                .setClient(group.getKey().client)
                .setMethod(group.getKey().method)
                .setPrefix(group.getKey().prefix)
                .setOther(group.getKey().other)
                .build())
        .toList();
  }

  /** Everything is per second, because the members' windows differ. */
  private static final class Rates {
    private final double[] latencies = new double[LatencyBuckets.COUNT];
    private double requests;
    private double errors;
    private double queued;
    private double refused;
    private double receivedBytes;
    private double sentBytes;
    private double timed;
    private double latencyNanos;

    void add(LoadCounts row, double perSecond) {
      requests += row.getRequests() * perSecond;
      errors += row.getErrors() * perSecond;
      queued += row.getQueued() * perSecond;
      refused += row.getRefused() * perSecond;
      receivedBytes += row.getReceivedBytes() * perSecond;
      sentBytes += row.getSentBytes() * perSecond;
      latencyNanos += row.getLatencyNanos() * perSecond;
      for (int i = 0; i < Math.min(latencies.length, row.getLatenciesCount()); i++) {
        latencies[i] += row.getLatencies(i) * perSecond;
        timed += row.getLatencies(i) * perSecond;
      }
    }

    double size(TopRequest.Order order) {
      return switch (order) {
        case REQUESTS, UNRECOGNIZED -> requests;
        case BYTES -> receivedBytes + sentBytes;
        case TIME -> latencyNanos;
      };
    }

    LoadRow.Builder toRow() {
      return LoadRow.newBuilder()
          .setRequestsPerSecond(requests)
          .setErrorsPerSecond(errors)
          .setQueuedPerSecond(queued)
          .setRefusedPerSecond(refused)
          .setReceivedBytesPerSecond(receivedBytes)
          .setSentBytesPerSecond(sentBytes)
          .setMeanMicros(timed == 0 ? 0 : Math.round(latencyNanos / timed / 1_000))
          .setP50Micros(LatencyBuckets.quantileNanos(latencies, 0.5) / 1_000)
          .setP99Micros(LatencyBuckets.quantileNanos(latencies, 0.99) / 1_000);
    }
  }
}
