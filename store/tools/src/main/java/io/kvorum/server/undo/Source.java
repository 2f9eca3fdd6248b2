package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.EtcdError;
import io.kvorum.client.KeyStream;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.v1.RevisionAtRequest;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.TimesOfRequest;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The keys to restore, at one revision. Its time is 0 if it is unknown. */
record Source(String name, long revision, long timeMillis, KeyStream keys) {
  /** Reads a cluster at a time, or else at a revision, or else as it is. 0 means not given. */
  static Source live(String name, Session session, KeyRange range, long revision, long millis)
      throws IOException, InterruptedException {
    if (millis == 0) {
      long at = revision > 0 ? revision : session.revision(range);
      return new Source(name, at, timeOf(session, at), session.keys(range, at)::next);
    }
    var request = RevisionAtRequest.newBuilder().setTimeMillis(millis).build();
    var method = TimesGrpc.getRevisionAtMethod();
    String why = "";
    // Each member has its own index of times, and etcd has none.
    List<Address> members = new ArrayList<>(session.endpoints());
    Set<Long> asked = new HashSet<>();
    long cluster = session.header(range).getClusterId();
    for (int i = 0; i < members.size(); i++) {
      Address member = members.get(i);
      try {
        var found = session.call(List.of(member), Session.Kind.LINEARIZABLE_READ, method, request);
        long at = found.getRevision();
        if (at > 0 && found.getHeader().getClusterId() == cluster) {
          return new Source(name, at, found.getTimeMillis(), session.keys(range, at)::next);
        }
        why = at > 0 ? member + " belongs to another cluster" : found.getUnknownReason();
        asked.add(found.getHeader().getMemberId());
      } catch (StatusRuntimeException | ConnectException failed) {
        why = member + " returns no times (" + failed.getMessage() + ")";
      }
      if (i == session.endpoints().size() - 1 && !asked.isEmpty()) {
        members.addAll(others(session, asked, member.secure()));
      }
    }
    throw new TooOldException(
        "the revision at --time is unknown because "
            + why
            + "; give --rev with a revision that kvorum history shows");
  }

  /** Returns the other members' URLs. Credentials that were meant for TLS stay with TLS. */
  private static List<Address> others(Session session, Set<Long> asked, boolean secure)
      throws IOException, InterruptedException {
    var request = MemberListRequest.getDefaultInstance();
    var list = session.call(Session.Kind.LOCAL_READ, ClusterGrpc.getMemberListMethod(), request);
    return list.getMembersList().stream()
        .filter(member -> !asked.contains(member.getID()))
        .flatMap(member -> member.getClientURLsList().stream())
        .map(url -> Address.parse(url, secure, false))
        .filter(address -> address.secure() == secure)
        .toList();
  }

  /** Returns false if the cluster has compacted this revision. */
  static boolean isReadable(Session session, KeyRange range, long revision)
      throws IOException, InterruptedException {
    try {
      session.keys(new KeyRange(range.key(), ByteString.EMPTY), revision).next();
      return true;
    } catch (StatusRuntimeException failed) {
      return !EtcdError.COMPACTED.is(failed.getStatus());
    }
  }

  static long timeOf(Session session, long at) throws IOException, InterruptedException {
    var request = TimesOfRequest.newBuilder().addRevisions(at).build();
    var method = TimesGrpc.getTimesOfMethod();
    try {
      return session.call(Session.Kind.LOCAL_READ, method, request).getTimesMillis(0);
    } catch (StatusRuntimeException unknown) {
      return 0;
    }
  }
}
