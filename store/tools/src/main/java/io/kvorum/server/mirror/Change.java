package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.Compare.CompareResult;
import io.kvorum.protocol.etcdserverpb.Compare.CompareTarget;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;

/**
 * One write of a mirror. It may replace only what the source's own write has replaced.
 *
 * @param event the source's event, with the previous pair unless that is compacted
 * @param lease the lease in the destination, or 0
 * @param mayHaveExpired whether the previous pair had a lease that the mirror does not renew
 */
record Change(Event event, long lease, boolean mayHaveExpired) {
  /** Returns the first copy of a key. */
  static Change creation(KeyValue pair, long lease) {
    return new Change(
        Event.newBuilder().setKv(pair.toBuilder().setVersion(1)).build(), lease, false);
  }

  ByteString key() {
    return event.getKv().getKey();
  }

  RequestOp operation() {
    RequestOp.Builder operation = RequestOp.newBuilder();
    if (RevisionPlan.isDelete(event)) {
      operation.getRequestDeleteRangeBuilder().setKey(key());
    } else {
      var put = operation.getRequestPutBuilder();
      put.setKey(key()).setValue(event.getKv().getValue()).setLease(lease);
    }
    return operation.build();
  }

  /**
   * Returns conditions that hold in the usual case of {@link #mayReplace}, and need no read.
   *
   * @param written the destination's revision of the mirror's last transaction
   */
  List<Compare> conditions(long written) {
    if (!event.hasPrevKv()) {
      return List.of(isAt(0));
    }
    KeyValue previous = event.getPrevKv();
    return List.of(
        compare(CompareTarget.MOD)
            .setResult(CompareResult.LESS)
            .setModRevision(written + 1)
            .build(),
        compare(CompareTarget.VALUE).setValue(previous.getValue()).build(),
        compare(CompareTarget.LEASE).setLease(previous.getLease()).build());
  }

  /** The revision of a missing key is 0. */
  Compare isAt(long revision) {
    return compare(CompareTarget.MOD).setModRevision(revision).build();
  }

  private Compare.Builder compare(CompareTarget target) {
    return Compare.newBuilder().setKey(key()).setTarget(target);
  }

  /**
   * Whether the destination has the key as the mirror has left it.
   *
   * @param found an empty pair if the key is missing
   * @param written the destination's revision of the mirror's last transaction
   * @param repeated whether an earlier run may have made this change already
   */
  boolean mayReplace(KeyValue found, long written, boolean repeated) {
    if (found.getVersion() == 0) {
      return !event.hasPrevKv() || RevisionPlan.isDelete(event) || mayHaveExpired;
    } else if (found.getModRevision() > written) {
      return false;
    }
    boolean previousIsCompacted = !event.hasPrevKv() && event.getKv().getVersion() != 1;
    return previousIsCompacted
        || isCopy(found, event.getPrevKv())
        || (repeated && isCopy(found, event.getKv()));
  }

  /** A copy has no lease if the source had already lost that. */
  private static boolean isCopy(KeyValue found, KeyValue original) {
    return original.getVersion() > 0
        && found.getValue().equals(original.getValue())
        && (found.getLease() == 0 || found.getLease() == original.getLease());
  }
}
