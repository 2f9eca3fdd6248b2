package io.kvorum.server.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.BackupManifest.Segment;
import io.kvorum.server.backup.repository.BackupManifest.State;
import io.kvorum.server.backup.repository.cloud.Destination;
import io.kvorum.server.backup.repository.cloud.ScriptedServer;
import io.kvorum.server.base.SmallHeap;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pads valid input to its largest documented size, one byte less and one byte more. */
class ExactSizesTest {
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final int SEGMENTS = 1_000;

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

  private static Repository open(Path folder) throws IOException {
    return Repository.openOrCreate(
        new FolderStore(folder, FailPoint.NONE),
        Optional.empty(),
        Backups.settings(InstantSource.system(), FailPoint.NONE));
  }

  @Test
  void theRepositoryFileMayHave16Kibibytes() throws IOException {
    open(folder).close();
    Path file = folder.resolve("repository.json");
    assertLimit(
        Files.readString(file),
        16 * KIB,
        "limit of 16 KiB",
        text -> {
          Files.writeString(file, text);
          open(folder).close();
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

  @Test
  void anyOtherResponseOfS3MayHave256Kibibytes() {
    Map<String, String> keys = Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b");
    assertLimit(
        "<ObjectLockConfiguration></ObjectLockConfiguration>",
        256 * KIB,
        "limit of 256 KiB",
        configuration -> {
          try (ScriptedServer server =
                  new ScriptedServer()
                      .then(200, "", "x-amz-version-id", "1")
                      .then(200, configuration);
              ObjectStore store = Destination.parse("s3://bucket", server.options(keys))) {
            assertThat(((Bucket) store).lock("a")).isEmpty();
          }
        });
  }

  @Test
  @SmallHeap(mebibytes = 32)
  void manifestsAndChunksEndAtTheirSharesOfTheHeap(@TempDir Path parent) throws IOException {
    for (int more = -1; more <= 1; more++) {
      try (Repository repository = open(parent.resolve("size" + more))) {
        tryChunk(repository, 10 * MIB + more, more <= 0);
        Path file = parent.resolve("size" + more + "/backups/large.json");
        writeManifest(repository, file, 5 * MIB + more);
        if (more <= 0) {
          assertThat(repository.backup("large").manifest().segments()).hasSize(SEGMENTS);
        } else {
          assertThatThrownBy(() -> repository.backup("large"))
              .hasMessageContaining("limit of 5 MiB, a sixth of the heap");
        }

        // No heap is large enough for more than 256 MiB, so only such a manifest is damaged.
        writeManifest(repository, file, 6 * MIB);
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
          sparse.setLength(256 * MIB + more);
        }
        assertThatThrownBy(() -> repository.backup("large"))
            .hasMessageContaining(more <= 0 ? "more memory" : "limit of 256 MiB");
      }
    }
  }

  private static void tryChunk(Repository repository, int bytes, boolean fits) throws IOException {
    Repository.Kept kept = repository.put(Kind.STATE, Content.of(new byte[bytes]));
    State state = new State(kept.hex(), kept.bytes(), kept.compressedBytes());
    if (fits) {
      assertThat(repository.readWhole(state).length).isEqualTo(bytes);
    } else {
      assertThatThrownBy(() -> repository.readWhole(state))
          .hasMessageContaining("limit of 10 MiB, a third of the heap");
    }
  }

  /** Spreads the padding over the segments, because each entry has a limit of its own. */
  private static void writeManifest(Repository repository, Path file, int bytes)
      throws IOException {
    BackupManifest small = Backups.full(repository, "large", 1, 1);
    List<Segment> segments =
        IntStream.range(0, SEGMENTS)
            .mapToObj(i -> new Segment("s" + i, Backups.hex(i), 1, 0, 1, 1))
            .toList();
    byte[] json = ManifestJson.encode(small.withEntries(segments, List.of()), Optional.empty());
    String[] pieces = new String(json, UTF_8).split("(?=\"s\\d+\")");
    assertThat(pieces).hasSize(SEGMENTS + 1);
    Files.createDirectories(file.getParent());
    try (Writer out = Files.newBufferedWriter(file)) {
      out.write(pieces[0]);
      for (int i = 0; i < SEGMENTS; i++) {
        out.write(" ".repeat((bytes - json.length + i) / SEGMENTS) + pieces[i + 1]);
      }
    }
    assertThat(file).hasSize(bytes);
  }
}
