package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.kvorum.client.EtcdError;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.protocol.etcdserverpb.AuthEnableResponse;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The members answer each call with an empty message, or with a timeout after receiving it. */
class AdminWritesTest {
  private final List<Server> servers = new ArrayList<>();
  private final List<String> writes = new CopyOnWriteArrayList<>();
  private final List<String> longDeadlines = new CopyOnWriteArrayList<>();
  private final GrpcStoreAdmin admin =
      new GrpcStoreAdmin(
          () -> new StoreAccess(Optional.empty(), Optional.empty()), Clock.systemUTC());
  private final UserAdmin users = new GrpcUserAdmin(admin);

  @AfterEach
  void stop() {
    admin.close();
    servers.forEach(Server::shutdownNow);
  }

  @Test
  void aWriteThatMayHaveArrivedIsNotSentToAnotherMember() throws IOException {
    List<Endpoint> members = List.of(member("a", "(?!MemberList).*"), member("b", ""));

    assertThatThrownBy(() -> admin.addLearner(members, "http://c")).hasMessageStartingWith("a: ");
    assertThatThrownBy(() -> users.changePassword(members, "u", "p")).hasMessageStartingWith("a: ");
    assertThatThrownBy(() -> users.removeUser(members, "u")).hasMessageStartingWith("a: ");
    assertThatThrownBy(() -> admin.changeQuotas(members, List.of(new QuotaChange.Remove("p"))))
        .hasMessageContaining("a: ");

    assertThat(writes)
        .containsExactly("a MemberAdd", "a UserChangePassword", "a UserDelete", "a Delete");
  }

  @Test
  void aWriteAvoidsAMemberThatDoesNotAnswer() throws Exception {
    users.changePassword(List.of(member("a", ".*"), member("b", ""), member("c", "")), "u", "p");

    assertThat(writes).containsExactly("b UserChangePassword");
  }

  @Test
  void aCallThatHashesAPasswordHasMoreTimeThanOthers() throws Exception {
    List<Endpoint> members = List.of(member("a", ""));
    users.addUser(members, "u", "p");
    users.changePassword(members, "u", "p");
    users.accepts(members, "u", "p");
    users.removeUser(members, "u");

    assertThat(longDeadlines).containsExactly("UserAdd", "UserChangePassword", "Authenticate");
  }

  @Test
  void onlyTheExactRefusalMeansThatAWriteIsDone() throws Exception {
    Status done = EtcdError.MEMBER_NOT_FOUND.status();
    Status quoted = Status.UNAVAILABLE.withDescription("no upstream: " + done.getDescription());

    admin.removeMember(List.of(member("a", ".*", done)), 1);
    assertThatThrownBy(() -> admin.removeMember(List.of(member("b", ".*", quoted)), 1))
        .hasMessageStartingWith("b: no upstream");
  }

  private Endpoint member(String name, String failingMethods) throws IOException {
    return member(name, failingMethods, EtcdError.TIMED_OUT.status());
  }

  private Endpoint member(String name, String failingMethods, Status error) throws IOException {
    HandlerRegistry everyMethod =
        new HandlerRegistry() {
          @Override
          public ServerMethodDefinition<?, ?> lookupMethod(String path, String authority) {
            String method = path.substring(path.indexOf('/') + 1);
            // An empty message has the same encoding for every type.
            return ServerMethodDefinition.create(
                AuthGrpc.getAuthEnableMethod(),
                ServerCalls.asyncUnaryCall((_, response) -> {
                  if (!method.equals("MemberList")) {
                    writes.add(name + " " + method);
                  }
                  if (Context.current().getDeadline().timeRemaining(TimeUnit.SECONDS)
                      > StoreAdmin.TIMEOUT.toSeconds()) {
                    longDeadlines.add(method);
                  }
                  if (method.matches(failingMethods)) {
                    response.onError(error.asRuntimeException());
                  } else {
                    response.onNext(AuthEnableResponse.getDefaultInstance());
                    response.onCompleted();
                  }
                }));
          }
        };
    Server server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .fallbackHandlerRegistry(everyMethod)
            .build();
    servers.add(server.start());
    return new Endpoint(name, "http://127.0.0.1:" + server.getPort());
  }
}
