package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups that run without anybody watching, in a directory that loses files. */
@Tag("integration")
class ScheduledBackupTest {
  /** No test crosses the end of such a period. */
  private static final String RARELY = "--full-every=99999d";

  @TempDir Path temp;
  private LoneMember member;

  /** The restart leaves a segment that all full backups share. */
  @BeforeEach
  void startMember() throws Exception {
    try (LoneMember first = new LoneMember(temp.resolve("data"))) {
      BackupWorld.put(first.channel, "old", 5_000);
    }
    member = new LoneMember(temp.resolve("data"));
  }

  @AfterEach
  void stopMember() throws Exception {
    member.close();
  }

  private JsonObject backup(BackupWorld world, int code, String... more) {
    BackupWorld.put(member.channel, "k", 100);
    return world.run(code, with(more, "backup", "--endpoints=" + member.url));
  }

  private JsonObject run(BackupWorld world, int code, String... more) {
    BackupWorld.put(member.channel, "k", 100);
    return world.run(
        code, with(more, "backup", "run", "--endpoints=" + member.url, "--scratch=" + temp));
  }

  private static String[] with(String[] more, String... first) {
    return Stream.concat(Stream.of(first), Stream.of(more)).toArray(String[]::new);
  }

  private static String type(JsonObject result) {
    return result.get("type").getAsString();
  }

