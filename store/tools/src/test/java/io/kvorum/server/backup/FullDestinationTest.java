package io.kvorum.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DefragmentRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three full backups of 1 MB each, with files that are days old, on a tmpfs without space. */
@Tag("integration")
@EnabledOnOs(value = OS.LINUX, disabledReason = "it mounts a tmpfs")
@EnabledIfSystemProperty(named = "user.name", matches = "root", disabledReason = "needs root")
class FullDestinationTest {
  @TempDir Path temp;
  private LoneMember member;
  private BackupWorld world;
  private Path scratch;
  private String oldest;
  private String fullEvery = "1ms";

  @BeforeEach
  void fillDestination() throws Exception {
    shell("mkdir disk && mount -t tmpfs -o size=8m kvorum-test disk");
    world = new BackupWorld(temp.resolve("disk/backups"));
    // Whether a restart makes a closing delta necessary depends on the leader's own entries.
    world.environment = Map.of("KVORUM_BACKUP_CLOSE_CHAIN", "false");
    scratch = temp;
    member = new LoneMember(temp.resolve("data"));
    BackupWorld.put(member.channel, "large", 1_000_000);
    oldest = run(0, "--keep-last=9").get("id").getAsString();
    run(0, "--keep-last=9");
    run(0, "--keep-last=9");
    waitTwoDays();
  }

  @AfterEach
  void unmount() throws Exception {
    shell("umount -l disk");
    member.close();
  }

  private void waitTwoDays() throws Exception {
    shell("find disk -type f -exec touch -d '2 days ago' {} + && ! cat /dev/zero >>disk/filler");
  }

  private void shell(String script) throws Exception {
    assertThat(new ProcessBuilder("sh", "-c", script).directory(temp.toFile()).start().waitFor())
        .isZero();
  }

  private JsonObject run(int code, String retention) {
    BackupWorld.put(member.channel, "k", 100);
    return world.run(
        code,
        "backup",
        "run",
        "--endpoints=" + member.url,
        "--scratch=" + scratch,
        "--full-every=" + fullEvery,
        "--verify-every=0",
        retention);
  }

  private void assertRestorable(int backups) {
    assertRestorable(backups, 0);
  }

  private void assertRestorable(int backups, int codeOfListing) {
    JsonObject listed = world.run(codeOfListing, "backup", "list");
    assertThat(listed.getAsJsonArray("backups")).hasSize(backups);
    assertThat(listed.get("brokenBackups").getAsInt()).isZero();
    world.run(0, "verify", "--latest", "--checksums-only");
  }

  private List<String> paste(JsonObject failure) throws Exception {
    List<String> words = WrongInputTest.words(failure.get("message").getAsString(), true);
    int at = words.indexOf("--destination");
    world.runAt(words.get(at + 1), 0, words.subList(1, at).toArray(String[]::new));
    return words;
  }

  /** Deletes the backup in the second argument from the repository in the first. */
  static final class Deletion {
    private Deletion() {}

    public static void main(String[] arguments) {
      new BackupWorld(Path.of(arguments[0])).run(0, "backup", "delete", "--id=" + arguments[1]);
    }
  }

  /** On an SMB share, everybody may write the files, but only their owner may set their times. */
  @Test
  void aUserWhoOwnsNoFileCanDeleteABackupAndKeepsTheGracePeriod() throws Exception {
    shell("chown -R 1001 disk && chmod -R 777 disk");
    long bytes = world.bytes();
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process deletion =
        new ProcessBuilder(
                "setpriv",
                "--bounding-set=-fowner",
                java,
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Deletion.class.getName(),
                world.repository.toString(),
                oldest)
            .redirectErrorStream(true)
            .start();
    String output = new String(deletion.getInputStream().readAllBytes(), UTF_8);
    assertThat(deletion.waitFor()).as(output).isZero();
    assertThat(world.bytes()).isEqualTo(bytes);
    assertRestorable(2);
  }

  @Test
  void deletionsNeedNoSpaceAndKeepTheGracePeriod() throws Exception {
    long bytes = world.bytes();
    world.run(0, "backup", "delete", "--id=" + oldest);
    shell("! cat /dev/zero >>disk/filler");
    world.run(0, "backup", "prune", "--keep-last=1");
    assertThat(world.bytes()).isEqualTo(bytes);
    waitTwoDays();
    world.run(0, "backup", "prune", "--keep-last=1");
    assertThat(world.bytes()).isLessThan(bytes / 2);
    assertRestorable(1);
  }

