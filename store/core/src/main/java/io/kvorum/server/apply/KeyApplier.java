package io.kvorum.server.apply;

import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.CompactionResponse;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.ResponseOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.internal.PutWithLease;
import io.kvorum.protocol.v1.PutWithLeaseResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Puts, deletions, transactions and compactions. What is answered is built only where somebody waits; what changes never depends on that. */
final class KeyApplier {
  private final Writes writes;
  private final LeaseState leases;
  private final Quotas quotas;
  private final ApplyMeter meter;
  private final ResponseBudget responses;

  KeyApplier(Writes writes, LeaseState leases, Quotas quotas, ApplyMeter meter, ResponseBudget responses) {
    this.responses = responses;
    this.writes = writes;
    this.leases = leases;
    this.quotas = quotas;
    this.meter = meter;
  }

  Result put(PutRequest request, boolean heard) {
    if (request.getLease() != 0 && !leases.contains(request.getLease())) {
      return new Result.Refusal(EtcdError.LEASE_NOT_FOUND);
    }
    WriteTxn txn = writes.begin();
    boolean keeps = request.getIgnoreValue() || request.getIgnoreLease();
    if (keeps && txn.get(request.getKey().toByteArray()) == null) {
      writes.end(txn);
      return new Result.Refusal(EtcdError.KEY_NOT_FOUND);
    }
    Optional<Result> overQuota = quotas.rejection(txn, request, heard);
    if (overQuota.isPresent()) {
      writes.end(txn);
      return overQuota.get();
    }
    WriteResponseBuilder draft = draft(heard);
    PutResponse response = put(txn, writes.revision(), request, draft);
    writes.end(txn);
    return draft.result(response, writes.revision());
  }

  /** Grants a lease and puts a key under it; quotas and the lease can refuse, before anything has changed. */
  Result putWithLease(PutWithLease request, String user, boolean heard) {
    WriteTxn txn = writes.begin();
    Optional<Result> refusal =
        quotas.rejection(txn, request.getPut(), heard).or(() -> Optional.ofNullable(leases.grant(request.getGrant(), user)).map(Result.Refusal::new));
    if (refusal.isPresent()) {
      writes.end(txn);
      return refusal.get();
    }
    WriteResponseBuilder draft = draft(heard);
    PutResponse put = put(txn, writes.revision(), request.getPut(), draft);
    writes.end(txn);
    if (!draft.wanted()) {
      return draft.result(null, writes.revision());
    }
    PutWithLeaseResponse.Builder response =
        PutWithLeaseResponse.newBuilder().setHeader(put.getHeader()).setLease(request.getGrant().getID()).setTtl(request.getGrant().getTTL());
    return draft.result((put.hasPrevKv() ? response.setPrevKv(put.getPrevKv()) : response).build(), writes.revision());
  }

  Result deleteRange(DeleteRangeRequest request, boolean heard) {
    WriteTxn txn = writes.begin();
    WriteResponseBuilder draft = draft(heard);
    DeleteRangeResponse response = deleteRange(txn, request, draft);
    writes.end(txn);
    return draft.result(response, writes.revision());
  }

  Result txn(TxnRequest request, boolean heard) {
    WriteTxn txn = writes.begin();
    KeyReader reader = KeyReader.of(txn);
    long before = writes.revision();
    TxnPath path = TxnPath.of(reader, request);
    EtcdError refusal = path.refusal(reader, leases::contains, writes.floor());
    if (refusal != null) {
      writes.end(txn);
      return new Result.Refusal(refusal);
    }
    Optional<Result> overQuota = quotas.rejection(txn, path, heard);
    if (overQuota.isPresent()) {
      writes.end(txn);
      return overQuota.get();
    }
    WriteResponseBuilder draft = draft(heard);
    var response = path.run(op -> run(txn, reader, before, op, draft)).setHeader(header(txn.revision()));
    meter.txn(path.ops().size());
    writes.end(txn);
    return draft.result(draft.wanted() ? response.build() : null, writes.revision());
  }

