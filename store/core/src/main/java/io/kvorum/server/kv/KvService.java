package io.kvorum.server.kv;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.RevisionException;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.CompactionResponse;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.apply.ApplyMeter;
import io.kvorum.server.apply.KeyReader;
import io.kvorum.server.apply.NotInMemoryException;
import io.kvorum.server.apply.ResponseBudget;
import io.kvorum.server.apply.TxnPath;
import io.kvorum.server.apply.ViewReader;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.Caller;
import io.kvorum.server.auth.Principal;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.DamageStatus;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.logging.Log;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The KV service. Writes are checked here as far as they can be without the store, and go through the log. Reads go to the newest published view: serializable ones at once
 * on the calling thread, linearizable ones after a read index. Those of single keys and counts then continue on the event loop of their call; the others
 * run on the readers. None of these threads waits for the disk: a read that misses the page cache starts again on the {@link DiskReaders}.
 */
public final class KvService {
  private static final Log LOG = Log.of(KvService.class);
  /** A transaction that only reads names none. */
  private static final LongPredicate NO_LEASES = id -> false;

  private final Kernel kernel;
  private final Access access;
  private final MvccStore store;
  private final RevisionWaits waits;
  private final ExecutorService readers;
  private final DiskReaders disk;
  private final ApplyMeter meter;
  private final BooleanSupplier sharesEnforced;
  private final ResponseBudget responses;

  /**
   * @param kernel what every service needs; its proposals carry the caller
   * @param access who may read what
   * @param waits also registered as a change listener of the state machine
   * @param readers a small pool for linearizable reads of ranges
   * @param meter counts what is read
   */
  public KvService(Kernel kernel, Access access, RevisionWaits waits, ExecutorService readers, DiskReaders disk, ApplyMeter meter, BooleanSupplier sharesEnforced, ResponseBudget responses) {
    this.responses = responses;
    this.disk = disk;
    this.sharesEnforced = sharesEnforced;
    this.meter = meter;
    this.kernel = kernel;
    this.access = access;
    this.store = kernel.store();
    this.waits = waits;
    this.readers = readers;
  }

  /** The service as gRPC binds it. Range answers are encoded from the store's own bytes. */
  public ServerServiceDefinition bind() {
    MethodDescriptor<RangeRequest, RangeReply> range =
        KVGrpc.getRangeMethod().toBuilder(KVGrpc.getRangeMethod().getRequestMarshaller(), RangeReplyMarshaller.INSTANCE).build();
    MethodDescriptor<RangeRequest, RangeReply> stream =
        KVGrpc.getRangeStreamMethod().toBuilder(KVGrpc.getRangeStreamMethod().getRequestMarshaller(), RangeReplyMarshaller.INSTANCE).build();
    MethodDescriptor<TxnRequest, TxnResponse> txn =
        KVGrpc.getTxnMethod().toBuilder(new TxnMarshaller(() -> kernel.limits().maxTxnOps()), KVGrpc.getTxnMethod().getResponseMarshaller()).build();
    return ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
        .addMethod(range, ServerCalls.asyncUnaryCall(this::range))
        .addMethod(stream, ServerCalls.asyncServerStreamingCall(this::rangeStream))
        .addMethod(KVGrpc.getPutMethod(), ServerCalls.asyncUnaryCall(this::put))
        .addMethod(KVGrpc.getDeleteRangeMethod(), ServerCalls.asyncUnaryCall(this::deleteRange))
        .addMethod(txn, ServerCalls.asyncUnaryCall(this::txn))
        .addMethod(KVGrpc.getCompactMethod(), ServerCalls.asyncUnaryCall(this::compact))
        .build();
  }

