package io.kvorum.server.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Keeps the store from deleting, truncating or overwriting a file outside the code that has the
 * proof for it. A new call fails these tests until deletions.txt counts it, and until the table in
 * docs/internals/deletions.md gives the proof of its class.
 */
final class DeletionsTest {
  private static final Pattern DESTRUCTIVE =
      Pattern.compile(
          String.join(
              "|",
              "Files[.](delete|deleteIfExists|move|write|writeString|newOutputStream|newBufferedWriter)",
              "File[.](delete|deleteOnExit|renameTo)",
              "(FileOutputStream|FileWriter|RandomAccessFile)[.]<init>",
              "(FileChannel|SeekableByteChannel)[.]truncate",
              "Standard(Open|Copy)Option[.](WRITE|TRUNCATE_EXISTING|DELETE_ON_CLOSE|REPLACE_EXISTING)",
              "(FileTrees|GuardedDirectory|SegmentFiles|StoreDirectory|FirstStart|ObjectStore)[.]delete.*",
              "PrivateFiles[.](create|write|open|replace)",
              "(File)?Disk[.](create|delete|rename)",
              "(SegmentedLog|StoreDirectory)[.](cut|reset|replace|dropDamaged|releaseCovered|yieldSpace)"));

  /** These return false, 0 or null after an error. CheckedFiles has their replacements. */
  private static final Pattern HIDES_ERRORS =
      Pattern.compile(
          "Files[.](exists|isDirectory|isRegularFile|isSymbolicLink)|File[.](exists|isDirectory|isFile|length|list|listFiles|lastModified)");

  private static final JavaClasses STORE =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(
              location -> !location.contains("-tests.jar") && !location.contains("/training/"))
          .importPackages(
              "io.kvorum.files", "io.kvorum.raft", "io.kvorum.mvcc", "io.kvorum.server");

  /** Counts the lines with such calls in each source file. */
  private static Map<String, Long> count(JavaClasses classes, Pattern targets) {
    return classes.stream()
        .flatMap(type -> type.getAccessesFromSelf().stream())
        .filter(access ->
            targets
                .matcher(access.getTargetOwner().getSimpleName() + "." + access.getName())
                .matches())
        .map(JavaAccess::getSourceCodeLocation)
        .distinct()
        .collect(
            Collectors.groupingBy(
                place -> place.getSourceFileName().replace(".java", ""),
                TreeMap::new,
                Collectors.counting()));
  }

  @Test
  void eachDestructiveCallIsCountedAndItsClassHasAProof() throws IOException {
    Map<String, Long> found = count(STORE, DESTRUCTIVE);
    assertThat(found.entrySet().stream().map(calls -> calls.getKey() + " " + calls.getValue()))
        .as(
            "check each new call against docs/internals/deletions.md, and then count it in"
                + " deletions.txt")
        .containsExactlyElementsOf(Files.readAllLines(Path.of("src/test/resources/deletions.txt")));
    String table = Files.readString(Path.of("../../docs/internals/deletions.md"));
    assertThat(found.keySet().stream().filter(name -> !table.contains("`" + name + "`")))
        .as("classes without a proof")
        .isEmpty();
  }

  @Test
  void noClassThatDestroysFilesTakesAnErrorForAnAbsence() {
    assertThat(count(STORE, HIDES_ERRORS).keySet())
        .doesNotContainAnyElementsOf(count(STORE, DESTRUCTIVE).keySet());
  }

  @Test
  void aPlantedDeletionIsFoundAlsoInAMethodReference() {
    JavaClasses planted = new ClassFileImporter().importClasses(Planted.class);
    assertThat(count(planted, DESTRUCTIVE)).containsEntry("DeletionsTest", 1L);
    assertThat(count(planted, HIDES_ERRORS)).containsEntry("DeletionsTest", 1L);
  }

  static final class Planted {
    boolean clean(Stream<Path> files) {
      return files
          .filter(file -> !Files.isDirectory(file))
          .map(Path::toFile)
          .allMatch(java.io.File::delete);
    }
  }
}
