package io.kvorum.mvcc.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WriteTxn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Stores that apply one log cut and rewrite their segments at different times, fall behind, restart
 * and send each other snapshots. Each must always equal a store that has only applied the log.
 */
class SnapshotHistoriesTest {
  private static final MvccOptions OPTIONS = new MvccOptions(0, true, FailPoint.NONE);
  private static final RangeQuery ALL = new RangeQuery(new byte[] {0}, new byte[] {0}, 0, 0, false);

  @TempDir Path directory;
  private final List<Consumer<MvccStore>> log = new ArrayList<>();

  /** The state after each entry of the log. */
  private final List<String> states = new ArrayList<>();

  private final List<Member> members = new ArrayList<>();
  private Member reference;
  private int transfers;
  private int refusals;

  private final class Member {
    final Path home = directory.resolve("member" + members.size());
    MvccStore store = VersionedStore.open(home, OPTIONS);
    int applied;

    Member() throws IOException {
      members.add(this);
    }

    void applyUpTo(int index) {
      while (applied < index) {
        log.get(applied++).accept(store);
        store.publish();
      }
    }

    void checkpoint() throws IOException {
      store.checkpoint(applied, 1, new byte[0]);
    }

    void restart() throws IOException {
      store.close();
      store = VersionedStore.open(home, OPTIONS);
      applied = (int) store.checkpoint().index();
    }

    void installFrom(Member sender) throws IOException {
      Path prepared = directory.resolve("incoming" + transfers++);
      try (SnapshotFiles files = sender.store.snapshot()) {
        try (IncomingSnapshot incoming = store.receive(files.entries())) {
          Transfers.send(files, incoming, Long.MAX_VALUE);
          assertThat(incoming.findContradiction()).isEmpty();
          incoming.finish(Files.createDirectories(prepared));
        } catch (IOException refused) {
          assertThat(refused).hasMessageContaining("the next attempt receives all of it");
          refusals++;
          Transfers.complete(files, store.receive(files.entries()), prepared);
        }
      }
      store.install(prepared);
      applied = (int) store.checkpoint().index();
    }

    void assertCorrect() {
      if (applied > 0) {
        assertThat(stateOf(store)).isEqualTo(states.get(applied - 1));
      }
    }
  }

  @AfterEach
  void close() {
    members.forEach(member -> member.store.close());
  }

  private static String stateOf(MvccStore store) {
    try (ReadView view = store.view()) {
      List<String> keys =
          view.range(ALL).records().stream()
              .map(r -> new String(r.key(), UTF_8) + Arrays.hashCode(r.toByteArray()))
              .toList();
      return view.hash(0) + " " + keys;
    }
  }

  private void append(Consumer<MvccStore> entry) {
    log.add(entry);
    reference.applyUpTo(log.size());
    states.add(stateOf(reference.store));
  }

  private void write(Consumer<WriteTxn> changes) {
    append(store -> {
      WriteTxn txn = store.begin();
      changes.accept(txn);
      txn.end();
    });
  }

  private void put(String key) {
    write(txn -> txn.put(key.getBytes(UTF_8), new byte[100], 0));
  }

  private void appendRandom(Random random) {
    byte[] key = ("k" + random.nextInt(40)).getBytes(UTF_8);
    byte[] other = ("l" + random.nextInt(40)).getBytes(UTF_8);
    byte[] value = new byte[random.nextInt(200)];
    long lease = random.nextInt(3);
    long revision = reference.store.revision() - random.nextInt(4);
    int kind = random.nextInt(20);
    if (kind == 0 && revision > Math.max(1, reference.store.compactRevision())) {
      append(store -> store.compact(revision));
    } else if (kind < 7) {
      write(txn -> txn.deleteRange(key, new byte[0]));
    } else if (kind < 10) {
      write(txn -> {
        txn.put(key, value, lease);
        txn.put(other, value, 0);
      });
    } else {
      write(txn -> txn.put(key, value, lease));
    }
  }

  static LongStream seeds() {
    long first = Long.getLong("kvorum.seed", 1);
    return LongStream.range(
        first,
        first + Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 1 : 10));
  }

  @Tag("randomized")
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void everyStoreEqualsOneThatOnlyAppliedTheLog(long seed) throws IOException {
    Random random = new Random(seed);
    reference = new Member();
    List<Member> cluster = List.of(new Member(), new Member(), new Member());
    for (int step = 0; step < 150 || (transfers < 5 && step < 1_000); step++) {
      for (int i = random.nextInt(12); i > 0; i--) {
        appendRandom(random);
      }
      Member member = cluster.get(random.nextInt(3));
      Member sender = cluster.get(random.nextInt(3));
      boolean behind = member.applied < sender.store.checkpointIndex();
      switch (random.nextInt(8)) {
        case 0 -> member.restart();
        case 1 -> member.store.defragment().join();
        case 2, 3, 4 -> {
          member.applyUpTo(log.size() - random.nextInt(1 + log.size() - member.applied) / 2);
          if (random.nextBoolean()) {
            member.store.defragment().join();
          }
          member.checkpoint();
        }
        case 5 -> {
          try (SnapshotFiles files = sender.store.snapshot();
              IncomingSnapshot interrupted = member.store.receive(files.entries())) {
            Transfers.send(files, interrupted, random.nextInt(10_000));
          }
        }
        default -> {
          if (behind) {
            member.installFrom(sender);
          }
        }
      }
      member.assertCorrect();
    }
    assertThat(transfers).as("transfers that were not refused at first").isGreaterThan(refusals);
  }

  @Test
  void aKeyStaysDeletedWhenItsTombstoneWasCompactedBeforeTwoTransfers() throws IOException {
    reference = new Member();
    Member first = new Member();
    Member second = new Member();
    Member third = new Member();
    put("doomed");
    for (int i = 0; i < 20; i++) {
      put("stable" + i);
    }
    second.applyUpTo(log.size());
    second.checkpoint();
    put("between");
    put("between-too");
    third.applyUpTo(log.size());
    third.checkpoint();
    write(txn -> txn.deleteRange("doomed".getBytes(UTF_8), new byte[0]));
    put("later");
    put("latest");
    long revision = reference.store.revision();
    append(store -> store.compact(revision));
    first.applyUpTo(log.size());
    first.store.defragment().join();
    first.checkpoint();

    second.installFrom(first);
    second.assertCorrect();
    assertThat(refusals).isZero();
    // The second one still stores the put, and its substitute is older than the third one's state.
    third.installFrom(second);

    third.assertCorrect();
    third.restart();
    third.assertCorrect();
  }
}
