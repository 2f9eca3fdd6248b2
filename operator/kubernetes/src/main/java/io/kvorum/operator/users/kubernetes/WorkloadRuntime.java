package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.certificates.CertificateKeeper;
import io.kvorum.operator.cluster.kubernetes.certificates.KubernetesSecrets;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.injection.repair.AgentRepair;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.grpc.GrpcUserAdmin;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.grpc.UserAdmin;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.Applier;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.operator.users.engine.StoreUsers;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.AgentSecret.Content;
import io.kvorum.operator.users.identity.CredentialChoice;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.InheritedUsers;
import io.kvorum.operator.users.identity.ServedTemplates;
import io.kvorum.operator.users.identity.Verdict;
import io.kvorum.operator.users.identity.Workload;
import io.kvorum.operator.users.identity.WorkloadScope;
import io.kvorum.operator.users.plan.ClusterFacts;
import io.kvorum.operator.users.workload.WorkloadAction;
import io.kvorum.operator.users.workload.WorkloadObservation;
import io.kvorum.operator.users.workload.WorkloadObservation.PodSeen;
import io.kvorum.operator.users.workload.WorkloadObservation.SecretSeen;
import io.kvorum.operator.users.workload.WorkloadPlan;
import io.kvorum.operator.users.workload.WorkloadPlanner;
import java.net.HttpURLConnection;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The workloads that ask one cluster for agents, and its KvorumUsers: their Secrets on the API server, their users in the store. Not safe for several threads. */
public final class WorkloadRuntime implements AutoCloseable {
  private static final int PASSWORD_BYTES = 32;
  /** The same inputs are planned again after this time, because a certificate may be due. */
  private static final Duration PLAN_AGAIN = Duration.ofMinutes(10);
  private static final Set<String> ENDED = Set.of("Succeeded", "Failed");

  private final Installation installation;
  private final WorkloadCaches caches;
  private final Set<String> watched;
  private final ClusterRef ref;
  private final KubernetesClient client;
  private final KubernetesSecrets secretStore;
  private final CertificateKeeper certificates;
  private final WorkloadOwners owners;
  private final EventPublisher events;
  private final WorkloadPlanner planner = new WorkloadPlanner();
  private final GrpcStoreAdmin store;
  private final StoreUsers users;
  private final Optional<UserRuntime> kvorumUsers;
  private final InheritedUserKeeper inheritedUsers;
  /** Refusals whose Event was sent, as long as the pods are there. */
  private final Set<String> told = new HashSet<>();

  private volatile StoreAccess access = StoreAccess.PLAIN;
  private KvorumCluster cluster;
  private List<Endpoint> endpoints = List.of();

  /** The pods that have an agent and have not ended, during a pass. */
  private Map<Workload, List<Pod>> injected = Map.of();
  /** What the last plan was made from, if it found every workload served. */
  private List<Object> settledInputs = List.of();
  /** What the access was derived from, which takes parsing certificates. */
  private List<Object> accessSources = List.of();

  private boolean knowsClientCas;
  private long storeId;
  private Instant plannedAt = Instant.EPOCH;
  private Optional<CredentialsReport> credentials = Optional.empty();

  /**
   * What a pass came to.
   *
   * @param problems for the cluster's status
   * @param again something failed, and is to be tried again
   * @param more there is more to do at once
   */
  public record Outcome(List<String> problems, boolean again, boolean more) {}

  /**
   * @param userCaches empty where the API server does not serve KvorumUsers
   * @param watched namespaces that are looked after, empty for all
   */
  public WorkloadRuntime(Installation installation, WorkloadCaches caches, Optional<? extends UserCaches> userCaches, Set<String> watched, ClusterRef ref) {
    this(installation, caches, userCaches, watched, ref, GrpcUserAdmin::new);
  }

