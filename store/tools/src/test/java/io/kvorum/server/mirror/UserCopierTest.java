package io.kvorum.server.mirror;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.auth.Caller;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the permissions at the destination after each single call. */
class UserCopierTest {
  private final AuthState state = new AuthState();

  /** A role is "name=key,key", where "!key" may only be written. The user "app" holds roles. */
  private static StoredAuth auth(String roles, String held) {
    StoredAuth.Builder auth = StoredAuth.newBuilder().setEnabled(true);
    for (String text : roles.split(" ", -1)) {
      String[] parts = text.split("[=,]", -1);
      Role.Builder role = auth.addRolesBuilder().setName(copyFromUtf8(parts[0]));
      for (String key : List.of(parts).subList(1, parts.length)) {
        role.addKeyPermissionBuilder()
            .setKey(copyFromUtf8(key.replace("!", "")))
            .setPermType(key.startsWith("!") ? Permission.Type.WRITE : Permission.Type.READ);
      }
    }
    auth.addUsersBuilder().setName(copyFromUtf8("app")).addAllRoles(List.of(held.split(" ")));
    auth.addUsersBuilder().setName(copyFromUtf8("root")).addRoles("root");
    return auth.build();
  }

  private void restore(StoredAuth auth) {
    state.restore(
        MachineState.newBuilder()
            .setAuth(auth.toBuilder().setRevision(1).build().toByteString())
            .build());
  }

  private List<String> readable() {
    Access access = Access.of(state);
    Caller app = new Caller("app", state.stored().getRevision(), null);
    return Stream.of("watched", "secret")
        .filter(key -> access.read(app, copyFromUtf8(key), ByteString.EMPTY) == null)
        .toList();
  }

  /** Returns the number of calls. The connection fails after {@code callsMax}. */
  private int copy(StoredAuth wanted, int callsMax) {
    AtomicInteger calls = new AtomicInteger();
    UserCopier.copy(
        wanted,
        state.stored(),
        new UserCopier.AuthCalls() {
          @Override
          public <Q> void call(MethodDescriptor<Q, ?> method, Q request) {
            if (calls.incrementAndGet() > callsMax) {
              throw Status.UNAVAILABLE.asRuntimeException();
            }
            apply((Message) request);
            assertThat(readable())
                .as("after %s %s", method.getBareMethodName(), request)
                .containsExactly("watched");
          }
        });
    assertThat(state.stored().toBuilder().clearRevision().build()).isEqualTo(wanted);
    return calls.get();
  }

  private void apply(Message request) {
    LogRequest.Builder entry = LogRequest.newBuilder();
    LogRequest.getDescriptor().getFields().stream()
        .filter(field -> field.getType() == FieldDescriptor.Type.MESSAGE)
        .filter(field -> field.getMessageType().equals(request.getDescriptorForType()))
        .forEach(field -> entry.setField(field, request));
    assertThat(state.apply(1, entry.build(), ResponseHeader.getDefaultInstance()).refusal())
        .isNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a=watched b                | a b | a b=watched                | a b",
        "a=watched b=!watched       | a b | a=!watched b=watched       | a b",
        "a=watched                  | a   | a b=watched                | b",
        "a=watched                  | a   | b=watched                  | b",
        "a=watched b=secret         | a   | a=secret b=watched         | b",
        "a=watched b=watched        | a   | a=secret,watched b=watched | b",
        "a=watched b=secret,watched | a   | a=watched b=watched        | b",
      })
  void noStepTakesAwayLastingAccessOrGivesOtherAccessEvenAfterAnInterruption(
      String rolesBefore, String heldBefore, String rolesAfter, String heldAfter) {
    StoredAuth before = auth(rolesBefore, heldBefore);
    StoredAuth after = auth(rolesAfter, heldAfter);
    restore(before);
    int calls = copy(after, Integer.MAX_VALUE);
    for (int made = 1; made < calls; made++) {
      int callsMax = made;
      restore(before);
      assertThatThrownBy(() -> copy(after, callsMax)).isInstanceOf(StatusRuntimeException.class);
      copy(after, Integer.MAX_VALUE);
    }
  }

  @Test
  void aNewPermissionTakesOneCall() {
    restore(auth("a=watched", "a"));
    assertThat(copy(auth("a=more,watched", "a"), Integer.MAX_VALUE)).isOne();
  }
}
