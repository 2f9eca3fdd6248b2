package io.kvorum.server.audit;

import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.DowngradeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.kv.TxnKind;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** How the audit log treats a method. A test requires an entry for every method of the API. */
enum MethodKind {
  /** Every call is recorded, and may be refused while the audit log cannot be written. */
  CHANGE,
  /** Every call is recorded, and is served even while the audit log cannot be written. */
  ESSENTIAL,
  /** A call is recorded only if its caller is not allowed to make it. */
  READ;

  private static final Map<String, MethodKind> METHODS = methods();

  private static Map<String, MethodKind> methods() {
    Map<String, MethodKind> all = new HashMap<>();
    CHANGE.add(all, "etcdserverpb.KV", "Put DeleteRange Txn Compact");
    READ.add(all, "etcdserverpb.KV", "Range RangeStream");
    READ.add(all, "etcdserverpb.Watch", "Watch");
    CHANGE.add(all, "etcdserverpb.Lease", "LeaseGrant LeaseRevoke");
    READ.add(all, "etcdserverpb.Lease", "LeaseKeepAlive LeaseTimeToLive LeaseLeases");
    CHANGE.add(all, "etcdserverpb.Cluster", "MemberAdd MemberRemove MemberUpdate MemberPromote");
    READ.add(all, "etcdserverpb.Cluster", "MemberList");
    CHANGE.add(all, "etcdserverpb.Maintenance", "Alarm Defragment Downgrade");
    ESSENTIAL.add(all, "etcdserverpb.Maintenance", "Snapshot MoveLeader");
    READ.add(all, "etcdserverpb.Maintenance", "Status Hash HashKV");
    CHANGE.add(all, "etcdserverpb.Auth", "AuthEnable AuthDisable UserAdd UserDelete");
    CHANGE.add(all, "etcdserverpb.Auth", "UserChangePassword UserGrantRole UserRevokeRole");
    CHANGE.add(all, "etcdserverpb.Auth", "RoleAdd RoleDelete");
    CHANGE.add(all, "etcdserverpb.Auth", "RoleGrantPermission RoleRevokePermission");
    ESSENTIAL.add(all, "etcdserverpb.Auth", "Authenticate");
    READ.add(all, "etcdserverpb.Auth", "AuthStatus UserGet UserList RoleGet RoleList");
    CHANGE.add(all, "v3lockpb.Lock", "Lock Unlock");
    CHANGE.add(all, "v3electionpb.Election", "Campaign Proclaim Resign");
    READ.add(all, "v3electionpb.Election", "Leader Observe");
    CHANGE.add(all, "kvorum.v1.Leases", "PutWithLease");
    READ.add(all, "kvorum.v1.Leases", "ListExpiries");
    ESSENTIAL.add(all, "kvorum.v1.Admin", "Reload");
    READ.add(all, "kvorum.v1.Admin", "Describe");
    ESSENTIAL.add(all, "kvorum.v1.Backup", "Begin End");
    READ.add(all, "kvorum.v1.Backup", "Segment Digest Log ContentHash KeepAlive");
    CHANGE.add(all, "kvorum.v1.Standby", "Promote Follow");
    READ.add(all, "kvorum.v1.Standby", "Status");
    CHANGE.add(all, "kvorum.v1.Quotas", "Set Delete");
    READ.add(all, "kvorum.v1.Quotas", "List");
    READ.add(all, "kvorum.v1.Times", "RevisionAt TimesOf");
    READ.add(all, "kvorum.v1.Usage", "Tree");
    READ.add(all, "kvorum.v1.Load", "Top");
    READ.add(all, "grpc.health.v1.Health", "Check Watch");
    READ.add(all, "grpc.reflection.v1.ServerReflection", "ServerReflectionInfo");
    READ.add(all, "grpc.reflection.v1alpha.ServerReflection", "ServerReflectionInfo");
    return Map.copyOf(all);
  }

  private void add(Map<String, MethodKind> all, String service, String methods) {
    for (String method : methods.split(" ")) {
      all.put(service + "/" + method, this);
    }
  }

  static Optional<MethodKind> of(String fullMethodName) {
    return Optional.ofNullable(METHODS.get(fullMethodName));
  }

  /** Some methods that can change something also take requests that only read. */
  MethodKind withRequest(Object request) {
    boolean reads =
        switch (request) {
          case TxnRequest txn -> TxnKind.of(txn) != TxnKind.WRITE;
          case AlarmRequest alarm -> alarm.getAction() == AlarmRequest.AlarmAction.GET;
          case DowngradeRequest downgrade ->
              downgrade.getAction() == DowngradeRequest.DowngradeAction.VALIDATE;
          default -> false;
        };
    return reads ? READ : this;
  }
}
