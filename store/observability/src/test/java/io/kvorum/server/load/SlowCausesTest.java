package io.kvorum.server.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.internal.Delays;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.protocol.v1.LoadRow;
import io.kvorum.protocol.v1.SlowCause;
import io.kvorum.protocol.v1.TopResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlowCausesTest {
  private static final long MS = 1_000_000;

  private final Delays.Builder a = Delays.newBuilder();
  private final Delays.Builder b = Delays.newBuilder();
  private final TopResponse.Builder load = TopResponse.newBuilder();

  private List<String> findings() {
    var members =
        List.of(new SlowCauses.Report(1, "a", a.build()), new SlowCauses.Report(2, "b", b.build()));
    return SlowCauses.of(members, load.build()).getCausesList().stream()
        .map(SlowCause::getFinding)
        .toList();
  }

  private void link(long shortestMillis, long millis) {
    a.putShortestRoundTripNanos(2, shortestMillis * MS).putRoundTripNanos(2, millis * MS);
    b.putShortestRoundTripNanos(1, shortestMillis * MS).putRoundTripNanos(1, millis * MS);
  }

  private LoadRow.Builder client(String user, double requests, double bytes, long millis) {
    var row = load.addClientsBuilder().setClient(LoadClient.newBuilder().setUser(user));
    row.setRequestsPerSecond(requests).setSentBytesPerSecond(bytes);
    row.setMeanMicros(millis * 1_000).setP50Micros(millis * 1_000).setP99Micros(millis * 1_000);
    var total = load.addRows(row).addMethods(row).getTotalBuilder();
    total.setRequestsPerSecond(total.getRequestsPerSecond() + requests);
    total.setSentBytesPerSecond(total.getSentBytesPerSecond() + bytes);
    return row;
  }

  @Test
  void aBusyButFastClusterHasNoCause() {
    a.setFsyncNanos(8 * MS).setGcShare(0.1).setThrottledShare(0.1);
    link(1, 20);
    client("apiserver", 20_000, 90e6, 40);
    assertThat(findings()).isEmpty();
  }

  @Test
  void pausesHideWhatTheyExplainButNotAnotherMembersDisk() {
    link(1, 300);
    a.setFsyncNanos(80 * MS);
    b.setFsyncNanos(200 * MS).setGcShare(0.4).setThrottledShare(0.9);
    String disk = "The WAL fsyncs of a take 80 ms.";
    assertThat(findings()).containsExactly("b is throttled in 90% of its CPU periods.", disk);
    b.clearThrottledShare();
    assertThat(findings())
        .containsExactly("b pauses for garbage collection 40% of the time.", disk);
    b.clearGcShare().clearFsyncNanos();
    assertThat(findings()).containsExactly(disk, "A round trip between a and b takes 300 ms.");
  }

  @Test
  void distanceIsNoCauseUpToALimit() {
    link(90, 110);
    client("apiserver", 2_000, 0, 250);
    assertThat(findings()).isEmpty();
    link(160, 160);
    assertThat(findings()).containsExactly("A round trip between a and b takes 160 ms.");
  }

  @Test
  void aLinkToAMemberWithoutAReportIsNotBlamed() {
    a.putRoundTripNanos(3, 500 * MS);
    assertThat(findings()).isEmpty();
  }

  @Test
  void aClientIsNotBlamedForASlowDisk() {
    a.setFsyncNanos(200 * MS);
    client("apiserver", 2_000, 0, 450);
    assertThat(findings()).containsExactly("The WAL fsyncs of a take 200 ms.");
  }

  @Test
  void aFloodIsEscapedComesBeforeItsGarbageAndIsHiddenFromUsers() {
    a.setGcShare(0.3);
    client("x\n%s", 12, 90e6, 400);
    client("shop", 200, 10e6, 20);
    String gc = "a pauses for garbage collection 30% of the time.";
    assertThat(findings()).containsExactly("The client x\\n%s causes 90% of the load.", gc);
    load.setOwnLoadOnly(true);
    assertThat(findings()).containsExactly(gc);
  }

  @Test
  void equalClientsAreNotBlamed() {
    client("one", 5_000, 20e6, 300);
    client("other", 5_000, 20e6, 300);
    assertThat(findings()).isEmpty();
  }

  @Test
  void fewExpensiveRequestsAreACauseUnlessTheyFailOrQueue() {
    client("shop", 100, 0, 10);
    var scans = client("scans", 10, 0, 900);
    assertThat(findings()).containsExactly("The client scans causes 90% of the load.");
    scans.setErrorsPerSecond(10);
    assertThat(findings()).isEmpty();
    scans.clearErrorsPerSecond().setQueuedPerSecond(10);
    assertThat(findings()).isEmpty();
  }
}
