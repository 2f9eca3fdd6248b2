package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.api.Api;
import io.kvorum.operator.api.BootstrapSpec;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumClusterStatus;
import io.kvorum.operator.api.KvorumMember;
import io.kvorum.operator.api.KvorumMemberSpec;
import io.kvorum.operator.api.KvorumMemberStatus;
import io.kvorum.operator.api.KvorumOperation;
import io.kvorum.operator.api.StorageSpec;
import io.kvorum.operator.backup.BackupAction;
import io.kvorum.operator.certificates.Issuer;
import io.kvorum.operator.desired.AuthAtStart;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.MemberConfig;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.PodConfig;
import io.kvorum.operator.desired.Storage;
import io.kvorum.operator.desired.TemplateHash;
import io.kvorum.operator.event.PlannedEvent;
import io.kvorum.operator.observe.Observation;
import io.kvorum.operator.observe.Observation.Certificates;
import io.kvorum.operator.observe.Observation.ClaimState;
import io.kvorum.operator.observe.Observation.NodeState;
import io.kvorum.operator.observe.Observation.PodState;
import io.kvorum.operator.observe.StoreState;
import io.kvorum.operator.plan.Action;
import io.kvorum.operator.runtime.CertificateKeeper;
import io.kvorum.operator.runtime.ClusterRuntime;
import io.kvorum.operator.runtime.Owners;
import io.kvorum.operator.runtime.RefusedException;
import io.kvorum.operator.status.Refusal;
import io.kvorum.operator.store.StoreAccess;
import io.kvorum.operator.store.StoreAdmin;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The members of one cluster as pods. The cluster and its members are read fresh in each pass, the rest from informers. Not safe for several threads. */
public final class KubernetesRuntime implements ClusterRuntime {
  private static final int PASSWORD_BYTES = 24;

  private final Installation installation;
  private final Target target;
  private final KubernetesClient client;
  private final RefusalTracker refusals;
  private final Applier applier;
  private final Writes writes;
  private final BaseObjects base;
  private final CertificateKeeper certificates;
  private final Inspections inspections;
  private final ClaimCopies copies;
  private final FinalBackupHold hold;
  private final ClaimGrowth growth;
  private final StorageClasses storageClasses;
  private final EventPublisher events;
  private final Adopter adopter;
  private final LocalVolumes localVolumes;
  private volatile StoreAccess access = StoreAccess.PLAIN;
  private KvorumCluster cluster;
  private List<KvorumMember> members = List.of();
  private List<KvorumMember> formerMembers = List.of();
  private StagedImageRollout.Choice choice;
  private List<PersistentVolumeClaim> seenClaims = List.of();
  private Optional<Boolean> seenAuth = Optional.empty();
  private int seenRollouts;

  /** Which cluster. */
  public record Target(String namespace, String name) {}

  /**
   * What all clusters share.
   *
   * @param instance name of this operator's pod
   * @param leads whether this process holds the lease at the moment
   * @param rollouts which clusters are being rolled
   * @param namespace of the operator's pod; empty outside of Kubernetes
   */
  public record Installation(
      KubernetesClient client, Caches caches, Defaults defaults, Clock clock, SecureRandom random, String instance, BooleanSupplier leads, RolloutLimiter rollouts,
      String namespace) {
    public Installation(
        KubernetesClient client, Caches caches, Defaults defaults, Clock clock, SecureRandom random, String instance, BooleanSupplier leads, String namespace) {
      this(client, caches, defaults, clock, random, instance, leads, new RolloutLimiter(), namespace);
    }

    /** The only one: it needs no lease. */
    public Installation(KubernetesClient client, Caches caches, Defaults defaults, Clock clock, SecureRandom random, String instance) {
      this(client, caches, defaults, clock, random, instance, () -> true, "");
    }
  }

  /** There is no such cluster any more. */
  public static final class GoneException extends RuntimeException {
    GoneException(Target target) {
      super(target.namespace() + "/" + target.name() + " is gone");
    }
  }

  /** Other clusters took the last places while this one decided to be rolled: no member was touched, and the next pass sees them. */
  public static final class RolloutLimitException extends RuntimeException {
    RolloutLimitException(Target target) {
      super(target.namespace() + "/" + target.name() + " waits until other clusters have been updated");
    }
  }

