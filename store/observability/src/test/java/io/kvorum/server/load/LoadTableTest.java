package io.kvorum.server.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.internal.LoadCounts;
import io.kvorum.protocol.internal.MemberLoad;
import io.kvorum.protocol.v1.LoadRow;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.protocol.v1.TopResponse;
import io.kvorum.server.share.Client;
import org.junit.jupiter.api.Test;

class LoadTableTest {
  private static final long MILLISECOND = 1_000_000;

  private long now;
  private final LoadTable table = new LoadTable(() -> now);

  private void add(String user, String prefix, long sentBytes, long nanos) {
    RowKey key = new RowKey(Client.ofUser(user), "KV/Range", ByteString.copyFromUtf8(prefix));
    table.add(key, 1, 10, sentBytes, nanos, 0);
  }

  private void endInterval() {
    now += LoadTable.INTERVAL_SECONDS * 1_000 * MILLISECOND;
    table.rotate();
  }

  private static long requests(MemberLoad.Builder load) {
    return load.getRowsList().stream().mapToLong(LoadCounts::getRequests).sum();
  }

  @Test
  void theWindowDecidesWhichIntervalsCount() {
    for (int i = 0; i < 100; i++) {
      add("alice", "/a/", 0, MILLISECOND);
      endInterval();
    }
    assertThat(requests(table.report(10, ""))).isEqualTo(5);
    assertThat(requests(table.report(60, ""))).isEqualTo(30);
    assertThat(requests(table.report(600, ""))).isEqualTo(30);
  }

  @Test
  void endlessClientsAndPrefixesLoseDetailButNoCountAndNoLargeRequest() {
    for (int i = 0; i < 20_000; i++) {
      add("user" + i, "/p" + i + "/", 0, 1_000);
    }
    add("late", "/big/", 10 << 20, MILLISECOND);
    assertThat(table.report(10, "").getRowsCount()).isLessThan(LoadTable.STRIPE_ROWS * 3 / 2);
    endInterval();

    MemberLoad.Builder load = table.report(10, "");
    assertThat(load.getRowsCount()).isLessThan(LoadTable.INTERVAL_ROWS * 3 / 2);
    assertThat(requests(load)).isEqualTo(20_001);
    assertThat(load.getRowsList()).anyMatch(row -> row.getPrefix().toStringUtf8().equals("/big/"));
  }

  @Test
  void aClientWithEndlessPrefixesIsStillNamedForAllItsRequests() {
    for (int i = 0; i < 5_000; i++) {
      add("alice", "/p" + i + "/", 0, 1_000);
    }
    add("bob", "/b/", 0, 1_000);
    endInterval();
    assertThat(requests(table.report(10, "alice"))).isEqualTo(5_000);
    assertThat(requests(table.report(10, "bob"))).isEqualTo(1);
  }

  @Test
  void membersWithDifferentWindowsAddUpAsRatesAndShareOnePercentile() {
    for (int i = 0; i < 1_000; i++) {
      add("alice", "/a/", 100, i < 980 ? MILLISECOND : 200 * MILLISECOND);
    }
    endInterval();
    LoadSummary summary = new LoadSummary();
    summary.add(1, table.report(10, "").build());
    summary.add(2, table.report(10, "").setWindowNanos(10_000 * MILLISECOND).build());

    TopResponse top = summary.toResponse(TopRequest.Order.BYTES, 5).build();
    assertThat(top.getRowsCount()).isEqualTo(1);
    LoadRow row = top.getRows(0);
    assertThat(row.getRequestsPerSecond()).isCloseTo(600, withinPercentage(0.1));
    assertThat(row.getSentBytesPerSecond()).isCloseTo(60_000, withinPercentage(0.1));
    assertThat(row.getP50Micros()).isCloseTo(1_000, withinPercentage(25));
    assertThat(row.getP99Micros()).isCloseTo(200_000, withinPercentage(25));
    assertThat(row.getMeanMicros()).isEqualTo(4_980);
  }
}
