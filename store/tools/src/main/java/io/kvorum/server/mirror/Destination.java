package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.quota.PrefixText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Where changes are made. Each transaction also writes the position, if the position is still the one that this mirror wrote last: so a transaction whose answer was lost is not made
 * twice, and a second mirror is noticed.
 *
 * <p>Each change is guarded too. A small batch carries its own conditions. If those fail or do not fit, one request reads the batch's keys, and the transaction is guarded by their revisions.
 */
final class Destination {
  private final Remote remote;
  private final ByteString positionKey;
  private Position position;
  private long positionRevision;
  private long clusterId;

  /** An earlier run may have made a part of the source's next revision after this one. */
  private long resumedAt = -1;

  Destination(Remote remote, ByteString positionKey) {
    this.remote = remote;
    this.positionKey = positionKey;
  }

  ByteString positionKey() {
    return positionKey;
  }

  /** The last one written; null when there is none. */
  Position position() {
    return position;
  }

  /** The destination's revision at which the position was last written. */
  long positionRevision() {
    return positionRevision;
  }

  long clusterId() {
    return clusterId;
  }

  void deletePosition() throws IOException, InterruptedException {
    remote.kv(kv -> kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(positionKey).build()));
  }

  /** Reads the position that an earlier mirror left. */
  void load() throws IOException, InterruptedException {
    RangeResponse found = remote.kv(kv -> kv.range(RangeRequest.newBuilder().setKey(positionKey).build()));
    clusterId = found.getHeader().getClusterId();
    if (found.getKvsCount() > 0) {
      position = Position.decode(found.getKvs(0).getValue());
      positionRevision = found.getKvs(0).getModRevision();
      resumedAt = position.revision();
    }
  }

  /** Live keys in a range, the position left out. */
  long count(KeyRange span) throws IOException, InterruptedException {
    RangeRequest request = RangeRequest.newBuilder().setKey(span.key()).setRangeEnd(span.end()).setCountOnly(true).build();
    return remote.kv(kv -> kv.range(request)).getCount() - (position != null && span.contains(positionKey) ? 1 : 0);
  }

  /**
   * Makes the changes of a batch and empties it.
   *
   * @throws GapException when somebody else wrote the position or one of these keys
   */
  void commit(Batch batch, Position next) throws IOException, InterruptedException, GapException {
    List<Compare> conditions = batch.changes().stream().flatMap(change -> change.conditions(positionRevision).stream()).toList();
    TxnRequest txn = transaction(batch, conditions, next);
    if (conditions.size() > Batch.OPS_MAX || txn.getSerializedSize() > Batch.BYTES_MAX) {
      txn = transaction(batch, readGuards(batch), next);
    }
    while (!send(txn, next)) {
      txn = transaction(batch, readGuards(batch), next);
    }
    position = next;
    batch.clear();
  }

  private List<Compare> readGuards(Batch batch) throws IOException, InterruptedException, GapException {
    TxnRequest.Builder reads = TxnRequest.newBuilder();
    batch.changes().forEach(change -> reads.addSuccessBuilder().getRequestRangeBuilder().setKey(change.key()));
    TxnResponse answer = remote.kv(kv -> kv.txn(reads.build()));
    List<Compare> guards = new ArrayList<>();
    for (Change change : batch.changes()) {
      KeyValue found = answer.getResponses(guards.size()).getResponseRange().getKvsList().stream().findFirst().orElse(KeyValue.getDefaultInstance());
      if (!change.mayReplace(found, positionRevision, position.revision() == resumedAt)) {
        throw new GapException("another client or mirror has changed the key " + PrefixText.of(change.key()) + " in the destination, so this mirror has stopped instead of overwriting it. "
            + "If the clients have moved there, leave it stopped. Otherwise stop that writer, save its changes, and start again with an empty destination and no position key");
      }
      guards.add(change.isAt(found.getModRevision()));
    }
    return guards;
  }

  private TxnRequest transaction(Batch batch, List<Compare> guards, Position next) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompare(
        Compare.newBuilder().setResult(Compare.CompareResult.EQUAL).setTarget(Compare.CompareTarget.MOD).setKey(positionKey).setModRevision(positionRevision));
    txn.addAllCompare(guards);
    batch.changes().forEach(change -> txn.addSuccess(change.operation()));
    txn.addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(positionKey).setValue(next.encode())));
    txn.addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(positionKey)));
    return txn.build();
  }

  /** Returns false if the guard of a change has failed. */
  private boolean send(TxnRequest txn, Position next) throws IOException, InterruptedException, GapException {
    TxnResponse answer = remote.kv(kv -> kv.txn(txn));
    if (answer.getSucceeded()) {
      positionRevision = answer.getHeader().getRevision();
      return true;
    }
    KeyValue there = answer.getResponses(0).getResponseRange().getKvsList().stream().findFirst().orElse(KeyValue.getDefaultInstance());
    if (there.getModRevision() == positionRevision) {
      return false;
    } else if (!there.getValue().equals(next.encode())) {
      throw new GapException("another process changed the position " + PrefixText.of(positionKey) + " in the destination; is another mirror running?");
    }
    // The transaction was made, and its answer lost.
    positionRevision = there.getModRevision();
    return true;
  }
}
