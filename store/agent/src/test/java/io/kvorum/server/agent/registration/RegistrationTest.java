package io.kvorum.server.agent.registration;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.kvorum.client.ServiceEntry;
import io.kvorum.client.registration.Reason;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.agent.probe.ProbeHeaders;
import io.kvorum.server.agent.probe.ProbeSettings;
import io.kvorum.server.agent.probe.ProbeTarget;
import io.kvorum.server.agent.probe.ReadinessSettings;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A registration in a real member. */
@Timeout(120)
@Tag("integration")
class RegistrationTest {
  private static final String KEY = "services/web/pod-0";
  private static final String VALUE = "{\"Op\":0,\"Addr\":\"127.0.0.1:8080\",\"Metadata\":{\"weight\":\"5\",\"zone\":\"a\"}}";
  private static final long TTL_SECONDS = 3;

  @TempDir Path temp;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final EventLoops loops = EventLoops.single("registration-test");
  private ServerSocket application;
  private LoneMember member;

  @BeforeEach
  void start() throws Exception {
    member = new LoneMember(temp.resolve("m0"));
    application = application(FreePorts.one());
  }

  /** Takes connections until it is closed. */
  private static ServerSocket application(int port) throws IOException {
    ServerSocket listening = new ServerSocket(port, 5, InetAddress.getLoopbackAddress());
    Thread.ofVirtual()
        .start(
            () -> {
              while (!listening.isClosed()) {
                try {
                  listening.accept().close();
                } catch (IOException closed) {
                  assertThat(listening.isClosed()).isTrue();
                }
              }
            });
    return listening;
  }

  @AfterEach
  void stop() throws Exception {
    timer.shutdownNow();
    application.close();
    loops.close();
    member.close();
  }

  private Registrar registrar(ScheduledExecutorService on) {
    return registrar(member.channel, on);
  }

  private Registrar registrar(Channel channel, ScheduledExecutorService on) {
    ProbeTarget target = new ProbeTarget(ProbeTarget.Protocol.TCP, "127.0.0.1", application.getLocalPort(), "");
    ProbeSettings probe = new ProbeSettings(target, ProbeHeaders.NONE, Duration.ZERO, Duration.ofMillis(100), Duration.ofSeconds(1));
    RegistrationSettings settings =
        new RegistrationSettings(
            "services/", "web", "pod-0", new ServiceEntry("127.0.0.1:8080", Map.of("zone", "a", "weight", "5")), TTL_SECONDS,
            new ReadinessSettings(Optional.empty(), Optional.of(probe), 1, 1));
    return new Registrar(channel, settings, loops, new Duties(DutyClock.SYSTEM, on), new Random(7));
  }

  private Optional<KeyValue> entry() {
    return KVGrpc.newBlockingStub(member.channel).range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY)).build()).getKvsList().stream().findFirst();
  }

  private List<Long> leases() {
    return LeaseGrpc.newBlockingStub(member.channel).leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList().stream().map(lease -> lease.getID()).toList();
  }

  @Test
  void an_agent_that_fails_to_start_leaves_the_entry_of_a_running_one() throws Exception {
    try (Registrar running = registrar(timer)) {
      running.start();
      Await.until("the entry", 30, () -> entry().isPresent());
      KeyValue before = entry().orElseThrow();
      registrar(timer).close();
      assertThat(entry()).contains(before);
    }
  }

  @Test
  void the_entry_follows_readiness_and_a_polite_stop_leaves_nothing() throws Exception {
    try (Registrar registrar = registrar(timer)) {
      registrar.start();
      Await.until("the entry", 30, () -> entry().isPresent());
      assertThat(entry().orElseThrow().getValue().toStringUtf8()).isEqualTo(VALUE);
      assertThat(leases()).containsExactly(entry().orElseThrow().getLease());
      Await.until("its own view of it", 30, registrar::isRegistered);

      int port = application.getLocalPort();
      application.close();
      Await.until("no entry", 30, () -> entry().isEmpty());
      assertThat(leases()).isEmpty();
      application = application(port);
      Await.until("the entry again", 30, () -> entry().isPresent());

      long began = System.nanoTime();
      assertThat(registrar.withdraw(Reason.DEREGISTERED).get(10, TimeUnit.SECONDS).confirmed()).isTrue();
      assertThat(entry()).isEmpty();
      assertThat(leases()).isEmpty();
      assertThat(System.nanoTime() - began).as("did not wait for the lease's end").isLessThan(TimeUnit.SECONDS.toNanos(TTL_SECONDS));
      MetricsText metrics = new MetricsText();
      registrar.collect(metrics);
      assertThat(metrics.toString())
          .contains("kvorum_agent_registration_events_total{reason=\"registered\"} 2", "kvorum_agent_registration_events_total{reason=\"deregistered\"} 1",
              "kvorum_agent_registration_registered 0");
    }
  }

  @Test
  void a_lease_or_entry_that_was_taken_away_comes_back_and_stays_longer_than_a_ttl() throws Exception {
    try (Registrar registrar = registrar(timer)) {
      registrar.start();
      Await.until("the entry", 30, () -> entry().isPresent());
      long first = entry().orElseThrow().getLease();
      LeaseGrpc.newBlockingStub(member.channel).leaseRevoke(LeaseRevokeRequest.newBuilder().setID(first).build());
      Await.until("the entry under another lease", 30, () -> entry().filter(pair -> pair.getLease() != first).isPresent());

      long second = entry().orElseThrow().getLease();
      KVGrpc.newBlockingStub(member.channel).deleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY)).build());
      Await.until("the entry that somebody deleted", 30, () -> entry().isPresent());
      assertThat(leases()).containsExactly(entry().orElseThrow().getLease()).doesNotContain(second);

      long created = entry().orElseThrow().getCreateRevision();
      long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(TTL_SECONDS + 1);
      Await.until("more than a lifetime", 30, () -> System.nanoTime() > until);
      MetricsText metrics = new MetricsText();
      registrar.collect(metrics);
      assertThat(entry()).as(metrics.toString()).hasValueSatisfying(pair -> assertThat(pair.getCreateRevision()).isEqualTo(created));
    }
    assertThat(entry()).isEmpty();
  }

  @Test
  void what_another_wrote_in_its_place_is_left_alone() throws Exception {
    try (Registrar registrar = registrar(timer)) {
      registrar.start();
      Await.until("the entry", 30, () -> entry().isPresent());
      PutRequest other = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(KEY)).setValue(ByteString.copyFromUtf8("other")).build();
      KVGrpc.newBlockingStub(member.channel).put(other);
    }
    assertThat(entry().orElseThrow().getValue().toStringUtf8()).isEqualTo("other");
    assertThat(leases()).isEmpty();
  }

  @Test
  void an_agent_that_dies_is_gone_within_its_ttl() throws Exception {
    ScheduledExecutorService dying = Executors.newSingleThreadScheduledExecutor();
    // With its connection, the registrar would hear of the expiry and register again.
    ManagedChannel connection = ManagedChannelBuilder.forTarget(URI.create(member.url).getAuthority()).usePlaintext().build();
    registrar(connection, dying).start();
    Await.until("the entry", 30, () -> entry().isPresent());
    long died = System.nanoTime();
    connection.shutdownNow();
    dying.shutdownNow();
    Await.until("no entry", 30, () -> entry().isEmpty());
    // The leader looks for expired leases every half second; the rest is for a busy machine.
    assertThat(System.nanoTime() - died).isLessThan(TimeUnit.SECONDS.toNanos(TTL_SECONDS + 4));
  }
}
