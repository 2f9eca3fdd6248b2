package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.LoadBalancerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.Route;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Real channels and servers with each of gRPC's load balancers that this gRPC version has. */
class BalancersTest {
  private static final List<?> ROUND_ROBIN = List.of(Map.of("round_robin", Map.of()));
  private static final String NO_INSTANCE = "UNAVAILABLE: no instance of s/orders is registered";

  private final Map<String, List<String>> dns = new ConcurrentHashMap<>();
  private final List<Server> servers = new ArrayList<>();
  private final NameResolverProvider provider = new Provider();
  private FakeStore store;
  private ManagedChannel channel;

  static Stream<Map<String, ?>> policies() {
    Map<String, ?> ejection = Map.of("minimumHosts", 1.0);
    return Stream.<Map<String, ?>>of(
            Map.of("pick_first", Map.of()),
            Map.of("pick_first", Map.of("shuffleAddressList", true)),
            Map.of("round_robin", Map.of()),
            Map.of(
                "outlier_detection_experimental",
                Map.of("childPolicy", ROUND_ROBIN, "failurePercentageEjection", ejection)),
            Map.of(
                "random_subsetting_experimental",
                Map.of("childPolicy", ROUND_ROBIN, "subsetSize", 2.0)))
        .filter(policy ->
            LoadBalancerRegistry.getDefaultRegistry().getProvider(policy.keySet().iterator().next())
                != null);
  }

  private final class Provider extends NameResolverProvider {
    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return 0;
    }

    @Override
    public String getDefaultScheme() {
      return "balancers";
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      return new KvorumNameResolver(
          Target.parse(target), Route.of(store.channel), args, this::resolve, new Random(1));
    }

