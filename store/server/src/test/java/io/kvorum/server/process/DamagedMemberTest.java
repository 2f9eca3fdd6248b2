package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DefragmentRequest;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.backup.BackupWorld;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.Directories;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.directory.StoreDamagedException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files of running and stopped members are damaged, and nobody comes to help. */
@Tag("integration")
class DamagedMemberTest {
  private static final long DEADLINE_SECONDS = 60;
  private static final String MAJORITY_FOUNDS = "--initial-cluster-wait-for-all=false";
  private static final String KEY = "account";
  private static final String VALUE = "BALANCE=1000";

  @TempDir Path temp;

  private final List<Integer> ports = FreePorts.some(6);
  private final Server[] members = new Server[3];
  private final ManagedChannel[] channels = new ManagedChannel[3];
  private int size = 1;

  @AfterEach
  void stopAll() {
    Arrays.stream(channels).filter(Objects::nonNull).forEach(ManagedChannel::shutdownNow);
    Arrays.stream(members).filter(Objects::nonNull).forEach(Server::close);
  }

  @ParameterizedTest
  @CsvSource({
    ".seg,get",
    ".seg,snapshot",
    ".seg,hash",
    ".seg,defrag",
    ".side,snapshot",
    ".side,defrag"
  })
  void an_operation_that_meets_damage_succeeds_when_it_is_retried(String suffix, String operation)
      throws Exception {
    startWithSealedSegments(2);
    // Leaves one dead record, which is too little to rewrite the segment before a defragmentation.
    compact(put(0, "filler0", "new"));
    flip(0, "store", suffix, suffix.equals(".seg") ? VALUE : KEY);
    Runnable call =
        () -> {
          switch (operation) {
            case "get" -> assertThat(value(0)).isEqualTo(VALUE);
            case "snapshot" ->
                maintenance(0)
                    .snapshot(SnapshotRequest.getDefaultInstance())
                    .forEachRemaining(part -> {});
            case "hash" -> hash(0);
            default -> maintenance(0).defragment(DefragmentRequest.getDefaultInstance());
          }
        };

    assertThatThrownBy(call::run).hasMessageContainingAll("UNAVAILABLE", "is damaged");
    awaitRepair(0, suffix.equals(".seg") ? "segment" : "side_file");
    call.run();
    assertHealthy();
  }

  /**
   * The compaction's hash finds the damage and starts the repair. The rewrite after it fails only
   * if it reads the file before that repair has finished.
   */
  @Test
  void a_compaction_that_meets_damage_succeeds_at_once_or_when_it_is_retried() throws Exception {
    startWithSealedSegments(2);
    compact(put(0, "filler0", "new"));
    flip(0, "store", ".side", KEY);
    try {
      compact(put(0, "filler1", "new"));
    } catch (StatusRuntimeException beforeTheRepair) {
      assertThat(beforeTheRepair).hasMessageContainingAll("UNAVAILABLE", "is damaged");
    }
    awaitRepair(0, "side_file");
    compact(put(0, "filler1", "newer"));
    assertHealthy();
  }

  @Test
  void a_watch_of_damaged_history_waits_for_the_repair_and_keeps_its_stream() throws Exception {
    startWithSealedSegments(2);
    flip(0, "store", ".seg", VALUE);
    assertThat(firstEvent(0, KEY)).isEqualTo(VALUE);
    assertHealthy();
  }

  @Test
  void members_that_are_damaged_in_different_places_repair_each_other_while_one_is_down()
      throws Exception {
    startWithSealedSegments(3);
    for (int i = 0; i < 3; i++) {
      stop(i);
    }
    flip(0, "store", ".seg", VALUE);
    flip(0, "store", "MANIFEST", "m1");
    flip(1, "store", ".seg", "SECOND");
    flip(1, "store", ".side", KEY);
    start(0);
    start(1);
    awaitRepair(0, "segment");
    awaitRepair(1, "segment");
    awaitRepair(0, "manifest");
    awaitRepair(1, "side_file");
    assertHealthy();
  }

