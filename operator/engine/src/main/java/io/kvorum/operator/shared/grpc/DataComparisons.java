package io.kvorum.operator.shared.grpc;

import static java.util.stream.Collectors.joining;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.store.HashComparison;
import io.kvorum.operator.shared.store.HashComparison.MemberHash;
import io.kvorum.operator.shared.store.HashComparison.Verdict;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Logger;

/**
 * Compares the members' data in the background, because a large database takes longer than a
 * reconcile may. It runs one comparison at a time, and is thread-safe.
 *
 * <ol>
 *   <li>All members hash at the same time, because a compaction between two of them would make
 *       their hashes incomparable.
 *   <li>If that happens anyway, the hashes of a recent compaction are compared. Members keep those.
 *   <li>A comparison that is still undecided is logged as a warning.
 * </ol>
 */
final class DataComparisons implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(DataComparisons.class.getName());

  /** A hash may take this long, and more for each byte of the database. */
  private static final Duration LIMIT_MIN = Duration.ofMinutes(5);

  private static final long BYTES_PER_SECOND_MIN = 5_000_000;

  private final GrpcStoreAdmin store;
  private final Clock clock;
  private final AtomicReference<Thread> running = new AtomicReference<>();
  private final AtomicReference<HashComparison> last = new AtomicReference<>();

  /**
   * What one member responded.
   *
   * @param compacted whether it has no hash because it has compacted the revision
   */
  private record Answer(Optional<MemberHash> hash, boolean compacted, String description) {}

  DataComparisons(GrpcStoreAdmin store, Clock clock) {
    this.store = store;
    this.clock = clock;
  }

  /**
   * Empty until the first one has ended. While a later one runs, it is shown without hashes, so
   * that it does not stay due.
   */
  Optional<HashComparison> last() {
    return Optional.ofNullable(last.get());
  }

  void begin(List<Endpoint> members, long revision) {
    Thread next = Thread.ofVirtual().name("compare-data").unstarted(() -> run(members, revision));
    if (running.compareAndSet(null, next)) {
      last.updateAndGet(before ->
          before == null ? null : new HashComparison(clock.instant(), revision, List.of()));
      next.start();
    }
  }

  private void run(List<Endpoint> members, long revision) {
    try {
      last.set(compare(members, revision));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    } finally {
      running.set(null);
    }
  }

  private HashComparison compare(List<Endpoint> members, long revision)
      throws InterruptedException {
    Instant began = clock.instant();
    List<Answer> answers = askAll(members, revision);
    HashComparison comparison = new HashComparison(began, revision, hashes(answers));
    if (isDecided(comparison, members)) {
      return comparison;
    }
    LongSummaryStatistics floors =
        comparison.hashes().stream().mapToLong(MemberHash::compactRevision).summaryStatistics();
    long compaction = floors.getMax();
    if (compaction > 0
        && (floors.getMin() < compaction || answers.stream().anyMatch(Answer::compacted))) {
      HashComparison kept =
          new HashComparison(began, compaction, hashes(askAll(members, compaction)));
      if (isDecided(kept, members)) {
        return kept;
      }
    }
    LOG.warning(
        "the comparison of the members' data at revision %d is undecided, and the next one tries again: %s"
            .formatted(revision, answers.stream().map(Answer::description).collect(joining("; "))));
    return comparison;
  }

  private static boolean isDecided(HashComparison comparison, List<Endpoint> members) {
    return !(comparison.verdict(members.size()) instanceof Verdict.Undecided);
  }

  private static List<MemberHash> hashes(List<Answer> answers) {
    return answers.stream().flatMap(answer -> answer.hash().stream()).toList();
  }

  private List<Answer> askAll(List<Endpoint> members, long revision) throws InterruptedException {
    List<Callable<Answer>> calls = new ArrayList<>();
    members.forEach(member -> calls.add(() -> ask(member, revision)));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      return threads.invokeAll(calls).stream().map(Future::resultNow).toList();
    }
  }

  private Answer ask(Endpoint member, long revision) {
    String name = member.member() + " at " + member.clientUrl();
    try {
      long bytes =
          store
              .call(
                  member,
                  MaintenanceGrpc::newBlockingStub,
                  stub -> stub.status(StatusRequest.getDefaultInstance()))
              .getDbSize();
      HashKVResponse response =
          store.call(
              member,
              MaintenanceGrpc::newBlockingStub,
              LIMIT_MIN.plusSeconds(bytes / BYTES_PER_SECOND_MIN),
              stub -> stub.hashKV(HashKVRequest.newBuilder().setRevision(revision).build()));
      long floor = response.getCompactRevision();
      return new Answer(
          Optional.of(
              new MemberHash(member.member(), floor, Integer.toUnsignedLong(response.getHash()))),
          false,
          name + " is compacted at " + floor);
    } catch (StatusRuntimeException | IllegalStateException failed) {
      boolean compacted =
          failed instanceof StatusRuntimeException refused
              && EtcdError.COMPACTED.is(refused.getStatus());
      return new Answer(Optional.empty(), compacted, name + " failed with " + failed.getMessage());
    }
  }

  @Override
  public void close() {
    Thread one = running.get();
    if (one != null) {
      one.interrupt();
    }
  }
}
