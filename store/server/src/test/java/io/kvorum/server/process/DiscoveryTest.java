package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.tls.Authority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests v3 discovery, in which the members of a new cluster register in another cluster. */
@Timeout(120)
class DiscoveryTest {
  private static final String SIZE = "/_etcd/registry/%s/_config/size";

  @TempDir Path temp;

  private ServerConfig config(
      String name, int port, String token, String endpoints, String... more) {
    String client = "http://127.0.0.1:" + port;
    String peer = "http://127.0.0.1:" + FreePorts.one();
    List<String> own =
        List.of(
            "--name=" + name,
            "--data-dir=" + temp.resolve(name),
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--discovery-token=" + token,
            "--discovery-endpoints=" + endpoints);
    List<String> arguments = Stream.concat(own.stream(), Stream.of(more)).toList();
    Parsed parsed =
        new ConfigParser(FlagTable.create(), Files::readString).parse(arguments, Map.of());
    assertThat(parsed).isInstanceOf(Parsed.Serve.class);
    return ((Parsed.Serve) parsed).config();
  }

  private static void put(ManagedChannel registry, String key, String value) {
    KVGrpc.newBlockingStub(registry)
        .withWaitForReady()
        .withDeadlineAfter(60, TimeUnit.SECONDS)
        .put(
            PutRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setValue(copyFromUtf8(value))
                .build());
  }

  /** Starts three members that know nothing of each other, and checks the resulting membership. */
  private void meet(ManagedChannel registry, String endpoints) throws Exception {
    put(registry, SIZE.formatted("new"), "3");
    List<Integer> ports = FreePorts.some(3);
    List<Server> running = new ArrayList<>();
    try (var starts = Executors.newVirtualThreadPerTaskExecutor()) {
      List<CompletableFuture<Server>> starting = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        ServerConfig config = config("m" + i, ports.get(i), "new", endpoints);
        starting.add(CompletableFuture.supplyAsync(() -> start(config), starts));
      }
      for (CompletableFuture<Server> start : starting) {
        running.add(start.get(60, TimeUnit.SECONDS));
      }
      ManagedChannel channel = channel(ports.getFirst());
      put(channel, "k", "v");
      List<Member> members =
          ClusterGrpc.newBlockingStub(channel)
              .withDeadlineAfter(60, TimeUnit.SECONDS)
              .memberList(MemberListRequest.getDefaultInstance())
              .getMembersList();
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      assertThat(members).extracting(Member::getName).contains("m0").hasSize(3);
      assertThat(registered(registry))
          .containsExactlyInAnyOrderElementsOf(
              members.stream().map(member -> Long.toHexString(member.getID())).toList());
    } finally {
      running.forEach(Server::close);
    }
  }

  private static List<String> registered(ManagedChannel registry) {
    RangeRequest members =
        RangeRequest.newBuilder()
            .setKey(copyFromUtf8("/_etcd/registry/new/members/"))
            .setRangeEnd(copyFromUtf8("/_etcd/registry/new/members0"))
            .build();
    return KVGrpc.newBlockingStub(registry).range(members).getKvsList().stream()
        .map(pair -> pair.getKey().toStringUtf8().replaceFirst(".*/", ""))
        .toList();
  }

  private static ManagedChannel channel(int port) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  private static Server start(ServerConfig config) {
    try {
      return Server.start(config);
    } catch (Exception failed) {
      throw new IllegalStateException(failed);
    }
  }

  @Test
  void three_members_find_each_other_through_a_fourth() throws Exception {
    try (LoneMember registry = new LoneMember(temp.resolve("registry"))) {
      // One endpoint is dead.
      meet(registry.channel, LoneMember.freeUrl() + "," + registry.url);
      ServerConfig late = config("late", FreePorts.one(), "new", registry.url);
      assertThatThrownBy(() -> Server.start(late))
          .isInstanceOf(StartException.class)
          .hasMessageContaining("(discovery: cluster is full)");
      ServerConfig unknown = config("other", FreePorts.one(), "unknown", registry.url);
      assertThatThrownBy(() -> Server.start(unknown))
          .isInstanceOf(StartException.class)
          .hasMessageContaining("(discovery: size key not found)");
    }
  }

  @Test
  @Tag("integration")
  void or_through_etcd() throws Exception {
    Path program =
        Path.of(System.getenv().getOrDefault("PEERS_BIN", "../../e2e/harness/peers/bin"), "etcd")
            .toAbsolutePath();
    assumeThat(program).isExecutable();
    List<Integer> ports = FreePorts.some(2);
    String client = "http://127.0.0.1:" + ports.getFirst();
    String peer = "http://127.0.0.1:" + ports.getLast();
    Process etcd =
        Processes.command(
                temp.resolve("etcd.log"),
                program.toString(),
                "--data-dir=" + temp.resolve("etcd"),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer)
            .start();
    ManagedChannel registry = channel(ports.getFirst());
    try {
      meet(registry, client);
    } finally {
      registry.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      etcd.destroyForcibly().waitFor();
    }
  }

  @Test
  void the_registry_may_want_a_certificate_and_a_user() throws Exception {
    Authority authority = new Authority("root");
    Path ca = temp.resolve("ca.pem");
    Path cert = temp.resolve("cert.pem");
    Path key = temp.resolve("key.pem");
    Authority.write(ca, Authority.pem(authority.certificate));
    authority.issue("any", "localhost", "127.0.0.1").write(cert, key);
    String url = LoneMember.freeUrl().replace("http:", "https:");
    String peer = LoneMember.freeUrl();
    ServerConfig secure =
        MemberFlags.config(
            "r",
            temp.resolve("r"),
            url,
            peer,
            "r=" + peer,
            "--cert-file=" + cert,
            "--key-file=" + key,
            "--trusted-ca-file=" + ca,
            "--client-cert-auth");
    Server registry = Server.start(secure);
    ManagedChannel root =
        Address.parse(url, true)
            .connect(
                new Tls(
                    Optional.of(Tls.Pem.in(ca)),
                    Optional.of(new Tls.Identity(Tls.Pem.in(cert), Tls.Pem.in(key))),
                    false))
            .build();
    try {
      put(root, SIZE.formatted("new"), "1");
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root);
      auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build());
      auth.userGrantRole(
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());
      String[] trust = {
        "--discovery-cacert=" + ca, "--discovery-cert=" + cert, "--discovery-key=" + key
      };
      ServerConfig wrong =
          config("wrong", FreePorts.one(), "new", url, with(trust, "--discovery-user=root:no"));
      assertThatThrownBy(() -> Server.start(wrong))
          .isInstanceOf(StartException.class)
          .hasMessageContaining("authentication failed, invalid user ID or password");
      ServerConfig right =
          config(
              "right",
              FreePorts.one(),
              "new",
              url,
              with(trust, "--discovery-user=root", "--discovery-password=pw"));
      Server.start(right).close();
    } finally {
      root.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      registry.close();
    }
  }

  private static String[] with(String[] some, String... more) {
    return Stream.concat(Stream.of(some), Stream.of(more)).toArray(String[]::new);
  }
}
