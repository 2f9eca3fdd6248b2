package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scripts search the system too, so their copies ask for versions that no machine has. */
@EnabledOnOs(OS.LINUX)
class JavaChoiceTest {
  @TempDir Path home;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mvnw",
        "store/server/src/main/dist/bin/kvorum",
        "operator/src/main/dist/bin/kvorum-operator"
      })
  void aJdkAfterTheTestedOnesIsUsedOnlyIfThereIsNoOther(String script) throws Exception {
    String text = Files.readString(Path.of("../..", script));
    write(
        "bin/script",
        text.replaceFirst("MIN_JDK=\\d+", "MIN_JDK=101")
            .replaceFirst("LAST_TESTED_JDK=\\d+", "LAST_TESTED_JDK=102"));
    write("lib/kvorum.jar", "");
    write("lib/collector.bash", "");
    write("bin/mvn", "#!/bin/sh\necho Apache Maven 3.10.0; exec \"$JAVA_HOME/bin/java\"");

    Path untested = installJdk(103);
    assertThat(runWith(untested)).endsWith("ran 103");
    installJdk(101);
    assertThat(runWith(untested)).endsWith("ran 101");
    assertThat(runWith(installJdk(102))).endsWith("ran 102");
  }

  private Path installJdk(int version) throws IOException {
    String jdk = ".jdks/" + version;
    write(jdk + "/release", "JAVA_VERSION=\"" + version + ".0.1\"");
    write(jdk + "/bin/javac", "");
    write(jdk + "/bin/java", "#!/bin/sh\necho ran " + version);
    return home.resolve(jdk);
  }

  private void write(String name, String text) throws IOException {
    Path file = home.resolve(name);
    Files.createDirectories(file.getParent());
    assertThat(Files.writeString(file, text + "\n").toFile().setExecutable(true)).isTrue();
  }

  private String runWith(Path javaHome) throws Exception {
    Path output = home.resolve("output");
    ProcessBuilder builder = Processes.command(output, home.resolve("bin/script").toString());
    builder.environment().put("HOME", home.toString());
    builder.environment().put("MAVEN_HOME", home.toString());
    builder.environment().put("JAVA_HOME", javaHome.toString());
    assertThat(builder.start().waitFor(60, TimeUnit.SECONDS)).isTrue();
    return Files.readString(output).strip();
  }
}
