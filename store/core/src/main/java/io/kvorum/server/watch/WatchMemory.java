package io.kvorum.server.watch;

import io.grpc.Status;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the heap that all watch streams use together, and tracks the streams that wait for network
 * buffers. Watch thread only.
 */
final class WatchMemory {
  /** Other calls release buffers too, so a waiting stream asks again at this interval. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * After this time the gateway has converted a response to JSON, which counts against its
   * connection's budget instead.
   */
  private static final long LOCAL_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /** What a watcher and its index entries take, without its keys. */
  private static final int WATCHER_OVERHEAD_BYTES = 400;

  private final MemoryShares shares;
  private final Set<WatchStream> waiting = new LinkedHashSet<>();
  private final Map<Object, LocalResponse> localResponses = new LinkedHashMap<>();
  private final LongSupplier nanoClock;
  private final Ledger ledger;
  private final Pool backlogs;
  private final Pool watchers;
  private final Pool local;
  private long retriedNanos;

  private record LocalResponse(Account account, long bytes, long sinceNanos) {}

  WatchMemory(Ledger ledger, MemoryShares shares, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.backlogs = ledger.pool(Resource.WATCH_BACKLOG, shares.watchQueueBytes());
    this.watchers = ledger.pool(Resource.WATCHERS, shares.watcherBytes());
    this.local = ledger.pool(Resource.GATEWAY_EVENTS, shares.watchQueueBytes() / 2);
    this.shares = shares;
    this.nanoClock = nanoClock;
  }

  /** Any thread may use the ledger. */
  Ledger ledger() {
    return ledger;
  }

  MemoryShares shares() {
    return shares;
  }

  /** Reserves heap for a response that a caller in this process is about to decode. */
  boolean reserveLocal(Object sink, Account account, long bytes) {
    long now = nanoClock.getAsLong();
    for (Iterator<LocalResponse> rest = localResponses.values().iterator(); rest.hasNext(); ) {
      LocalResponse oldest = rest.next();
      if (now - oldest.sinceNanos() < LOCAL_NANOS_MAX) {
        break;
      }
      local.release(oldest.account(), oldest.bytes());
      rest.remove();
    }
    if (local.total() > 0 && !local.admits(account, bytes)) {
      return false;
    }
    // The only response may have any size. It counts as a full share, so that others keep theirs.
    long counted = Math.min(bytes, local.limit(account));
    localResponses.put(sink, new LocalResponse(account, counted, now));
    local.take(account, counted);
    return true;
  }

  void releaseLocal(Object sink) {
    LocalResponse response = localResponses.remove(sink);
    if (response != null) {
      local.release(response.account(), response.bytes());
    }
  }

  boolean hasRoomForBacklog(Account account, long bytes) {
    return backlogs.admits(account, bytes);
  }

  /**
   * Whether responses that could not be rejected have grown the backlogs far beyond their limit.
   */
  boolean isOverdrawn() {
    return backlogs.total() > shares.responseHeapBytes();
  }

  void backlogChanged(Account account, long byBytes) {
    backlogs.take(account, byBytes);
  }

  /** Returns why the client may not have another watcher, or OK. */
  Status roomForWatcher(Account account, long keyBytes) {
    return watchers.admits(account, WATCHER_OVERHEAD_BYTES + keyBytes)
        ? Status.OK
        : watchers.refusal(
            account,
            Status.RESOURCE_EXHAUSTED.withDescription(
                "kvorum: too many watchers for this server's memory; cancel some, use another"
                    + " endpoint, or raise the heap size"));
  }

  void added(Watcher watcher) {
    watchers.take(watcher.stream.account, bytesOf(watcher));
  }

  void removed(Watcher watcher) {
    watchers.release(watcher.stream.account, bytesOf(watcher));
  }

  private static long bytesOf(Watcher watcher) {
    long keyBytes = watcher.key.length + (watcher.single() ? 0L : watcher.end.length);
    return WATCHER_OVERHEAD_BYTES + keyBytes;
  }

  void awaitBuffers(WatchStream stream) {
    waiting.add(stream);
  }

  /** Retries the waiting streams in arrival order, if the retry interval has passed. */
  void retry(long nowNanos) {
    if (!waiting.isEmpty() && Math.abs(nowNanos - retriedNanos) >= RETRY_NANOS) {
      retriedNanos = nowNanos;
      List<WatchStream> due = List.copyOf(waiting);
      waiting.clear();
      due.forEach(WatchStream::retry);
    }
  }

  /** How long the watch thread may sleep. */
  long nanosUntilRetry() {
    return waiting.isEmpty() ? Long.MAX_VALUE : RETRY_NANOS;
  }
}
