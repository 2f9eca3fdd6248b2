package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.Options;
import io.kvorum.server.config.Reload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HalfWrittenConfigTest {
  private static final String HEAD = "# A member.\n---\nname: a\nmax-learners: 2\n";
  private static final String QUOTA = "quota-backend-bytes: 8589934592\n";
  private static final String WHOLE = HEAD + QUOTA;

  @TempDir Path directory;
  private CurrentConfig current;

  @ParameterizedTest
  @ValueSource(
      strings = {
        WHOLE,
        HEAD + "quota-backend-bytes: 8589934592",
        WHOLE + "user-rate-limits:\n  - alice=10\n  - bob=20\n",
        WHOLE + "\n# The end.\n",
        WHOLE + "...\n",
        "max-learners: 2\r\nquota-backend-bytes: 8589934592\r\n",
        "{\n\"max-learners\": 2,\n\"quota-backend-bytes\": 8589934592\n}\n"
      })
  void noCutOfTheFileChangesAnything(String whole) throws IOException {
    for (int length = 0; length < whole.length(); length++) {
      start(whole);
      assertThat(changesUnlessRefused(whole.substring(0, length)))
          .as("cut at %d", length)
          .isEmpty();
    }
  }

  @Test
  void noCutOfAnEditedFileChangesAnything() throws IOException {
    start(WHOLE);
    String edited =
        WHOLE.replace("learners: 2", "learners: 3").replace("8589934592", "17179869184");
    for (int length = 0; length < edited.length(); length++) {
      assertThat(changesUnlessRefused(edited.substring(0, length)))
          .as("cut at %d", length)
          .isEmpty();
    }
    assertThat(rewrite(edited))
        .containsExactly("max-learners=3", "quota-backend-bytes=17179869184");
  }

  @Test
  void anEditedValueThatIsCutIsRefusedAlthoughTheFileNeverHadAFinalLineBreak() throws IOException {
    start(WHOLE.strip());
    assertThatThrownBy(() -> rewrite(HEAD + "quota-backend-bytes: 171"))
        .hasMessageContaining("its last line has no line break");
  }

  @Test
  void anEditedListThatIsCutIsRefused() throws IOException {
    start(WHOLE + "user-rate-limits:\n  - alice=10\n  - bob=20\n");
    assertThatThrownBy(() -> rewrite(WHOLE + "user-rate-limits:\n  - alice=15\n"))
        .hasMessageContaining("it lacks user-rate-limits or one of its items");
  }

  @ParameterizedTest
  @ValueSource(strings = {HEAD, HEAD + "quota-backend-bytes:\n", HEAD + "# " + QUOTA})
  void aFileThatLosesAnOptionIsRefusedWithAdvice(String text) throws IOException {
    start(WHOLE);
    assertThatThrownBy(() -> replace(text))
        .hasMessageContainingAll(
            "member.yaml looks half-written", "it lacks quota-backend-bytes", "(...)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        HEAD + "...\n",
        HEAD + "...",
        HEAD + "...\r\n\r\n# The end.\r\n",
        "{name: a, max-learners: 2}"
      })
  void aFileThatMarksItsEndMayRemoveAnOption(String text) throws IOException {
    start(WHOLE);
    assertThat(rewrite(text)).containsExactly("quota-backend-bytes=");
  }

  @Test
  void aLinkToAnotherFileNeedsNoMarker() throws IOException {
    start(WHOLE + "max-txn-ops: 64\n");
    Files.delete(file());
    Files.createSymbolicLink(file(), Files.writeString(directory.resolve("version-2"), HEAD));
    assertThat(reload()).containsExactly("max-txn-ops=", "quota-backend-bytes=");
  }

  @Test
  void valuesCanShrinkAndOptionsCanBeAddedWithoutAMarker() throws IOException {
    start(WHOLE);
    assertThat(rewrite(HEAD + "quota-backend-bytes: 858993459\nmax-txn-ops: 64\n"))
        .containsExactly("max-txn-ops=64", "quota-backend-bytes=858993459");
  }

  @Test
  void aRefusedVersionIsNotWhatTheNextOneIsComparedWith() throws IOException {
    start(WHOLE);
    assertThatThrownBy(() -> rewrite(HEAD)).hasMessageContaining("half-written");
    assertThatThrownBy(() -> rewrite(HEAD)).hasMessageContaining("half-written");
    assertThat(rewrite(WHOLE)).isEmpty();
  }

  private Path file() {
    return directory.resolve("member.yaml");
  }

  private void start(String text) throws IOException {
    Files.writeString(file(), text);
    current = ConfigSource.open(List.of("--config-file=" + file())).orElseThrow();
  }

  private List<String> changesUnlessRefused(String text) throws IOException {
    try {
      return rewrite(text);
    } catch (IllegalArgumentException refused) {
      return List.of();
    }
  }

  private List<String> rewrite(String text) throws IOException {
    Files.writeString(file(), text);
    return reload();
  }

  private List<String> replace(String text) throws IOException {
    Path next = Files.writeString(directory.resolve("next"), text);
    Files.move(next, file(), StandardCopyOption.ATOMIC_MOVE);
    return reload();
  }

  private List<String> reload() {
    Reload reload = current.read();
    current.set(reload.config());
    return reload.changed().stream().map(HalfWrittenConfigTest::shown).toList();
  }

  private static String shown(Options.Change change) {
    return change.name() + "=" + change.after();
  }
}