  @Test
  void theTimerAloneRecoversAfterTheGracePeriod() throws Exception {
    assertThat(run(1, "--keep-last=1").get("message").getAsString()).contains("grace period");
    assertRestorable(1);
    waitTwoDays();
    run(0, "--keep-last=1");
    assertRestorable(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thePrintedCommandMakesRoomIfRetentionKeepsEverything(boolean sameDisk) throws Exception {
    if (sameDisk) {
      // Only data files, which a member writes when it stops, pass through the scratch directory.
      member.close();
      member = new LoneMember(temp.resolve("data"));
      scratch = Files.createDirectory(temp.resolve("disk/scratch"));
    }
    JsonObject failure = run(1, "--keep-last=9");
    assertRestorable(3);
    paste(failure);
    assertRestorable(1);
    run(0, "--keep-last=9");
  }

  @Test
  void thePrintedCommandKeepsTheRetentionIfThatFreesEnough() throws Exception {
    assertThat(paste(run(1, "--keep-for=1ms"))).contains("--keep-for=1ms");
    run(0, "--keep-for=1ms");
  }

  @Test
  void noCommandIsPrintedIfPruningCannotHelp() throws Exception {
    world.run(0, "backup", "prune", "--keep-last=1", "--grace=0");
    waitTwoDays();
    assertThat(run(1, "--keep-last=9").get("message").getAsString())
        .contains("Pruning cannot help")
        .doesNotContain("--grace=0");
    assertRestorable(1);
  }

  @Test
  void thePrintedCommandAlsoDeletesOlderChainsOfTheSamePeriod() throws Exception {
    fullEvery = "99999d";
    paste(run(1, "--keep-last=1"));
    assertRestorable(1);
    run(0, "--keep-last=1");
  }

  @Test
  void aFailedRunGivesBackTheSpaceOfItsUpload() throws Exception {
    member.close();
    member = new LoneMember(temp.resolve("data"));
    shell("truncate -s -500k disk/filler");
    long bytes = world.bytes();
    run(1, "--keep-last=9");
    assertThat(world.bytes()).isEqualTo(bytes);
    assertRestorable(3);
  }

  @Test
  void aBrokenNewestBackupDoesNotBlockTheRecovery() throws Exception {
    shell("truncate -s 10 disk/backups/state/* && ! cat /dev/zero >>disk/filler");
    assertThat(run(4, "--keep-last=1").get("message").getAsString())
        .contains("no space left", "backup delete --id " + oldest, "--cascade --grace=0");
  }

  private JsonObject operatorsJob(int code, String grace) {
    BackupWorld.put(member.channel, "k", 100);
    world.environment =
        Map.of("KVORUM_BACKUP_CLOSE_CHAIN", "false", "KVORUM_BACKUP_GRACE_WHEN_FULL", grace);
    return world.run(
        code, "backup", "--endpoints=" + member.url, "--scratch=" + scratch, "--id=job");
  }

  @Test
  void theOperatorsJobTakesTheSpaceOfDeletedBackupsUnlessAnotherMayRun() throws Exception {
    assertThat(operatorsJob(1, "0").get("reason").getAsString()).isEqualTo("DestinationFull");
    assertRestorable(3);

    world.run(0, "backup", "prune", "--keep-last=1");
    shell("! cat /dev/zero >>disk/filler");
    assertThat(operatorsJob(1, "24h").get("reason").getAsString()).isEqualTo("DestinationFull");
    operatorsJob(0, "0");
    assertRestorable(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullBackupThatFitsIsTakenWithoutAClosingDeltaThatDoesNot(boolean timer) throws Exception {
    shell("truncate -s -3M disk/filler");
    JsonObject before = timer ? run(0, "--keep-last=9") : operatorsJob(0, "0");
    long revision = 0;
    for (int i = 0; i < 5; i++) {
      revision = BackupWorld.put(member.channel, "large", 1_000_000);
    }
    KVGrpc.newBlockingStub(member.channel)
        .compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    MaintenanceGrpc.newBlockingStub(member.channel)
        .defragment(DefragmentRequest.getDefaultInstance());
    // The checkpoint at the stop keeps these writes out of the full backup's own log.
    member.close();
    member = new LoneMember(temp.resolve("data"));
    world.environment =
        Map.of("KVORUM_BACKUP_CLOSE_CHAIN", "true", "KVORUM_BACKUP_GRACE_WHEN_FULL", "0");

    JsonObject result =
        timer
            ? run(3, "--keep-last=9")
            : world.run(3, "backup", "--endpoints=" + member.url, "--scratch=" + scratch);

    assertThat(world.err()).contains("the closing delta does not fit");
    assertThat(result.get("holeFromRevision")).isEqualTo(before.get("toRevision"));
    assertRestorable(5, 3);
  }

  @Test
  void theOperatorsJobAsksForNoDeletionWhileTheNewestBackupIsBroken() throws Exception {
    shell("find disk/backups/state -type f -delete && ! cat /dev/zero >>disk/filler");
    JsonObject failure = operatorsJob(1, "0");
    assertThat(failure.get("reason").getAsString()).isEqualTo("DestinationUnavailable");
    assertThat(failure.get("message").getAsString()).contains("cannot be restored");
  }
}
