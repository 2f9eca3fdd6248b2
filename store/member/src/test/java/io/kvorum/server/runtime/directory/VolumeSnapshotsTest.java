package io.kvorum.server.runtime.directory;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three members come back from snapshots of their six volumes that were taken at different times.
 */
@Tag("integration")
final class VolumeSnapshotsTest {
  private static final List<Integer> ALL = List.of(0, 1, 2);
  private static final List<String> VOLUMES =
      List.of("data0", "wal0", "data1", "wal1", "data2", "wal2");
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir Path home;
  private final List<String> clientUrls = ALL.stream().map(_ -> LoneMember.freeUrl()).toList();
  private final List<String> peerUrls = ALL.stream().map(_ -> LoneMember.freeUrl()).toList();
  private final Map<Integer, Server> running = new ConcurrentHashMap<>();
  private final Set<Integer> candidates = new HashSet<>();
  private int maxWals = 5;

  /** Only the candidate campaigns, so that no race decides who leads. */
  private void start(int candidate, List<Integer> members) throws Exception {
    candidates.add(candidate);
    try (var threads = Executors.newCachedThreadPool()) {
      List<Callable<Server>> starts = new ArrayList<>();
      members.forEach(member -> starts.add(() -> running.put(member, open(member, candidate))));
      for (var started : threads.invokeAll(starts, 60, SECONDS)) {
        started.get();
      }
    }
  }

  private Server open(int member, int candidate, String... more) throws Exception {
    String cluster =
        ALL.stream().map(m -> "m" + m + "=" + peerUrls.get(m)).collect(Collectors.joining(","));
    List<String> flags = new ArrayList<>(List.of(more));
    flags.add("--wal-dir=" + home.resolve("wal" + member));
    flags.add("--max-wals=" + maxWals);
    flags.add("--heartbeat-interval=20");
    flags.add("--election-timeout=" + (member == candidate ? 500 : 50_000));
    flags.add("--initial-election-tick-advance=" + (member == candidate));
    return Server.start(
        MemberFlags.config(
            "m" + member,
            home.resolve("data" + member),
            clientUrls.get(member),
            peerUrls.get(member),
            cluster,
            flags.toArray(String[]::new)));
  }

  /** A cluster with a leader serves within a few of the candidate's election timeouts. */
  private void assertNoLeader(int candidate) {
    assertThatThrownBy(() -> running.get(candidate).serving().get(3, SECONDS))
        .isInstanceOf(TimeoutException.class);
  }

  private void serve() throws Exception {
    start(memberWithMostEntries(), ALL);
    awaitServing();
  }

  private void awaitServing() throws Exception {
    for (Server server : running.values()) {
      server.serving().get(40, SECONDS);
    }
  }

  /**
   * A leader tries to hand over for one election timeout, so only a candidate may be the leader.
   */
  @AfterEach
  void stopAll() {
    running.keySet().stream()
        .sorted(Comparator.comparing(candidates::contains))
        .forEach(this::stop);
    candidates.clear();
  }

  private void stop(int member) {
    running.remove(member).close();
  }

