package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kvorum.server.backup.repository.BackupManifest.ContentHash;
import io.kvorum.server.backup.repository.BackupManifest.History;
import io.kvorum.server.backup.repository.BackupManifest.LogChunk;
import io.kvorum.server.backup.repository.BackupManifest.Previous;
import io.kvorum.server.backup.repository.BackupManifest.Segment;
import io.kvorum.server.backup.repository.BackupManifest.Source;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.BackupManifest.State;
import io.kvorum.server.backup.repository.BackupManifest.Type;
import io.kvorum.server.backup.repository.JsonFields.MalformedException;
import io.kvorum.server.base.Fuzz;
import io.kvorum.server.base.SmallHeap;
import java.io.ByteArrayOutputStream;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Fuzzes the parser of backup manifests. */
class DamagedManifestTest {
  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00.000000001Z");
  private static final String HEX = "0123456789abcdef".repeat(4);

  private static BackupManifest manifest() {
    return new BackupManifest(
        "f-1",
        Type.FULL,
        new Source("aa", "bb", "m1", "0.1.0", 1),
        TIME,
        TIME,
        new Span(10, 20, 3, 10, 20, TIME, TIME, 1),
        new ContentHash(4_000_000_000L, 20, 1),
        Optional.empty(),
        List.of(new Segment("a/b", HEX, Long.MAX_VALUE, 0, 1, 10)),
        List.of(new LogChunk(HEX, 7, 0, 11, 20, 10, 20, TIME, TIME, "")),
        Optional.of(new State(HEX, 7, 0)),
        1,
        1);
  }

  /** Has the optional parts that the full backup lacks. */
  private static BackupManifest delta() {
    Optional<History> history = Optional.of(new History("0".repeat(16), "f".repeat(16)));
    return new BackupManifest(
        "d-1",
        Type.DELTA,
        new Source("aa", "bb", "m1", "0.8.0+timeline.2", 5, history),
        TIME,
        TIME,
        new Span(20, 40, 3, 20, 40, TIME, TIME, 1),
        new ContentHash(1, 40, 1),
        Optional.of(new Previous("f-1", HEX)),
        List.of(),
        List.of(
            new LogChunk(HEX, 7, 5, 21, 30, 20, 30, TIME, TIME, HEX),
            new LogChunk(HEX, 7, 5, 31, 40, 30, 40, TIME, TIME, HEX)),
        Optional.empty(),
        14,
        10);
  }

  private static byte[] encode(ManifestJson.Document document) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    ManifestJson.encode(document, bytes::writeBytes);
    return bytes.toByteArray();
  }

  @Test
  @SmallHeap
  void manifests() throws Exception {
    JsonObject extensions =
        JsonParser.parseString("{\"z\":1.5,\"a\":[[[{\"b\":[null,true]}]]]}").getAsJsonObject();
    List<byte[]> samples =
        List.of(
            ManifestJson.encode(manifest(), Optional.empty()),
            ManifestJson.encode(manifest(), Optional.of(HEX)),
            encode(new ManifestJson.Document(delta(), Optional.of(HEX), Optional.of(extensions))));
    Fuzz fuzz = Fuzz.of(3_000, samples).refusedWith(MalformedException.class);
    assertThat(fuzz.run(DamagedManifestTest::use)).isPositive();
  }

  /** An accepted manifest survives a round trip, and has a usable origin. */
  private static void use(byte[] document) throws Exception {
    ManifestJson.Document read = ManifestJson.decode(document);
    byte[] written = encode(read);
    assertThat(encode(ManifestJson.decode(written))).isEqualTo(written);
    var _ = read.manifest().source().release();
    var _ =
        HistoryBackups.group(List.of(new PublishedBackup(read.manifest(), HEX, "a")))
            .getFirst()
            .origin();
  }

  @Test
  @SmallHeap
  void repositories() throws Exception {
    byte[] sample =
        RepositoryFile.create(Optional.empty(), false, new SecureRandom(), TIME).encode();
    Fuzz fuzz = Fuzz.of(3_000, List.of(sample)).refusedWith(BackupException.class);
    assertThat(fuzz.run(RepositoryFile::decode)).isPositive();
  }
}
