package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.BackupManifest.LogChunk;
import io.kvorum.server.backup.repository.BackupManifest.Segment;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.BackupManifest.State;
import io.kvorum.server.backup.repository.BackupManifest.Type;
import io.kvorum.server.backup.repository.cloud.Destination;
import io.kvorum.server.backup.repository.cloud.S3Options;
import io.kvorum.server.backup.repository.cloud.ScriptedServer;
import io.kvorum.server.base.SmallHeap;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Puts oversized and stray files into a repository, and uses it with a small heap. */
class RepositoryLimitsTest {
  private static final int JOB_HEAP_MEBIBYTES = 384;

  private static Repository open(Path folder) throws IOException {
    return Repository.openOrCreate(
        new FolderStore(folder, FailPoint.NONE),
        Optional.empty(),
        Backups.settings(
            InstantSource.offset(InstantSource.system(), Duration.ofMinutes(1)), FailPoint.NONE));
  }

  private static void repeat(Path file, String head, String piece, int mebibytes)
      throws IOException {
    try (Writer out = Files.newBufferedWriter(file)) {
      out.write(head);
      String block = piece.repeat((1 << 20) / piece.length());
      for (int i = 0; i < mebibytes; i++) {
        out.write(block);
      }
    }
  }

  private static void resize(Path file, long bytes) throws IOException {
    try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(bytes);
    }
  }

  @Test
  @SmallHeap(mebibytes = 32)
  void badManifestsHideNoBackupAndStopDeletionsUntilTheyAreDeleted(@TempDir Path folder)
      throws IOException {
    try (Repository repository = open(folder)) {
      repository.publish(Backups.full(repository, "good", 1, 1));
      repository.publish(Backups.full(repository, "huge", 2, 2));
    }
    Path backups = folder.resolve("backups");
    String good = Files.readString(backups.resolve("good.json"));
    resize(backups.resolve("huge.json"), 3L << 30);
    repeat(backups.resolve("array.json"), "{\"a\":[", "0,", 8);
    repeat(backups.resolve("string.json"), "{\"id\":\"", "x", 20);
    repeat(backups.resolve("entries.json"), "{\"segments\":[", "{},", 4);
    repeat(backups.resolve("entry.json"), "{\"log\":[{\"hex\":[", "[],", 4);
    repeat(backups.resolve("deep.json"), "{\"a\":", "[", 1);
    Files.writeString(
        backups.resolve("cluster.json"),
        good.replace("\"good\"", "\"cluster\"").replace(Backups.SOURCE.clusterId(), "no-id"));
    for (String foreign : List.of(".DS_Store", "good (copy).json", "README")) {
      Files.writeString(backups.resolve(foreign), "of another program");
    }
    List<String> bad = List.of("array", "cluster", "deep", "entries", "entry", "huge", "string");

    try (Repository repository = open(folder)) {
      Repository.Listing listing = repository.backups();
      assertThat(listing.backups()).extracting(PublishedBackup::id).containsExactly("good");
      assertThat(listing.damaged()).containsOnlyKeys(bad);
      assertThat(String.join("\n", listing.warnings()))
          .contains("backups/huge.json: larger than the limit of 256 MiB")
          .contains(
              "backups/array.json: a field or a list entry is larger than the limit of 16 KiB")
          .contains("kvorum backup delete --id huge");
      repository.publish(Backups.full(repository, "next", 3, 1));
      Chain chain =
          ChainSelector.choose(
              repository.backups().backups(), Optional.empty(), new Target.Latest());
      repository.publish(Backups.delta(repository, "delta", chain));

      for (String id : bad) {
        List<String> before = Backups.content(folder);
        assertThatThrownBy(() -> repository.delete("good", true))
            .hasMessageContaining("kvorum backup delete --id " + id);
        assertThatThrownBy(() -> repository.collect(Duration.ZERO))
            .hasMessageContaining("kvorum backup delete --id " + id);
        assertThat(Backups.content(folder)).isEqualTo(before);
        if (!id.equals(bad.getLast())) {
          assertThatThrownBy(() -> repository.delete(id, false)).hasMessageContaining("--cascade");
        }
        assertThat(repository.delete(id, !id.equals(bad.getLast()))).containsExactly(id);
      }
      assertThat(repository.collect(Duration.ZERO).objects()).isEqualTo(2);
      assertThat(backups.resolve("README")).exists();
    }
  }

  @Test
  @SmallHeap(mebibytes = 32)
  void aManifestThatOnlyExceedsTheHeapIsNeverDeleted(@TempDir Path folder) throws IOException {
    try (Repository repository = open(folder)) {
      repository.publish(Backups.full(repository, "good", 1, 1));
      repository.publish(Backups.full(repository, "large", 2, 2));
    }
    Path large = folder.resolve("backups/large.json");
    String[] parts = Files.readString(large).split("(?<=\"segments\":\\[)");
    repeat(large, parts[0], parts[1].substring(0, parts[1].indexOf('}') + 1) + ",", 40);
    List<String> before = Backups.content(folder);
    try (Repository repository = open(folder)) {
      assertThat(repository.backups().warnings())
          .singleElement(STRING)
          .contains("backups/large.json", "limit of 5 MiB", "more memory")
          .doesNotContain("backup delete");
      for (String id : List.of("large", "good")) {
        assertThatThrownBy(() -> repository.delete(id, true)).hasMessageContaining("more memory");
      }
      assertThatThrownBy(() -> repository.collect(Duration.ZERO))
          .hasMessageContaining("more memory");
      assertThatThrownBy(() -> repository.backup("large")).hasMessageContaining("more memory");
      assertThat(repository.hasBackup("large")).isTrue();
    }
    assertThat(Backups.content(folder)).isEqualTo(before);
  }

  @Test
  @Tag("exhaustive")
  @SmallHeap(mebibytes = 1024)
  void aLargerHeapReadsALargerManifestOfAnEarlierRelease(@TempDir Path folder) throws IOException {
    try (Repository repository = open(folder)) {
      Files.createDirectories(folder.resolve("backups"));
      assertThat(writeLarge(repository, folder, 1, 0, 200_000)).isGreaterThan(64L << 20);
      assertThat(repository.backup("large-1").manifest().log()).hasSize(200_000);
    }
  }

  @Test
  void twoUnreadableManifestsWithDeltasCanBeGivenUp(@TempDir Path folder) throws IOException {
    try (Repository repository = open(folder)) {
      for (int i = 1; i <= 2; i++) {
        repository.publish(Backups.full(repository, "f" + i, i, i));
        Chain chain = Chain.endingAt(repository.backups().backups(), "f" + i);
        repository.publish(Backups.delta(repository, "d" + i, chain));
      }
    }
    resize(folder.resolve("backups/f1.json"), 100);
    resize(folder.resolve("backups/f2.json"), 100);
    try (Repository repository = open(folder)) {
      assertThatThrownBy(() -> repository.delete("f1", false)).hasMessageContaining("--cascade");
      assertThat(repository.delete("f1", true)).containsExactly("d1", "f1");
      assertThat(repository.delete("f2", true)).containsExactly("d2", "f2");
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aManifestWithAnInputErrorHidesNoBackup(@TempDir Path folder) throws IOException {
    try (Repository repository = open(folder)) {
      repository.publish(Backups.full(repository, "good", 1, 1));
      // Reading the start of this regular file fails with EIO, as a bad sector does.
      Files.createSymbolicLink(folder.resolve("backups/bad.json"), Path.of("/proc/self/mem"));
      Repository.Listing listing = repository.backups();
      assertThat(listing.backups()).extracting(PublishedBackup::id).containsExactly("good");
      assertThat(listing.damaged()).containsOnlyKeys("bad");
    }
  }

  @Test
  void aManifestBehindASymbolicLinkKeepsItsDataEvenIfTheLinkIsBroken(
      @TempDir Path folder, @TempDir Path elsewhere) throws IOException {
    try (Repository repository = open(folder)) {
      repository.publish(Backups.full(repository, "moved", 1, 1));
    }
    Path manifest = folder.resolve("backups/moved.json");
    Path target = Files.move(manifest, elsewhere.resolve("moved.json"));
    Files.createSymbolicLink(manifest, target);
    try (Repository repository = open(folder)) {
      assertThat(repository.collect(Duration.ZERO).objects()).isZero();
      assertThat(repository.backups().backups()).hasSize(1);
    }

    Files.delete(target);
    try (Repository repository = open(folder)) {
      assertThatThrownBy(() -> repository.collect(Duration.ZERO))
          .hasMessageContainingAll("symbolic link", "kvorum backup delete --id moved");
      assertThat(repository.delete("moved", false)).containsExactly("moved");
      assertThat(repository.collect(Duration.ZERO).objects()).isPositive();
    }
  }

  @Test
  @SmallHeap(mebibytes = 32)
  void oversizedObjectsAreRefusedByName(@TempDir Path folder) throws IOException {
    try (Repository repository = open(folder)) {
      State state = Backups.full(repository, "f", 1, 1).state().orElseThrow();
      assertThat(repository.readWhole(state)).hasSize(100);
      resize(folder.resolve("state/" + state.hex()), 3L << 30);
      assertThatThrownBy(() -> repository.readWhole(state))
          .isInstanceOf(ContentCorruptException.class)
          .hasMessageContainingAll(state.hex(), "100 bytes");
      assertThatThrownBy(() -> repository.readWhole(new State(state.hex(), 3L << 30, 0)))
          .hasMessageContainingAll(state.hex(), "limit of 10 MiB");
    }
    resize(folder.resolve("repository.json"), 3L << 30);
    assertThatThrownBy(() -> open(folder))
        .hasMessage("repository.json: larger than the limit of 16 KiB");
  }

  @Test
  @SmallHeap(mebibytes = 32)
  void anEndlessListingEndsAtHalfOfTheHeap() throws IOException {
    String items =
        ",{'name':'%s','size':1,'timeCreated':'2026-01-01T00:00:00Z','generation':'1'}"
            .formatted("n".repeat(1_000))
            .repeat(500);
    try (ScriptedServer server = new ScriptedServer()) {
      server
          .then(200, ScriptedServer.token("t"))
          .then(200, "{\"items\":[" + "0,".repeat(1 << 20) + "0]}")
          .then(
              200,
              ("{'nextPageToken':'a','items':[" + items.substring(1) + "]}").replace('\'', '"'));
      S3Options options = server.options(Map.of("GCE_METADATA_HOST", server.host()));
      try (ObjectStore store = Destination.parse("gs://bucket", options)) {
        assertThatThrownBy(() -> store.list("")).hasMessageContaining("limit of 2 MiB");
        assertThatThrownBy(() -> store.list("")).hasMessageContaining("half of the heap");
      }
    }
  }

  private static String hex(long high, long low) {
    return "0".repeat(32) + HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
  }

  /** Writes a manifest whose first segment exists, and whose other objects do not. */
  private static long writeLarge(
      Repository repository, Path folder, int number, int segmentCount, int chunkCount)
      throws IOException {
    BackupManifest small = Backups.full(repository, "large-" + number, number, number);
    List<Segment> segments = new ArrayList<>(small.segments());
    for (int i = 0; i < segmentCount; i++) {
      segments.add(new Segment("s" + i, hex(number, i), 1, 0, 1, 1));
    }
    List<LogChunk> log = new ArrayList<>();
    long from = 1_000_000_000_000L;
    Instant time = Backups.EPOCH.plusMillis(1);
    for (int i = 0; i < chunkCount; i++) {
      long index = from + i + 1;
      log.add(
          new LogChunk(
              hex(number, i),
              8 << 20,
              1 << 20,
              index,
              index,
              from,
              from,
              time,
              time,
              hex(number, i - 1)));
    }
    Span span = new Span(from, from + chunkCount, 1, from, from, time, time, 0);
    byte[] document =
        ManifestJson.encode(
            Backups.manifest(
                small.id(), Type.FULL, span, Optional.empty(), segments, log, small.state()),
            Optional.empty());
    Files.write(folder.resolve("backups/" + small.id() + ".json"), document);
    return document.length;
  }

  @Test
  @Tag("exhaustive")
  @SmallHeap(mebibytes = JOB_HEAP_MEBIBYTES)
  void theLargestManifestsFitIntoTheHeapOfAJobTogether(@TempDir Path folder) throws IOException {
    try (Repository repository = open(folder)) {
      repository.publish(Backups.full(repository, "good", 100, 100));
      assertThat(writeLarge(repository, folder, 1, 0, 160_000)).isGreaterThan(58L << 20);
      for (int number = 2; number <= 3; number++) {
        assertThat(writeLarge(repository, folder, number, 450_000, 0)).isGreaterThan(58L << 20);
      }
    }
    try (Repository repository = open(folder)) {
      Repository.Listing listing = repository.backups();
      assertThat(listing.damaged()).isEmpty();
      assertThat(listing.backups()).hasSize(4);
      assertThat(Chain.endingAt(listing.backups(), "large-1").log()).hasSize(160_000);
      assertThat(repository.delete("large-2", false)).containsExactly("large-2");
      // Only the segment and the state of the deleted backup go.
      assertThat(repository.collect(Duration.ZERO).objects()).isEqualTo(2);
    }
  }

  @Test
  void aManifestThatCouldNotBeReadIsNotPublished(@TempDir Path folder) throws IOException {
    try (Repository repository = open(folder)) {
      BackupManifest manifest = Backups.full(repository, "f", 1, 1);
      Segment named =
          new Segment("n".repeat(20_000), manifest.segments().getFirst().hex(), 1000, 0, 1, 1);
      assertThatThrownBy(() -> repository.publish(manifest.withEntries(List.of(named), List.of())))
          .hasMessageContainingAll("was not published", "16 KiB");
      assertThat(repository.hasBackup("f")).isFalse();
    }
  }
}
