package io.kvorum.server.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.SeedCommit;
import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.SourceContact;
import io.kvorum.protocol.internal.SourceLeases;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.internal.StandbyPromotion;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StandbyStart;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.raft.Membership;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.server.apply.ChangeListener;
import io.kvorum.server.apply.DirectLog;
import io.kvorum.server.base.Completion;
import io.kvorum.server.lease.Lessor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Seeds a real state machine from another one, through the log entries that a leader would propose.
 */
class SeedPlanTest {
  private static final int ENTRY_BYTES = 150;

  @TempDir private Path directory;

  /** The leader's failure in the middle of a seed. */
  private static final class Interruption extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private static final class Node implements AutoCloseable {
    private final Path directory;
    private final List<Long> published = new ArrayList<>();
    private DirectLog log;

    Node(Path directory) throws IOException {
      this.directory = Files.createDirectories(directory);
      open();
    }

    private void open() throws IOException {
      ChangeListener listener =
          new ChangeListener() {
            @Override
            public void published(long revision, List<Change> changes) {
              published.add(revision);
            }

            @Override
            public void compacted(long compactRevision) {}

            @Override
            public void replaced(long revision) {
              published.add(revision);
            }
          };
      log =
          new DirectLog(
              VersionedStore.open(directory, MvccOptions.DEFAULT),
              new Lessor(System::nanoTime),
              listener);
    }

    void restart() throws IOException {
      log.machine.checkpoint(new SnapshotMeta(log.machine.appliedIndex(), 1, Membership.EMPTY));
      close();
      open();
    }

    void apply(LogRequest.Builder request) {
      log.propose(request, Completion.ignored());
    }

    void apply(StandbyRequest.Builder request) {
      apply(LogRequest.newBuilder().setStandby(request));
    }

    void put(String key, long lease) {
      apply(
          LogRequest.newBuilder()
              .setPut(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8(key))
                      .setValue(ByteString.copyFromUtf8("v" + revision()))
                      .setLease(lease)));
    }

    void compact(long revision) {
      apply(
          LogRequest.newBuilder()
              .setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
    }

    long revision() {
      return log.store.revision();
    }

    StoredStandby state() {
      return log.machine.state().getStandby();
    }

    List<SourceRow> rows() {
      List<SourceRow> rows = new ArrayList<>();
      try (ReadView view = log.store.view()) {
        view.history(record ->
            rows.add(
                SourceRow.newBuilder()
                    .setPair(LocalHistory.pair(record))
                    .setDelete(record.tombstone())
                    .setSub((int) record.sub())
                    .build()));
      }
      return rows;
    }

    ReadView.HashResult hash() {
      try (ReadView view = log.store.view()) {
        return view.hash(0);
      }
    }

    @Override
    public void close() {
      log.store.close();
    }
  }

  private Node standby(String name) throws IOException {
    Node standby = new Node(directory.resolve(name));
    standby.apply(StandbyRequest.newBuilder().setStart(StandbyStart.newBuilder().setRevision(1)));
    standby.apply(
        StandbyRequest.newBuilder()
            .setLeases(
                SourceLeases.newBuilder()
                    .addGrants(LeaseGrantRequest.newBuilder().setID(7).setTTL(60))));
    return standby;
  }

  private static void seed(Node source, Node standby) throws IOException {
    assertThat(seed(source, standby, Integer.MAX_VALUE, false, false)).isTrue();
  }

  /**
   * Returns whether the seed was completed. {@code inPlace} uses the entries of feature level 4.
   */
  private static boolean seed(
      Node source, Node standby, int entriesMax, boolean inPlace, boolean accepted)
      throws IOException {
    List<SourceRow> rows = source.rows();
    long floor = source.log.store.compactRevision();
    standby.apply(StandbyRequest.newBuilder().setClaim(1));
    try (ReadView view = standby.log.store.view()) {
      SeedPlan.Rows snapshot =
          visitor -> {
            for (SourceRow row : rows) {
              visitor.visit(row);
            }
          };
      SeedPlan plan = SeedPlan.of(view, snapshot, floor);
      if (floor > view.revision() || standby.state().getSeeding()) {
        SnapshotEvidence evidence = SnapshotEvidence.of(view, snapshot, floor);
        if (!standby.state().getSeeding()) {
          evidence.requireContinuation(accepted);
        }
      }
      if (inPlace) {
        standby.apply(StandbyRequest.newBuilder().setBeginSeed(floor));
      }
      AtomicInteger entries = new AtomicInteger();
      RowBatcher batcher =
          new RowBatcher(
              changes -> {
                if (entries.incrementAndGet() > entriesMax) {
                  throw new Interruption();
                }
                standby.apply(
                    inPlace
                        ? StandbyRequest.newBuilder().setChanges(changes)
                        : StandbyRequest.newBuilder().setSeedRows(changes));
              },
              ENTRY_BYTES);
      plan.forEachRow(batcher::add);
      batcher.flush();
      standby.apply(
          inPlace
              ? StandbyRequest.newBuilder().setEndSeed(plan.revision())
              : StandbyRequest.newBuilder()
                  .setCommitSeed(
                      SeedCommit.newBuilder()
                          .setRevision(plan.revision())
                          .setCompactRevision(floor)));
      return true;
    } catch (Interruption interrupted) {
      return false;
    }
  }

