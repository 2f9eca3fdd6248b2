package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The contract for {@code kvorum agent} as a process, and what only the agent has. */
class AgentRegistrationIT extends RegistrationContract {
  @Override
  Subject start(List<String> endpoints, String name, int ttlSeconds) throws Exception {
    return new Agent(Files.createTempDirectory(directory, "a"), endpoints, name, ttlSeconds);
  }

  private static final class Agent implements Subject {
    private final HttpServer application =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String metrics = "http://127.0.0.1:" + FreePorts.one();
    private final Path files;
    private final Process process;
    private volatile int status = 200;

    Agent(Path files, List<String> endpoints, String service, int ttlSeconds) throws Exception {
      this.files = files;
      application.createContext(
          "/",
          exchange -> {
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
          });
      application.start();
      ProcessBuilder builder =
          new ProcessBuilder(
              KvorumProcess.PROGRAM.toString(),
              "agent",
              "--endpoints=" + String.join(",", endpoints),
              "--user=" + service + ":" + PASSWORD,
              "--listen-client-urls=unix://" + files.resolve("etcd"),
              "--listen-metrics-urls=" + metrics,
              "--control-socket=" + files.resolve("control"),
              "--register=" + service,
              "--register-name=pod-0",
              "--register-address=" + ADDRESS,
              "--register-metadata=weight=2,zone=a",
              "--register-ttl=" + ttlSeconds,
              "--readiness=http://:" + application.getAddress().getPort(),
              "--readiness-period=100ms",
              "--readiness-timeout=30s",
              "--readiness-failure-threshold=1");
      builder.environment().keySet().removeIf(variable -> variable.startsWith("KVORUM_AGENT_"));
      process =
          builder.redirectErrorStream(true).redirectOutput(files.resolve("log").toFile()).start();
      Await.until(
          "the agent has started", () -> !process.isAlive() || reports("the application is ready"));
      assertThat(process.isAlive()).as(log()).isTrue();
    }

    private boolean gauge(String name) {
      return metric(metrics, "kvorum_agent_registration_" + name + " ", "") == 1;
    }

    @Override
    public void setReady(boolean ready) throws InterruptedException {
      status = ready ? 200 : 503;
      Await.until("the agent has probed", () -> gauge("ready") == ready);
    }

    @Override
    public void leave(boolean reachable) throws Exception {
      try (SocketChannel control =
          SocketChannel.open(UnixDomainSocketAddress.of(files.resolve("control")))) {
        control.write(StandardCharsets.UTF_8.encode("deregister\n"));
        Await.until("the agent has been asked", () -> reports("asked to deregister"));
        if (reachable) {
          assertThat(
                  new BufferedReader(Channels.newReader(control, StandardCharsets.UTF_8))
                      .readLine())
              .isEqualTo("ok");
        }
      }
    }

    @Override
    public boolean held() {
      return gauge("registered");
    }

    @Override
    public boolean drained() {
      return gauge("drained");
    }

    @Override
    public boolean reports(String text) {
      return log().contains(text);
    }

    private String log() {
      try {
        return Files.readString(files.resolve("log"));
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    @Override
    public void close() throws InterruptedException {
      process.destroyForcibly().waitFor();
      application.stop(0);
      assertThat(log()).doesNotContain("unexpected error");
    }
  }

  @Test
  void aShortFailureOfTheProbeDoesNotCostTheEntryWhileTheStoreIsFull() throws Throwable {
    Subject subject = registered(600);
    KeyValue entry = pair(key).orElseThrow();
    whileFull(() -> {
      subject.setReady(false);
      Await.until("the removal is postponed", () -> subject.reports("the store is full"));
      subject.setReady(true);
      Await.until("the entry is held", subject::held);
      assertThat(pair(key)).contains(entry);
    });
  }
}
