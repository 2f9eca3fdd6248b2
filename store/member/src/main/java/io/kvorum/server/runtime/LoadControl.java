package io.kvorum.server.runtime;

import io.kvorum.server.auth.Access;
import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.config.AdmissionConfig;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.front.InboundBudget;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.load.Admission;
import io.kvorum.server.load.LoadInterceptor;
import io.kvorum.server.load.LoadService;
import io.kvorum.server.load.LoadTable;
import io.kvorum.server.load.SlowRequests;
import io.kvorum.server.peer.PeerCalls;
import io.kvorum.server.peer.SlowLeaderMonitor;

/** The parts that count and admit the calls of clients, wired to the current configuration. */
record LoadControl(LoadInterceptor interceptor, Admission admission, LoadService service) {

  static LoadControl start(
      CurrentConfig current,
      Kernel kernel,
      Access access,
      Replica replica,
      PeerCalls peers,
      SlowLeaderMonitor monitor,
      Threads threads,
      InboundBudget inbound) {
    LoadTable table = new LoadTable(System::nanoTime);
    threads.duties().every("load-table", LoadTable.INTERVAL_SECONDS * 1_000L, table::rotate);
    SlowRequests slow = new SlowRequests();
    Admission admission =
        new Admission(
            ProcessLimits.ofProcess().cores(),
            inbound.waitingBytes(),
            kernel.limits().requestMillis(),
            threads.timer(),
            threads.readers(),
            threads.programs());
    Runnable configure =
        () -> {
          AdmissionConfig config = current.get().admission();
          slow.warnAfter(current.get().maintenance().warningUnaryRequestDuration());
          admission.configure(config);
          replica.watches().shareHistory(config.fairShares());
        };
    replica
        .ledger()
        .enforceWhen(
            () -> admission.hasFairShares() || !replica.machine().quotas().table().isEmpty(),
            replica.auth()::isAdministrator);
    configure.run();
    current.listen(configure);
    LoadInterceptor interceptor =
        new LoadInterceptor(
            access, replica.ledger(), table, slow, admission, replica.lessor()::keyCount);
    LoadService service =
        new LoadService(
            kernel,
            access,
            replica.members(),
            peers,
            replica.watches(),
            interceptor,
            monitor,
            threads.programs());
    threads.duties().every("demand-sharing", Admission.DEMAND_MILLIS, service::shareDemand);
    return new LoadControl(interceptor, admission, service);
  }
}