  private static void change(Node source, Random random) {
    for (int i = random.nextInt(40); i > 0; i--) {
      String key = random.nextInt(30) == 0 ? "\0" : "k" + random.nextInt(40);
      ByteString end =
          ByteString.copyFromUtf8(random.nextInt(4) == 0 ? "k" + random.nextInt(40) : "");
      switch (random.nextInt(12)) {
        case 0, 1, 2 ->
            source.apply(
                LogRequest.newBuilder()
                    .setDeleteRange(
                        DeleteRangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(key))
                            .setRangeEnd(end)));
        case 3 -> source.compact(source.revision() - random.nextLong(3) * random.nextLong(10));
        default -> source.put(key, random.nextBoolean() ? 7 : 0);
      }
    }
  }

  @Test
  @Tag("randomized")
  void interruptedAndRepeatedSeedsGiveTheSourcesHashAndLeases() throws IOException {
    long first = Long.getLong("kvorum.seed", 1);
    for (long seed = first;
        seed
            < first
                + Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 1 : 15);
        seed++) {
      Random random = new Random(seed);
      try (Node source = new Node(directory.resolve("source" + seed));
          Node standby = standby("standby" + seed)) {
        source.apply(
            LogRequest.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)));
        for (int round = 0; round < 40; round++) {
          change(source, random);
          standby.published.clear();
          long before = standby.revision();
          ReadView.HashResult hashBefore = standby.hash();
          List<byte[]> leasedBefore = standby.log.leases.keysOf(7);
          DiskSpace.Keys keysBefore = standby.log.store.diskSpace().keys();
          boolean inPlace = round < 15;
          boolean complete =
              seed(
                  source,
                  standby,
                  random.nextBoolean() ? random.nextInt(6) : Integer.MAX_VALUE,
                  inPlace,
                  true);
          assertThat(standby.state().getDivergence()).as("seed %d", seed).isEmpty();
          assertThat(standby.published)
              .as("watches hear of no partial state, seed %d", seed)
              .isSubsetOf(before, source.revision());
          if (random.nextInt(6) == 0) {
            standby.restart();
          }
          if (!complete && inPlace) {
            assertThat(standby.state().getSeeding()).isTrue();
          } else if (!complete) {
            assertThat(standby.hash()).as("the old copy, seed %d", seed).isEqualTo(hashBefore);
            standby.apply(StandbyRequest.newBuilder().setClaim(1));
            assertThat(standby.hash()).as("seed %d", seed).isEqualTo(hashBefore);
            assertThat(standby.log.leases.keysOf(7))
                .as("seed %d", seed)
                .containsExactlyElementsOf(leasedBefore);
            assertThat(standby.log.store.diskSpace().keys())
                .extracting(DiskSpace.Keys::count, DiskSpace.Keys::bytes)
                .containsExactly(keysBefore.count(), keysBefore.bytes());
          } else {
            assertThat(standby.state().getSeeding()).isFalse();
            assertThat(standby.hash())
                .as("seed %d, round %d", seed, round)
                .isEqualTo(source.hash());
            assertThat(standby.log.leases.keysOf(7))
                .as("seed %d", seed)
                .containsExactlyElementsOf(source.log.leases.keysOf(7));
          }
        }
      }
    }
  }

  /** Each letter puts that key, and a capital letter deletes it. */
  private Node history(String name, String writes) throws IOException {
    Node node = new Node(directory.resolve(name));
    for (String key : writes.split("")) {
      String lower = key.toLowerCase(Locale.ROOT);
      if (key.equals(lower)) {
        node.put(key, 0);
      } else {
        node.apply(
            LogRequest.newBuilder()
                .setDeleteRange(
                    DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(lower))));
      }
    }
    node.compact(node.revision());
    return node;
  }

  @ParameterizedTest
  @CsvSource({"abc, abcxx", "abc, abcabc", "abc, abcABx", "abca, abcaaB", "abB, abBxx"})
  void aSnapshotThatAccountsForTheLastWritesIsLoaded(String followed, String now)
      throws IOException {
    try (Node source = history("source", followed);
        Node later = history("later", now);
        Node standby = standby("standby")) {
      seed(source, standby);
      seed(later, standby);
      assertThat(standby.hash()).isEqualTo(later.hash());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "a, bcd, keys of the source differ",
    "abc, xxxxxx, creation revision or version",
    "abbb, abxXb, creation revision or version",
    "abB, abaaa, keys of the source differ",
    "abc, xXxXyy, --accept-source",
    "abc, abaaa, --accept-source",
    "abc, abcCx, --accept-source",
    "abc, abaac, --accept-source"
  })
  void aSnapshotThatMayBeOfAnotherHistoryChangesNothing(String followed, String now, String reason)
      throws IOException {
    try (Node source = history("source", followed);
        Node other = history("other", now);
        Node standby = standby("standby")) {
      seed(source, standby);
      assertThatThrownBy(() -> seed(other, standby))
          .isInstanceOf(DivergedException.class)
          .hasMessageContaining(reason);
      assertThat(standby.hash()).isEqualTo(source.hash());
      assertThat(standby.state().getSeeding()).isFalse();
      if (reason.equals("--accept-source")) {
        seed(other, standby, Integer.MAX_VALUE, false, true);
        assertThat(standby.hash()).isEqualTo(other.hash());
      }
    }
  }

  @Test
  void aForcedPromotionDuringASeedKeepsTheOldCopyAndSkipsRevisions() throws IOException {
    try (Node source = history("source", "abc");
        Node standby = standby("standby")) {
      seed(source, standby);
      List<SourceRow> old = standby.rows();
      // So many keys give the index several levels, and one key a long history.
      for (int i = 0; i < 12_000; i++) {
        source.put(i % 10 == 0 ? "a" : "new" + i, 0);
      }
      assertThat(seed(source, standby, 3_000, false, false)).isFalse();
      standby.restart();
      standby.apply(
          StandbyRequest.newBuilder()
              .setPromoteAndSkip(1_000_000)
              .setContact(SourceContact.newBuilder().setHighestRevision(500)));
      standby.put("a", 0);
      for (int start = 0; start < 2; start++) {
        assertThat(standby.rows()).hasSize(5).startsWith(old.toArray(SourceRow[]::new));
        assertThat(standby.rows().getLast().getPair())
            .extracting(KeyValue::getModRevision, KeyValue::getVersion)
            .containsExactly(1_000_501L, 2L);
        assertThat(standby.log.store.sizeBytes())
            .isEqualTo(standby.log.store.sizeInUseBytes())
            .isLessThan(200);
        assertThat(standby.log.store.heapBytes()).isLessThan(10_000);
        standby.restart();
      }
    }
  }

  @Test
  void onlyTheCurrentSessionChangesAStandbyAndOnlyWithRowsThatFit() throws IOException {
    try (Node source = new Node(directory.resolve("source"));
        Node standby = standby("standby")) {
      seed(source, standby);
      List.of("a", "a").forEach(key -> source.put(key, 0));
      standby.put("a", 0);
      SourceChanges.Builder first = SourceChanges.newBuilder().addRows(source.rows().getFirst());
      standby.apply(StandbyRequest.newBuilder().setSession(5).setChanges(first));
      assertThat(standby.revision()).isEqualTo(1);
      standby.apply(StandbyRequest.newBuilder().setChanges(first));
      assertThat(standby.revision()).isEqualTo(2);
      standby.apply(
          StandbyRequest.newBuilder().setPromote(StandbyPromotion.newBuilder().setRevision(1)));
      assertThat(standby.state().getActive()).isTrue();

      SourceRow.Builder wrong = source.rows().getLast().toBuilder();
      wrong.getPairBuilder().setVersion(9);
      standby.apply(
          StandbyRequest.newBuilder().setChanges(SourceChanges.newBuilder().addRows(wrong)));
      assertThat(standby.revision()).isEqualTo(2);
      assertThat(standby.state().getDivergence()).contains("revision 3");
    }
  }
}
