package io.kvorum.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/**
 * What every consumer of services does when leases expire, against a real member. The instance with
 * the number N has the address 10.0.0.N.
 */
public abstract class KeptInstancesContract {
  private static final Duration LONG = Duration.ofHours(1);
  private static final long LONG_TTL_SECONDS = 3_600;

  private String service;
  private Supplier<Set<String>> consumer;

  /** Returns a channel to the member, which the tests of a class can share. */
  protected abstract Channel member();

  /** Starts a consumer of {@code services/NAME}, and returns the addresses that it has. */
  protected abstract Supplier<Set<String>> consume(String name, Duration keepExpired)
      throws Exception;

  @BeforeEach
  void nameService(TestInfo test) {
    service = "s" + Integer.toHexString((getClass().getName() + test.getDisplayName()).hashCode());
  }

  private String key(int instance) {
    return "services/" + service + "/" + instance;
  }

  private void put(int instance, String value, long lease) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(copyFromUtf8(key(instance)));
    KVGrpc.newBlockingStub(member()).put(put.setValue(copyFromUtf8(value)).setLease(lease).build());
  }

  /** Takes another lease if a short one has expired before the put, as a real instance does. */
  private long register(int instance, long ttlSeconds) {
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    for (int attempt = 1; ; attempt++) {
      long lease = LeaseGrpc.newBlockingStub(member()).leaseGrant(grant).getID();
      try {
        put(instance, new ServiceEntry("10.0.0." + instance + ":80", Map.of()).toJson(), lease);
        return lease;
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.NOT_FOUND || attempt == 3) {
          throw e;
        }
      }
    }
  }

  private void start(Duration keepExpired, int instances) throws Exception {
    IntStream.rangeClosed(1, instances).forEach(i -> register(i, LONG_TTL_SECONDS));
    consumer = consume(service, keepExpired);
    awaitInstances(IntStream.rangeClosed(1, instances).toArray());
  }

  private void delete(int instance) {
    KVGrpc.newBlockingStub(member())
        .deleteRange(DeleteRangeRequest.newBuilder().setKey(copyFromUtf8(key(instance))).build());
  }

  private boolean isRegistered(int instance) {
    RangeRequest get = RangeRequest.newBuilder().setKey(copyFromUtf8(key(instance))).build();
    return KVGrpc.newBlockingStub(member()).range(get).getCount() > 0;
  }

  /** Gives the instances leases that end one after another, and waits until they have. */
  private void expire(int... instances) throws InterruptedException {
    for (int i = 0; i < instances.length; i++) {
      register(instances[i], 1 + i);
    }
    await("the expiries", () -> IntStream.of(instances).noneMatch(this::isRegistered));
  }

  private static Set<String> addresses(int... instances) {
    return IntStream.of(instances).mapToObj(i -> "10.0.0." + i).collect(Collectors.toSet());
  }

  private void awaitInstances(int... instances) throws InterruptedException {
    await(addresses(instances).toString(), () -> consumer.get().equals(addresses(instances)));
  }

  /** A further instance shows that the consumer has received all earlier events. */
  private void assertSettledAt(int... instances) throws InterruptedException {
    put(99, new ServiceEntry("10.0.0.99:80", Map.of()).toJson(), 0);
    awaitInstances(IntStream.concat(IntStream.of(instances), IntStream.of(99)).toArray());
    delete(99);
    awaitInstances(instances);
  }

  private void await(String what, BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.getAsBoolean()) {
      assertThat(deadline - System.nanoTime())
          .as(() -> "waiting for " + what + ", with " + consumer.get())
          .isPositive();
      Thread.sleep(10);
    }
  }

  @Test
  void withoutTheOptionExpiredInstancesGo() throws Exception {
    start(Duration.ZERO, 2);
    expire(1, 2);
    awaitInstances();
  }

  @Test
  void theOnlyInstanceStaysWithoutAGapUntilThePeriodEnds() throws Exception {
    Duration keep = Duration.ofSeconds(3);
    start(keep, 1);
    long registered = System.nanoTime();
    register(1, 1);
    awaitInstances();
    assertThat(Duration.ofNanos(System.nanoTime() - registered)).isGreaterThan(keep.plusSeconds(1));
  }

  @Test
  void aMinorityGoesAndComesBackWhenMostHaveExpired() throws Exception {
    start(LONG, 5);
    expire(1, 2);
    awaitInstances(3, 4, 5);
    expire(3, 4);
    assertSettledAt(1, 2, 3, 4, 5);
  }

  @Test
  void aDeregistrationTakesEffectEvenForTheLastInstance() throws Exception {
    start(LONG, 3);
    long lease = register(3, LONG_TTL_SECONDS);
    expire(1);
    delete(2);
    awaitInstances(3);
    LeaseGrpc.newBlockingStub(member())
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    awaitInstances();
  }

  @Test
  void aLaterEventOnAKeptKeyEndsItsRetention() throws Exception {
    start(LONG, 4);
    expire(1, 2, 3, 4);
    assertSettledAt(1, 2, 3, 4);
    put(1, "", 0);
    awaitInstances(2, 3, 4);
    register(2, LONG_TTL_SECONDS);
    delete(2);
    awaitInstances(3, 4);
  }
}
