package io.kvorum.server.agent;

import static io.kvorum.server.agent.DnsLookups.addresses;
import static io.kvorum.server.agent.copy.CopyRig.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.agent.copy.CopyRig;
import io.kvorum.server.agent.dns.WatchedServices;
import io.kvorum.server.logging.LogCapture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What DNS serves when the agent's password or permission changes, with and without a copy. */
@Timeout(120)
@Tag("integration")
class DnsCredentialsTest {
  @TempDir Path temp;
  private SecuredMember member;
  private TestAgent agent;
  private final LogCapture log = new LogCapture(WatchedServices.class);

  @BeforeEach
  void startMember() throws Exception {
    member = new SecuredMember(temp.resolve("m"));
    CopyRig.put(member.root, "services/web/a", "{\"Addr\":\"10.0.0.1:80\"}");
  }

  @AfterEach
  void stop() throws Exception {
    log.close();
    agent.close();
    member.close();
  }

  private void startAgent(boolean copy, String grace) throws Exception {
    agent =
        new TestAgent(
            "--endpoints=" + member.url,
            "--user=web",
            "--password-file=" + Files.writeString(temp.resolve("password"), "web"),
            "--dns-listen=127.0.0.1:0",
            "--dns-login-grace=" + grace,
            copy ? "--mirror=services/" : "--stale-reads=false");
    awaitAddresses(List.of("10.0.0.1"));
  }

  private void awaitAddresses(List<String> expected) throws InterruptedException {
    await(() -> addresses(agent.dns(), "web").equals(expected));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recordsStayUntilTheNewPasswordArrives(boolean copy) throws Exception {
    startAgent(copy, "1h");
    member.changePassword("new");
    assertThat(log.awaitOne("rejects the agent's credentials")).contains("grace-seconds=3600");
    CopyRig.put(member.root, "services/web/b", "{\"Addr\":\"10.0.0.2:80\"}");
    log.awaitOne("times=4");
    assertThat(addresses(agent.dns(), "web")).containsExactly("10.0.0.1");
    Files.writeString(temp.resolve("password"), "new");
    awaitAddresses(List.of("10.0.0.1", "10.0.0.2"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recordsGoAfterTheGracePeriodAndTheLogSaysSo(boolean copy) throws Exception {
    startAgent(copy, "1s");
    member.changePassword("new");
    log.awaitOne("DNS answers SERVFAIL");
    assertThat(addresses(agent.dns(), "web")).isEqualTo(DnsLookups.FAILED);
    assertThat(log.awaitOne("times=8")).contains("SERVFAIL");
    Files.writeString(temp.resolve("password"), "new");
    awaitAddresses(List.of("10.0.0.1"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRevokedPermissionHasNoGracePeriod(boolean copy) throws Exception {
    startAgent(copy, "1h");
    member.revokePermission();
    awaitAddresses(DnsLookups.FAILED);
  }
}
