package io.kvorum.server.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.Address;
import io.kvorum.files.FailPoint;
import io.kvorum.server.runtime.directory.ConversionFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A shell that holds a database open stands for etcd. */
@EnabledOnOs(OS.LINUX)
final class EtcdProcessTest {
  private static final String SCRIPT = "exec 3<member/snap/db; echo; read line";

  @TempDir Path directory;
  private Path database;
  private Process shell;

  @BeforeEach
  void start() throws IOException {
    database = Files.createDirectories(directory.resolve("member/snap")).resolve("db");
    Files.createFile(database);
    var builder = new ProcessBuilder("sh", "-c", SCRIPT, "", "a b", "");
    builder.environment().put("ETCD_INITIAL_CLUSTER", "m=http://m:2380");
    shell = builder.directory(directory.toFile()).start();
    assertThat(shell.getInputStream().read()).isEqualTo('\n');
  }

  @AfterEach
  void stop() throws InterruptedException {
    shell.destroyForcibly().waitFor();
  }

  @Test
  void theArgumentsAndVariablesAreThoseOfTheProcess() throws IOException {
    EtcdProcess process = new EtcdProcess(shell.toHandle());

    assertThat(process.flags()).containsExactly("-c", SCRIPT, "", "a b", "");
    assertThat(process.environment()).containsEntry("ETCD_INITIAL_CLUSTER", "m=http://m:2380");
    assertThat(process.startedBefore(Files.getLastModifiedTime(database).toInstant())).isFalse();
    assertThat(process.startedBefore(Instant.now().plusSeconds(5))).isTrue();
  }

  @Test
  void ofSeveralProcessesTheOneAtTheEndpointCounts() throws IOException {
    try (var _ = Files.newInputStream(database);
        var socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      assertThat(findAt("127.0.0.1:" + socket.getLocalPort()))
          .contains(new EtcdProcess(ProcessHandle.current()));
      assertThat(findAt("127.0.0.2:" + socket.getLocalPort())).isEmpty();
    }
  }

  @Test
  void theUnitIsTheServiceInWhichSystemdKeepsTheProcess() {
    String service = "0::/system.slice/system-etcd.slice/etcd@a.service\n";

    assertThat(EtcdProcess.unit(service)).contains("etcd@a");
    assertThat(EtcdProcess.unit("1:name=systemd:/\n" + service)).contains("etcd@a");
    assertThat(EtcdProcess.unit("1:name=systemd:/kubepods/a\n" + service)).isEmpty();
    assertThat(EtcdProcess.unit("0::/system.slice/docker-a.scope\n")).isEmpty();
  }

  @Test
  void theLastMountOfTmpOrElseOfTheRootDecidesWhetherALibraryLoads() {
    String strict = "/dev/a / ext4 ro,relatime 0 0";
    String writable = "tmpfs /tmp tmpfs rw,errors=remount-ro 0 0";
    String noexec = "tmpfs /tmp tmpfs rw,noexec 0 0";

    assertThat(EtcdProcess.loadsFromTmp(List.of(strict))).isFalse();
    assertThat(EtcdProcess.loadsFromTmp(List.of(strict, noexec, writable))).isTrue();
    assertThat(EtcdProcess.loadsFromTmp(List.of(strict, writable, noexec))).isFalse();
  }

  private static Optional<EtcdProcess> findAt(String endpoint) throws IOException {
    return EtcdProcess.find(Optional.empty(), Address.parse(endpoint, false));
  }

  @Test
  void theFilesMustBelongToTheUserOfTheProcess() throws IOException {
    Files.createDirectory(directory.resolve("member/wal"));
    var files = new ConversionFiles(directory, null, FailPoint.NONE);
    var users = directory.getFileSystem().getUserPrincipalLookupService();

    assertThatThrownBy(() -> RehearseCommand.owner(files, users.lookupPrincipalByName("daemon")))
        .hasMessageContaining("runs as daemon");
  }

  @Test
  void kvorumsProgramsMustExistAmongTheFilesThatTheProcessSees() throws IOException {
    Path file = Files.writeString(directory.resolve("etcd.service"), "[Service]\n");
    EtcdUnit unit = new EtcdUnit(file.toString(), List.of());
    Path root = new EtcdProcess(shell.toHandle()).path("root");

    assertThat(RehearseCommand.programs(unit, root)).contains("are available");
    assertThatThrownBy(() -> RehearseCommand.programs(unit, directory))
        .hasMessageContaining("the unit hides");
  }
}
