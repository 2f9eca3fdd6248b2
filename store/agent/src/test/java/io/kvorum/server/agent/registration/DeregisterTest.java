package io.kvorum.server.agent.registration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.client.ServiceEntry;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.agent.probe.ReadinessSettings;
import io.kvorum.server.base.Await;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The command against the socket. */
@Timeout(60)
@Tag("integration")
class DeregisterTest {
  @TempDir Path temp;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final EventLoops loops = EventLoops.single("deregister-test");
  private final StringBuffer out = new StringBuffer();
  private final StringBuffer err = new StringBuffer();

  private LoneMember member;

  @AfterEach
  void stop() throws Exception {
    timer.shutdownNow();
    loops.close();
    if (member != null) {
      member.close();
    }
  }

  private Registrar registrar() throws Exception {
    member = new LoneMember(temp.resolve("m0"));
    RegistrationSettings settings =
        new RegistrationSettings("services", "web", "pod-0", new ServiceEntry("10.0.0.1:80", Map.of()), 60, ReadinessSettings.ALWAYS);
    Registrar registrar = new Registrar(member.channel, settings, loops, new Duties(DutyClock.SYSTEM, timer), new Random(1));
    registrar.start();
    Await.until("it is registered", registrar::isRegistered);
    assertThat(entries()).isOne();
    return registrar;
  }

  private long entries() {
    RangeRequest entry = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("services/web/pod-0")).build();
    return KVGrpc.newBlockingStub(member.channel).range(entry).getCount();
  }

  private int run(Map<String, String> environment, String... arguments) {
    return Deregister.run(List.of(arguments), environment, out, err);
  }

  @Test
  void the_entry_is_gone_when_the_command_ends() throws Exception {
    Path path = temp.resolve("agent.sock");
    try (ControlSocket ignored = ControlSocket.open(path, registrar())) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path))).isEqualTo("rw-------");
      assertThat(run(Map.of(), "--control-socket=" + path)).as(err.toString()).isZero();
      assertThat(entries()).isZero();
      assertThat(out.toString()).isEqualTo("deregistered\n");
      assertThat(run(Map.of(Deregister.VARIABLE, path.toString()))).as("again, by the environment").isZero();
    }
    assertThat(path).doesNotExist();
    assertThat(run(Map.of(), "--control-socket", path.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("no agent is listening at " + path);
  }

  @Test
  void what_is_not_confirmed_is_told_with_the_reason() throws Exception {
    Path path = temp.resolve("agent.sock");
    try (ControlSocket ignored = ControlSocket.open(path, registrar())) {
      member.channel.shutdownNow();
      assertThat(run(Map.of(), "--control-socket=" + path)).isEqualTo(1);
      assertThat(err.toString()).contains("not confirmed within 10 s", "UNAVAILABLE Channel shutdown", "60 s after the last renewal");
    }
  }

  @Test
  void wrong_arguments_are_answered_with_the_usage() {
    assertThat(run(Map.of(), "--now")).isEqualTo(2);
    assertThat(err.toString()).startsWith("Usage: kvorum agent deregister");
    assertThat(run(Map.of(), "--help")).isZero();
  }

  @Test
  void a_socket_that_was_left_behind_is_taken_over_and_one_in_use_or_a_file_is_not() throws Exception {
    Path path = temp.resolve("agent.sock");
    Registrar registrar = registrar();
    try (ControlSocket ignored = ControlSocket.open(path, registrar)) {
      assertThatThrownBy(() -> ControlSocket.open(path, registrar)).isInstanceOf(IOException.class).hasMessageContaining("another agent is listening there");
    }
    try (var left = java.nio.channels.ServerSocketChannel.open(java.net.StandardProtocolFamily.UNIX)) {
      left.bind(java.net.UnixDomainSocketAddress.of(path));
    }
    ControlSocket.open(path, registrar).close();
    Files.writeString(path, "mine");
    assertThatThrownBy(() -> ControlSocket.open(path, registrar)).isInstanceOf(IOException.class).hasMessageContaining("exists already");
    assertThat(path).hasContent("mine");
  }
}
