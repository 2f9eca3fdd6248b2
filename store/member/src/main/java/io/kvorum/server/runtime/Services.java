package io.kvorum.server.runtime;

import io.kvorum.server.apply.ResponseBudget;
import io.kvorum.server.apply.StorageShares;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.ClientProposals;
import io.kvorum.server.auth.OwnProposals;
import io.kvorum.server.auth.Tokens;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.cluster.MembershipProposals;
import io.kvorum.server.cluster.Promotion;
import io.kvorum.server.cluster.ReconfigRules;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.front.InboundBudget;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.lease.LeaseKeeper;
import io.kvorum.server.lease.LeaseShares;
import io.kvorum.server.lease.LocalLeases;
import io.kvorum.server.maintenance.ContentHash;
import io.kvorum.server.peer.PeerCalls;
import io.kvorum.server.peer.PeerTransport;
import io.kvorum.server.peer.SlowLeaderMonitor;
import io.kvorum.server.propose.HeapQuota;
import io.kvorum.server.standby.LagMeter;
import io.kvorum.server.standby.LocalCluster;
import io.kvorum.server.standby.StandbyProposals;
import io.kvorum.server.standby.StandbySupervisor;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/** The services that the client ports, the peer ports and the member's background work share. */
final class Services {
  private static final long SWEEP_MILLIS = 1_000;

  final InboundBudget inbound;
  final Access access;
  final StandbySupervisor standby;

  /** The kernel for clients' calls. Its proposals name the caller and obey the quotas. */
  final Kernel clients;

  final PeerCalls calls;
  final MembershipProposals changes;
  final ReconfigRules rules;
  final LeaseKeeper leases;
  final LocalLeases localLeases;
  final Promotion promotion;
  final ContentHash hash;
  final LoadControl load;
  final ResponseBudget responses;

  Services(
      MemberContext member,
      Tokens tokens,
      PeerTransport transport,
      SlowLeaderMonitor monitor,
      Path downloads) {
    CurrentConfig current = member.current();
    Kernel kernel = member.kernel();
    Replica replica = member.replica();
    Threads threads = member.threads();
    long inboundBytes = MemoryShares.ofProcess().requestBytes();
    inbound = new InboundBudget(replica.ledger(), inboundBytes, System::nanoTime);
    responses =
        new ResponseBudget(MemoryShares.ofProcess().responseHeapBytes(), replica.ledger().heap());
    access = new Access(replica.auth(), tokens);
    long dataBytes = MemoryShares.ofProcess().dataBytes();
    HeapQuota heapQuota =
        new HeapQuota(kernel.proposals(), replica.heapBytes(), dataBytes, System::nanoTime);
    LocalCluster local =
        new LocalCluster(
            kernel.with(new OwnProposals(heapQuota)),
            replica.standby(),
            replica.lessor(),
            replica.auth(),
            replica.members(),
            new LagMeter(System.nanoTime()),
            downloads);
    standby = new StandbySupervisor(local, () -> current.get().standby());
    current.listen(standby::reload);
    Proposals writable = new StandbyProposals(withinShares(heapQuota, kernel, replica), standby);
    clients = kernel.with(new ClientProposals(member.telemetry().ofClients(writable), access));
    calls = new PeerCalls(transport, kernel.limits());
    changes = new MembershipProposals(kernel.proposals(), threads.timer(), kernel.limits());
    boolean strict = current.get().cluster().strictReconfigCheck();
    rules = new ReconfigRules(strict, kernel.memberId(), transport);
    BooleanSupplier batching =
        () -> replica.members().view().featureLevel() >= FeatureLevel.BATCHED_EXPIRIES;
    leases = new LeaseKeeper(replica.lessor(), member.audited(), threads.leases(), batching);
    localLeases =
        new LocalLeases(
            replica.lessor(),
            leases,
            kernel,
            threads.timer(),
            standby.leaseSource(threads.programs()));
    promotion = new Promotion(kernel, replica.members(), rules, changes, calls, threads.timer());
    hash = new ContentHash(kernel, threads.workers());
    load = LoadControl.start(current, kernel, access, replica, calls, monitor, threads, inbound);
    threads.duties().every("token-expiry", SWEEP_MILLIS, tokens::sweep);
  }

  private Proposals withinShares(Proposals log, Kernel kernel, Replica state) {
    long dataBytes = MemoryShares.ofProcess().dataBytes();
    StorageShares.Capacity capacity =
        new StorageShares.Capacity(
            () -> kernel.limits().quotaBytes(),
            () -> dataBytes - HeapQuota.usedBytes(state.auth().heapBytes(), state.lessor().size()),
            () -> state.members().view().members().size());
    Proposals storage =
        new StorageShares(
            log,
            state.ledger(),
            kernel.store(),
            state.machine().quotas(),
            access::mayWrite,
            capacity);
    return new LeaseShares(storage, state.lessor(), () -> load.admission().config().leaseKeysMax());
  }
}
