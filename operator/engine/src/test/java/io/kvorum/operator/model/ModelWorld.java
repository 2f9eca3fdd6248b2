package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.cluster.engine.ClusterRuntime;
import io.kvorum.operator.cluster.engine.RevisionStore;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.cluster.member.SeedRestore;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.cluster.observe.Inventory;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Observation.DataReport;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.observe.Placement;
import io.kvorum.operator.cluster.observe.Successor;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.grpc.ProgressReport;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.store.RepairReport;
import io.kvorum.operator.shared.store.StoreState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Objects, pods, volumes and nodes of one cluster, without Kubernetes. Whatever must never happen fails the test at the moment it is done. */
final class ModelWorld implements ClusterRuntime, RevisionStore {
  /** The kinds of successors that fail their dry run. */
  Set<Successor.Kind> rejectedSuccessors = Set.of();

  /** A pod. */
  static final class Pod {
    String uid;
    String hash;
    String version;
    String node;
    StartMode mode;
    Optional<SeedRestore> restore = Optional.empty();
    int notReadyFor;
    int goneIn = -1;
    boolean serves;
    boolean broken;
    /** The configuration in its file, which the process reads at each start and reload. */
    String file;
    /** The process has started with a file that it rejects, and exits until the file changes. */
    boolean rejectsFile;
    boolean demandsCertificates;
    /** Evicted: it never runs again. */
    boolean ended;
    /** It has filled its volume from a backup, and has completed. */
    boolean restored;
    Instant created;
  }

  /** A volume with its claim. */
  static final class Claim {
    boolean lost;
    /** The PVC was deleted, and only its pod keeps it. */
    boolean terminating;
    /** The PV was deleted, and only its PVC keeps it. */
    boolean volumeTerminating;
    long requested;
    String storageClass;
    boolean copied;
    boolean used;
    /** From a backup: once, whatever starts on it later. */
    boolean made;
    /** The revision of the restored data, until a member has started with it. */
    Optional<Long> restoredRevision = Optional.empty();
    /** The member never runs on this volume again, and does not say why. */
    boolean faulty;
    /** The member exits at each start and reports damaged data. */
    boolean damaged;
    /** As in the PVC's annotation; 0 before it is recorded. */
    long clusterId;
    String creator;
    Instant created;
  }

  final Random random;
  final ModelStore store;
  final KvorumCluster cluster = new KvorumCluster();
  final Map<String, KvorumMember> members = new TreeMap<>();
  final Map<String, Pod> pods = new TreeMap<>();
  final Map<String, Claim> claims = new TreeMap<>();
  final Map<String, NodeState> nodes = new TreeMap<>();
  final Map<String, KvorumOperation> operations = new TreeMap<>();
  final Map<String, KvorumBackup> backups = new TreeMap<>();

  /** Present in the tests that run the real planners of backups. */
  Optional<ModelBackupOperator> backupOperator = Optional.empty();

  final List<DataReport> data = new ArrayList<>();
  final List<PlannedEvent> events = new ArrayList<>();

  /** Whether a broken pod waits for its image instead of crashing. */
  boolean imageMissing;
  String rejectedTemplate = "none";
  final Map<String, String> configs = new HashMap<>();
  final Set<String> ordinals = new HashSet<>();
  /** The members whose PVC was retained when they were released. */
  final Set<String> keptClaims = new TreeSet<>();
  /** A pod of one of these templates never starts. */
  final Set<String> badTemplates = new HashSet<>();
  /** A running member refuses to reload one of these, and a process does not start with it. */
  final Set<String> badConfigs = new HashSet<>();
  /** Present in the tests that model certificates. */
  Optional<ModelTrust> trust = Optional.empty();

  /** Present in the tests that model where pods and volumes are. */
  Optional<ModelScheduler> scheduler = Optional.empty();

  final ModelDisruptions disruptions = new ModelDisruptions(this);

  String template = "t0";
  /** Whether the template stands for spec.tls, which is not part of a revision. */
  boolean templateIsTls;
  String config = "c0";
  /** As in the annotations of the KvorumCluster and its KvorumMembers. */
  Optional<RevisionRecord> revisionRecord = Optional.empty();
  Instant now = Instant.parse("2026-01-01T00:00:00Z");
  boolean faults;
  boolean deleted;
  int claimQuota = Integer.MAX_VALUE;
  /** As in the annotation of the KvorumCluster. */
  long recordedClusterId;
  /** A member whose process never comes up, empty for none. */
  String neverRuns = "";