  public KubernetesRuntime(Installation installation, Target target) {
    this.installation = installation;
    this.choice = new StagedImageRollout.Choice(installation.defaults(), "");
    this.target = target;
    this.client = installation.client();
    this.refusals = new RefusalTracker(installation.clock());
    this.applier = new Applier(client, refusals, installation.clock());
    this.writes = new Writes(client, refusals);
    this.base = new BaseObjects(client, refusals, applier, writes, installation.clock(), installation.namespace());
    this.certificates = new CertificateKeeper(new KubernetesSecrets(client, applier), new Issuer(installation.random()), installation.defaults(), installation.clock());
    this.inspections = new Inspections(client, writes, installation.clock());
    this.copies = new ClaimCopies(client, writes, installation.clock());
    this.hold = new FinalBackupHold(client, writes, installation.clock());
    this.growth = new ClaimGrowth(writes, installation.clock());
    this.storageClasses = new StorageClasses(client, writes);
    this.adopter = new Adopter(client, writes);
    this.localVolumes = new LocalVolumes(client);
    this.events = new EventPublisher(client, installation.clock(), installation.instance());
  }

  @Override
  public Observation surroundings() {
    cluster = client.resources(KvorumCluster.class).inNamespace(target.namespace()).withName(target.name()).get();
    if (cluster == null) {
      throw new GoneException(target);
    }
    List<KvorumMember> labelled = client.resources(KvorumMember.class).inNamespace(target.namespace()).withLabel(Names.CLUSTER, target.name()).list().getItems();
    formerMembers = labelled.stream().filter(member -> Ownership.ofMember(member, cluster) == Ownership.Owner.FORMER).toList();
    members =
        labelled.stream()
            .filter(member -> Ownership.ofMember(member, cluster) == Ownership.Owner.OURS)
            .sorted(Comparator.comparing(member -> member.getSpec().ordinal()))
            .toList();
    certificates.read(cluster);
    access = certificates.access(cluster);
    List<Pod> pods = pods();
    choice = repository(pods);
    List<PodState> podStates = pods.stream().map(Surroundings::pod).toList();
    seenClaims = claims();
    List<NodeState> nodes = Surroundings.nodes(installation.caches().nodes(), podStates, cluster.getSpec().podTemplate().tolerations());
    seenRollouts = installation.rollouts().countOthers(cluster.getMetadata().getUid(), rolling(), installation.clock().instant());
    return new Observation(
        installation.clock().instant(), cluster, members, podStates, claimStates(seenClaims, podStates, nodes), nodes, operations(), reports(), backups(),
        StoreState.UNKNOWN, facts(pods, seenClaims), AdoptionAnnotations.inventory(cluster, members, seenClaims, adopter.isOrphaned(cluster, members)));
  }

  private StagedImageRollout.Choice repository(List<Pod> pods) {
    Defaults defaults = installation.defaults();
    Caches caches = installation.caches();
    return StagedImageRollout.previousImage(defaults, cluster, members, pods)
        .map(kept -> StagedImageRollout.of(defaults, caches.clusters(), caches.pods(), installation.clock().instant()).choose(cluster, kept, pods))
        .orElseGet(() -> new StagedImageRollout.Choice(defaults, ""));
  }

  /** What the members serve from is what they go on with until their cluster's turn comes, also when all of their pods are gone by then. */
  private void rememberImages() {
    List<Pod> pods = pods();
    String template = TemplateHash.of(cluster, choice.defaults());
    // A pod of an earlier release that has this template hash was asked for with this image.
    pods.stream()
        .filter(pod -> Surroundings.annotation(pod, Names.IMAGE).isEmpty() && Surroundings.annotation(pod, Names.TEMPLATE_HASH).equals(template))
        .forEach(pod -> writes.annotate(pod, Map.of(Names.IMAGE, MemberPod.image(cluster, choice.defaults()))));
    for (KvorumMember member : members) {
      StagedImageRollout.servingImage(member, pods)
          .filter(repository -> !repository.equals(Surroundings.annotation(member, StagedImageRollout.LAST_IMAGE)))
          .ifPresent(repository -> writes.annotate(member, Map.of(StagedImageRollout.LAST_IMAGE, repository)));
    }
  }

  /** Those of the members: a copy that somebody made of one carries its labels too. */
  private List<Pod> pods() {
    return installation.caches().pods(target.namespace(), target.name()).stream()
        .filter(pod -> members.stream().anyMatch(member -> Adopter.isPodOf(member, pod)))
        .toList();
  }

