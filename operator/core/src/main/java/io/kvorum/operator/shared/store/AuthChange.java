package io.kvorum.operator.shared.store;

/** One idempotent change of a user or a role in the store. */
public sealed interface AuthChange {
  /** The user and role that it changes. */
  Account account();

  /** Creates the role. */
  record AddRole(Account account) implements AuthChange {}

  /** Gives the role this permission, in place of the one that it has for the same range. */
  record Grant(Account account, Permission permission) implements AuthChange {}

  /** Takes a permission from the role. */
  record Revoke(Account account, Permission permission) implements AuthChange {}

  /** Creates the user, with the password of its Secret or without any. */
  record AddUser(Account account, boolean password) implements AuthChange {}

  /** Gives the user its role. */
  record GiveRole(Account account) implements AuthChange {}

  /** Takes a role from the user that is not its own. */
  record TakeRole(Account account, String role) implements AuthChange {}

  /** Logs in with the password of the Secret, and sets that password if the login fails. */
  record Prove(Account account) implements AuthChange {}

  /** Removes the user, which ends its tokens. */
  record RemoveUser(Account account) implements AuthChange {}

  /** Removes the role. */
  record RemoveRole(Account account) implements AuthChange {}
}
