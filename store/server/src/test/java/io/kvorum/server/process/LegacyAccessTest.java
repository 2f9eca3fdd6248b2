package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.auth.LegacyAccess;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.logging.LogCapture;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.Server;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One member with authentication, a user without roles, and the key "a" on lease 1. */
class LegacyAccessTest {
  private static final String NO_LOGIN = "user name is empty";
  private static final String DENIED = "permission denied";

  /** A path of the gateway and a request, separated by a space. */
  private static final List<String> NEED_A_LOGIN =
      List.of(
          "cluster/member/list {}",
          "maintenance/status {}",
          "maintenance/alarm {}",
          "lease/grant {'ID':2,'TTL':600}",
          "lease/timetolive {'ID':1}",
          "lease/revoke {'ID':2}");

  private static final List<String> NEED_A_PERMISSION =
      List.of(
          "lease/keepalive {'ID':1}",
          "lease/leases {}",
          "kv/compaction {'revision':2}",
          "maintenance/alarm {'action':'DEACTIVATE','alarm':'NOSPACE','memberID':1}",
          "maintenance/downgrade {'action':'VALIDATE','version':'3.6'}");

  private static final List<String> ALWAYS_PROTECTED =
      List.of(
          "kv/range {'key':'YQ=='}",
          "kv/put {'key':'YQ=='}",
          "kv/deleterange {'key':'YQ=='}",
          "kv/txn {'success':[{'request_txn':{'success':[{'request_put':{'key':'YQ=='}}]}}]}",
          "lease/revoke {'ID':1}",
          "lease/timetolive {'ID':1,'keys':true}",
          "maintenance/hashkv {}",
          "maintenance/defragment {}",
          "maintenance/snapshot {}",
          "cluster/member/remove {'ID':1}",
          "auth/disable {}");

  @TempDir Path folder;
  private final String url = LoneMember.freeUrl();
  private final String peerUrl = LoneMember.freeUrl();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private CurrentConfig config;
  private Server server;
  private String root;
  private String user;

  @BeforeEach
  void start() throws Exception {
    writeConfig("");
    Supplier<Parsed> source =
        () ->
            new ConfigParser(FlagTable.create(), Files::readString)
                .parse(List.of("--config-file=" + folder.resolve("conf")), Map.of());
    config = new CurrentConfig(((Parsed.Serve) source.get()).config(), source);
    server = Server.start(config, Optional.of("secret"));
    root = logIn("root");
    call(root, "auth/user/add {'name':'app','password':'secret'}");
    user = logIn("app");
    call(root, "lease/grant {'ID':1,'TTL':600}");
    assertAdmitted(root, "kv/put {'key':'YQ==','lease':1}");
  }

  @AfterEach
  void stop() {
    http.close();
    server.close();
  }

  private void writeConfig(String option) throws Exception {
    Files.writeString(
        folder.resolve("conf"),
        """
        data-dir: %1$s
        listen-client-urls: %2$s
        advertise-client-urls: %2$s
        listen-peer-urls: %3$s
        initial-advertise-peer-urls: %3$s
        initial-cluster: default=%3$s
        bcrypt-cost: 4
        %4$s
        """
            .formatted(folder.resolve("data"), url, peerUrl, option));
  }

  private void reload(boolean admit) throws Exception {
    writeConfig("auth-legacy-access: " + admit);
    config.set(config.read().config());
  }

  private String logIn(String name) throws Exception {
    return call("", "auth/authenticate {'name':'" + name + "','password':'secret'}")
        .replaceAll("(?s).*\"token\":\"([^\"]+)\".*", "$1");
  }

  private String call(String token, String call) throws Exception {
    String[] parts = call.replace('\'', '"').split(" ");
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + "/v3/" + parts[0]))
            .timeout(Duration.ofSeconds(60))
            .POST(HttpRequest.BodyPublishers.ofString(parts[1]));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
  }

  private void assertAdmitted(String token, String call) throws Exception {
    assertThat(call(token, call)).as(call).contains("\"header\"");
  }

  private void assertRefused(List<String> calls) throws Exception {
    for (String call : calls) {
      assertThat(call("", call)).as(call).contains(NO_LOGIN);
      if (!NEED_A_LOGIN.contains(call)) {
        assertThat(call(user, call)).as(call).contains(DENIED);
      }
    }
  }

  @Test
  void aReloadAdmitsTheCallsOfAnOlderEtcdAndAnotherRefusesThemAgain() throws Exception {
    assertRefused(NEED_A_LOGIN);
    assertRefused(NEED_A_PERMISSION);

    reload(true);
    for (String token : List.of("", user)) {
      for (String call : NEED_A_LOGIN) {
        assertAdmitted(token, call);
      }
      assertAdmitted(root, "kv/put {'key':'Yg=='}");
      for (String call : NEED_A_PERMISSION) {
        assertAdmitted(token, token.isEmpty() ? call : call.replace("':2}", "':3}"));
      }
      assertThat(call(token, "maintenance/transfer-leadership {'targetID':1}"))
          .contains("bad leader transferee");
    }
    assertAdmitted("expired.1", "lease/keepalive {'ID':1}");
    assertThat(call("expired.1", "kv/compaction {'revision':4}")).contains("invalid auth token");

    reload(false);
    assertRefused(NEED_A_LOGIN);
    assertRefused(NEED_A_PERMISSION);
  }

  @Test
  void theOptionOpensNoKeyAndNoOtherCall() throws Exception {
    reload(true);

    assertRefused(ALWAYS_PROTECTED);
  }

  @Test
  void aRefusedClientIsLoggedOnceForEachMethodThatTheOptionWouldAdmit() throws Exception {
    try (LogCapture log = new LogCapture(LegacyAccess.class)) {
      assertRefused(ALWAYS_PROTECTED);
      for (int attempt = 0; attempt < 3; attempt++) {
        call("", "cluster/member/list {}");
        call(user, "kv/compaction {'revision':2}");
      }

      assertThat(log.await(2))
          .allMatch(line -> line.contains("--auth-legacy-access remote-addr=127.0.0.1:"))
          .satisfiesExactly(
              line -> assertThat(line).contains("user= method=etcdserverpb.Cluster/MemberList"),
              line -> assertThat(line).contains("user=app method=etcdserverpb.KV/Compact"));
    }
  }
}
