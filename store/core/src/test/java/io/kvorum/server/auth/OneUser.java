package io.kvorum.server.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.grpc.Context;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredAuth;
import java.security.SecureRandom;
import java.util.function.Consumer;

/** An auth state with one user, which changes as it does by a snapshot or on a standby. */
public final class OneUser {
  private final SimpleTokens tokens = new SimpleTokens(() -> 0, 300, new SecureRandom(), 0);
  private final AuthState state = new AuthState(tokens);

  public OneUser(Consumer<AccessChange> listener) {
    state.onAccessChange(listener);
  }

  /** Sets the user's password hash and readable range, and ends all tokens. */
  public void restore(String hash, String key, String end) {
    Permission.Builder range =
        Permission.newBuilder().setKey(copyFromUtf8(key)).setRangeEnd(copyFromUtf8(end));
    StoredAuth stored =
        StoredAuth.newBuilder()
            .setEnabled(true)
            .setRevision(state.view().revision() + 1)
            .addUsers(
                User.newBuilder()
                    .setName(copyFromUtf8("web"))
                    .setPassword(copyFromUtf8(hash))
                    .addRoles("reader"))
            .addRoles(Role.newBuilder().setName(copyFromUtf8("reader")).addKeyPermission(range))
            .build();
    state.restore(MachineState.newBuilder().setAuth(stored.toByteString()).build());
  }

  public Principal byToken() {
    String token = tokens.random() + ".1";
    tokens.issued("web", token);
    return principal(new Access.Credentials(token, null));
  }

  public Principal byCertificate() {
    return principal(new Access.Credentials(null, "web"));
  }

  private Principal principal(Access.Credentials credentials) {
    Context context = Context.current().withValue(Access.CREDENTIALS, credentials);
    Context before = context.attach();
    try {
      return new Access(state, tokens).principal();
    } finally {
      context.detach(before);
    }
  }
}
