package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.kubernetes.catalog.BackupObjects;
import io.kvorum.operator.cluster.certificates.CertificateKeeper;
import io.kvorum.operator.cluster.engine.ClusterRuntime;
import io.kvorum.operator.cluster.engine.RevisionStore;
import io.kvorum.operator.cluster.kubernetes.adoption.Adopter;
import io.kvorum.operator.cluster.kubernetes.adoption.AdoptionAnnotations;
import io.kvorum.operator.cluster.kubernetes.certificates.KubernetesSecrets;
import io.kvorum.operator.cluster.kubernetes.operation.OperationRecords;
import io.kvorum.operator.cluster.kubernetes.operation.RestoredOperations;
import io.kvorum.operator.cluster.kubernetes.operation.SignedRequests;
import io.kvorum.operator.cluster.kubernetes.placement.NodePlacement;
import io.kvorum.operator.cluster.kubernetes.revision.KubernetesRevisions;
import io.kvorum.operator.cluster.kubernetes.revision.PullSettings;
import io.kvorum.operator.cluster.kubernetes.revision.RolloutCoordinator;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.kubernetes.volume.ClaimCopies;
import io.kvorum.operator.cluster.kubernetes.volume.ClaimGrowth;
import io.kvorum.operator.cluster.kubernetes.volume.LocalVolumes;
import io.kvorum.operator.cluster.kubernetes.volume.StorageClasses;
import io.kvorum.operator.cluster.member.AuthAtStart;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.member.Revision.Effective;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.observe.Placement;
import io.kvorum.operator.cluster.observe.Successor;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StorageHealth;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.cluster.rule.placement.Rebalancing;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Applier;
import io.kvorum.operator.shared.kubernetes.Caches;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.Ownership;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.store.StoreState;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The members of one cluster as pods. The cluster, its members and its Secrets are read fresh before any write, the rest from informers. Not safe for several threads. */
public final class KubernetesRuntime implements ClusterRuntime {
  private static final int PASSWORD_BYTES = 24;

  /** A healthy cluster is reconciled after this time although nothing has changed, because a certificate may be due. */
  private static final Duration RECONCILE_AGAIN = Duration.ofMinutes(10);

  /** An idle cluster is read again after this time, for what no informer shows: a watch that hangs, or a kind that has none. */
  private static final Duration READ_AGAIN = Duration.ofMinutes(2);

  /** Among more nodes, an idle cluster looks for better ones only when it is reconciled. */
  private static final int FEW_NODES = 500;

  private final Installation installation;
  private final ClusterRef target;
  private final KubernetesClient client;
  private final RefusalTracker refusals;
  private final Writes writes;
  private final Applier applier;
  private final BaseObjects base;
  private final KubernetesSecrets secrets;
  private final CertificateKeeper certificates;
  private final Inspections inspections;
  private final AutoscalerAnnotations autoscaler;
  private final ClaimCopies copies;
  private final FinalBackupHold hold;
  private final ClaimGrowth growth;
  private final StorageClasses storageClasses;
  private final EventPublisher events;
  private final Adopter adopter;
  private final ClusterReader reader;
  private final OperationRecords operations;
  private final RolloutCoordinator rollouts;
  private final MemberLifecycle lifecycle;
  private final MemberPods memberPods;
  private final NodePlacement placement;
  private volatile StoreAccess access = StoreAccess.PLAIN;
  private KvorumCluster cluster;
  private KubernetesRevisions revisions;
  private List<KvorumMember> members = List.of();
  private List<KvorumMember> formerMembers = List.of();
  private Set<String> outdatedPods = Set.of();
  private List<PersistentVolumeClaim> seenClaims = List.of();
  private Optional<Boolean> seenAuth = Optional.empty();
  private Observation lastRead;
  private Instant readAt;
  private boolean fewNodes;
  private Optional<Map<String, String>> readVersions = Optional.empty();

  /** There is no such cluster any more. */
  public static final class GoneException extends RuntimeException {
    GoneException(ClusterRef target) {
      super(target.namespace() + "/" + target.name() + " is gone");
    }
  }

