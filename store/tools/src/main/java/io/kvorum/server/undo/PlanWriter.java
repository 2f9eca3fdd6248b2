package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Backoff;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import io.kvorum.server.migrate.Progress;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/**
 * Makes the changes of a {@link Planner} in transactions that compare each key's mod_revision.
 * After a failed comparison or an unknown outcome, it reads the keys again, and repeats the changes
 * of those that nobody has written. The comparisons keep a late first attempt from doing harm.
 */
final class PlanWriter {
  static final int TXN_BYTES_MAX = 1 << 20;
  private static final int FAILURES_MAX = 8;
  private static final int BATCHES_PER_WATCH = 32;

  private final Session session;
  private final LaterDeletions deleted;
  private final Report report;
  private final boolean atomic;

  /** The revisions of the transactions that are known to have succeeded. */
  final LongSummaryStatistics revisions = new LongSummaryStatistics();

  boolean lostResponse;
  long changes;

  PlanWriter(Session session, LaterDeletions deleted, Report report, boolean atomic) {
    this.session = session;
    this.deleted = deleted;
    this.report = report;
    this.atomic = atomic;
  }

  void run(Path plan, int opsMax, Progress progress) throws IOException, InterruptedException {
    List<KeyValue> batch = new ArrayList<>();
    long bytes = 0;
    long batches = 0;
    // Deletions come first, because they make room under a quota.
    for (boolean deletions : List.of(true, false)) {
      try (InputStream in = new BufferedInputStream(Files.newInputStream(plan))) {
        for (KeyValue change; (change = KeyValue.parseDelimitedFrom(in)) != null; ) {
          if (deletions == (change.getVersion() == 0)) {
            int room = StoredObject.isObject(change.getValue()) ? 1 : opsMax;
            if (batch.size() >= room || bytes + change.getSerializedSize() > TXN_BYTES_MAX) {
              write(batch, batches++ % BATCHES_PER_WATCH == 0);
              progress.advance(bytes);
              batch.clear();
              bytes = 0;
            }
            batch.add(change);
            bytes += change.getSerializedSize();
          }
        }
      }
    }
    write(batch, true);
  }

  private void write(List<KeyValue> batch, boolean watch) throws IOException, InterruptedException {
    // Each failed comparison removes a change, so the attempts are bounded too.
    for (int attempt = 0, failures = 0; !batch.isEmpty(); attempt++) {
      try {
        if (watch || attempt > 0) {
          deleted.catchUp();
        }
        dropWritten(batch, attempt > 0);
        if (batch.isEmpty() || commit(batch)) {
          return;
        }
      } catch (StatusRuntimeException | ConnectException failed) {
        Status status = Status.fromThrowable(failed);
        boolean lost = failed instanceof ConnectException || Calls.isUnreachable(status);
        if (!lost && !EtcdError.TOO_MANY_REQUESTS.is(status)) {
          split(batch, status);
          return;
        } else if (++failures == FAILURES_MAX) {
          throw failed;
        }
        lostResponse |= lost;
        Thread.sleep(Backoff.FIRST_MILLIS << (failures - 1));
      }
    }
  }

  private void dropWritten(List<KeyValue> batch, boolean read)
      throws IOException, InterruptedException {
    for (KeyValue change : List.copyOf(batch)) {
      KeyRange key = new KeyRange(change.getKey(), ByteString.EMPTY);
      KeyValue now = read || deleted.contains(key.key()) ? session.keys(key, 0).next() : change;
      now = now == null ? KeyValue.getDefaultInstance() : now;
      if (now.getModRevision() != change.getModRevision() || deleted.contains(key.key())) {
        batch.remove(change);
        if (!Planner.isMade(change, now)) {
          report.key(Report.Action.CONFLICT, key.key());
        }
      }
    }
  }

  private boolean commit(List<KeyValue> batch) throws IOException, InterruptedException {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (KeyValue change : batch) {
      var guard = txn.addCompareBuilder().setTarget(Compare.CompareTarget.MOD);
      guard.setKey(change.getKey()).setModRevision(change.getModRevision());
      if (change.getVersion() == 0) {
        txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(change.getKey());
      } else {
        var put = txn.addSuccessBuilder().getRequestPutBuilder();
        put.setKey(change.getKey()).setValue(change.getValue()).setLease(change.getLease());
      }
    }
    var response = session.call(Session.Kind.WRITE, KVGrpc.getTxnMethod(), txn.build());
    if (response.getSucceeded()) {
      changes += batch.size();
      revisions.accept(response.getHeader().getRevision());
      deleted.skipOwn(response.getHeader().getRevision());
    }
    return response.getSucceeded();
  }

  /** Halves a transaction that may exceed a limit of the server, and throws any other refusal. */
  private void split(List<KeyValue> batch, Status status) throws IOException, InterruptedException {
    boolean large =
        EtcdError.REQUEST_IS_TOO_LARGE.is(status) || EtcdError.TOO_MANY_TXN_OPERATIONS.is(status);
    // gRPC's own size limit has the same code as a quota.
    boolean exhausted = status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
    if (large && batch.size() == 1) {
      report.key(Report.Action.OVERSIZED, batch.getFirst().getKey());
    } else if (!large && (batch.size() == 1 || !exhausted)) {
      throw status.asRuntimeException();
    } else if (atomic) {
      throw new IOException(Calls.reason(status) + "; to give up atomicity, add --max-txn-ops=1");
    } else {
      write(new ArrayList<>(batch.subList(0, batch.size() / 2)), false);
      write(new ArrayList<>(batch.subList(batch.size() / 2, batch.size())), false);
    }
  }
}