  /** A member's claim that the informer does not show may be too new for it, or have lost its label: only the API server knows that one is gone. */
  private List<PersistentVolumeClaim> claims() {
    List<PersistentVolumeClaim> claims = new ArrayList<>(labelledClaims());
    for (KvorumMember member : members) {
      String name = member.getSpec().volumeClaimName();
      if (claims.stream().noneMatch(claim -> claim.getMetadata().getName().equals(name) && !claim.getMetadata().getLabels().containsKey(Names.FORMER_MEMBER))) {
        claims.removeIf(claim -> claim.getMetadata().getName().equals(name));
        claimNamed(name).map(claim -> Surroundings.labelled(claim, member)).ifPresent(claims::add);
      }
    }
    return claims;
  }

  /** Before a cluster has an id, a PVC that the informer has not seen yet could make it start empty beside its data. */
  private List<PersistentVolumeClaim> labelledClaims() {
    return AdoptionAnnotations.ofCluster(cluster).isEmpty()
        ? client.persistentVolumeClaims().inNamespace(target.namespace()).withLabel(Names.CLUSTER, target.name()).list().getItems()
        : installation.caches().claims(target.namespace(), target.name());
  }

  private List<ClaimState> claimStates(List<PersistentVolumeClaim> claims, List<PodState> pods, List<NodeState> nodes) {
    Instant now = installation.clock().instant();
    Set<String> placed =
        pods.stream().filter(pod -> nodes.stream().anyMatch(node -> node.present() && node.name().equals(pod.node()))).map(PodState::member).collect(Collectors.toSet());
    Set<String> unplaced =
        members.stream().map(KvorumMember::getSpec).filter(spec -> !placed.contains(spec.memberName())).map(KvorumMemberSpec::volumeClaimName).collect(Collectors.toSet());
    Set<String> gone = localVolumes.gone(claims.stream().filter(claim -> unplaced.contains(claim.getMetadata().getName())).toList(), installation.caches().nodes());
    return claims.stream()
        .filter(claim -> !ClaimCopies.isCopy(claim))
        .map(claim -> gone.contains(claim.getMetadata().getName()) ? new PersistentVolumeClaimBuilder(claim).editOrNewStatus().withPhase("Lost").endStatus().build() : claim)
        .map(claim -> Surroundings.claim(claim, claims, growth.problem(claim), StorageClasses.differs(cluster, claim), now))
        .toList();
  }

  private List<KvorumOperation> operations() {
    return installation.caches().operations(target.namespace(), target.name()).stream()
        .filter(operation -> operation.getStatus() == null || !operation.getStatus().phase().isFinal())
        .filter(operation -> !RestoredOperations.isRestored(operation))
        .sorted(Comparator.comparing(operation -> operation.getMetadata().getCreationTimestamp()))
        .toList();
  }

  private Observation.Backups backups() {
    return new Observation.Backups(installation.caches().backups(target.namespace()), installation.caches().schedules(target.namespace()));
  }

  /** Directories are read only while the cluster has no quorum. */
  private List<Observation.DataReport> reports() {
    KvorumClusterStatus status = cluster.getStatus();
    if (status == null || status.memory().quorumLostSince().isEmpty()) {
      inspections.end(cluster);
      return List.of();
    }
    return inspections.reports(cluster);
  }

  /** Uids of the clusters that are rolled, as far as the informers know. */
  private Set<String> rolling() {
    return installation.caches().clusters().stream().filter(StagedImageRollout::isRolling).map(one -> one.getMetadata().getUid()).collect(Collectors.toSet());
  }

  private Observation.Certificates certificateFacts() {
    Observation.Certificates facts = certificates.facts(cluster, members);
    return certificates.clientsUpdatedAt(cluster).filter(_ -> ClientSecrets.exist(client, cluster)).map(facts::waitingForClients).orElse(facts);
  }

  private Observation.Facts facts(List<Pod> pods, List<PersistentVolumeClaim> claims) {
    return new Observation.Facts(
        TemplateHash.of(cluster, choice.defaults()), true, MemberConfig.sharedHash(cluster.getSpec()), base.configPublished(cluster, members, pods),
        certificates.missing(cluster), certificateFacts(), installation.leads().getAsBoolean(), seenRollouts,
        cluster.getMetadata().getDeletionTimestamp() != null && BackupObjects.namespaceEnds(client, target.namespace()),
        installation.caches().workloadProblems(target.namespace(), target.name()), choice.waitReason(), storageClasses.missing(cluster, members, claims));
  }

