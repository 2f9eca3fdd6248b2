package io.kvorum.operator.users.identity;

import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.Users;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A KvorumUser as the store knows it. Each of its users has the role {@code
 * kvorumuser:NAMESPACE:NAME:USERNAME}, which is the record of ownership.
 *
 * <p>The id has no uid, and no namespace for an object beside its cluster. So it stays the same
 * when a namespace is restored, also under another name.
 *
 * @param otherNamespace the object's namespace, or empty if that is the cluster's
 */
public record UserId(String otherNamespace, String name) {
  /** Hexadecimal digits that make a generated username unique. */
  public static final int RANDOM_DIGITS = 8;

  private static final int CHECK_DIGITS = 4;
  private static final Pattern ROLE =
      Pattern.compile(Account.KVORUM_USER_ROLE + "([-a-z0-9]{0,63}):([-a-z0-9.]{1,50}):([^:]+)");

  /** The id of this object. */
  public static UserId of(KvorumUser user) {
    String namespace = user.getMetadata().getNamespace();
    return new UserId(
        namespace.equals(user.clusterNamespace()) ? "" : namespace, user.getMetadata().getName());
  }

  /** The owner that a role names; empty for a role that is no KvorumUser's. */
  public static Optional<UserId> ofRole(String role) {
    Matcher parts = ROLE.matcher(role);
    return parts.matches() && !parts.group(3).equals("root")
        ? Optional.of(new UserId(parts.group(1), parts.group(2)))
        : Optional.empty();
  }

  /** The namespace of the object. */
  public String namespace(String clusterNamespace) {
    return otherNamespace.isEmpty() ? clusterNamespace : otherNamespace;
  }

  /** The user with this name, and its role. */
  public Account account(String username) {
    return new Account(
        username, Account.KVORUM_USER_ROLE + otherNamespace + ":" + name + ":" + username);
  }

  /**
   * A new username. It ends with a checksum of this id, so that it is recognised without its role,
   * and so that a name that somebody wrote into the Secret is not mistaken for it.
   */
  public String generate(String random) {
    String start = name + "-" + random;
    return start + Digest.sha256(otherNamespace + ":" + start).substring(0, CHECK_DIGITS);
  }

  /** Whether {@link #generate} made this username. */
  public boolean generated(String username) {
    int from = name.length() + 1;
    return username.length() == from + RANDOM_DIGITS + CHECK_DIGITS
        && username.equals(generate(username.substring(from, from + RANDOM_DIGITS)));
  }

  /** Whether the role of another KvorumUser says that the username is that one's. */
  public boolean claimedByAnother(String username, Users store) {
    return store.roles().keySet().stream()
        .filter(role -> Account.userOfRole(role).equals(username))
        .anyMatch(role -> ofRole(role).filter(owner -> !owner.equals(this)).isPresent());
  }

  /** The accounts of which the store has the user, the role or both. */
  public List<Account> accounts(Users store) {
    return Stream.concat(
            store.roles().keySet().stream()
                .filter(role -> ofRole(role).equals(Optional.of(this)))
                .map(Account::userOfRole),
            store.users().keySet().stream()
                .filter(user -> generated(user) && !claimedByAnother(user, store)))
        .distinct()
        .sorted(Comparator.naturalOrder())
        .map(this::account)
        .toList();
  }
}
