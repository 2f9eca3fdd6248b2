package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Mirrors whose writes would come back to their source. */
class OwnSourceTest {
  private static final String REFUSAL = "would feed its own source";

  @TempDir Path temp;
  private LoneMember first;

  @BeforeEach
  void start() throws Exception {
    first = new LoneMember(temp.resolve("first"));
    run(first.url, "put", "a/1", "x").output();
  }

  @AfterEach
  void stop() throws Exception {
    first.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--from-revision=2", "--prefix=empty/", "--exact"})
  void anotherNameOfTheSourceIsRefusedAndNothingIsLeftThere(String flag) throws Exception {
    String alias = first.url.replace("127.0.0.1", "localhost");

    assertThat(mirror(first.url, alias, flag).error(1)).contains(REFUSAL);

    assertThat(run(first.url, "get", "", "--prefix").output()).isEqualTo("a/1\nx\n");
  }

  /** The user "reader" may read only the prefix b/. */
  private void enableAuthentication() {
    var auth = AuthGrpc.newBlockingStub(first.channel);
    for (String name : List.of("root", "reader")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("secret").build());
      auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName("reader")
            .setPerm(
                Permission.newBuilder()
                    .setKey(ByteString.copyFromUtf8("b/"))
                    .setRangeEnd(ByteString.copyFromUtf8("b0")))
            .build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  @Test
  void aMirrorRunsAsAUserWhoMayReadOnlyItsPrefix() throws Exception {
    enableAuthentication();
    try (LoneMember second = new LoneMember(temp.resolve("second"));
        CommandRun mirror =
            run(
                first.url,
                "mirror",
                "--destination=" + second.url,
                "--prefix=b/",
                "--source-user=reader:secret")) {
      mirror.await(mirror::err, "copying 0 keys");

      run(first.url, "put", "b/1", "y", "--user=root:secret").output();
      Await.until("it arrives", () -> run(second.url, "get", "b/1").output().contains("y"));
    }
  }

  @Test
  void aUserWhoCannotLookForThePositionIsRefusedIfTheClusterIdsAreEqual() throws Exception {
    enableAuthentication();

    CommandRun mirror =
        mirror(
            first.url,
            first.url,
            "--prefix=b/",
            "--source-user=reader:secret",
            "--destination-user=root:secret");

    assertThat(mirror.error(1)).contains("let the source's user read the key kvorum.io/mirror");
  }

  @Test
  void aMirrorFromAStandbyIntoItsPrimaryIsRefused() throws Exception {
    try (LoneMember standby =
        LoneMember.starting(temp.resolve("standby"), "--standby-of=" + first.url)) {
      Await.until("the standby serves", () -> run(standby.url, "get", "a/1").exitCode() == 0);
      try (CommandRun mirror =
          run(standby.url, "mirror", "--destination=" + first.url, "--prefix=b/")) {
        assertThat(mirror.error(1)).contains(REFUSAL);
      }
    }
  }

  @Test
  void aMirrorFromAStandbyThatIsCutOffIsRefused() throws Exception {
    Path data = temp.resolve("standby");
    try (LoneMember standby = LoneMember.starting(data, "--standby-of=" + first.url)) {
      Await.until("the standby serves", () -> run(standby.url, "get", "a/1").exitCode() == 0);
    }
    run(first.url, "del", "a/1").output();
    try (LoneMember standby = LoneMember.starting(data, "--standby-of=" + LoneMember.freeUrl())) {
      Await.until("the standby serves", () -> run(standby.url, "get", "a/1").exitCode() == 0);

      assertThat(mirror(standby.url, first.url, "--prefix=a/").error(1)).contains(REFUSAL);
    }
    assertThat(run(first.url, "get", "a/1").output()).isEmpty();
  }

  @Test
  void aClusterDoesNotBecomeItsOwnStandby() throws Exception {
    String url = LoneMember.freeUrl();
    String peerUrl = LoneMember.freeUrl();
    Path data = temp.resolve("own");
    String self = "--standby-of=" + url.replace("127.0.0.1", "localhost");
    try (Server _ =
        Server.start(
            MemberFlags.config("m0", data, url, peerUrl, "m0=" + peerUrl), Optional.empty())) {
      run(url, "put", "a", "1").output();
    }
    try (Server _ =
        Server.start(
            MemberFlags.config("m0", data, url, peerUrl, "m0=" + peerUrl, self),
            Optional.empty())) {
      Await.until(
          "the command is refused for that reason",
          () -> {
            CommandRun follow = run(url, "standby", "follow");
            assertThat(follow.exitCode()).as(follow.out()).isOne();
            return follow.err().contains("leads to this cluster itself");
          });
      run(url, "put", "a", "2").output();
    }
  }

  @Test
  void mirrorsInOppositeDirectionsNeedPrefixesThatDoNotOverlap() throws Exception {
    try (LoneMember second = new LoneMember(temp.resolve("second"))) {
      mirror(first.url, second.url, "--prefix=b/c/").output();

      assertThat(mirror(second.url, first.url, "--prefix=b/").error(1)).contains(REFUSAL);
      assertThat(mirror(second.url, first.url, "--prefix=b/c/d/").error(1)).contains(REFUSAL);

      run(second.url, "put", "d/1", "y").output();
      mirror(second.url, first.url, "--prefix=d/").output();
      mirror(first.url, second.url, "--prefix=b/c/").output();
      assertThat(run(first.url, "get", "d/1").output()).isEqualTo("d/1\ny\n");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aRingEndsAtTheFirstWriteThatComesBack(int size) throws Exception {
    try (LoneMember second = new LoneMember(temp.resolve("second"));
        LoneMember third = new LoneMember(temp.resolve("third"));
        CommandRun _ = follow(first, second, "b/", "one");
        CommandRun _ = follow(second, third, "b/", "two");
        CommandRun last = follow(size == 2 ? second : third, first, "b/", "three")) {
      run(first.url, "put", "b/1", "x").output();

      assertThat(last.error(1)).contains("another client or mirror has changed the key b/1");
      assertThat(run(first.url, "history", "b/1").output()).containsOnlyOnce("PUT");
    }
  }

  @Test
  void aRingThatCopiesItsOwnPositionsEnds() throws Exception {
    run(first.url, "del", "a/1").output();
    try (LoneMember second = new LoneMember(temp.resolve("second"));
        CommandRun one = follow(first, second, "", "one");
        CommandRun two =
            run(second.url, "mirror", "--destination=" + first.url, "--position-key=two")) {
      Await.until("a mirror ends", () -> (one.err() + two.err()).contains(REFUSAL));
    }
  }

  @Test
  void aRingOfMirrorsWithoutACommonKeyRuns() throws Exception {
    try (LoneMember second = new LoneMember(temp.resolve("second"));
        CommandRun _ = follow(first, second, "b/", "one");
        CommandRun back = follow(second, first, "c/", "two")) {
      for (String value : List.of("x", "y")) {
        run(second.url, "put", "c/1", value).output();
        Await.until("it arrives", () -> run(first.url, "get", "c/1").output().contains(value));
      }

      assertThat(back.err()).doesNotContain(REFUSAL);
    }
  }

  /** Returns when the mirror has written its position. */
  private static CommandRun follow(LoneMember from, LoneMember to, String prefix, String key)
      throws Exception {
    CommandRun mirror =
        run(
            from.url,
            "mirror",
            "--destination=" + to.url,
            "--prefix=" + prefix,
            "--position-key=" + key);
    Await.until("the copy has ended", () -> run(to.url, "get", key).output().contains("following"));
    return mirror;
  }

  @Test
  void aMirrorOfAMirrorIsPossible() throws Exception {
    try (LoneMember second = new LoneMember(temp.resolve("second"));
        LoneMember third = new LoneMember(temp.resolve("third"))) {
      mirror(first.url, second.url).output();
      mirror(second.url, third.url).output();

      assertThat(run(third.url, "get", "a/1").output()).isEqualTo("a/1\nx\n");
    }
  }

  private static CommandRun mirror(String from, String to, String... flags) {
    return run(
        from,
        Stream.concat(
                Stream.of("mirror", "--destination=" + to, "--until-caught-up"), Stream.of(flags))
            .toArray(String[]::new));
  }

  private static CommandRun run(String endpoint, String... arguments) {
    return CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", endpoint), arguments);
  }
}
