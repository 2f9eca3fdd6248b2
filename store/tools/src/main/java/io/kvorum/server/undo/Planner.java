package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.Session;
import io.kvorum.server.undo.Report.Action;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Comparator;

/**
 * Compares the wanted keys with the present ones, and writes the changes as delimited pairs. The
 * version 0 means absent, and mod_revision is the one that the key must still have. A key that is
 * already right needs no change, which is why an interrupted run can be repeated.
 *
 * @param base a key that was written after this revision is a conflict
 * @param ownLeases whether the source's lease ids are those of this cluster
 */
record Planner(
    Session session, long base, LaterDeletions deleted, Leases leases, boolean ownLeases) {
  enum Leases {
    SKIP,
    LIVE,
    ALL
  }

  /** Returns the size of the changes in bytes. */
  long run(KeyStream source, KeyStream target, OutputStream plan, Report report)
      throws IOException, InterruptedException {
    var keyOrder = ByteString.unsignedLexicographicalComparator();
    var pairOrder = Comparator.nullsLast(Comparator.comparing(KeyValue::getKey, keyOrder));
    long bytes = 0;
    for (KeyValue old = source.next(), now = target.next(); old != null || now != null; ) {
      int order = pairOrder.compare(old, now);
      KeyValue absent = KeyValue.newBuilder().setKey((order < 0 ? old : now).getKey()).build();
      bytes += compare(order <= 0 ? old : absent, order >= 0 ? now : absent, plan, report);
      old = order <= 0 ? source.next() : old;
      now = order >= 0 ? target.next() : now;
    }
    return bytes;
  }

  private int compare(KeyValue old, KeyValue now, OutputStream plan, Report report)
      throws IOException, InterruptedException {
    // Ids can be granted again, so only a key that was never deleted proves its lease the same.
    boolean kept =
        old.getLease() == now.getLease()
            && (old.getLease() == 0 || old.getCreateRevision() == now.getCreateRevision());
    long lease = kept || leases == Leases.SKIP || isLive(old.getLease()) ? old.getLease() : 0;
    KeyValue change = old.toBuilder().setLease(lease).setModRevision(now.getModRevision()).build();
    if (isMade(old, now) || isMade(change, now)) {
      return 0;
    }
    if (leases == Leases.SKIP ? !kept : leases == Leases.LIVE && lease != old.getLease()) {
      report.key(Action.LEASED, old.getKey());
      return 0;
    }
    if (now.getModRevision() > base || deleted.contains(old.getKey())) {
      report.key(Action.CONFLICT, old.getKey());
      return 0;
    }
    Action put = now.getVersion() == 0 ? Action.CREATE : Action.CHANGE;
    var object = StoredObject.of((old.getVersion() == 0 ? now : old).getValue()).summary();
    report.key(
        old.getVersion() == 0 ? Action.DELETE : put,
        old.getKey(),
        object,
        report.differences.between(now, old));
    report.hasObjects |= object.isPresent();
    report.hasDeleting |= StoredObject.of(old.getValue()).isDeleting();
    if (object.isPresent() && old.getVersion() == 0) {
      // This tells the writer that the deletion needs its own revision.
      change = change.toBuilder().setValue(StoredObject.MAGIC).build();
    }
    change.writeDelimitedTo(plan);
    return change.getSerializedSize();
  }

  static boolean isMade(KeyValue change, KeyValue now) {
    return (change.getVersion() == 0) == (now.getVersion() == 0)
        && (now.getVersion() == 0 || change.getValue().equals(now.getValue()))
        && change.getLease() == now.getLease();
  }

  private boolean isLive(long lease) throws IOException, InterruptedException {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
    var method = LeaseGrpc.getLeaseTimeToLiveMethod();
    return lease != 0
        && ownLeases
        && session.call(Session.Kind.LINEARIZABLE_READ, method, request).getTTL() >= 0;
  }
}
