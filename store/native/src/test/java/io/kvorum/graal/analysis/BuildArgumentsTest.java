package io.kvorum.graal.analysis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuildArgumentsTest {
  private static final String DIRECTORY = "META-INF/native-image/library/";
  private static final String PROPERTIES = DIRECTORY + "native-image.properties";

  @TempDir Path sources;

  @Test
  void theArgumentsOfQuarkusAndOfLibrariesReachTheBuilder() throws Exception {
    String properties = "Args = --initialize-at-run-time=a,b \\\n -H:File=${.}/f\nJavaArgs = -Dc=3";
    BuildArguments arguments =
        read("-J-Da=1 -Db=2 -O2 -H:+Flag -o name", Map.of(PROPERTIES, properties));
    assertThat(arguments.jvm()).containsExactly("-Da=1", "-Db=2", "-Dc=3");
    assertThat(arguments.builder())
        .map(word -> word.replaceFirst("@(argfile|jar):[^=]*", ""))
        .containsExactly(
            "-H:Optimize=2",
            "-H:+Flag",
            "-H:Name=name",
            "-H:Class=Main",
            "-H:ClassInitialization=a:run_time,b:run_time",
            "-H:File=" + DIRECTORY + "f",
            "-imagecp",
            sources.resolve("runner.jar") + ":" + sources.resolve("library.jar"));
  }

  @Test
  void metadataIsExcludedOnlyIfTheJarAndTheFileMatch() throws Exception {
    BuildArguments arguments =
        read(
            "--exclude-config library\\.jar /META-INF/.*/jni --exclude-config other\\.jar reflect",
            Map.of(DIRECTORY + "jni-config.json", "[]", DIRECTORY + "reflect-config.json", "[]"));
    assertThat(arguments.builder())
        .filteredOn(word -> word.endsWith(".json"))
        .containsExactly(
            "-H:ReflectionConfigurationResources=" + DIRECTORY + "reflect-config.json");
  }

  @Test
  void anUnknownArgumentOrPropertyIsAnErrorThatNamesItsJar() {
    assertThatThrownBy(() -> read("", Map.of(PROPERTIES, "Args = --new")))
        .hasMessageContainingAll("argument --new", "library.jar");
    assertThatThrownBy(() -> read("", Map.of(PROPERTIES, "Requires = x")))
        .hasMessageContainingAll("property Requires", "library.jar");
  }

  private BuildArguments read(String arguments, Map<String, String> library) throws Exception {
    Files.writeString(sources.resolve("native-image.args"), arguments + " -jar runner.jar");
    jar(
        "runner.jar",
        Map.of("META-INF/MANIFEST.MF", "Main-Class: Main\nClass-Path: library.jar\n"));
    jar("library.jar", library);
    return new BuildArguments(sources);
  }

  private void jar(String name, Map<String, String> files) throws IOException {
    try (var jar = new ZipOutputStream(Files.newOutputStream(sources.resolve(name)))) {
      for (var file : files.entrySet()) {
        jar.putNextEntry(new ZipEntry(file.getKey()));
        jar.write(file.getValue().getBytes(UTF_8));
      }
    }
  }
}
