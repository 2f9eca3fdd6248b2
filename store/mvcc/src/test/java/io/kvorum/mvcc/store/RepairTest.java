package io.kvorum.mvcc.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import io.kvorum.files.FaultyFileSystem;
import io.kvorum.files.SetAside;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.MvccStore.ScrubPosition;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RepairSupport;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.segment.SegmentedRevisionLog;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store repairs its files from their second copies, and from a peer with other segments. */
class RepairTest {
  private static final MvccOptions PLAIN = new MvccOptions(0, false, FailPoint.NONE);
  private static final RangeQuery ALL = new RangeQuery(new byte[1], new byte[1], 0, 0, false);

  @TempDir Path temp;

  private final Support support = new Support();
  private Path directory;
  private MvccStore store;
  private MvccStore peer;
  private long index;

  private final class Support implements RepairSupport {
    final List<String> repaired = new CopyOnWriteArrayList<>();
    final Set<Path> open = ConcurrentHashMap.newKeySet();
    final AtomicLong fetchedRecords = new AtomicLong();
    final CompletableFuture<String> waiting = new CompletableFuture<>();
    final CompletableFuture<Boolean> replace = new CompletableFuture<>();
    volatile boolean peerIsDown;

    @Override
    public Fetched fetch(List<Wanted> records) {
      Map<Wanted, byte[]> found = new HashMap<>();
      for (Wanted wanted : peerIsDown ? List.<Wanted>of() : records) {
        peer.storedRecord(wanted.main(), wanted.sub()).ifPresent(one -> found.put(wanted, one));
      }
      fetchedRecords.addAndGet(found.size());
      return new Fetched(found, !peerIsDown && found.size() < records.size(), "the peer has none");
    }

    @Override
    public void found(Part part, Path file, String what) {
      open.add(file);
    }

    @Override
    public void waiting(Part part, Path file, String reason) {
      waiting.complete(reason);
    }

    @Override
    public void repaired(Part part, Path file, String how, long fetchedBytes) {
      open.remove(file);
      repaired.add(part + ": " + how);
    }

    @Override
    public void reopen(StoreCorruptException damage, boolean whole) {
      replace.complete(whole);
    }

    @Override
    public void makeRoom(long bytes) {}

    @Override
    public boolean isStopping() {
      return false;
    }
  }

  @BeforeEach
  void openBoth() throws IOException {
    directory = temp.resolve("store");
    peer = VersionedStore.open(temp.resolve("peer"), PLAIN);
    open();
  }

  @AfterEach
  void closeBoth() {
    store.close();
    peer.close();
  }

