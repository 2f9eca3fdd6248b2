package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.LogView.DamagedException;
import io.kvorum.raft.NonBlockingLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The stored log can change while another thread reads it. */
class NonBlockingLogTest {
  private final MemoryLog stored = new MemoryLog();
  private final ArrayDeque<Runnable> reads = new ArrayDeque<>();
  private final NonBlockingLog log = new NonBlockingLog(stored, reads::add, () -> {});

  @BeforeEach
  void fill() {
    append(1, 1);
    stored.inMemory = 0;
    log.stopWaiting();
  }

  private void append(long from, long term) {
    stored.append(
        LongStream.rangeClosed(from, 40)
            .mapToObj(index -> new Entry(term, index, EntryType.NORMAL, 0, new byte[8]))
            .toList());
  }

  private List<Long> indexesFrom(long from) {
    return log.entries(from, 6, Long.MAX_VALUE).stream().map(Entry::index).toList();
  }

  private List<Long> deliver() {
    List<Long> announced = new ArrayList<>();
    log.deliver(announced::add);
    return announced;
  }

  @Test
  void entriesThatWereOverwrittenAfterTheReadAreLeftOut() {
    assertThat(indexesFrom(1)).isEmpty();
    reads.remove().run();
    append(4, 2);
    assertThat(deliver()).containsExactly(1L);
    assertThat(indexesFrom(1)).containsExactly(1L, 2L, 3L);
  }

  @Test
  void damageIsReportedOnlyForTheEntryThatHadIt() {
    stored.damaged.add(2L);
    indexesFrom(2);
    reads.remove().run();
    deliver();
    assertThatThrownBy(() -> indexesFrom(2)).isInstanceOf(DamagedException.class);

    append(2, 2);
    assertThat(indexesFrom(2)).isEmpty();
    reads.remove().run();
    deliver();
    assertThat(indexesFrom(2)).containsExactly(2L, 3L, 4L, 5L);
  }

  @Test
  void aReadOfEntriesThatWereCutMeanwhileIsStillAnnounced() {
    indexesFrom(1);
    stored.cutTo(3);
    reads.remove().run();
    assertThat(deliver()).containsExactly(1L);
  }

  @Test
  void readsDoNotPileUpBehindOneThatHangs() {
    indexesFrom(1);
    indexesFrom(1);
    assertThat(reads).hasSize(1);
    LongStream.rangeClosed(1, 40).forEach(from -> log.entries(from, 41, 1));
    assertThat(reads).hasSize(16);
  }
}
