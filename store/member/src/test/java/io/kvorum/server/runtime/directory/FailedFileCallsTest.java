package io.kvorum.server.runtime.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.files.FailPoint;
import io.kvorum.files.FaultyFileSystem;
import io.kvorum.files.FaultyFileSystem.FailOnce;
import io.kvorum.server.base.ScratchDirectory;
import io.kvorum.server.logging.RotatingFile;
import io.kvorum.server.logging.Rotation;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.tls.SelfSigned;
import io.kvorum.server.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails each file call of the steps that replace files, and checks that nothing intact is lost. */
class FailedFileCallsTest {
  @TempDir Path temp;

  @FunctionalInterface
  private interface Step {
    void run(Path directory) throws Exception;
  }

  private void failEachCall(Step prepare, Step work, Step check) throws Exception {
    for (int call = 0; ; call++) {
      Path directory = Files.createDirectory(temp.resolve("call-" + call));
      prepare.run(directory);
      FailOnce fault = new FailOnce(call, FaultyFileSystem.EIO);
      Throwable failure =
          catchThrowable(() -> work.run(new FaultyFileSystem(fault).wrap(directory)));
      assertThat(catchThrowable(() -> check.run(directory))).as("%s", fault.failed()).isNull();
      if (fault.failed().isEmpty()) {
        assertThat(failure).isNull();
        assertThat(call).isPositive();
        return;
      }
    }
  }

  private static void write(Path directory, String... names) throws IOException {
    for (String name : names) {
      Files.createDirectories(directory.resolve(name).getParent());
      Files.writeString(directory.resolve(name), "intact");
    }
  }

  @Test
  void aCommittedConversionKeepsItsStagedWal() throws Exception {
    failEachCall(
        home -> write(home, "data/member/.touch/converted/genesis", "wal/converting/log"),
        home -> {
          ConversionFiles files =
              new ConversionFiles(home.resolve("data"), home.resolve("wal"), FailPoint.NONE);
          if (!files.isInterrupted()) {
            files.discard();
          }
        },
        home -> assertThat(home.resolve("wal/converting/log")).exists());
  }

  @Test
  void anAutomaticCertificateKeepsItsKey() throws Exception {
    var settings =
        new TlsSettings(
            "", "", "", "", "", "", false, List.of(), List.of(), true, true, 1, List.of(), "", "");
    failEachCall(
        home -> write(home, "cert.pem", "key.pem"),
        home -> SelfSigned.in(home, List.of("localhost"), settings, Instant.now()),
        home -> assertThat(home.resolve("key.pem")).hasContent("intact"));
  }

  private static void rotate(Path home, int backups) throws IOException {
    try (var file =
        new RotatingFile(
            home.resolve("a.log"),
            new Rotation(9, 0, backups, false, false),
            Clock.fixed(Instant.EPOCH, ZoneOffset.UTC))) {
      file.rotate();
    }
  }

  @Test
  void aRotationOverwritesNoLog() throws Exception {
    String earlier = "a-1970-01-01T00-00-00.000.log";
    failEachCall(
        home -> write(home, earlier),
        home -> rotate(home, 0),
        home -> assertThat(home.resolve(earlier)).hasContent("intact"));
  }

  @Test
  void aRotationKeepsTheNewestLogAfterTheClockWentBack() throws IOException {
    write(temp, "a.log", "a-2020-01-01T00-00-00.000.log");
    rotate(temp, 1);
    assertThat(temp.toFile().list())
        .containsExactlyInAnyOrder("a.log", "a-1970-01-01T00-00-00.000.log");
  }

  @Test
  void aScratchDirectoryStaysIfItsLockCannotBeExamined() throws Exception {
    Path running = temp.resolve("kvorum-backup-123456789012345");
    write(running, "lock");
    Files.setLastModifiedTime(running, FileTime.fromMillis(0));
    FaultyFileSystem disk =
        new FaultyFileSystem((_, file) -> {
          if (file.equals(running.resolve("lock"))) {
            throw new IOException(FaultyFileSystem.EIO);
          }
        });
    List<String> warnings = new ArrayList<>();
    ScratchDirectory.forAgent(disk.wrap(temp), warnings::add).close();
    assertThat(running).exists();
    assertThat(warnings).singleElement().asString().contains(FaultyFileSystem.EIO);
  }

  @Test
  void aRestoreDeletesOnlyWhatARestoreHasLeft() throws Exception {
    write(temp, "notes.importing/plan.txt");
    new LoneMember(temp.resolve("used.importing")).close();
    for (String target : List.of("notes", "used")) {
      assertThatThrownBy(() -> StagedDirectory.create(temp.resolve(target)).close())
          .hasMessageContaining("move it away");
    }
    assertThat(temp.resolve("notes.importing").toFile().list()).containsExactly("plan.txt");
    assertThat(temp.resolve("used.importing/member/genesis")).exists();
  }
}