  /** A member whose pod for a restore finds no node, empty for none. */
  String unschedulable = "";

  /** Why no backup can be restored, empty if they can. */
  String unreadableBackups = "";

  /** Whether the reconcile of the users is behind. */
  boolean usersOutdated;
  /** What the members report on their metrics ports. */
  final Map<String, ProgressReport> progress = new HashMap<>();

  final Map<String, RepairReport> repairs = new HashMap<>();

  /** Members whose inspection cannot run, with the reason. */
  final Map<String, String> uninspectable = new HashMap<>();
  private Set<String> mute = Set.of();
  private int uids;
  /** Voters whose pods we have taken down and that do not run again yet. */
  private final Set<String> down = new TreeSet<>();

  ModelWorld(Random random, KvorumClusterSpec spec) {
    this.random = random;
    this.store = new ModelStore(this, random);
    cluster.setMetadata(new ObjectMetaBuilder().withName("c").withUid("uid-1").withGeneration(1L).withCreationTimestamp(now.toString()).build());
    cluster.setSpec(spec);
    for (int i = 0; i < 6; i++) {
      nodes.put("node" + i, new NodeState("node" + i, "zone" + i % 3, true, true, false, false));
    }
  }

  Instant now() {
    return now;
  }

  boolean running(String name) {
    return started(name) && pods.get(name).restore.isEmpty();
  }

  private boolean started(String name) {
    Pod pod = pods.get(name);
    return pod != null && trust.map(model -> model.hasFiles(name)).orElse(true) && isUsable(claims.get(name)) && !name.equals(neverRuns) && pod.goneIn < 0 && pod.notReadyFor == 0 && !pod.broken && !pod.rejectsFile && !pod.ended && !pod.node.isEmpty() && nodes.get(pod.node).ready();
  }

  private static boolean isUsable(Claim claim) {
    return claim == null || !(claim.faulty || claim.damaged || claim.lost);
  }

  private Optional<Observation.Termination> termination(String name) {
    String log = "{\"level\":\"fatal\",\"msg\":\"data is damaged; replace this member\",\"error\":\"the log is damaged\",\"data-state\":\"damaged\"}\n";
    return Optional.ofNullable(claims.get(name)).filter(claim -> claim.damaged || claim.faulty)
        .map(claim -> new Observation.Termination("Error", 1, claim.damaged ? log : "{\"level\":\"fatal\",\"msg\":\"Input/output error\",\"data-state\":\"unknown\"}", now));
  }

  boolean otherClass(Claim claim) {
    String wanted = cluster.getSpec().storage().storageClassName();
    return wanted != null && !wanted.equals(claim.storageClass);
  }

  boolean mute(String name) {
    return mute.contains(name);
  }

  String version(String name) {
    return pods.get(name).version;
  }

  String configOf(String name) {
    return configs.getOrDefault(name, config);
  }

  void reloaded(String name) {
    if (!badConfigs.contains(pods.get(name).file)) {
      configs.put(name, pods.get(name).file);
    }
  }

  /** The members whose pod or configuration file is of a revision that never starts. */
  Set<String> reachedByBadRevision() {
    return pods.keySet().stream().filter(name -> badTemplates.contains(pods.get(name).hash) || badConfigs.contains(pods.get(name).file)).collect(Collectors.toSet());
  }

  boolean refuses() {
    return faults && random.nextInt(10) == 0;
  }

  /** Voters that we have taken down. */
  Set<String> down() {
    down.removeIf(name -> running(name) || !store.list.containsKey(name));
    return down;
  }

  /** Deletes a PVC as Kubernetes does: it stays while its pod exists, then vanishes with its data, and no new pod can use it. */
  void deleteClaim(String member) {
    Optional.ofNullable(claims.get(member)).ifPresent(claim -> claim.terminating = true);
    collectClaims();
  }

  private void collectClaims() {
    claims.entrySet().removeIf(claim -> claim.getValue().terminating && !pods.containsKey(claim.getKey()));
  }

