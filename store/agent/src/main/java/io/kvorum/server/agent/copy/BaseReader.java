package io.kvorum.server.agent.copy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.kvorum.client.Calls;
import io.kvorum.mvcc.Change;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Reads a base: (1) the first page, linearizable, fixes the revision; (2) every other page of every prefix is read at that revision, linearizable too, so that no member that
 * lags behind it is asked in vain; (3) all pairs are put in the order of their mod_revision, in which a store takes them.
 *
 * <p>Pages aim at {@value #PAGE_BYTES} bytes; one that is larger than a message may be is asked for again with fewer keys. One base at a time; belongs to the executor's thread.
 */
final class BaseReader {
  private static final int PAGE_BYTES = 1 << 20;
  private static final int FIRST_PAGE_KEYS = 64;
  private static final int PAGE_KEYS_MAX = 1_024;
  private static final int GROWTH = 4;
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final ByteString AFTER = ByteString.copyFrom(new byte[1]);

  private final Channel channel;
  private final List<Span> spans;
  private final long bytesMax;
  private final long heapBytesMax;
  private final int messageBytesMax;
  private final Executor executor;
  private final CompletableFuture<Base> result = new CompletableFuture<>();
  private final List<Change> pairs = new ArrayList<>();
  private ResponseHeader header;
  private int span;
  private ByteString next;
  private long pageKeys = FIRST_PAGE_KEYS;
  private long bytes;
  private long heapBytes;

  /** The pairs take more than the copy may. */
  static final class TooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final long bytes;

    TooLargeException(long bytes) {
      super("the mirrored keys take at least " + bytes + " bytes");
      this.bytes = bytes;
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  /**
   * @param bytesMax of all encoded pairs
   * @param settings bound the pairs as they are held here, and the answers
   */
  BaseReader(Channel channel, List<Span> spans, long bytesMax, LocalCopy.Settings settings, Executor executor) {
    this.channel = channel;
    this.spans = spans;
    this.bytesMax = bytesMax;
    this.heapBytesMax = settings.heapBytes();
    this.messageBytesMax = settings.messageBytesMax();
    this.executor = executor;
    this.next = spans.getFirst().rangeKey();
  }

  /** Fails with the status of a call that failed, or with {@link TooLargeException}. Completes on the executor. */
  CompletableFuture<Base> read() {
    page();
    return result;
  }

  void cancel() {
    result.cancel(false);
  }

  private void page() {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(next)
            .setRangeEnd(spans.get(span).rangeEnd())
            .setLimit(pageKeys)
            .setRevision(header == null ? 0 : header.getRevision())
            .build();
    Calls.unary(channel, KVGrpc.getRangeMethod(), request, CALL_NANOS, messageBytesMax)
        .whenCompleteAsync(
            (answer, failure) -> {
              if (failure != null && pageKeys > 1 && Status.fromThrowable(failure).getCode() == Status.Code.RESOURCE_EXHAUSTED) {
                // More than one answer may have: values are large. A limit of 0 would ask for all keys.
                pageKeys = Math.max(1, pageKeys / GROWTH);
                page();
              } else if (failure != null) {
                // Of one pair that is larger than a message may be no more is known.
                result.completeExceptionally(Calls.isTooLarge(Status.fromThrowable(failure)) ? new TooLargeException(bytes + messageBytesMax) : failure);
              } else if (!result.isDone()) {
                take(answer);
              }
            },
            executor);
  }

  private void take(RangeResponse answer) {
    header = header == null ? answer.getHeader() : header;
    long before = bytes;
    for (KeyValue pair : answer.getKvsList()) {
      Change change = Changes.put(pair, 0);
      bytes += change.encoded().length;
      heapBytes += HeapCost.read(change);
      pairs.add(change);
      if (bytes > bytesMax || heapBytes > heapBytesMax) {
        result.completeExceptionally(new TooLargeException(bytes));
        return;
      }
    }
    if (answer.getMore() && answer.getKvsCount() > 0) {
      long average = Math.max(1, (bytes - before) / answer.getKvsCount());
      pageKeys = Math.clamp(PAGE_BYTES / average, 1, Math.min(PAGE_KEYS_MAX, pageKeys * GROWTH));
      next = answer.getKvs(answer.getKvsCount() - 1).getKey().concat(AFTER);
    } else if (++span < spans.size()) {
      next = spans.get(span).rangeKey();
    } else {
      result.complete(Base.of(header, pairs));
      return;
    }
    page();
  }
}
