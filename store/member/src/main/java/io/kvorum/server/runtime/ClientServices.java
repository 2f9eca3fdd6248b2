package io.kvorum.server.runtime;

import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.admin.AdminService;
import io.kvorum.server.admin.Certificates;
import io.kvorum.server.admin.DataFiles;
import io.kvorum.server.admin.Description;
import io.kvorum.server.admin.Reloader;
import io.kvorum.server.audit.Audit;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.auth.PasswordQueue;
import io.kvorum.server.backup.service.BackupService;
import io.kvorum.server.backup.service.ChainMarks;
import io.kvorum.server.backup.service.MemberState;
import io.kvorum.server.cluster.ClusterService;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.front.LocalPort;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.kv.DiskReaders;
import io.kvorum.server.kv.KvService;
import io.kvorum.server.kv.TimesService;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lease.LeasesService;
import io.kvorum.server.maintenance.MaintenanceService;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.metrics.Histogram;
import io.kvorum.server.migrate.Snapshots;
import io.kvorum.server.peer.PeerCalls;
import io.kvorum.server.peer.SlowLeaderMonitor;
import io.kvorum.server.propose.SpaceShortage;
import io.kvorum.server.recipe.ElectionService;
import io.kvorum.server.recipe.LockService;
import io.kvorum.server.standby.StandbyService;
import io.kvorum.server.usage.QuotasService;
import io.kvorum.server.usage.UsageService;
import io.kvorum.server.watch.WatchService;
import java.lang.management.ManagementFactory;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The gRPC services of the client ports. */
final class ClientServices {
  private static final double SNAPSHOT_FIRST_SECONDS = 0.01;
  private static final int SNAPSHOT_BOUNDS = 17;

  /**
   * What is not replicated, but belongs to this member alone.
   *
   * @param last the newest entry of its log
   * @param state what backups are taken of
   * @param chains how far the backups are
   */
  record Own(
      Certificates certificates,
      DataFiles files,
      Supplier<SegmentedLog.Position> last,
      MemberState state,
      ChainMarks chains,
      WorkProgress progress,
      RepairLog repairs,
      SpaceShortage space,
      SlowLeaderMonitor slowLeader) {}

  final Histogram snapshotDurations = new Histogram(SNAPSHOT_FIRST_SECONDS, SNAPSHOT_BOUNDS);
  final LocalPort local;
  final DiskReaders diskReaders;
  final Reloader reloader;
  final BackupService backups;
  final List<ServerServiceDefinition> definitions;

  ClientServices(MemberContext member, Services shared, Own own, RandomGenerator random) {
    // The name must differ between two members in one process, as tests have them.
    String id = Long.toHexString(member.kernel().memberId());
    local = new LocalPort("member-" + id + "-" + Long.toHexString(random.nextLong()));
    diskReaders = new DiskReaders(member.threads().diskReaders());
    reloader = new Reloader(member.current(), own.certificates);
    backups = backups(member, shared.calls, own, random);
    definitions = define(member, shared, own);
  }

  private List<ServerServiceDefinition> define(MemberContext member, Services shared, Own own) {
    CurrentConfig current = member.current();
    Replica replica = member.replica();
    Members members = replica.members();
    Threads threads = member.threads();
    Kernel kernel = member.kernel();
    Kernel clients = shared.clients;
    Access access = shared.access;
    var kv =
        new KvService(
            clients,
            access,
            replica.waits(),
            threads.readers(),
            diskReaders,
            replica.meter(),
            replica.ledger()::isEnforced,
            shared.responses);
    var watch =
        new WatchService(
            replica.watches(), Audit.recordingDenials(access::watch), access::principal);
    var lease =
        new LeaseService(
            clients,
            access,
            replica.lessor(),
            shared.localLeases,
            shared.calls,
            threads.timer(),
            new SecureRandom(),
            shared.responses);
    var leases =
        new LeasesService(
            clients,
            access,
            replica.lessor(),
            () -> members.view().featureLevel(),
            new SecureRandom());
    var cluster =
        new ClusterService(
            clients,
            members,
            shared.rules,
            shared.changes,
            shared.promotion,
            () -> current.get().cluster().maxLearners(),
            () -> System.currentTimeMillis() / 1000);
    var passwords = new PasswordQueue(replica.ledger(), threads.passwords());
    int cost = current.get().auth().bcryptCost();
    var auth =
        new AuthService(clients, kernel.proposals(), access, replica.auth(), passwords, cost);
    var health = new GrpcHealth(current.get().featureGates().get("StopGRPCServiceOnDefrag"));
    var quotas =
        new QuotasService(
            clients, access, replica.machine().quotas(), members::view, threads.readers());
    return List.of(
        kv.bind(),
        watch.bindService(),
        lease.bindService(),
        leases.bindService(),
        cluster.bindService(),
        auth.bindService(),
        maintenance(member, shared, own, health).bindService(),
        new UsageService(kernel, access, threads.usage()).bindService(),
        quotas.bindService(),
        TimesGrpc.bindService(
            new TimesService(kernel, replica.machine().times(), threads.duties().clock())),
        admin(member, shared, own).bindService(),
        new StandbyService(
                shared.standby, lease, threads.programs(), current.get().cluster().dropV2Keys())
            .bindService(),
        shared.load.service().bindService(),
        backups.bindService(),
        new LockService(local::channel, threads.programs(), replica.ledger().heap()).bindService(),
        new ElectionService(local::channel, threads.programs(), replica.ledger().heap())
            .bindService(),
        health.bindService(),
        ProtoReflectionServiceV1.newInstance().bindService(),
        alphaReflection());
  }

  @SuppressWarnings("deprecation") // Many clients know only this earlier name of the service.
  private static ServerServiceDefinition alphaReflection() {
    return ProtoReflectionService.newInstance().bindService();
  }

  private MaintenanceService maintenance(
      MemberContext member, Services shared, Own own, GrpcHealth health) {
    Replica replica = member.replica();
    RaftNode node = member.node();
    return new MaintenanceService(
        shared.clients,
        replica.members(),
        replica.alarms(),
        node,
        shared.hash,
        new Snapshots(
            () -> node.atPosition(replica::freeze),
            member.threads().senders(),
            snapshotDurations::record),
        () -> member.current().get().maintenance().configuredQuotaBytes(),
        health,
        () -> Stream.concat(own.repairs.problems().stream(), own.space.reason().stream()).toList());
  }

  private AdminService admin(MemberContext member, Services shared, Own own) {
    Replica replica = member.replica();
    Description description =
        new Description(
            member.kernel(),
            replica.members(),
            replica.alarms(),
            member.current(),
            own.certificates,
            own.files,
            own.last,
            replica.heapBytes(),
            ManagementFactory.getRuntimeMXBean().getStartTime(),
            own.slowLeader::handover,
            System::currentTimeMillis);
    return new AdminService(
        member.kernel(),
        description,
        reloader,
        shared.standby::status,
        own.repairs::report,
        () -> own.space.reason().isPresent(),
        member.threads().readers());
  }

  private static BackupService backups(
      MemberContext member, PeerCalls calls, Own own, RandomGenerator random) {
    Members members = member.replica().members();
    Threads threads = member.threads();
    BackupService.ChainNews news =
        (chain, index) ->
            members.view().members().keySet().stream()
                .filter(id -> id != member.kernel().memberId())
                .forEach(id -> calls.keepLog(id, chain, index));
    var workers = new BackupService.Workers(threads.senders(), threads.workers(), threads.duties());
    return new BackupService(
        member.kernel(), own.state, own.chains, news, members, workers, random);
  }
}
