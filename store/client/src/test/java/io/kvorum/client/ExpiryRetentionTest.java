package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.v1.RevisionRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExpiryRetentionTest {
  private static final long KEEP_SECONDS = 120;

  private final Map<String, String> shown = new TreeMap<>();
  private final List<RevisionRange> expiries = new ArrayList<>();
  private final ExpiryRetention<String> retention =
      new ExpiryRetention<>(
          Duration.ofSeconds(KEEP_SECONDS),
          new ExpiryRetention.View<>() {
            @Override
            public void show(String key, String instance) {
              shown.put(key, instance);
            }

            @Override
            public void hide(String key) {
              shown.remove(key);
            }
          });
  private long revision;
  private long nowNanos = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(20);
  private int questions;

  private void register(String... keys) {
    for (String key : keys) {
      retention.put(key, Optional.of(key + "@" + ++revision), true);
    }
    retention.endBatch();
  }

  private void delete(boolean expired, String... keys) {
    revision++;
    if (expired) {
      expiries.add(RevisionRange.newBuilder().setFirst(revision).setLast(revision).build());
    }
    for (String key : keys) {
      retention.delete(key, revision, nowNanos);
    }
    retention.endBatch();
  }

  private void answer(RevisionRange asked) {
    questions++;
    List<RevisionRange> within =
        expiries.stream()
            .filter(one -> one.getFirst() >= asked.getFirst() && one.getLast() <= asked.getLast())
            .toList();
    retention.answer(asked, within, nowNanos);
  }

  private void expire(String... keys) {
    delete(true, keys);
    retention.question().ifPresent(this::answer);
  }

  private void deregister(String... keys) {
    delete(false, keys);
    retention.question().ifPresent(this::answer);
  }

  private void pass(long seconds) {
    for (int i = 0; i < seconds; i++) {
      nowNanos += TimeUnit.SECONDS.toNanos(1);
      retention.advance(nowNanos);
    }
  }

  @Test
  void expiriesThatAreSpreadOverATtlAreKeptFromTheMajorityOn() {
    register("s/a", "s/b", "s/c", "s/d", "other/a");
    expire("s/a");
    pass(4);
    expire("s/b");
    assertThat(shown).containsOnlyKeys("s/c", "s/d", "other/a");
    assertThat(questions).isZero();
    pass(4);
    expire("s/c");
    expire("s/d");
    assertThat(shown).containsOnlyKeys("s/a", "s/b", "s/c", "s/d", "other/a");
    assertThat(retention.kept()).isEqualTo(4);
    pass(KEEP_SECONDS - 8);
    assertThat(shown).containsOnlyKeys("s/b", "s/c", "s/d", "other/a");
    pass(8);
    assertThat(shown).containsOnlyKeys("other/a");
    assertThat(retention.isWaiting()).isFalse();
  }

  @Test
  void theOnlyInstanceNeverDisappears() {
    register("s/a");
    delete(true, "s/a");
    assertThat(shown).containsOnlyKeys("s/a");
    answer(retention.question().orElseThrow());
    assertThat(shown).containsOnlyKeys("s/a");
    assertThat(retention.question()).isEmpty();
  }

  @Test
  void instancesThatDiedLongAgoDoNotComeBack() {
    register("s/a", "s/b", "s/c");
    expire("s/a");
    pass(ExpiryRetention.WINDOW_SECONDS);
    expire("s/b");
    assertThat(shown).containsOnlyKeys("s/c");
    pass(ExpiryRetention.WINDOW_SECONDS);
    expire("s/c");
    assertThat(shown).containsOnlyKeys("s/c");
  }

  @Test
  void aDeregistrationBringsNoExpiredInstanceBack() {
    register("s/a", "s/b", "s/c");
    expire("s/a");
    deregister("s/b");
    deregister("s/c");
    assertThat(shown).isEmpty();
  }

  @Test
  void anInstanceWithoutALeaseNeedsNoQuestion() {
    retention.put("s/a", Optional.of("a"), false);
    delete(false, "s/a");
    assertThat(shown).isEmpty();
    assertThat(retention.question()).isEmpty();
  }

  @Test
  void anyEventOnAKeptKeyEndsItsRetention() {
    register("s/a", "s/b", "s/c", "s/d");
    expire("s/a", "s/b", "s/c", "s/d");
    retention.put("s/a", Optional.empty(), false);
    deregister("s/b");
    register("s/c");
    deregister("s/c");
    assertThat(shown).containsOnlyKeys("s/d");
    assertThat(retention.kept()).isEqualTo(1);
  }

  @Test
  void anAnswerDoesNotUndoAnEventThatOvertookIt() {
    register("s/a", "s/b");
    delete(true, "s/a", "s/b");
    RevisionRange asked = retention.question().orElseThrow();
    retention.put("s/a", Optional.empty(), false);
    register("s/b");
    delete(false, "s/b");
    answer(asked);
    answer(retention.question().orElseThrow());
    assertThat(shown).isEmpty();
  }

  @Test
  void theRestOfAServiceHasSomeTimeToReturnOnceHalfHas() {
    register("s/a", "s/b", "s/c", "s/d");
    expire("s/a", "s/b", "s/c", "s/d");
    register("s/a");
    pass(2 * ExpiryRetention.RECOVERY_SECONDS);
    register("s/new");
    register("s/b");
    pass(ExpiryRetention.RECOVERY_SECONDS);
    assertThat(shown).hasSize(5);
    pass(1);
    assertThat(shown).containsOnlyKeys("s/a", "s/b", "s/new");
  }

  @Test
  void aHundredThousandExpiriesAreKept() {
    List<String> keys = new ArrayList<>();
    for (int i = 0; i < 100_000; i++) {
      keys.add("s/" + i);
    }
    register(keys.toArray(String[]::new));
    for (int i = 0; i < keys.size(); i += 5_000) {
      keys.subList(i, i + 5_000).forEach(key -> delete(true, key));
      retention.question().ifPresent(this::answer);
    }
    assertThat(shown).hasSize(100_000);
  }

  /** Answers come late or never, and the events of one batch can concern the same key. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void onlyRegisteredAndRecentlyExpiredInstancesAreShown(long seed) {
    Random random = new Random(seed);
    Map<String, String> registered = new HashMap<>();
    Map<String, Long> expiredAt = new HashMap<>();
    Optional<RevisionRange> asked = Optional.empty();
    int keptMax = 0;
    for (int step = 0; step < 20_000; step++) {
      for (int events = random.nextInt(3); events > 0; events--) {
        String key = random.nextInt(2) + "/" + random.nextInt(4);
        int kind = random.nextInt(10);
        revision++;
        if (kind < 4) {
          expiredAt.remove(key);
          Optional<String> instance = Optional.of("v" + revision).filter(any -> kind > 0);
          registered.compute(key, (same, old) -> instance.orElse(null));
          retention.put(key, instance, true);
        } else if (registered.remove(key) != null) {
          if (kind > 5) {
            expiredAt.put(key, nowNanos);
            expiries.add(RevisionRange.newBuilder().setFirst(revision).setLast(revision).build());
          }
          retention.delete(key, revision, nowNanos);
        }
      }
      retention.endBatch();
      if (asked.isPresent() && random.nextInt(3) == 0) {
        if (random.nextInt(10) == 0) {
          expiries.clear();
        }
        answer(asked.get());
        asked = Optional.empty();
      }
      asked = asked.or(retention::question);
      pass(random.nextInt(200) == 0 ? KEEP_SECONDS : random.nextInt(2));
      assertThat(shown).as("seed %d", seed).containsAllEntriesOf(registered);
      if (asked.isEmpty()) {
        List<String> extra =
            shown.keySet().stream().filter(k -> !registered.containsKey(k)).toList();
        assertThat(extra)
            .as("seed %d, step %d", seed, step)
            .hasSize(retention.kept())
            .allMatch(expiredAt::containsKey)
            .allMatch(
                key -> nowNanos - expiredAt.get(key) < TimeUnit.SECONDS.toNanos(KEEP_SECONDS));
        keptMax = Math.max(keptMax, extra.size());
      }
    }
    assertThat(keptMax).isGreaterThan(3);
    retention.reset();
    assertThat(shown).isEqualTo(registered);
  }
}
