package io.kvorum.server.runtime.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.directory.DataDirectory.RefusedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
  @TempDir Path temp;

  private Path root() {
    return temp.resolve("m.etcd");
  }

  @Test
  void a_new_directory_is_private_marked_and_found_again() throws Exception {
    try (DataDirectory directory = DataDirectory.open(root(), null)) {
      assertThat(directory.isNew()).isTrue();
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(root()))).isEqualTo("rwx------");
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.member()))).isEqualTo("rwx------");
      assertThat(directory.log()).isDirectory().isEqualTo(root().resolve("member/log"));
      assertThat(directory.member().resolve("kvorum")).content().contains("\ncreated-by=kvorum ", "format=1\n");
      assertThat(DataDirectory.isMember(root())).isTrue();
    }
    try (DataDirectory again = DataDirectory.open(root(), null)) {
      assertThat(again.isNew()).isFalse();
      assertThat(again.strangers()).isEmpty();
    }
  }

  @Test
  void a_lock_file_may_be_deleted_in_the_middle_of_a_check() throws Exception {
    try (DataDirectory directory = DataDirectory.open(root(), null); var deleter = Executors.newSingleThreadExecutor()) {
      Path lock = directory.log().resolve("lock");
      AtomicInteger deletions = new AtomicInteger();
      Future<?> deleting = deleter.submit(() -> {
        while (!Thread.currentThread().isInterrupted()) {
          deletions.addAndGet(Files.deleteIfExists(lock) ? 1 : 0);
        }
        return null;
      });
      try {
        while (deletions.get() < 200 && !deleting.isDone()) {
          directory.logGuard().check();
        }
        assertThat(deleting).isNotDone();
      } finally {
        deleting.cancel(true);
      }
    }
  }

  @Test
  void the_log_may_be_kept_elsewhere() throws Exception {
    Path log = temp.resolve("wal");
    try (DataDirectory directory = DataDirectory.open(root(), log)) {
      assertThat(directory.log()).isEqualTo(log).isDirectory();
    }
  }

  private static String mode(Path path) {
    try {
      return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Path> exposed(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> !file.equals(directory)).filter(file -> !mode(file).endsWith("------")).toList();
    }
  }

  @Test
  void all_files_of_a_member_are_their_owners_alone() throws Exception {
    new LoneMember(root()).close();
    assertThat(List.of("kvorum", "genesis", "lock", "log", "store")).allSatisfy(name -> assertThat(root().resolve("member").resolve(name)).exists());
    assertThat(exposed(root())).isEmpty();
  }

  /** As after cp -r, or on a volume that a container's runtime gives to a group. */
  @Test
  void a_directory_that_was_opened_to_others_is_closed_to_them() throws Exception {
    DataDirectory.open(root(), null).close();
    Path member = root().resolve("member");
    Path segment = Files.writeString(member.resolve("store/0001.seg"), "values");
    Path elsewhere = Files.writeString(temp.resolve("elsewhere"), "x");
    Files.createSymbolicLink(member.resolve("link"), elsewhere);
    Files.setPosixFilePermissions(elsewhere, PosixFilePermissions.fromString("rw-r--r--"));
    for (Path directory : List.of(root(), member, member.resolve("store"))) {
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxr-x"));
    }
    for (Path file : List.of(segment, member.resolve("kvorum"), member.resolve("lock"))) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
    }
    try (DataDirectory directory = DataDirectory.open(root(), null)) {
      Files.delete(member.resolve("link"));
      assertThat(exposed(root())).isEmpty();
      assertThat(mode(elsewhere)).isEqualTo("rw-r--r--");
      assertThat(mode(root())).as("its files are closed to others").isEqualTo("rwxrwxr-x");
      assertThat(directory.warnings()).noneMatch(warning -> warning.contains("other users"));
    }
  }

  private Path exposedLog() throws IOException {
    Path log = Files.createDirectory(temp.resolve("wal"));
    Files.writeString(log.resolve("0000000000000001.log"), "values");
    Files.setPosixFilePermissions(log, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(log.resolve("0000000000000001.log"), PosixFilePermissions.fromString("rw-r--r--"));
    return log;
  }

  @Test
  void a_log_directory_that_others_can_read_is_closed_to_them() throws Exception {
    DataDirectory.open(root(), null).close();
    Path log = exposedLog();
    try (DataDirectory directory = DataDirectory.open(root(), log)) {
      assertThat(mode(log)).isEqualTo("rwx------");
      assertThat(mode(log.resolve("0000000000000001.log"))).isEqualTo("rw-------");
      assertThat(directory.warnings()).noneMatch(warning -> warning.contains("other users"));
    }
  }

  @Test
  void a_log_directory_with_other_files_in_it_stays_as_it_is_and_its_user_is_told() throws Exception {
    DataDirectory.open(root(), null).close();
    Path log = exposedLog();
    Path other = Files.writeString(log.resolve("somebody-elses"), "x");
    Files.setPosixFilePermissions(other, PosixFilePermissions.fromString("rw-r--r--"));
    try (DataDirectory directory = DataDirectory.open(root(), log)) {
      assertThat(mode(log)).isEqualTo("rwxr-xr-x");
      assertThat(mode(other)).isEqualTo("rw-r--r--");
      assertThat(mode(log.resolve("0000000000000001.log"))).isEqualTo("rw-------");
      assertThat(directory.warnings()).anyMatch(warning -> warning.contains("other users may list " + log));
    }
  }

  @Test
  void where_files_reserve_no_space_the_user_is_told_what_to_do() {
    assertThat(PreallocationWarning.warning("zfs", "the log")).contains("the log is on zfs", "zfs set reservation");
    assertThat(PreallocationWarning.warning("btrfs", "the log")).contains("btrfs qgroup limit");
    assertThat(PreallocationWarning.warning("ext4", "the log")).isNull();
  }

  /** As the kernel says, which alone keeps other processes out. */
  private boolean isLocked() throws IOException {
    String inode = ":" + Files.getAttribute(root().resolve("member/lock"), "unix:ino") + " ";
    return Files.readAllLines(Path.of("/proc/locks")).stream().anyMatch(lock -> lock.contains(inode));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "it reads /proc/locks")
  void a_second_holder_is_refused_until_the_first_has_closed() throws Exception {
    DataDirectory first = DataDirectory.open(root(), null);
    assertThatThrownBy(() -> DataDirectory.open(root(), null)).isInstanceOf(RefusedException.class).hasMessageContaining("in use by another process");
    assertThat(isLocked()).as("the refused attempt did not give up the lock").isTrue();
    first.close();
    assertThat(isLocked()).isFalse();
    DataDirectory.open(root(), null).close();
  }

  @Test
  void etcds_own_data_is_refused_untouched() throws Exception {
    Files.createFile(Files.createDirectories(root().resolve("member/wal")).resolve("0000000000000000-0000000000000000.wal"));
    assertThatThrownBy(() -> DataDirectory.open(root(), null)).isInstanceOf(RefusedException.class).hasMessageContaining("holds data of etcd (member/wal)");
    assertThat(root().resolve("member/kvorum")).doesNotExist();
    assertThat(root().resolve("member/lock")).doesNotExist();
  }

  @Test
  void data_that_etcd_started_beside_is_refused_with_the_way_back() throws Exception {
    new LoneMember(root()).close();
    assertThat(root().resolve("member/.touch")).isDirectory();
    Path database = Files.writeString(root().resolve("member/snap/db"), "data");
    assertThatThrownBy(() -> DataDirectory.open(root(), null))
        .isInstanceOf(RefusedException.class)
        .hasMessageContainingAll("both Kvorum and etcd", "move member/snap out of the directory");
    Files.delete(database);
    DataDirectory.open(root(), null).close();
  }

  @Test
  void a_log_in_the_default_wal_directory_of_etcd_is_not_taken_for_etcds() throws Exception {
    Path log = root().resolve("member/wal");
    new LoneMember(root(), "--wal-dir=" + log).close();
    DataDirectory.open(root(), log).close();
    Files.createFile(log.resolve("0000000000000000-0000000000000000.wal"));
    assertThatThrownBy(() -> DataDirectory.open(root(), log)).isInstanceOf(RefusedException.class).hasMessageContainingAll("both Kvorum and etcd", "move etcd's *.wal files in " + log);
  }

  @Test
  void a_newer_format_is_refused() throws Exception {
    DataDirectory.open(root(), null).close();
    Files.writeString(root().resolve("member/kvorum"), "created-by=kvorum 9.9\nformat=3\n");
    assertThatThrownBy(() -> DataDirectory.open(root(), null))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("has format 3, written by kvorum 9.9; this version understands up to 2");
  }

  @Test
  void whose_data_it_is_is_noted_once_and_must_stay_so() throws Exception {
    try (DataDirectory directory = DataDirectory.open(root(), null)) {
      directory.identify("c1", "a1");
      directory.identify("c1", "a1");
      assertThat(directory.member().resolve("kvorum")).content().contains("cluster-id=c1\n", "member-id=a1\n", "format=1\n");
    }
    try (DataDirectory directory = DataDirectory.open(root(), null)) {
      assertThatThrownBy(() -> directory.identify("c1", "b2")).isInstanceOf(RefusedException.class).hasMessageContaining("but holds data of c1 b2");
    }
  }

  @Test
  void a_damaged_marker_is_refused_and_the_lock_is_given_back() throws Exception {
    DataDirectory.open(root(), null).close();
    Files.writeString(root().resolve("member/kvorum"), "format=\n");
    Files.delete(root().resolve("member/kvorum.copy"));
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> DataDirectory.open(root(), null)).isInstanceOf(RefusedException.class).hasMessageContaining("damaged marker");
    }
  }

  @Test
  void a_store_without_a_marker_is_refused() throws Exception {
    Files.createDirectories(root().resolve("member/store"));
    Files.writeString(root().resolve("member/store/manifest"), "x");
    assertThatThrownBy(() -> DataDirectory.open(root(), null)).isInstanceOf(RefusedException.class).hasMessageContaining("half-initialised");
  }

  @Test
  void empty_directories_of_an_interrupted_first_start_are_taken() throws Exception {
    Files.createDirectories(root().resolve("member/store"));
    Files.createDirectories(root().resolve("member/log"));
    try (DataDirectory directory = DataDirectory.open(root(), null)) {
      assertThat(directory.isNew()).isTrue();
    }
  }

  @Test
  void a_file_in_place_of_the_directory_is_refused_and_strangers_are_named() throws Exception {
    Path file = Files.writeString(temp.resolve("file"), "x");
    assertThatThrownBy(() -> DataDirectory.open(file, null)).isInstanceOf(RefusedException.class).hasMessageContaining("is not a directory");
    Files.createDirectories(root().resolve("lost+found"));
    Files.writeString(root().resolve("notes.txt"), "x");
    try (DataDirectory directory = DataDirectory.open(root(), null)) {
      assertThat(directory.strangers()).containsExactly("notes.txt");
    }
  }

  @Test
  void a_blank_volume_takes_a_new_log_and_does_not_pass_for_a_lost_one() throws Exception {
    Path volume = Files.createDirectories(temp.resolve("volume/lost+found")).getParent();
    try (DataDirectory directory = DataDirectory.open(root(), volume)) {
      assertThat(directory.isNew()).isTrue();
      directory.logBegun();
    }
    assertThatThrownBy(() -> DataDirectory.open(root(), volume)).isInstanceOf(RefusedException.class).hasMessageContaining("is empty; mount the missing volume");
    Files.createDirectory(volume.resolve(".snapshot"));
    assertThatThrownBy(() -> DataDirectory.open(root(), volume)).isInstanceOf(RefusedException.class).hasMessageContaining("has no log files; mount the missing volume");
  }
}
