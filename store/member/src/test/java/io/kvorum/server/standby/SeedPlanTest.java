package io.kvorum.server.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.SourceLeases;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.internal.StandbyPromotion;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StandbyStart;
import io.kvorum.protocol.internal.StoredStandby;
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
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
        view.history(
            record ->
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

  private static void seed(Node source, Node standby, int entriesMax) throws IOException {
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
      standby.apply(StandbyRequest.newBuilder().setBeginSeed(floor));
      AtomicInteger entries = new AtomicInteger();
      RowBatcher batcher =
          new RowBatcher(
              changes -> {
                if (entries.incrementAndGet() > entriesMax) {
                  throw new Interruption();
                }
                standby.apply(StandbyRequest.newBuilder().setChanges(changes));
              },
              ENTRY_BYTES);
      plan.forEachRow(batcher::add);
      batcher.flush();
      standby.apply(StandbyRequest.newBuilder().setEndSeed(plan.revision()));
    } catch (Interruption interrupted) {
      assertThat(standby.state().getSeeding()).isTrue();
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
        for (int round = 0; round < 25; round++) {
          change(source, random);
          standby.published.clear();
          long before = standby.revision();
          seed(source, standby, random.nextBoolean() ? random.nextInt(6) : Integer.MAX_VALUE);
          assertThat(standby.state().getDivergence()).as("seed %d", seed).isEmpty();
          assertThat(standby.published)
              .as("watches hear of no partial state, seed %d", seed)
              .isSubsetOf(before, source.revision());
          if (random.nextInt(6) == 0) {
            standby.restart();
          }
          if (!standby.state().getSeeding()) {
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

  @Test
  void aSnapshotOfAnotherHistoryChangesNothing() throws IOException {
    try (Node source = new Node(directory.resolve("source"));
        Node other = new Node(directory.resolve("other"));
        Node standby = standby("standby")) {
      source.put("a", 0);
      seed(source, standby, Integer.MAX_VALUE);
      List.of("b", "c", "d").forEach(key -> other.put(key, 0));
      other.compact(4);
      assertThatThrownBy(() -> seed(other, standby, Integer.MAX_VALUE))
          .isInstanceOf(DivergedException.class);
      assertThat(standby.hash()).isEqualTo(source.hash());
      assertThat(standby.state().getSeeding()).isFalse();
    }
  }

  @Test
  void onlyTheCurrentSessionChangesAStandbyAndOnlyWithRowsThatFit() throws IOException {
    try (Node source = new Node(directory.resolve("source"));
        Node standby = standby("standby")) {
      seed(source, standby, Integer.MAX_VALUE);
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
