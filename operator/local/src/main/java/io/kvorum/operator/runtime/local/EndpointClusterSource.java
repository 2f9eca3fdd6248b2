package io.kvorum.operator.runtime.local;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.client.Address;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ClusterEvent;
import io.kvorum.operator.console.ClusterSource;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatus.Phase;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreQuota;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.status.Explanation;
import io.kvorum.operator.shared.status.TransitionTime;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A cluster that is known only by some of its endpoints. Its status is derived from what the
 * members report, because no operator writes one.
 *
 * <p>A member is reached at the given endpoint that responds with its id, or else at its advertised
 * URL. Such a URL is used only once it has responded with that id: behind a forwarded port,
 * "localhost:2379" may be another cluster. One thread refreshes, and any thread reads.
 */
final class EndpointClusterSource implements ClusterSource, AutoCloseable {
  /** As many as one GrpcStoreAdmin connects to. */
  private static final int ENDPOINTS_MAX = 16;

  private final List<Address> given;
  private final StoreAccess access;
  private final Clock clock;
  private final GrpcStoreAdmin atGiven;
  private final GrpcStoreAdmin atAdvertised;
  private final Map<Long, String> verifiedUrls = new HashMap<>();
  private List<ListedMember> listed = List.of();
  private long clusterId;
  private Long quotaBytes;
  private volatile String version = "";
  private volatile List<Endpoint> members = List.of();
  private volatile List<KvorumCluster> clusters = List.of();

  EndpointClusterSource(List<Address> given, StoreAccess access, Clock clock) {
    if (given.size() > ENDPOINTS_MAX) {
      throw new IllegalArgumentException("give at most " + ENDPOINTS_MAX + " endpoints");
    }
    this.given = List.copyOf(given);
    this.access = access;
    this.clock = clock;
    this.atGiven = new GrpcStoreAdmin(() -> access, clock);
    this.atAdvertised = new GrpcStoreAdmin(() -> access, clock);
  }

  /** Asks the members again. Returns the reasons if none of them responds. */
  Optional<String> refresh() {
    // Until its id is known, an endpoint is named by its URL.
    StoreState direct =
        atGiven.observe(named(given.stream().map(EndpointClusterSource::url).toList()));
    List<MemberAnswer> answers = new ArrayList<>();
    if (clusterId == 0 && !direct.answers().isEmpty()) {
      clusterId = direct.answers().getFirst().clusterId();
    }
    accept(direct, answers);
    StoreState others = atAdvertised.observe(named(advertised(answers)));
    accept(others, answers);
    if (!answers.isEmpty()) {
      Endpoint first = named(List.of(answers.getFirst().member())).getFirst();
      boolean isGiven = direct.answers().contains(answers.getFirst());
      quotaBytes = StoreQuota.of(isGiven ? atGiven : atAdvertised, first).orElse(quotaBytes);
      version = answers.getFirst().kvorumVersion();
    }
    // Without a quorum the members cannot be listed, and those that respond stand in.
    List<ListedMember> shown =
        listed.isEmpty() ? answers.stream().map(this::unlisted).toList() : listed;
    verifiedUrls.keySet().retainAll(shown.stream().map(ListedMember::id).toList());
    members =
        shown.stream()
            .filter(member -> verifiedUrls.containsKey(member.id()))
            .limit(ENDPOINTS_MAX)
            .map(member -> new Endpoint(name(member), verifiedUrls.get(member.id())))
            .toList();
    boolean alarm = !direct.alarms().isEmpty() || !others.alarms().isEmpty();
    clusters = List.of(cluster(shown, answers, alarm, direct.disagreement()));
    return answers.isEmpty() ? Optional.of(failure(direct)) : Optional.empty();
  }

  private static String url(Address address) {
    return address.isSocket()
        ? address.text()
        : (address.secure() ? "https://" : "http://") + address.authority();
  }

  private static List<Endpoint> named(List<String> urls) {
    return urls.stream().map(url -> new Endpoint(url, url)).toList();
  }

  private void accept(StoreState state, List<MemberAnswer> answers) {
    state
        .membership()
        .filter(list -> state.answers().stream().allMatch(one -> one.clusterId() == clusterId))
        .ifPresent(list -> listed = list.members());
    for (MemberAnswer answer : state.answers()) {
      if (answer.clusterId() == clusterId && find(answers, answer.memberId()).isEmpty()) {
        answers.add(answer);
        verifiedUrls.put(answer.memberId(), answer.member());
      }
    }
  }

  /** A password that was meant for TLS is never sent to a URL without it. */
  private List<String> advertised(List<MemberAnswer> answers) {
    String scheme = given.stream().anyMatch(Address::secure) ? "https://" : "http";
    return listed.stream()
        .filter(member -> find(answers, member.id()).isEmpty())
        .flatMap(
            member -> member.clientUrls().stream().filter(url -> url.startsWith(scheme)).limit(1))
        .filter(EndpointClusterSource::isEndpoint)
        .distinct()
        .limit(ENDPOINTS_MAX)
        .toList();
  }

  private static boolean isEndpoint(String url) {
    try {
      Address.parse(url, false);
      return true;
    } catch (IllegalArgumentException unusable) {
      return false;
    }
  }

  private ListedMember unlisted(MemberAnswer answer) {
    return new ListedMember(
        answer.memberId(), answer.member(), List.of(), List.of(), answer.learner());
  }

  private static Optional<MemberAnswer> find(List<MemberAnswer> answers, long id) {
    return answers.stream().filter(answer -> answer.memberId() == id).findFirst();
  }