  void tick(int seconds) {
    now = now.plusSeconds(seconds);
    pods.forEach((name, pod) -> {
      if (pod.notReadyFor > 0 || pod.rejectsFile) {
        pod.rejectsFile = badConfigs.contains(pod.file);
        reloaded(name);
      }
      if (pod.notReadyFor > 0) {
        pod.notReadyFor--;
      }
      // Only the kubelet can confirm that a pod has stopped.
      if (pod.goneIn > 0 && (pod.node.isEmpty() || nodes.get(pod.node).ready())) {
        pod.goneIn--;
      }
    });
    pods.values().removeIf(pod -> pod.goneIn == 0);
    collectClaims();
    trust.ifPresent(ModelTrust::tick);
    mute = faults && random.nextInt(6) == 0 && !pods.isEmpty() ? Set.of(pods.keySet().iterator().next()) : Set.of();
    pods.forEach((name, pod) -> {
      if (running(name) && pod.mode == StartMode.NEW && store.clusterId == 0) {
        store.form(name, peerUrl(name));
      }
      if (started(name) && pod.restore.isPresent() && unreadableBackups.isEmpty()) {
        SeedRestore restore = pod.restore.get();
        claims.get(name).restoredRevision = Optional.of(restore.revision().orElse(ModelBackups.revisionOf(this, restore.id())) + restore.revisionBump());
        pod.restored = true;
      }
      if (running(name) && claims.containsKey(name) && claims.get(name).restoredRevision.isPresent() && !claims.get(name).made) {
        claims.get(name).made = true;
        assertThat(pods.keySet()).as("nobody of the old cluster runs beside a restored member")
            .allMatch(other -> other.equals(name) || (pods.get(other).goneIn >= 0 && !nodes.get(pods.get(other).node).ready()));
        store.restored(name, peerUrl(name), claims.get(name).restoredRevision.get());
      }
      if (running(name) && pod.mode == StartMode.FORCE_NEW_CLUSTER && store.list.size() > 1) {
        store.force(name);
        pod.mode = StartMode.EXISTING;
      }
    });
    store.tick();
    if (backupOperator.isEmpty()) {
      ModelBackups.tick(this);
    }
    down();
  }

  @Override
  public Observation surroundings() {
    List<PodState> podStates = new ArrayList<>();
    pods.forEach((name, pod) -> podStates.add(new PodState(
        name, pod.uid, pod.created, pod.hash, pod.version, running(name) && (store.list.containsKey(name)), !pod.broken && !pod.rejectsFile && isUsable(claims.get(name)), pod.goneIn >= 0, pod.node,
        pod.ended ? "Evicted" : pod.broken && imageMissing ? "ImagePullBackOff" : pod.broken || pod.rejectsFile ? "CrashLoopBackOff" : "", 0, pod.serves, pod.ended, pod.broken && imageMissing ? "ImagePullBackOff" : "", termination(name), 0, "")));
    podStates.replaceAll(this::withRestore);
    podStates.removeIf(pod -> !members.containsKey(pod.member()));
    List<ClaimState> claimStates = new ArrayList<>();
    claims.keySet().forEach(name -> claimStates.add(currentClaim(name).orElseThrow()));
    List<KvorumOperation> open =
        operations.values().stream().filter(operation -> operation.getStatus() == null || !operation.getStatus().phase().isFinal()).toList();
    return new Observation(
        now, cluster, List.copyOf(members.values()), podStates, claimStates, List.copyOf(nodes.values()), open, data, new Observation.Backups(List.copyOf(backups.values()), backupOperator.map(model -> model.schedule).stream().toList()), StoreState.UNKNOWN,
        new Observation.Facts(template, true, config, true, List.of(), Certificates.NONE, true, 0, false, List.of(), "", false, Optional.empty(),
            Optional.of("no RuntimeClass").filter(_ -> template.equals(rejectedTemplate)), usersOutdated), inventory())
        .withPlacement(scheduler.map(ModelScheduler::observe).orElse(Placement.NONE));
  }

  private PodState withRestore(PodState state) {
    Pod pod = pods.get(state.member());
    boolean pending = state.member().equals(unschedulable);
    if (pod.restore.isEmpty() || !(pending || pod.restored || (started(state.member()) && !unreadableBackups.isEmpty()))) {
      return state;
    }
    String word = pending ? "Unschedulable" : pod.restored ? "Restored" : "RestoreFailed";
    return new PodState(
        state.member(), pod.uid, pod.created, pod.hash, pod.version, false, false, state.terminating(), pod.node,
        pod.restored ? word : word + ": " + unreadableBackups, 0, false, pod.restored, word);
  }

  @Override
  public Optional<RevisionStore> revisions() {
    return Optional.of(this);
  }

