package io.kvorum.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.backup.AgeingCluster.Node;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.FolderStore;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Settings;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.duty.FastClock;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three members and {@code backup run} for {@code -Dkvorum.days}, in steps of three hours with
 * one write each. The seed draws the writes, leader changes, restarts, clock jumps, storage outages
 * and restores, but does not fix the timing of threads.
 */
@Tag("integration")
class AgeingTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int DAYS = Math.max(30, Integer.getInteger("kvorum.days", 30));
  private static final Duration STEP = Duration.ofHours(3);
  private static final int STEPS_A_DAY = 8;
  private static final int STEPS_A_BACKUP = 4;
  private static final int HISTORY_STEPS = 3 * STEPS_A_DAY;
  private static final long HISTORY_STEPS_MAX = HISTORY_STEPS * 11L / 10 + 1;
  private static final int BACKUP_DAYS = 4;
  private static final int JUMP_EVERY_DAYS = 10;

  /** The hashes of all values from one step to the next. */
  private record State(long revision, Instant time, Map<String, Integer> values) {}

  private final Random random = new Random(SEED);
  private final FastClock clock = new FastClock();
  private final List<State> ledger = new ArrayList<>();
  private final Map<String, List<Long>> daily = new TreeMap<>();
  private final AtomicLong requests = new AtomicLong();
  private volatile boolean outage;
  @TempDir private Path temp;
  private AgeingCluster cluster;
  private BackupWorld world;
  private int backedUp;
  private Instant jumped = Instant.EPOCH;
  private long entries;
  private long historySteps;

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void aClusterAndItsBackupsNeedNoPerson() throws Exception {
    world = new BackupWorld(temp.resolve("repository"));
    world.clock = clock;
    world.storage = this::unreliable;
    cluster =
        new AgeingCluster(
            temp,
            clock,
            3,
            "--auto-compaction-retention=72h",
            "--corrupt-check-time=48h",
            "--max-wals=1",
            "--snapshot-count=10");
    try (var _ = cluster) {
      cluster.start();
      ledger.add(new State(1, clock.instant(), Map.of()));
      for (int day = 0; day < DAYS; day++) {
        passDay(day);
        checkRestores(day);
        measure();
        System.out.println("passed day " + day);
      }
      daily.forEach(AgeingTest::assertLevel);
    } catch (AssertionError | Exception e) {
      throw new AssertionError(
          "seed " + SEED + ", day " + ledger.size() / STEPS_A_DAY + ": " + e, e);
    } finally {
      daily.forEach((name, values) -> System.out.println("daily " + name + ": " + values));
    }
  }

  private void passDay(int day) throws Exception {
    int election = random.nextInt(STEPS_A_DAY);
    int restart = random.nextInt(STEPS_A_DAY);
    int jump = day % JUMP_EVERY_DAYS == 4 ? random.nextInt(STEPS_A_BACKUP) : -1;
    boolean nightlyOutage = day > 0 && random.nextInt(4) == 0;
    for (int step = 0; step < STEPS_A_DAY; step++) {
      if (step == election) {
        cluster.elect(anyMember());
      }
      if (step == restart && day % 2 == 1) {
        restart(day);
      }
      clock.advance(STEP);
      retryLostCompaction();
      write();
      if (step == jump) {
        underWrongClock(day);
      }
      if (step % STEPS_A_BACKUP == 2) {
        backUp(nightlyOutage && step < STEPS_A_BACKUP);
      }
      checkHistory();
    }
    cluster.startStopped();
  }

  private Node anyMember() {
    return cluster.running().get(random.nextInt(cluster.running().size()));
  }

  /** Restarts all members or one. Once in a retention, that one stays down until the day ends. */
  private void restart(int day) throws Exception {
    if (day % 16 == 7) {
      cluster.close();
    } else {
      anyMember().stop();
    }
    if (day % 4 == 3) {
      cluster.startStopped();
    }
    cluster.elect(anyMember());
  }

  /** The duties see clocks that are years wrong, and one backup sees them days wrong. */
  private void underWrongClock(int day) throws InterruptedException {
    int sign = day / JUMP_EVERY_DAYS % 3 == 2 ? -1 : 1;
    Duration years = Duration.ofDays(sign * random.nextLong(365, 3_650));
    clock.jump(years);
    clock.advance(Duration.ofMinutes(5));
    clock.jump(years.negated().minusMinutes(5));
    Duration days = Duration.ofHours(sign * random.nextLong(36, 48));
    clock.jump(days);
    backUp(false);
    clock.jump(days.negated());
    jumped = clock.instant();
  }

  private static KVGrpc.KVBlockingStub kv(Node node) {
    return KVGrpc.newBlockingStub(node.channel).withDeadlineAfter(10, TimeUnit.SECONDS);
  }

  /**
   * Writes exactly one revision, even if the request is repeated, and lets all members apply it.
   */
  private void write() throws InterruptedException {
    long revision = ledger.getLast().revision + 1;
    Map<String, Integer> values = new TreeMap<>(ledger.getLast().values);
    int number = random.nextInt(10);
    ByteString key = ByteString.copyFromUtf8("k" + number);
    String deleted = "k" + (number + random.nextInt(1, 10)) % 10;
    byte[] value = new byte[16 << 10];
    random.nextBytes(value);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompareBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(Compare.CompareResult.LESS)
        .setModRevision(revision);
    txn.addSuccessBuilder().getRequestPutBuilder().setKey(key).setValue(ByteString.copyFrom(value));
    txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(ByteString.copyFromUtf8(deleted));
    Node through = anyMember();
    Await.accepted(60, () -> kv(through).txn(txn.build()));
    values.put(key.toStringUtf8(), Arrays.hashCode(value));
    values.remove(deleted);
    ledger.add(new State(revision, clock.instant(), values));
    awaitRevision(revision);
  }

  private void awaitRevision(long revision) throws InterruptedException {
    ByteString key = ByteString.copyFromUtf8("k");
    RangeRequest read = RangeRequest.newBuilder().setKey(key).setCountOnly(true).build();
    for (Node node : cluster.running()) {
      Await.accepted(
          60, () -> assertThat(kv(node).range(read).getHeader().getRevision()).isEqualTo(revision));
    }
  }

  /**
   * An unplanned election can lose a compaction. A member retries it after three minutes, but here
   * its next turn would be a whole step later.
   */
  private void retryLostCompaction() throws InterruptedException {
    Node node = cluster.running().getFirst();
    if (historySteps == HISTORY_STEPS_MAX
        && ledger.getLast().revision - node.describe().getCompactRevision() >= historySteps) {
      awaitRevision(ledger.getLast().revision);
      clock.runDueWithin(Duration.ofMinutes(3));
    }
  }

  private void checkHistory() {
    historySteps =
        ledger.getLast().revision - Math.max(1, anyMember().describe().getCompactRevision());
    // The oldest revision was current until the step after its own, so it adds one.
    assertThat(historySteps)
        .as("steps of history")
        .isBetween(Math.min(ledger.size() - 1L, HISTORY_STEPS + 1), HISTORY_STEPS_MAX);
  }

  /**
   * Counts requests. During an outage, a backup can store data, but cannot publish its manifest.
   */
  private ObjectStore unreliable(ObjectStore store) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          requests.incrementAndGet();
          if (outage
              && method.getName().startsWith("put")
              && arguments[0].toString().startsWith("backups/")) {
            throw new IOException("the test has made the storage unavailable");
          }
          try {
            return method.invoke(store, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (ObjectStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, handler);
  }

  private void backUp(boolean fails) {
    outage = fails;
    String endpoints =
        cluster.running().stream().map(node -> node.url).collect(Collectors.joining(","));
    // An outage leaves a hole, whose exit code would fail the run.
    world.environment = Map.of("KVORUM_BACKUP_WARN_ONLY", "true");
    world.run(
        fails ? 1 : 0,
        "backup",
        "run",
        "--endpoints=" + endpoints,
        "--scratch=" + temp,
        "--verify-every=24h",
        "--keep-for=" + 24 * BACKUP_DAYS + "h",
        "--keep-last=" + (BACKUP_DAYS + 2));
    backedUp = fails ? backedUp : ledger.size() - 1;
  }

  private void checkRestores(int day) throws IOException {
    List<State> retained =
        ledger.subList(
            Math.max(STEPS_A_BACKUP, ledger.size() - BACKUP_DAYS * STEPS_A_DAY), backedUp);
    var backups =
        Repository.open(
                new FolderStore(world.repository, FailPoint.NONE),
                Optional.empty(),
                Settings.of(RateLimit.NONE))
            .backups()
            .backups();
    assertThat(
            retained.stream()
                .map(State::revision)
                .filter(at -> Chain.covering(backups, new Target.AtRevision(at)).isEmpty()))
        .as("revisions in no backup")
        .isEmpty();
    if (day % 5 == 4) {
      assertRestores("--latest", ledger.get(backedUp));
    }
    State drawn = retained.get(random.nextInt(retained.size()));
    Instant time = drawn.time.plusSeconds(random.nextLong(1, STEP.toSeconds() - 10));
    try {
      assertRestores("--time=" + time, drawn);
    } catch (AssertionError failed) {
      // Near a wrong clock, a restore may refuse the time and ask for a revision.
      if (Duration.between(jumped, time).abs().toDays() > 2
          || !world.err().contains("A clock was wrong, and nothing was restored")) {
        throw failed;
      }
      System.out.println("refused the time " + time);
      assertRestores("--revision=" + drawn.revision, drawn);
    }
  }

  private void assertRestores(String target, State expected) throws IOException {
    Path restored = temp.resolve("restored");
    world.run(0, "restore", target, "--data-dir=" + restored);
    Map<String, Integer> values = new TreeMap<>();
    try (var store = VersionedStore.open(restored.resolve("member/store"), MvccOptions.DEFAULT);
        var view = store.view()) {
      view.range(new RangeQuery(new byte[1], new byte[1], 0, 0, false))
          .records()
          .forEach(it -> values.put(new String(it.key(), UTF_8), Arrays.hashCode(it.value())));
    }
    assertThat(values)
        .as("restore %s, which is revision %d", target, expected.revision)
        .isEqualTo(expected.values);
    FileTrees.delete(restored);
  }

  private void measure() {
    long index = cluster.nodes.getFirst().describe().getLastIndex();
    note("log entries", index - entries);
    entries = index;
    note("storage requests", requests.getAndSet(0));
    noteFiles("repository", Stream.of(world.repository));
    noteFiles("members", cluster.nodes.stream().map(node -> temp.resolve(node.name)));
    noteFiles(
        "stores", cluster.nodes.stream().map(node -> temp.resolve(node.name + "/member/store")));
    cluster.nodes.forEach(node -> assertThat(node.overdueDuties()).isEmpty());
  }

  private void noteFiles(String name, Stream<Path> roots) {
    var sizes =
        roots
            .map(Path::toFile)
            .flatMap(AgeingTest::files)
            .mapToLong(File::length)
            .summaryStatistics();
    note("files of the " + name, sizes.getCount());
    note("KiB of the " + name, sizes.getSum() >> 10);
  }

  /** Unlike Files.walk, it tolerates files that a member deletes meanwhile. */
  private static Stream<File> files(File file) {
    File[] children = file.listFiles();
    return children == null ? Stream.of(file) : Stream.of(children).flatMap(AgeingTest::files);
  }

  private void note(String name, long value) {
    daily.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
  }

  /** Compares the mean of each later month with the peak of the days until pruning is steady. */
  private static void assertLevel(String name, List<Long> values) {
    int steady = 2 * JUMP_EVERY_DAYS;
    long peak = Collections.max(values.subList(0, steady));
    int days = Math.min(30, values.size() - steady);
    for (int day = steady; day + days <= values.size(); day++) {
      long sum = values.subList(day, day + days).stream().mapToLong(Long::longValue).sum();
      assertThat(sum / days).as("%s from day %d", name, day).isLessThanOrEqualTo(peak * 12 / 10);
    }
  }
}
