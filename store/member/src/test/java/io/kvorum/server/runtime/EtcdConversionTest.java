package io.kvorum.server.runtime;

import static io.kvorum.server.migrate.EtcdWalWriter.CLUSTER;
import static io.kvorum.server.migrate.EtcdWalWriter.MEMBER;
import static io.kvorum.server.migrate.EtcdWalWriter.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.migrate.EtcdDatabaseWriter;
import io.kvorum.server.migrate.EtcdWalDirectory;
import io.kvorum.server.migrate.EtcdWalWriter;
import io.kvorum.server.runtime.directory.ConversionFiles;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.Directories;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.WalLocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("exhaustive")
final class EtcdConversionTest {
  private static final HardState STATE = new HardState(4, 2, 12);

  @TempDir Path temporary;

  private Path home;
  private ServerConfig config;
  private final WorkProgress progress = new WorkProgress(System::nanoTime, point -> {});
  private final EtcdWalWriter wal =
      new EtcdWalWriter()
          .snapshot(2, 10, MEMBER, 2)
          .state(new HardState(2, 0, 10))
          .entry(2, 11, put("applied"))
          .nextFile()
          .entry(2, 12, put("committed"))
          .entry(2, 13, put("overwritten"))
          .entry(3, 13, put("uncommitted"))
          .state(STATE);

  /** Ends a conversion as a crash does, without giving it the chance to clean up. */
  private static final class Crash extends Error {}

  private static ByteString put(String key) {
    return message(100, ByteString.EMPTY, 4, message(1, key));
  }

  /** Creates a member of etcd, whose {@code --wal-dir} is not set if it is empty. */
  private void create(String walDirectory, String... otherFlags) throws IOException {
    home = Files.createTempDirectory(temporary, "it's ");
    List<String> flags = new ArrayList<>(List.of(otherFlags));
    if (!walDirectory.isEmpty()) {
      flags.add("--wal-dir=" + home.resolve(walDirectory));
    }
    String peer = "http://127.0.0.1:2";
    config =
        MemberFlags.config(
            "m",
            home.resolve("data"),
            "http://127.0.0.1:1",
            peer,
            "m=" + peer,
            flags.toArray(String[]::new));
    wal.writeTo(home.resolve(walDirectory.isEmpty() ? "data/member/wal" : walDirectory));
    new EtcdDatabaseWriter("3.7.0", 2, 11)
        .member(MEMBER, false)
        .member(2, false)
        .put("applied")
        .writeTo(home.resolve("data/member/snap/db"));
  }

  private void convert(FailPoint failPoint) throws Exception {
    new EtcdConversion(config, urls -> {}, path -> Long.MAX_VALUE, failPoint, progress)
        .runIfNeeded();
  }

  private boolean crashes(int step) throws Exception {
    AtomicInteger left = new AtomicInteger(step);
    try {
      convert(point -> {
        if (left.decrementAndGet() == 0) {
          throw new Crash();
        }
      });
      return false;
    } catch (Crash crash) {
      return true;
    }
  }

