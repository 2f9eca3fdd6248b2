package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.HistoryId;
import io.kvorum.client.ServiceEntry;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.agent.TestAgent;
import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.agent.copy.WatchClient;
import io.kvorum.server.agent.dns.WatchedServices;
import io.kvorum.server.base.Pages;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.mirror.MirrorCommand;
import io.kvorum.server.runtime.FixedAddressMembers;
import io.kvorum.server.runtime.LoneMember;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests agents, DNS and mirrors when a different history is served under the same URLs and cluster
 * id.
 */
@Timeout(180)
@Tag("integration")
class HistoryFollowersTest {
  private static final RangeRequest LOCAL_READ =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("s/"))
          .setRangeEnd(ByteString.copyFromUtf8("s0"))
          .setSerializable(true)
          .build();

  @TempDir Path temp;
  private final FixedAddressMembers address = new FixedAddressMembers();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  /** Makes a data directory with one instance of a service, written so many times. */
  private Path history(String service, int writes) throws Exception {
    try (var member = address.start(temp.resolve(service))) {
      for (int i = 0; i < writes; i++) {
        register(member.channel(), service);
      }
    }
    return temp.resolve(service);
  }

  private static long register(Channel channel, String service) {
    String entry = new ServiceEntry("10.0.0.1:80", Map.of()).toJson();
    return CopyRig.put(channel, "s/" + service + "/i", entry);
  }

  private static List<String> keys(Channel channel) {
    return CopyRig.kv(channel).range(LOCAL_READ).getKvsList().stream()
        .map(pair -> pair.getKey().toStringUtf8())
        .toList();
  }

  private static boolean answers(Channel channel) {
    try {
      CopyRig.kv(channel).range(LOCAL_READ.toBuilder().setSerializable(false).build());
      return true;
    } catch (StatusRuntimeException reconnecting) {
      return false;
    }
  }

  private static boolean isLive(TestAgent agent) {
    return Pages.get("http://127.0.0.1:" + agent.port + "/metrics")
        .contains("kvorum_agent_copy_state{state=\"live\"} 1");
  }

  private WatchedServices services() {
    return new WatchedServices(
        new WatchedServices.Settings("s", Duration.ZERO, Duration.ZERO),
        Optional.empty(),
        new Duties(DutyClock.SYSTEM, timer),
        new Random(1));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 40})
  void the_agent_and_its_clients_drop_the_old_history(int writes) throws Exception {
    Path next = history("next", writes);
    Path old = history("old", 20);
    try (TestAgent agent = new TestAgent("--endpoints=" + address.clientUrl, "--mirror=s/");
        WatchedServices services = services();
        WatchClient oldWatch = new WatchClient(agent.channel)) {
      try (var member = address.start(old)) {
        CopyRig.await(() -> isLive(agent));
        assertThat(keys(agent.channel)).isEqualTo(keys(member.channel()));
        services.start(agent.channel);
        CopyRig.await(() -> services.instances("old").size() == 1);
        oldWatch.create(WatchClient.on("s/", "s0"));
        assertThat(oldWatch.answer().getCreated()).isTrue();
      }
      try (var member = address.start(next)) {
        CopyRig.await(() -> answers(agent.channel));
        register(agent.channel, "own");
        assertThat(keys(agent.channel)).containsExactly("s/next/i", "s/own/i");
        assertThat(oldWatch.answer().getCompactRevision()).isPositive();
        assertThat(oldWatch.events()).isEmpty();

        CopyRig.await(() -> isLive(agent));
        assertThat(keys(agent.channel)).containsExactly("s/next/i", "s/own/i");
        try (WatchClient newWatch = new WatchClient(agent.channel)) {
          newWatch.create(WatchClient.on("s/", "s0"));
          long id = newWatch.answer().getWatchId();
          long revision = register(member.channel(), "late");
          CopyRig.await(() -> !newWatch.events(id).isEmpty());
          assertThat(newWatch.events(id).getFirst().getKv().getModRevision()).isEqualTo(revision);
        }
        CopyRig.await(() -> services.instances("late").size() == 1);
        assertThat(services.instances("next")).hasSize(1);
        assertThat(services.instances("old")).isEmpty();
      }
    }
  }

  @Test
  void a_client_and_a_mirror_notice_a_history_that_is_further_than_theirs() throws Exception {
    Path next = history("next", 40);
    Path old = history("old", 20);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", URI.create(address.clientUrl).getPort())
            .usePlaintext()
            .build();
    try (LoneMember target = new LoneMember(temp.resolve("target"));
        WatchedServices services = services()) {
      try (var member = address.start(old)) {
        services.start(channel);
        CopyRig.await(() -> services.instances("old").size() == 1);
        assertThat(mirror(target, 0)).contains("copying 1 keys");
        assertThat(keys(target.channel)).isEqualTo(keys(member.channel()));
      }
      try (var member = address.start(next)) {
        assertThat(mirror(target, 1)).contains("another history");
        assertThat(keys(target.channel)).doesNotContainAnyElementsOf(keys(member.channel()));
        CopyRig.await(() -> services.instances("next").size() == 1);
        assertThat(services.instances("old")).isEmpty();
      }
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void a_running_mirror_stops_when_another_history_answers() throws Exception {
    Path next = history("next", 40);
    Path old = history("old", 20);
    try (LoneMember target = new LoneMember(temp.resolve("target"))) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      PrintStream printed = new PrintStream(out, true, StandardCharsets.UTF_8);
      CommandLine mirror = new CommandLine(new MirrorCommand(printed, printed, Map.of()));
      Future<Integer> exitCode;
      try (var member = address.start(old)) {
        exitCode =
            timer.submit(
                () -> mirror.execute("--source", address.clientUrl, "--destination", target.url));
        CopyRig.await(() -> keys(target.channel).equals(keys(member.channel())));
      }
      try (var member = address.start(next)) {
        assertThat(exitCode.get(CopyRig.DEADLINE_SECONDS, TimeUnit.SECONDS)).isEqualTo(1);
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("another history");
        assertThat(keys(target.channel)).doesNotContainAnyElementsOf(keys(member.channel()));
      }
    }
  }

  private String mirror(LoneMember target, int code) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream printed = new PrintStream(out, true, StandardCharsets.UTF_8);
    int found =
        new CommandLine(new MirrorCommand(printed, printed, Map.of()))
            .execute(
                "--source", address.clientUrl, "--destination", target.url, "--until-caught-up");
    assertThat(found).as(out.toString(StandardCharsets.UTF_8)).isEqualTo(code);
    return out.toString(StandardCharsets.UTF_8);
  }

  @Test
  void without_a_history_id_the_copy_follows_a_revision_that_went_back() throws Exception {
    Path next = history("next", 2);
    try (var member = address.start(history("old", 20));
        LoneMember lower = new LoneMember(next);
        CopyRig rig = new CopyRig(temp.resolve("c"), withoutId(member.channel()), List.of("s/"))) {
      rig.awaitLive();
      rig.upstream.turn(withoutId(lower.channel));
      CopyRig.await(() -> rig.copy.store().revision() == 3);
      rig.awaitLive();
      assertThat(rig.here("s/", 3)).isEqualTo(CopyRig.there(lower.channel, "s/", 3));
    }
  }

  /** A member that is not asked for its history id responds as etcd does. */
  private static Channel withoutId(Channel channel) {
    return ClientInterceptors.intercept(
        channel,
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new ForwardingClientCall.SimpleForwardingClientCall<>(
                next.newCall(method, options)) {
              @Override
              public void start(ClientCall.Listener<R> responses, Metadata headers) {
                headers.discardAll(HistoryId.HEADER);
                super.start(responses, headers);
              }
            };
          }
        });
  }
}
