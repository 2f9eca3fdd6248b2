package io.kvorum.operator.cluster.plan;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Observation.DataReport;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatus.Memory;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.crd.KvorumMemberSpec.JoinMode;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.crd.MemoryBuilder;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.shared.objects.RestoreSources;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.store.HashComparison;
import io.kvorum.operator.shared.store.MemberIdentity;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.operator.shared.store.StandbyReport;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import io.kvorum.operator.shared.store.StoreState.MemberList;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A cluster in which all is well, to be changed by a test's sentence and then planned for. */
public final class Scene {
  public static final Instant NOW = Instant.parse("2026-06-01T12:00:00Z");
  static final long CLUSTER = 0xc1;

  /** All that belongs to one member; null for what is absent. */
  public static final class One {
    final String name;
    final int ordinal;
    PodState pod;
    public ClaimState claim;
    MemberAnswer answer;
    ListedMember listed;
    KvorumMemberStatus status;
    boolean deleted;
    boolean hasRun = true;

    private One(String name, int ordinal) {
      this.name = name;
      this.ordinal = ordinal;
    }
  }

  final Map<String, One> members = new TreeMap<>();
  final Map<String, NodeState> nodes = new TreeMap<>();
  final List<ActiveAlarm> alarms = new ArrayList<>();
  public final List<KvorumOperation> operations = new ArrayList<>();
  final List<DataReport> data = new ArrayList<>();
  final List<ClaimState> kept = new ArrayList<>();
  final KvorumCluster cluster = new KvorumCluster();
  public Map<String, Object> status = new HashMap<>();
  String template = "t1";
  KvorumClusterStatus.Version version = new KvorumClusterStatus.Version("0.8.0", "0.8.0");
  String config = "c1";
  boolean templateByUser = true;
  public boolean lease = true;
  String turn = "";
  boolean storageClassMissing;
  Optional<String> podRejection = Optional.empty();
  List<String> workloadProblems = List.of();
  List<MemberIdentity> identities = List.of();
  Optional<CredentialsReport> credentials = Optional.empty();
  private boolean namespaceEnds;
  public final List<KvorumBackup> backups = new ArrayList<>();
  final List<KvorumBackupSchedule> schedules = new ArrayList<>();
  List<String> missingSecrets = List.of();
  public Certificates certificates = Certificates.NONE;
  Optional<Boolean> auth = Optional.of(false);
  public boolean listKnown = true;
  final Map<String, String> failures = new HashMap<>();
  private CurrentAction current;
  List<Condition> conditions = List.of();
  Optional<HashComparison> comparison = Optional.empty();
  public StandbyReport standby = StandbyReport.UNKNOWN;
  StandbyStatus storedStandby;
  QuotaState quotas = new QuotaState.Unknown();
  private Memory memory = compared(Memory.EMPTY, NOW.toString(), "");

  /** So many healthy voters; the first leads. */
  public static Scene of(int voters) {
    Scene scene = new Scene();
    scene.cluster.setMetadata(
        new ObjectMetaBuilder().withName("c").withUid("u").withGeneration(1L).withCreationTimestamp("2026-01-01T00:00:00Z").build());
    scene.cluster.setSpec(Specs.with(Specs.base(), "replicas", voters));
    for (int i = 0; i < voters; i++) {
      scene.add(i, false);
    }
    return scene;
  }

  public One add(int ordinal, boolean learner) {
    One one = new One("c-" + ordinal, ordinal);
    long id = 0x100 + ordinal;
    String node = "n" + ordinal;
    nodes.put(node, new NodeState(node, "z" + ordinal, true, true, false, false));
    one.pod = new PodState(one.name, "uid-" + ordinal, NOW.minusSeconds(3600), template, "0.8.0", true, true, false, node, "", 0, !learner);
    one.claim = new ClaimState(one.name, one.name, "cu-" + ordinal, true, false, false, 1L << 30, 1L << 30, false, false);
    one.answer = new MemberAnswer(
        one.name, NOW, CLUSTER, id, 0x100, 7, 7, 5000, 5000, 4000, 1000, 900, learner, true, "0.8.0", "3.6.0", config, Set.of(), List.of())
        .withVersion("0.8.0", 2);
    one.listed = new ListedMember(id, one.name, List.of(url(one.name)), List.of(), learner);
    one.status = status(Api.id(id), learner ? Role.LEARNER : Role.VOTER, learner ? Phase.CATCHING_UP : Phase.VOTING, "", 0);
    members.put(one.name, one);
    return one;
  }

  static String url(String name) {
    return "http://" + name + ":2380";
  }

  static KvorumMemberStatus status(String id, Role role, Phase phase, String unhealthySince, int caughtUp) {
    return KvorumMemberStatusBuilder.builder()
        .memberID(id).role(role).phase(phase).version("0.8.0").lastTransition(Api.time(NOW)).unhealthySince(unhealthySince).caughtUp(caughtUp).build();
  }

  public One member(int ordinal) {
    return members.get("c-" + ordinal);
  }

  public Scene spec(String field, Object value) {
    cluster.setSpec(Specs.with(cluster.getSpec(), field, value));
    return this;
  }