  @Override
  public Revision wanted() {
    return new Revision(Map.of("version", cluster.acceptedVersion(), "template", templateIsTls ? "" : template, "config", config), templateIsTls ? "" : template);
  }

  @Override
  public String templateHash(Revision revision) {
    return templateIsTls ? template : (String) revision.spec().get("template");
  }

  private static String configHash(Revision revision) {
    return (String) revision.spec().get("config");
  }

  private Revision revisionOf(String member) {
    return revisionRecord.filter(record -> !record.allows(member, cluster, wanted())).map(RevisionRecord::served).orElseGet(this::wanted);
  }

  @Override
  public boolean hasUnhashedSettings(String member) {
    return true;
  }

  @Override
  public Optional<RevisionRecord> read() {
    return revisionRecord;
  }

  @Override
  public void write(RevisionRecord record) {
    revisionRecord = Optional.of(record);
  }

  @Override
  public Optional<ClaimState> currentClaim(String name) {
    return Optional.ofNullable(claims.get(name)).map(claim -> new ClaimState(
        name, name, name, true, claim.lost, claim.terminating, claim.requested, claim.requested, false, claim.copied, Optional.empty(), otherClass(claim),
        claim.volumeTerminating));
  }

  private Inventory inventory() {
    List<Inventory.Volume> volumes = new ArrayList<>();
    claims.forEach((name, claim) -> volumes.add(
        new Inventory.Volume(name, name, Inventory.State.LIVE, claim.clusterId, claim.creator, Inventory.BootstrapMatch.SAME, "", claim.created)));
    volumes.removeIf(volume -> claims.get(volume.name()).terminating);
    return new Inventory(volumes, recordedClusterId, false);
  }

  @Override
  public void adoptMember(Action.AdoptMember action) {
    String name = action.member();
    KvorumMember member = new KvorumMember();
    member.setMetadata(new ObjectMetaBuilder().withName(name).build());
    member.setSpec(new KvorumMemberSpec(
        "c", name, Names.ordinalOf(name), action.clusterToken(), peerUrl(name), List.of(name + "=" + peerUrl(name)), KvorumMemberSpec.JoinMode.JOIN,
        action.claim().orElse(name + "-lost")));
    members.putIfAbsent(name, member);
  }

  @Override
  public StoreState recognise(StoreState answers) {
    return answers;
  }

  @Override
  public List<Endpoint> endpoints() {
    return members.keySet().stream().map(name -> new Endpoint(name, "http://client/" + name)).toList();
  }

  @Override
  public String peerUrl(String member) {
    return "http://peer/" + member;
  }

  @Override
  public void applyBase(Observation observation) {
    disruptions.applyBase(observation);
    trust.ifPresent(model -> model.apply(observation));
    pods.forEach((name, pod) -> {
      Revision own = revisionOf(name);
      if (pod.hash.equals(templateHash(own))) {
        pod.file = configHash(own);
      }
    });
    long id = cluster.getStatus() == null || recovering() ? 0 : Api.id(cluster.getStatus().clusterID());
    members.forEach((name, member) -> {
      if (id != 0 && claims.containsKey(name) && member.getStatus() != null && member.getStatus().role() != null) {
        claims.get(name).clusterId = id;
      }
    });
  }

  @Override
  public KvorumCluster writeStatus(KvorumCluster changed) {
    ReadyMessages.assertExplained(changed.getStatus().conditions());
    cluster.setStatus(changed.getStatus());
    return cluster;
  }

  @Override
  public void writeMember(KvorumMember member) {
    KvorumMember stored = members.get(member.getMetadata().getName());
    if (stored != null) {
      ReadyMessages.assertExplained(member.getStatus().conditions());
      stored.setStatus(member.getStatus());
    }
  }

  @Override
  public void writeOperation(KvorumOperation operation) {
    operations.get(operation.getMetadata().getName()).setStatus(operation.getStatus());
  }

  @Override
  public void createMember(Action.CreateMember action) {
    if (claims.size() >= claimQuota) {
      throw new RefusedException(new Refusal("PersistentVolumeClaim " + action.member(), true, EventReason.OBJECT_REFUSED, "exceeded quota"));
    }
    if (!members.containsKey(action.member())) {
      assertThat(ordinals.add(action.member())).as("%s is used once", action.member()).isTrue();
      KvorumMember member = new KvorumMember();
      member.setMetadata(new ObjectMetaBuilder().withName(action.member()).build());
      member.setSpec(new KvorumMemberSpec(
          "c", action.member(), action.ordinal(), action.clusterToken(), peerUrl(action.member()), List.of(), action.joinMode(), action.member()));
      members.put(action.member(), member);
    }
    claims.computeIfAbsent(action.member(), name -> {
      Claim claim = new Claim();
      claim.requested = cluster.getSpec().storage().bytes();
      claim.storageClass = cluster.getSpec().storage().storageClassName();
      claim.creator = cluster.getMetadata().getUid();
      claim.created = now;
      return claim;
    });
  }

