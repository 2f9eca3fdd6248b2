package io.kvorum.server.runtime;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.apply.ApplyMeter;
import io.kvorum.server.apply.ChangeListener;
import io.kvorum.server.apply.Machine;
import io.kvorum.server.apply.ResponseBudget;
import io.kvorum.server.apply.StandbyState;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.auth.SimpleTokens;
import io.kvorum.server.base.Limits;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kv.RevisionWaits;
import io.kvorum.server.lease.LeaseOwners;
import io.kvorum.server.lease.Lessor;
import io.kvorum.server.migrate.FrozenState;
import io.kvorum.server.propose.HeapQuota;
import io.kvorum.server.propose.PendingCalls;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.watch.WatchHub;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The replicated state of one member, and those who hear of its changes.
 *
 * @param auth users and permissions
 * @param tokens simple ones, heard from the log in any case: other members may be told to use them
 * @param calls calls that wait for their entry to be applied
 * @param waits reads that wait for a revision
 * @param machine what the log is applied to
 * @param meter counts what is applied and read
 * @param ledger what each client holds on this member
 * @param heapBytes the heap that counts against the memory quota
 * @param kernel set once consensus is there; headers of watch answers need it
 */
record Replica(
    MvccStore store,
    Members members,
    Lessor lessor,
    Alarms alarms,
    AuthState auth,
    StandbyState standby,
    SimpleTokens tokens,
    PendingCalls calls,
    RevisionWaits waits,
    WatchHub watches,
    Machine machine,
    ApplyMeter meter,
    Ledger ledger,
    LongSupplier heapBytes,
    AtomicReference<Kernel> kernel) {
  private static final long FUTURE_READ_MILLIS = 1_000;

  /**
   * As of the store's checkpoint.
   *
   * @param slowApply requests that take longer are logged
   * @param more listeners beside those that every member has
   */
  static Replica open(Genesis genesis, MvccStore store, Ledger ledger, SimpleTokens tokens, Limits limits, Duration slowApply, Threads threads, RandomGenerator random, List<ChangeListener> more) {
    Members members = new Members(genesis);
    long dataBytes = MemoryShares.ofProcess().dataBytes();
    AuthState auth = new AuthState(tokens);
    LongSupplier besideLeases = () -> store.heapBytes() + auth.heapBytes();
    Lessor lessor = new Lessor(System::nanoTime, new LeaseOwners(ledger, () -> HeapQuota.leaseCapacity(dataBytes, besideLeases.getAsLong())));
    LongSupplier heapBytes = () -> HeapQuota.usedBytes(besideLeases.getAsLong(), lessor.size());
    ledger.heap().count(heapBytes);
    Alarms alarms = new Alarms();
    StandbyState standby = new StandbyState();
    ApplyMeter meter = new ApplyMeter(slowApply);
    PendingCalls calls = new PendingCalls(genesis.memberId(), System.currentTimeMillis(), System::nanoTime, limits, meter.requests());
    RevisionWaits waits = new RevisionWaits(threads.timer(), threads.readers(), FUTURE_READ_MILLIS);
    AtomicReference<Kernel> kernel = new AtomicReference<>();
    WatchHub watches = new WatchHub(ledger, store, revision -> kernel.get().header(revision), limits, System::nanoTime, random);
    auth.onAccessChange(watches::accessChanged);
    List<ChangeListener> listeners = Stream.concat(Stream.of(watches, waits), more.stream()).toList();
    Machine machine = new Machine(new Machine.Parts(store, lessor, members, alarms, auth, standby), calls, listeners, meter, ResponseBudget.forWrites(ledger.heap()));
    return new Replica(store, members, lessor, alarms, auth, standby, tokens, calls, waits, watches, machine, meter, ledger, heapBytes, kernel);
  }

  /** Everything as of one position in the log; only where that position cannot move: on the raft thread. */
  FrozenState freeze(SnapshotMeta position) {
    return new FrozenState(store.view(), machine.state(), position.index(), position.term());
  }
}
