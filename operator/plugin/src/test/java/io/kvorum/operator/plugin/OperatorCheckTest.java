package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpHandlers;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.status.StatusAuthor;
import io.kvorum.operator.crd.KvorumCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("deprecation")
class OperatorCheckTest {
  private static final String LEASE = "/namespaces/ops/leases/kvorum-operator";
  private static final StatusAuthor AUTHOR = new StatusAuthor("pod_1", "ops", true);

  private final FakeApi api = new FakeApi();
  private final KvorumCluster cluster = Examples.cluster("");

  private String doubt() {
    return new OperatorCheck(api).doubt(cluster).orElse("nothing");
  }

  private void signedBy(StatusAuthor author) {
    cluster.setStatus(author.sign(cluster.known(), cluster, FakeApi.NOW));
  }

  /** The operator's clock is an hour slow, which must make no difference. */
  private static String lease(String holder, int acquiredSecondsAgo, int renewedSecondsAgo) {
    return ("{metadata: {managedFields: [{time: '%s'}]},"
            + " spec: {holderIdentity: %s, acquireTime: '%s', renewTime: '%s'}}")
        .formatted(
            FakeApi.NOW.minusSeconds(renewedSecondsAgo),
            holder,
            FakeApi.NOW.minusSeconds(3600 + acquiredSecondsAgo),
            FakeApi.NOW.minusSeconds(3600 + renewedSecondsAgo));
  }

  @ParameterizedTest
  @CsvSource({
    "pod_1, 9000, 2, nothing",
    "null, 9000, 2, Note.*may be restarting",
    "pod_1, 9000, 30, Note.*may be restarting",
    "null, 9000, 61, Warning.*scaled to zero.*kubectl -n ops get pods",
    "pod_1, 9000, 61, Warning.*no operator has run since 2026-03-01T11:58:59Z.*",
    "pod_2, 20, 2, Note.*has not reconciled this cluster yet.*",
    "pod_2, 70, 2, Warning.*watchNamespaces includes db.*"
  })
  void theStatusIsCurrentOnlyWhileItsAuthorRenewsTheLease(
      String holder, int acquired, int renewed, String expected) {
    signedBy(AUTHOR);
    api.object(LEASE, lease(holder, acquired, renewed));
    assertThat(doubt()).matches(expected);
  }

  @Test
  void aLeaseThatIsGoneOrNoLongerPublicMeansThatTheOperatorWasUninstalled() {
    signedBy(AUTHOR);
    assertThat(doubt()).startsWith("Warning").contains("uninstalled");
    api.forbid(LEASE);
    assertThat(doubt()).startsWith("Warning").contains("uninstalled");
  }

  @ParameterizedTest
  @CsvSource({"ops", "''"})
  void aPrivateLeaseAndAnOperatorWithoutOneRaiseNoAlarm(String namespace) {
    signedBy(new StatusAuthor("pod_1", namespace, false));
    api.forbid(LEASE);
    assertThat(doubt()).isEqualTo("nothing");
  }

  @Test
  void aClusterWithoutAStatusHasNoOperatorOnceItIsAMinuteOld() {
    cluster.setStatus(null);
    cluster.getMetadata().setCreationTimestamp(FakeApi.NOW.minusSeconds(5).toString());
    assertThat(doubt()).startsWith("Note");
    cluster.getMetadata().setCreationTimestamp(FakeApi.NOW.minusSeconds(61).toString());
    assertThat(doubt()).startsWith("Warning").contains("watchNamespaces");
  }

  @Test
  void theApiServersTimeComesFromItsDateHeader() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/version", HttpHandlers.of(200, new Headers(), "{}"));
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:" + server.getAddress().getPort());
    try (var client = new KubernetesClientBuilder().withConfig(config).build()) {
      Instant before = Instant.now().minusSeconds(1);
      assertThat(new HttpKubernetesApi(client, "db").now()).isBetween(before, Instant.now());
    } finally {
      server.stop(0);
    }
  }

  @Test
  void aLocalStatusIsCurrentWhileKvorumUpHoldsItsLock(@TempDir Path data) throws IOException {
    Files.createDirectories(data.resolve("cluster"));
    try (LocalObjects objects = new LocalObjects(data)) {
      try (FileChannel channel =
          FileChannel.open(
              data.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        var _ = channel.lock();
        assertThat(objects.doubt(cluster)).isEmpty();
      }
      assertThat(objects.doubt(cluster).orElseThrow()).contains("kvorum up does not run");
    }
  }
}
