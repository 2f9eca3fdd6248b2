package io.kvorum.mvcc.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.RangeSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A view shares its leaves with the writer, and must not notice what the writer does to them. */
class OlderViewsTest {
  private static final long SEED = 7;
  private static final int RECORD_BYTES = 100;

  private final KeyIndex index = new KeyIndex();
  private long main = 1;

  private static byte[] key(int number) {
    return "%08d/a-key-that-fills-some-blocks".formatted(number).getBytes(UTF_8);
  }

  private void write(int number, boolean tombstone) {
    index.seek(key(number), new RevisionCursor());
    index.add(++main, 0, tombstone, RECORD_BYTES);
  }

  private void compact() {
    byte[] next = null;
    do {
      next = index.compact(next, main + 1, DropSink.NONE);
    } while (next != null);
  }

  private static int scanned(IndexView view, byte[] to) {
    Scan scan = view.scan(null, to);
    RevisionCursor at = new RevisionCursor();
    int keys = 0;
    while (scan.nextLive(Long.MAX_VALUE, at)) {
      keys++;
    }
    return keys;
  }

  @Test
  void aScanReachesALeafWhoseKeyRangeTheWriterHasGivenToItsNeighbour() {
    int size = Leaf.MAX_KEYS;
    for (int i = 0; i < 3 * size; i++) {
      write(i, false);
    }
    write(0, true);
    compact();
    IndexView view = index.current();
    for (int i = size; i < 2 * size; i++) {
      write(i, true);
    }
    compact();
    write(size + 20, false);
    assertThat(scanned(view, key(size + 10))).isEqualTo(size + 9);
  }

  @Test
  void keysThatAreWrittenLaterAreNotListed() {
    write(1, false);
    KeySizes sizes = index.current().sizes();
    write(0, false);
    write(2, false);
    KeySizes.Cursor keys = sizes.keys(null, null);
    assertThat(keys.next()).isTrue();
    assertThat(keys.key()).isEqualTo(key(1));
    assertThat(keys.next()).isFalse();
    assertThat(sizes.lastKey(null, null)).isEqualTo(key(1));
    assertThat(sizes.of(null, null)).isEqualTo(new RangeSize(1, RECORD_BYTES, 0));
  }

  @Test
  void aDeferredKeySurvivesInsertsSplitsAndCompactions() {
    for (int i = 0; i < 1_000; i++) {
      write(4 * (i * 7 % 1_000) + 3, false);
    }
    List<Supplier<byte[]>> keys = new ArrayList<>();
    Scan scan = index.current().scan(null, null);
    RevisionCursor at = new RevisionCursor();
    while (scan.nextLive(main, at)) {
      keys.add(scan.deferredKey(at));
    }
    for (int i = 0; i < 4_000; i++) {
      write(i, i % 4 == 3);
    }
    compact();
    assertThat(keys).hasSize(1_000);
    for (int i = 0; i < keys.size(); i++) {
      assertThat(keys.get(i).get()).isEqualTo(key(4 * i + 3));
    }
  }

  private record Published(IndexView view, int live) {}

  /** Each round fills the index and empties it, so leaves split and merge, and slots move. */
  @Test
  void concurrentReadersSeeTheStateOfTheirView() throws Exception {
    System.out.println("seed " + SEED);
    AtomicReference<Published> published = new AtomicReference<>(new Published(index.current(), 0));
    AtomicBoolean done = new AtomicBoolean();
    try (ExecutorService pool = Executors.newFixedThreadPool(2)) {
      Runnable read =
          () -> {
            do {
              Published state = published.get();
              assertThat(state.view.count(null, null, Long.MAX_VALUE)).isEqualTo(state.live);
              assertThat(scanned(state.view, null)).isEqualTo(state.live);
              RangeSize size = state.view.sizes().of(null, null);
              assertThat(size.keys()).isEqualTo(state.live);
              assertThat(size.liveBytes()).isEqualTo((long) state.live * RECORD_BYTES);
            } while (!done.get());
          };
      var first = CompletableFuture.runAsync(read, pool);
      var readers = CompletableFuture.allOf(first, CompletableFuture.runAsync(read, pool));
      try {
        churn(published);
      } finally {
        done.set(true);
      }
      readers.get(60, TimeUnit.SECONDS);
    }
  }

  private void churn(AtomicReference<Published> published) {
    Random random = new Random(SEED);
    boolean[] exists = new boolean[30_000];
    int live = 0;
    for (int round = 0; round < 6; round++) {
      boolean deleting = round % 2 == 1;
      for (int i = 0; i < 2 * exists.length; i++) {
        int number = random.nextInt(exists.length);
        if (exists[number] || !deleting) {
          write(number, deleting);
          live += (deleting ? 0 : 1) - (exists[number] ? 1 : 0);
          exists[number] = !deleting;
          published.set(new Published(index.current(), live));
        }
      }
      compact();
    }
  }
}
