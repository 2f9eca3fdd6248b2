package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MetricsHistoryTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private final MetricsHistory history = new MetricsHistory();

  /** A member whose fast puts took up to 1 ms, and whose slow puts took up to 2 ms. */
  private static MemberMetrics member(int started, int fast, int slow) {
    return MemberMetrics.parse(
        """
        # HELP etcd_mvcc_db_total_size_in_bytes The size.
        etcd_mvcc_db_total_size_in_bytes 1.5e+06
        etcd_debugging_mvcc_watcher_total 2
        process_start_time_seconds STARTED
        etcd_server_request_duration_seconds_bucket{success="true",type="Put",le="0.001"} FAST
        etcd_server_request_duration_seconds_bucket{success="true",type="Put",le="0.002"} ALL
        etcd_server_request_duration_seconds_bucket{success="true",type="Put",le="+Inf"} ALL
        etcd_server_request_duration_seconds_sum{success="true",type="Put"} ALLe-3
        etcd_server_request_duration_seconds_count{success="true",type="Put"} ALL
        etcd_server_request_duration_seconds_bucket{success="true",type="Alarm",le="+Inf"} ALL
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} FAST
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} ALL
        etcd_network_peer_round_trip_time_seconds_bucket{To="1",le="0.1"} ALL
        kvorum_gc_pause_ratio 0.SLOW
        grpc_server_handled_total{grpc_code="OK",grpc_service="etcdserverpb.KV"} FAST
        grpc_server_handled_total{grpc_code="Unavailable",grpc_service="etcdserverpb.KV"} SLOW
        grpc_server_handled_total{grpc_code="Canceled",grpc_service="etcdserverpb.Watch"} ALL
        """
            .replace("STARTED", Integer.toString(started))
            .replace("FAST", Integer.toString(fast))
            .replace("SLOW", Integer.toString(slow))
            .replace("ALL", Integer.toString(fast + slow)));
  }

  private MetricsHistory.Point add(int second, Map<String, MemberMetrics> members) {
    history.add(START.plusSeconds(second), members, List.of());
    return history.graphs(START.plusSeconds(second)).points().getLast();
  }

  @Test
  void aPointCoversWhatAllMembersDidSinceThePreviousOne() {
    assertThat(add(0, Map.of("a", member(1, 500, 500), "b", member(1, 0, 0))).writes()).isNull();
    MetricsHistory.Point point = add(10, Map.of("a", member(1, 590, 500), "b", member(1, 0, 10)));

    assertThat(point.writes()).isEqualTo(10);
    assertThat(point.errors()).isEqualTo(1);
    assertThat(point.writeP99Seconds()).isCloseTo(0.0019, within(1e-9));
    assertThat(point.writeMeanSeconds()).isCloseTo(0.001, within(1e-9));
    assertThat(point.fsyncP99Seconds()).as("of b alone").isCloseTo(0.00199, within(1e-9));
    assertThat(point.roundTripP99Seconds()).isCloseTo(0.099, within(1e-9));
    assertThat(point.gcShare()).isEqualTo(0.5);
    assertThat(point.throttledShare()).isNull();
    assertThat(point.reads()).isZero();
    assertThat(point.readP99Seconds()).isNull();
    assertThat(point.databaseBytes()).isEqualTo(1.5e6);
    assertThat(point.watchers()).isEqualTo(4);
  }

  @Test
  void aMemberThatRestartsOrReturnsCausesNoSpike() {
    add(0, Map.of("a", member(1, 5, 0)));
    assertThat(add(10, Map.of("a", member(9, 900, 0))).writes()).isNull();
    assertThat(add(20, Map.of()).databaseBytes()).isNull();
    assertThat(add(30, Map.of("a", member(9, 5_000, 0))).writes()).isNull();
    assertThat(add(40, Map.of("a", member(9, 5_010, 0))).writes()).isEqualTo(1);
  }

  @Test
  void atMostAnHourAnd360PointsAreKept() {
    for (int second = 0; second < 400; second++) {
      add(second, Map.of());
    }

    assertThat(history.graphs(START.plusSeconds(400)).points()).hasSize(360);
    assertThat(history.graphs(START.plusSeconds(3_600 + 399)).points()).hasSize(1);
  }
}
