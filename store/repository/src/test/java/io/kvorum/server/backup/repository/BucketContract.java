package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.backup.repository.cloud.S3Options;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * What object storage promises beyond a directory. Its servers come from {@code e2e/tools/backup}.
 */
public abstract class BucketContract extends ObjectStoreContract {
  public final String prefix = "check/" + UUID.randomUUID();

  public static String environment(String name) {
    return Objects.requireNonNull(
        System.getenv(name), name + " is not set; run e2e/tools/backup/check.sh");
  }

  /** Returns options for a server of {@code emulators.sh}. */
  public static S3Options emulator(String endpointVariable, Map<String, String> credentials) {
    return new S3Options(
        Optional.of(URI.create(environment(endpointVariable))),
        Optional.empty(),
        false,
        Optional.of(Path.of(environment("EMULATOR_CA_FILE"))),
        Optional.empty(),
        credentials);
  }

  @Test
  void listsHaveMoreThanAPage() throws IOException {
    try (ObjectStore store = store()) {
      ParallelRequests.forEach(
          store,
          IntStream.range(0, 1010).boxed().toList(),
          i -> store.put("log/" + i, Content.of(new byte[] {1})));
      assertThat(store.list("log/")).hasSize(1010);
    }
  }
}
