package io.kvorum.operator.users.engine;

import io.kvorum.operator.shared.grpc.QuotaAdmin;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.grpc.UserAdmin;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.operator.users.identity.Workload;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads and changes the users of agents and KvorumUsers in one cluster's store. Not thread-safe.
 *
 * <p>A password can only be checked by a login, which costs a bcrypt hash and a Raft log entry. So
 * each is checked once, and again only after somebody else has changed users or roles.
 */
public final class StoreUsers {
  private final UserAdmin store;

  /** By user, the hash of the password that the store accepted. One entry for each user. */
  private final Map<String, String> proven = new HashMap<>();

  private long clusterId;

  /** The auth revision if nobody else has changed anything since the last read. */
  private long expectedRevision;

  public StoreUsers(UserAdmin store) {
    this.store = store;
  }

  /** The users and roles that the store has. */
  public Users read(List<Endpoint> through) throws StoreException {
    Users users = store.read(through);
    if (users.clusterId() != clusterId || users.revision() != expectedRevision) {
      proven.clear();
    }
    clusterId = users.clusterId();
    expectedRevision = users.revision();
    proven.keySet().retainAll(users.users().keySet());
    return users;
  }

  /** The store's quotas by prefix. */
  public QuotaAdmin quotas() {
    return store;
  }

  /** Whether the store is known to accept this password. */
  public boolean proven(String user, String password) {
    return Digest.sha256(password).equals(proven.get(user));
  }

  /** The users of those workloads whose password the store is known to accept. */
  public Set<String> proven(Map<Workload, String> passwords) {
    return passwords.entrySet().stream()
        .filter(one -> proven(one.getKey().user(), one.getValue()))
        .map(one -> one.getKey().user())
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Tries to log in, without changing anything. {@link #proven} then returns the result. */
  public void tryLogin(List<Endpoint> through, String user, String password) throws StoreException {
    if (!proven(user, password) && store.accepts(through, user, password)) {
      proven.put(user, Digest.sha256(password));
    }
  }

  /**
   * Carries out one change.
   *
   * @param password of the user's Secret; a change that needs it fails without it
   * @return false if it only checked a password, and that was right
   */
  public boolean execute(AuthChange change, List<Endpoint> through, Optional<String> password)
      throws StoreException {
    String user = change.account().user();
    String role = change.account().role();
    switch (change) {
      case AuthChange.AddRole _ -> store.addRole(through, role);
      case AuthChange.Grant one -> store.grant(through, role, one.permission());
      case AuthChange.Revoke one -> store.revoke(through, role, one.permission());
      case AuthChange.AddUser one ->
          store.addUser(through, user, one.password() ? needed(password) : "");
      case AuthChange.GiveRole _ -> store.giveRole(through, user, role);
      case AuthChange.TakeRole one -> store.takeRole(through, user, one.role());
      case AuthChange.RemoveUser _ -> store.removeUser(through, user);
      case AuthChange.RemoveRole _ -> store.removeRole(through, role);
      case AuthChange.Prove _ -> {
        if (prove(user, needed(password), through)) {
          return false;
        }
      }
    }
    expectedRevision++;
    return true;
  }

  private static String needed(Optional<String> password) throws StoreException {
    return password.orElseThrow(() ->
        new StoreException(StoreException.Reason.NOT_READY, "the Secret has no password yet"));
  }

  /** Returns whether the user had this password already. */
  private boolean prove(String user, String password, List<Endpoint> through)
      throws StoreException {
    boolean accepted = store.accepts(through, user, password);
    if (!accepted) {
      store.changePassword(through, user, password);
    }
    proven.put(user, Digest.sha256(password));
    return accepted;
  }
}
