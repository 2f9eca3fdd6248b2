package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** What Quarkus would give to native-image. */
class SourcesIT {
  private static final Path SOURCES = Path.of("target/native-sources");

  @Test
  void theArgumentsAreThoseOfAnExecutableThatPassedTheSuites() throws IOException {
    assertThat(Files.readString(SOURCES.resolve("native-image.args")).split(" "))
        .filteredOn(word -> !word.matches("-O.|.*UnlockExperimentalVMOptions"))
        .as("run the suites on a native build, then update proven.args")
        .hasSameElementsAs(Files.readAllLines(Path.of("src/test/resources/proven.args")));
  }

  @Test
  void eachBeanMayBeInitializedByTheBuild() throws IOException {
    String options = Files.readString(MetadataTool.FILE.resolveSibling("native-image.properties"));
    try (ZipFile jar = new ZipFile(SOURCES.resolve("kvorum-runner.jar").toFile())) {
      assertThat(jar.stream().map(entry -> entry.getName().replace('/', '.')))
          .filteredOn(name -> name.matches("io.kvorum.*_Bean.class"))
          .isNotEmpty()
          .allMatch(name -> options.contains(name.replace(".class", "")));
    }
  }
}
