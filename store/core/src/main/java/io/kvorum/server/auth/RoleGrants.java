package io.kvorum.server.auth;

import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import org.pcollections.TreePMap;

/** A role, in a form in which a grant or revocation copies no other permissions. Immutable. */
final class RoleGrants {
  private static final Comparator<ByteString> BYTES =
      ByteString.unsignedLexicographicalComparator();

  private static final Comparator<Grant> BY_KEY = Comparator.comparing(Grant::key, BYTES);
  private static final Comparator<Grant> BY_RANGE = BY_KEY.thenComparing(Grant::end, BYTES);
  private static final TreePMap<Grant, Permission> NONE =
      TreePMap.empty(BY_RANGE.thenComparingLong(Grant::number));

  /**
   * Identifies a permission. A role that was imported from etcd can have the same range twice.
   *
   * @param number ascends with each permission that the role gains
   */
  private record Grant(ByteString key, ByteString end, long number) {}

  private final ByteString name;
  private final TreePMap<Grant, Permission> grants;
  private final long nextNumber;
  private final long heapBytes;
  private final Supplier<Permissions> ranges = Suppliers.memoize(() -> Permissions.of(list()));

  private RoleGrants(
      ByteString name, TreePMap<Grant, Permission> grants, long nextNumber, long heapBytes) {
    this.name = name;
    this.grants = grants;
    this.nextNumber = nextNumber;
    this.heapBytes = heapBytes;
  }

  static RoleGrants of(Role role) {
    RoleGrants result =
        new RoleGrants(role.getName(), NONE, 0, AuthView.heapBytes(role.getName().size()));
    for (Permission permission : role.getKeyPermissionList()) {
      result = result.plus(permission);
    }
    return result;
  }

  Role toRole() {
    return Role.newBuilder().setName(name).addAllKeyPermission(list()).build();
  }

  String name() {
    return name.toStringUtf8();
  }

  long heapBytes() {
    return heapBytes;
  }

  Permissions ranges() {
    return ranges.get();
  }

  /** Ranges that begin with the same key stay in the order of their grants, as in etcd. */
  List<Permission> list() {
    return grants.keySet().stream()
        .sorted(BY_KEY.thenComparingLong(Grant::number))
        .map(grants::get)
        .toList();
  }

  /** Adds a permission, or replaces the one for the same range. */
  RoleGrants with(Permission permission) {
    Grant held = find(permission.getKey(), permission.getRangeEnd());
    if (held == null) {
      return plus(permission);
    }
    long growth = heapBytes(permission) - heapBytes(grants.get(held));
    // The former grant would keep a second copy of the range.
    Grant grant = new Grant(permission.getKey(), permission.getRangeEnd(), held.number);
    return new RoleGrants(name, grants.plus(grant, permission), nextNumber, heapBytes + growth);
  }

  /** Returns null if this very range is not granted. */
  RoleGrants without(ByteString key, ByteString end) {
    Grant held = find(key, end);
    if (held == null) {
      return null;
    }
    long left = heapBytes - heapBytes(grants.get(held));
    return new RoleGrants(name, grants.minus(held), nextNumber, left);
  }

  private RoleGrants plus(Permission permission) {
    Grant grant = new Grant(permission.getKey(), permission.getRangeEnd(), nextNumber);
    return new RoleGrants(
        name, grants.plus(grant, permission), nextNumber + 1, heapBytes + heapBytes(permission));
  }

  private Grant find(ByteString key, ByteString end) {
    Grant first = new Grant(key, end, 0);
    Grant found = grants.ceilingKey(first);
    return found != null && BY_RANGE.compare(first, found) == 0 ? found : null;
  }

  private static long heapBytes(Permission permission) {
    return AuthView.heapBytes(permission.getSerializedSize());
  }
}
