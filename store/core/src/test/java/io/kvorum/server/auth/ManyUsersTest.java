package io.kvorum.server.auth;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.server.base.SmallHeap;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What many users, roles and permissions cost. */
class ManyUsersTest {
  private final AuthState state = new AuthState();

  @Test
  void aChangeCopiesNoOtherUsersRolesOrPermissions() {
    int count = 10_000;
    StoredAuth.Builder stored = StoredAuth.newBuilder().setEnabled(true).setRevision(1);
    Role.Builder large = Role.newBuilder().setName(copyFromUtf8("large"));
    for (int i = count; i < 2 * count; i++) {
      stored.addUsers(User.newBuilder().setName(copyFromUtf8("u" + i)).addRoles("r" + i));
      stored.addRoles(Role.newBuilder().setName(copyFromUtf8("r" + i)));
      large.addKeyPermission(permission("k", "l" + i, Permission.Type.READ));
    }
    restore(stored.addRoles(large));

    assertCheap(i -> addUser("new" + i));
    assertCheap(i -> grantRole("new" + i, "large"));
    assertCheap(i -> addRole("new" + i));
    assertCheap(i -> grant("large", permission("k", "m" + i, Permission.Type.WRITE)));
    assertCheap(i -> revoke("large", permission("k", "m" + i, Permission.Type.WRITE)));
    assertCheap(i -> deleteRole("r" + (count + i)));
    assertCheap(
        i -> request().setAuthUserDelete(AuthUserDeleteRequest.newBuilder().setName("new" + i)));
  }

  private void assertCheap(IntFunction<LogRequest.Builder> change) {
    int changes = 50;
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    // The first change loads classes.
    assertThat(apply(change.apply(changes))).isTrue();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < changes; i++) {
      assertThat(apply(change.apply(i))).isTrue();
    }
    long bytes = (threads.getCurrentThreadAllocatedBytes() - before) / changes;
    assertThat(bytes).as("%s", change.apply(0)).isLessThan(16_000);
  }

  @Test
  void permissionsKeepTheOrderOfEtcdEvenIfARangeWasImportedTwice() {
    long seed = Long.getLong("kvorum.seed", 1);
    Random random = new Random(seed);
    List<Permission> expected = new ArrayList<>();
    for (String end : List.of("y", "x", "y")) {
      expected.add(permission("a", end, Permission.Type.forNumber(expected.size())));
    }
    Role.Builder role = Role.newBuilder().setName(copyFromUtf8("r")).addAllKeyPermission(expected);
    restore(StoredAuth.newBuilder().addRoles(role));

    for (int step = 0; step < 2_000; step++) {
      String key = Character.toString('a' + random.nextInt(5));
      String end = Character.toString('w' + random.nextInt(4));
      Permission next = permission(key, end, Permission.Type.forNumber(random.nextInt(3)));
      int held = expected.stream().map(ManyUsersTest::range).toList().indexOf(range(next));
      if (random.nextBoolean()) {
        assertThat(apply(revoke("r", next))).isEqualTo(held >= 0);
        if (held >= 0) {
          expected.remove(held);
        }
      } else if (apply(grant("r", next)) && held >= 0) {
        expected.set(held, next);
      } else {
        expected.add(next);
        expected.sort(Comparator.comparing(permission -> permission.getKey().toStringUtf8()));
      }
      assertThat(state.stored().getRoles(0).getKeyPermissionList())
          .as("seed %s", seed)
          .isEqualTo(expected);
    }
  }

  @Test
  void aDeletedRoleLeavesOnlyItsOwnUsersAndReturnsItsHeap() {
    for (String user : List.of("a", "b", "c")) {
      apply(addUser(user));
    }
    apply(addRole("r2"));
    apply(grantRole("b", "r2"));
    StoredAuth before = state.stored();
    long heapBefore = state.heapBytes();
    apply(addRole("r"));
    apply(grant("r", permission("a", "b", Permission.Type.READ)));
    apply(grantRole("a", "r"));
    apply(grantRole("b", "r"));
    assertThat(state.heapBytes()).isGreaterThan(heapBefore);

    apply(deleteRole("r"));

    assertThat(state.stored())
        .isEqualTo(before.toBuilder().setRevision(before.getRevision() + 5).build());
    assertThat(state.heapBytes()).isEqualTo(heapBefore);
  }

  @Test
  @Tag("exhaustive")
  @SmallHeap
  void asManyAsTheQuotaAllowsAreCheckpointedAndRestored() {
    for (int nameBytes : new int[] {0, 100_000}) {
      restore(StoredAuth.newBuilder());
      for (int i = 0; state.heapBytes() < Runtime.getRuntime().maxMemory() / 2; i++) {
        String name = "n".repeat(nameBytes) + i;
        apply(addUser(name));
        apply(addRole(name));
        apply(grantRole(name, name));
        apply(grant(name, permission(name, "o", Permission.Type.READWRITE)));
        assertThat(state.view().permissions(name).read().size()).isOne();
      }
      StoredAuth before = state.stored();
      restore(before.toBuilder());
      assertThat(state.stored().equals(before)).isTrue();
    }
  }

  @Test
  @Tag("exhaustive")
  @SmallHeap
  void usersOfALargeRoleDoNotEachKeepACopyOfIt() {
    int permissions = 5_000;
    apply(addRole("large"));
    for (int i = 0; i < permissions; i++) {
      apply(grant("large", permission("k" + i, "", Permission.Type.READWRITE)));
    }
    int users = 1_000;
    for (int i = 0; i < users; i++) {
      apply(addUser("u" + i));
      apply(addRole("r" + i));
      apply(grantRole("u" + i, "r" + i));
      apply(grantRole("u" + i, "large"));
    }
    for (int i = 0; i < users; i++) {
      assertThat(state.view().permissions("u" + i).write().size()).isEqualTo(permissions);
    }
  }

  private void restore(StoredAuth.Builder stored) {
    state.restore(MachineState.newBuilder().setAuth(stored.build().toByteString()).build());
  }

  /** Returns false if the request is refused. */
  private boolean apply(LogRequest.Builder request) {
    return state.apply(1, request.build(), ResponseHeader.getDefaultInstance()).refusal() == null;
  }

  private static List<ByteString> range(Permission permission) {
    return List.of(permission.getKey(), permission.getRangeEnd());
  }

  private static Permission permission(String key, String end, Permission.Type type) {
    return Permission.newBuilder()
        .setKey(copyFromUtf8(key))
        .setRangeEnd(copyFromUtf8(end))
        .setPermType(type)
        .build();
  }

  private static LogRequest.Builder request() {
    return LogRequest.newBuilder();
  }

  private static LogRequest.Builder addUser(String name) {
    return request()
        .setAuthUserAdd(
            AuthUserAddRequest.newBuilder().setName(name).setHashedPassword("A".repeat(80)));
  }

  private static LogRequest.Builder addRole(String name) {
    return request().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name));
  }

  private static LogRequest.Builder deleteRole(String name) {
    return request().setAuthRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name));
  }

  private static LogRequest.Builder grantRole(String user, String role) {
    return request()
        .setAuthUserGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role));
  }

  private static LogRequest.Builder grant(String role, Permission permission) {
    return request()
        .setAuthRoleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission));
  }

  private static LogRequest.Builder revoke(String role, Permission permission) {
    return request()
        .setAuthRoleRevokePermission(
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole(role)
                .setKey(permission.getKey())
                .setRangeEnd(permission.getRangeEnd()));
  }
}
