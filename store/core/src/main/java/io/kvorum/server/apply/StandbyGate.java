package io.kvorum.server.apply;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.LogRequest;

/** Refuses, on a standby, every request that would make its data differ from the source's. */
public final class StandbyGate implements Gate {
  private final StandbyState standby;

  StandbyGate(StandbyState standby) {
    this.standby = standby;
  }

  @Override
  public EtcdError refusal(RequestKind kind, LogRequest request) {
    return standby.get().getActive() && changesData(request) ? EtcdError.READ_ONLY_STANDBY : null;
  }

  /** Whether a standby refuses this request. */
  public static boolean changesData(LogRequest request) {
    return switch (RequestKind.of(request)) {
      case ALARM,
          CLUSTER_VERSION_SET,
          MEMBER_ATTRIBUTES_SET,
          DOWNGRADE_SET,
          FEATURE_LEVEL_SET,
          SKIP_REVISIONS,
          QUOTA_CHANGE,
          STANDBY,
          UNKNOWN ->
          false;
      case AUTH -> !onlyReadsUsers(request);
      default -> true;
    };
  }

  private static boolean onlyReadsUsers(LogRequest request) {
    return request.hasAuthenticate()
        || request.hasAuthStatus()
        || request.hasAuthUserGet()
        || request.hasAuthUserList()
        || request.hasAuthRoleGet()
        || request.hasAuthRoleList();
  }
}
