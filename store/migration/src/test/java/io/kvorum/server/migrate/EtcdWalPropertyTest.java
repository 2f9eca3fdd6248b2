package io.kvorum.server.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.raft.HardState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes what a member writes during a random history, and compares the reader with a model. */
@Tag("randomized")
final class EtcdWalPropertyTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int TRIES =
      Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 5 : 200);
  private static final int SECTOR = 512;

  @TempDir Path directory;

  private record Content(HardState state, long snapshotIndex, List<EtcdWal.Entry> entries) {}

  private interface Property {
    void check(History history, List<Path> files, Random random) throws IOException;
  }

  private static final class History {
    final EtcdWalWriter writer = new EtcdWalWriter();

    /** The content after each record of the last file, by the offset at which that record ends. */
    final TreeMap<Integer, Content> afterRecord = new TreeMap<>();

    /** The files before this one are no longer needed. */
    int firstNeededFile;

    private final Random random;
    private final TreeMap<Long, EtcdWal.Entry> log = new TreeMap<>();
    private final TreeMap<Long, Integer> fileOf = new TreeMap<>();
    private HardState state = new HardState(2, 0, 0);
    private long snapshotIndex;

    History(Random random) {
      this.random = random;
      save(state);
      for (int step = random.nextInt(5, 80); step > 0; step--) {
        switch (random.nextInt(12)) {
          case 0 -> overwriteTail();
          case 1 -> takeSnapshot();
          case 2 -> receiveSnapshot();
          case 3 -> nextFile();
          case 4, 5, 6 ->
              save(
                  new HardState(
                      state.term(), state.vote(), random.nextLong(state.commit(), last() + 1)));
          default -> append(state.term(), last() + 1);
        }
      }
      append(state.term(), last() + 1);
    }

    private long last() {
      return log.isEmpty() ? snapshotIndex : log.lastKey();
    }

    private void append(long term, long index) {
      byte[] data = new byte[random.nextInt(4) == 0 ? random.nextInt(2_000) : random.nextInt(40)];
      random.nextBytes(data);
      // A record that ends with zeros cannot be told from a torn one.
      ByteString bytes = ByteString.copyFrom(data).concat(ByteString.copyFromUtf8("end"));
      writer.entry(term, index, bytes);
      log.tailMap(index).clear();
      log.put(index, new EtcdWal.Entry(term, index, false, bytes));
      fileOf.put(index, writer.fileCount() - 1);
      noteRecord();
    }

    private void save(HardState next) {
      state = next;
      writer.state(next);
      noteRecord();
    }

    /** As in etcd, the entry of the new leader is written before the new term. */
    private void overwriteTail() {
      append(state.term() + 1, random.nextLong(state.commit(), last() + 1) + 1);
      save(new HardState(state.term() + 1, random.nextLong(), state.commit()));
    }

    private void takeSnapshot() {
      if (state.commit() > snapshotIndex) {
        snapshotIndex = state.commit();
        writer.snapshot(log.get(snapshotIndex).term(), snapshotIndex, EtcdWalWriter.MEMBER);
        log.headMap(snapshotIndex, true).clear();
        firstNeededFile = fileOf.get(snapshotIndex);
        noteRecord();
      }
    }

    /** The snapshot is beyond the log, or it conflicts with an uncommitted entry. */
    private void receiveSnapshot() {
      long index = random.nextLong(state.commit() + 1, last() + 5);
      writer.snapshot(state.term() + 1, index, EtcdWalWriter.MEMBER);
      log.tailMap(index).clear();
      noteRecord();
      log.clear();
      snapshotIndex = index;
      firstNeededFile = writer.fileCount() - 1;
      save(new HardState(state.term() + 1, 0, index));
    }

    private void nextFile() {
      writer.nextFile();
      afterRecord.clear();
      noteRecord();
    }

    private void noteRecord() {
      long term = log.isEmpty() ? 0 : log.lastEntry().getValue().term();
      HardState seen = term > state.term() ? new HardState(term, 0, state.commit()) : state;
      afterRecord.put(
          writer.position(), new Content(seen, snapshotIndex, List.copyOf(log.values())));
    }

    Content content() {
      return afterRecord.lastEntry().getValue();
    }
  }

  private void forAll(Property property) throws IOException {
    for (long seed = SEED; seed < SEED + TRIES; seed++) {
      Random random = new Random(seed * 0x9E3779B97F4A7C15L);
      History history = new History(random);
      for (Path old : EtcdWalDirectory.list(directory)) {
        Files.delete(old);
      }
      try {
        property.check(history, history.writer.writeTo(directory), random);
      } catch (AssertionError | IOException | RuntimeException failure) {
        throw new AssertionError("repeat with -Dkvorum.seed=" + seed, failure);
      }
    }
  }

  private Content read() throws IOException {
    try (EtcdWalDirectory files = EtcdWalDirectory.lock(directory)) {
      EtcdWal wal = EtcdWal.read(files);
      assertThat(wal.memberId()).isEqualTo(EtcdWalWriter.MEMBER);
      assertThat(wal.clusterId()).isEqualTo(EtcdWalWriter.CLUSTER);
      List<EtcdWal.Entry> entries = new ArrayList<>();
      for (long index = wal.snapshot().index() + 1; index <= wal.lastIndex(); index++) {
        entries.add(wal.entry(index));
      }
      return new Content(wal.hardState(), wal.snapshot().index(), entries);
    }
  }

  @Test
  void theLogIsReadAsItWasWrittenAlsoAfterOldFilesArePurged() throws IOException {
    forAll((history, files, random) -> {
      assertThat(read()).isEqualTo(history.content());
      for (Path purged : files.subList(0, history.firstNeededFile)) {
        Files.delete(purged);
      }
      assertThat(read()).isEqualTo(history.content());
    });
  }

  @Test
  void aTornWriteLosesOnlyTheRecordsThatItTouches() throws IOException {
    forAll((history, files, random) -> {
      byte[] whole = Files.readAllBytes(files.getLast());
      int first = Math.ceilDiv(history.afterRecord.firstKey(), SECTOR) * SECTOR;
      for (int cut = first; cut < history.writer.position(); cut += SECTOR) {
        byte[] kept = Arrays.copyOf(whole, cut);
        Files.write(
            files.getLast(), random.nextBoolean() ? kept : Arrays.copyOf(kept, whole.length));
        assertThat(read()).isEqualTo(history.afterRecord.floorEntry(cut).getValue());
      }
    });
  }

  @Test
  void aFlippedBitIsRefusedOrChangesNothing() throws IOException {
    forAll((history, files, random) -> {
      for (int flip = 0; flip < 20; flip++) {
        Path file = files.get(random.nextInt(files.size()));
        byte[] bytes = Files.readAllBytes(file);
        // Half of the flips hit the beginning of a record, which the checksum does not cover.
        List<Integer> starts = List.copyOf(history.afterRecord.keySet());
        int at =
            file.equals(files.getLast()) && random.nextBoolean()
                ? starts.get(random.nextInt(starts.size() - 1)) + random.nextInt(16)
                : random.nextInt(
                    file.equals(files.getLast()) ? history.writer.position() : bytes.length);
        byte[] damaged = bytes.clone();
        damaged[at] ^= (byte) (1 << random.nextInt(8));
        Files.write(file, damaged);
        try {
          assertThat(read()).as("byte %d of %s", at, file).isEqualTo(history.content());
        } catch (RefusedFileException refused) {
          assertThat(refused).hasMessageContaining("is damaged");
        }
        Files.write(file, bytes);
      }
    });
  }

  @Test
  void aLostSectorWithRecordsAfterItIsRefused() throws IOException {
    forAll((history, files, random) -> {
      byte[] whole = Files.readAllBytes(files.getLast());
      for (int lost = 0; lost + SECTOR < history.writer.position(); lost += SECTOR) {
        byte[] damaged = whole.clone();
        Arrays.fill(damaged, lost, lost + SECTOR, (byte) 0);
        Files.write(files.getLast(), damaged);
        assertThatThrownBy(this::read).hasMessageContaining("is damaged at byte");
      }
    });
  }

  @Test
  void aMissingOrShortenedFileInTheMiddleIsRefused() throws IOException {
    forAll((history, files, random) -> {
      if (files.size() > 2) {
        Path file = files.get(random.nextInt(1, files.size() - 1));
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, random.nextInt(bytes.length / 8) * 8));
        assertThatThrownBy(this::read).hasMessageContaining("is damaged at byte");
        Files.delete(file);
        assertThatThrownBy(this::read).hasMessageContaining("is missing");
      }
    });
  }
}
