package io.kvorum.server.audit;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserRevokeRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DowngradeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantResponse;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.MemberAddResponse;
import io.kvorum.protocol.etcdserverpb.MemberPromoteRequest;
import io.kvorum.protocol.etcdserverpb.MemberRemoveRequest;
import io.kvorum.protocol.etcdserverpb.MemberUpdateRequest;
import io.kvorum.protocol.etcdserverpb.MoveLeaderRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.v1.BackupBeginRequest;
import io.kvorum.protocol.v1.OptionChange;
import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.protocol.v1.QuotaDeleteRequest;
import io.kvorum.protocol.v1.QuotaSetRequest;
import io.kvorum.protocol.v1.ReloadResponse;
import io.kvorum.protocol.v3electionpb.CampaignRequest;
import io.kvorum.protocol.v3electionpb.ProclaimRequest;
import io.kvorum.protocol.v3electionpb.ResignRequest;
import io.kvorum.protocol.v3lockpb.LockRequest;
import io.kvorum.protocol.v3lockpb.UnlockRequest;
import java.util.List;

/**
 * Says what a request is about, apart from its {@link KeyOperations}. Only the fields that are
 * named here reach the audit log, which keeps values, passwords, hashes and tokens out of it.
 */
final class RequestDetails {
  private RequestDetails() {}

  /**
   * @param request null if the call ended before its request arrived
   * @param response null if there is none
   */
  static Fields of(Object request, Object response) {
    Fields out = ofRequest(request);
    return switch (response) {
      case LeaseGrantResponse granted ->
          new Fields().id("lease", granted.getID()).number("ttl", granted.getTTL());
      case MemberAddResponse added -> out.id("member_id", added.getMember().getID());
      case ReloadResponse reloaded ->
          out.texts(
                  "changed", reloaded.getChangedList().stream().map(OptionChange::getName).toList())
              .flag("tls_changed", reloaded.getTlsChanged());
      case null, default -> out;
    };
  }

  private static Fields ofRequest(Object request) {
    Fields out = new Fields();
    return switch (request) {
      case RangeRequest r -> range(out, r.getKey(), r.getRangeEnd());
      case WatchCreateRequest r -> range(out, r.getKey(), r.getRangeEnd());
      case CompactionRequest r -> out.number("revision", r.getRevision());
      case LeaseGrantRequest r -> out.id("lease", r.getID()).number("ttl", r.getTTL());
      case LeaseRevokeRequest r -> out.id("lease", r.getID());
      case LeaseTimeToLiveRequest r -> out.id("lease", r.getID());
      case PutWithLeaseRequest r -> out.number("ttl", r.getTtl());
      case LockRequest r -> out.key("name", r.getName()).id("lease", r.getLease());
      case UnlockRequest r -> out.key("key", r.getKey());
      case CampaignRequest r -> out.key("name", r.getName()).id("lease", r.getLease());
      case ProclaimRequest r -> out.key("key", r.getLeader().getKey());
      case ResignRequest r -> out.key("key", r.getLeader().getKey());
      case MemberAddRequest r -> urls(out, r.getPeerURLsList()).flag("learner", r.getIsLearner());
      case MemberUpdateRequest r -> urls(out.id("member_id", r.getID()), r.getPeerURLsList());
      case MemberRemoveRequest r -> out.id("member_id", r.getID());
      case MemberPromoteRequest r -> out.id("member_id", r.getID());
      case MoveLeaderRequest r -> out.id("member_id", r.getTargetID());
      case AlarmRequest r ->
          out.text("action", r.getAction().name())
              .text("alarm", r.getAlarm().name())
              .id("member_id", r.getMemberID());
      case DowngradeRequest r ->
          out.text("action", r.getAction().name()).text("version", r.getVersion());
      case BackupBeginRequest r -> out.text("run", r.getRun());
      case PromoteRequest r -> out.flag("force", r.getForce());
      case QuotaSetRequest r ->
          out.key("prefix", r.getQuota().getPrefix())
              .number("max_bytes", r.getQuota().getMaxBytes())
              .number("max_keys", r.getQuota().getMaxKeys());
      case QuotaDeleteRequest r -> out.key("prefix", r.getPrefix());
      case AuthenticateRequest r -> out.text("user", r.getName());
      case AuthUserAddRequest r ->
          out.text("user", r.getName()).flag("no_password", r.getOptions().getNoPassword());
      case AuthUserGetRequest r -> out.text("user", r.getName());
      case AuthUserDeleteRequest r -> out.text("user", r.getName());
      case AuthUserChangePasswordRequest r -> out.text("user", r.getName());
      case AuthUserGrantRoleRequest r -> out.text("user", r.getUser()).text("role", r.getRole());
      case AuthUserRevokeRoleRequest r -> out.text("user", r.getName()).text("role", r.getRole());
      case AuthRoleAddRequest r -> out.text("role", r.getName());
      case AuthRoleGetRequest r -> out.text("role", r.getRole());
      case AuthRoleDeleteRequest r -> out.text("role", r.getRole());
      case AuthRoleGrantPermissionRequest r ->
          range(out.text("role", r.getName()), r.getPerm().getKey(), r.getPerm().getRangeEnd())
              .text("permission", r.getPerm().getPermType().name());
      case AuthRoleRevokePermissionRequest r ->
          range(out.text("role", r.getRole()), r.getKey(), r.getRangeEnd());
      case null, default -> out;
    };
  }

  static Fields range(Fields out, ByteString key, ByteString rangeEnd) {
    return out.key("key", key).key("range_end", rangeEnd);
  }

  private static Fields urls(Fields out, List<String> urls) {
    return out.texts("peer_urls", urls.stream().map(RequestDetails::withoutPassword).toList());
  }

  private static String withoutPassword(String url) {
    int at = url.lastIndexOf('@');
    int host = url.indexOf("://") + "://".length();
    return at < 0
        ? url
        : (host > 2 && host <= at ? url.substring(0, host) : "") + url.substring(at + 1);
  }
}
