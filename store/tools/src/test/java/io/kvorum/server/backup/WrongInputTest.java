package io.kvorum.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.offline.ImportCommand;
import io.kvorum.server.offline.InspectCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/**
 * A shell splits the printed commands here. e2e/compatibility/clients/commands.sh also runs them.
 */
class WrongInputTest {
  private static final byte[] SNAPSHOT =
      Arrays.copyOf(HexFormat.of().parseHex("00".repeat(16) + "edda0ced"), 8_192);

  @TempDir Path temp;
  private Path home;
  private String dataDir;

  @BeforeEach
  void makeAwkwardDirectory() throws IOException {
    home = Files.createDirectory(temp.resolve("it's $HOME #1 (50%)"));
    dataDir = "--data-dir=" + temp.resolve("new data");
  }

  private String importing(Path input) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, UTF_8);
    assertThat(
            new CommandLine(new ImportCommand(out, out, Map.of()))
                .execute(input.toString(), dataDir))
        .isEqualTo(1);
    assertThat(temp.resolve("new data")).doesNotExist();
    return printed.toString(UTF_8).strip();
  }

  private String restoring(Path input) {
    return new BackupWorld(input)
        .run(1, "restore", "--latest", dataDir)
        .get("message")
        .getAsString();
  }

  private List<String> both(Path input) {
    return List.of(importing(input), restoring(input));
  }

  /** Returns the words of the first printed command, or of the one after the last {@code &&}. */
  static List<String> words(String message, boolean last) throws Exception {
    String[] commands = message.substring(message.lastIndexOf("run: ") + 5).split(" && ", -1);
    String command =
        commands[last ? commands.length - 1 : 0].split(" >", -1)[0].replace("(umask 077; ", "");
    Process shell = new ProcessBuilder("sh", "-c", "printf '%s\\n' " + command).start();
    List<String> words = new String(shell.getInputStream().readAllBytes(), UTF_8).lines().toList();
    assertThat(shell.waitFor()).isZero();
    return words;
  }

  @Test
  void aSnapshotLeadsToImport() throws Exception {
    Path snapshot = Files.write(home.resolve("s.db"), SNAPSHOT);
    for (String message : List.of(restoring(snapshot), restoring(home), importing(home))) {
      assertThat(words(message, true))
          .containsExactly("kvorum", "import", snapshot.toString(), dataDir);
    }
    BackupWorld world = new BackupWorld(snapshot);
    world.run(1, "verify", "--latest");
    assertThat(world.err()).contains("is an etcd snapshot, not a backup repository");
    world.run(1, "backup", "--endpoints=http://127.0.0.1:9");
    assertThat(world.err()).contains("is a file", "etcdctl snapshot save").doesNotContain("import");
    world.run(1, "backup", "list");
    assertThat(world.err()).contains("kvorum import");
  }

  @Test
  void aRepositoryAndItsPartsLeadToRestore() throws Exception {
    Path repository = BackupWorld.copyOfMixed("restored", home);
    List<String> latest =
        List.of("kvorum", "restore", "--destination", repository.toString(), "--latest", dataDir);
    for (Path input :
        List.of(
            repository,
            home,
            repository.resolve("repository.json"),
            repository.resolve("backups"))) {
      assertThat(words(importing(input), true)).isEqualTo(latest);
    }
    assertThat(words(restoring(repository.resolve("backups")), true)).isEqualTo(latest);
    BackupWorld keyed =
        new BackupWorld(
            repository.resolve("backups"),
            "--encryption-key-file=" + Files.writeString(temp.resolve("key"), "ab".repeat(32)));
    assertThat(keyed.run(1, "restore", "--latest", dataDir).get("message").getAsString())
        .doesNotContain("not a backup repository")
        .endsWith(" --encryption-key-file=" + temp.resolve("key"));
    assertThat(words(importing(repository.resolve("backups/before.json")), true))
        .contains("--id=before", repository.toString());
    Files.delete(repository.resolve("repository.json"));
    assertThat(words(importing(repository), true)).isEqualTo(latest);
  }

  @Test
  void theAdviceForAnUnreadableManifestHasTheStorageOptions() throws Exception {
    Path repository = BackupWorld.copyOfMixed("restored", home);
    Files.writeString(repository.resolve("backups/before.json"), "{");
    BackupWorld world =
        new BackupWorld(repository, "--s3-endpoint=http://127.0.0.1:9", "--s3-region=a b");
    String message = world.run(4, "backup", "prune", "--keep-last=1").get("message").getAsString();
    assertThat(words(message.replace("with: ", "run: "), true))
        .contains("--s3-endpoint=http://127.0.0.1:9", "--s3-region=a b", "--cascade");
  }

  @Test
  void inspectNamesABackupThatItWasGiven() throws Exception {
    Path snapshot = Files.write(home.resolve("s.db"), SNAPSHOT);
    for (Path input : List.of(snapshot, BackupWorld.copyOfMixed("restored", home))) {
      StringBuilder message = new StringBuilder();
      new CommandLine(
              new InspectCommand(new PrintStream(OutputStream.nullOutputStream()), Map.of()))
          .setExecutionExceptionHandler(
              (failure, _, _) -> message.append(failure.getMessage()).length())
          .execute(input.toString());
      assertThat(message)
          .contains(
              "not a data directory", input.equals(snapshot) ? "kvorum import" : "kvorum restore");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "s.db, 1f8b0800, gzip -dc",
    "s.db, 28b52ffd, zstd -dc",
    "s.db, fd377a585a00, xz -dc",
    "s.db, 425a6839, bzip2 -dc",
    "s.db, 04224d18, lz4 -dc",
    "s.tar.zst, 28b52ffd, tar -xf",
    "s.zip, 504b0304, unzip -q"
  })
  void aCompressedFileLeadsToItsProgram(String name, String magic, String program)
      throws Exception {
    // A multiple of 512 bytes also passes for a database without a digest.
    Path file =
        Files.write(home.resolve(name), Arrays.copyOf(HexFormat.of().parseHex(magic), 1_024));
    for (String message : both(file)) {
      assertThat(message).containsAnyOf("(umask 077; ", "mkdir -m 700 ");
      assertThat(message).contains(program).doesNotContain("truncated", "skip-hash-check");
      assertThat(words(message, true))
          .containsExactly(
              "kvorum", "import", Path.of(name + ".unpacked").toAbsolutePath().toString(), dataDir);
    }
  }

  @Test
  void aTarArchiveIsFoundInsideGzip() throws Exception {
    byte[] tar = new byte[1_024];
    System.arraycopy("ustar".getBytes(UTF_8), 0, tar, 257, 5);
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(home.resolve("a.gz")))) {
      out.write(tar);
    }
    assertThat(
            List.of(
                importing(home.resolve("a.gz")), importing(Files.write(home.resolve("a"), tar))))
        .allMatch(message -> message.contains("tar -xf"));
  }

  @Test
  void theSnapshotInAZipArchiveOfRkeIsNamed() throws Exception {
    Path file = home.resolve("s.zip");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      zip.putNextEntry(new ZipEntry("etc/kubernetes/s.rkestate"));
      zip.write("{}".getBytes(UTF_8));
      zip.putNextEntry(new ZipEntry("backup/2026-01-01T00:00:00Z etcd"));
      zip.write(SNAPSHOT);
    }
    for (String message : both(file)) {
      assertThat(words(message, false))
          .containsExactly("unzip", "-p", file.toString(), "backup/2026-01-01T00:00:00Z etcd");
    }
  }

  @Test
  void dataDirectoriesLeadToExportOrToTheirDatabase() throws Exception {
    Files.createDirectories(home.resolve("ours/member/store"));
    for (String message : both(home.resolve("ours"))) {
      assertThat(words(message, false))
          .startsWith("kvorum", "export", home.resolve("ours").toString());
    }
    Path database =
        Files.write(
            Files.createDirectories(home.resolve("etcd/member/snap")).resolve("db"), SNAPSHOT);
    for (String message : both(home.resolve("etcd/member"))) {
      assertThat(words(message, true))
          .containsExactly("kvorum", "import", database.toString(), dataDir, "--skip-hash-check");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', an empty file",
    "'<?xml version=\"1.0\"?><Error><Code>AccessDenied</Code></Error>', an HTML or XML page",
    "' <!DOCTYPE html>', an HTML or XML page"
  })
  void aFailedDownloadIsNamed(String content, String expected) throws IOException {
    assertThat(both(Files.writeString(home.resolve("s.db"), content)))
        .allMatch(message -> message.contains(expected));
  }

  @Test
  void anyOtherFileIsNoRepository() throws IOException {
    assertThat(restoring(Files.writeString(home.resolve("notes"), "text")))
        .endsWith("is a file, not a backup repository, which is a directory");
  }
}