  /** With another way to the store's users. */
  WorkloadRuntime(
      Installation installation, WorkloadCaches caches, Optional<? extends UserCaches> userCaches, Set<String> watched, ClusterRef ref,
      Function<GrpcStoreAdmin, UserAdmin> admin) {
    this.installation = installation;
    this.caches = caches;
    this.watched = Set.copyOf(watched);
    this.ref = ref;
    this.client = installation.client();
    this.secretStore = new KubernetesSecrets(client, new Applier(client, new RefusalTracker(installation.clock()), installation.clock()));
    this.certificates = new CertificateKeeper(secretStore, new Issuer(installation.random()), installation.defaults(), installation.clock());
    this.owners = new WorkloadOwners(client);
    this.events = new EventPublisher(client, installation.clock(), installation.instance());
    this.store = new GrpcStoreAdmin(() -> access, installation.clock());
    this.users = new StoreUsers(admin.apply(store));
    this.kvorumUsers = userCaches.map(found -> new UserRuntime(installation, found, watched, users, this::newPassword));
    this.inheritedUsers = new InheritedUserKeeper(installation, caches, userCaches, users, ref);
  }

  /** Observes, decides and acts once. The cluster's cached Secrets serve only to find that there is nothing to do. */
  public Outcome pass(KvorumCluster seen) {
    cluster = seen;
    Outcome outcome = pass(installation.caches().secrets(ref.namespace(), ref.name()).filter(_ -> !InheritedUsers.applies(cluster)));
    injected = Map.of();
    return outcome;
  }

  private Outcome pass(Optional<List<Secret>> cached) {
    secretStore.useCached(cached);
    certificates.read(cluster);
    List<Object> sources = List.of(cluster, secretStore.lastReadVersions());
    if (!sources.equals(accessSources)) {
      access = certificates.access(cluster);
      knowsClientCas = certificates.knowsClientCas(cluster);
      accessSources = sources;
    }
    endpoints = endpoints();
    store.keepOnly(endpoints);
    List<String> failures = new ArrayList<>();
    credentials = cluster.readOnlyStandby() ? Optional.of(CredentialsReport.NOT_READ) : Optional.empty();
    ClusterFacts facts = facts(failures);
    storeId = facts.store().map(Users::clusterId).orElse(0L);
    Instant now = installation.clock().instant();
    boolean noUsers = cached.isPresent() && kvorumUsers.filter(runtime -> runtime.hasUsers(facts, endpoints)).isEmpty();
    List<Object> inputs = List.of(cluster, facts.store(), versions(cached.orElse(List.of())), versions(caches.agentPods(ref)), versions(caches.agentSecrets(ref)));
    if (noUsers && inputs.equals(settledInputs) && Duration.between(plannedAt, now).abs().compareTo(PLAN_AGAIN) < 0) {
      return new Outcome(List.of(), false, false);
    }
    settledInputs = List.of();
    plannedAt = now;
    WorkloadObservation observed = observe(facts.frozen() ? usersWhilePaused() : facts.store().map(read -> read.without(facts.inherited())));
    Map<Workload, WorkloadObservation.Owner> found = new HashMap<>();
    planner.undecided(observed).forEach(workload -> found.put(workload, owners.of(workload)));
    WorkloadPlan plan = planner.plan(observed.withOwners(found));
    if (cached.isPresent()) {
      if (!noUsers || !plan.actions().isEmpty() || !kvorumUsers.map(runtime -> runtime.isClean(facts, endpoints)).orElse(true)) {
        return pass(Optional.empty());
      }
      Outcome outcome = agents(facts, observed, plan, failures);
      // No informer watches the owners of workloads without pods.
      settledInputs = facts.store().isPresent() && found.isEmpty() && outcome.problems().isEmpty() ? inputs : List.of();
      return outcome;
    }
    Outcome agents = agents(facts, observed, plan, failures);
    // A user that is made before the operator has switched authentication on could have been tampered with.
    boolean early = cluster.getSpec().wantsAuth() && facts.store().filter(read -> !read.enabled()).isPresent();
    return kvorumUsers
        .map(runtime -> runtime.pass(early ? facts.withoutStore("the cluster has not enabled authentication yet") : facts, endpoints))
        .map(others -> new Outcome(agents.problems(), agents.again() || others.again(), agents.more() || others.more()))
        .orElse(agents);
  }

  /** Keeping the objects themselves would double the memory when the informers list again. */
  private static List<String> versions(List<? extends HasMetadata> objects) {
    return objects.stream().map(object -> object.getMetadata().getResourceVersion()).toList();
  }

