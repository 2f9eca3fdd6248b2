package io.kvorum.server.runtime.directory;

import static io.kvorum.server.runtime.RestartableMember.files;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.SetAside;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.runtime.RestartableMember;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A member refuses store files that are not its own, and is whole again once they are put right.
 */
@Tag("integration")
class MixedUpStoreTest {
  @TempDir Path temp;
  private List<RestartableMember> cluster;
  private RestartableMember member;

  private void create(int size) {
    cluster = RestartableMember.cluster(temp, size);
    member = cluster.getFirst();
  }

  @AfterEach
  void stopAll() {
    cluster.forEach(RestartableMember::close);
  }

  private static void write(RestartableMember alone, String value, String... flags)
      throws Exception {
    try (alone) {
      alone.start(flags);
      alone.put("key", value);
    }
  }

  private static Path copy(Path from, String pattern, Path to) throws IOException {
    Files.createDirectories(to);
    for (Path file : files(from, pattern)) {
      Files.copy(file, to.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
    }
    return to;
  }

  private static long firstIndex(RestartableMember stopped) throws IOException {
    return ReadOnlyLog.open(stopped.root.resolve("member/log")).firstIndex();
  }

  private Map<Path, Integer> checksums() throws IOException {
    Map<Path, Integer> sums = new HashMap<>();
    try (Stream<Path> all = Files.walk(member.root)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        sums.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return sums;
  }

  private void assertRefused(String reason, String... flags) throws IOException {
    Map<Path, Integer> before = checksums();
    assertThatThrownBy(() -> member.start(flags))
        .hasMessageContaining(reason)
        .isInstanceOfSatisfying(
            StartException.class,
            refusal -> assertThat(refusal.event()).isEqualTo("data directory refused"));
    assertThat(checksums()).isEqualTo(before);
  }

  private void assertServes(String value, String... flags) throws Exception {
    member.start(flags);
    assertThat(member.content()).containsEntry("key", value);
    member.close();
  }

  @ParameterizedTest
  @CsvSource({
    "true,.*,.*,belongs to history",
    "true,.*,[^M].*,OWNER belongs to history",
    "true,MANIFEST.c.*,MANIFEST.c.*,belongs to history",
    "false,.*,.*,belongs to member",
    "false,.*,[^O].*,belongs to cluster",
    "false,none,[^MO].*,has another record at revision 2",
    "false,[^MO].*,[^MO].*,which is gone"
  })
  void theFilesOfAnotherStoreAreRefused(
      boolean sameIds, String deleted, String copied, String reason) throws Exception {
    create(1);
    RestartableMember other = sameIds ? member : RestartableMember.cluster(temp, 1).getFirst();
    write(other, "foreign");
    Path foreign = Files.move(other.root, temp.resolve("foreign")).resolve("member/store");
    write(member, "own");
    Path own = copy(member.store(), ".*", temp.resolve("own"));
    member.deleteFromStore(deleted);
    copy(foreign, copied, member.store());
    assertRefused(reason);
    assertRefused(reason, "--force-new-cluster", "--force-new-cluster-token=new");
    member.deleteFromStore(".*");
    copy(own, ".*", member.store());
    assertServes("own");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[^M].*", "MANIFEST.c.*"})
  void filesThatAreNewerThanTheManifestAndTheWalAreRefusedUnlessForced(String newer)
      throws Exception {
    create(1);
    write(member, "monday");
    Path old = temp.resolve("old");
    for (String part : List.of("member", "member/.touch", "member/log", "member/store")) {
      copy(member.root.resolve(part), ".*", old.resolve(part));
    }
    write(member, "tuesday");
    copy(member.store(), newer, old.resolve("member/store"));
    FileTrees.delete(member.root);
    Files.move(old, member.root);
    assertRefused("is newer than");
    assertServes("monday", "--force-new-cluster");
    assertThat(member.store().resolve(SetAside.NAME)).isNotEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"MANIFEST", "MANIFEST.copy.tmp"})
  void aNewerFormatIsRefused(String name) throws Exception {
    create(1);
    write(member, "own");
    ByteBuffer manifest =
        ByteBuffer.wrap(Files.readAllBytes(member.store().resolve(name))).putInt(Long.BYTES, 2);
    CRC32C crc = new CRC32C();
    crc.update(manifest.array(), 0, manifest.limit() - Integer.BYTES);
    Files.write(
        member.store().resolve(name),
        manifest.putInt(manifest.limit() - Integer.BYTES, (int) crc.getValue()).array());
    assertRefused("newer version");
  }

  @Test
  void aStoreOnAVolumeThatIsNotMountedIsRefused() throws Exception {
    create(1);
    write(member, "own");
    Path volume = Files.move(member.store(), temp.resolve("volume"));
    Files.createSymbolicLink(member.store(), volume);
    assertServes("own");
    Path unmounted = Files.move(volume, temp.resolve("unmounted"));
    assertRefused("the missing volume");
    Files.createDirectory(volume);
    assertRefused("the missing volume");
    Files.delete(member.store());
    assertRefused("the missing volume");
    Files.move(unmounted, member.store(), StandardCopyOption.REPLACE_EXISTING);
    assertServes("own");
  }

  @Test
  void aForcedStartThatHasRecordedItsIdOnlyInTheManifestIsAccepted() throws Exception {
    create(1);
    write(member, "own");
    byte[] earlier = Files.readAllBytes(member.store().resolve("OWNER"));
    var first = StoreOwner.read(member.store().resolve("OWNER")).orElseThrow().history();
    write(member, "forced", "--force-new-cluster", "--force-new-cluster-token=new");
    var later = StoreOwner.read(member.store().resolve("OWNER")).orElseThrow().history();
    assertThat(later).isNotEqualTo(first);
    Files.write(member.store().resolve("OWNER"), earlier);
    Files.write(member.root.resolve("member/history"), earlier);
    assertServes("forced");
    assertThat(StoreOwner.read(member.root.resolve("member/history")).map(StoreOwner::history))
        .contains(later);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSnapshotOfAMajorityOnOlderDirectoriesReplacesNothing(boolean crashed) throws Exception {
    create(3);
    RestartableMember second = cluster.get(1);
    RestartableMember third = cluster.get(2);
    second.start();
    write(third, "first");
    second.close();
    Path older = temp.resolve("older");
    for (String part : List.of("member", "member/.touch", "member/log", "member/store")) {
      copy(second.root.resolve(part), ".*", older.resolve(part));
    }
    second.start();
    member.start();
    member.put("key", "precious");
    member.put("later", "the WAL records the commit of the first put");
    if (crashed) {
      member.crash();
    }
    stopAll();
    Path intact = Files.move(second.root, temp.resolve("intact"));
    Files.move(older, second.root);
    String[] shortLog = {"--snapshot-count=1", "--max-wals=1"};
    long last = ReadOnlyLog.open(member.root.resolve("member/log")).lastIndex();
    while (Math.min(firstIndex(second), firstIndex(third)) <= last + 1) {
      second.start(shortLog);
      third.start(shortLog);
      for (int i = 0; i < 20; i++) {
        second.put("key", "x".repeat(300_000));
      }
      stopAll();
    }
    second.start(shortLog);
    third.start(shortLog);
    second.put("key", "foreign");

    member.start();
    assertThat(member.server.failure().get(60, TimeUnit.SECONDS))
        .hasMessageContaining("snapshot has another record");

    stopAll();
    FileTrees.delete(second.root);
    Files.move(intact, second.root);
    second.start();
    assertServes("precious");
  }

  @Test
  void aRunningMemberDeletesExpiredFilesInBothPlaces() throws Exception {
    create(1);
    member.start();
    for (Path parent : List.of(member.store(), member.root.resolve("member/log"))) {
      Files.createFile(
          Files.createDirectories(temp.resolve("kept/20200101T000000Z")).resolve("file"));
      Path kept = Files.move(temp.resolve("kept"), parent.resolve(SetAside.NAME));
      Await.until(kept + " is empty", () -> CheckedFiles.list(kept).isEmpty());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoreWithoutManifestsIsNotReplacedByThatOfASecondCluster(boolean ofEarlierRelease)
      throws Exception {
    create(3);
    cluster.get(1).start();
    write(member, "precious");
    cluster.get(1).close();
    Path intact = Files.move(cluster.get(1).root, temp.resolve("intact"));
    cluster.get(1).start();
    cluster.get(2).start();
    for (int i = 0; i < 10; i++) {
      cluster.get(1).put("key", "foreign");
    }
    member.deleteFromStore("MANIFEST.*|OWNER");
    if (ofEarlierRelease) {
      Files.delete(member.root.resolve("member/history"));
    }
    List<Path> segments = files(member.store(), "[^O].*");

    AtomicInteger attempts = new AtomicInteger();
    member.hook =
        (call, file) ->
            attempts.addAndGet(call.equals("delete") && file.endsWith("replacement") ? 1 : 0);
    FutureTask<Void> start =
        new FutureTask<>(() -> {
          member.start();
          return null;
        });
    Thread.ofPlatform().daemon().start(start);
    try {
      Await.until("both members were asked", () -> attempts.get() >= 2 || start.isDone());
      assertThat(files(member.store(), "[^O].*")).isEqualTo(segments);
      cluster.get(1).close();
      cluster.get(2).close();
      FileTrees.delete(cluster.get(1).root);
      Files.move(intact, cluster.get(1).root);
      cluster.get(1).start();
      start.get(60, TimeUnit.SECONDS);
    } finally {
      start.cancel(true);
    }
    assertThat(member.content()).containsEntry("key", "precious");
  }
}
