package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the first login and later ones. The fake member responds with the number of the call's
 * token.
 */
@Timeout(30)
class ConnectionTest {
  private static final Context.Key<String> GIVEN = Context.key("token");

  private Server server;
  private volatile boolean users = true;
  private volatile String password = "secret";
  private volatile int valid = 1;
  private int logins;

  @BeforeEach
  void start() throws IOException {
    server =
        InProcessServerBuilder.forName("connection")
            .addService(new Keys())
            .addService(new Auth())
            .intercept(new Tokens())
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private static final class Tokens implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      String token = Objects.requireNonNullElse(headers.get(Headers.TOKEN), "");
      return Contexts.interceptCall(Context.current().withValue(GIVEN, token), call, headers, next);
    }
  }

  private final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      String token = GIVEN.get();
      if (users && !token.equals(String.valueOf(valid))) {
        EtcdError reason =
            token.isEmpty() ? EtcdError.USER_NAME_IS_EMPTY : EtcdError.INVALID_AUTH_TOKEN;
        observer.onError(reason.exception());
        return;
      }
      long count = token.isEmpty() ? 0 : Long.parseLong(token);
      observer.onNext(RangeResponse.newBuilder().setCount(count).build());
      observer.onCompleted();
    }
  }

  private final class Auth extends AuthGrpc.AuthImplBase {
    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
      logins++;
      if (!users) {
        observer.onError(EtcdError.AUTHENTICATION_IS_NOT_ENABLED.exception());
      } else if (!request.getPassword().equals(password)) {
        observer.onError(EtcdError.AUTHENTICATION_FAILED.exception());
      } else {
        observer.onNext(AuthenticateResponse.newBuilder().setToken(String.valueOf(valid)).build());
        observer.onCompleted();
      }
    }
  }

  private static Connection connect(Credentials credentials) {
    return new Connection(
        InProcessChannelBuilder.forName("connection").build(), credentials, Duration.ofSeconds(10));
  }

  private static long call(Connection connection) {
    return connection.call(channel ->
        KVGrpc.newBlockingStub(channel).range(RangeRequest.getDefaultInstance()).getCount());
  }

  @Test
  void one_login_serves_until_its_token_ends() {
    try (Connection connection = connect(new Credentials.User("root", () -> "secret"))) {
      assertThat(call(connection)).isEqualTo(1);
      assertThat(call(connection)).isEqualTo(1);
      assertThat(logins).isEqualTo(1);
      valid = 2;
      assertThat(call(connection)).isEqualTo(2);
      assertThat(logins).isEqualTo(2);
    }
  }

  @Test
  void a_user_is_no_harm_while_authentication_is_off_and_counts_once_it_is_on() {
    users = false;
    try (Connection connection = connect(new Credentials.User("root", () -> "secret"))) {
      assertThat(call(connection)).isZero();
      users = true;
      assertThat(call(connection)).isEqualTo(1);
    }
  }

  @Test
  void a_wrong_password_is_tried_once_and_another_one_at_once() {
    String[] given = {"wrong"};
    try (Connection connection = connect(new Credentials.User("root", () -> given[0]))) {
      for (int i = 0; i < 3; i++) {
        assertThatThrownBy(() -> call(connection))
            .hasMessageContaining(EtcdError.AUTHENTICATION_FAILED.text());
      }
      assertThat(logins).isEqualTo(1);
      given[0] = "secret";
      assertThat(call(connection)).isEqualTo(1);
    }
  }

  @Test
  void a_password_that_cannot_be_read_says_so() {
    Credentials.Password gone =
        () -> {
          throw new IOException("no such file");
        };
    try (Connection connection = connect(new Credentials.User("root", gone))) {
      assertThatThrownBy(() -> call(connection)).hasMessage("UNAUTHENTICATED: no such file");
    }
  }

  @Test
  void a_given_token_is_used_and_never_replaced() {
    try (Connection connection = connect(new Credentials.Bearer("1"))) {
      assertThat(call(connection)).isEqualTo(1);
      valid = 2;
      assertThatThrownBy(() -> call(connection))
          .hasMessageContaining(EtcdError.INVALID_AUTH_TOKEN.text());
      assertThat(logins).isZero();
    }
    assertThat(new Credentials.Bearer("1").toString()).doesNotContain("1");
  }
}