  /** Range. The reply is closed here once the observer has taken it. */
  public void range(RangeRequest request, StreamObserver<RangeReply> observer) {
    RaftStatus status = kernel.raft().get();
    EtcdError refusal = !status.membership().isVoter(status.id()) && !request.getSerializable() ? CallRules.refusalOfNonVoter(status) : KvChecks.range(request);
    Caller caller = access.caller();
    if (refusal == null) {
      refusal = caller.refusal();
    }
    if (refusal != null) {
      Reply.fail(observer, refusal);
    } else if (request.getSerializable()) {
      read(caller, request, observer, true, false, System.nanoTime());
    } else {
      boolean small = request.getRangeEnd().isEmpty() || request.getCountOnly();
      long called = System.nanoTime();
      kernel
          .reads()
          .await(new WhenReadable(observer, small, () -> read(caller, request, observer, false, false, called), () -> meter.requests().ranges().record(false, System.nanoTime() - called)));
    }
  }

  /**
   * @param mayWait whether it may wait for a future revision
   * @param onDisk whether this is a thread of the disk readers
   * @param called when the caller began to wait
   */
  private void read(Caller caller, RangeRequest request, StreamObserver<RangeReply> observer, boolean mayWait, boolean onDisk, long called) {
    ReadView view;
    try {
      view = store.view();
    } catch (StoreClosedException stopped) {
      Reply.broken(observer, stopped);
      return;
    }
    EtcdError refusal = access.read(caller, request.getKey(), request.getRangeEnd());
    if (refusal != null) {
      view.close();
      Reply.fail(observer, refusal);
      return;
    }
    try (RangeReply reply = answer(new ViewReader(view, onDisk), request, called)) {
      if (reply.refusal() != null) {
        Reply.fail(observer, reply.refusal().asRuntimeException());
        return;
      }
      observer.onNext(reply);
      observer.onCompleted();
    } catch (NotInMemoryException cold) {
      disk.execute(observer, () -> read(caller, request, observer, mayWait, true, called));
    } catch (RevisionException.Compacted compacted) {
      Reply.fail(observer, EtcdError.COMPACTED);
    } catch (RevisionException.Future future) {
      if (!mayWait || !awaits(observer, request.getRevision(), () -> read(caller, request, observer, false, false, called))) {
        Reply.fail(observer, EtcdError.FUTURE_REVISION);
      }
    } catch (RuntimeException broken) {
      Reply.broken(observer, broken);
    }
  }

  /** The answer from a view, which it holds open. */
  private RangeReply answer(ViewReader reader, RangeRequest request, long called) {
    long began = System.nanoTime();
    try {
      RangeReply reply = RangeReply.of(kernel.header(reader.revision()), reader, request, responses, false);
      measure(request, true, began, called);
      return reply;
    } catch (RuntimeException failure) {
      if (!(failure instanceof NotInMemoryException)) {
        measure(request, false, began, called);
      }
      throw failure;
    }
  }

  private void measure(RangeRequest request, boolean answered, long began, long called) {
    long now = System.nanoTime();
    meter.range(now - began, answered, request);
    meter.requests().ranges().record(answered, now - called);
  }

  /** RangeStream: the range in pieces, as fast as the caller takes them. */
  public void rangeStream(RangeRequest request, StreamObserver<RangeReply> observer) {
    EtcdError refusal = KvChecks.range(request);
    Status unsupported = refusal == null ? KvChecks.streamedRange(request) : null;
    if (unsupported != null) {
      Reply.fail(observer, unsupported.asRuntimeException());
      return;
    }
    Principal principal = access.principal();
    Caller caller = access.caller();
    if (refusal == null) {
      refusal = caller.refusal();
    }
    if (refusal != null) {
      Reply.fail(observer, refusal);
      return;
    }
    Supplier<EtcdError> permission = () -> access.read(caller, request.getKey(), request.getRangeEnd());
    RangeStream stream = new RangeStream(kernel, disk, meter, responses, permission, principal, request, (ServerCallStreamObserver<RangeReply>) observer);
    if (!request.getSerializable()) {
      kernel.reads().await(new WhenReadable(observer, false, stream::begin));
      return;
    }
    boolean early = request.getRevision() > 0 && request.getRevision() > store.revision() && permission.get() == null;
    if (!early || !awaits(observer, request.getRevision(), stream::begin)) {
      stream.begin();
    }
  }

