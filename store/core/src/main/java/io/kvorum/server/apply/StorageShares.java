package io.kvorum.server.apply;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.v1.Holding;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.ForwardingProposals;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.quota.PrefixText;
import io.kvorum.server.quota.QuotaTable;
import io.kvorum.server.quota.Sizes;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongBiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Refuses puts below a prefix with a quota before its history raises NOSPACE for everybody, or its
 * part of the key index fills the heap. The limit is a {@link Pool#share share}, and a key counts
 * for the innermost quota that covers it. Nested quotas divide the outer one's share of history.
 *
 * <p>Members compact at different times, so this is decided before a request is proposed. A member
 * cannot see what the others have in progress, and assumes that each has as much as itself.
 */
public final class StorageShares extends ForwardingProposals {
  /** A sample is taken again when its total has changed by 1/256 of the capacity. */
  private static final int DRIFT_DIVISOR = 256;

  private static final long THREAD_IDLE_SECONDS = 10;

  private final MvccStore store;
  private final Quotas quotas;
  private final Predicate<PutRequest> permitted;
  private final Capacity capacity;

  /**
   * It walks the index, which takes too long for an event loop. Each prefix has at most one task.
   */
  private final Executor background;

  /** It has at most one entry for each quota. */
  private final Map<ByteString, Prefix> prefixes = new ConcurrentHashMap<>();

  /**
   * What the prefixes share.
   *
   * @param backendBytes the quota of the database, or at most 0 for none
   * @param indexBytes the heap that the leases leave for the key index
   * @param members how many members take writes
   */
  public record Capacity(LongSupplier backendBytes, LongSupplier indexBytes, IntSupplier members) {}

  /** A prefix's part of a total, where that is too expensive to measure for each put. */
  private record Sample(QuotaTable table, long compactRevision, long totalBytes, long prefixBytes) {
    static final Sample NONE = new Sample(QuotaTable.EMPTY, 0, 0, 0);
  }

  private static final class Prefix {
    final ByteString name;
    final AtomicLong pendingBytes = new AtomicLong();
    final LongAdder historyRefusals = new LongAdder();
    final LongAdder indexRefusals = new LongAdder();
    final AtomicBoolean measuring = new AtomicBoolean();
    volatile Sample index = Sample.NONE;
    volatile Sample history = Sample.NONE;

    Prefix(ByteString name) {
      this.name = name;
    }
  }

  /**
   * {@code permitted} says whether the current caller may write a key. Other puts count for nobody.
   */
  public StorageShares(
      Proposals log,
      Ledger ledger,
      MvccStore store,
      Quotas quotas,
      Predicate<PutRequest> permitted,
      Capacity capacity) {
    this(
        log,
        ledger,
        store,
        quotas,
        permitted,
        capacity,
        new ThreadPoolExecutor(
            0,
            1,
            THREAD_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("index-shares").factory()));
  }

  StorageShares(
      Proposals log,
      Ledger ledger,
      MvccStore store,
      Quotas quotas,
      Predicate<PutRequest> permitted,
      Capacity capacity,
      Executor background) {
    super(log);
    this.background = background;
    this.store = store;
    this.quotas = quotas;
    this.permitted = permitted;
    this.capacity = capacity;
    ledger.report(Resource.HISTORY, () -> holdings(this::history));
    ledger.report(Resource.KEY_INDEX, () -> holdings(this::measuredIndex));
  }

  @Override
  public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
    QuotaTable table = quotas.table();
    Map<Prefix, Long> costs = table.isEmpty() ? Map.of() : costs(table, request);
    if (costs.isEmpty()) {
      log.propose(request, completion);
      return;
    }
    for (Map.Entry<Prefix, Long> cost : costs.entrySet()) {
      Status room = room(table, cost.getKey(), cost.getValue());
      if (!room.isOk()) {
        quotas.countRejection(cost.getKey().name);
        completion.failed(room.asRuntimeException());
        return;
      }
    }
    costs.forEach((prefix, bytes) -> prefix.pendingBytes.addAndGet(bytes));
    log.propose(request, completion.after(() -> release(costs)));
  }

  private static void release(Map<Prefix, Long> costs) {
    costs.forEach((prefix, bytes) -> prefix.pendingBytes.addAndGet(-bytes));
  }

  private Map<Prefix, Long> costs(QuotaTable table, LogRequest.Builder request) {
    Map<Prefix, Long> costs = new HashMap<>();
    for (PutRequest put : PutCost.puts(request)) {
      List<Quota> covering = table.covering(put.getKey());
      if (!covering.isEmpty() && permitted.test(put)) {
        costs.merge(prefixOf(table, covering.getFirst()), PutCost.of(put), Long::sum);
      }
    }
    return costs;
  }

  private Prefix prefixOf(QuotaTable table, Quota quota) {
    if (prefixes.size() > table.all().size()) {
      prefixes.keySet().removeIf(name -> !table.has(name));
    }
    return prefixes.computeIfAbsent(quota.getPrefix(), Prefix::new);
  }

  /**
   * Prefixes are measured only when three quarters are in use, and nested ones from one quarter.
   */
  private Status room(QuotaTable table, Prefix prefix, long cost) {
    long coming = prefix.pendingBytes.get() * capacity.members.getAsInt() + cost;
    try {
      long used = store.sizeBytes();
      if (used + coming > databaseBytes(used) / 4 * (table.isNested(prefix.name) ? 1 : 3)) {
        Holding history = history(table, prefix);
        // A prefix without any history is not the reason why the database is full.
        if (history.getHeld() + coming > Math.max(cost, history.getLimit())) {
          prefix.historyRefusals.increment();
          return exceeded(Resource.HISTORY, history);
        }
      }
      if (store.heapBytes() > capacity.indexBytes.getAsLong() / 4 * 3) {
        Holding index = knownIndex(table, prefix);
        if (index.getHeld() > index.getLimit()) {
          prefix.indexRefusals.increment();
          return exceeded(Resource.KEY_INDEX, index);
        }
      }
      return Status.OK;
    } catch (StoreClosedException stopping) {
      return EtcdError.SERVER_STOPPED.status();
    }
  }

  private static Status exceeded(Resource resource, Holding holding) {
    return resource.exceeded(
        "the prefix \"" + PrefixText.of(holding.getPrefix()) + "\"", holding.getLimit());
  }

  /** A write needs disk space twice: in the WAL and in a segment. */
  private long databaseBytes(long used) {
    long disk = used + Math.max(0, store.diskSpace().headroomBytes()) / 2;
    long quota = capacity.backendBytes.getAsLong();
    return quota > 0 ? Math.min(quota, disk) : disk;
  }

  private Holding history(QuotaTable table, Prefix prefix) {
    long used = store.sizeBytes();
    long limit = databaseBytes(used);
    try (ReadView view = store.view()) {
      for (Quota quota : table.covering(prefix.name).reversed()) {
        long inside = Sizes.below(view.sizes(), quota.getPrefix()).getHistoryBytes();
        limit = Pool.share(limit, Math.max(0, used - inside));
        used = inside;
      }
    }
    long held = used;
    if (!table.children(prefix.name).isEmpty()) {
      if (!isCurrent(prefix.history, table, used, limit)) {
        prefix.history =
            measure(
                table,
                prefix,
                used,
                (sizes, span) -> sizes.of(span.from(), span.to()).historyBytes());
      }
      held = prefix.history.prefixBytes;
      limit = Pool.share(limit, Math.max(0, used - held));
    }
    return Resource.HISTORY
        .holding(held, limit, prefix.historyRefusals.sum())
        .setPrefix(prefix.name)
        .build();
  }

  /** Returns the least that the prefix is known to hold, and never waits for a measurement. */
  private Holding knownIndex(QuotaTable table, Prefix prefix) {
    long all = capacity.indexBytes.getAsLong();
    long used = store.heapBytes();
    if (!isCurrent(prefix.index, table, used, all) && prefix.measuring.compareAndSet(false, true)) {
      background.execute(() -> {
        try {
          measureIndex(table, prefix);
        } catch (StoreClosedException stopping) {
          // No later put needs the result.
        } finally {
          prefix.measuring.set(false);
        }
      });
    }
    Sample sample = prefix.index;
    return index(prefix, isLowerBound(sample, table, used, all) ? sample.prefixBytes : 0);
  }

  private Holding measuredIndex(QuotaTable table, Prefix prefix) {
    measureIndex(table, prefix);
    return index(prefix, prefix.index.prefixBytes);
  }

  private void measureIndex(QuotaTable table, Prefix prefix) {
    long used = store.heapBytes();
    if (!isCurrent(prefix.index, table, used, capacity.indexBytes.getAsLong())) {
      prefix.index =
          measure(table, prefix, used, (sizes, span) -> sizes.heapBytes(span.from(), span.to()));
    }
  }

  private Holding index(Prefix prefix, long held) {
    long limit = Pool.share(capacity.indexBytes.getAsLong(), Math.max(0, store.heapBytes() - held));
    return Resource.KEY_INDEX
        .holding(held, limit, prefix.indexRefusals.sum())
        .setPrefix(prefix.name)
        .build();
  }

  /** Whether the prefix has at most grown since the sample. */
  private boolean isLowerBound(Sample sample, QuotaTable table, long total, long all) {
    return sample.table == table
        && sample.compactRevision == store.compactRevision()
        && sample.totalBytes - total <= Math.max(0, all) / DRIFT_DIVISOR;
  }

  private boolean isCurrent(Sample sample, QuotaTable table, long total, long all) {
    return isLowerBound(sample, table, total, all)
        && total - sample.totalBytes <= Math.max(0, all) / DRIFT_DIVISOR;
  }

  /** Measures a prefix without the quotas inside it. */
  private Sample measure(
      QuotaTable table, Prefix prefix, long total, ToLongBiFunction<KeySizes, KeySpan> size) {
    try (ReadView view = store.view()) {
      ToLongFunction<ByteString> below =
          name -> size.applyAsLong(view.sizes(), KeySpan.ofPrefix(name.toByteArray()));
      long inner = table.children(prefix.name).stream().mapToLong(below).sum();
      return new Sample(
          table, view.compactRevision(), total, below.applyAsLong(prefix.name) - inner);
    }
  }

  private Stream<Holding> holdings(BiFunction<QuotaTable, Prefix, Holding> holding) {
    QuotaTable table = quotas.table();
    return table.all().stream().map(quota -> holding.apply(table, prefixOf(table, quota)));
  }
}
