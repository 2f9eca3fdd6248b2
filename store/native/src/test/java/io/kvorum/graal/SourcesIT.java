package io.kvorum.graal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/** Checks the arguments and the jar that Quarkus would pass to native-image. */
class SourcesIT {
  private static final Path SOURCES = Path.of("target/native-sources");
  private static final String CPU = "-march=.*|-H:CPUFeatures=.*|-Dkvorum.native.crc32c=true";
  private static final String HEAP = "-J-XX:MaxRAMPercentage=65";

  @Test
  void theArgumentsAreThoseOfAnExecutableThatPassedTheSuites() throws IOException {
    assertThat(arguments())
        .filteredOn(word -> !word.matches("-O.|.*UnlockExperimentalVMOptions|" + HEAP + "|" + CPU))
        .as("run the suites on a native build, then update proven.args")
        .hasSameElementsAs(Files.readAllLines(Path.of("src/test/resources/proven.args")));
  }

  @Test
  void theBuilderLeavesMemoryForMaven() throws IOException {
    assertThat(arguments()).contains(HEAP);
  }

  @Test
  @DisabledIfSystemProperty(named = "kvorum.native.cpu", matches = "portable")
  void ciphersAndHashesUseTheCpu() throws IOException {
    boolean arm = System.getProperty("os.arch").equals("aarch64");
    assertThat(arguments())
        .filteredOn(word -> word.matches(CPU))
        .map(word -> word.replaceAll("^-(march|H:CPUFeatures)=|^-Dkvorum.native.|=true$", ""))
        .hasSameElementsAs(
            arm
                ? List.of("armv8.1-a", "AES", "PMULL", "SHA2", "crc32c")
                : List.of("x86-64-v3", "AES", "CLMUL", "crc32c"));
  }

  /** With such an option GraalVM asks the linker for libz.a, which the builder image lacks. */
  @Test
  void nothingIsLinkedStatically() throws IOException {
    String own = Files.readString(MetadataTool.FILE.resolveSibling("native-image.properties"));
    assertThat(own + arguments()).doesNotContain("--static", "+Static");
  }

  private static List<String> arguments() throws IOException {
    return List.of(Files.readString(SOURCES.resolve("native-image.args")).split(" "));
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
