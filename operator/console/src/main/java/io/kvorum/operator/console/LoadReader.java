package io.kvorum.operator.console;

import io.kvorum.protocol.v1.LaggingWatcher;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.LoadRow;
import io.kvorum.protocol.v1.SlowRequest;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.protocol.v1.TopResponse;
import java.time.Instant;
import java.util.List;

/** Reads the load by client, the watchers that lag, and the recent slow requests. */
final class LoadReader {
  private static final int ROWS = 20;

  private final StoreSession store;

  /** The load of the last seconds. {@code missing} names the members that did not report. */
  record Load(
      boolean ownLoadOnly,
      Row total,
      List<Row> clients,
      List<Row> methods,
      List<Row> prefixes,
      List<Row> rows,
      List<Watcher> watchers,
      List<Slow> slow,
      List<Missing> missing) {}

  /** Amounts are per second. */
  record Row(
      Client client,
      String method,
      Responses.Bytes prefix,
      boolean other,
      double requests,
      double errors,
      double queued,
      double refused,
      double receivedBytes,
      double sentBytes,
      long p50Micros,
      long p99Micros) {}

  record Client(String user, String address) {}

  record Watcher(
      String member,
      Client client,
      Responses.Bytes key,
      Responses.Bytes rangeEnd,
      String lagRevisions,
      boolean blocked) {}

  record Slow(
      String member,
      Client client,
      String method,
      String at,
      long micros,
      long queuedMicros,
      Responses.Bytes key,
      Responses.Bytes rangeEnd,
      String limit,
      long count,
      long requestBytes,
      long responseBytes,
      String code) {}

  record Missing(String member, String error) {}

  LoadReader(StoreSession store) {
    this.store = store;
  }

  Load top(String order) {
    TopRequest.Order sorted =
        switch (order) {
          case "", "requests" -> TopRequest.Order.REQUESTS;
          case "bytes" -> TopRequest.Order.BYTES;
          case "time" -> TopRequest.Order.TIME;
          default -> throw ConsoleException.badRequest("\"order\" must be requests, bytes or time");
        };
    TopResponse top =
        store.read(
            LoadGrpc.getTopMethod(),
            TopRequest.newBuilder().setOrder(sorted).setLimit(ROWS).build());
    return new Load(
        top.getOwnLoadOnly(),
        row(top.getTotal()),
        rows(top.getClientsList()),
        rows(top.getMethodsList()),
        rows(top.getPrefixesList()),
        rows(top.getRowsList()),
        top.getLaggingWatchersList().stream().map(this::watcher).toList(),
        top.getSlowRequestsList().stream().map(this::slow).toList(),
        top.getMembersList().stream()
            .filter(member -> !member.getError().isEmpty())
            .map(member -> new Missing(member.getName(), member.getError()))
            .toList());
  }

  private static List<Row> rows(List<LoadRow> rows) {
    return rows.stream().map(LoadReader::row).toList();
  }

  private static Row row(LoadRow row) {
    return new Row(
        client(row.getClient()),
        row.getMethod(),
        KeyValues.bytes(row.getPrefix()),
        row.getOther(),
        row.getRequestsPerSecond(),
        row.getErrorsPerSecond(),
        row.getQueuedPerSecond(),
        row.getRefusedPerSecond(),
        row.getReceivedBytesPerSecond(),
        row.getSentBytesPerSecond(),
        row.getP50Micros(),
        row.getP99Micros());
  }

  private static Client client(LoadClient client) {
    return new Client(client.getUser(), client.getAddress());
  }

  private Watcher watcher(LaggingWatcher watcher) {
    return new Watcher(
        store.memberName(watcher.getMemberId()),
        client(watcher.getClient()),
        KeyValues.bytes(watcher.getKey()),
        KeyValues.bytes(watcher.getRangeEnd()),
        Long.toString(watcher.getLagRevisions()),
        watcher.getBlocked());
  }

  private Slow slow(SlowRequest request) {
    return new Slow(
        store.memberName(request.getMemberId()),
        client(request.getClient()),
        request.getMethod(),
        Instant.ofEpochMilli(request.getStartUnixMillis()).toString(),
        request.getDurationMicros(),
        request.getQueuedMicros(),
        KeyValues.bytes(request.getKey()),
        KeyValues.bytes(request.getRangeEnd()),
        Long.toString(request.getLimit()),
        request.getCount(),
        request.getRequestBytes(),
        request.getResponseBytes(),
        request.getCode());
  }
}
