package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.kvorum.server.backup.repository.BilledBucket;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LongSummaryStatistics;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Counts the requests of a day with a full backup and deltas every five minutes, at full retention.
 * It takes one backup an hour, and counts the average delta for each one that it leaves out. {@code
 * -Dkvorum.backup.step=1} takes them all. {@code -Dkvorum.backup.days=300} also compares a longer
 * retention with that of 30 days.
 */
@Tag("integration")
class StorageRequestsTest {
  private static final int RUNS = 288;
  private static final int STEP = Integer.getInteger("kvorum.backup.step", 12);
  private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");

  @TempDir Path temp;
  private Instant now = START;
  private BilledBucket bucket;
  private BackupWorld world;
  private LoneMember member;

  @BeforeEach
  void start() throws Exception {
    member = new LoneMember(temp.resolve("data"));
    world = new BackupWorld(temp.resolve("unused"));
    world.clock = () -> now;
    world.storage = _ -> bucket;
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Timeout(1_800)
  void aDayCostsFewerThan20000RequestsAndGrowsNoFasterThanTheRetention(boolean timer)
      throws IOException {
    long month = requestsOfADay(timer, 30);
    assertThat(month).isLessThan(20_000);
    int days = Integer.getInteger("kvorum.backup.days", 30);
    if (days > 30) {
      assertThat(requestsOfADay(timer, days)).isLessThanOrEqualTo(month * days / 30);
    }
  }

  @Test
  void aFailureToPruneALargeRepositoryFailsEachRunUntilItIsRepaired() throws IOException {
    fill(5);
    runTimer(0, 5);
    assertThat(runTimer(0, 5).has("pruningSkipped")).isTrue();
    bucket.put("backups/damaged.json", Content.of(new byte[1]));
    now = now.plus(Duration.ofHours(12));
    runTimer(4, 5);
    runTimer(4, 5);
    bucket.delete("backups/damaged.json");
    assertThat(runTimer(0, 5).has("pruningSkipped")).isFalse();
  }

  private static String id(Instant time) {
    return ClusterBackupCommand.generatedId(time, "run-0001");
  }

  private void fill(int days) throws IOException {
    bucket = new BilledBucket(() -> now);
    now = START.minusSeconds(1);
    world.run(0, "backup", "--endpoints=" + member.url, "--id=" + id(now));
    for (int day = days + 1; day > 0; day--) {
      bucket.addChain(id(now), START.minus(Duration.ofDays(day)), RUNS, StorageRequestsTest::id);
    }
    now = START;
  }

  private long requestsOfADay(boolean timer, int days) throws IOException {
    fill(days);
    long requests = 0;
    LongSummaryStatistics deltas = new LongSummaryStatistics();
    // The first run writes the catalog, and deletes the chain whose files the last run collects.
    for (int run = 0; run <= RUNS; run += STEP) {
      now = START.plusSeconds(run * 300L);
      BackupWorld.put(member.channel, "k", 10);
      String type = run % RUNS == 0 ? "full" : "delta";
      JsonObject result = timer ? runTimer(0, days) : runJobs(type, days);
      assertThat(result.get("type").getAsString()).isEqualTo(type);
      long cost = bucket.requests.getAndSet(0);
      requests += run == 0 ? 0 : cost;
      // Every six hours, the timer also verifies or prunes.
      if (run % 72 != 0) {
        deltas.accept(cost);
      }
    }
    int omitted = RUNS - RUNS / STEP;
    requests += Math.round(omitted * deltas.getAverage());
    System.out.printf("%s, %d days: %d requests%n", timer ? "timer" : "Jobs", days, requests);
    assertThat(bucket.list("deleted/")).hasSize(RUNS);
    assertThat((bucket.list("log/").size() + omitted) / RUNS).isEqualTo(days + 1);
    return requests;
  }

  private JsonObject runTimer(int code, int days) {
    return world.run(
        code,
        "backup",
        "run",
        "--endpoints=" + member.url,
        "--keep-for=" + days + "d",
        "--scratch=" + temp,
        "--metrics-file=" + temp.resolve("backup.prom"));
  }

  private JsonObject runJobs(String type, int days) {
    world.environment = Map.of("KVORUM_BACKUP_WARN_ONLY", "true");
    JsonObject result =
        world.run(0, "backup", "--endpoints=" + member.url, "--type=" + type, "--id=" + id(now));
    if (type.equals("full") && now.isAfter(START)) {
      world.run(0, "verify", "--id=" + id(now), "--scratch=" + temp);
      world.run(0, "backup", "list", "--chains");
    }
    if (type.equals("full")) {
      world.run(
          0, "backup", "delete", "--cascade", "--id=" + id(now.minus(Duration.ofDays(days + 1))));
    }
    return result;
  }
}
