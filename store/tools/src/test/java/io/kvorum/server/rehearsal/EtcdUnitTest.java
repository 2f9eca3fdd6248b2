package io.kvorum.server.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EtcdUnitTest {
  @TempDir Path root;

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text.replace("ROOT", root.toString()));
  }

  private EtcdUnit read(String unit) throws IOException {
    return new EtcdUnit(unit, List.of(root.resolve("etc"), root.resolve("lib")));
  }

  @Test
  void debiansUnitTakesItsFlagsAndVariablesFromTheEnvironmentFile() throws IOException {
    write(
        "lib/etcd.service",
        """
        [Service]
        Environment=DAEMON_ARGS=
        Environment=ETCD_NAME=%H
        Environment=ETCD_DATA_DIR=/var/lib/etcd/default
        EnvironmentFile=-ROOT/default/%p
        EnvironmentFile=-ROOT/missing
        User=etcd
        #ExecStart=/bin/sh -c "GOMAXPROCS=$(nproc) /usr/bin/etcd $DAEMON_ARGS"
        ExecStart=/usr/bin/etcd $DAEMON_ARGS
        """);
    assertThat(read("etcd").flags()).isEmpty();
    write(
        "default/etcd",
        """
        # ETCD_NAME="commented"
        ETCD_DATA_DIR="/srv/my data"
        ETCD_INITIAL_CLUSTER=a=http://a:2380,\\
        b=http://b:2380
        DAEMON_ARGS='--log-level warn
          --max-txn-ops=5'
        """);

    EtcdUnit unit = read("etcd.service");

    assertThat(unit.last("User", "root")).isEqualTo("etcd");
    assertThat(unit.flags()).containsExactly("--log-level", "warn", "--max-txn-ops=5");
    assertThat(unit.environment)
        .containsEntry("ETCD_NAME", Files.readString(Path.of("/proc/sys/kernel/hostname")).strip())
        .containsEntry("ETCD_DATA_DIR", "/srv/my data")
        .containsEntry("ETCD_INITIAL_CLUSTER", "a=http://a:2380,b=http://b:2380");
  }

  @Test
  void dropInsApplyInTheOrderOfTheirNamesAndCanResetASetting() throws IOException {
    write("lib/etcd@.service", "[Service]\nEnvironment=OLD=1\nExecStart=/usr/bin/etcd --old\n");
    write("lib/etcd@.service.d/10-a.conf", "[Service]\nEnvironment=\nEnvironment=A=1 \"B=x y\"\n");
    write("lib/etcd@.service.d/20-b.conf", "[Service]\nUser=hidden\n");
    write("etc/etcd@one.service.d/30-c.conf.off", "[Service]\nUser=disabled\n");
    write(
        "etc/etcd@one.service.d/20-b.conf",
        """
        [Service]
        Environment=A=2
        ExecStart=
        ExecStart=-/usr/bin/nice /opt/etcd \\
          --name %i \\
          # --enable-v2 \\
          --data-dir=/srv/${B} '--log-level'\\
          $UNSET info
        """);

    EtcdUnit unit = read("etcd@one");

    assertThat(unit.last("User", "root")).isEqualTo("root");
    assertThat(unit.environment).isEqualTo(Map.of("A", "2", "B", "x y"));
    assertThat(unit.flags())
        .containsExactly("--name", "one", "--data-dir=/srv/x y", "--log-level", "info");
  }

  @Test
  void aShellAroundEtcdIsLookedInto() throws IOException {
    write(
        "elsewhere/etcd.service",
        """
        [Service]
        Environment=ETCD_NAME=one
        ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd --name=\\"${ETCD_NAME}\\""
        """);
    write("elsewhere/etcd.service.d/user.conf", "[Service]\nUser=etcd\n");

    EtcdUnit unit = read(root + "/elsewhere/etcd.service");

    assertThat(unit.flags()).containsExactly("--name=one");
    assertThat(unit.last("User", "root")).isEqualTo("etcd");
  }

  @Test
  void whatCannotBeReadIsNamed() throws IOException {
    write("etc/wrapped.service", "[Service]\nExecStart=/opt/start.sh --data /var/lib/etcd\n");
    write("etc/needy.service", "[Service]\nEnvironmentFile=ROOT/missing\n");

    assertThatThrownBy(() -> read("etcd")).hasMessageContaining("there is no unit etcd");
    assertThatThrownBy(() -> read(root + "/etcd")).hasMessageContaining("there is no unit");
    assertThatThrownBy(() -> read("wrapped").flags()).hasMessageContaining("flags after --");
    assertThatThrownBy(() -> read("needy")).hasMessageContaining("missing, which does not exist");
  }
}
