package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.EquivalentAddressGroup;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.Route;
import io.kvorum.server.base.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a channel is told. */
class KvorumNameResolverTest {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final SynchronizationContext context =
      new SynchronizationContext(
          (thread, broken) -> {
            throw new AssertionError(broken);
          });
  private final List<String> told = new CopyOnWriteArrayList<>();
  private final List<EquivalentAddressGroup> groups = new CopyOnWriteArrayList<>();
  private final ExecutorService offload = Executors.newCachedThreadPool();
  private final List<Long> lookups = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> slow = new CompletableFuture<>();
  private volatile boolean dnsWorks = true;
  private FakeStore store;
  private NameResolver resolver;

  @BeforeEach
  void start() throws Exception {
    store = new FakeStore();
    resolver = new KvorumNameResolver(Target.parse(URI.create("kvorum:///services/orders")), Route.of(store.channel), args(), this::lookUp, new Random(1));
  }

  private InetAddress[] lookUp(String host) throws UnknownHostException {
    lookups.add(System.nanoTime());
    if (host.equals("slow.test")) {
      slow.join();
    }
    if (!dnsWorks || host.endsWith(".invalid")) {
      throw new UnknownHostException(host);
    }
    return host.equals("two.test") ? new InetAddress[] {InetAddress.ofLiteral("10.0.1.1"), InetAddress.ofLiteral("fd00::1")} : new InetAddress[] {InetAddress.ofLiteral("10.0.1.1")};
  }

  @AfterEach
  void stop() {
    context.execute(resolver::shutdown);
    store.close();
    timer.shutdownNow();
    slow.complete(null);
    offload.shutdownNow();
  }

  static NameResolver.Args.Builder arguments(SynchronizationContext context, ScheduledExecutorService timer) {
    return NameResolver.Args.newBuilder()
        .setDefaultPort(80)
        .setProxyDetector(address -> null)
        .setSynchronizationContext(context)
        .setScheduledExecutorService(timer)
        .setServiceConfigParser(
            new NameResolver.ServiceConfigParser() {
              @Override
              public NameResolver.ConfigOrError parseServiceConfig(Map<String, ?> raw) {
                return NameResolver.ConfigOrError.fromConfig(raw);
              }
            });
  }

  private NameResolver.Args args() {
    return arguments(context, timer)
        .setOffloadExecutor(offload)
        .build();
  }

  private void begin() {
    NameResolver.Listener2 listener =
        new NameResolver.Listener2() {
          @Override
          public void onResult(NameResolver.ResolutionResult result) {
            List<EquivalentAddressGroup> found = result.getAddressesOrError().getValue();
            groups.clear();
            groups.addAll(found);
            told.add(found.stream().map(group -> ((InetSocketAddress) group.getAddresses().getFirst()).getPort()).toList().toString());
          }

          @Override
          public void onError(Status reason) {
            told.add(reason.getCode() + " " + reason.getDescription());
          }
        };
    context.execute(() -> resolver.start(listener));
  }

  private static String endpoint(String address) {
    return new ServiceInstance("any", address, Map.of("zone", "a")).toJson();
  }

  @Test
  void addresses_with_what_is_registered() throws Exception {
    store.put("services/orders/a", endpoint("10.0.0.1:81"));
    store.put("services/orders/b", endpoint("one.test:82"));
    begin();
    Await.until("the base", () -> told.equals(List.of("[81]", "[81, 82]")));
    assertThat(groups.getFirst().getAttributes().get(KvorumNameResolver.INSTANCE).zone()).contains("a");
    assertThat(resolver.getServiceAuthority()).isEqualTo("orders");
    Await.until("the watch", () -> store.asked.contains("watch 4"));
    store.delete("services/orders/b");
    Await.until("the change", () -> told.getLast().equals("[81]"));
    store.delete("services/orders/a");
    Await.until("nobody is left", () -> told.getLast().equals("UNAVAILABLE no instance of services/orders is registered"));
    assertThat(groups).singleElement().satisfies(placeholder -> assertThat(placeholder.getAttributes().get(KvorumNameResolver.INSTANCE)).isNotNull());
  }

  @Test
  void each_address_of_a_host_is_an_endpoint_once() throws Exception {
    store.put("services/orders/a", endpoint("two.test:81"));
    store.put("services/orders/b", endpoint("two.test:81"));
    begin();
    Await.until("the addresses", () -> told.equals(List.of("[81, 81]")));
    assertThat(lookups).hasSize(1);
  }