  public KubernetesRuntime(Installation installation, ClusterRef target) {
    this.installation = installation;
    this.target = target;
    this.client = installation.client();
    this.refusals = new RefusalTracker(installation.clock());
    this.applier = new Applier(client, refusals, installation.clock(), installation.caches()::version, this::recreated);
    this.writes = new Writes(client, refusals);
    this.base = new BaseObjects(client, refusals, applier, writes, installation.clock(), installation.namespace());
    this.secrets = new KubernetesSecrets(client, applier);
    this.certificates = new CertificateKeeper(secrets, new Issuer(installation.random()), installation.defaults(), installation.clock());
    this.inspections = new Inspections(client, writes, installation.clock());
    this.autoscaler = new AutoscalerAnnotations(writes);
    this.copies = new ClaimCopies(client, writes, installation.clock());
    this.hold = new FinalBackupHold(client, writes, installation.clock());
    this.growth = new ClaimGrowth(writes, installation.clock());
    this.storageClasses = new StorageClasses(client, writes);
    this.adopter = new Adopter(client, writes);
    this.reader = new ClusterReader(client, installation.caches(), installation.clock(), target, new LocalVolumes(client), growth);
    this.operations = new OperationRecords(client, installation.clock());
    this.rollouts = new RolloutCoordinator(installation, target);
    this.lifecycle = new MemberLifecycle(client, target, reader, writes, adopter, hold);
    this.memberPods = new MemberPods(client, reader, applier, writes, base);
    this.placement = new NodePlacement(name -> LocalVolumes.read(client, name));
    this.events = new EventPublisher(client, installation.clock(), installation.instance());
  }

  @Override
  public Observation surroundings() {
    // These come first, so that a change during the reads shows as a difference later.
    readVersions = installation.caches().versions(target.namespace(), target.name());
    readAt = installation.clock().instant();
    cluster = readCluster();
    refusals.observe(cluster);
    List<KvorumMember> labelled = readMembers();
    formerMembers = labelled.stream().filter(member -> Ownership.ofMember(member, cluster) == Ownership.Owner.FORMER).toList();
    members =
        labelled.stream()
            .filter(member -> Ownership.ofMember(member, cluster) == Ownership.Owner.OURS)
            .sorted(Comparator.comparing(member -> member.getSpec().ordinal()))
            .toList();
    secrets.useCached(Optional.empty());
    List<Pod> pods = pods();
    certificates.read(cluster);
    access = certificates.access(cluster);
    rollouts.observe(cluster, members, pods);
    revisions = new KubernetesRevisions(client, writes, cluster, members, pods, rollouts.defaults());
    List<PodState> podStates = pods.stream()
        .map(pod -> PullSettings.outdatedIfCorrected(pod, effective(pod.getMetadata().getName()).cluster(), rollouts.defaults()))
        .map(Surroundings::pod).toList();
    seenClaims = reader.claims(cluster, members);
    String template = TemplateHash.of(cluster, rollouts.defaults());
    outdatedPods = podStates.stream().filter(pod -> !pod.templateHash().equals(template)).map(PodState::member).collect(Collectors.toSet());
    List<Node> all = reader.nodes();
    fewNodes = all.size() <= FEW_NODES;
    List<NodeState> nodes = Surroundings.nodes(all, podStates, cluster.getSpec().podTemplate().tolerations());
    lastRead = new Observation(
        installation.clock().instant(), cluster, members, podStates, reader.claimStates(cluster, members, seenClaims, podStates, nodes), nodes,
        reader.operations().stream().flatMap(operation -> operations.admitted(cluster, operation).stream()).toList(),
        reports(), reader.backups(cluster, installation.restoreSources()), StoreState.UNKNOWN, facts(pods, seenClaims), AdoptionAnnotations.inventory(cluster, members, seenClaims, adopter.isOrphaned(cluster, members)))
        .withPlacement(placement(pods));
    return lastRead;
  }

  private KvorumCluster readCluster() {
    return Optional.ofNullable(client.resources(KvorumCluster.class).inNamespace(target.namespace()).withName(target.name()).get()).orElseThrow(() -> new GoneException(target));
  }

  private List<KvorumMember> readMembers() {
    return client.resources(KvorumMember.class).inNamespace(target.namespace()).withLabel(ClusterKeys.CLUSTER.name(), target.name()).list().getItems();
  }