  private static void truncate(Path file) throws IOException {
    byte[] content = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(content, content.length / 2));
  }

  private static void flipLastByte(Path file) throws IOException {
    byte[] content = Files.readAllBytes(file);
    content[content.length - 1] ^= 1;
    Files.write(file, content);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eitherTypeOfBackupIsWholeWhicheverFileWasLostOrTruncated(boolean encrypted)
      throws Exception {
    Path key = Files.writeString(temp.resolve("key"), "ab".repeat(32));
    int count = 0;
    for (String part : List.of("", "segments", "log", "state", "backups")) {
      for (String type : List.of("full", "delta")) {
        for (boolean truncated : List.of(false, true)) {
          Path directory = temp.resolve("repository " + count++);
          BackupWorld world =
              encrypted
                  ? new BackupWorld(directory, "--encryption-key-file=" + key)
                  : new BackupWorld(directory);
          backup(world, 0, "--id=a", "--compress=" + encrypted);
          backup(world, 0, "--id=b", "--type=delta");
          Path file = world.files(part).getFirst();
          if (truncated) {
            truncate(file);
          } else {
            Files.delete(file);
          }
          JsonObject listed = world.run(part.isEmpty() ? 0 : 4, "backup", "list");
          assertThat(
                  listed
                      .getAsJsonArray("backups")
                      .asList()
                      .getLast()
                      .getAsJsonObject()
                      .has("broken"))
              .as("%s: %s", file, listed)
              .isEqualTo(!part.isEmpty());
          // A full backup reads the earlier manifests, but does not look for their files.
          boolean unreadable = part.equals("backups") && truncated;
          boolean finds = type.equals("delta") ? !part.isEmpty() : unreadable;
          JsonObject taken = backup(world, finds ? 4 : 0, "--id=c", "--type=" + type);
          assertThat(type(taken)).as("%s", file).isEqualTo(part.isEmpty() ? type : "full");
          assertThat(Files.readString(directory.resolve("repository.json")))
              .startsWith("{\"formatVersion\":" + (encrypted ? 2 : 1))
              .endsWith("}");
          assertThat(type(backup(world, unreadable ? 4 : 0, "--id=d", "--type=delta")))
              .isEqualTo("delta");
          world.run(0, "verify", "--id=d", "--scratch=" + temp);
        }
      }
    }
  }

  @Test
  void aLostRepositoryFileStopsNoRestoreAndAdmitsNoOtherKey() throws Exception {
    Path directory = temp.resolve("repository");
    BackupWorld world =
        new BackupWorld(
            directory,
            "--encryption-key-file=" + Files.writeString(temp.resolve("key"), "ab".repeat(32)));
    backup(world, 0, "--id=a");
    Files.delete(directory.resolve("repository.json"));
    BackupWorld keyless = new BackupWorld(directory);
    BackupWorld other =
        new BackupWorld(
            directory,
            "--encryption-key-file=" + Files.writeString(temp.resolve("other"), "cd".repeat(32)));
    for (BackupWorld wrong : List.of(keyless, other)) {
      assertThat(backup(wrong, 1).get("reason").getAsString()).isEqualTo("WrongKey");
    }
    assertThat(keyless.run(0, "backup", "list").get("brokenBackups").getAsInt()).isZero();
    world.run(0, "restore", "--latest", "--data-dir=" + temp.resolve("restored"));
    assertThat(directory.resolve("repository.json")).doesNotExist();
  }

  @Test
  void aBrokenBackupIsNotReportedAsAlreadyComplete() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    backup(world, 0, "--id=a");
    Files.delete(world.files("state").getFirst());
    assertThat(backup(world, 4, "--id=a").get("message").getAsString())
        .contains("is missing", "another --id");
  }

  @Test
  void aDeltaThatFindsTheEndOfItsChainAlteredBecomesAFullBackup() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    backup(world, 0, "--id=a");
    flipLastByte(world.files("log").getFirst());
    assertThat(type(backup(world, 4, "--id=b", "--type=delta"))).isEqualTo("full");
    world.run(0, "verify", "--id=b", "--scratch=" + temp);
  }

  @Test
  void onlyARunThatHasSucceededCanExitWithZeroBesideABrokenBackup() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    run(world, 0, RARELY, "--keep-last=9");
    run(world, 0, RARELY, "--keep-last=9");
    FileTrees.delete(world.repository.resolve("log"));
    assertThat(run(world, 4, RARELY, "--keep-last=9").get("ok").getAsBoolean()).isTrue();
    assertThat(type(run(world, 4, RARELY, "--keep-last=9"))).isEqualTo("delta");
    world.environment = Map.of("KVORUM_BACKUP_WARN_ONLY", "true");
    run(world, 0, RARELY, "--keep-last=9");
    flipLastByte(world.files("segments").getFirst());
    run(world, 4, RARELY, "--keep-last=9", "--verify-every=1ms");
  }

  @Test
  void aListOfFilesThatCannotBeWrittenIsReported() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    backup(world, 0, "--id=a");
    Path lists = world.repository.resolve("published");
    Files.delete(lists.resolve("a"));
    Files.delete(lists);
    Files.createFile(lists);
    backup(world, 0, "--id=b");
    assertThat(world.err()).contains("backup: warning: cannot write the lists");
  }

  @Test
  void aFileThatWasPutBackCountsAsIntactAfterAVerification() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    backup(world, 0, "--id=a");
    for (int broken : List.of(1, 0)) {
      flipLastByte(world.files("segments").getFirst());
      world.run(broken == 1 ? 4 : 0, "verify", "--id=a", "--checksums-only");
      assertThat(world.run(broken == 1 ? 4 : 0, "backup", "list").get("brokenBackups").getAsInt())
          .isEqualTo(broken);
    }
  }

  @Test
  void runsTakeDeltasUntilAFullBackupIsDueAndThenPrune() {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    JsonObject first = run(world, 0, RARELY, "--keep-last=1");
    JsonObject second = run(world, 0, RARELY, "--keep-last=1");
    JsonObject third = run(world, 0, RARELY, "--keep-last=1", "--verify-every=1ms");
    JsonObject fourth = run(world, 0, "--full-every=1ms", "--keep-last=1");
    assertThat(
            Stream.of(first, second, third, fourth)
                .map(result -> type(result) + " " + result.get("verified")))
        .containsExactly("full true", "delta false", "delta true", "full true");
    assertThat(fourth.getAsJsonObject("pruned").getAsJsonArray("deleted"))
        .containsExactly(third.get("id"), second.get("id"), first.get("id"));
  }

  @Test
  void aDryRunCountsTheFilesAndSaysWhenTheyAreDeleted() {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    run(world, 0, "--full-every=1ms", "--keep-last=9", "--verify-every=0");
    run(world, 0, "--full-every=1ms", "--keep-last=9", "--verify-every=0");
    JsonObject later = world.run(0, "backup", "prune", "--keep-last=1", "--dry-run");
    JsonObject now = world.run(0, "backup", "prune", "--keep-last=1", "--dry-run", "--grace=0");
    JsonObject done = world.run(0, "backup", "prune", "--keep-last=1", "--grace=0");
    assertThat(done.get("bytes").getAsLong()).isPositive();
    assertThat(List.of(now.get("bytes"), later.get("waitingBytes")))
        .containsOnly(done.get("bytes"));
    assertThat(Instant.parse(later.get("waitingUntil").getAsString()))
        .isAfter(Instant.now().plus(Duration.ofHours(23)));
  }

  @Test
  void aFullBackupIsDueOncePerPeriodAndAfterAClockWasWrong() {
    FullSchedule daily = new FullSchedule(Duration.ofDays(1));
    Instant previous = Instant.parse("2026-03-01T00:05:00Z");
    assertThat(
            Stream.of("03-01T23:59", "03-02T00:00", "03-09T12:00", "02-01T00:00")
                .map(now -> daily.isDue(previous, Instant.parse("2026-" + now + ":00Z"))))
        .containsExactly(false, true, true, true);
  }

  @Test
  void anotherClustersBackupsAreNeitherCountedNorDeleted() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    try (LoneMember other = new LoneMember(temp.resolve("other"))) {
      for (int i = 0; i < 2; i++) {
        world.run(
            0,
            "backup",
            "run",
            "--endpoints=" + other.url,
            "--full-every=1ms",
            "--keep-last=9",
            "--verify-every=0");
      }
    }
    assertThat(run(world, 1, "--keep-last=1").get("reason").getAsString())
        .isEqualTo("ForeignRepository");
    run(world, 0, "--full-every=1ms", "--keep-last=1", "--allow-shared-repository");
    run(world, 0, "--full-every=1ms", "--keep-last=1");
    JsonObject listed = world.run(0, "backup", "list");
    assertThat(listed.getAsJsonArray("backups")).hasSize(3);
    assertThat(world.run(2, "backup", "prune", "--keep-last=1").get("message").getAsString())
        .contains("--cluster");
    String history =
        listed.getAsJsonArray("backups").get(0).getAsJsonObject().get("historyID").getAsString();
    assertThat(
            world
                .run(0, "backup", "prune", "--keep-last=1", "--cluster=" + history)
                .getAsJsonArray("deleted"))
        .hasSize(1);
  }

  @Test
  void afterARestoreTheNewestChainOfTheEarlierHistoryStays() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    run(world, 0, "--full-every=1ms", "--keep-last=9");
    JsonObject last = run(world, 0, "--full-every=1ms", "--keep-last=9");
    world.run(0, "restore", "--latest", "--data-dir=" + temp.resolve("restored"));
    member.close();
    member = new LoneMember(temp.resolve("restored"));
    assertThat(type(run(world, 0, RARELY, "--keep-last=1"))).isEqualTo("full");
    run(world, 0, "--full-every=1ms", "--keep-last=1");
    assertThat(
            world.run(0, "backup", "list").getAsJsonArray("backups").asList().stream()
                .map(backup -> backup.getAsJsonObject().get("id")))
        .contains(last.get("id"));
  }

  @Test
  void theMetricsKeepTheLastSuccessThroughFailuresAndAFailedVerificationIsRepaired()
      throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    Path file = temp.resolve("backup.prom");
    String metrics = "--metrics-file=" + file;
    run(world, 2, metrics);
    assertThat(file)
        .content()
        .contains(
            "\nkvorum_backup_last_success_timestamp_seconds 0\n",
            "\nkvorum_backup_last_run_success 0\n");
    run(world, 0, metrics, RARELY, "--keep-last=1");
    assertThat(file).content().contains("\nkvorum_backup_last_run_success 1\n");
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-r--r--"));
    List<String> times =
        Files.readAllLines(file).stream()
            .filter(line -> line.matches("kvorum_backup_last_(success|verified).* [0-9]{10}"))
            .toList();
    assertThat(times).hasSize(2);
    run(
        world,
        1,
        metrics,
        RARELY,
        "--keep-last=1",
        "--encryption-key-file=" + temp.resolve("missing"));
    assertThat(world.err()).contains("no such file").doesNotContain("Exception");
    assertThat(Files.readAllLines(file))
        .containsAll(times)
        .contains("kvorum_backup_last_run_success 0");

    flipLastByte(world.files("segments").getFirst());
    Files.writeString(file, "kvorum_backup_last_success_timestamp_seconds 7\n");
    run(world, 4, metrics, RARELY, "--keep-last=1", "--verify-every=1ms");
    assertThat(Files.readAllLines(file))
        .contains(
            "kvorum_backup_last_success_timestamp_seconds 7", "kvorum_backup_broken_backups 2");
    assertThat(type(run(world, 4, metrics, RARELY, "--keep-last=1"))).isEqualTo("full");
    assertThat(world.err()).doesNotContain("deletes old files");
    String neverEmptied = "kvorum_backup_last_found_empty_timestamp_seconds 0";
    assertThat(Files.readAllLines(file))
        .contains(
            "kvorum_backup_last_run_success 1", "kvorum_backup_broken_backups 0", neverEmptied);

    FileTrees.delete(world.repository);
    run(world, 0, metrics, RARELY, "--keep-last=1");
    assertThat(file).content().containsPattern("last_found_empty_timestamp_seconds [0-9]{10}");
  }

  @Test
  void aMetricsFileThatCannotBeWrittenFailsTheRunButNotTheBackup() {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    assertThat(
            run(world, 1, "--keep-last=1", "--metrics-file=" + temp.resolve("no/such.prom"))
                .get("message")
                .getAsString())
        .contains("metrics file");
    world.run(0, "verify", "--latest", "--checksums-only");
  }

  @Test
  void thePrintedUrlOfABackupRestoresThatBackup() {
    BackupWorld world = new BackupWorld(temp.resolve("my backups #1 100%?"));
    JsonObject first = backup(world, 0, "--id=first");
    backup(world, 0, "--id=second");
    String url = first.get("uri").getAsString();
    assertThat(world.runAt(url, 0, "verify", "--checksums-only").get("id").getAsString())
        .isEqualTo("first");
    assertThat(
            world
                .runAt(url, 0, "restore", "--data-dir=" + temp.resolve("restored"))
                .get("id")
                .getAsString())
        .isEqualTo("first");
    assertThat(world.runAt(url, 0, "backup", "list").getAsJsonArray("backups")).hasSize(2);
  }

  @Test
  void aRunBesideMovedManifestsTakesItsBackupAndFailsUntilTheyAreGivenUp() throws Exception {
    BackupWorld world = new BackupWorld(temp.resolve("repository"));
    backup(world, 0, "--id=a");
    Path log = world.files("log").getFirst();
    Files.move(world.repository.resolve("backups"), temp.resolve("moved"));
    assertThat(run(world, 4, "--keep-last=1", "--grace=0").toString()).contains("--forget-missing");
    assertThat(world.files("backups")).hasSize(1);
    assertThat(log).exists();
    world.run(0, "backup", "prune", "--forget-missing", "--keep-for=99999d", "--grace=0");
    assertThat(log).doesNotExist();
  }
}
