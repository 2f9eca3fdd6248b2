package io.kvorum.server.agent.saved;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

class SavedStateTest {
  /** 0.7.0 wrote this file. */
  private static final String FIRST_FORMAT =
      "00000018ffffffe731397f8f016b766f72756d206167656e7420737461746520310a6d65"
          + "00000007fffffff89fcfd6400200000001613100000020ffffffdf347cde3f0300000000"
          + "00000001000000000000000700000000000f3a70686973746f7279";

  @TempDir Path temp;
  private final AtomicLong seconds = new AtomicLong(1_000);
  private final Map<String, String> pairs = new HashMap<>();
  private Path file;
  private SavedState state;
  private long revision;

  private record Loaded(Position position, Map<String, String> pairs) {}

  @BeforeEach
  void open() throws IOException {
    file = Files.createDirectory(temp.resolve("data")).resolve("saved");
    state = state(file, "me");
  }

  @AfterEach
  void close() {
    state.close();
  }

  private SavedState state(Path path, String identity) {
    return new SavedState(
        new SavedFile(path),
        copyFromUtf8(identity),
        () -> TimeUnit.SECONDS.toNanos(seconds.get()),
        () -> Instant.ofEpochSecond(seconds.get()));
  }

  private void put(String key, String value) {
    revision++;
    pairs.compute(key, (same, old) -> value.isEmpty() ? null : value);
    state.changed(copyFromUtf8(key), copyFromUtf8(value));
  }

  private Position position() {
    return new Position(revision, 7, 5, "history", Duration.ofSeconds(2));
  }

  private SavedState.Snapshot snapshot() {
    Map<String, String> now = new HashMap<>(pairs);
    return sink -> {
      for (Map.Entry<String, String> pair : now.entrySet()) {
        sink.accept(copyFromUtf8(pair.getKey()), copyFromUtf8(pair.getValue()));
      }
    };
  }

  /** Lets a second pass, and waits for its write. */
  private void save() {
    seconds.incrementAndGet();
    state.save(position(), this::snapshot);
    while (!state.awaitWrite()) {
      Thread.onSpinWait();
    }
  }

  private Optional<Loaded> load(Path path, String identity) {
    Map<String, String> found = new HashMap<>();
    SavedState reader = state(path, identity);
    try {
      return reader
          .load(
              4 << 20,
              (key, value) ->
                  found.compute(
                      key.toStringUtf8(),
                      (k, old) -> value.isEmpty() ? null : value.toStringUtf8()))
          .map(position -> new Loaded(position, found));
    } finally {
      reader.close();
    }
  }

  private Loaded load() {
    return load(file, "me").orElseThrow();
  }

  private long metric(String name) {
    MetricsText text = new MetricsText();
    state.collect(text, "x");
    String line = text.toString().lines().filter(l -> l.startsWith(name)).findFirst().orElseThrow();
    return (long) Double.parseDouble(line.substring(name.length() + 1));
  }

  @Test
  void aNewTermIsSavedWithoutAChange() {
    put("a", "1");
    save();

    state.save(new Position(revision, 7, 6, "history", Duration.ZERO), this::snapshot);
    state.close();

    assertThat(load().position().term()).isEqualTo(6);
  }

  @Test
  void aFileOfTheFirstFormatOpensWithoutATerm() throws IOException {
    Files.write(file, HexFormat.of().parseHex(FIRST_FORMAT));

    assertThat(load())
        .isEqualTo(
            new Loaded(new Position(1, 7, 0, "history", Duration.ofSeconds(2)), Map.of("a", "1")));
  }

  @Test
  void theFileHasThePairsAndTheirAgeAndOnlyItsOwnerCanReadIt() throws IOException {
    put("a", "1");
    put("b", "2");
    save();
    put("a", "");
    put("c", "3");
    save();
    seconds.addAndGet(100);
    assertThat(load())
        .isEqualTo(new Loaded(new Position(4, 7, 5, "history", Duration.ofSeconds(102)), pairs));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    save();
    assertThat(load().position().age()).as("without a change").isEqualTo(Duration.ofSeconds(2));
    seconds.addAndGet(-500);
    assertThat(load().position().age()).as("after the clock was set back").isZero();
  }

  @Test
  @Tag("integration")
  void aFileThatIsCutOrDamagedAnywhereGivesAnEarlierStateOrNone() throws IOException {
    Map<Long, Map<String, String>> states = new HashMap<>();
    Random random = new Random(1);
    for (int i = 0; i < 4; i++) {
      for (int j = 0; j < 3; j++) {
        put("k" + random.nextInt(4), random.nextInt(4) == 0 ? "" : "v" + revision);
      }
      save();
      states.put(revision, new HashMap<>(pairs));
    }
    byte[] whole = Files.readAllBytes(file);
    Path other = temp.resolve("damaged");
    long newest = 0;
    for (int at = 0; at < whole.length; at++) {
      byte[] flipped = whole.clone();
      flipped[at] ^= (byte) (1 << random.nextInt(8));
      for (byte[] content : new byte[][] {flipped, Arrays.copyOf(whole, at)}) {
        Optional<Loaded> loaded = load(Files.write(other, content), "me");
        assertThat(Files.exists(other)).isEqualTo(loaded.isPresent());
        long found = loaded.map(one -> one.position().revision()).orElse(0L);
        assertThat(found).as("byte %d", at).isBetween(newest, revision - 1);
        assertThat(loaded.map(Loaded::pairs)).isEqualTo(Optional.ofNullable(states.get(found)));
        newest = found;
      }
    }
    assertThat(newest).isEqualTo(9);
  }

