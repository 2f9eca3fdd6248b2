package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.shared.store.Users;
import java.util.List;

/**
 * Users, roles and quotas in the store. Each call asks at most three members, each for {@link StoreAdmin#TIMEOUT} or ten seconds with a password,
 * and is done already when it is repeated. No password is in any error's text.
 */
public interface UserAdmin extends QuotaAdmin {

  /** All users, and the roles that the operator manages. It adds nothing to the Raft log of a cluster that is at rest. */
  Users read(List<Endpoint> through) throws StoreException;

  void addRole(List<Endpoint> through, String role) throws StoreException;

  /** Sets what a role may do to a range. */
  void grant(List<Endpoint> through, String role, Permission permission) throws StoreException;

  void revoke(List<Endpoint> through, String role, Permission permission) throws StoreException;

  /** Adds a user, without a password if that is empty; one that exists stays as it is. */
  void addUser(List<Endpoint> through, String user, String password) throws StoreException;

  void giveRole(List<Endpoint> through, String user, String role) throws StoreException;

  void takeRole(List<Endpoint> through, String user, String role) throws StoreException;

  /** Whether the store takes this password; asked only while authentication is in force. */
  boolean accepts(List<Endpoint> through, String user, String password) throws StoreException;

  /** Sets a password; the user's tokens end. */
  void changePassword(List<Endpoint> through, String user, String password) throws StoreException;

  /** Removes a user; its tokens end. */
  void removeUser(List<Endpoint> through, String user) throws StoreException;

  void removeRole(List<Endpoint> through, String role) throws StoreException;
}