  @Override
  public StoreState recognise(StoreState answers) {
    Map<String, Pod> pods = pods().stream().collect(Collectors.toMap(pod -> pod.getMetadata().getName(), pod -> pod, (one, other) -> one));
    String shared = MemberConfig.sharedHash(cluster.getSpec());
    return answers.withAnswers(
        answers.answers().stream()
            .map(answer -> certificates.recognise(cluster, answer))
            .map(answer -> hasItsConfig(answer, pods.get(answer.member())) ? answer.withConfigHash(shared) : answer)
            .toList());
  }

  private boolean hasItsConfig(StoreState.MemberAnswer answer, Pod pod) {
    return pod != null
        && find(answer.member())
            // A process reports the start options that it was started with.
            .map(member -> Stream.of(BaseObjects.beginning(pod), BaseObjects.nextBeginning(cluster, pod))
                .anyMatch(beginning -> PodConfig.options(cluster, member.getSpec(), beginning).hash().equals(answer.configHash())))
            .orElse(false);
  }

  /** How the operator shows itself to the store, as of the last pass. Any thread. */
  public StoreAccess access() {
    return access;
  }

  /** Members whose pod has an address: a name that cannot be resolved would only hold the pass up. */
  @Override
  public List<StoreAdmin.Endpoint> endpoints() {
    Set<String> addressed =
        pods().stream()
            .filter(pod -> pod.getStatus() != null && pod.getStatus().getPodIP() != null)
            .map(pod -> pod.getMetadata().getName())
            .collect(Collectors.toSet());
    return members.stream()
        .map(member -> member.getSpec().memberName())
        .filter(addressed::contains)
        .map(name -> new StoreAdmin.Endpoint(name, PodConfig.clientUrl(cluster, name)))
        .toList();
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
    RefusedException.tolerate(this::rememberImages);
    RefusedException.tolerate(() -> storageClasses.remember(cluster, members, installation.caches().claims(target.namespace(), target.name())));
    certificates.apply(cluster, members);
    base.apply(cluster, members, pods(), member -> certificates.stamp(cluster, member));
    base.claims(cluster, installation.caches().claims(target.namespace(), target.name()));
    RefusedException.tolerate(() -> hold.apply(cluster, members));
    access = certificates.access(cluster);
    installation.caches().claims(target.namespace(), target.name()).stream()
        .filter(claim -> target.name().equals(claim.getMetadata().getLabels().get(Names.INSTANCE)) && claim.getMetadata().getOwnerReferences().isEmpty())
        .forEach(claim -> RefusedException.tolerate(() -> writes.unlabel(claim, Names.INSTANCE)));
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
    takePlace(changed);
    if (Writes.changes(changed.getStatus(), cluster.getStatus())) {
      cluster = client.resource(changed).updateStatus();
    }
    cluster = adopter.record(cluster);
    return cluster;
  }

  private void takePlace(KvorumCluster changed) {
    String uid = changed.getMetadata().getUid();
    RolloutLimiter places = installation.rollouts();
    if (!StagedImageRollout.isRolling(changed)) {
      places.release(uid);
    } else if (StagedImageRollout.isRolling(cluster)) {
      places.renew(uid, installation.clock().instant());
    } else if (!places.tryAcquire(uid, seenRollouts, rolling(), installation.clock().instant())) {
      throw new RolloutLimitException(target);
    }
  }

  @Override
  public void writeMember(KvorumMember changed) {
    KvorumMemberStatus before = find(changed.getMetadata().getName()).map(KvorumMember::getStatus).orElse(null);
    if (Writes.changes(changed.getStatus(), before)) {
      client.resource(changed).updateStatus();
    }
  }

  @Override
  public void writeOperation(KvorumOperation changed) {
    client.resource(changed).updateStatus();
    Map<String, String> annotations = RestoredOperations.missingAnnotations(changed);
    if (!annotations.isEmpty()) {
      RefusedException.tolerate(() -> writes.annotate(changed, annotations));
    }
  }

