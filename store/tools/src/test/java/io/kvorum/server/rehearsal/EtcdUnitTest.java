package io.kvorum.server.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
  void debiansEnvironmentFileIsNamedAfterTheUnit() throws IOException {
    write("lib/etcd.service", "[Service]\nEnvironmentFile=-/etc/default/%p\n");

    assertThat(read("etcd.service").environmentFiles())
        .containsExactly(Path.of("/etc/default/etcd"));
  }

  @Test
  void dropInsApplyInTheOrderOfTheirNamesAndCanResetASetting() throws IOException {
    write("lib/etcd@.service", "[Service]\nMemoryMax=1G\nLimitNPROC=infinity\n");
    write("lib/etcd@.service.d/10-a.conf", "[Service]\nMemoryMax=\nTasksMax = 20\n");
    write("lib/etcd@.service.d/20-b.conf", "[Service]\nLimitAS=hidden\n");
    write("etc/etcd@one.service.d/30-c.conf.off", "[Service]\nLimitAS=disabled\n");
    write("etc/etcd@one.service.d/20-b.conf", "[Service]\nSystemCallFilter=a\\\n# b \\\nc\n");

    assertThat(read("etcd@one").limits()).containsExactly("TasksMax=20", "SystemCallFilter=a c");
  }

  @ParameterizedTest
  @CsvSource({"True,true", "YES,true", "y,true", "1,true", "on,true", "no,false", "'',false"})
  void aBooleanCountsInEverySpelling(String value, boolean stops) throws IOException {
    write("elsewhere/etcd.service", "[Service]\nMemoryDenyWriteExecute=yes\n");
    write("elsewhere/etcd.service.d/a.conf", "[Service]\nMemoryDenyWriteExecute=" + value);

    assertThat(read(root + "/elsewhere/etcd.service").stopsJitCompiler()).isEqualTo(stops);
  }

  @ParameterizedTest
  @CsvSource({
    "'',                    '',                       false",
    "/,                     '',                       true",
    "/,                     ROOT/bin/etcd,            true",
    "/,                     -ROOT/missing ROOT/bin,   false",
    "/,                     ROOT/link,                false",
    "/ -ROOT/bin/java,      ROOT/bin,                 true",
    "ROOT/bin/etcd,         '',                       false"
  })
  void theLongestPathDecidesWhetherAProgramMayRun(String denied, String allowed, boolean forbids)
      throws IOException {
    write("bin/etcd", "");
    write("bin/java", "");
    Files.createSymbolicLink(root.resolve("link"), root.resolve("bin"));
    write("etc/etcd.service", "[Service]\nNoExecPaths=" + denied + "\nExecPaths=" + allowed);

    assertThat(read("etcd").forbids(root.resolve("bin/java").toRealPath())).isEqualTo(forbids);
  }

  @Test
  void aMissingUnitIsNamed() {
    assertThatThrownBy(() -> read("etcd")).hasMessageContaining("there is no unit etcd");
    assertThatThrownBy(() -> read(root + "/etcd")).hasMessageContaining("there is no unit");
  }
}
