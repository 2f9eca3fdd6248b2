package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores random histories while others write, responses get lost and runs are killed. A kill is a
 * fatal error before or after a transaction, after which the command sends nothing more.
 */
@Tag("randomized")
class UndoRandomTest {
  @Test
  void thePrefixEqualsItsHistoryExceptForLaterWrites(@TempDir Path temp) throws Exception {
    long first = Long.getLong("kvorum.seed", 1);
    int tries = Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 1 : 5);
    try (UndoWorld world = new UndoWorld(temp.resolve("member"))) {
      for (long seed = first; seed < first + tries; seed++) {
        System.out.println("-Dkvorum.seed=" + seed);
        world.delete("");
        new Round(world, new Random(seed)).run();
      }
    }
  }

  private static final class Round {
    private final UndoWorld world;
    private final Random random;
    private final Map<String, String> expected = new ConcurrentHashMap<>();
    private final Set<String> sinceKill = ConcurrentHashMap.newKeySet();

    Round(UndoWorld world, Random random) {
      this.world = world;
      this.random = random;
    }

    void run() throws Exception {
      writes(60);
      long good = world.put("p/anchor", "good");
      if (random.nextBoolean()) {
        world.delete("p/");
      }
      writes(60);
      world.put("p/anchor", "bad");
      List.of("p", "p.", "p0").forEach(key -> world.put(key, "neighbour"));
      List<KeyValue> others = others();
      Map<String, String> history = world.values("p/", good);
      expected.clear();
      expected.putAll(history);
      world.intervene(this::transact);
      String preview = world.run("undo p/ --prefix --max-txn-ops=4 --rev=" + good).output();
      CommandRun run;
      do {
        writes(3);
        sinceKill.clear();
        run = world.runPrinted(preview);
      } while (run.exitCode() == 1 && run.err().contains("killed"));

      assertThat(run.exitCode()).as(run::err).isEqualTo(run.out().contains("conflict") ? 3 : 0);
      assertThat(world.values("p/", 0)).isEqualTo(expected);
      assertThat(others()).isEqualTo(others);
      for (int i = 0; i < 40; i++) {
        if (!sinceKill.contains(key(i))) {
          assertThat(run.out().contains("conflict " + key(i)))
              .as(key(i))
              .isEqualTo(!Objects.equals(history.get(key(i)), expected.get(key(i))));
        }
      }
    }

    private TxnResponse transact(TxnRequest txn) {
      int fate = random.nextInt(12);
      if (random.nextInt(3) == 0) {
        String key = txn.getCompare(random.nextInt(txn.getCompareCount())).getKey().toStringUtf8();
        // A key that is created and deleted again just before its transaction leaves no trace.
        if (!sinceKill.contains(key)) {
          write(key);
        }
      }
      TxnResponse response = fate < 2 ? null : world.kv.txn(txn);
      if (fate < 4) {
        throw (fate % 2 == 0 ? Status.UNAVAILABLE : Status.ABORTED.withDescription("killed"))
            .asRuntimeException();
      }
      return response;
    }

    private void writes(int count) {
      for (int i = 0; i < count; i++) {
        write(key(random.nextInt(40)));
      }
    }

    private void write(String key) {
      sinceKill.add(key);
      if (random.nextInt(3) > 0) {
        expected.put(key, "v" + random.nextLong());
        world.put(key, expected.get(key));
      } else if (world.delete(key).getDeleted() > 0) {
        expected.remove(key);
      }
    }

    private List<KeyValue> others() {
      return world.pairs("", 0).stream()
          .filter(pair -> !pair.getKey().toStringUtf8().startsWith("p/"))
          .toList();
    }

    private static String key(int number) {
      return "p/%02d".formatted(number);
    }
  }
}