  @Override
  public void createMember(Action.CreateMember action) {
    KvorumMember member = newMember(action.member());
    Optional<String> left =
        Optional.ofNullable(cluster.getSpec().bootstrap())
            .map(BootstrapSpec::volumeClaim)
            .filter(one -> action.joinMode() == KvorumMemberSpec.JoinMode.SEED && Names.memberOf(one).equals(action.member()));
    String claim = left.orElseGet(() -> Names.claim(action.member(), cluster.getMetadata().getUid()));
    member.setSpec(
        new KvorumMemberSpec(
            target.name(), action.member(), action.ordinal(), action.clusterToken(), peerUrl(action.member()), List.of(), action.joinMode(), claim));
    if (left.isEmpty()) {
      // The claim first: a member without one would have lost its data.
      writes.create(Storage.claim(cluster, action.member(), claim, cluster.getSpec().storage().size()));
    }
    writes.create(member);
    left.flatMap(this::claimNamed).ifPresent(adopter::takeBack);
  }

  @Override
  public void adoptMember(Action.AdoptMember action) {
    String name = action.member();
    KvorumMember member = newMember(name);
    member.setSpec(
        new KvorumMemberSpec(
            target.name(), name, Names.ordinalOf(name), action.clusterToken(), peerUrl(name), List.of(name + "=" + peerUrl(name)), KvorumMemberSpec.JoinMode.JOIN,
            action.claim().orElseGet(() -> Names.claim(name, cluster.getMetadata().getUid()))));
    // The PVC first: a member whose PVC still looks like a former one has lost its volume.
    action.claim().flatMap(this::claimNamed).ifPresent(adopter::takeBack);
    writes.create(member);
  }

  private KvorumMember newMember(String name) {
    KvorumMember member = new KvorumMember();
    member.setMetadata(
        new ObjectMetaBuilder()
            .withName(name)
            .withNamespace(target.namespace())
            .withLabels(Names.labels(target.name(), name))
            .withFinalizers(Api.FINALIZER)
            .withOwnerReferences(Owners.controlledBy(cluster))
            .build());
    return member;
  }

  /** Without the operator nobody would release the members' finalizers, and their namespace could not be deleted. */
  @Override
  public void orphanMembers() {
    hold.release(cluster, members);
    members.forEach(member -> writes.release(fresh(member), Api.FINALIZER));
    writes.release(fresh(cluster), Api.FINALIZER);
  }

  @Override
  public void startPod(Action.StartPod action) {
    KvorumMember member = find(action.member()).orElseThrow(() -> new IllegalStateException("no member object " + action.member()));
    if (inspections.holds(cluster, action.member())) {
      inspections.end(cluster);
    }
    if (member.getSpec().initialPeers().isEmpty()) {
      writes.merge(member, Map.of("spec", Map.of("initialPeers", action.initialPeers())));
    }
    MemberConfig.Beginning beginning = new MemberConfig.Beginning(action.mode(), action.clusterToken(), action.initialPeers());
    applier.applyNow(base.configMap(cluster, member, beginning));
    boolean bound =
        installation.caches().claims(target.namespace(), target.name()).stream()
            .anyMatch(
                claim ->
                    claim.getMetadata().getName().equals(member.getSpec().volumeClaimName())
                        && claim.getStatus() != null
                        && "Bound".equals(claim.getStatus().getPhase()));
    MemberPod.Start start = new MemberPod.Start(beginning, mayServe(), !bound, action.restore());
    Pod pod = MemberPod.pod(cluster, member, Owners.controlledBy(member), choice.defaults(), start);
    writes.create(StorageClasses.ignoringReplacedMember(pod, cluster, member, members, installation.caches().claims(target.namespace(), target.name())));
  }

  /** A pod goes behind the client Service only when the authentication that the cluster asks for is in force. */
  private boolean mayServe() {
    return !cluster.getSpec().wantsAuth() || (!AuthAtStart.isRequired(cluster) && seenAuth.orElse(true));
  }

  @Override
  public void deletePod(String member, String uid) {
    writes.deletePod(target.namespace(), member, uid);
  }

  @Override
  public void serveClients(String member, boolean serve) {
    pods().stream()
        .filter(pod -> pod.getMetadata().getName().equals(member))
        .forEach(pod -> writes.label(pod, Map.of(Names.SERVING, Boolean.toString(serve))));
  }

  @Override
  public void growClaim(String member, long bytes) {
    claim(member).ifPresent(claim -> growth.ask(claim, cluster.getSpec().storage().size()));
  }

