package io.kvorum.operator.runtime.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.plan.Rollout;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RolloutPlacesTest {
  private final RolloutPlaces places = new RolloutPlaces();
  private Instant now = Instant.EPOCH;

  /** All of them look before the first one has decided, and the informers show nothing for long. */
  @Test
  void ofManyClustersThatAreChangedTogetherAFewBegin() {
    List<String> clusters = IntStream.range(0, 20).mapToObj(i -> "c" + i).toList();
    assertThat(clusters).allSatisfy(uid -> assertThat(places.others(uid, Set.of(), now)).isZero());

    assertThat(clusters.stream().filter(uid -> places.begin(uid, 0, Set.of(), now)))
        .containsExactly("c0", "c1", "c2", "c3", "c4");
    assertThat(places.others("c5", Set.of("c0"), now))
        .as("one of them is seen by now, and counted once")
        .isEqualTo(5);
    places.ended("c3");
    assertThat(places.begin("c5", 4, Set.of("c0"), now)).isTrue();
    assertThat(places.begin("c6", 4, Set.of("c0"), now)).isFalse();
  }

  @Test
  void whoBeginsThoughThereAreTooManyHasAReason() {
    Set<String> rolling = Set.of("a", "b", "c", "d", "e", "f");
    assertThat(places.begin("x", rolling.size(), rolling, now)).isTrue();
    assertThat(places.others("y", rolling, now)).isEqualTo(7);
  }

  @Test
  void thePlaceOfAClusterThatIsGoneIsFreeAgain() {
    places.begin("a", 0, Set.of(), now);
    places.begin("b", 0, Set.of(), now);
    now = now.plus(RolloutPlaces.KEPT).minusSeconds(1);
    places.goesOn("b", now);
    now = now.plusSeconds(1);
    assertThat(places.others("c", Set.of(), now)).isEqualTo(1);
    assertThat(Rollout.CLUSTERS_AT_ONCE).isEqualTo(5);
  }
}
