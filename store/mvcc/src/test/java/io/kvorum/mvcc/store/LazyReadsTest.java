package io.kvorum.mvcc.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.MvccStore.ScrubPosition;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.WriteTxn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/**
 * A large store reads a value only when a caller needs it. Most of these tests damage all values,
 * so that any read of one fails.
 */
class LazyReadsTest {
  private static final MvccOptions LARGE = MvccOptions.DEFAULT.verifyingAtOpenUpTo(0);
  private static final int KEYS = 40;
  private static final RangeQuery ALL = new RangeQuery(key(0), new byte[1], 0, 0, false);

  /** The system's temporary directory may be a tmpfs, whose pages cannot be evicted. */
  static final class OnDisk implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      return Files.createTempDirectory(Path.of("target"), "lazy-reads");
    }
  }

  @TempDir(factory = OnDisk.class)
  Path directory;

  /** Key N is created in revision N + 2, has version 2, and has the lease N. */
  @BeforeEach
  void fill() throws IOException {
    try (MvccStore store = VersionedStore.open(directory, LARGE)) {
      for (int i = 0; i < 2 * KEYS; i++) {
        WriteTxn txn = store.begin();
        txn.put(key(i % KEYS), ("value" + "x".repeat(2_000)).getBytes(ISO_8859_1), i % KEYS);
        txn.end();
      }
      store.publish();
      store.checkpoint(1, 1, new byte[0]);
    }
  }

  private static byte[] key(int number) {
    return "key%02d".formatted(number).getBytes(ISO_8859_1);
  }

  private List<Path> segments() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().matches(".*/[0-9a-f]+-[0-9]+\\.seg")).toList();
    }
  }

  private void edit(UnaryOperator<String> change) throws IOException {
    assertThat(segments()).isNotEmpty();
    for (Path segment : segments()) {
      Files.writeString(segment, change.apply(Files.readString(segment, ISO_8859_1)), ISO_8859_1);
    }
  }

  private static void assertMetadata(ReadView view) {
    List<Record> records = view.range(ALL).records();
    assertThat(records).hasSize(KEYS);
    for (int i = 0; i < KEYS; i++) {
      for (Record record : List.of(records.get(i), view.get(key(i)))) {
        record.load(Record.Part.METADATA);
        assertThat(record.key()).isEqualTo(key(i));
        assertThat(List.of(record.createRevision(), record.version(), record.lease()))
            .containsExactly(i + 2L, 2L, (long) i);
      }
    }
  }

  @Test
  void aStartKeysOnlyPutsAndDeletesReadNoValue() throws IOException {
    edit(text -> text.replace("value", "wrong"));
    try (MvccStore store = VersionedStore.open(directory, LARGE);
        ReadView view = store.view()) {
      assertMetadata(view);
      WriteTxn txn = store.begin();
      Change put = txn.put(key(5), new byte[1], 0);
      assertThat(List.of(put.createRevision(), put.version(), put.previousLease()))
          .containsExactly(7L, 3L, 5L);
      assertThat(txn.range(ALL).records().getLast().key()).isEqualTo(key(KEYS - 1));
      assertThat(txn.deleteRange(key(6), new byte[1])).isEqualTo(KEYS - 6);
      assertThat(txn.end().getLast().previousLease()).isEqualTo(KEYS - 1);
      assertThat(store.damage()).isEmpty();
    }
  }

  @Test
  void theFirstHashesAfterAStartReadNoOldValue() throws IOException {
    List<ReadView.HashResult> expected;
    try (MvccStore store = VersionedStore.open(directory, LARGE)) {
      putAndCompact(store);
      store.checkpoint(2, 1, new byte[0]);
      try (ReadView view = store.view()) {
        expected = List.of(view.hash(0), putAndCompact(store));
      }
    }
    edit(text -> text.replace("value", "wrong"));
    try (MvccStore store = VersionedStore.open(directory, LARGE);
        IncrementalHash.Pinned state = new IncrementalHash(store).pin()) {
      assertThat(List.of(state.hash(false), putAndCompact(store))).isEqualTo(expected);
      assertThat(store.damage()).isEmpty();
      assertThatThrownBy(() -> state.hash(true)).hasMessageContaining("checksum mismatch");
    }
  }

  private static ReadView.HashResult putAndCompact(MvccStore store) {
    WriteTxn txn = store.begin();
    txn.put(key((int) store.revision()), new byte[1], 0);
    txn.end();
    store.compact(txn.revision());
    store.publish();
    store.physicalCompaction().join();
    return store.compactionHash(txn.revision()).orElseThrow();
  }

  @Test
  void aDamagedValueIsNeverReturned() throws IOException {
    edit(text -> text.replace("value", "wrong"));
    try (MvccStore store = VersionedStore.open(directory, LARGE);
        ReadView view = store.view()) {
      assertThatThrownBy(() -> view.get(key(0)).value()).hasMessageContaining("checksum mismatch");
      assertThatThrownBy(() -> view.range(ALL).records().getLast().bytes())
          .hasMessageContaining("checksum mismatch");
      assertThatThrownBy(() -> view.changes(3, 0, record -> record.toByteArray().length > 0))
          .hasMessageContaining("revision 3.0");
      assertThat(store.damage()).isPresent();
    }
  }

  @Test
  void aDamagedVersionTableChangesNoResult() throws IOException {
    for (int offset = 0; offset < 16; offset += 4) {
      int at = offset;
      UnaryOperator<String> flip =
          text -> {
            char[] bytes = text.toCharArray();
            int changed = bytes.length - 16 + at;
            bytes[changed] = (char) (bytes[changed] ^ 1);
            return new String(bytes);
          };
      edit(flip);
      try (MvccStore store = VersionedStore.open(directory, LARGE);
          ReadView view = store.view()) {
        assertMetadata(view);
        assertThat(store.damage()).isEmpty();
      }
      edit(flip);
    }
  }

  @Test
  void verifyingInStepsReachesEveryRecordOnce() throws IOException {
    try (MvccStore store = VersionedStore.open(directory, LARGE)) {
      List<Long> starts = new ArrayList<>();
      for (Optional<ScrubPosition> next = Optional.of(ScrubPosition.FIRST);
          next.isPresent();
          next = store.scrub(next.get(), 20_000)) {
        starts.add(next.get().main());
      }
      assertThat(starts).containsExactly(0L, 12L, 22L, 32L, 42L, 52L, 62L, 72L);
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void anEvictedValueIsReportedAsSuchUntilItIsPrefetched() throws Exception {
    evictSegments();
    try (MvccStore store = VersionedStore.open(directory, LARGE);
        ReadView view = store.view()) {
      List<Record> records = view.range(ALL).records();
      assertThat(records).noneMatch(record -> record.isInMemory(Record.Part.VALUE));

      List<Record> wanted = List.of(records.get(20), records.get(3), records.get(4));
      view.prefetch(wanted, Record.Part.VALUE);
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
      while (!wanted.stream().allMatch(record -> record.isInMemory(Record.Part.VALUE))) {
        assertThat(System.nanoTime() - deadline).isNegative();
        TimeUnit.MILLISECONDS.sleep(1);
      }
      Record between = records.get(12);
      assertThat(between.isInMemory(Record.Part.VALUE)).isFalse();
      assertThat(Arrays.copyOf(between.value(), 5)).asString(ISO_8859_1).isEqualTo("value");
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void askingWhetherMetadataIsCachedReadsNothingFromTheDisk() throws Exception {
    evictSegments();
    try (MvccStore store = VersionedStore.open(directory, LARGE);
        ReadView view = store.view()) {
      List<Record> records = view.range(ALL).records();
      assertThat(records).noneMatch(record -> record.isInMemory(Record.Part.METADATA));
      view.prefetch(records.subList(0, 1), Record.Part.METADATA);
      assertThat(records).allMatch(record -> record.isInMemory(Record.Part.METADATA));
      assertMetadata(view);
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void findingARecordDoesNotWaitForAnEvictedSideFile() throws Throwable {
    try (MvccStore store = VersionedStore.open(directory, LARGE);
        ReadView view = store.view()) {
      PageCache.evictMapped(directory, ".side");
      List<Record> records = view.range(ALL).records();
      assertThat(records).hasSize(KEYS).noneMatch(record -> record.isInMemory(Record.Part.VALUE));
      view.prefetch(records, Record.Part.VALUE);
      assertThat(records).allMatch(record -> record.isInMemory(Record.Part.VALUE));
    }
  }

  private void evictSegments() throws Exception {
    for (Path segment : segments()) {
      PageCache.evict(segment);
    }
  }
}
