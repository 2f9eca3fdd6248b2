package io.kvorum.server.agent;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.server.agent.DnsLookups.addresses;
import static io.kvorum.server.agent.copy.CopyRig.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.ServiceEntry;
import io.kvorum.files.CheckedFiles;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.agent.copy.LocalCopy;
import io.kvorum.server.agent.copy.WatchClient;
import io.kvorum.server.agent.dns.WatchedServices;
import io.kvorum.server.agent.saved.SavedState;
import io.kvorum.server.logging.LogCapture;
import io.kvorum.server.runtime.FixedAddressMembers;
import io.kvorum.server.runtime.LoneMember;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Agents that start again from their data directory while the cluster is unreachable. */
@Timeout(120)
@Tag("integration")
class RestartDuringOutageTest {
  private static final Metadata.Key<String> STALE =
      Metadata.Key.of("kvorum-stale", Metadata.ASCII_STRING_MARSHALLER);
  private static final RangeRequest READ =
      RangeRequest.newBuilder()
          .setKey(copyFromUtf8("services/"))
          .setRangeEnd(copyFromUtf8("services0"))
          .setSerializable(true)
          .build();

  @TempDir Path temp;
  private final FixedAddressMembers cluster = new FixedAddressMembers();
  private final AtomicReference<Metadata> headers = new AtomicReference<>();

