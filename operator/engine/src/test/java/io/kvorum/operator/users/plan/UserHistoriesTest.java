package io.kvorum.operator.users.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.users.plan.Credentials.Login;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rotations, restores and outages in a random order, with an operator that crashes after any write.
 * Credentials work from the moment that the Secret has them until their grace period is over.
 */
@Tag("randomized")
class UserHistoriesTest {
  private static final int HISTORIES =
      Integer.getInteger("kvorum.histories", Boolean.getBoolean("kvorum.quick") ? 3 : 100);
  private static final int STEPS = 60;
  private static final Duration GRACE = Duration.ofHours(24);

  @Test
  void publishedCredentialsWorkUntilTheirGracePeriodEndsAndNoOtherUserIsLeft()
      throws StoreException {
    long first = Long.getLong("kvorum.seed", 1L);
    for (long seed = first; seed < first + HISTORIES; seed++) {
      history(seed);
    }
  }

  private static void history(long seed) throws StoreException {
    Random random = new Random(seed);
    UserWorld world = new UserWorld();
    world.edit(UserWorld.READ_WRITE + "\nrotation: {schedule: '0 3 * * 1'}");
    Map<Login, Instant> lastInSecret = new HashMap<>();
    for (int step = 0; step < STEPS; step++) {
      switch (random.nextInt(8)) {
        case 0, 1 -> world.requestRotation();
        case 2, 3 -> world.now = world.now.plus(Duration.ofHours(random.nextInt(30)));
        case 4 -> world.store.reachable = !world.store.reachable;
        case 5 -> {
          world.secret = world.restoredSecret();
          world.restoreObject();
        }
        case 6 -> {
          // A restore in place of a backup without users.
          world.store.users.clear();
          world.store.roles.clear();
          world.store.passwords.clear();
          world.store.reachable = true;
          world.secret.ifPresent(_ -> lastInSecret.put(world.login(), world.now));
          world.settle();
        }
        default -> {}
      }
      world.secret.ifPresent(_ -> lastInSecret.put(world.login(), world.now));
      world.pass(random.nextBoolean() ? random.nextInt(8) : Integer.MAX_VALUE);
      world.secret.ifPresent(_ -> lastInSecret.put(world.login(), world.now));
      lastInSecret.values().removeIf(at -> !at.plus(GRACE).isAfter(world.now));
      assertThat(lastInSecret.keySet()).as("seed %d, step %d", seed, step).allMatch(world::works);
    }
    world.store.reachable = true;
    world.edit(UserWorld.READ_WRITE + "\nrotation: {gracePeriod: 0s}");
    world.now = world.now.plus(GRACE);
    world.settle();
    assertThat(List.copyOf(world.store.users.keySet()))
        .as("seed %d", seed)
        .containsExactly(world.login().username());
    assertThat(world.store.roles).as("seed %d", seed).hasSize(1);
  }
}
