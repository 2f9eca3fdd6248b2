package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.server.agent.AgentCommand;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.base.PrivateHosts;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.tls.Authority;
import io.kvorum.server.tls.ClientChannels;
import io.kvorum.server.tls.ClientTlsFiles;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Host names that etcd accepts and Java does not. */
@Tag("integration")
class UnusualHostNamesTest {
  @Test
  void membersAndCommandsUseNamesWithUnderscores(@TempDir Path temp) throws Exception {
    PrivateHosts.run(
        Scenario.class,
        temp,
        "app_etcd_0",
        "APP_ETCD_1.test.",
        "etcd.1",
        "ETCD.test.",
        "common_name");
  }

  /** Runs in a JVM that resolves these names. */
  record Scenario(Path temp) {
    public static void main(String[] arguments) throws Exception {
      new Scenario(Path.of(arguments[0])).run();
    }

    private void run() throws Exception {
      Authority authority = new Authority("ca");
      Authority.write(temp.resolve("ca"), Authority.pem(authority.certificate));
      // Without an IP address in it, a member has to resolve the names to admit its peer.
      authority
          .issue("common_name", "app_etcd_0", "*.test", "etcd.1")
          .write(temp.resolve("cert"), temp.resolve("key"));
      List<Integer> ports = FreePorts.some(7);
      List<String> peers =
          List.of("https://app_etcd_0:" + ports.get(0), "https://APP_ETCD_1.test.:" + ports.get(1));
      List<Server> members = new ArrayList<>();
      try {
        for (int i = 0; i < 2; i++) {
          members.add(
              Server.start(
                  MemberFlags.config(
                      "m" + i,
                      temp.resolve("m" + i),
                      "http://127.0.0.1:" + ports.get(4 + i),
                      peers.get(i),
                      "m0=" + peers.get(0) + ",m1=" + peers.get(1),
                      "--listen-peer-urls=https://127.0.0.1:" + ports.get(i),
                      "--listen-client-urls=https://127.0.0.1:%d,http://127.0.0.1:%d"
                          .formatted(ports.get(2 + i), ports.get(4 + i)),
                      "--advertise-client-urls=https://app_etcd_0:" + ports.get(2 + i),
                      "--cert-file=" + temp.resolve("cert"),
                      "--key-file=" + temp.resolve("key"),
                      "--peer-cert-file=" + temp.resolve("cert"),
                      "--peer-key-file=" + temp.resolve("key"),
                      "--peer-trusted-ca-file=" + temp.resolve("ca"),
                      "--peer-cert-allowed-hostname=app_etcd_0")));
        }
        // A read is repeated until there is a leader.
        kvorum("http://app_etcd_0:" + ports.get(4), "get", "k").output();
        String secure = "https://app_etcd_0:" + ports.get(2);
        kvorum("http://app_etcd_0:" + ports.get(4), "put", "k", "v").output();
        for (String host : List.of("app_etcd_0", "APP_ETCD_1.test.", "etcd.1", "ETCD.test.")) {
          assertThat(kvorum("https://" + host + ":" + ports.get(3), "get", "k").output())
              .isEqualTo("k\nv\n");
        }
        kvorum(secure, "status", "--cluster").output();
        kvorum(secure, "backup", "--destination=" + temp.resolve("backups")).output();
        libraryVerifiesServers(ports.get(2));
        agentForwards(secure, "http://127.0.0.1:" + ports.get(6));
      } finally {
        for (Server member : members) {
          member.close();
        }
      }
      nameIsSentAsSni();
    }

    private CommandRun kvorum(String endpoint, String... arguments) {
      List<String> all = new ArrayList<>(List.of(arguments));
      all.addAll(List.of("--endpoints=" + endpoint, "--cacert=" + temp.resolve("ca")));
      return CommandRun.of(Map.of("ETCDCTL_COMMAND_TIMEOUT", "30s"), all.toArray(String[]::new));
    }

    private void libraryVerifiesServers(int port) throws IOException {
      Tls tls = ClientTlsFiles.of(temp.resolve("ca"), null, null, false);
      read("app_etcd_0:" + port, tls);
      assertThatThrownBy(() -> read("common_name:" + port, tls))
          .hasStackTraceContaining("not common_name");
      assertThatThrownBy(() -> read("app_etcd_0:" + port, Tls.DEFAULT))
          .hasStackTraceContaining("signed by unknown authority");
      assertThatThrownBy(() -> read("no_such_host:" + port, tls))
          .hasMessageContaining("Unable to resolve host no_such_host");
    }

    private static void read(String endpoint, Tls tls) throws IOException {
      ManagedChannel channel = Address.parse(endpoint, true).connect(tls).build();
      try {
        MaintenanceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(30, TimeUnit.SECONDS)
            .status(StatusRequest.getDefaultInstance());
      } finally {
        channel.shutdownNow();
      }
    }

    private void agentForwards(String upstream, String local) throws Exception {
      CompletableFuture<String> stop = new CompletableFuture<>();
      Thread agent =
          Thread.ofPlatform()
              .start(() ->
                  AgentCommand.line(Map.of(), stop)
                      .execute(
                          "--endpoints=" + upstream,
                          "--cacert=" + temp.resolve("ca"),
                          "--listen-client-urls=" + local,
                          "--dial-timeout=30s"));
      try {
        assertThat(kvorum(local, "get", "k", "--dial-timeout=30s").output()).isEqualTo("k\nv\n");
      } finally {
        stop.complete("the test has ended");
        agent.join();
      }
    }

    private static void nameIsSentAsSni() throws IOException {
      try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        Address address = Address.parse("APP_ETCD_1.test.:" + proxy.getLocalPort(), true);
        ManagedChannel channel = ClientChannels.builder(address, Tls.DEFAULT).build();
        channel.getState(true);
        try (Socket client = proxy.accept()) {
          DataInputStream record = new DataInputStream(client.getInputStream());
          // The type and the version come before the length.
          record.skipNBytes(3);
          assertThat(
                  new String(
                      record.readNBytes(record.readUnsignedShort()), StandardCharsets.ISO_8859_1))
              .contains("APP_ETCD_1.test")
              .doesNotContain("test.");
        } finally {
          channel.shutdownNow();
        }
      }
    }
  }
}
