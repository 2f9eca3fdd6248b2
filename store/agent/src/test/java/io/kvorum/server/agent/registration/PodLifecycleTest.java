package io.kvorum.server.agent.registration;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.kvorum.client.ServiceEntry;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.server.agent.probe.ReadinessSettings;
import io.kvorum.server.base.Await;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.HttpRequest;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class PodLifecycleTest {
  private static final String PASSWORD = "password";

  @TempDir Path temp;
  private final EventLoops loops = EventLoops.single("pod-test");
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final List<Registrar> registrars = new ArrayList<>();
  private volatile Status store = Status.OK;
  private volatile Status writes = Status.OK;
  private String probe = "/livez";
  private boolean tlsFailed;
  private LoneMember member;
  private Registrar registrar;
  private PodLifecycle pod;

  @BeforeEach
  void startMember() throws Exception {
    member = new LoneMember(temp.resolve("member"));
    label("kv");
  }

  @AfterEach
  void stop() throws Exception {
    store = Status.OK;
    writes = Status.OK;
    registrars.forEach(Registrar::close);
    timer.shutdownNow();
    loops.close();
    member.close();
  }

  @Test
  void aPodIsReadyOnceCachesHaveExpiredAndStaysSoAfterARestartInAnOutage() throws Exception {
    startAgent();
    Await.until("the entry", registrar::isRegistered);
    assertThat(readyAt(0, 1, 2)).containsExactly(false, false, true);
    Files.delete(temp.resolve("ready"));
    pod.poll(SECONDS.toNanos(3));
    store = Status.UNAVAILABLE;
    startAgent();
    assertThat(readyAt(3)).containsExactly(true);
  }

  @Test
  void anOutageHoldsAPodBackForAMinuteAfterItsApplicationIsReady() throws Exception {
    store = Status.UNAVAILABLE;
    createAgent();
    assertThat(readyAt(0, 100)).containsOnly(false);
    registrar.start();
    Await.until("a ready application", () -> registrar.progress() == Registrar.Progress.PENDING);
    assertThat(readyAt(101, 160, 161)).containsExactly(false, false, true);
  }

  @Test
  void aRejectedCertificateIsNoOutage() throws Exception {
    store = Status.UNAVAILABLE;
    tlsFailed = true;
    startAgent();
    Await.until("a ready application", () -> registrar.progress() == Registrar.Progress.PENDING);
    assertThat(readyAt(0, 60, 600)).containsOnly(false);
  }

  @Test
  void aPodThatNeedsTheStoreStillWaitsForItsEntryAfterAnOutage() throws Exception {
    store = Status.UNAVAILABLE;
    startAgent();
    Await.until("a ready application", () -> registrar.progress() == Registrar.Progress.PENDING);
    pod.poll(0);
    pod.poll(SECONDS.toNanos(60));
    assertThat(get("/readyz", "", Map.of("registered", List.of(""))).join()).isEqualTo(503);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/livez", "/readyz"})
  void aFullStoreHoldsAPodBackNoLongerThanAnOutage(String path) throws Exception {
    var _ =
        MaintenanceGrpc.newBlockingStub(member.channel)
            .alarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setMemberID(1)
                    .setAlarm(AlarmType.NOSPACE)
                    .build());
    probe = path;
    startAgent();
    Await.until("a ready application", () -> registrar.progress() == Registrar.Progress.PENDING);
    assertThat(readyAt(0, 59, 60)).containsExactly(false, false, true);
    assertThat(registrar.isRegistered()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "FAILED_PRECONDITION, true",
    "RESOURCE_EXHAUSTED, true",
    "UNAVAILABLE, true",
    "PERMISSION_DENIED, false"
  })
  void onlyAMissingPermissionToWriteHoldsAPodBackForGood(Status.Code code, boolean ready)
      throws Exception {
    writes = code.toStatus();
    startAgent();
    Await.until("a ready application", () -> registrar.progress() == Registrar.Progress.PENDING);
    assertThat(readyAt(0, 60, 600)).containsExactly(false, ready, ready);
  }

  @Test
  void aStoreThatHasJustComeBackGetsTimeToTakeTheEntry() throws Exception {
    store = Status.UNAVAILABLE;
    writes = Status.UNAVAILABLE;
    probe = "/readyz";
    startAgent();
    Await.until("a ready application", () -> registrar.progress() == Registrar.Progress.PENDING);
    assertThat(readyAt(0, 60)).containsOnly(false);
    store = Status.OK;
    assertThat(readyAt(120, 180)).containsExactly(false, true);
  }

  @Test
  void aRefusalIsNoOutage() throws Exception {
    store = Status.PERMISSION_DENIED;
    startAgent();
    Await.until("a ready application", () -> registrar.progress() == Registrar.Progress.PENDING);
    assertThat(readyAt(0, 60, 600)).containsOnly(false);
  }

  @Test
  void theRegistrationFollowsTheLabel() throws Exception {
    label("");
    startAgent();
    assertThat(readyAt(0)).containsExactly(true);
    assertThat(registrar.progress()).isEqualTo(Registrar.Progress.UNWANTED);
    label("kv");
    pod.poll(0);
    Await.until("the entry", registrar::isRegistered);
    label("false");
    pod.poll(0);
    Await.until("no entry", () -> !registrar.isRegistered());
  }

  @Test
  void neitherAWrongPasswordNorTheRestartOfAContainerDeregisters() throws Exception {
    startAgent();
    Await.until("the entry", registrar::isRegistered);
    assertThat(get("/deregister", "", Map.of()).join()).isEqualTo(403);
    assertThat(get("/deregister", "other", Map.of()).join()).isEqualTo(403);
    assertThat(drain(1, 3600).get(30, SECONDS)).isEqualTo(200);
    assertThat(registrar.isRegistered()).isTrue();
  }

  @Test
  void theDrainTimeBeginsWhenTheEntryIsGone() throws Exception {
    startAgent();
    Await.until("the entry", registrar::isRegistered);
    store = Status.UNAVAILABLE;
    CompletableFuture<Integer> left = get("/deregister", PASSWORD, Map.of());
    CompletableFuture<Integer> drained = drain(1, 3600);
    assertThat(drain(1, 2).join()).as("a hook that reaches its limit").isEqualTo(200);
    assertThat(left).isNotDone();
    assertThat(drained).isNotDone();
    long recovered = System.nanoTime();
    store = Status.OK;
    assertThat(drained.get(30, SECONDS)).isEqualTo(200);
    assertThat(System.nanoTime() - recovered).isGreaterThanOrEqualTo(SECONDS.toNanos(1));
    assertThat(left).isCompletedWithValue(200);
    assertThat(registrar.isRegistered()).isFalse();
  }

  private void label(String value) throws IOException {
    Files.writeString(temp.resolve("label"), value);
  }

  private void startAgent() throws IOException {
    createAgent();
    registrar.start();
  }

  private void createAgent() throws IOException {
    ServiceEntry entry = new ServiceEntry("127.0.0.1:80", Map.of());
    var settings =
        new RegistrationSettings("services/", "web", "a", entry, 60, ReadinessSettings.ALWAYS);
    registrar =
        new Registrar(
            new FaultyChannel(),
            settings,
            loops,
            new Duties(DutyClock.SYSTEM, timer),
            new Random(registrars.size()));
    registrars.add(registrar);
    pod =
        new PodLifecycle(
            new PodLifecycle.Settings(temp.resolve("label"), "kv", PASSWORD),
            registrar,
            () -> tlsFailed,
            temp.resolve("ready"));
  }

  private List<Boolean> readyAt(int... seconds) {
    List<Boolean> ready = new ArrayList<>();
    for (int second : seconds) {
      pod.poll(SECONDS.toNanos(second));
      assertThat(get("/livez", "", Map.of()).join()).isEqualTo(200);
      ready.add(get(probe, "", Map.of("registered", List.of(""))).join() == 200);
    }
    return ready;
  }

  private CompletableFuture<Integer> drain(int seconds, int limit) {
    return get(
        "/drain", PASSWORD, Map.of("seconds", List.of("" + seconds), "limit", List.of("" + limit)));
  }

  private CompletableFuture<Integer> get(
      String path, String password, Map<String, List<String>> query) {
    CompletableFuture<Integer> status = new CompletableFuture<>();
    pod.around((_, responder) -> responder.respond(HttpResponse.ok("text/plain", "")))
        .handle(
            new HttpRequest(
                "GET", path, query, Map.of("kvorum-hook-password", password), new byte[0], false),
            response -> status.complete(response.status()));
    return status;
  }

  private final class FaultyChannel extends Channel {
    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return new ClientInterceptors.CheckedForwardingClientCall<Q, R>(
          member.channel.newCall(method, options)) {
        @Override
        protected void checkedStart(ClientCall.Listener<R> listener, Metadata headers)
            throws StatusException {
          Status status = store.isOk() && !method.equals(KVGrpc.getRangeMethod()) ? writes : store;
          if (!status.isOk()) {
            throw status.asException();
          }
          delegate().start(listener, headers);
        }
      };
    }

    @Override
    public String authority() {
      return member.channel.authority();
    }
  }
}
