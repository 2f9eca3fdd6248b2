package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.MemberListResponse;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.protocol.v1.RevisionAtRequest;
import io.kvorum.protocol.v1.RevisionAtResponse;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.server.base.Await;
import io.kvorum.server.cli.KeyRange;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UndoCommandTest {
  private static final String UNDO = "undo p/ --prefix --rev=4";
  private static final String GOOD = "{p/a=1, p/b=2, p/c=3}";
  private static final String BAD = "{p/b=bad, p/c=3, p/d=bad}";

  @TempDir Path temp;
  private UndoWorld world;

  @BeforeEach
  void damage() throws Exception {
    world = new UndoWorld(temp.resolve("member"), "--max-txn-ops=8", "--max-request-bytes=100000");
    world.put("p/a", "1");
    world.put("p/b", "2");
    world.put("p/c", "3");
    world.delete("p/a");
    world.put("p/b", "bad");
    world.put("p/d", "bad");
  }

  @AfterEach
  void stop() throws Exception {
    world.close();
  }

  private void assertHolds(String prefix, String values) {
    assertThat(world.values(prefix, 0)).hasToString(values);
  }

  @Test
  void thePrintedCommandsApplyInOneRevisionAndUndoThat() throws Exception {
    String preview = world.run(UNDO).output();
    assertThat(preview).contains("revision 4 of", "create p/a\nchange p/b\ndelete p/d", "(atomic)");
    assertHolds("p/", BAD);
    String done = world.runPrinted(preview).output();
    assertThat(world.values("p/", 8)).hasToString(GOOD);
    world.runPrinted(done).output();
    assertHolds("p/", BAD);
  }

  @Test
  void writesAfterThePreviewAreKeptEvenIfTheyLeaveNoKey() throws Exception {
    String preview = world.run(UNDO).output();
    world.put("p/a", "brief");
    world.delete("p/a");
    world.put("p/b", "new");
    CommandRun run = world.runPrinted(preview);
    assertThat(run.error(3)).contains("written after revision 7");
    assertThat(run.out()).contains("conflict p/a\nconflict p/b");
    assertHolds("p/", "{p/b=new, p/c=3}");
  }

  @Test
  void aDeletionAfterALostResponseIsKept() throws Exception {
    world.interveneOnce(txn -> {
      world.kv.txn(txn);
      world.delete("p/a");
      throw Status.UNAVAILABLE.asRuntimeException();
    });
    assertThat(world.run(UNDO + " --apply").error(3)).contains("1 of the keys");
    assertHolds("p/", "{p/b=2, p/c=3}");
  }

  @Test
  void aCompactionDoesNotStopARunThatHasBegunToWrite() throws Exception {
    world.interveneOnce(txn -> {
      world.compact();
      return world.kv.txn(txn);
    });
    assertThat(world.run(UNDO + " --apply --max-txn-ops=1").output()).contains("not atomic");
    assertHolds("p/", GOOD);
    assertThat(world.run(UNDO).error(1)).contains("--from-backup");
    assertThat(world.run(UNDO + " --base-rev=7").error(2)).contains("since --base-rev");
  }

  /** Returns the output of a run that stops after its first transaction. */
  private String interrupted() throws Exception {
    world.intervene(first -> {
      world.interveneOnce(_ -> {
        throw Status.ABORTED.asRuntimeException();
      });
      return world.kv.txn(first);
    });
    CommandRun run = world.run(UNDO + " --apply --max-txn-ops=1");
    assertThat(run.error(1)).contains("stopped after 1 confirmed changes");
    assertHolds("p/", "{p/b=bad, p/c=3}");
    return run.out();
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 9})
  void anInterruptedRunContinuesAfterACompaction(int revision) throws Exception {
    String output = interrupted();
    world.put("p/b", "new");
    world.kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    assertThat(world.runPrinted(output).error(3)).contains("1 of the keys");
    assertHolds("p/", "{p/a=1, p/b=new, p/c=3}");
    assertThat(temp.toFile().list()).containsExactly("member");
  }

  @Test
  void theSavedChangesOfAnotherPrefixAreNeitherWrittenNorDeleted() throws Exception {
    String output = interrupted();
    world.compact();
    assertThat(world.runPrinted(output.replace(" p/ ", " q/ ")).error(2)).contains("--plan");
    assertHolds("p/", "{p/b=bad, p/c=3}");
    world.runPrinted(output).error(0);
    assertHolds("p/", GOOD);
  }

  private static Path planOf(String output) {
    return Path.of(
        output.substring(output.indexOf("--plan=") + 7).lines().findFirst().orElseThrow());
  }

  private void assertRefuses(String output, String reason) throws Exception {
    assertThat(world.runPrinted(output).error(1)).contains("nothing was written", reason);
    assertHolds("p/", "{p/b=bad, p/c=3}");
    assertHolds("q/", "{}");
    assertThat(planOf(output)).exists();
  }

  @Test
  void savedChangesWithAnyDamagedOrMissingByteAreRefused() throws Exception {
    String output = interrupted();
    world.compact();
    Path plan = planOf(output);
    byte[] saved = Files.readAllBytes(plan);
    for (int at = saved.length - 1; at >= 0; at -= 5) {
      byte[] flipped = saved.clone();
      flipped[at] ^= 1;
      Files.write(plan, flipped);
      assertRefuses(output, "damaged");
      Files.write(plan, Arrays.copyOf(saved, at));
      assertRefuses(output, plan.toString());
    }
    Files.write(plan, saved);
    world.runPrinted(output).error(0);
    assertHolds("p/", GOOD);
  }

  @Test
  void theChangesOfAnotherRunAreRefusedUnderTheNameOfThisOne() throws Exception {
    String output = interrupted();
    world.interveneOnce(_ -> {
      throw Status.PERMISSION_DENIED.asRuntimeException();
    });
    CommandRun other = world.run(UNDO + " --to=q/ --apply --max-txn-ops=1");
    other.error(1);
    Files.write(planOf(output), Files.readAllBytes(planOf(other.out())));
    world.compact();
    assertRefuses(output, "another cluster, KEY or --base-rev");
  }

  @Test
  @EnabledIfSystemProperty(named = "user.name", matches = "root")
  void theSavedChangesOfAnotherUserAreRefused() throws Exception {
    String output = interrupted();
    world.compact();
    Files.setAttribute(planOf(output), "unix:uid", 65_534);
    assertRefuses(output, "another user");
  }

  @Test
  void changesWithoutAChecksumNeedConsentAndStayInTheirRange() throws Exception {
    String output = interrupted();
    world.compact();
    String consent = output.replace(" --plan=", " --accept-old-plan --plan=");
    saveAsVersion070("q/a", planOf(output));
    assertRefuses(consent, "another cluster, KEY or --base-rev");
    saveAsVersion070("p/a", planOf(output));
    assertRefuses(output, "--accept-old-plan");
    world.runPrinted(consent).error(0);
    assertHolds("p/", "{p/a=old, p/b=bad, p/c=3}");
  }

  private static void saveAsVersion070(String key, Path plan) throws Exception {
    try (var out = Files.newOutputStream(plan)) {
      var change = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setVersion(1);
      change.setValue(ByteString.copyFromUtf8("old")).build().writeDelimitedTo(out);
    }
  }

  @Test
  void theReverseOfAContinuedRunCoversItsFirstPart() throws Exception {
    String output = interrupted();
    String preview = world.runPrinted(world.runPrinted(output).output()).output();
    world.runPrinted(preview).output();
    assertHolds("p/", BAD);
    assertThat(temp.toFile().list()).containsExactly("member");
    assertThat(world.run(UNDO + " --apply --plan=" + temp.resolve("notes")).error(2))
        .contains("--plan");
  }

  @Test
  void onlyAChangeThatIsNotAtomicIsSplitForLowerLimits() throws Exception {
    for (int i = 0; i < 20; i++) {
      world.put("q/" + i, "v".repeat(40_000));
    }
    String large = "q/" + "k".repeat(2_000);
    long good = world.put(large, "v".repeat(97_000));
    world.delete("q/");
    String undo = "undo q/ --prefix --apply --rev=" + good;
    assertThat(world.run(undo).error(1)).contains("--max-txn-ops");
    assertHolds("q/", "{}");
    CommandRun split = world.run(undo + " --max-txn-ops=20");
    assertThat(split.error(3)).contains("--max-request-bytes");
    assertThat(world.values("q/", 0).keySet()).hasSize(20).doesNotContain(large);
    // The saved changes are now the last copy of the large value.
    world.compact();
    String untilDone = split.out().substring(0, split.out().indexOf("Done."));
    assertThat(world.runPrinted(untilDone).error(3)).contains("--max-request-bytes", ".plan");
  }

  @Test
  void deletionsMakeRoomUnderAQuota() throws Exception {
    world.member.awaitFeatureLevel();
    world.run("quota set p/ --max-keys=3").output();
    world.run(UNDO + " --apply --max-txn-ops=1").output();
    assertHolds("p/", GOOD);
    assertThat(world.run("undo p/a --rev=4 --to=p/z --apply").error(1)).contains("quota exceeded");
  }

  @Test
  void leasedKeysComeAndGoOnlyOnRequest() throws Exception {
    var leases = LeaseGrpc.newBlockingStub(world.member.channel);
    LongConsumer grant =
        id -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
    LongStream.of(1, 2, 3).forEach(grant);
    world.put("l/ended", "v", 1);
    world.put("l/reused", "v", 2);
    String undo = "undo l/ --prefix --apply --rev=" + world.put("l/kept", "v", 3);
    LongStream.of(1, 2)
        .forEach(id -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
    grant.accept(2);
    world.put("l/kept", "bad", 3);
    world.put("l/lock", "v", 3);

    assertThat(world.run(undo).output()).contains("leased l/ended", "leased l/lock");
    assertHolds("l/", "{l/kept=v@3, l/lock=v@3}");
    world.run(undo + " --leases=live").output();
    assertHolds("l/", "{l/kept=v@3, l/reused=v@2}");
    world.run(undo + " --leases=all").output();
    assertHolds("l/", "{l/ended=v, l/kept=v@3, l/reused=v@2}");
    world.run(undo + " --leases=all --to=m/ --from-endpoints=" + world.member.url).output();
    assertHolds("m/", "{m/ended=v, m/kept=v, m/reused=v}");
  }

  @Test
  void anAgeIsPinnedToItsRevision() throws Exception {
    long written = System.currentTimeMillis() / 1_000;
    Await.until("the next second", 30, () -> System.currentTimeMillis() / 1_000 > written);
    assertThat(world.run("undo p/b --to=copy --time=0s").output())
        .contains("kvorum undo p/b --to=copy --rev=7 --base-rev=7 --apply");
    // Like etcd, the proxy has no times.
    world.intervene(world.kv::txn);
    assertThat(world.run("undo p/b --time=1s").error(1)).contains("give --rev");
  }

  @Test
  void permissionForThePrefixSufficesAndTheSourceGetsNoCredentials() throws Exception {
    var auth = AuthGrpc.newBlockingStub(world.member.channel);
    for (String name : List.of("root", "app")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("pw").build());
      auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    KeyRange range = KeyRange.prefix("p/");
    var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("app");
    grant
        .getPermBuilder()
        .setPermType(Permission.Type.READWRITE)
        .setKey(range.key())
        .setRangeEnd(range.end());
    auth.roleGrantPermission(grant.build());
    grant.getPermBuilder().clear().setKey(KeyRange.prefix("other").key());
    auth.roleGrantPermission(grant.build());
    world.put("other", "write");
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    world.environment.put("ETCDCTL_USER", "app:pw");

    assertThat(world.run(UNDO + " --base-rev=7 --apply").output()).contains("Done");
    assertThat(world.run(UNDO + " --to=q/ --apply").error(1)).contains("permission denied");
    assertThat(world.run("get other").output()).contains("write");
    CommandRun preview = world.run("del other --dry-run --prev-kv");
    assertThat(preview.output()).isEqualTo("1\nother\nwrite\n");
    assertThat(preview.err()).contains("needs the permission to write");
    assertThat(world.run("del p/ --prefix --dry-run").error(0)).doesNotContain("permission");
    assertThat(world.run("del unreadable --dry-run").error(1)).contains("permission denied");
    String remote = UNDO + " --from-endpoints=" + world.member.url;
    assertThat(world.run(remote).error(1)).contains("user name is empty", "--from-user");
    assertThat(world.run(remote + " --from-user=app:pw").output()).contains("0 to create");
  }

  @Test
  void slipsOfTheHandDeleteNothing() throws Exception {
    assertThat(world.run("undo typo/ --prefix --to=p/ --rev=4 --apply").error(2))
        .contains("no such key");
    assertThat(world.run("undo  --prefix --rev=4 --apply").error(2)).contains("--all-keys");
    assertThat(world.run(UNDO + " --to=p --apply").error(2)).contains("would be deleted");
    assertThat(world.run(UNDO + " --base-rev=99 --apply").error(2)).contains("ahead");
    assertHolds("", BAD);
    world.run(UNDO + " --to=p/old/ --apply").output();
    assertHolds("p/old/", "{p/old/a=1, p/old/b=2, p/old/c=3}");
  }

  @Test
  void theOutputHasNoSecretsAndNoControlCharacters() throws Exception {
    String undo = "undo p/a --rev=4 --to=\033' --user=me:secret";
    assertThat(world.run(undo).output())
        .contains("kvorum undo p/a --to=$'\\033\\'' --user=me --rev=4")
        .doesNotContain("secret", "\033");
    world.environment.put("KVORUM_UNDO_COMMAND", "kubectl kvorum undo demo");
    var summary =
        JsonParser.parseString(world.run(undo + " -w json").output().lines().toList().getLast());
    assertThat(summary.getAsJsonObject().get("apply").getAsString())
        .startsWith("kubectl kvorum undo demo p/a --to")
        .contains("--user=me ");
  }

  @Test
  void aBackupAndASnapshotServeAfterACompaction() throws Exception {
    world.run("backup --destination=" + temp.resolve("backups")).output();
    try (OutputStream out = Files.newOutputStream(temp.resolve("db"))) {
      var parts =
          MaintenanceGrpc.newBlockingStub(world.member.channel)
              .snapshot(SnapshotRequest.getDefaultInstance());
      while (parts.hasNext()) {
        parts.next().getBlob().writeTo(out);
      }
    }
    world.delete("p/");
    world.compact();
    Path scratch = Files.createDirectory(temp.resolve("scratch"));
    Files.createFile(
        Files.createDirectory(scratch.resolve("kvorum-undo-1234567890123456")).resolve("lock"));
    String undo = "undo p/ --prefix --scratch=" + scratch;
    world
        .runPrinted(world.run(undo + " --from-backup=" + temp.resolve("backups")).output())
        .output();
    assertHolds("p/", BAD);
    world.run(undo + " --rev=4 --apply --from-snapshot=" + temp.resolve("db")).output();
    assertHolds("p/", GOOD);
    assertThat(scratch).isEmptyDirectory();
  }

  @Test
  void aPrintedCommandRefusesAnotherClusterAndAnotherSource() throws Exception {
    try (UndoWorld other = new UndoWorld(temp.resolve("other"))) {
      LongStream.range(0, 8).forEach(i -> other.put("p/" + i, "other"));
      String preview = world.run(UNDO).output();
      assertThat(other.runPrinted(preview).error(2)).contains("was printed for");
      assertThat(preview).contains("Target: cluster ", world.member.url);
      String restored = preview.replaceFirst("(--target=\\w+)-\\w{16}", "$1-0000000000000002");
      assertThat(world.runPrinted(restored).error(2)).contains("was printed for");
      String copy = world.run(UNDO + " --from-endpoints=" + world.member.url).output();
      assertThat(world.runPrinted(copy.replace(world.member.url, other.member.url)).error(2))
          .contains("differs from the preview");
      assertHolds("p/", BAD);
      String done = world.runPrinted(preview).output();
      assertThat(other.runPrinted(done).error(2)).contains("was printed for");
      assertThat(other.values("p/", 0)).hasSize(8);
    }
  }

  @Test
  void aRepeatedCommandFindsItsOwnSavedChanges() throws Exception {
    interrupted();
    world.compact();
    assertThat(world.run("undo p/ --prefix --rev=3 --apply --max-txn-ops=1").error(1))
        .contains("compacted");
    assertThat(world.run(UNDO + " --apply --max-txn-ops=1").error(0)).contains("continuing");
    assertHolds("p/", GOOD);
    assertThat(temp.toFile().list()).containsExactly("member");
  }

  @Test
  void aDryRunPrintsNoControlCharacters() throws Exception {
    world.put("e/\033[2J", "\033[31m");
    assertThat(world.run("del e/ --prefix --dry-run --prev-kv").output())
        .isEqualTo("1\n\"e/\\x1b[2J\"\n\"\\x1b[31m\"\n");
    assertThat(world.values("e/", 0)).hasSize(1);
  }

  @Test
  void anEndpointWithoutAHostIsOnThisMachine() throws Exception {
    world.environment.put("ETCDCTL_ENDPOINTS", world.member.url.replaceFirst(".*:", ":"));
    assertThat(world.run("get p/c").output()).isEqualTo("p/c\n3\n");
  }

  @Test
  void aTimeThatTheEndpointLacksComesFromAnotherMember() throws Exception {
    world.moreServices.addService(
        new TimesGrpc.TimesImplBase() {
          @Override
          public void revisionAt(
              RevisionAtRequest request, StreamObserver<RevisionAtResponse> out) {
            out.onNext(RevisionAtResponse.getDefaultInstance());
            out.onCompleted();
          }
        });
    world.moreServices.addService(
        new ClusterGrpc.ClusterImplBase() {
          @Override
          public void memberList(
              MemberListRequest request, StreamObserver<MemberListResponse> out) {
            ClusterGrpc.newStub(world.member.channel).memberList(request, out);
          }
        });
    world.intervene(world.kv::txn);
    long next = System.currentTimeMillis() / 1_000 + 1;
    assertThat(world.run("undo p/b --time=" + next).output()).contains("revision 7 of");
  }
}