  /**
   * Puts a serializable read off until its revision is here, if another member may have shown it. That holds for a leader with any entry that it has not applied: followers
   * hear of the commit before its own status does. The status is read first, so that a revision which came meanwhile is seen in the store.
   *
   * @return false when the read will not be run
   */
  private boolean awaits(StreamObserver<?> observer, long revision, Runnable read) {
    RaftStatus status = kernel.raft().get();
    boolean mayCome = !status.isLeader() || status.lastIndex() > status.applied() || store.revision() >= revision;
    return mayCome && waits.await(revision, store::revision, Reply.unlessCancelled(observer, read));
  }

  /** Put. */
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    EtcdError refusal = KvChecks.put(request);
    if (refusal != null) {
      Reply.fail(observer, refusal);
      return;
    }
    Runnable propose = () -> write(LogRequest.newBuilder().setPut(request), observer, answer -> answer.toBuilder().setHeader(completed(answer.getHeader())).build());
    if (request.getPrevKv() || request.getIgnoreValue()) {
      prepare(access.caller(), TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(request)).build(), observer, propose, false);
    } else {
      propose.run();
    }
  }

  /** DeleteRange. */
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
    EtcdError refusal = KvChecks.deleteRange(request);
    if (refusal != null) {
      Reply.fail(observer, refusal);
      return;
    }
    Runnable propose = () -> write(LogRequest.newBuilder().setDeleteRange(request), observer, answer -> answer.toBuilder().setHeader(completed(answer.getHeader())).build());
    if (request.getPrevKv()) {
      prepare(access.caller(), TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestDeleteRange(request)).build(), observer, propose, false);
    } else {
      propose.run();
    }
  }

  /** Txn. */
  public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
    EtcdError refusal = KvChecks.txn(request, kernel.limits().maxTxnOps());
    if (refusal != null) {
      Reply.fail(observer, refusal);
      return;
    }
    Caller caller = access.caller();
    if (!scansFit(caller, request, observer)) {
      return;
    }
    switch (TxnKind.of(request)) {
      case WRITE -> prepare(
          caller, request, observer,
          () -> write(LogRequest.newBuilder().setTxn(request), observer, answer -> answer.toBuilder().setHeader(completed(answer.getHeader())).build()), false);
      case LINEARIZABLE_READ -> kernel.reads().await(new WhenReadable(observer, TxnKind.isSmall(request), () -> readTxn(caller, request, observer, false, false)));
      case SERIALIZABLE_READ -> readTxn(caller, request, observer, true, false);
    }
  }

  /** Fails the call and returns false if it scans too much. A caller without permission learns nothing of the number of keys. */
  private boolean scansFit(Caller caller, TxnRequest request, StreamObserver<?> observer) {
    RepeatedScans scans = new RepeatedScans(request);
    if (!scans.needsCheck() || access.readTxn(caller, request) != null) {
      return true;
    }
    try (ReadView view = store.view()) {
      Status status = scans.check(view, caller.name(), sharesEnforced.getAsBoolean());
      if (!status.isOk()) {
        Reply.fail(observer, status.asRuntimeException());
      }
      return status.isOk();
    } catch (RuntimeException failure) {
      Reply.broken(observer, failure);
      return false;
    }
  }

  private <T> void write(LogRequest.Builder request, StreamObserver<T> observer, UnaryOperator<T> withHeader) {
    kernel.proposals().propose(request, new Reply<>(observer, withHeader));
  }

  /** Apply sets only the revision of a header. This adds the cluster, the member and the term. */
  private ResponseHeader completed(ResponseHeader applied) {
    return kernel.header(applied.getRevision());
  }

  /**
   * Loads the values that a write will read, and proposes it unless its response would be too large. A caller without permission learns nothing of the size: apply
   * refuses it.
   */
  private void prepare(Caller caller, TxnRequest write, StreamObserver<?> observer, Runnable propose, boolean onDisk) {
    boolean large = WriteResponseCheck.isNeeded(write);
    if ((large || WriteResponseCheck.readsValues(write)) && access.readTxn(caller, write) == null) {
      try (ReadView view = store.view()) {
        WriteResponseCheck.run(new ViewReader(view, onDisk), write, large ? responses.writeBytesMax() : Long.MAX_VALUE, responses);
      } catch (NotInMemoryException cold) {
        disk.execute(observer, () -> prepare(caller, write, observer, propose, true));
        return;
      } catch (RuntimeException failure) {
        Reply.broken(observer, failure);
        return;
      }
    }
    propose.run();
  }

  private void readTxn(Caller caller, TxnRequest request, StreamObserver<TxnResponse> observer, boolean mayWait, boolean onDisk) {
    long began = System.nanoTime();
    try (ReadView view = store.view(); ResponseBudget.Reservation memory = responses.open()) {
      // The comparisons can be long scans, so a caller without permission does not start them.
      EtcdError refusal = access.readTxn(caller, request);
      KeyReader reader = new ViewReader(view, onDisk);
      TxnPath path = refusal == null ? TxnPath.of(reader, request) : null;
      if (refusal == null) {
        refusal = path.refusal(reader, NO_LEASES, view.compactRevision());
      }
      if (refusal == EtcdError.FUTURE_REVISION && mayWait && awaits(observer, path.newestRevision(), () -> readTxn(caller, request, observer, false, false))) {
        return;
      }
      if (refusal != null) {
        meter.requests().readTxns().record(false, System.nanoTime() - began);
        Reply.fail(observer, refusal);
        return;
      }
      TxnResponse response = path.run(op -> TxnPath.range(reader, op.getRequestRange(), memory)).setHeader(kernel.header(view.revision())).build();
      long nanos = System.nanoTime() - began;
      meter.readTxn(nanos, path.ops().size(), request.getSerializedSize());
      meter.requests().readTxns().record(true, nanos);
      new Reply<TxnResponse>(observer, answer -> answer).done(response);
    } catch (NotInMemoryException cold) {
      disk.execute(observer, () -> readTxn(caller, request, observer, mayWait, true));
    } catch (RuntimeException broken) {
      Reply.broken(observer, broken);
    }
  }

  /** Compact; a physical one answers when this member has really removed the old versions. */
  public void compact(CompactionRequest request, StreamObserver<CompactionResponse> observer) {
    Reply<CompactionResponse> reply =
        new Reply<>(observer, answer -> answer.toBuilder().setHeader(completed(answer.getHeader())).build());
    kernel
        .proposals()
        .propose(
            LogRequest.newBuilder().setCompaction(request),
            Completion.of(
                (CompactionResponse answer) -> {
                  LOG.info("compacted the history for a client", "revision", request.getRevision());
                  if (!request.getPhysical()) {
                    reply.done(answer);
                    return;
                  }
                  store.physicalCompaction().whenComplete((done, broken) -> {
                    if (broken == null) {
                      reply.done(answer);
                    } else {
                      reply.failed(notRemoved(request, broken));
                    }
                  });
                },
                reply::failed));
  }

  private static StatusRuntimeException notRemoved(CompactionRequest request, Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    Status status = DamageStatus.of(cause);
    return status
        .withDescription("kvorum: revision " + request.getRevision() + " is compacted, but this member could not remove the old revisions from its disk: " + status.getDescription())
        .asRuntimeException();
  }

  /** Runs a read when the read index has come: here if it is small, else on the readers. */
  private final class WhenReadable implements Completion<Void> {
    private final StreamObserver<?> observer;
    private final boolean small;
    private final Runnable read;
    private final Runnable missed;

    WhenReadable(StreamObserver<?> observer, boolean small, Runnable read) {
      this(observer, small, read, () -> {});
    }

    /** @param missed run when the read index does not come */
    WhenReadable(StreamObserver<?> observer, boolean small, Runnable read, Runnable missed) {
      this.missed = missed;
      this.observer = observer;
      this.small = small;
      this.read = Reply.unlessCancelled(observer, read);
    }

    @Override
    public void done(Void nothing) {
      if (small) {
        read.run();
        return;
      }
      try {
        readers.execute(read);
      } catch (RejectedExecutionException full) {
        Reply.fail(observer, readers.isShutdown() ? EtcdError.SERVER_STOPPED : EtcdError.TOO_MANY_REQUESTS);
      }
    }

    @Override
    public void failed(StatusRuntimeException reason) {
      missed.run();
      Reply.fail(observer, reason);
    }
  }
}
