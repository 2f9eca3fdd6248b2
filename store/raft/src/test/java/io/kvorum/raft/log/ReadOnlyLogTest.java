package io.kvorum.raft.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadOnlyLogTest {
  private static final long SEED = Long.getLong("kvorum.seed", 55);

  @TempDir Path directory;
  private final Random random = new Random(SEED);
  private final List<String> written = new ArrayList<>();

  private static String text(Entry entry) {
    return entry.index() + " " + entry.term() + " " + new String(entry.data(), UTF_8);
  }

  /** New leaders overwrite uncommitted entries now and then. In the end, all is committed. */
  private void write() throws IOException {
    LogOptions small = LogOptions.defaults().withSegmentBytes(4_096, 4_096);
    try (SegmentedLog log = SegmentedLog.open(directory, small)) {
      long term = 1;
      int commit = 0;
      while (written.size() < 200) {
        if (random.nextInt(8) == 0) {
          term++;
          written
              .subList(commit + random.nextInt(written.size() - commit + 1), written.size())
              .clear();
        } else if (random.nextInt(3) == 0) {
          commit = written.size();
        }
        List<Entry> batch = new ArrayList<>();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
          byte[] data = ("value " + random.nextLong()).getBytes(UTF_8);
          batch.add(new Entry(term, written.size() + 1, EntryType.NORMAL, 0, data));
          written.add(text(batch.getLast()));
        }
        log.append(new HardState(term, 1, commit), batch);
        log.sync();
      }
      log.committed(written.size(), term);
    }
  }

  @Test
  void anIntactLogGivesAllItsEntries() throws IOException {
    write();
    ReadOnlyLog log = ReadOnlyLog.open(directory);
    List<String> read = new ArrayList<>();
    log.forEach(1, Long.MAX_VALUE, entry -> read.add(text(entry)));
    assertThat(read).isEqualTo(written);
    assertThat(log.missing(1, written.size())).isEmpty();
    assertThat(log.hardState().commit()).isEqualTo(written.size());
    assertThat(log.isEndLost()).isFalse();
  }

  @Test
  void eachCommittedEntryOfADamagedLogIsEitherRightOrReportedAsMissing() throws IOException {
    write();
    List<Path> files;
    try (Stream<Path> all = Files.list(directory)) {
      files = all.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
    assertThat(files).hasSizeGreaterThan(2);
    for (int round = 0; round < 600; round++) {
      Path file = files.get(random.nextInt(files.size()));
      byte[] intact = Files.readAllBytes(file);
      byte[] damaged = intact.clone();
      int at = random.nextInt(intact.length);
      switch (round % 4) {
        case 0 -> damaged[at] ^= 1;
        case 1 -> Arrays.fill(damaged, at, Math.min(at + 300, damaged.length), (byte) 0);
        case 2 -> damaged = Arrays.copyOf(damaged, at);
        default -> Files.delete(file);
      }
      if (Files.exists(file)) {
        Files.write(file, damaged);
      }
      String context = "seed %d, round %d, %s at %d".formatted(SEED, round, file, at);
      ReadOnlyLog log = ReadOnlyLog.open(directory);
      long commit = log.hardState().commit();
      List<Entry> read = new ArrayList<>();
      log.forEach(1, commit, read::add);
      read.forEach(entry ->
          assertThat(text(entry)).as(context).isEqualTo(written.get((int) entry.index() - 1)));
      long missing = log.missing(1, commit).stream().mapToLong(r -> r.last() - r.first() + 1).sum();
      assertThat(read.size() + missing).as(context).isEqualTo(commit);
      if (round % 4 == 0) {
        assertThat(read.size()).as(context).isGreaterThan(written.size() - 50);
      }
      Files.write(file, intact);
    }
  }
}