  /** Returns what the repair of agents needs to know about the cluster of the last pass. */
  public AgentRepair.Observed observeAgents() {
    List<Pod> pods = caches.agentPods(ref);
    Instant now = installation.clock().instant();
    Set<Workload> withSecret = !AgentRepair.anyFaulty(pods, now) ? Set.of() :
        pods.stream()
            .filter(pod -> seen(pod).map(PodSeen::workload).flatMap(caches::agentSecret).flatMap(AgentSecret::cluster).equals(Optional.of(ref)))
            .map(Workload::of)
            .collect(Collectors.toSet());
    Iterable<Pod> others = () -> Stream.concat(caches.agentPods().stream(), installation.caches().pods().stream()).iterator();
    return new AgentRepair.Observed(cluster, pods, others, withSecret, now);
  }

  /** Returns the cluster ID of the store whose users the last pass has read, or 0. */
  public long storeId() {
    return storeId;
  }

  /** What the condition CredentialsKept should say; empty while that is not known. */
  public Optional<CredentialsReport> credentials() {
    return credentials;
  }

  private Outcome agents(ClusterFacts facts, WorkloadObservation observed, WorkloadPlan plan, List<String> failures) {
    TlsSpec.Plane plane = cluster.getSpec().tls().client();
    if (observed.pods().isEmpty() && observed.secrets().values().stream().noneMatch(secret -> secret.cluster().equals(Optional.of(ref)))) {
      // Nobody waits for a store that is still being made, say.
      failures.clear();
    }
    // Without authorities a Secret would make agents believe that the cluster speaks plain text.
    if (!facts.frozen()) {
      act(plan.actions(), observed, failures);
      tell(plan.refusals());
    }
    List<String> problems = new ArrayList<>(failures);
    if (failures.isEmpty() && (facts.frozen() || plan.more() || (facts.store().isEmpty() && observed.wantsUsers()))) {
      String why = facts.store().isEmpty() ? facts.unavailable() : "the operator is serving other workloads first";
      planner.waiting(observed).forEach(waits -> problems.add(waits + ": " + why));
    }
    problems.addAll(plan.problems());
    if (!facts.trusted().isEmpty() && needsCertificates() && !certificates.issuesForClients(cluster) && !observed.pods().isEmpty()) {
      problems.addFirst("clients need a certificate, but with tls.client.mode " + plane.mode() + " the operator issues none to workloads");
    }
    boolean again = facts.frozen() ? !cluster.getSpec().paused() : !failures.isEmpty();
    return new Outcome(problems.subList(0, Math.min(WorkloadPlan.PROBLEMS_MAX, problems.size())), again, plan.more() && !facts.frozen());
  }

  /** Only to report who waits. If the users cannot be read, every workload counts as waiting. */
  private Optional<Users> usersWhilePaused() {
    try {
      return cluster.getSpec().paused() && cluster.getSpec().wantsAuth() && !endpoints.isEmpty() ? Optional.of(users.read(endpoints)) : Optional.empty();
    } catch (StoreException e) {
      return Optional.empty();
    }
  }

  private ClusterFacts facts(List<String> failures) {
    Optional<BiFunction<KeyPairPem, Leaf, KeyPairPem>> issuer =
        certificates.issuesForClients(cluster) ? Optional.of((present, leaf) -> certificates.clientCertificate(cluster, present, leaf)) : Optional.empty();
    ClusterFacts facts = new ClusterFacts(cluster, trusted(), issuer, Optional.empty(), "the cluster has no running member");
    if (facts.frozen()) {
      return facts.withoutStore(cluster.getSpec().paused() ? "the cluster is paused" : "the cluster has no CA certificate yet");
    }
    if (endpoints.isEmpty()) {
      return facts;
    }
    try {
      ClusterFacts read = withInherited(facts.withStore(users.read(endpoints)));
      return cluster.readOnlyStandby() ? facts.withoutStore("the cluster is a read-only standby, which has the users of its source until it is promoted") : read;
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      String why = "the operator cannot record the inherited users on the KvorumCluster: " + RefusalTracker.message(e);
      failures.add(why);
      return facts.withoutStore(why);
    } catch (StoreException e) {
      if (cluster.getSpec().wantsAuth() && !cluster.readOnlyStandby()) {
        failures.add("the store's users could not be read: " + e.getMessage());
      }
      return facts.withoutStore("the operator cannot read the users of the store; see the conditions of the cluster");
    }
  }