  @Override
  public void startPod(Action.StartPod action) {
    collectClaims();
    if (pods.containsKey(action.member()) || !members.containsKey(action.member()) || !claims.containsKey(action.member())) {
      return;
    }
    if (templateHash(revisionOf(action.member())).equals(rejectedTemplate)) {
      return;
    }
    Claim claim = claims.get(action.member());
    ModelStore.Entry entry = store.list.get(action.member());
    if (action.mode() == StartMode.NEW) {
      assertThat(store.clusterId != 0 && !store.list.containsKey(action.member())).as("a second cluster").isFalse();
    } else if (entry != null && entry.started) {
      assertThat(claim.used).as("%s starts on the volume that it had", action.member()).isTrue();
    } else if (action.restore().isPresent()) {
      assertThat(claim.used && !members.get(action.member()).getSpec().initialPeers().contains(action.initialPeers().getFirst()))
          .as("%s is restored on a volume of its own", action.member()).isFalse();
    } else if (action.mode() == StartMode.EXISTING && claim.restoredRevision.isEmpty()) {
      assertThat(entry).as("%s starts after the cluster has accepted it", action.member()).isNotNull();
      assertThat(action.initialPeers()).as("initial peers of %s", action.member()).contains(action.member() + "=" + peerUrl(action.member()));
    }
    claim.used = true;
    KvorumMemberSpec spec = members.get(action.member()).getSpec();
    if (spec.initialPeers().isEmpty()) {
      members.get(action.member()).setSpec(new KvorumMemberSpec(
          "c", action.member(), spec.ordinal(), spec.clusterToken(), spec.peerURL(), action.initialPeers(), spec.joinMode(), action.member()));
    }
    Pod pod = new Pod();
    pod.uid = "pod-" + uids++;
    KvorumCluster started = trust.map(model -> model.keeper.forNewPods(cluster)).orElse(cluster);
    Revision own = revisionOf(action.member());
    pod.hash = started == cluster ? templateHash(own) : TemplateHash.of(started, ModelTrust.DEFAULTS);
    pod.demandsCertificates = started.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED;
    pod.version = own.version();
    pod.mode = action.mode();
    pod.restore = action.restore();
    pod.notReadyFor = 1 + random.nextInt(4);
    pod.broken = badTemplates.contains(pod.hash);
    pod.file = configHash(own);
    pod.serves = false;
    pod.created = now;
    List<String> usable = nodes.values().stream().filter(node -> node.ready() && !node.cordoned()).map(NodeState::name).toList();
    pod.node = usable.isEmpty() ? "node0" : usable.get(random.nextInt(usable.size()));
    scheduler.ifPresent(model -> pod.node = model.schedule(action.member()));
    pods.put(action.member(), pod);
    configs.put(action.member(), pod.file);
  }

  @Override
  public Optional<String> rejection(Successor successor) {
    return Optional.of("exceeded quota").filter(_ -> rejectedSuccessors.contains(successor.kind()));
  }

  @Override
  public void deletePod(String member, String uid) {
    Pod pod = pods.get(member);
    if (pod == null || !pod.uid.equals(uid) || pod.goneIn >= 0) {
      return;
    }
    boolean votes = store.list.containsKey(member) && !store.list.get(member).learner;
    assertThat(votes && claims.containsKey(member) && claims.get(member).terminating && !store.undoRestore.containsKey(member) && !cluster.isMarkedForDeletion())
        .as("%s votes, and its PVC vanishes with the pod that is deleted", member).isFalse();
    if (pod.ended) {
      pods.remove(member);
      return;
    }
    ModelStore.Entry entry = store.list.get(member);
    boolean everything = cluster.getSpec().hibernated() || cluster.getMetadata().getDeletionTimestamp() != null || recovering();
    if (entry != null && !entry.learner && store.up(member) && !everything && store.voters() > 1 && store.quorum()) {
      assertThat(store.upVoters() - 1).as("quorum without %s, whose pod is deleted", member).isGreaterThanOrEqualTo(store.voters() / 2 + 1);
      assertThat(store.leads(member)).as("%s leads and its pod is deleted", member).isFalse();
      assertThat(backups.values()).as("no backup is read from %s, whose pod is deleted", member)
          .noneMatch(backup -> backup.known().phase() == KvorumBackupStatus.Phase.RUNNING && backup.known().source().equals(member));
      assertThat(down()).as("one at a time, and now %s", member).isEmpty();
      assertThat(store.list.values().stream().filter(other -> other.learner)).as("no restart of %s while a member joins", member).isEmpty();
      down.add(member);
    }
    pod.goneIn = 1 + random.nextInt(4);
  }