  private Map<Path, ByteString> files() throws IOException {
    Map<Path, ByteString> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(home)) {
      for (Path path : all.toList()) {
        files.put(
            path,
            Files.isDirectory(path)
                ? ByteString.EMPTY
                : ByteString.copyFrom(Files.readAllBytes(path)));
      }
    }
    return files;
  }

  private void assertConverted() throws Exception {
    try (DataDirectory directory = DataDirectory.open(config.dataDir(), WalLocation.of(config));
        MvccStore store = VersionedStore.open(directory.store(), MvccOptions.DEFAULT);
        SegmentedLog log = SegmentedLog.open(directory.log(), LogOptions.defaults())) {
      Genesis genesis = new GenesisFile(directory.member()).read();
      assertThat(genesis.clusterId()).isEqualTo(CLUSTER);
      assertThat(genesis.memberId()).isEqualTo(MEMBER);
      assertThat(store.checkpoint().index()).isEqualTo(11);
      assertThat(store.revision()).as("the trial is not stored").isEqualTo(2);
      assertThat(log.hardState()).isEqualTo(STATE);
      assertThat(log.last()).isEqualTo(new SegmentedLog.Position(3, 13));
      Entry last = log.entries(13, 14, 1).getFirst();
      assertThat(ByteString.copyFrom(last.data()).toStringUtf8()).contains("uncommitted");
      assertThat(directory.member().resolve(ConversionFiles.UNVERIFIED)).exists();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "wal", "data/member/wal"})
  void afterACrashAtAnyStepTheNextStartConvertsAndTheWayBackIsOpen(String walDirectory)
      throws Exception {
    int step = 0;
    for (boolean crashed = true; crashed; ) {
      create(walDirectory);
      Map<Path, ByteString> before = files();
      crashed = crashes(++step);
      if (!Files.isDirectory(home.resolve("data/member/.touch"))) {
        assertThat(files())
            .as("etcd can start, so its files are in place")
            .containsAllEntriesOf(before);
      }
      assertThat(home.resolve("data/member/snap/db")).as("step %d", step).isNotEmptyFile();
      if (!walDirectory.equals("wal")) {
        assertThat(home.resolve("data/member/wal")).as("step %d", step).isNotEmptyDirectory();
      }
      convert(FailPoint.NONE);
      assertConverted();
      assertThat(home.resolve("data/member/snap/db")).isNotEmptyFile();
      assertThat(home.resolve("data/member/wal")).isNotEmptyDirectory();

      for (int round = 0; round < (crashed ? 1 : 3); round++) {
        var files = new ConversionFiles(config.dataDir(), config.walDir(), FailPoint.NONE);
        String command = files.rollbackCommand();
        assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).as(command).isZero();
        assertThat(files()).containsAllEntriesOf(before);
        convert(FailPoint.NONE);
        assertConverted();
      }
    }
    assertThat(step).isGreaterThan(10);
  }

  @Test
  void theWayBackMovesNothingOnceEtcdsFilesAreGone() throws Exception {
    create("");
    convert(FailPoint.NONE);
    var files = new ConversionFiles(config.dataDir(), config.walDir(), FailPoint.NONE);
    String command = files.rollbackCommand();
    Files.move(home.resolve("data/member/etcd"), home.resolve("deleted"));

    assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isPositive();

    assertConverted();
  }

  @Test
  void anInterruptedConversionWaitsForItsWalVolume() throws Exception {
    create("wal");
    assertThat(crashes(4)).isTrue();
    Files.move(home.resolve("wal"), home.resolve("unmounted"));
    assertThatThrownBy(() -> convert(FailPoint.NONE))
        .hasMessageContaining("mount the missing volume");
    Files.move(home.resolve("unmounted"), home.resolve("wal"));
    convert(FailPoint.NONE);
    assertConverted();
  }

  private void assertRefused(EtcdConversion conversion, String reason) throws IOException {
    Map<Path, ByteString> before = files();
    assertThatThrownBy(conversion::runIfNeeded)
        .isInstanceOf(StartException.class)
        .hasMessageContaining(reason);
    assertThat(files()).isEqualTo(before);
  }

  private void assertRefused(String reason) throws IOException {
    assertRefused(
        new EtcdConversion(config, urls -> {}, path -> Long.MAX_VALUE, FailPoint.NONE, progress),
        reason);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void tooLittleSpaceBeforeOrAfterTheImportChangesNothing(int sufficientChecks) throws Exception {
    create("wal");
    AtomicInteger left = new AtomicInteger(sufficientChecks);
    assertRefused(
        new EtcdConversion(
            config,
            urls -> {},
            path -> left.getAndDecrement() > 0 ? Long.MAX_VALUE : 1_000,
            FailPoint.NONE,
            progress),
        "too little disk space");
  }

  @Test
  void aConversionReportsItsProgress() throws Exception {
    create("");
    List<WorkProgress.Sample> samples = new ArrayList<>();
    convert(point -> samples.add(progress.sample()));
    assertThat(samples).extracting(WorkProgress.Sample::activity).containsOnly("Converting");
    assertThat(samples.getLast().workBytes()).isGreaterThan(samples.getFirst().workBytes());
    assertThat(progress.sample().activity()).isEmpty();
  }

  @Test
  void aPeerThatRunsEtcdChangesNothing() throws Exception {
    create("");
    EtcdConversion.PeerCheck etcd =
        urls -> {
          throw new StartException("refused", "etcd runs at " + urls);
        };
    assertRefused(
        new EtcdConversion(config, etcd, path -> Long.MAX_VALUE, FailPoint.NONE, progress),
        "etcd runs at [http://127.0.0.1:2]");
  }

  @Test
  void v2KeysAreNamedAndNotDropped() throws Exception {
    wal.entry(4, 14, message(2, "PUT", 3, "/1/service/leader", 4, "secret"))
        .entry(4, 15, message(2, "DELETE", 3, "/1/old", 12, 1))
        .entry(4, 16, message(2, "DELETE", 3, "/1/older", 6, "another value"))
        .state(new HardState(4, 2, 16))
        .entry(4, 17, message(2, "DELETE", 3, "/1/service/leader"));
    create("");
    String store =
        """
        {"Root":{"Path":"/","Children":{
          "0":{"Path":"/0","Children":{"version":{"Path":"/0/version","Children":null}}},
          "1":{"Path":"/1","Children":{
            "empty":{"Path":"/1/empty","Children":{}},
            "old":{"Path":"/1/old","Children":{"a":{"Path":"/1/old/a","Children":null}}},
            "older":{"Path":"/1/older","Value":"secret","Children":null}}}}},"CurrentIndex":7}
        """;
    Files.write(
        home.resolve("data/member/snap/%016x-%016x.snap".formatted(2, 10)),
        message(2, message(1, store)).toByteArray());
    assertRefused("does not serve: /older, /service/leader. Move");
  }

  @Test
  void v2KeysAreDroppedOnRequest() throws Exception {
    wal.entry(4, 14, message(2, "PUT", 3, "/1/key", 4, "value"));
    create("", "--drop-v2-keys");
    convert(FailPoint.NONE);
    assertThat(new GenesisFile(home.resolve("data/member")).read().memberId()).isEqualTo(MEMBER);
  }

  @Test
  void anUnknownEntryChangesNothing() throws Exception {
    wal.entry(4, 14, message(12, ByteString.EMPTY));
    create("wal");
    assertRefused("entry 14 of the WAL is a request of an unknown version");
  }

  @Test
  void aDamagedOrMissingWalChangesNothing() throws Exception {
    create("");
    Path directory = home.resolve("data/member/wal");
    Files.writeString(EtcdWalDirectory.list(directory).getFirst(), "something else");
    assertRefused("is damaged at byte 0");
    Files.move(directory, home.resolve("elsewhere"));
    assertRefused("holds no WAL of etcd; set --wal-dir");
  }

  @Test
  void aLinkedWalDirectoryKeepsTheWal() throws Exception {
    create("");
    Path link = home.resolve("data/member/wal");
    Files.createSymbolicLink(link, Files.move(link, home.resolve("elsewhere")));
    convert(FailPoint.NONE);
    assertConverted();
    assertThat(Directories.hasLog(home.resolve("elsewhere"))).isTrue();
  }

  @Test
  void theLogOfAnEarlierMemberIsNotOverwritten() throws Exception {
    create("wal");
    SegmentedLog.open(home.resolve("wal"), LogOptions.defaults()).close();
    assertRefused("is left from an earlier run of Kvorum");
  }
}