  private ClusterFacts withInherited(ClusterFacts facts) throws StoreException {
    if (!InheritedUsers.applies(cluster)) {
      return facts;
    }
    Map<String, String> missing = inheritedUsers.reconcile(facts, endpoints);
    Users read = facts.store().orElseThrow();
    StandbyStatus standby = cluster.known().standby();
    boolean unseeded = cluster.readOnlyStandby() && read.users().isEmpty() && (standby == null || standby.state() == StandbyStatus.State.SEEDING);
    if (!unseeded) {
      List<String> named = missing.entrySet().stream().map(one -> one.getKey() + " (" + one.getValue() + ")").toList();
      credentials = Optional.of(InheritedUsers.report(cluster, named, certificates.standby().differencesFromSource(cluster, read.enabled())));
    }
    return facts.withInherited(missing.keySet());
  }

  /** Voters whose pod has an address. */
  private List<Endpoint> endpoints() {
    return installation.caches().pods(ref.namespace(), ref.name()).stream()
        .filter(pod -> ClusterKeys.MEMBER.isOn(pod) && !Names.LEARNER.equals(pod.getMetadata().getLabels().get(ClusterKeys.ROLE.name())))
        .filter(pod -> pod.getStatus() != null && pod.getStatus().getPodIP() != null && pod.getMetadata().getDeletionTimestamp() == null)
        .map(pod -> pod.getMetadata().getName())
        .sorted()
        .map(name -> new Endpoint(name, PodConfig.clientUrl(cluster, name)))
        .toList();
  }

  private WorkloadObservation observe(Optional<Users> read) {
    List<PodSeen> pods = new ArrayList<>();
    injected = new HashMap<>();
    for (Pod pod : caches.agentPods(ref)) {
      seen(pod).ifPresent(seen -> {
        pods.add(seen);
        if (!seen.ended() && AgentContainer.isIn(pod)) {
          injected.computeIfAbsent(seen.workload(), _ -> new ArrayList<>()).add(pod);
        }
      });
    }
    Map<Workload, Secret> cached = new HashMap<>();
    caches.agentSecrets(ref).forEach(secret -> AgentSecret.workload(secret).ifPresent(workload -> cached.put(workload, secret)));
    pods.forEach(pod -> cached.computeIfAbsent(pod.workload(), workload -> caches.agentSecret(workload).orElse(null)));
    Map<Workload, SecretSeen> secrets = new HashMap<>();
    Map<Workload, String> passwords = new HashMap<>();
    cached.forEach((workload, secret) -> {
      secrets.put(workload, seen(workload, secret));
      passwords.put(workload, AgentSecret.content(secret).password());
    });
    return new WorkloadObservation(
        ref, cluster.getSpec().injection(), cluster.getSpec().wantsAuth(), pods, secrets, read, users.proven(passwords), watched, Map.of());
  }

  /** A pod without an agent gets a Secret too, because its repair waits for one. */
  private Optional<PodSeen> seen(Pod pod) {
    boolean ended = pod.getStatus() != null && ENDED.contains(String.valueOf(pod.getStatus().getPhase()));
    return Declaration.of(pod.getMetadata(), pod.getMetadata().getNamespace()).map(asked -> {
      Workload workload =
          WorkloadScope.mounted(pod, asked.cluster())
              .orElseGet(() -> CredentialChoice.of(pod, asked, caches::agentSecret, _ -> Optional.empty()).workload());
      return new PodSeen(workload, pod.getMetadata().getName(), pod.getMetadata().getUid(), ended, asked);
    });
  }

