package io.kvorum.server.auth;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.authpb.User;
import java.util.function.Supplier;

/**
 * The user for whom a stream was admitted. Unlike a {@link Caller}, it stays valid when its token
 * expires or the auth revision rises. Immutable.
 *
 * <p>A check returns OK, PERMISSION_DENIED, or UNAVAILABLE if a new login may help. That code makes
 * etcd's clients log in and resume.
 */
public final class Principal {
  /** The principal of a server without users, such as an agent. */
  public static final Principal UNRESTRICTED = new Principal(AuthView::empty, "", ByteString.EMPTY);

  private static final Status AUTH_ENABLED =
      Status.UNAVAILABLE.withDescription(
          "kvorum: authentication was enabled; log in and send the request again");
  private static final Status PASSWORD_CHANGED =
      Status.UNAVAILABLE.withDescription(
          "kvorum: the user's password has changed; log in and send the request again");

  private final Supplier<AuthView> views;
  private final String name;
  private final ByteString passwordHash;

  /** The name is empty for an anonymous client, and the hash for one that used no password. */
  Principal(Supplier<AuthView> views, String name, ByteString passwordHash) {
    this.views = views;
    this.name = name;
    this.passwordHash = passwordHash;
  }

  String name() {
    return name;
  }

  /** Returns the same user with the permissions that it had right after a change. */
  public Principal after(AccessChange change) {
    return new Principal(change::after, name, passwordHash);
  }

  /** Checks that the user may still read a range, which is given as in a request. */
  public Status read(ByteString key, ByteString rangeEnd) {
    AuthView view = views.get();
    KeyAccess keys = new KeyAccess(view, Caller.of(name, view.revision()));
    return status(view, keys.read(key, rangeEnd) == null);
  }

  /** Checks that the user still has the root role. */
  Status admin() {
    AuthView view = views.get();
    return status(view, view.hasRole(name, AuthView.ROOT));
  }

  private Status status(AuthView view, boolean permitted) {
    if (!view.enabled()) {
      return Status.OK;
    }
    if (name.isEmpty()) {
      return AUTH_ENABLED;
    }
    // Hashes are salted, so this also finds a user that a snapshot replaced under the same name.
    User user = view.findUser(name);
    if (user != null && !passwordHash.isEmpty() && !passwordHash.equals(user.getPassword())) {
      return PASSWORD_CHANGED;
    }
    return permitted ? Status.OK : EtcdError.PERMISSION_DENIED.status();
  }
}