  private static String name(ListedMember member) {
    return member.name().isEmpty() ? Api.id(member.id()) : member.name();
  }

  private static String failure(StoreState state) {
    return state.failures().entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(failure -> failure.getKey() + " (" + failure.getValue() + ")")
        .collect(
            Collectors.joining(
                ", ",
                "cannot use ",
                ". The console needs a Kvorum member and, with authentication on, the role root."));
  }

  private KvorumCluster cluster(
      List<ListedMember> shown, List<MemberAnswer> answers, boolean alarm, Optional<String> split) {
    int voters = (int) shown.stream().filter(member -> !member.learner()).count();
    int healthy = (int) answers.stream().filter(one -> one.ready() && !one.learner()).count();
    boolean serving = answers.stream().anyMatch(MemberAnswer::ready);
    String silent =
        shown.stream()
            .filter(member -> find(answers, member.id()).isEmpty())
            .map(EndpointClusterSource::name)
            .collect(Collectors.joining(", "));
    String unreachable =
        "the console gets no response from "
            + silent
            + ", at the given endpoints or at their advertised URLs";
    Condition ready;
    if (answers.isEmpty()) {
      ready =
          notReady(
              "Unreachable", unreachable, "check the endpoints, the credentials and the members");
    } else if (split.isPresent()) {
      ready =
          notReady("SplitBrain", split.get(), "stop the clients, and compare the members' lists");
    } else if (!serving) {
      ready =
          notReady(
              "QuorumLost",
              "there is no leader, so writes fail",
              "start a majority of the members");
    } else if (alarm) {
      ready =
          notReady(
              "Alarm",
              "writes are refused because of an alarm",
              "run etcdctl alarm list to see it");
    } else {
      ready = condition("Ready", true, "Serving", "");
    }
    Phase phase =
        !serving && !answers.isEmpty()
            ? Phase.QUORUM_LOST
            : alarm || !silent.isEmpty() ? Phase.DEGRADED : Phase.RUNNING;
    int required = Situation.quorum(voters);
    KvorumCluster cluster = new KvorumCluster();
    cluster.setMetadata(
        new ObjectMetaBuilder().withNamespace("cluster").withName(Api.id(clusterId)).build());
    cluster.setSpec(spec(voters));
    cluster.setStatus(
        KvorumClusterStatusBuilder.builder()
            .phase(split.isPresent() ? Phase.FAILED : phase)
            .version(new KvorumClusterStatus.Version(version, version))
            .leader(leader(shown, answers))
            .quorum(
                new KvorumClusterStatus.Quorum(
                    voters,
                    healthy,
                    shown.size() - voters,
                    required,
                    Math.max(0, healthy - required)))
            .members(shown.stream().map(EndpointClusterSource::member).toList())
            .conditions(
                List.of(
                    ready,
                    silent.isEmpty()
                        ? condition("Degraded", false, "AllMembersRespond", "")
                        : condition("Degraded", true, "Unreachable", unreachable)))
            .build());
    return cluster;
  }

  /** Returns the part of a spec that the console shows. */
  private KvorumClusterSpec spec(int voters) {
    ObjectMapper json = new ObjectMapper();
    return json.convertValue(
        json.createObjectNode()
            .put("replicas", voters)
            .put("version", version)
            .put("quotaBytes", quotaBytes),
        KvorumClusterSpec.class);
  }

  private static KvorumClusterStatus.Leader leader(
      List<ListedMember> shown, List<MemberAnswer> answers) {
    return shown.stream()
        .filter(member -> answers.stream().anyMatch(answer -> answer.leaderId() == member.id()))
        .map(
            member -> new KvorumClusterStatus.Leader(name(member), Api.id(member.id()), null, null))
        .findFirst()
        .orElse(null);
  }

  /** The console adds sizes and versions from its own, newer observation. */
  private static KvorumClusterStatus.Member member(ListedMember member) {
    return new KvorumClusterStatus.Member(
        name(member),
        Api.id(member.id()),
        member.learner() ? Role.LEARNER : Role.VOTER,
        member.learner() ? KvorumMemberStatus.Phase.CATCHING_UP : KvorumMemberStatus.Phase.VOTING,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  private Condition notReady(String reason, String cause, String nextStep) {
    return condition("Ready", false, reason, new Explanation(cause, nextStep).text(Api.MESSAGE));
  }

  private Condition condition(String type, boolean holds, String reason, String message) {
    Condition.Status status = holds ? Condition.Status.TRUE : Condition.Status.FALSE;
    Optional<Condition> stored =
        clusters.stream()
            .flatMap(before -> before.getStatus().condition(type).stream())
            .findFirst();
    String since = TransitionTime.of(stored, status, clock.instant());
    return new Condition(type, status, reason, message, since, null);
  }

  /** Returns the Kvorum version of a member. */
  String version() {
    return version;
  }

  @Override
  public List<KvorumCluster> clusters() {
    return clusters;
  }

  @Override
  public ConnectionInfo connectionInfo(KvorumCluster cluster) {
    return new ConnectionInfo(members, access);
  }

  @Override
  public List<ClusterEvent> events(ClusterRef cluster) {
    return List.of();
  }

  @Override
  public void create(ClusterRef cluster, KvorumOperation operation, Caller caller) {
    throw new UnsupportedOperationException("kvorum console has no operator");
  }

  @Override
  public void create(ClusterRef cluster, KvorumBackup backup, Caller caller) {
    throw new UnsupportedOperationException("kvorum console has no operator");
  }

  @Override
  public void close() {
    atGiven.close();
    atAdvertised.close();
  }
}