  private Optional<PersistentVolumeClaim> claim(String member) {
    return find(member)
        .flatMap(one -> claimNamed(one.getSpec().volumeClaimName()))
        .filter(claim -> Ownership.of(claim, Storage.claim(cluster, member, claim.getMetadata().getName(), cluster.getSpec().storage().size())) == Ownership.Owner.OURS);
  }

  private Optional<PersistentVolumeClaim> claimNamed(String name) {
    return Optional.ofNullable(client.persistentVolumeClaims().inNamespace(target.namespace()).withName(name).get());
  }

  private Optional<KvorumMember> find(String name) {
    return members.stream().filter(member -> member.getMetadata().getName().equals(name)).findFirst();
  }

  @Override
  public void releaseMember(String name, boolean keepClaim) {
    KvorumMember member = find(name).orElse(null);
    if (member == null) {
      return;
    }
    claim(name).filter(claim -> !isUnconfirmed(member)).ifPresent(claim -> {
      if (keepClaim) {
        writes.label(claim, Map.of(Names.FORMER_MEMBER, joined(member) ? member.getStatus().memberID() : "never-joined"));
      } else {
        writes.noting(claim, () -> Writes.deleteThis(client, claim));
      }
    });
    writes.noting(member, () -> client.resource(member).delete());
    writes.release(fresh(member), Api.FINALIZER);
  }

  /** The member came with data of its own and was never seen in this cluster. Its PVC stays as it was found, whatever the retention policy says. */
  private boolean isUnconfirmed(KvorumMember member) {
    KvorumMemberSpec spec = member.getSpec();
    boolean named = cluster.getSpec().bootstrap() != null && spec.volumeClaimName().equals(cluster.getSpec().bootstrap().volumeClaim());
    return !joined(member) && !spec.initialPeers().isEmpty() && !named && !spec.volumeClaimName().equals(Names.claim(spec.memberName(), cluster.getMetadata().getUid()));
  }

  private static boolean joined(KvorumMember member) {
    return member.getStatus() != null && !member.getStatus().memberID().isEmpty();
  }

  /** As it is now; deleting it has changed its version. */
  private <T extends HasMetadata> T fresh(T object) {
    T now = client.resource(object).get();
    return now == null ? object : now;
  }

  @Override
  public void inspectData(String member) {
    find(member).ifPresent(one -> inspections.begin(cluster, one, choice.defaults()));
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
  public void rotateCertificates(Certificates.Phase phase) {
    certificates.rotate(cluster, phase);
  }

  @Override
  public String rootPassword() {
    return certificates
        .rootPassword(cluster)
        .orElseGet(
            () -> {
              byte[] random = new byte[PASSWORD_BYTES];
              installation.random().nextBytes(random);
              try {
                certificates.makeRootPassword(cluster, Base64.getUrlEncoder().withoutPadding().encodeToString(random));
              } catch (RefusedException e) {
                return ""; // noted already
              }
              return certificates.rootPassword(cluster).orElse("");
            });
  }

  @Override
  public Optional<String> unprovenRootPassword() {
    return certificates.unprovenPassword(cluster);
  }

  @Override
  public void rootPasswordTaken(String password) {
    certificates.proven(cluster, password);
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

  @Override
  public void finishDeletion() {
    boolean delete = cluster.getSpec().storage().retention().whenDeleted() == StorageSpec.Policy.DELETE;
    for (KvorumMember member : members) {
      if (!delete && joined(member)) {
        Map<String, String> marks = new HashMap<>(AdoptionAnnotations.ofClaim(cluster, member));
        if (!marks.isEmpty()) {
          marks.put(Names.RETAINED, "true");
        }
        if (member.getStatus().role() == KvorumMemberStatus.Role.LEADER) {
          marks.put(Names.STOPPED_LAST, "true");
        }
        claim(member.getMetadata().getName()).ifPresent(claim -> writes.annotate(claim, marks));
      }
      // Whoever never was in a cluster has nothing that could be missed, unless it was to go on with what another had left.
      boolean adopted = cluster.getSpec().bootstrap() != null && member.getSpec().volumeClaimName().equals(cluster.getSpec().bootstrap().volumeClaim());
      releaseMember(member.getMetadata().getName(), !delete && (joined(member) || adopted));
    }
    hold.end(cluster);
    writes.release(fresh(cluster), Api.FINALIZER);
  }

  @Override
  public void publish(PlannedEvent event) {
    events.publish(event, find(event.member()).map(HasMetadata.class::cast).orElse(cluster));
  }
}
