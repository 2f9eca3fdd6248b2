package io.kvorum.server.runtime.directory;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnfinishedRestoreTest {
  @ParameterizedTest
  @ValueSource(strings = {"data.importing", "data/.importing"})
  void aMemberDoesNotStartEmptyAfterAKilledRestore(String staging, @TempDir Path temp)
      throws Exception {
    DataDirectory.open(temp.resolve(staging), null).close();
    assertThatThrownBy(() -> new LoneMember(temp.resolve("data")).close())
        .hasMessageContaining("has not finished")
        .hasMessageContaining(staging);
    // The refusal has left nothing that would stop the next restore.
    StagedDirectory.create(temp.resolve("data")).close();
    new LoneMember(temp.resolve("data")).close();
  }
}