  /** Only a reconcile reads the objects that have no informer. */
  private Duration reconcileInterval() {
    boolean unwatched = applier.hasUnwatched() || cluster.getSpec().wantsFinalBackup() || cluster.getSpec().protectedFromDeletion();
    return unwatched || !cluster.known().reason("Ready").equals("AllHealthy") ? READ_AGAIN : RECONCILE_AGAIN;
  }

  @Override
  public Optional<Observation> unchangedSurroundings() {
    Instant now = installation.clock().instant();
    Caches caches = installation.caches();
    boolean recent = readVersions.isPresent() && !now.isBefore(readAt) && now.isBefore(lastRead.at().plus(reconcileInterval()));
    if (!recent || !readVersions.equals(caches.versions(target.namespace(), target.name())) || !stillHold(lastRead.facts())) {
      return Optional.empty();
    }
    Optional<List<Secret>> cachedSecrets = caches.secrets(target.namespace(), target.name());
    if (!now.isBefore(readAt.plus(READ_AGAIN))) {
      readAt = now;
      var stored = client.resources(KvorumCluster.class).inNamespace(target.namespace()).withName(target.name()).getAsPartialObjectMetadata();
      if (stored == null || !stored.getMetadata().getResourceVersion().equals(cluster.getMetadata().getResourceVersion()) || !areCurrent(KvorumMember.class, members)) {
        return Optional.empty();
      }
      cachedSecrets = cachedSecrets.filter(cached -> areCurrent(Secret.class, cached));
    }
    Map<String, String> readSecrets = secrets.lastReadVersions();
    secrets.useCached(cachedSecrets);
    certificates.read(cluster);
    List<Node> own = lastRead.nodes().stream().flatMap(node -> caches.node(node.name()).stream()).toList();
    List<NodeState> nodes = Surroundings.nodes(own, lastRead.pods(), cluster.getSpec().podTemplate().tolerations());
    Observation seen = new Observation(
        now, cluster, members, lastRead.pods(), reader.claimStates(cluster, members, seenClaims, lastRead.pods(), nodes), nodes, reader.operations(),
        lastRead.data(), reader.backups(cluster, installation.restoreSources()), StoreState.UNKNOWN, lastRead.facts(), lastRead.inventory())
        .withPlacement(fewNodes ? placement(pods()) : lastRead.placement());
    // The plan does not show what applyBase would make of these.
    boolean same = secrets.lastReadVersions().equals(readSecrets) && seen.claims().equals(lastRead.claims()) && seen.placement().reachable().equals(lastRead.placement().reachable());
    return Optional.of(seen).filter(_ -> same && seen.operations().isEmpty() && own.stream().noneMatch(Node::isMarkedForDeletion));
  }

  /** Whether the API server has exactly these objects with the cluster's label. It sends only their metadata. */
  private <T extends HasMetadata> boolean areCurrent(Class<T> kind, List<T> known) {
    var stored = client.resources(kind).inNamespace(target.namespace()).withLabel(ClusterKeys.CLUSTER.name(), target.name()).listAsPartialObjectMetadata();
    return Caches.versions(stored.getItems()).equals(Caches.versions(known));
  }

  /** Facts that wait for time, for other clusters or for objects without an informer never count as unchanged. */
  private boolean stillHold(Observation.Facts facts) {
    return facts.holdsLease() && facts.configPublished() && outdatedPods.isEmpty() && facts.turn().isEmpty() && !facts.storageClassMissing()
        && facts.workloadProblems().equals(installation.caches().workloadProblems(target.namespace(), target.name()))
        && facts.credentials().equals(installation.caches().credentials(target.namespace(), target.name()));
  }

  private Placement placement(List<Pod> pods) {
    Instant now = installation.clock().instant();
    Map<String, PersistentVolumeClaim> claims = new HashMap<>();
    members.forEach(member -> seenClaims.stream().filter(claim -> claim.getMetadata().getName().equals(member.getSpec().volumeClaimName()))
        .forEach(claim -> claims.put(member.getSpec().memberName(), claim)));
    Optional<String> rejection =
        Rebalancing.mayBegin(cluster, now) ? podRejection(pods) : Optional.empty();
    return placement.observe(cluster, rollouts.defaults(), reader.nodes(), pods, claims, rejection, now);
  }

  @Override
  public Optional<RevisionStore> revisions() {
    return Optional.of(revisions);
  }

