package io.kvorum.server.audit;

import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeResponse;
import io.kvorum.protocol.internal.ExpiredLeases;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.ForwardingProposals;
import io.kvorum.server.kernel.Proposals;
import java.util.List;

/**
 * Records what a member changes without a client: lease expiries, automatic compactions, and the
 * root user from the password file. A refused attempt changed nothing and is not recorded.
 */
final class AuditedProposals extends ForwardingProposals {
  private static final String LEASE_EXPIRED = "LeaseExpired";

  private final AuditLog audit;
  private final RevokedKeys revoked;

  AuditedProposals(Proposals next, AuditLog audit, RevokedKeys revoked) {
    super(next);
    this.audit = audit;
    this.revoked = revoked;
  }

  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    log.propose(request, audited(request, completion));
  }

  @Override
  public <T> void proposeAsLeader(long term, LogRequest.Builder request, Completion<T> completion) {
    log.proposeAsLeader(term, request, audited(request, completion));
  }

  private <T> Completion<T> audited(LogRequest.Builder entry, Completion<T> then) {
    String auth = "etcdserverpb.Auth/";
    if (entry.hasLeaseRevoke()) {
      return audited(LEASE_EXPIRED, entry.getLeaseRevoke(), then);
    } else if (entry.hasLeaseExpiries()) {
      return eachExpiry(entry.getLeaseExpiries().getIdsList(), then);
    } else if (entry.hasCompaction()) {
      return audited("etcdserverpb.KV/Compact", entry.getCompaction(), then);
    } else if (entry.hasAuthUserAdd()) {
      return audited(auth + "UserAdd", entry.getAuthUserAdd(), then);
    } else if (entry.hasAuthUserDelete()) {
      return audited(auth + "UserDelete", entry.getAuthUserDelete(), then);
    } else if (entry.hasAuthUserChangePassword()) {
      return audited(auth + "UserChangePassword", entry.getAuthUserChangePassword(), then);
    } else if (entry.hasAuthUserGrantRole()) {
      return audited(auth + "UserGrantRole", entry.getAuthUserGrantRole(), then);
    } else if (entry.hasAuthRoleAdd()) {
      return audited(auth + "RoleAdd", entry.getAuthRoleAdd(), then);
    } else if (entry.hasAuthEnable()) {
      return audited(auth + "AuthEnable", entry.getAuthEnable(), then);
    }
    return then;
  }

  private <T> Completion<T> audited(String method, Object request, Completion<T> then) {
    return Completion.of(
        response -> {
          add(method, request, response, Status.OK);
          then.done(response);
        },
        reason -> {
          add(method, request, null, reason.getStatus());
          then.failed(reason);
        });
  }

  /** Gives each lease the event that it would get with an entry of its own. */
  private <T> Completion<T> eachExpiry(List<Long> leases, Completion<T> then) {
    return Completion.of(
        response -> {
          ExpiredLeases all = (ExpiredLeases) response;
          for (int i = 0; i < all.getIdsCount(); i++) {
            LeaseRevokeResponse.Builder one = LeaseRevokeResponse.newBuilder();
            one.getHeaderBuilder().setRevision(all.getRevisions(i));
            expired(all.getIds(i), one.build(), Status.OK);
          }
          then.done(response);
        },
        reason -> {
          leases.forEach(id -> expired(id, null, reason.getStatus()));
          then.failed(reason);
        });
  }

  private void expired(long lease, Object response, Status status) {
    add(LEASE_EXPIRED, LeaseRevokeRequest.newBuilder().setID(lease).build(), response, status);
  }

  private void add(String method, Object request, Object response, Status status) {
    Outcome outcome = Outcome.of(status);
    Fields event = new Fields().text("method", method).text("via", "member");
    outcome.addTo(event, status);
    List<Fields> operations = KeyOperations.of(request, response, revoked, event);
    boolean emptyLease = method.equals(LEASE_EXPIRED) && status.isOk() && operations.isEmpty();
    if (outcome != Outcome.REFUSED && !emptyLease) {
      audit.addOwn(event.object("details", RequestDetails.of(request, response)), operations);
    }
  }
}
