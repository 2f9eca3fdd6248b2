package io.kvorum.server.auth;

import io.kvorum.protocol.authpb.User;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** A change of the auth state, and the users who may have lost access through it. Immutable. */
public final class AccessChange {
  private final AuthView after;
  private final boolean enablesAuth;
  private final Set<String> users;

  AccessChange(AuthView before, AuthView after) {
    this.after = after;
    this.enablesAuth = after.enabled() && !before.enabled();
    this.users =
        before.users().keySet().stream()
            .filter(name -> differs(name, before, after))
            .collect(Collectors.toUnmodifiableSet());
  }

  private static boolean differs(String name, AuthView before, AuthView after) {
    User user = before.users().get(name);
    return !user.equals(after.users().get(name))
        || user.getRolesList().stream()
            .anyMatch(role -> !Objects.equals(before.roles().get(role), after.roles().get(role)));
  }

  AuthView after() {
    return after;
  }

  boolean affectsAnybody() {
    return enablesAuth || !users.isEmpty();
  }

  /** Whether the streams of this principal have to be checked again. */
  public boolean affects(Principal principal) {
    return enablesAuth || users.contains(principal.name());
  }
}