  /** Returns the cluster as this member must see it; an empty name stands for pods that are not members. */
  private Effective effective(String member) {
    return revisions.effective(member, cluster);
  }

  /** Directories are read only while the cluster has no quorum. */
  private List<Observation.DataReport> reports() {
    KvorumClusterStatus status = cluster.getStatus();
    if (status == null || status.memory().quorumLostSince().isEmpty()) {
      inspections.end(cluster);
      return List.of();
    }
    return inspections.reports(cluster, seenClaims);
  }

  @Override
  public Certificates certificates() {
    return certificates.facts(cluster, members);
  }

  private Observation.Facts facts(List<Pod> pods, List<PersistentVolumeClaim> claims) {
    return new Observation.Facts(
        TemplateHash.of(cluster, rollouts.defaults()), true, MemberConfig.sharedHash(cluster.getSpec()), base.configPublished(members, pods, this::effective),
        certificates.missing(cluster), certificates(), installation.leads().getAsBoolean(), rollouts.otherRollouts(),
        cluster.getMetadata().getDeletionTimestamp() != null && BackupObjects.namespaceEnds(client, target.namespace()),
        installation.caches().workloadProblems(target.namespace(), target.name()), rollouts.waitReason(), storageClasses.missing(cluster, members, claims),
        installation.caches().credentials(target.namespace(), target.name()),
        podRejection(pods.stream().filter(pod -> outdatedPods.contains(pod.getMetadata().getName())).toList()),
        cluster.getSpec().wantsAuth() && !Api.id(installation.caches().usersReconciledIn(target.namespace(), target.name())).equals(cluster.known().clusterID()));
  }

  private Optional<String> podRejection(List<Pod> replaced) {
    return memberPods.rejection(certificates.forNewPods(cluster), members, replaced, rollouts.defaults(), mayServe());
  }

  @Override
  public StoreState recognise(StoreState answers) {
    Map<String, Pod> pods = pods().stream().collect(Collectors.toMap(pod -> pod.getMetadata().getName(), pod -> pod, (one, other) -> one));
    String shared = MemberConfig.sharedHash(cluster.getSpec());
    return answers.withAnswers(
        answers.answers().stream()
            .map(answer -> hasItsConfig(answer, pods.get(answer.member())) ? answer.withConfigHash(shared) : answer)
            .toList());
  }

  private boolean hasItsConfig(StoreState.MemberAnswer answer, Pod pod) {
    return pod != null && find(answer.member()).filter(member -> MemberPods.reportsExpectedConfig(cluster, member, pod, answer)).isPresent();
  }

  /** How the operator shows itself to the store, as of the last pass. Any thread. */
  public StoreAccess access() {
    return access;
  }

  @Override
  public List<StoreAdmin.Endpoint> endpoints() {
    return memberPods.endpoints(cluster, members);
  }

  @Override
  public Map<String, String> metricsUrls() {
    return MemberPods.metricsUrls(Stream.concat(inspections.seen().stream(), pods().stream()));
  }

  @Override
  public Map<String, String> inspectionProblems() {
    return inspections.problems();
  }

  @Override
  public String peerUrl(String member) {
    return PodConfig.peerUrl(cluster, member);
  }

  @Override
  public void applyBase(Observation observation) {
    seenAuth = observation.store().authEnabled();
    if ((cluster.isMarkedForDeletion() && !isHeldByProtection(observation)) || !observation.facts().holdsLease()) {
      return;
    }
    // Their cluster is gone, so nobody else would free their names. Their volumes stay.
    formerMembers.stream()
        .filter(member -> member.isMarkedForDeletion() && member.hasFinalizer(Api.FINALIZER))
        .forEach(member -> RefusedException.tolerate(() -> writes.release(member, Api.FINALIZER)));
    if (Adopter.awaitsRestore(observation)) {
      return;
    }
    if (cluster.getSpec().wantsAuth()) {
      rootPassword();
    }
    adopter.apply(observation, pods(), seenClaims);
    RefusedException.tolerate(() -> storageClasses.remember(cluster, members, reader.cachedClaims()));
    certificates.apply(cluster, members, observation.pods(), observation.store());
    base.budget(cluster, members, VolumeHealth.tooFewCopies(new Situation(observation)));
    base.apply(cluster, members, pods(), this::effective, member -> certificates.stamp(cluster, member));
    correctImages(new Situation(observation));
    base.claims(cluster, reader.cachedClaims());
    autoscaler.apply(new Situation(observation), pods(), refusals.present(), installation.caches()::node);
    RefusedException.tolerate(() -> hold.apply(cluster, members));
    access = certificates.access(cluster);
    reader.cachedClaims().stream()
        .filter(claim -> target.name().equals(claim.getMetadata().getLabels().get(Names.INSTANCE)) && claim.getMetadata().getOwnerReferences().isEmpty())
        .forEach(claim -> RefusedException.tolerate(() -> writes.unlabel(claim, Names.INSTANCE)));
  }

