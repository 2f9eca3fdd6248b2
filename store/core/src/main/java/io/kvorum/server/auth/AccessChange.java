package io.kvorum.server.auth;

import io.kvorum.protocol.authpb.User;
import java.util.Objects;

/** A change of the auth state, through which users may have lost access. Immutable. */
public final class AccessChange {
  private final AuthView before;
  private final AuthView after;

  AccessChange(AuthView before, AuthView after) {
    this.before = before;
    this.after = after;
  }

  AuthView after() {
    return after;
  }

  /** Whether the streams of this principal have to be checked again. */
  public boolean affects(Principal principal) {
    return (after.enabled() && !before.enabled()) || differs(principal.name());
  }

  private boolean differs(String name) {
    User user = before.findUser(name);
    if (user == null) {
      return false;
    }
    return !user.equals(after.findUser(name))
        || user.getRolesList().stream()
            .anyMatch(role -> !Objects.equals(before.roles().get(role), after.roles().get(role)));
  }
}
