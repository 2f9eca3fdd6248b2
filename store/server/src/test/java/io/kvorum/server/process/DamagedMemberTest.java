package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DefragmentRequest;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.server.backup.BackupWorld;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.maintenance.Scrubber;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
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
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One bit of a file changes under a running member. */
@Tag("integration")
class DamagedMemberTest {
  private static final long DEADLINE_SECONDS = 60;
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
  @CsvSource({".seg,snapshot", ".seg,hash", ".seg,defrag", ".side,snapshot", ".side,defrag"})
  void an_operation_that_reads_damage_fails_and_raises_the_alarm(String suffix, String operation)
      throws Exception {
    startWithSealedSegment();
    // Leaves one dead record, which is too little to rewrite the segment before a defragmentation.
    compact(put(0, "filler0", "new"));
    flip(0, "store", suffix, suffix.equals(".seg") ? VALUE : KEY);

    assertThatThrownBy(
            () -> {
              switch (operation) {
                case "snapshot" ->
                    maintenance(0)
                        .snapshot(SnapshotRequest.getDefaultInstance())
                        .forEachRemaining(part -> {});
                case "hash" -> maintenance(0).hashKV(HashKVRequest.getDefaultInstance());
                default -> maintenance(0).defragment(DefragmentRequest.getDefaultInstance());
              }
            })
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining(suffix + ": checksum mismatch");
    assertThat(get(0, "/readyz")).contains("[-]data_corruption failed");
    assertThat(get(0, "/health")).contains("ALARM CORRUPT");
    awaitAlarmOf(0);
    assertThatThrownBy(() -> put(0, "refused", "")).hasMessageContaining("corrupt cluster");
  }

  @Test
  void a_get_returns_no_damaged_value_and_raises_the_alarm() throws Exception {
    startWithSealedSegment();
    flip(0, "store", ".seg", VALUE);

    assertThatThrownBy(() -> value(0)).hasMessageContainingAll("UNAVAILABLE", "is damaged");
    awaitAlarmOf(0);
  }

  @Test
  void a_large_member_starts_on_damage_and_then_stops_without_stopping_its_cluster()
      throws Exception {
    writeLargeStore(3);
    start(2);

    assertThat(members[2].failure().get(DEADLINE_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining(".seg: checksum mismatch");
    stop(2);
    put(0, "accepted", "");
    assertThatThrownBy(() -> start(2)).hasMessageContaining(".seg: checksum mismatch");
  }

  @Test
  void a_large_single_member_raises_the_alarm_when_its_scrub_finds_damage() throws Exception {
    writeLargeStore(1);
    start(0);

    awaitAlarmOf(0);
    assertThat(members[0].failure()).isNotDone();
  }

  /** Leaves the last member stopped, with damage in a store that a start does not verify. */
  private void writeLargeStore(int count) throws Exception {
    size = count;
    for (int i = 0; i < count; i++) {
      start(i);
    }
    int last = count - 1;
    put(last, KEY, VALUE);
    for (long i = 0; i <= Scrubber.VERIFIED_AT_START_BYTES_MAX >> 20; i++) {
      put(last, "filler" + i, "x".repeat(1 << 20));
    }
    stop(last);
    flip(last, "store", ".seg", VALUE);
  }

  @Test
  void a_compaction_raises_the_alarm_and_disarming_does_not_clear_it() throws Exception {
    startWithSealedSegment();
    flip(0, "store", ".seg", VALUE);
    kv(0).compact(CompactionRequest.newBuilder().setRevision(put(0, "filler0", "new")).build());
    awaitAlarmOf(0);

    maintenance(0)
        .alarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(members[0].memberId())
                .build());
    awaitAlarmOf(0);
  }

  @Test
  void a_backup_fails_and_raises_the_alarm() throws Exception {
    startWithSealedSegment();
    flip(0, "store", ".seg", VALUE);
    BackupWorld backups = new BackupWorld(temp.resolve("backups"));
    assertThat(backups.run(1, "backup", "--endpoints=" + clientUrl(0)).toString())
        .contains(".seg: checksum mismatch");
    awaitAlarmOf(0);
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
    assertCatchesUpWithout(leader);
  }

  @Test
  void a_follower_catches_up_although_the_leaders_log_is_damaged() throws Exception {
    writeWhileOneIsDown();
    int leader = leader();
    flip(leader, "log", ".log", VALUE);
    assertCatchesUpWithout(leader);
  }

  @Test
  void a_follower_raises_its_own_alarm() throws Exception {
    writeWhileOneIsDown();
    int follower = 1 - leader();
    stop(follower);
    start(follower);
    assertThat(value(follower)).isEqualTo(VALUE);
    flip(follower, "store", ".seg", VALUE);
    assertThatThrownBy(() -> maintenance(follower).hashKV(HashKVRequest.getDefaultInstance()))
        .hasMessageContaining("DATA_LOSS");
    awaitAlarmOf(follower);
  }

  private void writeWhileOneIsDown(String... flags) throws Exception {
    size = 3;
    start(0, flags);
    start(1, flags);
    put(0, KEY, VALUE);
    // More than the log keeps in memory, and than its first two files hold.
    for (int i = 0; i < 12; i++) {
      put(0, "filler" + i, "x".repeat(200_000));
    }
  }

  private void assertCatchesUpWithout(int damaged) throws Exception {
    start(2);
    assertThat(value(2)).isEqualTo(VALUE);
    awaitAlarmOf(damaged);
    await(() -> knownLeader() >= 0 && knownLeader() != damaged);
    assertThat(members[damaged].failure()).isNotDone();
  }

  private void startWithSealedSegment() throws Exception {
    start(0);
    put(0, KEY, VALUE);
    for (int i = 0; i < 20; i++) {
      put(0, "filler" + i, "x".repeat(i == 0 ? 1 : 1_000));
    }
    stop(0);
    start(0);
    assertThat(value(0)).isEqualTo(VALUE);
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

  private void start(int member, String... flags) throws Exception {
    String cluster =
        IntStream.range(0, size)
            .mapToObj(i -> "m" + i + "=" + peerUrl(i))
            .collect(Collectors.joining(","));
    String name = "m" + member;
    members[member] =
        Server.start(
            MemberFlags.config(
                name, temp.resolve(name), clientUrl(member), peerUrl(member), cluster, flags));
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
  private int leader() throws InterruptedException {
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

  private void awaitAlarmOf(int member) throws InterruptedException {
    String alarm =
        "memberID:" + Long.toUnsignedString(members[member].memberId()) + " alarm:CORRUPT";
    await(
        () ->
            maintenance(0).status(StatusRequest.getDefaultInstance()).getErrorsList().stream()
                .anyMatch(error -> error.strip().equals(alarm)));
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).as("the time past the deadline").isNegative();
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  private String get(int member, String path) throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest request = HttpRequest.newBuilder(URI.create(clientUrl(member) + path)).build();
      return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
  }
}