    private InetAddress[] resolve(String host) throws UnknownHostException {
      if (!dns.containsKey(host)) {
        throw new UnknownHostException(host);
      }
      return dns.get(host).stream().map(InetAddress::ofLiteral).toArray(InetAddress[]::new);
    }
  }

  @BeforeEach
  void start() throws IOException {
    store = new FakeStore();
    NameResolverRegistry.getDefaultRegistry().register(provider);
  }

  @AfterEach
  void stop() {
    NameResolverRegistry.getDefaultRegistry().deregister(provider);
    channel.shutdownNow();
    servers.forEach(Server::shutdownNow);
    store.close();
  }

  /** Starts a server that responds with its name. */
  private Server serve(String name, String address, int port) throws IOException {
    var service =
        new MaintenanceGrpc.MaintenanceImplBase() {
          @Override
          public void status(StatusRequest request, StreamObserver<StatusResponse> response) {
            response.onNext(StatusResponse.newBuilder().setVersion(name).build());
            response.onCompleted();
          }
        };
    servers.add(
        NettyServerBuilder.forAddress(
                new InetSocketAddress(address, port), InsecureServerCredentials.create())
            .addService(service)
            .build()
            .start());
    return servers.getLast();
  }

  private int serve(String name) throws IOException {
    return serve(name, "127.0.0.1", 0).getPort();
  }

  private void register(String name, String address, Map<String, String> metadata) {
    store.put("s/orders/" + name, new ServiceInstance("any", address, metadata).toJson());
  }

  private void open(String query, Map<String, ?> policy, Map<String, ?> moreConfig) {
    Map<String, Object> config = new HashMap<>(moreConfig);
    config.put("loadBalancingConfig", List.of(policy));
    channel =
        Grpc.newChannelBuilder("balancers:///s/orders" + query, InsecureChannelCredentials.create())
            .defaultServiceConfig(config)
            .build();
  }

  private String call() {
    try {
      return MaintenanceGrpc.newBlockingStub(channel)
          .withDeadlineAfter(30, TimeUnit.SECONDS)
          .status(StatusRequest.getDefaultInstance())
          .getVersion();
    } catch (StatusRuntimeException failed) {
      return failed.getMessage();
    }
  }

  private void awaitCalls(String... outcomes) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    Set<String> found = twentyCalls();
    while (!found.equals(Set.of(outcomes)) && System.nanoTime() < deadline) {
      Thread.sleep(10);
      found = twentyCalls();
    }
    assertThat(found).containsOnly(outcomes);
  }

  private Set<String> twentyCalls() {
    return Stream.generate(this::call).limit(20).collect(Collectors.toSet());
  }

  private void awaitWatch() throws InterruptedException {
    Await.until(
        "the watch", () -> List.copyOf(store.asked).stream().anyMatch(a -> a.startsWith("watch")));
  }

  @ParameterizedTest
  @MethodSource("policies")
  void theLastInstanceGetsNoCallAfterItHasLeft(Map<String, ?> policy) throws Exception {
    String address = "127.0.0.1:" + serve("a");
    open("", policy, Map.of());
    awaitCalls(NO_INSTANCE);
    awaitWatch();
    for (int round = 0; round < 3; round++) {
      register("a", address, Map.of());
      awaitCalls("a");
      store.delete("s/orders/a");
      awaitCalls(NO_INSTANCE);
    }
  }

  @ParameterizedTest
  @MethodSource("policies")
  void theDefaultServiceConfigAppliesWithoutInstances(Map<String, ?> policy) throws Exception {
    Map<String, ?> waitForReady = Map.of("name", List.of(Map.of()), "waitForReady", true);
    open("", policy, Map.of("methodConfig", List.of(waitForReady)));
    Future<StatusResponse> waiting =
        MaintenanceGrpc.newFutureStub(channel).status(StatusRequest.getDefaultInstance());
    awaitWatch();
    register("a", "127.0.0.1:" + serve("a"), Map.of());
    assertThat(waiting.get(30, TimeUnit.SECONDS).getVersion()).isEqualTo("a");
  }

  @Tag("integration")
  @ParameterizedTest
  @MethodSource("policies")
  void aChannelFollowsAHostThatAppearsAndMoves(Map<String, ?> policy) throws Exception {
    Server old = serve("old", "127.0.0.1", 0);
    serve("new", "127.0.0.2", old.getPort());
    register("a", "orders.test:" + old.getPort(), Map.of());
    open("", policy, Map.of());
    awaitCalls(
        "UNAVAILABLE: no instance of s/orders has an address: the host orders.test cannot be"
            + " resolved");
    dns.put("orders.test", List.of("127.0.0.1"));
    awaitCalls("old");
    dns.put("orders.test", List.of("127.0.0.2"));
    long moved = System.nanoTime();
    old.shutdownNow();
    awaitCalls("new");
    assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - moved))
        .as("a refresh is sooner than the periodic lookup")
        .isLessThan(HostLookups.PERIOD_MILLIS * 2 / 3);
  }

  /** The connection attempts to the dead instance go on for five seconds after it has left. */
  @Tag("integration")
  @ParameterizedTest
  @MethodSource("policies")
  void aChannelRecoversWhenADeadInstanceIsReplacedAtOnce(Map<String, ?> policy) throws Exception {
    String replacement = "127.0.0.1:" + serve("b");
    register("a", "127.0.0.1:" + FreePorts.one(), Map.of());
    open("", policy, Map.of());
    awaitCalls("UNAVAILABLE: io exception");
    awaitWatch();
    store.delete("s/orders/a");
    awaitCalls(NO_INSTANCE);
    register("b", replacement, Map.of());
    long quiet = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
    Await.until("a call after that time", () -> System.nanoTime() > quiet && call().equals("b"));
    awaitCalls("b");
  }

  @ParameterizedTest
  @MethodSource("policies")
  void aHostWorksIfOnlyItsSecondAddressDoes(Map<String, ?> policy) throws Exception {
    dns.put("orders.test", List.of("127.0.0.2", "127.0.0.1"));
    register("a", "orders.test:" + serve("a"), Map.of());
    open("", policy, Map.of());
    awaitCalls("a");
  }

  @Test
  void aChannelSpreadsCallsOverTheSelectedInstancesAtTheirNamedPorts() throws Exception {
    for (String name : List.of("a", "b", "c", "d")) {
      register(
          name,
          "127.0.0.1:" + serve("main port"),
          Map.of(
              "zone",
              name.equals("c") ? "us" : "eu",
              name.equals("d") ? "port.admin" : "port.grpc",
              Integer.toString(serve(name))));
    }
    open("?zone=eu&port=grpc", Map.of("round_robin", Map.of()), Map.of());
    awaitCalls("a", "b");
    awaitWatch();
    store.delete("s/orders/a");
    store.delete("s/orders/b");
    awaitCalls(Status.Code.UNAVAILABLE + ": no instance of s/orders matches {port=grpc, zone=eu}");
  }
}