  @Test
  void aStartWithAnotherIdentityNeitherUsesNorDeletesTheFile() {
    put("a", "1");
    save();
    assertThat(load(file, "another")).isEmpty();
    assertThat(load().pairs()).isEqualTo(pairs);
  }

  @Test
  void aFailedReadOrWriteDeletesTheFileOnlyOnceItIsOutdated() throws IOException {
    put("a", "1");
    save();
    Files.createDirectories(file.resolveSibling("saved.new/obstacle"));
    assertThat(load(file, "me")).isEmpty();
    state.replaced();
    save();
    assertThat(metric("x_save_failures_total")).isEqualTo(1);
    assertThat(file).exists();

    put("a", "2");
    seconds.addAndGet(SavedState.RETRY_SECONDS);
    save();
    assertThat(file).doesNotExist();
  }

  @Test
  void aSnapshotThatWasNotRenamedIsDeletedAndALinkIsNotFollowed() throws IOException {
    put("a", "1");
    save();
    Path unfinished = Files.writeString(file.resolveSibling("saved.new"), "half");
    assertThat(load().pairs()).isEqualTo(pairs);
    assertThat(unfinished).doesNotExist();
    assertThat(load(Files.createSymbolicLink(temp.resolve("link"), file), "me")).isEmpty();
    assertThat(file).exists();
  }

  @Test
  @EnabledIfSystemProperty(named = "user.name", matches = "root")
  void theFileOfAnotherUserIsNotTrusted() throws IOException {
    put("a", "1");
    save();
    Files.setAttribute(file, "unix:uid", 12_345);
    assertThat(load(file, "me")).isEmpty();
  }

  @Test
  void aSnapshotThatIsBeingWrittenDoesNotBringADiscardedFileBack() {
    put("a", "1");
    save();
    state.replaced();
    seconds.incrementAndGet();
    CompletableFuture<Void> begun = new CompletableFuture<>();
    CompletableFuture<Void> discarded = new CompletableFuture<>();
    state.save(
        position(),
        () ->
            sink -> {
              sink.accept(copyFromUtf8("secret"), copyFromUtf8("1"));
              begun.complete(null);
              discarded.join();
            });
    begun.join();
    state.discard();
    assertThat(file.getParent()).isEmptyDirectory();
    discarded.complete(null);
    state.close();
    assertThat(file.getParent()).isEmptyDirectory();
    assertThat(metric("x_save_failures_total")).isZero();
  }

  @Test
  void savingResumesAfterAFailure() throws IOException {
    put("a", "1");
    save();
    Files.delete(file);
    Files.delete(file.getParent());
    put("b", "2");
    save();
    save();
    assertThat(metric("x_save_failures_total")).isEqualTo(1);
    Files.createDirectory(file.getParent());
    put("c", "3");
    seconds.addAndGet(SavedState.RETRY_SECONDS);
    save();
    assertThat(load().pairs()).hasSize(3);
  }

  @Test
  @Tag("integration")
  void theWritesOfAHundredThousandInstancesFollowTheirChangesAndNotTheirNumber()
      throws IOException {
    String entry = "x".repeat(70);
    for (int i = 0; i < 100_000; i++) {
      put("services/web/" + i, entry);
    }
    save();
    long snapshotBytes = Files.size(file);
    long changedBytes = 0;
    Random random = new Random(1);
    for (int second = 0; second < 600; second++) {
      for (int i = 0; i < 200; i++) {
        String key = "services/web/" + random.nextInt(100_000);
        put(key, entry + second);
        changedBytes += key.length() + entry.length();
      }
      save();
      assertThat(Files.size(file)).isLessThan(snapshotBytes * 8 / 5);
    }
    assertThat(metric("x_saved_bytes_total") - snapshotBytes).isLessThan(4 * changedBytes);
    state.saveAndClose(position(), this::snapshot);
    assertThat(load().pairs().equals(pairs)).isTrue();
  }

  @Test
  void aFloodOfChangesIsSavedAtABoundedRate() {
    String value = "x".repeat(1 << 20);
    for (int second = 0; second < 20; second++) {
      for (int i = 0; i < 5; i++) {
        put("k" + i, value + second);
      }
      save();
    }
    assertThat(metric("x_saved_bytes_total"))
        .isBetween(
            15 * SavedState.SNAPSHOT_BYTES_PER_SECOND, 26 * SavedState.SNAPSHOT_BYTES_PER_SECOND);
    state.saveAndClose(position(), this::snapshot);
    assertThat(load().pairs().equals(pairs)).isTrue();
  }
}
