package io.kvorum.server.runtime.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A start after a mistake with directories changes nothing, so undoing the mistake is enough. */
final class MixedDirectoriesTest {
  @TempDir Path home;
  private final String peerUrl = LoneMember.freeUrl();

  private final class Running implements AutoCloseable {
    final Server server;
    final ManagedChannel channel;

    Running(String data, String wal, String... more) throws Exception {
      String url = LoneMember.freeUrl();
      List<String> flags = new ArrayList<>(List.of(more));
      flags.add("--max-wals=1");
      if (!wal.isEmpty()) {
        flags.add("--wal-dir=" + home.resolve(wal));
      }
      server =
          Server.start(
              MemberFlags.config(
                  "m",
                  home.resolve(data),
                  url,
                  peerUrl,
                  "m=" + peerUrl,
                  flags.toArray(String[]::new)));
      server.serving().get(30, TimeUnit.SECONDS);
      channel =
          NettyChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort())
              .usePlaintext()
              .build();
    }

    void put(String value) {
      var _ =
          KVGrpc.newBlockingStub(channel)
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("k"))
                      .setValue(ByteString.copyFromUtf8(value))
                      .build());
    }

    @Override
    public void close() {
      channel.shutdownNow();
      server.close();
    }
  }

  private void put(String data, String wal, String value, String... flags) throws Exception {
    try (Running member = new Running(data, wal, flags)) {
      member.put(value);
    }
  }

  private String get(String data, String wal, String... flags) throws Exception {
    try (Running member = new Running(data, wal, flags)) {
      var request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
      return KVGrpc.newBlockingStub(member.channel)
          .range(request)
          .getKvs(0)
          .getValue()
          .toStringUtf8();
    }
  }

  /** Reading a lock file would release this process's lock. */
  private List<Path> walk(String directory) throws IOException {
    try (Stream<Path> files = Files.walk(home.resolve(directory))) {
      return files.filter(file -> !file.endsWith("lock")).toList();
    }
  }

  private void copy(String from, String to) throws IOException {
    for (Path file : walk(from)) {
      Files.copy(file, home.resolve(to).resolve(home.resolve(from).relativize(file)));
      // A start waits for a while if a lock file is missing.
      if (Files.exists(file.resolve("lock"))) {
        Files.createFile(
            home.resolve(to).resolve(home.resolve(from).relativize(file)).resolve("lock"));
      }
    }
  }

  private void move(String from, String to) throws IOException {
    Files.move(home.resolve(from), home.resolve(to));
  }

  private Map<Path, Integer> contents(String directory) throws IOException {
    Map<Path, Integer> all = new TreeMap<>();
    for (Path file : walk(directory)) {
      all.put(
          home.resolve(directory).relativize(file),
          Files.isRegularFile(file) ? Arrays.hashCode(Files.readAllBytes(file)) : 0);
    }
    return all;
  }

  private void assertRefused(String reason, String data, String wal, String... flags)
      throws IOException {
    Map<Path, Integer> before = contents("");
    assertThatThrownBy(() -> new Running(data, wal, flags).close())
        .isInstanceOf(StartException.class)
        .hasMessageContaining(reason);
    assertThat(contents("")).isEqualTo(before);
  }

  /** Removes what this minor version did not write yet. */
  private void asOfRelease(int minor, String data, String wal) throws Exception {
    Path member = home.resolve(data).resolve("member");
    if (minor < 6) {
      new WalIdentity(member, home.resolve(wal)).unpair();
      Files.delete(member.resolve("history"));
      Files.delete(member.resolve("store/OWNER"));
    }
    if (minor < 5) {
      Files.delete(member.resolve(WalDamage.STATE_COPY));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "6,other,names member",
    "6,same,another history",
    "5,same,is not the WAL file",
    "4,other,no member of this cluster",
    "4,same,begins another history"
  })
  void aForeignWalIsRefusedAndTheOwnOneIsAdopted(int release, String token, String reason)
      throws Exception {
    put("a", "a-wal", "main", "--initial-cluster-token=same");
    put("b", "b-wal", "events", "--initial-cluster-token=" + token);
    asOfRelease(release, "a", "a-wal");
    asOfRelease(release, "b", "b-wal");
    assertRefused(reason, "a", "b-wal");
    assertRefused(reason, "a", "b-wal", "--force-new-cluster");
    assertThatThrownBy(() -> DataDirectory.openReadOnly(home.resolve("a"), home.resolve("b-wal")))
        .hasMessageContaining(reason);
    assertThat(get("a", "a-wal")).isEqualTo("main");
    assertThat(home.resolve("a-wal").resolve(WalIdentity.NAME)).exists();
  }

  @Test
  void theWalOfACopyThatWasUsedTooIsRefused() throws Exception {
    put("a", "a-wal", "0");
    copy("a", "b");
    copy("a-wal", "b-wal");
    put("a", "a-wal", "1");
    put("b", "b-wal", "2");
    put("b", "b-wal", "3");
    assertRefused("is not the WAL file", "a", "b-wal");
    put("b", "b-wal", "4", "--force-new-cluster");
    assertRefused("another history", "a", "b-wal");
  }

  @Test
  void aForeignStoreOfAnEarlierReleaseIsNotAdopted() throws Exception {
    for (String name : List.of("a", "b")) {
      put(name, name + "-wal", name);
      asOfRelease(5, name, name + "-wal");
    }
    move("a/member/store", "own");
    move("b/member/store", "a/member/store");
    assertRefused("begins another history", "a", "a-wal");
  }

  @Test
  void theStoreOfACopyThatWasUsedTooIsRefused() throws Exception {
    put("a", "", "0");
    copy("a", "b");
    put("a", "", "1");
    put("b", "", "2");
    move("a/member/store", "own");
    move("b/member/store", "a/member/store");
    assertRefused("was last used with another copy", "a", "");
  }

  @Test
  void aCopyIsNotForcedOnTheWalOfItsOriginal() throws Exception {
    put("a", "wal", "1");
    copy("a", "b");
    assertRefused("its own copy of the WAL", "b", "wal", "--force-new-cluster");
    move("a", "moved");
    assertThat(get("moved", "wal", "--force-new-cluster")).isEqualTo("1");
  }

  @Test
  void theLinkedStoreOfARunningMemberIsRefused() throws Exception {
    put("a", "", "1");
    move("a/member/store", "volume");
    copy("a", "b");
    for (String name : List.of("a", "b")) {
      Files.createSymbolicLink(home.resolve(name + "/member/store"), home.resolve("volume"));
    }
    try (Running _ = new Running("a", "")) {
      assertThatThrownBy(() -> new Running("b", ""))
          .hasMessageContaining("store is in use by another process");
    }
  }

  @Test
  void theWalOfARunningMemberIsRefused() throws Exception {
    put("a", "wal", "1");
    copy("a", "b");
    try (Running _ = new Running("a", "wal")) {
      assertThatThrownBy(() -> new Running("b", "wal"))
          .hasMessageContaining("wal is in use by another process");
    }
  }

  @Test
  @Tag("integration")
  void anOlderDataDirectoryStartsOnlyIfTheWalContinuesIt() throws Exception {
    put("a", "wal", "monday");
    copy("a", "monday");
    copy("a", "continued");
    put("a", "wal", "tuesday");
    assertThat(get("continued", "wal")).isEqualTo("tuesday");
    try (Running member = new Running("a", "wal")) {
      for (int i = 0; i < 200 && Files.exists(home.resolve("wal/0000000000000001.log")); i++) {
        member.put("x".repeat(1 << 20));
      }
      member.put("wednesday");
    }
    assertRefused("is older than the WAL", "monday", "wal");
    move("a", "unmounted");
    assertRefused("is older than the WAL", "monday", "wal", "--force-new-cluster");
    move("unmounted", "a");
    move("a/member/store", "store");
    move("monday/member/store", "a/member/store");
    assertRefused("is older than the WAL", "a", "wal");
    assertRefused("is older than the WAL", "monday", "wal");
    move("a/member/store", "monday/member/store");
    move("store", "a/member/store");
    assertThat(get("a", "wal")).isEqualTo("wednesday");
  }

  @Test
  void aHotCopyStartsOnlyWhenForcedAndKeepsItsWal() throws Exception {
    try (Running member = new Running("a", "wal")) {
      member.put("early");
      copy("wal", "copied-wal");
      member.put("late");
      member.put("later");
      copy("a", "copy");
    }
    assertRefused("--force-new-cluster", "copy", "copied-wal");
    assertThat(get("copy", "copied-wal", "--force-new-cluster")).isEqualTo("early");
    assertThat(home.resolve("copied-wal/set-aside")).isNotEmptyDirectory();
    put("copy", "copied-wal", "new");
    assertThat(get("copy", "copied-wal")).isEqualTo("new");
  }

  @Test
  void aSingleMemberCreatesNothingInPlaceOfAWalThatWasMoved() throws Exception {
    try (Running member = new Running("a", "")) {
      member.put("1");
      copy("a", "killed");
    }
    move("killed/member/log", "moved");
    assertRefused("Put missing WAL files back", "killed", "");
    move("moved", "killed/member/log");
    assertThat(get("killed", "")).isEqualTo("1");
  }

  @Test
  @Tag("integration")
  void deletedLockFilesNeitherStopAMemberNorLetAnotherProcessIn() throws Exception {
    try (Running member = new Running("a", "wal")) {
      for (String value : List.of("1", "2")) {
        Files.delete(home.resolve("a/member/lock"));
        Files.delete(home.resolve("wal/lock"));
        assertThatThrownBy(() -> DataDirectory.open(home.resolve("a"), home.resolve("wal")).close())
            .hasMessageContaining("in use by another process");
        assertThat(home.resolve("wal/lock")).exists();
        member.put(value);
      }
      assertThat(member.server.failure()).isNotDone();

      // A recursive deletion may begin with the lock file.
      Files.delete(home.resolve("a/member/genesis"));
      assertThat(member.server.failure().get(30, TimeUnit.SECONDS))
          .hasStackTraceContaining("is not the directory that");
    }
    assertThat(get("a", "wal")).isEqualTo("2");
  }

  @Test
  void aSingleMemberStartsOnAnOlderWalIfItsCheckpointHasEveryWrite() throws Exception {
    put("a", "wal", "monday");
    copy("wal", "monday");
    put("a", "wal", "tuesday");
    assertThat(get("a", "monday")).isEqualTo("tuesday");
  }

  @Test
  void theAdviceForALostWalVolumeNeedsNoQuorum() throws Exception {
    put("a", "wal", "1");
    move("wal", "lost");
    Files.createDirectory(home.resolve("wal"));
    Path named = home.resolve("wal").resolve(EtcdDirectoryGuard.WAL_GUARD);
    assertRefused("create the empty file " + named, "a", "wal");
    Files.createFile(named);
    assertThat(get("a", "wal")).isEqualTo("1");
  }

  @Test
  void aLinkedWalWhoseVolumeIsMissingIsNotRepaired() throws Exception {
    put("a", "", "1");
    move("a/member/log", "volume");
    Files.createSymbolicLink(home.resolve("a/member/log"), home.resolve("volume"));
    put("a", "", "2");
    move("volume", "unmounted");
    Files.createDirectory(home.resolve("volume"));
    assertRefused("mount the missing volume", "a", "");
    Path named = home.resolve("a/member/log").resolve(WalIdentity.NAME);
    assertRefused("create the empty file " + named, "a", "");
    Files.createFile(named);
    assertThat(get("a", "")).isEqualTo("2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "wal", "a/member/store"})
  void aRunningMemberStopsWithoutWritingToADirectoryThatReplacesItsOwn(String replaced)
      throws Exception {
    put("a", "wal", "1");
    copy(replaced, "restored");
    Map<Path, Integer> before = contents("restored");
    try (Running member = new Running("a", "wal")) {
      member.put("2");
      move(replaced, "aside");
      move("restored", replaced);
      assertThat(member.server.failure().get(30, TimeUnit.SECONDS))
          .hasStackTraceContaining("is not the directory that");
    }
    assertThat(contents(replaced)).isEqualTo(before);
    move(replaced, "restored");
    move("aside", replaced);
    assertThat(get("a", "wal")).isEqualTo("2");
  }
}
