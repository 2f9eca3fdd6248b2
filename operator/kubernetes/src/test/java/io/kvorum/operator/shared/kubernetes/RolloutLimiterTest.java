package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.shared.objects.Defaults;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RolloutLimiterTest {
  private final RolloutLimiter limiter = new RolloutLimiter();
  private Instant now = Instant.EPOCH;

  /** All clusters observe before any acquires a permit, and the informers lag far behind. */
  @Test
  void ofManyClustersThatAreChangedTogetherAFewBegin() {
    List<String> clusters = IntStream.range(0, 20).mapToObj(i -> "c" + i).toList();
    assertThat(clusters)
        .allSatisfy(uid -> assertThat(limiter.countOthers(uid, Set.of(), now)).isZero());

    assertThat(clusters.stream().filter(uid -> limiter.tryAcquire(uid, 0, Set.of(), now)))
        .containsExactly("c0", "c1", "c2", "c3", "c4");
    assertThat(limiter.countOthers("c5", Set.of("c0"), now))
        .as("one of them is seen by now, and counted once")
        .isEqualTo(5);
    limiter.release("c3");
    assertThat(limiter.tryAcquire("c5", 4, Set.of("c0"), now)).isTrue();
    assertThat(limiter.tryAcquire("c6", 4, Set.of("c0"), now)).isFalse();
  }

  @Test
  void whoBeginsThoughThereAreTooManyHasAReason() {
    Set<String> rolling = Set.of("a", "b", "c", "d", "e", "f");
    assertThat(limiter.tryAcquire("x", rolling.size(), rolling, now)).isTrue();
    assertThat(limiter.countOthers("y", rolling, now)).isEqualTo(7);
  }

  @Test
  void thePlaceOfAClusterThatIsGoneIsFreeAgain() {
    limiter.tryAcquire("a", 0, Set.of(), now);
    limiter.tryAcquire("b", 0, Set.of(), now);
    now = now.plus(RolloutLimiter.PERMIT_TTL).minusSeconds(1);
    limiter.renew("b", now);
    now = now.plusSeconds(1);
    assertThat(limiter.countOthers("c", Set.of(), now)).isEqualTo(1);
    assertThat(Defaults.CLUSTERS_AT_ONCE).isEqualTo(5);
  }
}