  private void correctImages(Situation situation) {
    for (Pod pod : pods()) {
      String name = pod.getMetadata().getName();
      if (situation.member(name).filter(MemberView::podHoldsVolume).isPresent()) {
        Effective own = effective(name);
        RefusedException.tolerate(() -> memberPods.correctImage(pod, MemberPod.image(own.cluster(), own.defaults())));
      }
    }
  }

  /**
   * A protected cluster can stay in its deletion for long. It keeps its certificates renewed, and gets back what a deletion in the foreground took, once the
   * garbage collector has finished. That includes the metrics Service, by which a later orphan deletion is recognised.
   */
  private boolean isHeldByProtection(Observation seen) {
    return cluster.getSpec().protectedFromDeletion() && !cluster.hasFinalizer("foregroundDeletion") && !seen.inventory().orphaned() && !seen.facts().namespaceEnds();
  }

  @Override
  public KvorumCluster writeStatus(KvorumCluster changed) {
    rollouts.updatePermit(cluster, changed);
    if (Writes.changes(changed.getStatus(), cluster.getStatus())) {
      cluster = client.resource(changed).updateStatus();
    }
    cluster = adopter.record(cluster);
    return cluster;
  }

  @Override
  public void writeMember(KvorumMember changed) {
    KvorumMemberStatus before = find(changed.getMetadata().getName()).map(KvorumMember::getStatus).orElse(null);
    if (Writes.changes(changed.getStatus(), before)) {
      client.resource(changed).updateStatus();
    }
  }

  @Override
  public String requester(KvorumOperation operation) {
    return new SignedRequests(installation).requester(operation);
  }

  @Override
  public void writeOperation(KvorumOperation changed) {
    operations.write(Optional.of(cluster), changed, changed.getStatus());
    Map<String, String> annotations = RestoredOperations.missingAnnotations(changed);
    if (!annotations.isEmpty()) {
      RefusedException.tolerate(() -> writes.annotate(changed, annotations));
    }
  }

  @Override
  public void createMember(Action.CreateMember action) {
    lifecycle.create(cluster, action);
  }

  @Override
  public void adoptMember(Action.AdoptMember action) {
    lifecycle.adopt(cluster, action);
  }

  @Override
  public void orphanMembers() {
    lifecycle.orphan(cluster, members);
  }

  @Override
  public void startPod(Action.StartPod action) {
    KvorumMember member = find(action.member()).orElseThrow(() -> new IllegalStateException("no member object " + action.member()));
    inspections.release(cluster, action.member());
    Effective own = effective(action.member());
    memberPods.start(certificates.forNewPods(own.cluster()), members, member, action, own.defaults(), mayServe());
  }

  /** A pod goes behind the client Service only when the authentication that the cluster asks for is in force. */
  private boolean mayServe() {
    return !cluster.getSpec().wantsAuth() || (AuthAtStart.isInForce(cluster) && seenAuth.orElse(true));
  }

  @Override
  public Optional<Observation.ClaimState> currentClaim(String member) {
    return find(member).flatMap(one -> reader.currentClaim(cluster, one));
  }

  @Override
  public Optional<String> rejection(Successor successor) {
    boolean restart = successor.kind() == Successor.Kind.POD;
    Effective next = effective(restart ? successor.member() : "");
    List<Pod> running = pods().stream().filter(pod -> pod.getMetadata().getName().equals(successor.member())).toList();
    Optional<KvorumMember> replaced = find(successor.member()).filter(_ -> !restart);
    if (storageClasses.missing(cluster, replaced.stream().toList(), seenClaims)) {
      return Optional.of(StorageHealth.missingClass(new Situation(lastRead)));
    }
    return replaced.flatMap(member -> lifecycle.claimRejection(cluster, member, successor.kind() == Successor.Kind.MEMBER))
        .map(why -> "the API server would reject the new PVC: " + why)
        .or(() -> memberPods.rejection(certificates.forNewPods(next.cluster()), members, running, next.defaults(), mayServe())
            .map(why -> "the API server would reject the new pod: " + why));
  }