  @Test
  void a_slow_lookup_delays_no_other_change_and_is_not_reported_after_the_shutdown() throws Exception {
    store.put("services/orders/a", endpoint("10.0.0.1:81"));
    store.put("services/orders/b", endpoint("slow.test:82"));
    begin();
    Await.until("the watch", () -> store.asked.contains("watch 4"));
    store.put("services/orders/c", endpoint("one.test:83"));
    Await.until("another host", () -> told.getLast().equals("[81, 83]"));
    store.delete("services/orders/c");
    store.delete("services/orders/a");
    Await.until("no address", () -> told.getLast().endsWith("the host slow.test is not resolved yet"));
    CompletableFuture<List<String>> before = new CompletableFuture<>();
    context.execute(
        () -> {
          resolver.shutdown();
          resolver.refresh();
          before.complete(List.copyOf(told));
        });
    before.join();
    slow.complete(null);
    offload.shutdown();
    assertThat(offload.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
    assertThat(told).isEqualTo(before.join());
  }

  @Test
  @Tag("integration")
  void refreshes_back_off_and_a_failed_lookup_keeps_the_addresses() throws Exception {
    store.put("services/orders/a", endpoint("one.test:81"));
    begin();
    Await.until("the address", () -> told.equals(List.of("[81]")));
    dnsWorks = false;
    Await.until(
        "four lookups",
        () -> {
          context.execute(resolver::refresh);
          return lookups.size() >= 4;
        });
    for (int i = 1; i < 4; i++) {
      assertThat(TimeUnit.NANOSECONDS.toMillis(lookups.get(i) - lookups.get(i - 1))).isGreaterThanOrEqualTo(800L << (i - 1));
    }
    assertThat(told).containsExactly("[81]");
  }

  @Test
  void a_host_that_is_not_known_is_left_out() throws Exception {
    store.put("services/orders/a", endpoint("10.0.0.1:81"));
    store.put("services/orders/b", endpoint("no-such-host.invalid:82"));
    begin();
    Await.until("the base", () -> told.equals(List.of("[81]")));
  }

  @Test
  void a_store_that_is_away_is_an_error_only_as_long_as_nothing_was_found() throws Exception {
    store.down(Status.UNAVAILABLE.withDescription("away"));
    begin();
    Await.until("errors", () -> told.size() >= 2);
    assertThat(told).containsOnly("UNAVAILABLE cannot look up services/orders in the store: UNAVAILABLE away");
    store.put("services/orders/a", endpoint("10.0.0.1:81"));
    store.down(null);
    Await.until("the base", () -> told.getLast().equals("[81]"));
    Await.until("the watch", () -> store.asked.contains("watch 3"));
    int before = told.size();
    store.down(Status.UNAVAILABLE.withDescription("away"));
    Await.until("it tries again", () -> Collections.frequency(List.copyOf(store.asked), "watch 3") >= 3);
    assertThat(told).as("the channel keeps what it has").hasSize(before);
  }

  @Test
  void targets_name_the_service_and_perhaps_the_store() {
    KvorumNameResolverProvider provider = new KvorumNameResolverProvider(StoreOptions.of("127.0.0.1:1"));
    NameResolver found = provider.newNameResolver(URI.create("kvorum:///services/orders"), args());
    assertThat(found.getServiceAuthority()).isEqualTo("orders");
    found.shutdown();
    provider.newNameResolver(URI.create("kvorum://127.0.0.1:2,127.0.0.1:3/services/orders/"), args()).shutdown();
    assertThat(provider.newNameResolver(URI.create("dns:///x"), args())).isNull();
    assertThatThrownBy(() -> provider.newNameResolver(URI.create("kvorum:///"), args())).hasMessage("the target must name a service, as in kvorum:///services/NAME, not kvorum:///");
    assertThatThrownBy(() -> provider.newNameResolver(URI.create("kvorum://h/services/x"), args())).hasMessageStartingWith("not an endpoint");
  }

  @Test
  void grpc_finds_it_by_itself() {
    NameResolverProvider found = NameResolverRegistry.getDefaultRegistry().getProviderForScheme("kvorum");
    assertThat(found).isInstanceOf(KvorumNameResolverProvider.class);
  }

  @Test
  void a_target_without_a_scheme_stays_a_dns_name() {
    assertThat(NameResolverRegistry.getDefaultRegistry().getDefaultScheme()).isEqualTo("dns");
    ManagedChannel channel = Grpc.newChannelBuilder("orders.example:81", InsecureChannelCredentials.create()).build();
    try {
      assertThat(channel.authority()).as("of a channel to a host, not to a service").isEqualTo("orders.example:81");
    } finally {
      channel.shutdownNow();
    }
  }
}
