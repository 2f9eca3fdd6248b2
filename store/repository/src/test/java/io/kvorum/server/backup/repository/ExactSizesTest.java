package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.cloud.Destination;
import io.kvorum.server.backup.repository.cloud.ScriptedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pads valid input to its largest documented size, one byte less and one byte more. */
class ExactSizesTest {
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;

  @TempDir Path folder;

  private static void assertLimit(
      String valid, int limit, String refusal, ThrowingConsumer<String> reader) {
    // A parser may stop at the end of its document, so the spaces go before the last tag or brace.
    int at = Math.max(0, Math.max(valid.lastIndexOf('<'), valid.lastIndexOf('}')));
    IntFunction<String> padded =
        size -> valid.substring(0, at) + " ".repeat(size - valid.length()) + valid.substring(at);
    reader.accept(padded.apply(limit - 1));
    reader.accept(padded.apply(limit));
    assertThatThrownBy(() -> reader.acceptThrows(padded.apply(limit + 1)))
        .hasMessageContaining(refusal);
  }

  @Test
  void anEncryptionKeyFileMayHave256Bytes() {
    assertLimit(
        "a".repeat(64),
        256,
        "limit of 256 bytes",
        text -> EncryptionKey.read(Files.writeString(folder.resolve("key"), text)));
  }

  private void openRepository() throws IOException {
    Repository.openOrCreate(
            new FolderStore(folder, FailPoint.NONE),
            Optional.empty(),
            Backups.settings(InstantSource.system(), FailPoint.NONE))
        .close();
  }

  @Test
  void theRepositoryFileMayHave16Kibibytes() throws IOException {
    openRepository();
    Path file = folder.resolve("repository.json");
    assertLimit(
        Files.readString(file),
        16 * KIB,
        "limit of 16 KiB",
        text -> {
          Files.writeString(file, text);
          openRepository();
        });
  }

  private static void assertListLimit(
      String destination, Map<String, String> variables, String empty, int limit, String refusal) {
    assertLimit(
        empty,
        limit,
        refusal,
        page -> {
          try (ScriptedServer server = new ScriptedServer().then(200, page);
              ObjectStore store = Destination.parse(destination, server.options(variables))) {
            assertThat(store.list("")).isEmpty();
          }
        });
  }

  @Test
  void aPageOfS3MayHaveTwoMebibytes() {
    assertListLimit(
        "s3://bucket",
        Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b"),
        "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>",
        2 * MIB,
        "limit of 2 MiB");
  }

  @Test
  void aPageOfGoogleMayHaveTwoMebibytes() throws IOException {
    try (ScriptedServer tokens = new ScriptedServer().then(200, ScriptedServer.token("t"))) {
      assertListLimit(
          "gs://bucket",
          Map.of("GCE_METADATA_HOST", tokens.host()),
          "{\"items\":[]}",
          2 * MIB,
          "limit of 2 MiB");
    }
  }
}
