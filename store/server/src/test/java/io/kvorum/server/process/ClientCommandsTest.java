package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kvorum.client.TextFile;
import io.kvorum.client.x509.Der;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.tls.Authority;
import io.kvorum.server.tls.TestCertificate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** e2e/compatibility/clients/commands.sh compares the output of these commands with etcdctl's. */
@Tag("integration")
class ClientCommandsTest {
  private static LoneMember member;

  @TempDir Path temp;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    member = new LoneMember(directory.resolve("m0"));
  }

  @AfterAll
  static void stop() throws Exception {
    member.close();
  }

  private static Map<String, String> at(String endpoints) {
    return Map.of(
        "ETCDCTL_ENDPOINTS", endpoints,
        "ETCDCTL_DIAL_TIMEOUT", "30s",
        "ETCDCTL_COMMAND_TIMEOUT", "30s");
  }

  private static CommandRun kvorum(String... arguments) {
    return CommandRun.of(at(member.url), arguments);
  }

  @Test
  void valuesKeepTheirBytesAndArgumentsAreLiteral() throws Exception {
    byte[] binary = {0, (byte) 0xff, '\n'};
    assertThat(new CommandRun(at(member.url), binary, "put", "binary").output()).isEqualTo("OK\n");
    assertThat(kvorum("get", "binary").output()).isEqualTo("binary\n\0\377\n\n");
    for (String value : List.of("@" + Files.createFile(temp.resolve("f")), "${HOME}$$", "-x", "")) {
      kvorum("put", "--", "literal", value).output();
      assertThat(kvorum("get", "literal", "--print-value-only").output()).isEqualTo(value + "\n");
    }
    assertThat(kvorum("put", "empty").error(2)).contains("no value");
    assertThat(kvorum("get", "literal", "--count-only").output()).isEqualTo("1\n");
  }

  @Test
  void flagsOverrideVariablesAndADeadEndpointIsPassedBy() throws Exception {
    String dead = LoneMember.freeUrl();
    CommandRun.of(at(dead), "--endpoints", dead + "," + member.url, "put", "k", "v").output();
    Map<String, String> hex = Map.of("ETCDCTL_ENDPOINTS", member.url, "ETCDCTL_HEX", "1");
    assertThat(CommandRun.of(hex, "get", "k").output()).isEqualTo("\\x6b\n\\x76\n");
    assertThat(CommandRun.of(hex, "get", "--hex", "k").output()).isEqualTo("\\x6b\n\\x76\n");
    assertThat(CommandRun.of(hex, "get", "--hex=false", "k").output()).isEqualTo("k\nv\n");
    assertThat(CommandRun.of(at(dead), "get", "k", "--dial-timeout=2s").error(1))
        .isEqualTo("kvorum get: cannot connect to " + dead + " (Connection refused)\n");
    // Only connection flags come from variables, or a stray one would delete too much.
    Map<String, String> stray = Map.of("ETCDCTL_ENDPOINTS", member.url, "ETCDCTL_PREFIX", "true");
    assertThat(CommandRun.of(stray, "del", "").error(1)).contains("key is not provided");
  }

  @Test
  void endpointsComeFromSrvRecords() throws Exception {
    Map<String, String> dns =
        Map.of("SRV", "_etcd-client-a._tcp.test " + member.url.replace("http://", ""));
    CommandRun.of(dns, "get", "k", "-d", "test", "--discovery-srv-name=a").output();
    assertThat(CommandRun.of(dns, "get", "k", "-d", "test").error(1))
        .contains("_etcd-client-ssl._tcp.test", "_etcd-client._tcp.test");
  }

  @Test
  void statusFailsForAnAlarmAndForAnEndpointThatIsDown() throws Exception {
    assertThat(kvorum("status", "--cluster").output())
        .matches("ENDPOINT +NAME .*\n" + member.url + " +m0 +[0-9a-f]+ +leader .*\n");
    String dead = LoneMember.freeUrl();
    CommandRun partly =
        kvorum("status", "--endpoints", dead + "," + member.url, "--dial-timeout=2s");
    assertThat(partly.error(1)).contains("cannot connect to " + dead);
    assertThat(partly.out()).contains("leader");
    var maintenance = MaintenanceGrpc.newBlockingStub(member.channel);
    var alarm = AlarmRequest.newBuilder().setMemberID(7).setAlarm(AlarmType.NOSPACE);
    maintenance.alarm(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE).build());
    try {
      assertThat(kvorum("status").error(1))
          .contains("writes are refused", "disarm NOSPACE --target=");
    } finally {
      maintenance.alarm(alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build());
    }
  }

  @Test
  void aWatchSurvivesItsMemberAndPrintsEachEventOnce() throws Exception {
    List<LoneMember> members = new ArrayList<>(LoneMember.three(temp));
    String all = String.join(",", members.stream().map(each -> each.url).toList());
    try (CommandRun watch = CommandRun.of(at(all), "watch", "--prefix", "w", "--rev=1")) {
      CommandRun.of(at(all), "put", "w1", "a").output();
      watch.await(watch::out, "w1");
      members.removeLast().close();
      // The other members may have lost their leader. A read waits until there is one.
      CommandRun.of(at(all), "get", "w1").output();
      CommandRun.of(at(all), "put", "w2", "b").output();
      watch.await(watch::out, "w2");
      members.removeLast().close();
      watch.await(watch::err, "reconnecting");
      assertThat(watch.out()).isEqualTo("PUT\nw1\na\nPUT\nw2\nb\n");

      Map<String, String> survivor = at(members.getFirst().url);
      assertThat(CommandRun.of(survivor, "get", "w1", "--consistency=s").output()).contains("a");
      assertThat(CommandRun.of(survivor, "put", "w3", "c", "--command-timeout=3s").error(1))
          .containsAnyOf("no leader", "may still take effect");
    } finally {
      for (LoneMember each : members) {
        each.close();
      }
    }
  }

  @Test
  void aWatchResumesAtTheNextRevisionAfterARestart() throws Exception {
    String url = LoneMember.freeUrl();
    String peer = LoneMember.freeUrl();
    var config = MemberFlags.config("m", temp.resolve("m"), url, peer, "m=" + peer);
    try (CommandRun watch = CommandRun.of(at(url), "watch", "k", "--rev=1")) {
      try (Server first = Server.start(config)) {
        CommandRun.of(at(url), "put", "k", "1").output();
        watch.await(watch::out, "1");
      }
      String other = LoneMember.freeUrl();
      try (Server unseen =
          Server.start(MemberFlags.config("m", temp.resolve("m"), other, peer, "m=" + peer))) {
        CommandRun.of(at(other), "put", "k", "2").output();
      }
      try (Server again = Server.start(config)) {
        watch.await(watch::out, "2");
      }
      assertThat(watch.out()).isEqualTo("PUT\nk\n1\nPUT\nk\n2\n");
      assertThat(watch.err()).contains("resumed at revision 3");
    }
  }

  @Test
  void aPasswordComesFromAFlagAVariableOrAFile() throws Exception {
    String password = "a:$${b}";
    try (LoneMember guarded = new LoneMember(temp.resolve("m"), "--bcrypt-cost=4")) {
      var auth = AuthGrpc.newBlockingStub(guarded.channel);
      auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword(password).build());
      auth.userGrantRole(
          AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());
      Map<String, String> there = at(guarded.url);
      CommandRun.of(there, "put", "k", "v", "--user", "root:" + password).output();
      Path file = Files.writeString(temp.resolve("password"), password + "\n");
      CommandRun.of(
              Map.of("ETCDCTL_PASSWORD_FILE", file.toString()),
              "get",
              "k",
              "--user=root",
              "--endpoints=" + guarded.url)
          .output();
      CommandRun.of(there, "status", "--user=root", "--password-file=" + file).output();
      Map<String, String> variables = Map.of("ETCDCTL_USER", "root", "ETCDCTL_PASSWORD", password);
      try (CommandRun watch =
          CommandRun.of(variables, "watch", "k", "--rev=1", "--endpoints", guarded.url)) {
        watch.await(watch::out, "PUT\nk\nv\n");
      }
      assertThat(CommandRun.of(there, "get", "k").error(1)).contains("give --user");
      assertThat(CommandRun.of(there, "watch", "k").error(1)).contains("give --user");
      assertThat(CommandRun.of(there, "get", "k", "--user=root:guess").error(1))
          .contains("authentication failed")
          .doesNotContain("guess");
    }
  }

  @Test
  void everyCommandReadsAKeyAsKubeadmWritesIt() throws Exception {
    TestCertificate ca = new TestCertificate.Recipe("CN=ca").authority(0).selfSigned();
    TestCertificate own =
        new TestCertificate.Recipe("CN=m")
            .keys("RSA", 2048)
            .names("127.0.0.1")
            .purposes(TestCertificate.BOTH)
            .by(ca);
    ca.write(temp.resolve("ca"), temp.resolve("ca.key"));
    Path cert = temp.resolve("cert");
    Path key = temp.resolve("key");
    own.write(cert, key);
    byte[] pkcs1 =
        Der.elements(own.keys().getPrivate().getEncoded()).getFirst().inside().get(2).content();
    String kind = "RSA PRIVATE KEY-----\n";
    Authority.write(
        key,
        "-----BEGIN "
            + kind
            + Base64.getMimeEncoder().encodeToString(pkcs1)
            + "\n-----END "
            + kind);
    String address = LoneMember.freeUrl().replace("http://", "");
    String peer = LoneMember.freeUrl();
    var config =
        MemberFlags.config(
            "m",
            temp.resolve("m"),
            "https://" + address,
            peer,
            "m=" + peer,
            "--cert-file=" + cert,
            "--key-file=" + key,
            "--trusted-ca-file=" + temp.resolve("ca"),
            "--client-cert-auth");
    try (Server server = Server.start(config)) {
      String trust = "--cacert=" + temp.resolve("ca");
      CommandRun.of(at(address), "put", "k", "v", trust, "--cert=" + cert, "--key=" + key).output();
      CommandRun.of(
              Map.of(),
              "backup",
              "--endpoints=" + address,
              "--destination=" + temp.resolve("backups"),
              trust,
              "--cert=" + cert,
              "--key=" + key)
          .output();
      assertThat(CommandRun.of(at(address), "get", "k", "--dial-timeout=3s").error(1))
          .contains("use https:// and --cacert");
      assertThat(CommandRun.of(at(address), "get", "k", trust, "--dial-timeout=3s").error(1))
          .contains("--cert and --key");
      assertThat(CommandRun.of(at(address), "get", "k", "--cacert=absent").error(1))
          .contains("cannot read absent: no such file");
    }
  }

  @Test
  void reloadSaysWhatChangedWhatWaitsAndWhatIsWrong() throws Exception {
    String url = LoneMember.freeUrl();
    String peer = LoneMember.freeUrl();
    String base =
        """
        data-dir: %s
        listen-client-urls: %s
        advertise-client-urls: %2$s
        listen-peer-urls: %s
        initial-advertise-peer-urls: %3$s
        initial-cluster: default=%3$s
        """
            .formatted(temp.resolve("m"), url, peer);
    Path file = Files.writeString(temp.resolve("m.yaml"), base);
    ConfigParser parser = new ConfigParser(FlagTable.create(), TextFile::read);
    Supplier<Parsed> source = () -> parser.parse(List.of("--config-file=" + file), Map.of());
    try (Server server =
        Server.start(
            new CurrentConfig(((Parsed.Serve) source.get()).config(), source), Optional.empty())) {
      assertThat(CommandRun.of(at(url), "reload").output()).isEqualTo(url + ": nothing changed\n");
      Files.writeString(file, base + "max-learners: 2\nelection-timeout: 2000\n");
      assertThat(CommandRun.of(at(url), "reload").output().lines())
          .containsExactly(
              url + ": changed max-learners from the default to 2",
              url + ": needs a restart to change election-timeout from the default to 2000");
      JsonObject json =
          JsonParser.parseString(CommandRun.of(at(url), "reload", "-w", "json").output())
              .getAsJsonArray()
              .get(0)
              .getAsJsonObject();
      assertThat(json.getAsJsonObject("Reload").getAsJsonArray("restart_needed")).hasSize(1);
      Files.writeString(file, base + "max-learners: many\n");
      assertThat(CommandRun.of(at(url), "reload").error(1)).contains(url, "max-learners");
    }
  }

  /** ArgumentBytes represents the byte 0xNN as the char U+DCNN. */
  @Test
  void keysAndPrefixesMayBeBinaryButTextMayNot() throws Exception {
    kvorum("put", "z\uDCFF1", "caf\uDCE9").output();
    kvorum("put", "z\uDCFE1", "other").output();
    kvorum("put", "\uDCFF\uDCFF", "last").output();
    assertThat(kvorum("get", "--prefix", "z\uDCFF").output()).isEqualTo("z\3771\ncaf\351\n");
    assertThat(kvorum("del", "--prefix", "\uDCFF").output()).isEqualTo("1\n");
    assertThat(kvorum("del", "z\uDCFE", "z\uDCFF2", "--range").output()).isEqualTo("2\n");
    assertThat(kvorum("get", "k", "--user=a:secret\uDCE9").error(2))
        .contains("--user contains characters")
        .doesNotContain("secret");
    assertThat(kvorum("watch", "k", "--", "echo", "\uDCE9").error(2))
        .contains("the command after -- contains");
    assertThat(kvorum("inspect", "\uDCE9").error(2)).contains("the path contains");
  }
}
