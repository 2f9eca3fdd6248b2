package io.kvorum.discovery;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.client.Followed;
import io.kvorum.client.Route;
import io.kvorum.client.ServiceEntry;
import io.kvorum.client.registration.InstanceAdmin;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.Pages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * What the agent and the library both promise about a registration, against a real member with
 * authentication. Unless a test says otherwise, the user has the permissions of an injected pod.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class RegistrationContract {
  static final String PASSWORD = "secret";
  static final String ADDRESS = "127.0.0.1:8080";
  static final Map<String, String> METADATA = Map.of("weight", "2", "zone", "a");

  private static final String VALUE = new ServiceEntry(ADDRESS, METADATA).toJson();
  private static final String TOMBSTONE = "kvorum-removed";
  private static final String ABSENT = "";

  /** So long that no renewal happens during a test: only the watch can notice a change. */
  private static final int LONG_TTL = 600;

  private static final int SHORT_TTL = 6;

  /** A running registrant of the instance {@code pod-0}. */
  interface Subject extends AutoCloseable {
    void setReady(boolean ready) throws Exception;

    /** Deregisters. If the store is reachable, it returns after the confirmation. */
    void leave(boolean reachable) throws Exception;

    boolean held();

    boolean drained();

    /** Whether the registrant has told its owner of a trouble with this text. */
    boolean reports(String text);
  }

  /** Starts a registrant that is ready, and that logs in as the user with the service's name. */
  abstract Subject start(List<String> endpoints, String service, int ttlSeconds) throws Exception;

  Path directory;
  FaultyProxy proxy;
  String service;
  String key;

  private final List<AutoCloseable> started = new ArrayList<>();
  private KvorumProcess member;
  private EndpointStore connection;
  private RouteCalls root;
  private InstanceControl control;
  private int tests;

  @BeforeAll
  void startMember(@TempDir Path temp) throws Exception {
    directory = temp;
    member = new KvorumProcess(temp, "http", "--bcrypt-cost=4");
    root = new RouteCalls(Route.of(member.channel()));
    addUser("root");
    root.write(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    connection = new EndpointStore(options(List.of(member.url), "root"));
    root = new RouteCalls(connection);
    control = new InstanceControl(connection);
  }

  @AfterAll
  void stopMember() throws Exception {
    connection.close();
    member.close();
  }

  @BeforeEach
  void addService() throws IOException {
    service = "web-" + ++tests;
    key = "services/" + service + "/pod-0";
    proxy = new FaultyProxy(member.url);
    addUser(service);
  }

  @AfterEach
  void stopRegistrants() throws Exception {
    proxy.heal();
    for (AutoCloseable each : started) {
      each.close();
    }
    started.clear();
    proxy.close();
  }

  static StoreOptions options(List<String> endpoints, String user) {
    return StoreOptions.fromSettings(
        Map.of("endpoints", String.join(",", endpoints), "user", user, "password", PASSWORD),
        Map.of());
  }

  private void addUser(String name) {
    root.write(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
    root.write(AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(name).build());
    root.write(
        AuthGrpc.getUserGrantRoleMethod(),
        AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
  }

  /** A name that ends with a slash is a prefix. */
  private void permit(Permission.Type type, String name) {
    Permission.Builder permission =
        Permission.newBuilder().setPermType(type).setKey(copyFromUtf8(name));
    if (name.endsWith("/")) {
      permission.setRangeEnd(Followed.behind(copyFromUtf8(name)));
    }
    root.write(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder().setName(service).setPerm(permission).build());
  }

  void permitAsInjected() {
    permit(Permission.Type.READ, "services/");
    permit(Permission.Type.READWRITE, "services/" + service + "/");
  }

  Subject launch(int ttlSeconds, String... endpoints) throws Exception {
    Subject subject =
        start(
            endpoints.length == 0 ? List.of(proxy.url()) : List.of(endpoints), service, ttlSeconds);
    started.add(subject);
    return subject;
  }

  Subject registered(int ttlSeconds, String... endpoints) throws Exception {
    permitAsInjected();
    Subject subject = launch(ttlSeconds, endpoints);
    awaitHeld(subject);
    return subject;
  }

  private void awaitHeld(Subject subject) throws InterruptedException {
    Await.until(
        "the entry is stored with a lease",
        () -> value().equals(VALUE) && lease() != 0 && subject.held());
  }

  String memberUrl() {
    return member.url;
  }

  private RangeResponse range(String name, long revision) {
    return root.read(
        KVGrpc.getRangeMethod(),
        RangeRequest.newBuilder().setKey(copyFromUtf8(name)).setRevision(revision).build());
  }

  Optional<KeyValue> pair(String name) {
    return range(name, 0).getKvsList().stream().findFirst();
  }

  String value() {
    return pair(key).map(pair -> pair.getValue().toStringUtf8()).orElse(ABSENT);
  }

  private long lease() {
    return pair(key).map(KeyValue::getLease).orElse(0L);
  }

  private long revision() {
    return range(key, 0).getHeader().getRevision();
  }

  /** Returns the values that the key has had since the revision, without repetitions in a row. */
  private List<String> history(long since) {
    List<String> values = new ArrayList<>();
    for (long at = since, last = revision(); at <= last; at++) {
      RangeResponse found = range(key, at);
      String value = found.getKvsCount() == 0 ? ABSENT : found.getKvs(0).getValue().toStringUtf8();
      if (values.isEmpty() || !values.get(values.size() - 1).equals(value)) {
        values.add(value);
      }
    }
    return values;
  }

  private List<KeyValue> keysOfService() {
    ByteString prefix = copyFromUtf8("services/" + service + "/");
    return root.read(
            KVGrpc.getRangeMethod(),
            RangeRequest.newBuilder().setKey(prefix).setRangeEnd(Followed.behind(prefix)).build())
        .getKvsList();
  }

  private void put(String value, long lease) {
    root.write(
        KVGrpc.getPutMethod(),
        PutRequest.newBuilder()
            .setKey(copyFromUtf8(key))
            .setValue(copyFromUtf8(value))
            .setLease(lease)
            .build());
  }

  private void delete() {
    root.write(
        KVGrpc.getDeleteRangeMethod(),
        DeleteRangeRequest.newBuilder().setKey(copyFromUtf8(key)).build());
  }

  private long grant() {
    return root.write(
            LeaseGrpc.getLeaseGrantMethod(),
            LeaseGrantRequest.newBuilder().setTTL(LONG_TTL).build())
        .getID();
  }

  private void revoke(long lease) {
    root.write(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  private void noSpace(AlarmRequest.AlarmAction action) {
    root.write(
        MaintenanceGrpc.getAlarmMethod(),
        AlarmRequest.newBuilder()
            .setAction(action)
            .setAlarm(AlarmType.NOSPACE)
            .setMemberID(1)
            .build());
  }

  /** Runs a test's steps while the store refuses to add data. */
  void whileFull(Executable steps) throws Throwable {
    noSpace(AlarmRequest.AlarmAction.ACTIVATE);
    try {
      steps.execute();
    } finally {
      noSpace(AlarmRequest.AlarmAction.DEACTIVATE);
    }
  }

  private static String withWeight(int weight) {
    return VALUE.replace("\"2\"", "\"" + weight + "\"");
  }

  /** Returns the sum of a metric's series that contain the text. */
  static long metric(String url, String name, String text) {
    return Pages.get(url + "/metrics")
        .lines()
        .filter(line -> line.startsWith(name) && line.contains(text))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  void awaitRenewals(int count) throws InterruptedException {
    String name = "etcd_debugging_lease_renewed_total";
    long wanted = metric(member.url, name, "") + count;
    Await.until(count + " renewals", () -> metric(member.url, name, "") >= wanted);
  }

  @Test
  void aDeletedOrEditedEntryAndARevokedLeaseAreRepairedWithoutWaitingForARenewal()
      throws Exception {
    Subject subject = registered(LONG_TTL);
    delete();
    awaitHeld(subject);
    put(withWeight(9), 0);
    awaitHeld(subject);
    long first = lease();
    put(withWeight(9), first);
    awaitHeld(subject);
    assertThat(lease()).isEqualTo(first);
    revoke(first);
    awaitHeld(subject);
    subject.leave(true);
    assertThat(keysOfService()).isEmpty();
    assertThat(subject.held()).isFalse();
  }

  @Test
  void aKeyThatAnotherRegistrationTakesAndThenClosesIsWrittenAgain() throws Exception {
    Subject subject = registered(LONG_TTL);
    long own = lease();
    try (LeasedPut other =
        LeasedPut.start(
            key, VALUE, Duration.ofSeconds(LONG_TTL), options(List.of(member.url), "root"))) {
      other.await(Duration.ofMinutes(1));
      Await.until(
          "the loss is reported",
          () -> !subject.held() && subject.reports("belongs to someone else"));
      assertThat(lease()).isNotEqualTo(own);
    }
    awaitHeld(subject);
    assertThat(lease()).as("anybody could have replaced the empty lease").isNotEqualTo(own);
  }

  @Test
  void anExpiredIdThatANeighbourTakesWithAKeyIsNotUsedAgain() throws Exception {
    Subject subject = registered(SHORT_TTL);
    loseIdToNeighbour(subject, true);
  }

  @Test
  void aUserWhoMayOnlyWriteNoticesThatANeighbourHasTakenItsExpiredId() throws Exception {
    permit(Permission.Type.WRITE, key);
    Subject subject = launch(SHORT_TTL);
    awaitHeld(subject);
    loseIdToNeighbour(subject, false);
  }

  /** A lease without a key gets the same TTL, so a renewal does not tell it from the original. */
  private void loseIdToNeighbour(Subject subject, boolean withKey) throws Exception {
    long seen = lease();
    proxy.cut();
    Await.until("the entry has expired", () -> value().equals(ABSENT));
    root.write(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(seen).setTTL(withKey ? LONG_TTL : SHORT_TTL).build());
    if (withKey) {
      root.write(
          KVGrpc.getPutMethod(),
          PutRequest.newBuilder()
              .setKey(copyFromUtf8("services/other/hold"))
              .setLease(seen)
              .build());
    }
    proxy.heal();
    awaitHeld(subject);
    assertThat(lease()).isNotEqualTo(seen);
    subject.leave(true);
    assertThat(keysOfService()).isEmpty();
  }

  @Test
  void aForeignValueIsReplacedAfterOneTtl() throws Exception {
    Subject subject = registered(SHORT_TTL);
    put("other", grant());
    awaitHeld(subject);
    put("other", 0);
    awaitHeld(subject);
  }

  @Test
  void leavingDoesNotTouchTheEntryOfAnotherRegistrant() throws Exception {
    Subject subject = registered(LONG_TTL);
    long other = grant();
    put(VALUE, other);
    long taken = revision();
    subject.leave(true);
    assertThat(history(taken)).containsExactly(VALUE);
    assertThat(lease()).isEqualTo(other);
  }

  @Test
  void leavingRemovesAnEntryThatAnEditHasDetachedFromItsLease() throws Exception {
    Subject subject = registered(LONG_TTL);
    proxy.cut();
    put(withWeight(9), 0);
    long edited = revision();
    subject.leave(false);
    proxy.heal();
    Await.until("the edited entry is gone", () -> value().equals(ABSENT));
    assertThat(history(edited)).containsExactly(withWeight(9), ABSENT);
  }

  @Test
  void leavingAfterTheLeaseHasExpiredStillCausesAnEventOnTheKey() throws Exception {
    Subject subject = registered(SHORT_TTL);
    proxy.cut();
    Await.until("the entry has expired", () -> value().equals(ABSENT));
    assertThat(subject.held()).isFalse();
    long expired = revision();
    subject.leave(false);
    proxy.heal();
    Await.until("the tombstone has come and gone", () -> history(expired).size() == 3);
    assertThat(history(expired)).containsExactly(ABSENT, TOMBSTONE, ABSENT);
  }

  @Test
  void aConsumerThatKeepsExpiredInstancesDropsOneThatLeavesLater() throws Exception {
    Subject subject = registered(SHORT_TTL);
    try (ServiceDirectory consumer =
        ServiceDirectory.open(
            "services/" + service, options(List.of(member.url), service), Duration.ofHours(1))) {
      consumer.await(Duration.ofMinutes(1));
      proxy.cut();
      Await.until("the expired instance is kept", () -> consumer.keptInstances() == 1);
      subject.leave(false);
      proxy.heal();
      Await.until("the instance is dropped", () -> consumer.instances().isEmpty());
    }
  }

  @Test
  void becomingUnreadyAfterTheLeaseWasLostStillCausesAnEventOnTheKey() throws Exception {
    Subject subject = registered(LONG_TTL);
    proxy.cut();
    revoke(lease());
    long lost = revision();
    subject.setReady(false);
    proxy.heal();
    Await.until("the tombstone has come and gone", () -> history(lost).size() == 3);
    assertThat(history(lost)).containsExactly(ABSENT, TOMBSTONE, ABSENT);
  }

  @Test
  void theEntryReturnsAfterTheClusterIsRestoredToAnEarlierState() throws Exception {
    Subject subject = registered(LONG_TTL);
    long earlier = lease();
    Path copy = directory.resolve("copy");
    member.kill();
    copyTree(directory.resolve("data"), copy);
    member.start();
    revoke(earlier);
    awaitHeld(subject);
    for (int i = 0; i < 20; i++) {
      control.setWeight(key, 3 + i);
    }
    member.kill();
    Files.move(directory.resolve("data"), directory.resolve("replaced"));
    Files.move(copy, directory.resolve("data"));
    member.start();
    Await.until(
        "the entry has a lease that is renewed", () -> lease() != earlier && subject.held());
    // The watch works again, although the revision is lower than any that it has seen.
    delete();
    awaitHeld(subject);
    subject.leave(true);
    assertThat(keysOfService()).isEmpty();
  }

  private static void copyTree(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  @Test
  void theSteadyStateMakesNoCallsAndMovesToAnotherEndpoint() throws Exception {
    try (FaultyProxy second = new FaultyProxy(member.url)) {
      second.cut();
      Subject subject = registered(SHORT_TTL, proxy.url(), second.url());
      KeyValue entry = pair(key).orElseThrow();
      awaitRenewals(2);
      long calls = metric(member.url, "grpc_server_started_total", "etcdserverpb.");
      awaitRenewals(3);
      assertThat(metric(member.url, "grpc_server_started_total", "etcdserverpb."))
          .isEqualTo(calls)
          .isPositive();
      second.heal();
      proxy.cut();
      awaitRenewals(4);
      assertThat(pair(key)).contains(entry);
      delete();
      awaitHeld(subject);
      subject.leave(true);
    }
  }

  @Test
  void aFullStoreKeepsEntriesLetsThemLeaveAndTakesThemBackLater() throws Throwable {
    Subject subject = registered(SHORT_TTL);
    whileFull(() -> {
      awaitRenewals(2);
      assertThat(subject.held()).isTrue();
      subject.setReady(false);
      Await.until("the entry is gone", () -> value().equals(ABSENT));
      subject.setReady(true);
      Await.until("the refusal is reported", () -> subject.reports("database space exceeded"));
      assertThat(subject.held()).isFalse();
    });
    awaitHeld(subject);
    whileFull(() -> subject.leave(true));
    assertThat(keysOfService()).isEmpty();
  }

  @Test
  void changesTakeEffectAtOnceWhileTheRegistrantIsFrozen() throws Exception {
    Subject subject = registered(LONG_TTL);
    long own = lease();
    proxy.freeze();
    control.setWeight(key, 7);
    assertThat(value()).isEqualTo(withWeight(7));
    control.drain(key, "disk", false);
    assertThat(value()).isEqualTo(ABSENT);
    assertThat(keysOfService())
        .hasSize(2)
        .allSatisfy(pair -> assertThat(pair.getValue().toStringUtf8()).startsWith("kvorum-"));
    control.restore(key);
    assertThat(value()).isEqualTo(withWeight(7));
    control.resetWeight(key);
    KeyValue entry = pair(key).orElseThrow();
    assertThat(entry.getValue().toStringUtf8()).isEqualTo(VALUE);
    assertThat(entry.getLease()).isEqualTo(own);
    assertThat(keysOfService()).containsExactly(entry);
    proxy.heal();
    awaitHeld(subject);
  }

  @Test
  void aDrainAndAWeightSurviveAFlapALostLeaseAndARestartWithoutAVisibleMoment() throws Exception {
    Subject first = registered(LONG_TTL);
    String hidden = key + "#kvorum-drained";
    try (InstanceControl asPod = InstanceControl.open(options(List.of(member.url), service))) {
      asPod.setWeight(key, 7);
      asPod.drain(key, "disk", false);
    }
    long drained = revision();
    Await.until("the drain is reported", () -> first.drained() && !first.held());

    first.setReady(false);
    Await.until("the instance is not ready", () -> pair(hidden).isEmpty());
    first.setReady(true);
    Await.until("the instance is ready", () -> pair(hidden).isPresent());
    revoke(pair(hidden).orElseThrow().getLease());
    Await.until("the instance has a new lease", () -> pair(hidden).isPresent());
    first.leave(true);
    assertThat(pair(hidden)).isEmpty();
    Subject second = launch(LONG_TTL);
    Await.until("the instance has restarted", () -> pair(hidden).isPresent() && second.drained());

    assertThat(history(drained)).isSubsetOf(ABSENT, TOMBSTONE);
    control.restore(key);
    assertThat(value()).isEqualTo(withWeight(7));
    Await.until("the restore is reported", () -> !second.drained() && second.held());
    second.setReady(false);
    Await.until("the entry is gone", () -> value().equals(ABSENT));
    long gone = revision();
    second.setReady(true);
    Await.until("the entry is back", second::held);
    assertThat(history(gone)).containsExactly(ABSENT, withWeight(7));
  }

  @Test
  void anInstanceThatIsDrainedWhileItsEntryIsLostStaysHidden() throws Exception {
    Subject subject = registered(LONG_TTL);
    proxy.cut();
    revoke(lease());
    long lost = revision();
    control.drain(key, "", true);
    assertThat(history(lost)).containsExactly(ABSENT, TOMBSTONE, ABSENT);
    proxy.heal();
    Await.until(
        "the instance has a new lease",
        () -> pair(key + "#kvorum-drained").isPresent() && subject.drained());
    assertThat(history(lost)).doesNotContain(VALUE);
  }

  @Test
  void anOverrideLastsWhileItsInstanceRunsAndExpiresAfterwards() throws Exception {
    Subject subject = registered(LONG_TTL);
    new InstanceAdmin(root, Duration.ofSeconds(SHORT_TTL), new Random(1))
        .drain(copyFromUtf8(key), "", false);
    awaitRenewals(5);
    assertThat(keysOfService()).hasSize(2);
    subject.leave(true);
    Await.until("nothing is left", () -> keysOfService().isEmpty());
  }

  @Test
  void aUserWhoseRoleComesLateDoesNotSkipADrain() throws Exception {
    control.drain(key, "", true);
    long drained = revision();
    Subject subject = launch(SHORT_TTL);
    Await.until("the refusal is reported", () -> subject.reports("permission denied"));
    permitAsInjected();
    Await.until("the instance has a lease", () -> pair(key + "#kvorum-drained").isPresent());
    assertThat(history(drained)).containsExactly(ABSENT);
  }

  @Test
  void aUserWhoMayUseOnlyItsOwnKeyRegistersAndRepairsButCannotBeDrained() throws Exception {
    permit(Permission.Type.READ, "services/");
    permit(Permission.Type.READWRITE, key);
    Subject subject = launch(LONG_TTL);
    awaitHeld(subject);
    delete();
    awaitHeld(subject);
    assertThatThrownBy(() -> control.drain(key, "", false))
        .hasMessageContaining("a user without permission");
    subject.leave(true);
    assertThat(keysOfService()).isEmpty();
  }

  @Test
  void aUserWhoMayOnlyWriteItsOwnKeyRegistersAndLeaves() throws Exception {
    permit(Permission.Type.WRITE, key);
    Subject subject = launch(SHORT_TTL);
    awaitHeld(subject);
    revoke(lease());
    awaitHeld(subject);
    subject.leave(true);
    assertThat(keysOfService()).isEmpty();
  }

  @Test
  void theEntrySurvivesAMemberThatFallsSilent() throws Exception {
    try (FaultyProxy second = new FaultyProxy(memberUrl())) {
      second.cut();
      Subject subject = registered(12, proxy.url(), second.url());
      KeyValue entry = pair(key).orElseThrow();
      awaitRenewals(1);
      second.heal();
      proxy.freeze();
      awaitRenewals(3);
      assertThat(pair(key)).contains(entry);
      subject.leave(true);
    }
  }
}
