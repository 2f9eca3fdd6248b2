package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The budget has room for 100 instances. */
class FollowedInstancesTest implements FollowedInstances.Listener<String> {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final SynchronizationContext context =
      new SynchronizationContext((thread, failure) -> {
        throw new AssertionError(failure);
      });
  private final ManagedChannel channel = InProcessChannelBuilder.forName("no-server").build();
  private final Set<String> shown = new HashSet<>();
  private final List<FollowedInstances.Skipped> skipped = new ArrayList<>();
  private final List<Boolean> fullness = new ArrayList<>();

  @AfterEach
  void stop() {
    channel.shutdownNow();
    timer.shutdownNow();
  }

  private FollowedInstances<String> follow(Duration keepExpired) {
    return new FollowedInstances<>(keepExpired, 100_000, Route.of(channel), context, timer, this);
  }

  private static KeyValue pair(String key) {
    return KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(1).build();
  }

  @Test
  void aFullBudgetIsReportedOnceAndFreedRoomLeadsToAListing() throws Exception {
    FollowedInstances<String> instances = follow(Duration.ZERO);
    CompletableFuture<Void> asked = new CompletableFuture<>();
    instances.started(() -> asked.complete(null));
    context.execute(() -> {
      for (int i = 0; i < 150; i++) {
        instances.put(pair("s/b/" + i));
      }
      instances.put(pair("s/a/1"));
      instances.reached(1);
      assertThat(shown).hasSize(100).contains("s/a/1");
      assertThat(skipped).hasSize(51).filteredOn(FollowedInstances.Skipped::warn).hasSize(1);
      for (int i = 0; i < 150; i++) {
        instances.delete(pair("s/b/" + i).getKey());
      }
      instances.reached(2);
    });
    asked.get(20, TimeUnit.SECONDS);
    CompletableFuture.runAsync(
            () -> {
              instances.begin();
              instances.reached(2);
            },
            context)
        .get();
    assertThat(fullness).containsExactly(true, false);
  }

  @Test
  void deletedInstancesThatTheRetentionRemembersCountTowardTheBudget() {
    FollowedInstances<String> instances = follow(Duration.ofMinutes(5));
    context.execute(() -> {
      instances.put(pair("s/a/1"));
      for (int i = 0; i < 1_000; i++) {
        instances.put(pair("s/b/" + i));
        instances.delete(pair("s/b/" + i).getKey(), i + 1);
      }
      int remembered = 0;
      for (int i = 0; i < 1_000; i++) {
        remembered += instances.isDeleted("s/b/" + i) ? 1 : 0;
      }
      assertThat(remembered).isEqualTo(99);
      assertThat(shown).contains("s/a/1");
    });
  }

  @Override
  public Optional<String> parse(String key, ByteString value) {
    return Optional.of(key);
  }

  @Override
  public long heapBytes(String key, String instance) {
    return 1_000;
  }

  @Override
  public void show(String key, String instance) {
    shown.add(key);
  }

  @Override
  public void hide(String key) {
    shown.remove(key);
  }

  @Override
  public void skipped(FollowedInstances.Skipped entry) {
    skipped.add(entry);
  }

  @Override
  public void full(boolean full) {
    fullness.add(full);
  }

  @Override
  public void begin() {}

  @Override
  public void reached(long revision) {}

  @Override
  public void retained(int kept) {}

  @Override
  public void following() {}

  @Override
  public void failed(Status reason) {}
}
