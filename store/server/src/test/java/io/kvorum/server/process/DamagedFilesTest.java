package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.LogReader;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.MemberMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fuzzes data directories by damaging one file at a time. */
class DamagedFilesTest {
  /**
   * This logger reports each torn write. The field keeps it from being collected, which would reset
   * its level.
   */
  private static final Logger QUIET = Logger.getLogger("io.kvorum.raft.log");

  static {
    QUIET.setLevel(Level.OFF);
  }

  @TempDir Path temp;

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  private static void copy(List<Path> files, Path to) throws IOException {
    for (Path file : files) {
      Files.copy(file, to.resolve(file.getFileName()));
    }
  }

  private static void empty(Path directory) throws IOException {
    for (Path file : files(directory)) {
      Files.delete(file);
    }
  }

  private static Entry entry(long index) {
    byte[] data = ("entry " + index + " ").repeat((int) index % 9).getBytes(UTF_8);
    return new Entry(1 + index / 20, index, EntryType.NORMAL, index, data);
  }

  /** The entries that can be read must be a prefix of those that were written. */
  @Test
  void a_log_is_refused_or_ends_earlier() throws Exception {
    Path directory = temp.resolve("log");
    LogOptions small = LogOptions.defaults().withSegmentBytes(4_096, 4_096);
    List<String> written = new ArrayList<>();
    try (SegmentedLog log = SegmentedLog.open(directory, small)) {
      for (long index = 1; index <= 120; index++) {
        Entry entry = entry(index);
        log.append(new HardState(entry.term(), 1, index - 1), List.of(entry));
        log.sync();
        log.committed(index, entry.term());
        written.add(text(entry));
      }
    }
    List<Path> files = files(directory);
    assertThat(files).hasSizeGreaterThan(2);
    int refused = 0;
    for (Path file : files) {
      byte[] sound = Files.readAllBytes(file);
      refused +=
          Fuzz.of(12, List.of(sound))
              .refusedWith(LogCorruptException.class)
              .run(damaged -> {
                Files.write(file, damaged);
                List<String> read = new ArrayList<>();
                LogReader.read(directory, entry -> read.add(text(entry)));
                assertThat(read).isEqualTo(written.subList(0, read.size()));
              });
      Files.write(file, sound);
    }
    assertThat(refused).isPositive();
  }

  private static String text(Entry entry) {
    return entry.index() + " " + entry.term() + " " + new String(entry.data(), UTF_8);
  }

  @Test
  void a_store_is_refused() throws Exception {
    Path sound = temp.resolve("sound");
    long revision;
    try (MvccStore store = VersionedStore.open(sound, MvccOptions.DEFAULT)) {
      for (int round = 1; round <= 2; round++) {
        for (int i = 0; i < 30; i++) {
          WriteTxn txn = store.begin();
          txn.put(("key" + i).getBytes(UTF_8), new byte[i], 0);
          txn.end();
        }
        store.publish();
        store.checkpoint(round, 1, new byte[] {1, 2, 3});
      }
      revision = store.revision();
    }
    List<Path> files = files(sound);
    Path directory = Files.createDirectory(temp.resolve("store"));
    for (Path file : files) {
      String name = file.getFileName().toString();
      if (!name.endsWith(".side") && !name.equals("MANIFEST")) {
        continue;
      }
      int refused =
          Fuzz.of(8, List.of(Files.readAllBytes(file)))
              .refusedWith(StoreCorruptException.class)
              .run(damaged -> {
                empty(directory);
                copy(files, directory);
                Files.write(directory.resolve(name), damaged);
                try (MvccStore store = VersionedStore.open(directory, MvccOptions.DEFAULT)) {
                  assertThat(store.revision()).isEqualTo(revision);
                }
              });
      assertThat(refused).as(name).isPositive();
    }
  }

  @Test
  void a_flipped_bit_in_a_value_is_refused() throws Exception {
    try (MvccStore store = VersionedStore.open(temp, MvccOptions.DEFAULT)) {
      WriteTxn txn = store.begin();
      txn.put("key".getBytes(UTF_8), "a thousand".getBytes(UTF_8), 0);
      txn.end();
      store.publish();
      store.checkpoint(1, 1, new byte[0]);
    }
    Path segment =
        files(temp).stream().filter(f -> f.toString().endsWith(".seg")).findFirst().orElseThrow();
    byte[] bytes = Files.readAllBytes(segment);
    bytes[new String(bytes, ISO_8859_1).indexOf("thousand")] ^= 1;
    Files.write(segment, bytes);

    assertThatThrownBy(() -> VersionedStore.open(temp, MvccOptions.DEFAULT).close())
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContainingAll(segment.getFileName().toString(), "revision 2");
  }

  @Test
  void a_marker_and_a_genesis_are_read_or_refused() throws Exception {
    Path root = temp.resolve("m1");
    try (DataDirectory directory = DataDirectory.open(root, null)) {
      Member member = new Member(1, "m1", List.of("http://m1:1"), List.of(), false, 0);
      new GenesisFile(directory.member())
          .write(new Genesis(9, 1, List.of(member), List.of(member)));
      Files.createFile(directory.log().resolve("committed"));
      directory.logBegun();
      directory.identify("9", "1");
    }
    Files.delete(root.resolve("member/kvorum.copy"));
    Files.delete(root.resolve("member/genesis.copy"));
    Path marker = root.resolve("member/kvorum");
    byte[] sound = Files.readAllBytes(marker);
    Fuzz.of(60, List.of(sound))
        .refusedWith(DataDirectory.RefusedException.class)
        .run(damaged -> {
          Files.write(marker, damaged);
          MemberMarker.of(root).knownLog();
          DataDirectory.open(root, null).close();
        });
    Path genesis = root.resolve("member/genesis");
    int refused =
        Fuzz.of(60, List.of(Files.readAllBytes(genesis)))
            .refusedWith(IOException.class)
            .run(damaged -> {
              Files.write(genesis, damaged);
              new GenesisFile(root.resolve("member")).read();
            });
    assertThat(refused).isPositive();
  }
}