  @ParameterizedTest
  @CsvSource({".*", ".*side.*", "MANIFEST.*"})
  void a_lost_store_is_fetched_from_the_only_other_running_member(String lostFiles)
      throws Exception {
    size = 3;
    for (int i = 0; i < 3; i++) {
      start(i, "--max-wals=1");
    }
    put(0, KEY, VALUE);
    for (int i = 0; i < 12; i++) {
      put(0, "filler" + i, "x".repeat(200_000));
    }
    long id = members[0].memberId();
    stop(0);
    stop(2);
    deleteFromStore(lostFiles);
    start(0);
    assertThat(members[0].memberId()).isEqualTo(id);
    awaitRepair(0, "database");
    assertHealthy();
  }

  @Test
  void a_founder_without_its_manifest_finds_a_member_that_has_joined_later() throws Exception {
    startWithSealedSegments(1);
    ClusterGrpc.newBlockingStub(channels[0])
        .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(peerUrl(1)).build());
    size = 2;
    start(1, "--initial-cluster-state=existing");
    put(1, "joined", "");
    assertHealthy();
    stop(0);
    deleteFromStore("MANIFEST.*");
    size = 1;
    start(0);
    size = 2;
    awaitRepair(0, "database");
    assertHealthy();
  }

  private void deleteFromStore(String pattern) throws IOException {
    try (Stream<Path> files = Files.list(temp.resolve("m0/member/store"))) {
      for (Path file :
          files.filter(one -> one.getFileName().toString().matches(pattern)).toList()) {
        Files.delete(file);
      }
    }
  }

  @Test
  void a_follower_gets_a_new_store_if_it_must_apply_a_record_that_the_others_have_compacted()
      throws Exception {
    startWithSealedSegments(3);
    stop(2);
    flip(2, "store", ".seg", VALUE);
    await(() -> knownLeader() >= 0);
    PutRequest.Builder keepValue = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY));
    kv(0).put(keepValue.setIgnoreValue(true).build());
    compact(put(0, "filler0", "new"));
    for (int i = 0; i < 2; i++) {
      kv(i).range(RangeRequest.newBuilder().setKey(keepValue.getKey()).build());
      maintenance(i).defragment(DefragmentRequest.getDefaultInstance());
    }
    start(2);
    Throwable damage = members[2].failure().get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    members[2].close();
    members[2] = restart(config(2), damage);
    awaitRepair(2, "database");
    assertHealthy();
  }

  private static Server restart(ServerConfig config, Throwable damage) throws Exception {
    return Server.restart(
        new CurrentConfig(config, () -> new Parsed.Serve(config, List.of())),
        Optional.empty(),
        (StoreDamagedException) damage);
  }

  @Test
  void a_restart_for_a_repair_never_forces_or_founds_a_new_cluster() throws Exception {
    startWithSealedSegments(1);
    FileTrees.delete(temp.resolve("m0/member/store"));
    Throwable damage = members[0].failure().get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    stop(0);
    assertThatThrownBy(() -> members[0] = restart(config(0, "--force-new-cluster"), damage))
        .hasMessageContaining("without --force-new-cluster");
    FileTrees.delete(temp.resolve("m0"));
    assertThatThrownBy(() -> members[0] = restart(config(0), damage))
        .hasMessageContaining("was deleted while the member was running");
  }

  @Test
  void the_only_member_serves_its_other_keys_and_heals_when_the_damaged_one_is_compacted()
      throws Exception {
    startWithSealedSegments(1);
    stop(0);
    flip(0, "store", ".seg", VALUE);
    start(0);
    assertThatThrownBy(() -> value(0)).hasMessageContainingAll("UNAVAILABLE", "is damaged");
    PutRequest.Builder keepValue = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY));
    assertThatThrownBy(() -> kv(0).put(keepValue.setIgnoreValue(true).build()))
        .hasMessageContainingAll("UNAVAILABLE", "is damaged");
    assertThat(firstEvent(0, "second")).isEqualTo("SECOND");
    assertThat(get(0, "/readyz")).startsWith("ok");
    BackupWorld backups = new BackupWorld(temp.resolve("backups"));
    assertThat(backups.run(1, "backup", "--endpoints=" + clientUrl(0)).toString())
        .contains(".seg: checksum mismatch");

    compact(put(0, KEY, VALUE));
    awaitRepair(0, "segment");
    assertHealthy();
  }

  @Test
  void a_damaged_record_that_is_not_sealed_yet_is_rebuilt_from_the_log() throws Exception {
    start(0);
    put(0, KEY, VALUE);
    flip(0, "store", ".seg", VALUE);
    stop(0);
    start(0);
    assertThat(value(0)).isEqualTo(VALUE);
  }

  @Test
  void a_follower_catches_up_although_the_leaders_segment_is_damaged() throws Exception {
    String[] shortLog = {"--max-wals=1"};
    writeWhileOneIsDown(shortLog);
    // A clean stop seals the segment and truncates the log.
    stop(0);
    stop(1);
    start(0, shortLog);
    start(1, shortLog);
    int leader = leader();
    flip(leader, "store", ".seg", VALUE);
    start(2);
    assertThat(value(2)).isEqualTo(VALUE);
    awaitRepair(leader, "segment");
    assertHealthy();
  }

  @Test
  void two_members_with_damaged_logs_repair_each_other_by_entries_and_by_a_snapshot()
      throws Exception {
    size = 3;
    start(0, MAJORITY_FOUNDS);
    start(1, MAJORITY_FOUNDS);
    put(0, KEY, VALUE);
    put(1, "other", "SECOND=2");
    put(0, "last", "");
    stopWithoutCheckpoint(0, 1);
    flip(0, "log", ".log", VALUE);
    flip(1, "log", ".log", "SECOND=2");
    start(0);
    start(1);
    awaitRepair(0, "wal");
    awaitRepair(1, "wal");
    assertThat(value(0)).isEqualTo(VALUE);

    put(0, KEY, "BALANCE=2000");
    put(1, "other", "");
    stopWithoutCheckpoint(0);
    stop(1);
    flip(0, "log", ".log", "BALANCE=2000");
    FileTrees.delete(temp.resolve("m1/member/log"));
    start(0);
    start(1);
    put(0, "last", "");
    assertThat(value(0)).isEqualTo("BALANCE=2000");
    assertThat(get(0, "/metrics")).containsPattern("etcd_network_snapshot_receive_success\\S* 1");
  }

  /** Leaves the files of idle members as a kill would. */
  private void stopWithoutCheckpoint(int... stopped) throws IOException {
    for (int member : stopped) {
      Directories.copy(temp.resolve("m" + member), temp.resolve("killed" + member));
    }
    for (int member : stopped) {
      stop(member);
      FileTrees.delete(temp.resolve("m" + member));
      Files.move(temp.resolve("killed" + member), temp.resolve("m" + member));
    }
  }

  private void writeWhileOneIsDown(String... flags) throws Exception {
    size = 3;
    String[] majority = Arrays.copyOf(flags, flags.length + 1);
    majority[flags.length] = MAJORITY_FOUNDS;
    start(0, majority);
    start(1, majority);
    put(0, KEY, VALUE);
    // More than the log keeps in memory, and than its first two files hold.
    for (int i = 0; i < 12; i++) {
      put(0, "filler" + i, "x".repeat(200_000));
    }
  }

  /** All running members take a write, have the same data and have raised no alarm. */
  private void assertHealthy() {
    long revision = put(0, "accepted", "");
    for (int i = 0; i < size; i++) {
      if (members[i] != null) {
        kv(i).range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY)).build());
        assertThat(value(i)).isEqualTo(VALUE);
        assertThat(hash(i)).as("the hash at revision " + revision).isEqualTo(hash(0));
        assertThat(maintenance(i).status(StatusRequest.getDefaultInstance()).getErrorsList())
            .isEmpty();
        assertThat(members[i].failure()).isNotDone();
      }
    }
  }

  private int hash(int member) {
    return maintenance(member).hashKV(HashKVRequest.getDefaultInstance()).getHash();
  }

  /** Returns the value of a key's first event, and fails if the stream ends before it. */
  private String firstEvent(int member, String key) throws Exception {
    BlockingClientCall<WatchRequest, WatchResponse> stream =
        WatchGrpc.newBlockingV2Stub(channels[member])
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .watch();
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setStartRevision(1);
    stream.write(WatchRequest.newBuilder().setCreateRequest(create).build());
    assertThat(stream.read().getCreated()).isTrue();
    return stream.read().getEvents(0).getKv().getValue().toStringUtf8();
  }

  /** The first member has sealed its records, and has finished the scrub of its start. */
  private void startWithSealedSegments(int count) throws Exception {
    size = count;
    for (int i = 0; i < count; i++) {
      start(i);
    }
    put(0, KEY, VALUE);
    put(0, "second", "SECOND");
    for (int i = 0; i < 20; i++) {
      put(0, "filler" + i, "x".repeat(i == 0 ? 1 : 1_000));
    }
    stop(0);
    start(0);
    assertHealthy();
    awaitMetric(0, "kvorum_scrubs_total 1");
  }

  /** Changes the last byte of the text in each file that has it, in place. */
  private void flip(int member, String folder, String suffix, String text) throws IOException {
    List<Path> flipped = new ArrayList<>();
    try (Stream<Path> files = Files.list(temp.resolve("m" + member + "/member/" + folder))) {
      for (Path file : files.filter(file -> file.toString().endsWith(suffix)).toList()) {
        int at = Files.readString(file, ISO_8859_1).indexOf(text);
        if (at >= 0) {
          try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(at + text.length() - 1L);
            open.write(text.charAt(text.length() - 1) ^ 1);
          }
          flipped.add(file);
        }
      }
    }
    assertThat(flipped).isNotEmpty();
  }

  private ServerConfig config(int member, String... flags) {
    String cluster =
        IntStream.range(0, size)
            .mapToObj(i -> "m" + i + "=" + peerUrl(i))
            .collect(Collectors.joining(","));
    String name = "m" + member;
    return MemberFlags.config(
        name, temp.resolve(name), clientUrl(member), peerUrl(member), cluster, flags);
  }

  private void start(int member, String... flags) throws Exception {
    members[member] = Server.start(config(member, flags));
    channels[member] =
        NettyChannelBuilder.forAddress("127.0.0.1", ports.get(member)).usePlaintext().build();
  }

  private void stop(int member) {
    channels[member].shutdownNow();
    members[member].close();
    members[member] = null;
  }

  private String clientUrl(int member) {
    return "http://127.0.0.1:" + ports.get(member);
  }

  private String peerUrl(int member) {
    return "http://127.0.0.1:" + ports.get(3 + member);
  }

  private KVGrpc.KVBlockingStub kv(int member) {
    return KVGrpc.newBlockingStub(channels[member])
        .withWaitForReady()
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  private MaintenanceGrpc.MaintenanceBlockingStub maintenance(int member) {
    return MaintenanceGrpc.newBlockingStub(channels[member])
        .withWaitForReady()
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  private long put(int member, String key, String value) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    return kv(member)
        .put(put.setValue(ByteString.copyFromUtf8(value)).build())
        .getHeader()
        .getRevision();
  }

  private void compact(long revision) {
    kv(0).compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  /** Reads the member's local value. A member accepts clients only after it has caught up. */
  private String value(int member) {
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY));
    return kv(member)
        .range(range.setSerializable(true).build())
        .getKvs(0)
        .getValue()
        .toStringUtf8();
  }

  /** Waits until the first member knows a leader. */
  private int leader() throws Exception {
    await(() -> knownLeader() >= 0);
    return knownLeader();
  }

  private int knownLeader() {
    long id = maintenance(0).status(StatusRequest.getDefaultInstance()).getLeader();
    return IntStream.range(0, size)
        .filter(i -> members[i] != null && members[i].memberId() == id)
        .findAny()
        .orElse(-1);
  }

  private void awaitRepair(int member, String part) throws Exception {
    awaitMetric(member, "kvorum_repairs_total{part=\"" + part + "\"} 1");
  }

  private void awaitMetric(int member, String line) throws Exception {
    await(() -> get(member, "/metrics").lines().anyMatch(line::equals));
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    Await.until("the condition", DEADLINE_SECONDS, condition);
  }

  private String get(int member, String path) throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest request = HttpRequest.newBuilder(URI.create(clientUrl(member) + path)).build();
      return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
  }
}