  Result compact(CompactionRequest request, boolean heard) {
    EtcdError refusal = writes.compact(request.getRevision());
    if (refusal != null) {
      return new Result.Refusal(refusal);
    }
    return heard ? new Result.Answer(CompactionResponse.newBuilder().setHeader(header(writes.revision())).build()) : Result.UNHEARD;
  }

  static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  private WriteResponseBuilder draft(boolean heard) {
    return new WriteResponseBuilder(heard, responses.open());
  }

  private ResponseOp run(WriteTxn txn, KeyReader reader, long before, RequestOp op, WriteResponseBuilder draft) {
    switch (op.getRequestCase()) {
      case REQUEST_RANGE -> {
        meter.range();
        return draft.range(reader, op.getRequestRange());
      }
      case REQUEST_PUT -> {
        PutResponse response = put(txn, before, op.getRequestPut(), draft);
        return draft.wanted() ? ResponseOp.newBuilder().setResponsePut(response).build() : null;
      }
      case REQUEST_DELETE_RANGE -> {
        DeleteRangeResponse response = deleteRange(txn, op.getRequestDeleteRange(), draft);
        return draft.wanted() ? ResponseOp.newBuilder().setResponseDeleteRange(response).build() : null;
      }
      case REQUEST_TXN, REQUEST_NOT_SET -> throw new IllegalStateException("unexpected operation in a committed transaction: " + op.getRequestCase());
    }
    throw new IllegalStateException("unreachable");
  }

  private PutResponse put(WriteTxn txn, long before, PutRequest request, WriteResponseBuilder draft) {
    byte[] key = request.getKey().toByteArray();
    boolean keeps = request.getIgnoreValue() || request.getIgnoreLease();
    boolean tells = request.getPrevKv() && draft.wanted();
    PutResponse.Builder response = draft.wanted() ? PutResponse.newBuilder() : null;
    ByteBuffer value = request.getValue().asReadOnlyByteBuffer();
    long lease = request.getLease();
    if (keeps || tells) {
      Record previous = txn.get(key);
      if (tells && previous != null && draft.takes(List.of(previous))) {
        response.setPrevKv(Pairs.of(previous));
      }
      if (keeps) {
        Record kept = previous != null ? previous : asBefore(txn, key, before);
        value = request.getIgnoreValue() ? ByteBuffer.wrap(kept.value()) : value;
        lease = request.getIgnoreLease() ? kept.lease() : lease;
      }
    }
    txn.putValue(key, value, lease);
    meter.put(key.length + value.remaining());
    return draft.wanted() ? response.setHeader(header(txn.revision())).build() : null;
  }

  /** A key that this same transaction has deleted (the duplicate rule overlooks open-ended deletions) keeps what it had before the transaction. */
  private static Record asBefore(WriteTxn txn, byte[] key, long before) {
    List<Record> records = txn.range(new RangeQuery(key, new byte[0], before, 1, false)).records();
    if (records.isEmpty()) {
      throw new IllegalStateException("a key of a committed transaction has disappeared since the transaction was validated");
    }
    return records.getFirst();
  }

  private DeleteRangeResponse deleteRange(WriteTxn txn, DeleteRangeRequest request, WriteResponseBuilder draft) {
    byte[] key = request.getKey().toByteArray();
    byte[] end = request.getRangeEnd().toByteArray();
    DeleteRangeResponse.Builder response = draft.wanted() ? DeleteRangeResponse.newBuilder() : null;
    Iterable<Record> previous = () -> txn.scan(key, end, 0);
    if (request.getPrevKv() && draft.takes(previous)) {
      for (Record record : previous) {
        response.addPrevKvs(Pairs.of(record));
      }
    }
    long deleted = txn.deleteRange(key, end);
    meter.deletion();
    return draft.wanted() ? response.setDeleted(deleted).setHeader(header(txn.revision())).build() : null;
  }
}
