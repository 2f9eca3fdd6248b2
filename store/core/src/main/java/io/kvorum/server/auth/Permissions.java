package io.kvorum.server.auth;

import io.kvorum.protocol.authpb.Permission;
import java.util.ArrayList;
import java.util.List;

/**
 * What one role allows, or what one user may do by all of its roles.
 *
 * @param root everything
 * @param read keys that may be read
 * @param write keys that may be written
 */
record Permissions(boolean root, KeyRanges read, KeyRanges write) {
  static Permissions of(List<Permission> granted) {
    List<KeyRanges.Range> read = new ArrayList<>();
    List<KeyRanges.Range> write = new ArrayList<>();
    for (Permission permission : granted) {
      KeyRanges.Range range = KeyRanges.Range.of(permission.getKey().toByteArray(), permission.getRangeEnd().toByteArray());
      if (permission.getPermType() == Permission.Type.READ || permission.getPermType() == Permission.Type.READWRITE) {
        read.add(range);
      }
      if (permission.getPermType() == Permission.Type.WRITE || permission.getPermType() == Permission.Type.READWRITE) {
        write.add(range);
      }
    }
    return new Permissions(false, KeyRanges.union(read), KeyRanges.union(write));
  }

  /** The result shares the keys of the roles, and all ranges of an only role. */
  static Permissions union(boolean root, List<Permissions> roles) {
    if (roles.size() == 1) {
      return new Permissions(root, roles.getFirst().read, roles.getFirst().write);
    }
    KeyRanges read = KeyRanges.union(roles.stream().flatMap(role -> role.read.ranges()).toList());
    return new Permissions(root, read, KeyRanges.union(roles.stream().flatMap(role -> role.write.ranges()).toList()));
  }
}