  private void open() throws IOException {
    store = VersionedStore.open(directory, PLAIN.repairingWith(support));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  private static void write(MvccStore into, Consumer<WriteTxn> changes) {
    WriteTxn txn = into.begin();
    changes.accept(txn);
    txn.end();
    into.publish();
  }

  private void write(Consumer<WriteTxn> changes) {
    write(store, changes);
    write(peer, changes);
  }

  private void put(String key, String value) {
    write(txn -> txn.put(bytes(key), bytes(value), 0));
  }

  private void checkpoint(MvccStore of) throws IOException {
    of.checkpoint(++index, 1, bytes("state"));
    of.publish();
  }

  private static void compact(MvccStore of) {
    of.compact(of.revision());
    of.publish();
    of.physicalCompaction().join();
  }

  /** Leaves the key "account" in a sealed segment that a compaction finds too full to rewrite. */
  private void sealAccount() throws IOException {
    put("account", "BALANCE=1000");
    put("filler", "x".repeat(10_000));
    checkpoint(store);
    put("later", "");
  }

  private void writeMixed(Random random, int transactions) {
    for (int i = 0; i < transactions; i++) {
      long seed = random.nextLong();
      write(txn -> {
        Random same = new Random(seed);
        for (int change = 0, key = same.nextInt(30); change <= seed % 3; change++, key++) {
          if (same.nextInt(4) == 0) {
            txn.deleteRange(bytes("key" + key), null);
          } else {
            txn.put(bytes("key" + key), new byte[same.nextInt(3) * 700], same.nextInt(3));
          }
        }
      });
    }
  }

  private List<Path> files(String pattern) throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> file.getFileName().toString().matches(pattern)).sorted().toList();
    }
  }

  private static void flip(Path file, long at, int bit) throws IOException {
    try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "rw")) {
      content.seek(at);
      int old = content.read();
      content.seek(at);
      content.write(old ^ 1 << bit);
    }
  }

  private void flipBalance() throws IOException {
    flipText("BALANCE");
  }

  private void flipText(String text) throws IOException {
    int flipped = 0;
    for (Path file : files(".*\\.seg")) {
      int at = Files.readString(file, ISO_8859_1).indexOf(text);
      if (at >= 0) {
        flip(file, at, 0);
        flipped++;
      }
    }
    assertThat(flipped).isOne();
  }

  private static String text(Record record) {
    return "%d.%d %s %b %d %d %s"
        .formatted(
            record.main(),
            record.sub(),
            new String(record.key(), ISO_8859_1),
            record.tombstone(),
            record.lease(),
            record.version(),
            new String(record.value(), ISO_8859_1));
  }

  private static List<String> range(ReadView view) {
    return view.range(ALL).records().stream().map(RepairTest::text).toList();
  }

  private static List<String> changes(ReadView view, long from) {
    List<String> changes = new ArrayList<>();
    view.changes(from, 0, record -> changes.add(text(record)));
    return changes;
  }

  private static <T> T read(MvccStore from, Function<ReadView, T> reader) {
    try (ReadView view = from.view()) {
      return reader.apply(view);
    }
  }

  private void assertRightOrRefused(Function<ReadView, Object> reader) {
    try {
      assertThat(read(store, reader)).isEqualTo(read(peer, reader));
    } catch (UncheckedIOException refused) {
      assertThat(refused).hasCauseInstanceOf(StoreCorruptException.class);
    }
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.call()) {
      assertThat(System.nanoTime() - deadline).as("the time past the deadline").isNegative();
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }

  private void scrubAndAwaitRepairs() throws Exception {
    assertThat(store.scrub(ScrubPosition.FIRST, Long.MAX_VALUE)).isEmpty();
    await(() -> store.damage().isEmpty());
    assertThat(support.open).isEmpty();
  }

  /** A store without repairs verifies everything, as earlier releases do. */
  private void assertIntactOnDisk() throws IOException {
    store.close();
    try (MvccStore plain = VersionedStore.open(directory, PLAIN)) {
      assertThat(read(plain, RepairTest::range)).isEqualTo(read(peer, RepairTest::range));
    }
    assertThat(files(".*\\.tmp")).isEmpty();
    open();
  }

  @Test
  @Tag("randomized")
  void drawnDamageOfAnyFileIsRepairedAndGivesNoWrongAnswer() throws Exception {
    long seed = Long.getLong("kvorum.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 3; round++) {
      writeMixed(random, 200);
      checkpoint(round == 1 ? peer : store);
    }
    // No merge may replace a file between its choice and its damage.
    store.defragment().join();
    checkpoint(store);
    store.defragment().join();
    assertIntactOnDisk();
    for (int round = 0; round < (Boolean.getBoolean("kvorum.quick") ? 60 : 1_000); round++) {
      List<Path> files = files("MANIFEST.*|[0-9a-f]{32}-.*");
      Path file = files.get(random.nextInt(files.size()));
      long at = random.nextLong(Files.size(file));
      int kind = random.nextInt(4);
      // A mapped file that is cut while it counts as cached ends the process.
      boolean stopped = kind == 2 || random.nextBoolean();
      String step =
          "seed %d, round %d: fault %d in %s at %d".formatted(seed, round, kind, file, at);
      if (stopped) {
        store.close();
      }
      try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "rw")) {
        switch (kind) {
          case 0 -> flip(file, at, random.nextInt(8));
          case 1 -> {
            content.seek(at & -4_096);
            content.write(new byte[(int) Math.min(4_096, content.length() - (at & -4_096))]);
          }
          case 2 -> content.setLength(at);
          default -> Files.delete(file);
        }
      }
      if (stopped) {
        open();
      }
      try {
        assertRightOrRefused(RepairTest::range);
        assertRightOrRefused(view -> changes(view, 1 + at % view.revision()));
        await(() -> store.damage().isEmpty());
        scrubAndAwaitRepairs();
        assertThat(read(store, (ReadView view) -> changes(view, 1)))
            .isEqualTo(read(peer, view -> changes(view, 1)));
        assertThat(files("MANIFEST.*|[0-9a-f]{32}-.*")).isEqualTo(files);
        assertIntactOnDisk();
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError(step, failure);
      }
    }
    assertThat(support.replace).isNotDone();
    assertThat(support.repaired.stream().map(one -> one.split(":")[0]).distinct())
        .containsExactlyInAnyOrder("SEGMENT", "SIDE_FILE", "MANIFEST");
  }

  @Test
  void noFlippedBitInAnOpenSideFileChangesAnAnswer() throws Exception {
    writeMixed(new Random(2), 12);
    checkpoint(store);
    store.close();
    open();
    Path side = files(".*\\.side").getFirst();
    for (long at = 96; at < Files.size(side); at += 4) {
      flip(side, at, at % 8 == 0 ? 0 : 1);
      assertRightOrRefused(RepairTest::range);
      await(() -> store.damage().isEmpty());
      scrubAndAwaitRepairs();
      flip(side, at + 3 < Files.size(side) ? at + 3 : at, 7);
      assertRightOrRefused(view -> changes(view, 5));
      await(() -> store.damage().isEmpty());
      scrubAndAwaitRepairs();
    }
    assertThat(support.fetchedRecords).hasValue(0);
  }

  @Test
  void oneDamagedRecordIsTheOnlyOneThatIsFetched() throws Exception {
    sealAccount();
    flipBalance();
    assertThatThrownBy(() -> read(store, RepairTest::range)).hasMessageContaining("revision 2.0");
    await(() -> store.damage().isEmpty());
    assertThat(read(store, RepairTest::range)).isEqualTo(read(peer, RepairTest::range));
    assertThat(support.fetchedRecords).hasValue(1);
    assertThat(support.repaired).containsExactly("SEGMENT: replaced 1 damaged records");
  }

  @Test
  void anUnreadablePartOfAnOpenSegmentIsAnErrorAndIsRepaired() throws Exception {
    sealAccount();
    store.close();
    open();
    try (RandomAccessFile content =
        new RandomAccessFile(files("[0-9a-f]{32}-.*\\.seg").getFirst().toFile(), "rw")) {
      content.setLength(0);
    }
    support.peerIsDown = true;
    assertThatThrownBy(() -> read(store, view -> view.get(bytes("account")).value()))
        .hasMessageContaining("failed read of the record");
    support.peerIsDown = false;
    await(() -> store.damage().isEmpty());
    assertThat(read(store, (ReadView view) -> view.get(bytes("account")).value()))
        .isEqualTo(bytes("BALANCE=1000"));
  }

  private CompletableFuture<byte[]> readAccountInATransaction() {
    return CompletableFuture.supplyAsync(
        () -> {
          WriteTxn txn = store.begin();
          byte[] value = txn.get(bytes("account")).value();
          txn.end();
          return value;
        },
        task -> Thread.ofPlatform().start(task));
  }

  @Test
  void aTransactionWaitsUntilAPeerIsBackAndSaysWhy() throws Exception {
    sealAccount();
    flipBalance();
    support.peerIsDown = true;
    CompletableFuture<byte[]> value = readAccountInATransaction();
    assertThat(support.waiting.get()).contains("revision 2", "the peer has none");
    assertThat(value).isNotDone();
    support.peerIsDown = false;
    assertThat(value.get()).isEqualTo(bytes("BALANCE=1000"));
  }

  @Test
  void aTransactionThatNeedsWhatThePeersHaveCompactedAsksForAnotherStore() throws Exception {
    sealAccount();
    write(peer, txn -> txn.put(bytes("account"), bytes("new"), 0));
    compact(peer);
    peer.defragment().join();
    flipBalance();
    assertThatThrownBy(readAccountInATransaction()::join).hasMessageContaining("revision 2.0");
    assertThat(support.replace).isCompletedWithValue(true);
    assertThatThrownBy(() -> checkpoint(store)).hasMessageContaining("half written");
  }

  @Test
  void aReadOfWhatThePeersHaveCompactedDoesNotAskForAnotherStore() throws Exception {
    sealAccount();
    write(peer, txn -> txn.put(bytes("account"), bytes("new"), 0));
    compact(peer);
    peer.defragment().join();
    flipBalance();

    assertThatThrownBy(() -> read(store, RepairTest::range)).hasMessageContaining("revision 2.0");
    await(() -> support.waiting.isDone() || support.replace.isDone());

    assertThat(support.replace).isNotDone();
    assertThat(support.waiting.get()).contains("revision 2", "the peer has none");
  }

  @Test
  void theOnlyCopyOfADamagedRecordIsDroppedOnceItIsCompacted() throws Exception {
    sealAccount();
    compact(store);
    support.peerIsDown = true;
    flipBalance();
    assertThatThrownBy(() -> read(store, RepairTest::range)).hasMessageContaining("revision 2.0");
    support.waiting.get();

    // The damage keeps no other segment from being reclaimed.
    put("large", "x".repeat(100_000));
    put("large", "");
    compact(store);
    assertThat(store.sizeBytes()).isLessThan(20_000);

    put("account", "new");
    compact(store);
    checkpointUntilRepaired();
    assertThat(support.repaired.getLast()).contains("without the damaged records");
    checkpoint(store);
    assertIntactOnDisk();
  }

  @Test
  void aDeadRecordIsDroppedWithoutAPeerAndWithoutAnotherCompaction() throws Exception {
    sealAccount();
    write(txn -> txn.deleteRange(bytes("account"), null));
    put("later", "");
    compact(store);
    checkpoint(store);
    support.peerIsDown = true;
    flipBalance();
    store.scrub(ScrubPosition.FIRST, Long.MAX_VALUE);
    checkpointUntilRepaired();
    checkpoint(store);
    assertIntactOnDisk();
  }

  @Test
  void damageInAReplacedSegmentIsOneRepairThatEndsWithItsLastReader() throws Exception {
    sealAccount();
    put("filler", "");
    support.peerIsDown = true;
    Path replaced = files("[0-9a-f]{32}-.*\\.seg").getFirst();
    try (ReadView old = store.view()) {
      compact(store);
      flip(replaced, Files.readString(replaced, ISO_8859_1).indexOf("BALANCE"), 0);
      assertThatThrownBy(() -> range(old)).hasMessageContaining("revision 2.0");
      await(() -> support.waiting.isDone() || !support.repaired.isEmpty());
      assertThat(support.repaired).isEmpty();
      assertThat(read(store, RepairTest::range)).isEqualTo(read(peer, RepairTest::range));
    }
    checkpointUntilRepaired();
    assertThat(support.repaired).hasSize(1);
  }

  /** The manifest keeps a replaced segment until the checkpoint that the store asks for. */
  private void checkpointUntilRepaired() throws Exception {
    await(() -> {
      if (store.wantsCheckpoint()) {
        checkpoint(store);
      }
      return store.damage().isEmpty();
    });
  }

  @Test
  void sealingWaitsForTheRepairOfARecord() throws Exception {
    put("account", "BALANCE=1000");
    flipBalance();
    checkpoint(store);
    assertIntactOnDisk();
  }

  @Test
  void anUnsealedRecordWithoutAnotherCopyIsLeftToTheWal() throws Exception {
    put("account", "BALANCE=1000");
    support.peerIsDown = true;
    flipBalance();
    assertThatThrownBy(() -> checkpoint(store)).hasMessageContaining("revision 2.0");
    assertThat(support.replace).isCompletedWithValue(false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeletedActiveSegmentIsLeftToTheWalEvenIfATransactionFails(boolean deletes)
      throws Exception {
    put("account", "BALANCE=1000");
    for (Path file : files("active-.*")) {
      Files.delete(file);
    }
    assertThatThrownBy(() -> checkpoint(store)).hasMessageContaining("active-");
    assertThat(support.replace).isCompletedWithValue(false);

    CompletableFuture<Void> applied =
        CompletableFuture.runAsync(
            () ->
                write(
                    store,
                    deletes
                        ? txn -> txn.deleteRange(bytes("a"), bytes("z"))
                        : txn -> txn.put(bytes("later"), bytes(""), 0)),
            task -> Thread.ofPlatform().start(task));
    assertThatThrownBy(applied::join).hasMessageContaining("the store failed");
    MvccStore failed = store;
    store = VersionedStore.open(temp.resolve("another"), PLAIN);
    assertThat(CompletableFuture.runAsync(failed::close)).succeedsWithin(Duration.ofSeconds(30));
    store.close();
    open();
  }

  @Test
  void aSegmentThatCannotBeCreatedBecauseItsDirectoryIsGoneReopensTheStore() throws Exception {
    put("account", "BALANCE=1000");
    Files.move(directory, temp.resolve("moved"));
    // No allocated file is large enough for this record.
    assertThatThrownBy(() -> put("large", "x".repeat(1 << 20)))
        .hasMessageContaining(directory + ": the directory is missing");
    assertThat(support.replace).isCompletedWithValue(false);
  }

  @Test
  @Tag("integration")
  void theLogAdvisesOverwritingOnlyTheKeysWhoseCurrentValuesAreDamaged() throws Exception {
    put("replaced", "OLD-VALUE");
    put("replaced", "intact");
    sealAccount();
    support.peerIsDown = true;
    flipBalance();
    flipText("OLD-VALUE");
    CompletableFuture<String> advice = new CompletableFuture<>();
    Logger log = Logger.getLogger("io.kvorum.mvcc.segment.SegmentRepairer");
    log.setFilter(line -> advice.complete(line.getMessage()));
    try {
      store.scrub(ScrubPosition.FIRST, Long.MAX_VALUE);
      assertThat(advice.get()).endsWith(": [account]");
    } finally {
      log.setFilter(null);
    }
  }

  @Test
  void aRepairSetsTheDamagedFileAsideFirst() throws Exception {
    sealAccount();
    flipBalance();
    scrubAndAwaitRepairs();
    assertThat(new SetAside(directory, InstantSource.system()).list().getFirst().files().getFirst())
        .content(ISO_8859_1)
        .contains("CALANCE=1000");
  }

  @Test
  void noFailedCallOfAScrubCountsAsDamage() throws Exception {
    sealAccount();
    store.close();
    var fault = new AtomicReference<>(new FaultyFileSystem.FailOnce(-1, ""));
    Path faulty =
        new FaultyFileSystem((call, file) -> fault.get().before(call, file)).wrap(directory);
    store = VersionedStore.open(faulty, PLAIN.repairingWith(support));
    int call = 0;
    do {
      fault.set(new FaultyFileSystem.FailOnce(call++, FaultyFileSystem.EMFILE));
      try {
        store.scrub(ScrubPosition.FIRST, Long.MAX_VALUE);
      } catch (IOException failure) {
        assertThat(failure).hasMessageEndingWith(FaultyFileSystem.EMFILE);
      }
      assertThat(store.damage()).isEmpty();
    } while (fault.get().failed().isPresent());
    fault.set(new FaultyFileSystem.FailOnce(-1, ""));
    assertThat(call).isGreaterThan(10);
    assertThat(support.repaired).isEmpty();
    assertThat(support.replace).isNotDone();
    checkpoint(store);
  }

  @Test
  void nothingIsWrittenIntoADirectoryThatHasReplacedTheStores() throws Exception {
    sealAccount();
    store.close();
    AtomicBoolean replaced = new AtomicBoolean();
    WriteGuard guard =
        () -> {
          if (replaced.get()) {
            throw new WriteGuard.ReplacedException("it was replaced");
          }
        };
    store = VersionedStore.open(directory, PLAIN.repairingWith(support).guardedBy(guard));
    put("unsealed", "");
    // This waits for the files that are being allocated.
    store.receive(List.of()).close();
    replaced.set(true);
    Files.move(directory, temp.resolve("moved"));
    Files.createDirectory(directory);
    assertThatThrownBy(() -> store.scrub(ScrubPosition.FIRST, Long.MAX_VALUE))
        .hasMessageContaining("was replaced");
    assertThatThrownBy(() -> checkpoint(store)).hasMessageContaining("was replaced");
    assertThat(directory).isEmptyDirectory();
    assertThat(support.replace).isNotDone();
  }

  @Test
  void aSideFileWithoutAnIntactCopyIsRefused() throws Exception {
    sealAccount();
    store.close();
    for (Path file : files(".*\\.side.*")) {
      flip(file, 100, 0);
    }
    assertThatThrownBy(() -> SegmentedRevisionLog.open(directory, PLAIN.repairingWith(support)))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(".side: checksum mismatch");
    directory = temp.resolve("another");
    open();
  }
}
