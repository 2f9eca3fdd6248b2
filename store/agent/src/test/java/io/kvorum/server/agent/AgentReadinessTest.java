package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.Await;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class AgentReadinessTest {
  @TempDir Path temp;

  @Test
  void anAgentThatHasBeenReadyStaysSoInAnOutageAndAfterARestart() throws Exception {
    String url;
    TestAgent first;
    try (LoneMember member = new LoneMember(temp.resolve("member"))) {
      url = member.url;
      first = agent(url, "old");
      assertThat(status(first, "/readyz?once")).isEqualTo(200);
    }
    try (first) {
      assertThat(status(first, "/readyz")).isEqualTo(503);
      assertThat(status(first, "/readyz?once")).isEqualTo(200);
      Await.until("the marker", () -> Files.exists(temp.resolve("old/socket.served")));
      FileTrees.delete(temp.resolve("old"));
      Await.until("the marker is back", () -> Files.exists(temp.resolve("old/socket.served")));
    }
    try (TestAgent restarted = agent(url, "old");
        TestAgent ofANewPod = agent(url, "new")) {
      assertThat(status(restarted, "/readyz?once")).isEqualTo(200);
      assertThat(status(ofANewPod, "/livez?once")).isEqualTo(200);
      assertThat(status(ofANewPod, "/readyz?once")).isEqualTo(503);
    }
  }

  private TestAgent agent(String url, String pod) throws IOException {
    return new TestAgent(
        "--endpoints=" + url,
        "--listen-metrics-urls=http://127.0.0.1:0",
        "--control-socket=" + Files.createDirectories(temp.resolve(pod)).resolve("socket"));
  }

  private static int status(TestAgent agent, String path) throws Exception {
    return TestAgent.get(agent.metricsPort(), path, "").statusCode();
  }
}