  /** Starts an agent. A further flag replaces the usual one of its name. */
  private TestAgent agent(String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of(flags));
    for (String usual :
        List.of(
            "--endpoints=" + cluster.clientUrl,
            "--data-dir=" + temp.resolve("agent"),
            "--dial-timeout=500ms",
            "--dns-listen=127.0.0.1:0",
            "--mirror=services/",
            "--stale-reads=true")) {
      if (all.stream().noneMatch(flag -> flag.startsWith(usual.split("=")[0] + "="))) {
        all.add(usual);
      }
    }
    all.removeAll(List.of("--mirror=none", "--data-dir=none"));
    return new TestAgent(all.toArray(String[]::new));
  }

  private static long register(Channel member, int instance) {
    String entry = new ServiceEntry("10.0.0." + instance + ":80", Map.of("zone", "a")).toJson();
    return CopyRig.put(member, "services/web/" + instance, entry);
  }

  private RangeResponse read(TestAgent agent) {
    return CopyRig.kv(agent.channel)
        .withInterceptors(
            MetadataUtils.newCaptureMetadataInterceptor(headers, new AtomicReference<>()))
        .range(READ);
  }

  private static void awaitSeen(TestAgent agent, String... instances) throws Exception {
    AgentCopyTest.awaitState(agent, "live");
    await(() -> addresses(agent.dns(), "web").equals(List.of(instances)));
  }

  /** Runs an agent until it has seen one instance. */
  private void saveOneInstance(String... flags) throws Exception {
    try (var member = cluster.start(temp.resolve("m"));
        TestAgent agent = agent(flags)) {
      register(member.channel(), 1);
      awaitSeen(agent, "10.0.0.1");
    }
  }

  private static int readiness(TestAgent agent) throws Exception {
    URI url = URI.create("http://127.0.0.1:" + agent.port + "/readyz");
    return ((HttpURLConnection) url.toURL().openConnection()).getResponseCode();
  }

  @Test
  void itServesWhatItHadAndThenFollowsTheClusterAgain() throws Exception {
    RangeResponse before;
    long started = System.nanoTime();
    try (var member = cluster.start(temp.resolve("m"));
        TestAgent agent = agent()) {
      register(member.channel(), 1);
      register(member.channel(), 2);
      awaitSeen(agent, "10.0.0.1", "10.0.0.2");
      await(() -> Files.exists(temp.resolve("agent/saved-copy")));
      await(() -> Files.exists(temp.resolve("agent/saved-dns")));
      CopyRig.delete(member.channel(), "services/web/1");
      register(member.channel(), 3);
      awaitSeen(agent, "10.0.0.2", "10.0.0.3");
      before = read(agent);
    }
    long stopped = System.nanoTime();
    for (int restart = 0; restart < 2; restart++) {
      try (TestAgent agent = agent()) {
        assertThat(addresses(agent.dns(), "a.by-zone.web")).containsExactly("10.0.0.2", "10.0.0.3");
        AgentCopyTest.awaitState(agent, "cut_off");
        long atLeastMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stopped);
        RangeResponse stale = read(agent);
        assertThat(stale.getHeader().getRaftTerm()).isEqualTo(before.getHeader().getRaftTerm());
        assertThat(Long.parseLong(headers.get().get(STALE)))
            .isBetween(atLeastMillis, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started));
        assertThat(stale.getKvsList()).isEqualTo(before.getKvsList());
        assertThat(stale.getHeader().getRevision()).isEqualTo(before.getHeader().getRevision());
        assertThat(stale.getHeader().getClusterId()).isEqualTo(before.getHeader().getClusterId());
        assertThat(readiness(agent)).isEqualTo(200);
      }
    }
    try (TestAgent agent = agent();
        WatchClient watch = new WatchClient(agent.channel)) {
      AgentCopyTest.awaitState(agent, "cut_off");
      watch.create(WatchClient.on("services/", "services0"));
      long id = watch.answer().getWatchId();
      try (var member = cluster.start(temp.resolve("m"))) {
        CopyRig.delete(member.channel(), "services/web/2");
        awaitSeen(agent, "10.0.0.3");
        await(() -> watch.events(id).size() == 1);
        assertThat(read(agent).getCount()).isEqualTo(1);
        assertThat(headers.get().get(STALE)).isNull();
      }
    }
  }

  /** Runs an agent until it keeps the only instance of a service, whose lease has expired. */
  private void saveKeptInstance(String period) throws Exception {
    try (var member = cluster.start(temp.resolve("m"));
        LogCapture log = new LogCapture(WatchedServices.class);
        TestAgent agent = agent("--dns-keep-expired=" + period)) {
      register(member.channel(), 2);
      awaitSeen(agent, "10.0.0.2");
      CopyRig.delete(member.channel(), "services/web/2");
      PutRequest.Builder put =
          PutRequest.newBuilder()
              .setKey(copyFromUtf8("services/web/1"))
              .setValue(copyFromUtf8(new ServiceEntry("10.0.0.1:80", Map.of()).toJson()));
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(3).build();
      put.setLease(LeaseGrpc.newBlockingStub(member.channel()).leaseGrant(grant).getID());
      CopyRig.kv(member.channel()).put(put.build());
      log.awaitOne("DNS keeps serving them");
    }
  }

  @Test
  void keptInstancesAreServedUntilTheClusterResponds() throws Exception {
    saveKeptInstance("1h");
    for (int restart = 0; restart < 2; restart++) {
      try (TestAgent agent = agent("--dns-keep-expired=1h")) {
        assertThat(addresses(agent.dns(), "web")).containsExactly("10.0.0.1");
        assertThat(keptInstances(agent)).isOne();
      }
    }
    try (TestAgent agent = agent("--dns-keep-expired=0s")) {
      assertThat(addresses(agent.dns(), "web")).isEmpty();
    }
    try (TestAgent agent = agent("--dns-keep-expired=1h");
        var _ = cluster.start(temp.resolve("m"))) {
      awaitSeen(agent);
      assertThat(keptInstances(agent)).isZero();
    }
  }

  private static long keptInstances(TestAgent agent) throws Exception {
    return AgentCopyTest.metric(
        "http://127.0.0.1:" + agent.port, "kvorum_agent_dns_kept_instances");
  }

  @Test
  void aRestartDoesNotProlongTheRetentionOfKeptInstances() throws Exception {
    saveKeptInstance("4s");
    try (TestAgent agent = agent("--dns-keep-expired=1h")) {
      await(() -> addresses(agent.dns(), "web").isEmpty());
      assertThat(keptInstances(agent)).isZero();
    }
  }

  @Test
  void dnsNeedsNoCopy() throws Exception {
    String[] flags = {"--mirror=none", "--stale-reads=false"};
    try (var member = cluster.start(temp.resolve("m"));
        TestAgent agent = agent(flags)) {
      register(member.channel(), 1);
      await(() -> addresses(agent.dns(), "web").equals(List.of("10.0.0.1")));
    }
    try (TestAgent agent = agent(flags);
        TestAgent second = agent(flags)) {
      assertThat(addresses(agent.dns(), "web")).containsExactly("10.0.0.1");
      assertThat(readiness(agent)).isEqualTo(503);
      assertThat(addresses(second.dns(), "web")).as("locked out").isEqualTo(DnsLookups.FAILED);
    }
  }

  @Test
  void anOlderSavedCopyDoesNotReplaceNewerRecords() throws Exception {
    saveOneInstance();
    byte[] olderCopy = Files.readAllBytes(temp.resolve("agent/saved-copy"));
    try (var member = cluster.start(temp.resolve("m"))) {
      CopyRig.delete(member.channel(), "services/web/1");
      register(member.channel(), 2);
      try (TestAgent agent = agent("--dial-timeout=8s")) {
        awaitSeen(agent, "10.0.0.2");
      }
    }
    Files.write(temp.resolve("agent/saved-copy"), olderCopy);
    try (LogCapture log = new LogCapture(WatchedServices.class);
        TestAgent agent = agent()) {
      AgentCopyTest.awaitState(agent, "cut_off");
      log.awaitOne("times=4");
      assertThat(addresses(agent.dns(), "web")).containsExactly("10.0.0.2");
    }
  }

  @Test
  void aSavedCopyThatCannotBeUnpackedIsKeptAndTriedAgain() throws Exception {
    saveOneInstance();
    try (LogCapture log = new LogCapture(LocalCopy.class);
        TestAgent agent = agent("--dial-timeout=8s")) {
      // The agent cannot create its first directory, as on a full volume.
      Files.createFile(temp.resolve("agent/copy-1"));
      log.awaitOne("copy-1");
      assertThat(temp.resolve("agent/saved-copy")).exists();
      AgentCopyTest.awaitState(agent, "cut_off");
      assertThat(read(agent).getCount()).isEqualTo(1);
    }
  }

  @Test
  void aReachableClusterIsAskedAndNotTheSavedCopy() throws Exception {
    saveOneInstance();
    try (var member = cluster.start(temp.resolve("m"))) {
      register(member.channel(), 2);
      try (TestAgent agent = agent("--dial-timeout=8s")) {
        assertThat(read(agent).getCount()).isEqualTo(2);
        assertThat(headers.get().get(STALE)).isNull();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"endpoints", "user", "prefixes"})
  void theFilesOfOtherSettingsAreKeptButNotServed(String other) throws Exception {
    saveOneInstance();
    String[] flags =
        switch (other) {
          case "endpoints" -> new String[] {"--endpoints=" + LoneMember.freeUrl()};
          case "user" -> new String[] {"--user=other:password"};
          default -> new String[] {"--mirror=services/,more/", "--register-prefix=more/"};
        };
    try (LogCapture log = new LogCapture(SavedState.class);
        TestAgent agent = agent(flags)) {
      assertThat(log.await(2)).hasSize(2).allMatch(line -> line.contains("for other endpoints"));
      assertRefusesReads(agent);
    }
    assertThat(temp.resolve("agent/saved-copy")).exists();
    assertThat(temp.resolve("agent/saved-dns")).exists();
  }

  private void assertRefusesReads(TestAgent agent) throws Exception {
    assertThatThrownBy(() -> read(agent)).isInstanceOf(StatusRuntimeException.class);
    assertThat(readiness(agent)).isEqualTo(503);
    assertThatThrownBy(() -> read(agent)).isInstanceOf(StatusRuntimeException.class);
    assertThat(addresses(agent.dns(), "web")).isEqualTo(DnsLookups.FAILED);
  }

  private void assertServesNothing(TestAgent agent) throws Exception {
    assertRefusesReads(agent);
    assertThat(temp.resolve("agent")).isDirectoryNotContaining("glob:**/saved-*");
  }

  @Test
  void aFileThatAnAgentDoesNotUpdateIsDeleted() throws Exception {
    saveOneInstance();
    agent("--stale-reads=false", "--dns-listen=").close();
    assertThat(temp.resolve("agent")).isDirectoryNotContaining("glob:**/saved-*");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatWasRevokedStaysDeleted(boolean whileTheAgentRuns) throws Exception {
    String[] flags;
    try (SecuredMember member = new SecuredMember(temp.resolve("m"))) {
      flags = new String[] {"--endpoints=" + member.url, "--user=web:web"};
      register(member.root, 1);
      try (TestAgent agent = agent(flags)) {
        awaitSeen(agent, "10.0.0.1");
        await(() -> Files.exists(temp.resolve("agent/saved-copy")));
        await(() -> Files.exists(temp.resolve("agent/saved-dns")));
        if (whileTheAgentRuns) {
          member.revokePermission();
          awaitRefusal(agent);
        }
      }
      if (!whileTheAgentRuns) {
        member.revokePermission();
        try (TestAgent agent = agent(flags)) {
          awaitRefusal(agent);
        }
      }
    }
    try (TestAgent agent = agent(flags)) {
      assertServesNothing(agent);
    }
  }

  private void awaitRefusal(TestAgent agent) throws Exception {
    AgentCopyTest.awaitState(agent, "refused");
    await(() -> addresses(agent.dns(), "web").equals(DnsLookups.FAILED));
    assertThat(temp.resolve("agent")).isDirectoryNotContaining("glob:**/saved-*");
  }

  /** The other history has the same cluster id, and is further than the saved one. */
  @Test
  void theSavedStateOfARestoredClusterIsReplaced() throws Exception {
    try (var member = cluster.start(temp.resolve("other"))) {
      for (int i = 0; i < 5; i++) {
        register(member.channel(), 9);
      }
    }
    saveOneInstance();
    try (LogCapture log = new LogCapture(LocalCopy.class);
        TestAgent agent = agent()) {
      AgentCopyTest.awaitState(agent, "cut_off");
      try (var member = cluster.start(temp.resolve("other"))) {
        log.awaitOne("the cluster was replaced or restored");
        awaitSeen(agent, "10.0.0.9");
      }
    }
    try (TestAgent agent = agent()) {
      assertThat(addresses(agent.dns(), "web")).containsExactly("10.0.0.9");
      AgentCopyTest.awaitState(agent, "cut_off");
      assertThat(read(agent).getKvsList())
          .extracting(pair -> pair.getKey().toStringUtf8())
          .containsExactly("services/web/9");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theCopyIsRebuiltEachTimeThatTheHostCleansItsDirectory(boolean temporary) throws Exception {
    Path cleaned = Files.createDirectory(temp.resolve("cleaned"));
    String usual = System.setProperty("java.io.tmpdir", cleaned.toString());
    try (TestAgent agent = agent("--data-dir=" + (temporary ? "none" : cleaned.resolve("a")))) {
      try (var member = cluster.start(temp.resolve("m"))) {
        for (int round = 0; round < 2; round++) {
          AgentCopyTest.awaitState(agent, "live");
          Files.move(CheckedFiles.list(cleaned).getFirst(), temp.resolve("removed-" + round));
          // The copy notices the loss when it needs another segment.
          for (int put = 0; put < 24 && cleaned.toFile().list().length == 0; put++) {
            CopyRig.put(member.channel(), "services/large", "x".repeat(1 << 20));
          }
          await(() -> cleaned.toFile().list().length == 1);
        }
        AgentCopyTest.awaitState(agent, "live");
      }
      AgentCopyTest.awaitState(agent, "cut_off");
      assertThat(read(agent).getCount()).isEqualTo(1);
    } finally {
      System.setProperty("java.io.tmpdir", usual);
    }
  }
}