  private SecretSeen seen(Workload workload, Secret secret) {
    Content now = AgentSecret.content(secret);
    boolean current = now.trusted().equals(trusted()) && Objects.equals(now.certificate(), certificate(workload, now)) && AgentSecret.marked(secret)
        && ServedTemplates.recorded(secret).equals(ServedTemplates.wanted(secret, injected.getOrDefault(workload, List.of())));
    return new SecretSeen(AgentSecret.cluster(secret), !now.password().isEmpty(), current && !lacksPassword(now), AgentSecret.justRestored(secret, installation.clock().instant()));
  }

  private boolean lacksPassword(Content content) {
    return content.password().isEmpty() && AgentSecret.needsPassword(cluster.getSpec());
  }

  private String trusted() {
    return access.tls().filter(_ -> knowsClientCas).map(StoreAccess.Tls::trusted).orElse("");
  }

  private boolean needsCertificates() {
    return cluster.getSpec().tls().client().on() && cluster.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED;
  }

  private Optional<KeyPairPem> certificate(Workload workload, Content now) {
    // A certificate is never taken away: running agents name its files, and members demand it until they have restarted.
    if ((!needsCertificates() && now.certificate().isEmpty()) || !certificates.issuesForClients(cluster)) {
      return now.certificate();
    }
    boolean byPassword = AgentSecret.needsPassword(cluster.getSpec()) && injected.getOrDefault(workload, List.of()).stream().noneMatch(AgentContainer::lacksPassword);
    return Optional.of(certificates.clientCertificate(cluster, now.certificate().orElse(new KeyPairPem("", "")), AgentSecret.leaf(workload, byPassword)));
  }

  private void act(List<WorkloadAction> actions, WorkloadObservation observed, List<String> failures) {
    Set<Workload> failed = new HashSet<>();
    for (WorkloadAction action : actions) {
      if (failed.contains(action.workload())) {
        continue;
      }
      try {
        if (removes(action) && hasUnseenPod(action.workload(), observed)) {
          // The informer's event for that pod starts the next reconcile.
          failed.add(action.workload());
          continue;
        }
        act(action);
        publish(action);
      } catch (StoreException e) {
        failed.add(action.workload());
        failures.add(action.workload() + ": " + e.getMessage());
        if (e.reason() == StoreException.Reason.UNAVAILABLE) {
          return;
        }
      } catch (KubernetesClientException e) {
        failed.add(action.workload());
        // Somebody else wrote first, or the cache is a moment old; another pass decides anew.
        failures.add(action.workload() + ": cannot write its Secret: " + RefusalTracker.message(e));
      }
    }
  }

  /** Whether the action would lock a running agent out for good. */
  private static boolean removes(WorkloadAction action) {
    return action instanceof WorkloadAction.DeleteSecret || action instanceof WorkloadAction.InStore(_, AuthChange.RemoveUser _);
  }

  /** Asks the API server, because a cache does not prove an absence. */
  private Stream<PodSeen> livePods(Workload workload, ClusterRef asked) {
    return client.pods().inNamespace(workload.namespace()).withLabel(InjectionKeys.INJECT.name()).list().getItems().stream()
        .flatMap(pod -> seen(pod).stream())
        .filter(pod -> pod.workload().equals(workload) && !pod.ended() && pod.declaration().cluster().equals(asked));
  }

  /** A pod that the cluster refuses must not delay a revocation. */
  private boolean hasUnseenPod(Workload workload, WorkloadObservation observed) {
    return livePods(workload, ref)
        .anyMatch(pod -> !observed.pods().contains(pod) && Verdict.of(pod.declaration(), observed.injection()) instanceof Verdict.Granted);
  }

  private void act(WorkloadAction action) throws StoreException {
    switch (action) {
      case WorkloadAction.WriteSecret one -> write(one);
      case WorkloadAction.DeleteSecret one -> delete(one.workload());
      case WorkloadAction.InStore one -> users.execute(one.change(), endpoints, password(one));
    }
  }

  /** Read anew: a password is made the user's only once it is stored. */
  private Optional<String> password(WorkloadAction.InStore action) {
    if (!(action.change() instanceof AuthChange.AddUser) && !(action.change() instanceof AuthChange.Prove)) {
      return Optional.empty();
    }
    return stored(action.workload())
        .filter(secret -> AgentSecret.cluster(secret).equals(Optional.of(ref)))
        .map(secret -> AgentSecret.content(secret).password())
        .filter(text -> !text.isEmpty());
  }