  @Override
  public void deletePod(String member, String uid) {
    writes.deletePod(target.namespace(), member, uid);
  }

  @Override
  public void serveClients(String member, boolean serve) {
    pods().stream()
        .filter(pod -> pod.getMetadata().getName().equals(member))
        .forEach(pod -> writes.label(pod, Map.of(ClusterKeys.SERVING.name(), Boolean.toString(serve))));
  }

  @Override
  public void growClaim(String member, long bytes) {
    claim(member).ifPresent(claim -> growth.ask(claim, cluster.getSpec().storage().size()));
  }

  private Optional<PersistentVolumeClaim> claim(String member) {
    return find(member).flatMap(one -> lifecycle.claim(cluster, one));
  }

  private List<Pod> pods() {
    return reader.pods(members);
  }

  private Optional<KvorumMember> find(String name) {
    return members.stream().filter(member -> member.getMetadata().getName().equals(name)).findFirst();
  }

  @Override
  public void releaseMember(String name, boolean keepClaim) {
    find(name).ifPresent(member -> lifecycle.release(cluster, member, keepClaim));
  }

  @Override
  public void inspectData(String member) {
    Effective served = effective("");
    find(member).ifPresent(one -> inspections.begin(served.cluster(), one, served.defaults()));
  }

  @Override
  public void copyClaim(String member) {
    KvorumMember one = find(member).orElseThrow();
    String id = one.getStatus() == null ? "" : one.getStatus().memberID();
    claim(member).ifPresent(claim -> copies.copy(cluster, member, claim, id));
  }

  @Override
  public void createBackup(BackupAction.CreateBackup backup) {
    BackupObjects.create(writes, target.namespace(), backup);
  }

  @Override
  public void deleteBackup(BackupAction.DeleteBackup backup) {
    BackupObjects.delete(client, target.namespace(), backup);
  }

  @Override
  public void verifyBackup(String backup, String request) {
    BackupObjects.verify(client, target.namespace(), backup, request);
  }

  @Override
  public void rotateCertificates(Authority.Phase phase) {
    certificates.rotate(cluster, members, phase);
  }

  @Override
  public String rootPassword() {
    return certificates
        .rootPassword()
        .wanted(cluster)
        .orElseGet(
            () -> {
              byte[] random = new byte[PASSWORD_BYTES];
              installation.random().nextBytes(random);
              try {
                certificates.rootPassword().createIfManaged(
                    cluster, certificates.standby().rootPassword(cluster).orElse(Base64.getUrlEncoder().withoutPadding().encodeToString(random)));
              } catch (RefusedException e) {
                return ""; // noted already
              }
              return certificates.rootPassword().wanted(cluster).orElse("");
            });
  }

  @Override
  public Optional<String> unprovenRootPassword() {
    return certificates.rootPassword().unproven(cluster);
  }

  @Override
  public void rootPasswordTaken(String password) {
    certificates.rootPassword().saveProven(cluster, password);
    access = certificates.access(cluster);
  }

  @Override
  public List<Refusal> refusals() {
    return refusals.present();
  }

  @Override
  public void refused(Refusal refusal) {
    refusals.note(refusal);
  }

  /** Once for each object and each way to be wrong: numbers in it change, such as how much of a quota is used. */
  @Override
  public void publishOnce(PlannedEvent event) {
    events.publishOnce(event, cluster, RefusalTracker.pattern(event.message()));
  }

  private void recreated(String object) {
    publish(new PlannedEvent(EventReason.OBJECT_RECREATED, "", "the " + object + " was deleted, and the operator has created it again; find out what deleted it"));
  }

  @Override
  public void finishDeletion() {
    lifecycle.finishDeletion(cluster, members);
  }

  @Override
  public void publish(PlannedEvent event) {
    events.publish(event, find(event.member()).map(HasMetadata.class::cast).orElse(cluster));
  }
}