  private boolean recovering() {
    return cluster.getStatus().currentAction() != null
        && (cluster.getStatus().currentAction().type() == CurrentAction.Type.RECOVER_QUORUM
            || cluster.getStatus().currentAction().type() == CurrentAction.Type.RESTORE_IN_PLACE);
  }

  @Override
  public void serveClients(String member, boolean serve) {
    if (pods.containsKey(member)) {
      pods.get(member).serves = serve;
    }
    if (serve && store.undoRestore.containsKey(member)) {
      store.undoRestore = Map.of();
    }
  }

  @Override
  public void growClaim(String member, long bytes) {
    claims.get(member).requested = bytes;
  }

  @Override
  public void releaseMember(String member, boolean keepClaim) {
    if (pods.containsKey(member)) {
      assertThat(pods.get(member).goneIn).as("%s is released after its pod was deleted", member).isNotNegative();
      assertThat(store.list).as("%s is released while its pod exists only after it has left the cluster", member).doesNotContainKey(member);
      pods.remove(member);
    }
    assertThat(store.list.containsKey(member) && !recovering() && store.clusterId != 0 && !store.list.get(member).learner)
        .as("%s is released while it votes", member).isFalse();
    if (keepClaim) {
      keptClaims.add(member);
    }
    claims.remove(member);
    members.remove(member);
    store.undoRestore.getOrDefault(member, () -> {}).run();
    // Without one of its members, the old cluster cannot come back.
    store.undoRestore = Map.of();
  }

  @Override
  public Map<String, String> metricsUrls() {
    return members.keySet().stream().collect(Collectors.toMap(name -> name, name -> "http://metrics/" + name));
  }

  @Override
  public Map<String, String> inspectionProblems() {
    return uninspectable;
  }

  @Override
  public void inspectData(String member) {
    if (uninspectable.containsKey(member)) {
      return;
    }
    ModelStore.Entry entry = store.list.get(member);
    Claim claim = claims.get(member);
    boolean readable = entry != null && claim != null && !claim.lost;
    data.add(new DataReport(member, now, readable, readable ? store.term : 0, readable ? entry.applied : 0, readable ? entry.applied : 0));
  }

  @Override
  public void copyClaim(String member) {
    claims.get(member).copied = true;
  }

  @Override
  public void createBackup(BackupAction.CreateBackup wanted) {
    backupOperator.ifPresent(model -> model.create(wanted));
    backups.computeIfAbsent(wanted.name(), name -> {
      KvorumBackup backup = new KvorumBackup();
      backup.setMetadata(new ObjectMetaBuilder().withName(name).withUid(name).withCreationTimestamp(now.toString()).withLabels(wanted.labels()).build());
      backup.setSpec(wanted.spec());
      return backup;
    });
  }

  @Override
  public void deleteBackup(BackupAction.DeleteBackup backup) {
    backups.remove(backup.name());
  }

  @Override
  public void verifyBackup(String backup, String request) {
    backups.get(backup).getMetadata().setAnnotations(Map.of(BackupKeys.VERIFY.name(), request));
  }

  @Override
  public void rotateCertificates(Authority.Phase phase) {
    trust.ifPresent(model -> model.keeper.rotate(cluster, List.copyOf(members.values()), phase));
  }

  @Override
  public Certificates certificates() {
    return trust.map(model -> model.keeper.facts(cluster, List.copyOf(members.values()))).orElse(Certificates.NONE);
  }

  @Override
  public String rootPassword() {
    return "secret";
  }

  @Override
  public void finishDeletion() {
    assertThat(pods).as("everything stops before anything is deleted").isEmpty();
    members.clear();
    claims.clear();
    deleted = true;
  }

  @Override
  public void publish(PlannedEvent event) {
    events.add(event);
  }
}