  private Optional<Secret> stored(Workload workload) {
    return Optional.ofNullable(client.secrets().inNamespace(workload.namespace()).withName(workload.secret()).get());
  }

  private void write(WorkloadAction.WriteSecret action) throws StoreException {
    Workload workload = action.workload();
    Optional<Secret> stored = stored(workload);
    Optional<ClusterRef> holder = stored.flatMap(AgentSecret::cluster);
    boolean ours = holder.equals(Optional.of(ref));
    if (!ours && holder.isPresent() && livePods(workload, holder.get()).findAny().isPresent()) {
      throw new StoreException(
          StoreException.Reason.REFUSED,
          "pods of the cluster " + holder.get() + " still use the Secret " + workload.secret() + "; re-create the pods that ask for " + ref + " to give them their own");
    }
    if (stored.isPresent() && AgentSecret.cluster(stored.get()).isEmpty()) {
      throw new StoreException(StoreException.Reason.REFUSED, "the Secret " + workload.secret() + " exists already and was not created by the operator");
    }
    Content now = ours ? AgentSecret.content(stored.get()) : new Content("", "", Optional.empty());
    String password = lacksPassword(now) || (now.password().isEmpty() && action.credentials()) ? newPassword() : now.password();
    Secret wanted = AgentSecret.of(workload, ref, new Content(trusted(), password, certificate(workload, now)));
    Secret present = stored.orElseGet(() -> client.resource(wanted).create());
    Map<String, Object> data = new HashMap<>(wanted.getData());
    Set<String> old = present.getData() == null ? Set.of() : present.getData().keySet();
    old.stream().filter(key -> !wanted.getData().containsKey(key)).forEach(key -> data.put(key, null));
    String templates = ServedTemplates.wanted(present, injected.getOrDefault(workload, List.of()));
    Map<String, Object> about =
        Map.of(
            "labels", wanted.getMetadata().getLabels(), "annotations", Map.of(UserKeys.WRITTEN_AS.name(), present.getMetadata().getUid(), UserKeys.SERVED_TEMPLATES.name(), templates), "resourceVersion",
            present.getMetadata().getResourceVersion());
    client.resource(present).patch(PatchContext.of(PatchType.JSON_MERGE), Serialization.asJson(Map.of("metadata", about, "data", data)));
  }

  private String newPassword() {
    byte[] random = new byte[PASSWORD_BYTES];
    SecureRandom source = installation.random();
    source.nextBytes(random);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(random);
  }

  private void delete(Workload workload) {
    stored(workload).filter(secret -> AgentSecret.cluster(secret).equals(Optional.of(ref))).ifPresent(secret -> Writes.deleteThis(client, secret));
  }

  private void publish(WorkloadAction action) {
    if (action instanceof WorkloadAction.InStore(_, AuthChange.GiveRole _)) {
      events.publish(new PlannedEvent(EventReason.WORKLOAD_ADMITTED, "", action.workload() + " now has its own user in the store"), cluster);
    } else if (action instanceof WorkloadAction.InStore(_, AuthChange.RemoveUser _)) {
      events.publish(new PlannedEvent(EventReason.WORKLOAD_REVOKED, "", "the user of " + action.workload() + " was removed from the store"), cluster);
    }
  }

  private void tell(List<WorkloadPlan.Refusal> refusals) {
    Map<String, Pod> pods = caches.agentPods(ref).stream().collect(Collectors.toMap(pod -> pod.getMetadata().getUid(), pod -> pod, (one, other) -> one));
    for (WorkloadPlan.Refusal refusal : refusals) {
      Pod pod = pods.get(refusal.pod().uid());
      if (pod != null && told.add(refusal.pod().uid() + refusal.why())) {
        events.publishOnce(new PlannedEvent(EventReason.WORKLOAD_REFUSED, "", refusal.why()), pod, refusal.why());
      }
    }
    told.retainAll(refusals.stream().map(refusal -> refusal.pod().uid() + refusal.why()).collect(Collectors.toSet()));
  }

  @Override
  public void close() {
    store.close();
  }
}
