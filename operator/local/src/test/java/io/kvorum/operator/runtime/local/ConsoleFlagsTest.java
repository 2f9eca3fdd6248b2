package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.Headers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ConsoleFlagsTest {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);

  @Test
  void theConsoleTakesAllConnectionFlags() {
    for (ConnectionFlag flag : ConnectionFlag.values()) {
      printed.reset();
      // The port is checked after the flags are parsed, and before anything connects.
      ConsoleCommand.run(Map.of(), out, out, flag.option() + "=1", "--port=-1");
      assertThat(printed.toString(StandardCharsets.UTF_8))
          .as(flag.option())
          .contains("--port must be");
    }
  }

  /** The store's commands have this test in SecretsTest, which cannot load the operator. */
  @Test
  void theConsolePrintsNoSecret() {
    for (String line :
        List.of(
            "--pasword S3CRET",
            "--pasword=S3CRET",
            "--user root S3CRET",
            "--port --password=S3CRET",
            "--endpoints=http://root:S3CRET,S3CRET@127.0.0.1:1",
            "--endpoints=127.0.0.1:1 --auth-jwt-token=S3CRET\nS3CRET")) {
      printed.reset();
      assertThat(ConsoleCommand.run(Map.of(), out, out, line.split(" ", -1))).isEqualTo(2);
      assertThat(printed.toString(StandardCharsets.UTF_8)).isNotEmpty().doesNotContain("S3CRET");
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void anEndlessFileIsRefused() {
    for (String flag : List.of("--password-file", "--cacert")) {
      printed.reset();
      ConsoleCommand.run(
          Map.of(),
          out,
          out,
          "--endpoints=127.0.0.1:1",
          "--user=a",
          flag + "=/dev/zero",
          flag.equals("--cacert") ? "--password=b" : "--port=0");
      assertThat(printed.toString(StandardCharsets.UTF_8))
          .contains("/dev/zero: larger than the limit of");
    }
  }

  @Test
  void anAddressAtWhichThePrintedUrlWouldNotWorkIsRefused() {
    assertThat(ConsoleCommand.run(Map.of(), out, out, "--address=127.0.0.2", "--endpoints=x y"))
        .isEqualTo(2);
    assertThat(printed.toString(StandardCharsets.UTF_8)).contains("--address must be");
  }

  @Test
  @Tag("integration")
  void theConsoleSendsTheTokenOfTheVariables() throws IOException {
    List<String> tokens = new CopyOnWriteArrayList<>();
    ServerStreamTracer.Factory recorder =
        new ServerStreamTracer.Factory() {
          @Override
          public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            tokens.add(headers.get(Headers.TOKEN));
            return new ServerStreamTracer() {};
          }
        };
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addStreamTracerFactory(recorder)
            .build()
            .start();
    try {
      Map<String, String> variables =
          Map.of(
              "ETCDCTL_ENDPOINTS",
              "127.0.0.1:" + server.getPort(),
              "ETCDCTL_AUTH_JWT_TOKEN",
              "shell",
              "ETCDCTL_DIAL_TIMEOUT",
              "30s");
      assertThat(ConsoleCommand.run(variables, out, out, "--port=0")).isEqualTo(1);
      assertThat(tokens).containsOnly("shell");
    } finally {
      server.shutdownNow();
    }
  }
}
