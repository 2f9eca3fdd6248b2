package io.kvorum.server.offline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.Directories;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs the command on members that were killed before they recorded their commit index. */
class DumpLogCommandTest {
  private static final long CLUSTER = 9;

  @TempDir Path temp;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  private int dump(Object... arguments) {
    out.reset();
    err.reset();
    PrintStream messages = new PrintStream(err, true, UTF_8);
    PrintStream entries = new PrintStream(out, true, UTF_8);
    CommandLine line = new CommandLine(new DumpLogCommand(entries, messages));
    line.setErr(new PrintWriter(messages, true, UTF_8));
    line.setExecutionExceptionHandler((failure, ignored, parsed) -> {
      messages.println(failure.getMessage());
      return 1;
    });
    return line.execute(List.of(arguments).stream().map(Object::toString).toArray(String[]::new));
  }

  /** Returns the output with each request decoded to its text. */
  private List<String> lines() {
    return out.toString(UTF_8)
        .lines()
        .map(line -> {
          int request = line.indexOf(' ') + 1;
          byte[] data = Base64.getDecoder().decode(line.substring(request));
          return line.substring(0, request) + new String(data, UTF_8);
        })
        .toList();
  }

  private static Entry entry(long term, long index) {
    byte[] data = ("t" + term + "e" + index).getBytes(UTF_8);
    return new Entry(term, index, EntryType.NORMAL, 0, data);
  }

  private static Member founder(long id) {
    return new Member(id, "m" + id, List.of("http://m" + id + ":1"), List.of(), false, 0);
  }

  /** Creates one of three members, with entries of the given terms and no recorded commit index. */
  private Path member(String name, long cluster, long id, long... terms) throws Exception {
    Path root = temp.resolve(name);
    List<Member> founders =
        LongStream.rangeClosed(1, 3).mapToObj(DumpLogCommandTest::founder).toList();
    try (DataDirectory directory = DataDirectory.open(root, null)) {
      new GenesisFile(directory.member()).write(new Genesis(cluster, id, founders, founders));
      try (SegmentedLog log = SegmentedLog.open(directory.log(), LogOptions.defaults())) {
        directory.logBegun();
        List<Entry> entries =
            LongStream.rangeClosed(1, terms.length)
                .mapToObj(index -> entry(terms[(int) index - 1], index))
                .toList();
        log.append(new HardState(entries.getLast().term(), 0, 0), entries);
        log.sync();
      }
    }
    return root;
  }

  @Test
  void members_together_tell_what_none_of_them_noted() throws Exception {
    Path first = member("m1", CLUSTER, 1, 1, 1, 1, 1);
    Path second = member("m2", CLUSTER, 2, 1, 1, 1);
    Path third = member("m3", CLUSTER, 3, 1, 1);
    assertThat(dump(first)).isZero();
    assertThat(lines()).isEmpty();

    assertThat(dump(first, second, third)).as(err.toString(UTF_8)).isZero();
    assertThat(lines()).containsExactly("t1e1", "t1e2", "t1e3");
    assertThat(err.toString(UTF_8)).isEmpty();

    assertThat(dump("--index", third, first)).isZero();
    assertThat(lines()).containsExactly("1 t1e1", "2 t1e2");
    assertThat(err.toString(UTF_8))
        .contains("up to 2 entries after entry 2 are left out")
        .endsWith("without the data of 2" + System.lineSeparator());
  }

  @Test
  void what_are_not_different_members_of_one_cluster_is_refused() throws Exception {
    Path first = member("m1", CLUSTER, 1, 1);
    Path stranger = member("other", 8, 2, 1);
    Path copy = temp.resolve("copy");
    Directories.copy(first, copy);
    Path empty = Files.createDirectory(temp.resolve("empty"));

    assertThat(dump(first, temp.resolve("m1/../m1"))).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("m1 is given twice");
    assertThat(dump(first, copy)).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("hold the same member, 1: one is a copy");
    assertThat(dump(first, stranger)).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("belong to different clusters, 9 and 8");
    assertThat(dump(first, empty)).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("empty is not a member's data directory");
    assertThat(empty).isEmptyDirectory();
    assertThat(dump(first, copy, "--wal-dir", temp)).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("once for each data directory");
    assertThat(dump()).isEqualTo(2);
    assertThat(out.toString(UTF_8)).isEmpty();
  }

  @Test
  void logs_that_were_moved_are_given_in_the_members_order() throws Exception {
    Path first = member("m1", CLUSTER, 1, 1, 1);
    Path second = member("m2", CLUSTER, 2, 1, 1, 1);
    Path firstLog = Files.move(first.resolve("member/log"), temp.resolve("log1"));
    Path secondLog = Files.move(second.resolve("member/log"), temp.resolve("log2"));
    assertThat(dump(first, second, "--wal-dir", firstLog, "--wal-dir", secondLog))
        .as(err.toString(UTF_8))
        .isZero();
    assertThat(lines()).containsExactly("t1e1", "t1e2");
  }

  /** The member was killed between the two steps that install a snapshot. */
  @Test
  void a_log_that_ends_before_the_members_snapshot_shows_what_it_noted_itself() throws Exception {
    Path first = member("m1", CLUSTER, 1, 1, 1);
    try (MvccStore store =
        VersionedStore.open(first.resolve("member/store"), MvccOptions.DEFAULT)) {
      store.checkpoint(40, 3, new byte[0]);
    }
    assertThat(dump(first)).as(err.toString(UTF_8)).isZero();
    assertThat(lines()).isEmpty();
    assertThat(dump(first, member("m2", CLUSTER, 2, 1, 1))).as(err.toString(UTF_8)).isZero();
    assertThat(lines()).isEmpty();
  }
}