  private ManagedChannel channel(int member) {
    int port = URI.create(clientUrls.get(member)).getPort();
    return NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  private void put(ByteString key, String value) {
    ManagedChannel channel = channel(0);
    try {
      var put = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value));
      var _ = KVGrpc.newBlockingStub(channel).withDeadlineAfter(40, SECONDS).put(put.build());
    } finally {
      channel.shutdownNow();
    }
  }

  private int get(int member) {
    return Integer.parseInt(range(member, 0).getKvs(0).getValue().toStringUtf8());
  }

  private RangeResponse range(int member, long revision) {
    ManagedChannel channel = channel(member);
    try {
      var range = RangeRequest.newBuilder().setKey(KEY).setRevision(revision).build();
      return KVGrpc.newBlockingStub(channel).withDeadlineAfter(40, SECONDS).range(range);
    } finally {
      channel.shutdownNow();
    }
  }

  private void fill(int bytes) {
    put(ByteString.copyFromUtf8("ballast"), "x".repeat(bytes));
  }

  /** Writes the number of the moment, and copies all volumes when all members have it. */
  private void snapshot(int moment) throws IOException {
    put(KEY, Integer.toString(moment));
    running.keySet().forEach(member -> assertThat(get(member)).isEqualTo(moment));
    for (String volume : VOLUMES) {
      Path copy = home.resolve(volume + "-" + moment);
      // A checkpoint may still be under way, and a snapshot is of one instant.
      boolean changed = true;
      for (int tries = 0; changed; tries++) {
        assertThat(tries).as("attempts to copy " + volume).isLessThan(100);
        try {
          List<String> before = listing(home.resolve(volume));
          copy(home.resolve(volume), copy);
          changed = !before.equals(listing(home.resolve(volume)));
        } catch (NoSuchFileException | UncheckedIOException renamed) {
          changed = true;
        }
      }
    }
  }

  /** Reading a lock file would release this process's lock, so the copy gets an empty one. */
  private static void copy(Path from, Path to) throws IOException {
    if (Files.exists(to)) {
      FileTrees.delete(to);
    }
    for (Path file : files(from)) {
      Path target = to.resolve(from.relativize(file));
      if (file.endsWith("lock")) {
        Files.createFile(target);
      } else {
        Files.copy(file, target);
      }
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      // A start discards the preallocated files, and they are large.
      return files.filter(file -> !file.getFileName().toString().contains("spare")).toList();
    }
  }

  private static List<String> listing(Path directory) throws IOException {
    List<String> listing = new ArrayList<>();
    for (Path file : files(directory)) {
      listing.add(file + " " + Files.getLastModifiedTime(file));
    }
    return listing;
  }

  private void restore(String volume, int moment) throws IOException {
    copy(home.resolve(volume + "-" + moment), home.resolve(volume));
  }

  private int memberWithMostEntries() throws IOException {
    List<Long> last = new ArrayList<>();
    for (int member : ALL) {
      Path store = home.resolve("data" + member + "/member/store");
      last.add(
          Math.max(
              ReadOnlyRevisionLog.readCheckpoint(store).index(),
              ReadOnlyLog.open(home.resolve("wal" + member)).lastIndex()));
    }
    return last.indexOf(Collections.max(last));
  }

  /** Gives each volume its moment. The members are alike, so 120 of the 720 orders remain. */
  private static List<List<Integer>> orders(List<Integer> begun) {
    if (begun.size() == VOLUMES.size()) {
      return begun.get(0) < begun.get(2) && begun.get(2) < begun.get(4)
          ? List.of(begun)
          : List.of();
    }
    return IntStream.range(0, VOLUMES.size())
        .filter(moment -> !begun.contains(moment))
        .mapToObj(moment -> Stream.concat(begun.stream(), Stream.of(moment)).toList())
        .flatMap(longer -> orders(longer).stream())
        .toList();
  }

  /** {@code -Dkvorum.tries=120} runs all orders. */
  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void snapshotsInAnyOrderComeBackWithEveryWriteThatAVolumeHas() throws Exception {
    serve();
    snapshot(0);
    fill(300_000);
    snapshot(1);
    stopAll();
    serve();
    snapshot(2);
    snapshot(3);
    fill(1_200_000);
    snapshot(4);
    snapshot(5);
    stopAll();

    long seed = Long.getLong("kvorum.seed", 1);
    List<List<Integer>> orders = new ArrayList<>(orders(List.of()));
    Collections.shuffle(orders, new Random(seed));
    // All WALs come first, and then two of them.
    for (var order : List.of(List.of(2, 0, 3, 1, 4, 5), List.of(3, 0, 4, 1, 5, 2))) {
      orders.remove(order);
      orders.addFirst(order);
    }
    for (List<Integer> order : orders.stream().limit(Long.getLong("kvorum.tries", 8)).toList()) {
      System.out.println("seed " + seed + ": " + VOLUMES + " are of the moments " + order);
      for (int i = 0; i < VOLUMES.size(); i++) {
        restore(VOLUMES.get(i), order.get(i));
      }
      int latest = order.indexOf(5);
      int candidate = memberWithMostEntries();
      if (VOLUMES.get(latest).startsWith("data") && !hasCheckpointOfMoment5(latest / 2)) {
        // Only the data directory knows of the last write, so a person must bring its WAL.
        start(candidate, ALL);
        assertNoLeader(candidate);
        stop(latest / 2);
        restore(VOLUMES.get(latest + 1), 5);
        start(latest / 2, List.of(latest / 2));
        awaitServing();
      } else {
        serve();
      }
      assertThat(ALL.stream().map(this::get)).containsOnly(5);
      stopAll();
    }
  }

  private boolean hasCheckpointOfMoment5(int member) throws IOException {
    Path store = home.resolve("data" + member + "/member/store");
    return ReadOnlyRevisionLog.readCheckpoint(store).index()
        >= ReadOnlyLog.open(home.resolve("wal" + member + "-5")).lastIndex();
  }

  @ParameterizedTest
  @CsvSource({"0,1", "1,0"})
  void aRestoredMemberElectsNoLaggingPeerEvenAfterARestart(int dataMoment, int walMoment)
      throws Exception {
    serve();
    snapshot(0);
    snapshot(1);
    // The peer's log ends in a later term than any that the snapshots know.
    stopAll();
    serve();
    snapshot(2);
    snapshot(3);
    stopAll();
    restore("data1", dataMoment);
    restore("wal1", walMoment);
    restore("data2", 2);
    restore("wal2", 2);

    start(2, List.of(1, 2));
    assertNoLeader(2);
    stop(1);
    start(2, List.of(1));
    assertNoLeader(2);

    start(0, List.of(0));
    awaitServing();
    assertThat(ALL.stream().map(this::get)).containsOnly(3);
  }

  /** Only member 0 has files that show the loss. The others hear of it. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aForcedStartAcceptsALossAsARestoreDoes(int survivor) throws Exception {
    serve();
    snapshot(0);
    snapshot(1);
    long seen = range(0, 0).getHeader().getRevision();
    stopAll();
    for (String volume : VOLUMES) {
      restore(volume, volume.equals("data0") ? 1 : 0);
    }
    start(survivor, List.of(0, 1));
    assertNoLeader(survivor);
    start(survivor, List.of(2));
    assertNoLeader(survivor);
    assertThat(home.resolve("data0/member/store/set-aside")).isNotEmptyDirectory();
    stopAll();

    candidates.add(survivor);
    running.put(survivor, open(survivor, survivor, "--force-new-cluster"));
    awaitServing();
    assertThat(get(survivor)).isZero();
    long revision = range(survivor, 0).getHeader().getRevision();
    assertThat(revision).isGreaterThan(seen + 1_000_000);
    assertThatThrownBy(() -> range(survivor, seen)).hasMessageContaining("has been compacted");
    assertThat(home.resolve("wal" + survivor + "/set-aside")).isNotEmptyDirectory();

    // The loss is accepted once, and reported as such.
    stop(survivor);
    Path repairs = home.resolve("data" + survivor + "/member/repairs");
    assertThat(
            RepairLog.open(repairs, WriteGuard.NONE, System::currentTimeMillis).report().toString())
        .contains("has given up all writes after revision " + (seen - 1))
        .doesNotContain("caught up");
    running.put(survivor, open(survivor, survivor, "--force-new-cluster"));
    awaitServing();
    assertThat(range(survivor, 0).getHeader().getRevision()).isEqualTo(revision);
  }

  @Test
  void aMajorityWithOlderWalsWaitsForTheMemberThatHasTheWrite() throws Exception {
    serve();
    snapshot(0);
    snapshot(1);
    stopAll();
    for (String volume : VOLUMES) {
      restore(volume, volume.equals("wal0") || volume.equals("wal1") ? 0 : 1);
    }
    start(0, List.of(0, 1));
    assertNoLeader(0);
    start(2, List.of(2));
    awaitServing();
    assertThat(ALL.stream().map(this::get)).containsOnly(1);
    for (String wal : List.of("wal0", "wal1")) {
      Await.until(
          "the first WAL file is deleted",
          30,
          () -> Files.notExists(home.resolve(wal + "/0000000000000001.log")));
      assertThat(home.resolve(wal + "/set-aside")).isNotEmptyDirectory();
    }
  }

  @Test
  void theRightWalsBringBackEveryWrite() throws Exception {
    serve();
    snapshot(0);
    snapshot(1);
    stopAll();
    for (String volume : VOLUMES) {
      restore(volume, volume.startsWith("wal") ? 0 : 1);
    }
    for (int member : ALL) {
      start(member, List.of(member));
      stop(member);
      restore("wal" + member, 1);
    }
    candidates.clear();
    serve();
    assertThat(ALL.stream().map(this::get)).containsOnly(1);
  }

  @Test
  void eitherDirectoryMayBeFromBeforeTheOldestWalFile() throws Exception {
    maxWals = 1;
    serve();
    snapshot(0);
    stopAll();
    serve();
    snapshot(1);
    for (int i = 0; i < 7; i++) {
      fill(1 << 20);
    }
    put(KEY, "2");
    assertThat(ALL.stream().map(this::get)).containsOnly(2);
    // A shutdown truncates the WAL.
    stopAll();
    assertThat(ALL).noneMatch(this::hasFirstWalFile);
    restore("data1", 0);
    restore("data2", 1);
    restore("wal0", 1);
    serve();
    assertThat(ALL.stream().map(this::get)).containsOnly(2);
    assertThat(home.resolve("data2/member/store/set-aside")).isNotEmptyDirectory();
  }

  @Test
  void anOlderWalWithoutAProvenIdentityIsRefused() throws Exception {
    serve();
    snapshot(0);
    snapshot(1);
    stopAll();
    restore("wal0", 0);
    new WalIdentity(home.resolve("data0/member"), home.resolve("wal0")).unpair();
    assertThatThrownBy(() -> open(0, 0)).hasMessageContaining("The WAL was rolled back");
  }

  private boolean hasFirstWalFile(int member) {
    return Files.exists(home.resolve("wal" + member + "/0000000000000001.log"));
  }
}
