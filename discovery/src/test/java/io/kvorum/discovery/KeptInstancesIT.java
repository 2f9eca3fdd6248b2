package io.kvorum.discovery;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.EquivalentAddressGroup;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.KeptInstancesContract;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.server.base.Await;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The library as a consumer of services whose leases expire. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KeptInstancesIT {
  private final List<AutoCloseable> consumers = new ArrayList<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private KvorumProcess member;

  @BeforeAll
  void start(@TempDir Path temp) throws Exception {
    member = new KvorumProcess(temp, "http");
  }

  @AfterEach
  void closeConsumers() throws Exception {
    for (AutoCloseable consumer : consumers) {
      consumer.close();
    }
    consumers.clear();
  }

  @AfterAll
  void stop() throws Exception {
    timer.shutdownNow();
    member.close();
  }

  @Nested
  class Directory extends KeptInstancesContract {
    @Override
    protected Channel member() {
      return member.channel();
    }

    @Override
    protected Supplier<Set<String>> consume(String name, Duration keepExpired) {
      ServiceDirectory directory =
          ServiceDirectory.open("services/" + name, StoreOptions.of(member.url), keepExpired);
      consumers.add(directory);
      return () ->
          directory.instances().stream().map(ServiceInstance::host).collect(Collectors.toSet());
    }
  }

  @Nested
  class Resolver extends KeptInstancesContract {
    @Override
    protected Channel member() {
      return member.channel();
    }

    @Override
    protected Supplier<Set<String>> consume(String name, Duration keepExpired) {
      SynchronizationContext context =
          new SynchronizationContext(Thread.currentThread().getThreadGroup());
      NameResolver.Args args = KvorumNameResolverTest.arguments(context, timer).build();
      URI target =
          URI.create(
              "kvorum:///services/" + name + "?keep-expired=" + keepExpired.toSeconds() + "s");
      NameResolver resolver =
          new KvorumNameResolverProvider(StoreOptions.of(member.url)).newNameResolver(target, args);
      AtomicReference<List<EquivalentAddressGroup>> endpoints = new AtomicReference<>(List.of());
      NameResolver.Listener2 listener =
          new NameResolver.Listener2() {
            @Override
            public void onResult(NameResolver.ResolutionResult result) {
              endpoints.set(result.getAddressesOrError().getValue());
            }

            @Override
            public void onError(Status error) {
              endpoints.set(List.of());
            }
          };
      context.execute(() -> resolver.start(listener));
      consumers.add(() -> context.execute(resolver::shutdown));
      return () ->
          endpoints.get().stream()
              .map(group -> ((InetSocketAddress) group.getAddresses().getFirst()).getHostString())
              .collect(Collectors.toSet());
    }
  }

  /** Opens a directory whose questions about expiries go to other channels, and expires its key. */
  private ServiceDirectory expireOnlyInstance(String service, Supplier<Channel> questions)
      throws Exception {
    Channel routed =
        new Channel() {
          @Override
          public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions o) {
            boolean asks = method.equals(LeasesGrpc.getListExpiriesMethod());
            return (asks ? questions.get() : member.channel()).newCall(method, o);
          }

          @Override
          public String authority() {
            return "routed";
          }
        };
    ServiceDirectory directory = ServiceDirectory.open(service, routed, Duration.ofHours(1));
    consumers.add(directory);
    directory.await(Duration.ofSeconds(30));
    List<Integer> sizes = new CopyOnWriteArrayList<>();
    directory.listen(instances -> sizes.add(instances.size()));
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(2).build();
    KVGrpc.newBlockingStub(member.channel())
        .put(
            PutRequest.newBuilder()
                .setKey(copyFromUtf8(service + "/a"))
                .setValue(copyFromUtf8("{\"Addr\":\"10.0.0.1:80\"}"))
                .setLease(LeaseGrpc.newBlockingStub(member.channel()).leaseGrant(grant).getID())
                .build());
    Await.until("the instance", () -> sizes.contains(1));
    return directory;
  }

  @Test
  void aServerWithoutTheMethodConfirmsNoExpiry() throws Exception {
    FakeStore etcd = new FakeStore();
    consumers.add(etcd);
    ServiceDirectory directory = expireOnlyInstance("old", () -> etcd.channel);
    Await.until("the removal", () -> directory.instances().isEmpty());
  }

  @Test
  void aQuestionThatFailsIsRepeatedForABoundedTime() throws Exception {
    AtomicInteger asked = new AtomicInteger();
    Channel down = new FailingChannel(Status.UNAVAILABLE);
    ServiceDirectory recovering =
        expireOnlyInstance("recovers", () -> asked.incrementAndGet() < 3 ? down : member.channel());
    ServiceDirectory failing = expireOnlyInstance("fails", () -> down);
    Await.until("the removal", () -> failing.instances().isEmpty());
    Await.until("the retention", () -> recovering.keptInstances() == 1);
    assertThat(recovering.instances()).hasSize(1);
  }
}