  Scene pod(int ordinal, UnaryOperator<PodState> change) {
    member(ordinal).pod = change.apply(member(ordinal).pod);
    return this;
  }

  Scene answer(int ordinal, UnaryOperator<MemberAnswer> change) {
    member(ordinal).answer = change.apply(member(ordinal).answer);
    return this;
  }

  /** Records the procedure, and marks its operation as running, as the reconcile that begins it does. */
  public Scene current(CurrentAction action) {
    current = action;
    operations.stream()
        .filter(operation -> action != null && operation.getMetadata().getName().equals(action.operation()) && operation.getStatus() == null)
        .forEach(operation -> operation.setStatus(
            KvorumOperationStatusBuilder.builder().phase(KvorumOperationStatus.Phase.RUNNING).startedAt(action.startedAt()).build()));
    return this;
  }

  public Scene memory(Memory remembered) {
    memory = remembered;
    return this;
  }

  /** The same with another comparison behind it. */
  static Memory compared(Memory from, String last, String mismatch) {
    return MemoryBuilder.builder(from).lastComparison(last).hashMismatch(mismatch).build();
  }

  /** The same with a secret that authentication was switched on with. */
  static Memory authenticated(String secret) {
    return MemoryBuilder.builder().lastComparison(NOW.toString()).rootSecret(secret).build();
  }

  /** It has no pod, or one that is not ready, and does not answer. */
  public Scene dead(int ordinal, String unhealthySince) {
    One one = member(ordinal);
    one.answer = null;
    one.pod = new PodState(one.name, one.pod.uid(), one.pod.createdAt(), one.pod.templateHash(), one.pod.version(), false, true, false, one.pod.node(), "", 1, true);
    one.status = status(one.status.memberID(), one.status.role(), one.status.phase(), unhealthySince, 0);
    return this;
  }

  public Scene operation(String name, Map<String, Object> what) {
    KvorumOperation operation = new KvorumOperation();
    operation.setMetadata(new ObjectMetaBuilder().withName(name).withUid("uid").build());
    operation.setSpec(Specs.of(what, KvorumOperationSpec.class));
    operations.add(operation);
    return this;
  }

  RestoreSources restoreSources = RestoreSources.ANY;
  Set<String> lostBackupClaims = Set.of();

  /** A backup of this cluster that asks for a verified full one. */
  public KvorumBackup backup(String name, Map<String, Object> status) {
    KvorumBackup backup = new KvorumBackup();
    backup.setMetadata(new ObjectMetaBuilder().withName(name).withUid(name).withCreationTimestamp("2026-05-01T00:00:00Z").build());
    backup.setSpec(Specs.of(Map.of("clusterRef", "c", "verify", true), KvorumBackupSpec.class));
    backup.setStatus(Specs.of(status, KvorumBackupStatus.class));
    backups.add(backup);
    return backup;
  }

  Scene namespaceEnds() {
    namespaceEnds = true;
    return this;
  }

  public Observation observe() {
    cluster.setStatus(KvorumClusterStatusBuilder.builder()
        .observedGeneration(1L).clusterID(clusterId()).version(version).currentAction(current).nextMemberOrdinal(10)
        .conditions(conditions).standby(storedStandby).memory(memory).build());
    List<KvorumMember> objects = members.values().stream().map(Scene::object).toList();
    List<ListedMember> list = members.values().stream().filter(one -> one.listed != null).map(one -> one.listed).toList();
    return new Observation(
        NOW, cluster, objects, present(one -> one.pod), Stream.concat(present(one -> one.claim).stream(), kept.stream()).toList(), List.copyOf(nodes.values()), operations, data,
        new Observation.Backups(backups, schedules, restoreSources, lostBackupClaims),
        new StoreState(
            present(one -> one.answer), listKnown && !list.isEmpty() ? Optional.of(new MemberList(CLUSTER, list)) : Optional.empty(), alarms, auth,
            comparison, failures, standby, quotas, MemberIdentity.disagreement(identities)),
        new Observation.Facts(template, templateByUser, config, true, missingSecrets, certificates, lease, 0, namespaceEnds, workloadProblems, turn, storageClassMissing, credentials, podRejection, false));
  }

  private String clusterId() {
    return status.getOrDefault("clusterID", Api.id(CLUSTER)).toString();
  }

  private <T> List<T> present(Function<One, T> part) {
    return members.values().stream().map(part).filter(found -> found != null).toList();
  }

  private static KvorumMember object(One one) {
    KvorumMember object = new KvorumMember();
    object.setMetadata(new ObjectMetaBuilder().withName(one.name).withDeletionTimestamp(one.deleted ? "2026-06-01T11:00:00Z" : null).build());
    List<String> peers = one.hasRun ? List.of(one.name + "=" + url(one.name)) : List.of();
    object.setSpec(new KvorumMemberSpec("c", one.name, one.ordinal, "token", url(one.name), peers, JoinMode.JOIN, one.name));
    object.setStatus(one.status);
    return object;
  }

  public Situation situation() {
    return new Situation(observe());
  }

  public Plan plan() {
    return new Planner().plan(observe());
  }

  /** The status that this plan leads to. */
  KvorumClusterStatus written() {
    Observation seen = observe();
    return StatusWriter.status(seen, new Planner().plan(seen));
  }
}
