package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.Headers;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.server.base.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PasswordIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Longer than the test, so that the lease never expires. */
  private static final Duration TTL = Duration.ofMinutes(10);

  @TempDir Path temp;

  @Test
  void aWrongPasswordIsReportedAndARotatedOneIsUsed() throws Exception {
    try (KvorumProcess store = new KvorumProcess(temp, "http", "--bcrypt-cost=4")) {
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(store.channel());
      auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("first").build());
      auth.userGrantRole(
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());

      Path password = Files.writeString(temp.resolve("password"), "wrong\n");
      StoreOptions options = StoreOptions.of(store.url).withPasswordFile("root", password);
      try (ServiceDirectory orders = ServiceDirectory.open("services/orders", options)) {
        Await.until(
            "the wrong password is reported",
            () -> orders.trouble().orElse("").contains("invalid user ID or password"));
        Files.writeString(password, "first\n");
        orders.await(TIMEOUT);
        assertThat(orders.instances()).isEmpty();

        ServiceInstance one = new ServiceInstance("services/orders/one", "10.0.0.1:80", Map.of());
        try (LeasedPut registration = LeasedPut.register(one, TTL, options)) {
          registration.await(TIMEOUT);
          Await.until("the instance is found", () -> orders.instances().equals(List.of(one)));

          // The change invalidates both tokens, and the restart makes the watch present its own.
          changePassword(store, "first", "second");
          Files.writeString(password, "second\n");
          store.kill();
          store.start();
          ServiceInstance moved = new ServiceInstance(one.key(), "10.0.0.2:80", Map.of());
          registration.set(moved.toJson());
          Await.until("the change is found", () -> orders.instances().equals(List.of(moved)));
        }
      }
    }
  }

  private static void changePassword(KvorumProcess store, String from, String to) {
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName("root").setPassword(from).build();
    String token = AuthGrpc.newBlockingStub(store.channel()).authenticate(login).getToken();
    AuthGrpc.newBlockingStub(Headers.withToken(store.channel(), token))
        .userChangePassword(
            AuthUserChangePasswordRequest.newBuilder().setName("root").setPassword(to).build());
  }
}
