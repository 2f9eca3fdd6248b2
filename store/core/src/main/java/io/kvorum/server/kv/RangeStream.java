package io.kvorum.server.kv;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionException;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest.SortTarget;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.server.apply.ApplyMeter;
import io.kvorum.server.apply.NotInMemoryException;
import io.kvorum.server.apply.ResponseBudget;
import io.kvorum.server.apply.Selection;
import io.kvorum.server.apply.ViewReader;
import io.kvorum.server.auth.Principal;
import io.kvorum.server.kernel.Kernel;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/**
 * One streamed range: pieces that are sent while the caller is ready for more. The first one has ten pairs, so that it comes soon; each further one may have twice as
 * many, up to {@value #PAGE_RECORDS}, and about a mebibyte.
 *
 * <p>A range in key order is read page by page at one revision, each time from the newest view, so that a slow caller pins nothing; when its revision is compacted
 * meanwhile, the stream ends with COMPACTED. With another sort target, which etcd takes as long as no order is given, the range is read as a whole and sent as one piece.
 */
final class RangeStream {
  private static final int FIRST_RECORDS = 10;
  private static final int PAGE_RECORDS = 1_024;
  private static final long PIECE_BYTES = 1 << 20;

  private final Kernel kernel;
  private final DiskReaders disk;
  private final ApplyMeter meter;
  private final ResponseBudget budget;
  private final Supplier<EtcdError> permission;
  private final Principal principal;
  private final RangeRequest request;
  private final ServerCallStreamObserver<RangeReply> observer;
  private boolean begun;
  private volatile boolean ended;

  /** A disk reader owns the stream. It does not hold the monitor, which the event loop would wait for. */
  private boolean waitsForDisk;

  // What the first page settles.
  private ResponseHeader header;
  private long revision;
  private long count;

  // Where the next page begins.
  private byte[] next;
  private long left;
  private int records = FIRST_RECORDS;

  /**
   * To be made while the call is being taken: later no handler can be set.
   *
   * @param meter told of each piece that is read
   * @param permission null or the refusal; asked once, when the first view is taken
   * @param principal checked before each further piece
   */
  RangeStream(Kernel kernel, DiskReaders disk, ApplyMeter meter, ResponseBudget budget, Supplier<EtcdError> permission, Principal principal, RangeRequest request, ServerCallStreamObserver<RangeReply> observer) {
    this.kernel = kernel;
    this.disk = disk;
    this.meter = meter;
    this.budget = budget;
    this.permission = permission;
    this.principal = principal;
    this.request = request;
    this.observer = observer;
    this.next = request.getKey().toByteArray();
    this.left = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    observer.setOnCancelHandler(this::end);
    observer.setOnReadyHandler(this::advance);
  }

  private synchronized void end() {
    ended = true;
  }

  /** The range may be read from now on. */
  synchronized void begin() {
    begun = true;
    advance();
  }

  private synchronized void advance() {
    while (begun && !ended && !waitsForDisk && observer.isReady()) {
      tryStep(false);
    }
  }

  private void stepOnDisk() {
    tryStep(true);
    synchronized (this) {
      waitsForDisk = false;
      advance();
    }
  }

  private void tryStep(boolean onDisk) {
    try {
      step(onDisk);
    } catch (NotInMemoryException cold) {
      waitsForDisk = true;
      disk.execute(observer, this::stepOnDisk);
    } catch (RevisionException.Compacted compacted) {
      fail(EtcdError.COMPACTED);
    } catch (RevisionException.Future future) {
      fail(EtcdError.FUTURE_REVISION);
    } catch (RuntimeException broken) {
      ended = true;
      Reply.broken(observer, broken);
    }
  }

  private void fail(EtcdError error) {
    ended = true;
    Reply.fail(observer, error);
  }

  private boolean inKeyOrder() {
    return request.getSortTarget() == SortTarget.KEY && !request.getCountOnly();
  }

  private void step(boolean onDisk) {
    Status access = header == null ? Status.OK : principal.read(request.getKey(), request.getRangeEnd());
    if (!access.isOk()) {
      ended = true;
      Reply.fail(observer, access.asRuntimeException());
      return;
    }
    ReadView view = kernel.store().view();
    EtcdError refusal = header == null ? permission.get() : null;
    if (refusal != null) {
      view.close();
      fail(refusal);
      return;
    }
    RangeReply reply = read(new ViewReader(view, onDisk));
    // Sending may call back for the next piece, so what follows must not look at the fields again.
    boolean last = ended;
    try (reply) {
      if (reply.refusal() != null) {
        Reply.fail(observer, reply.refusal().asRuntimeException());
        return;
      }
      observer.onNext(reply);
      if (last) {
        observer.onCompleted();
      }
    }
  }

  private RangeReply read(ViewReader reader) {
    long began = System.nanoTime();
    try {
      RangeReply reply = inKeyOrder() ? page(reader) : whole(reader);
      meter.range(System.nanoTime() - began, true, request);
      return reply;
    } catch (RuntimeException failure) {
      if (!(failure instanceof NotInMemoryException)) {
        meter.range(System.nanoTime() - began, false, request);
      }
      reader.view().close();
      throw failure;
    }
  }

  private RangeReply whole(ViewReader reader) {
    RangeReply reply = RangeReply.of(kernel.header(reader.revision()), reader, request, budget, true);
    ended = true;
    return reply;
  }

  private RangeReply page(ViewReader reader) {
    ReadView view = reader.view();
    boolean first = header == null;
    long at = first ? request.getRevision() : revision;
    RangeResult page = view.range(new RangeQuery(next, request.getRangeEnd().toByteArray(), at, Math.min(left, records), false));
    List<Record> piece = cut(page.records());
    // This comes before any field changes, because the step may be repeated on a disk reader.
    reader.fetch(piece.iterator(), Selection.returnedPart(request)).forEachRemaining(_ -> {});
    if (first) {
      header = kernel.header(view.revision());
      revision = request.getRevision() > 0 ? request.getRevision() : view.revision();
      count = page.count();
    }
    records = Math.min(2 * records, PAGE_RECORDS);
    left -= piece.size();
    boolean all = piece.size() == page.records().size() && !page.more();
    if (all || left == 0) {
      ended = true;
      return RangeReply.lastPiece(header, new Selection(piece, count, !all), request.getKeysOnly(), view, budget);
    }
    // The smallest key behind the last one.
    byte[] key = piece.getLast().key();
    next = Arrays.copyOf(key, key.length + 1);
    return RangeReply.piece(piece, request.getKeysOnly(), view, budget);
  }

  /** The first records that make a piece; at least one. */
  private static List<Record> cut(List<Record> records) {
    long bytes = 0;
    for (int i = 0; i < records.size(); i++) {
      bytes += records.get(i).length();
      if (bytes > PIECE_BYTES && i > 0) {
        return records.subList(0, i);
      }
    }
    return records;
  }
}
