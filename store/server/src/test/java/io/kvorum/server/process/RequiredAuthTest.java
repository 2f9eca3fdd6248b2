package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthStatusRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.directory.StartException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequiredAuthTest {
  @TempDir Path folder;
  private final String url = LoneMember.freeUrl();
  private final String peerUrl = LoneMember.freeUrl();
  private Server server;
  private ManagedChannel channel;

  /** Returns as soon as the ports are bound, so the first request races with the start. */
  private AuthGrpc.AuthBlockingStub start(Optional<String> password) throws Exception {
    stop();
    ServerConfig config =
        MemberFlags.config(
            "m0",
            folder.resolve("data"),
            url,
            peerUrl,
            "m0=" + peerUrl,
            "--bcrypt-cost=4",
            "--election-timeout=100",
            "--heartbeat-interval=10");
    server = Server.start(config, password);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort())
            .usePlaintext()
            .build();
    return AuthGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .withDeadlineAfter(60, TimeUnit.SECONDS);
  }

  @AfterEach
  void stop() throws InterruptedException {
    if (server != null) {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      server.close();
      server = null;
    }
  }

  private static AuthUserAddRequest user(String name) {
    return AuthUserAddRequest.newBuilder().setName(name).setPassword("mine").build();
  }

  private static String logIn(AuthGrpc.AuthBlockingStub auth, String password) {
    return auth.authenticate(
            AuthenticateRequest.newBuilder().setName("root").setPassword(password).build())
        .getToken();
  }

  private static long revision(AuthGrpc.AuthBlockingStub auth) {
    return auth.authStatus(AuthStatusRequest.getDefaultInstance()).getAuthRevision();
  }

  @Test
  void theFirstRequestAlreadyNeedsALoginAndARestartChangesNothing() throws Exception {
    AuthGrpc.AuthBlockingStub auth = start(Optional.of("first"));

    assertThatThrownBy(() -> auth.userAdd(user("early")))
        .hasMessageContaining("user name is empty");
    assertThat(logIn(auth, "first")).isNotEmpty();
    long before = revision(auth);
    assertThat(revision(start(Optional.of("first")))).isEqualTo(before);
  }

  @Test
  void existingDataIsClosedAndRootGetsThePasswordOfTheFile() throws Exception {
    start(Optional.empty()).userAdd(user("root"));

    AuthGrpc.AuthBlockingStub auth = start(Optional.of("second"));

    assertThatThrownBy(() -> auth.userAdd(user("early")))
        .hasMessageContaining("user name is empty");
    assertThatThrownBy(() -> logIn(auth, "mine")).hasMessageContaining("authentication failed");
    assertThat(logIn(auth, "second")).isNotEmpty();
  }

  @Test
  void thePasswordIsTheWholeFile() throws Exception {
    Path file = Files.writeString(folder.resolve("password"), " pass\n");

    assertThat(RootPasswordFile.read(Map.of(RootPasswordFile.VARIABLE, file.toString())))
        .contains(" pass\n");
    assertThat(RootPasswordFile.read(Map.of())).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 73})
  void aMissingOrUnusableFileRefusesTheStart(int bytes) throws Exception {
    Path file = folder.resolve("password");
    if (bytes >= 0) {
      Files.writeString(file, "x".repeat(bytes));
    }

    assertThatThrownBy(
            () -> RootPasswordFile.read(Map.of(RootPasswordFile.VARIABLE, file.toString())))
        .isInstanceOf(StartException.class);
  }
}
