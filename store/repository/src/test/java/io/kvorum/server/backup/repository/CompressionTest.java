package io.kvorum.server.backup.repository;

import static io.kvorum.server.backup.repository.ObjectStoreContract.assertReason;
import static io.kvorum.server.backup.repository.ZstdBlocks.BLOCK_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest.State;
import io.kvorum.server.backup.repository.Repository.Kept;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CompressionTest {
  private Instant now = Backups.EPOCH;
  private final MemoryStore store = new MemoryStore(() -> now, () -> {});
  private final Settings settings = Backups.settings(() -> now, FailPoint.NONE);
  private Optional<EncryptionKey> key = Optional.empty();

  private Repository open(boolean compressNew) throws IOException {
    return Repository.openOrCreate(store, key, compressNew, settings);
  }

  /** Random letters from an alphabet of four, which compress to about a third. */
  private static byte[] text(int length) {
    byte[] bytes = Backups.bytes(length, length);
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) ('a' + (bytes[i] & 3));
    }
    return bytes;
  }

  private static State reference(Kept kept) {
    return new State(kept.hex(), kept.bytes(), kept.compressedBytes());
  }

  private static byte[] read(Repository repository, ObjectReference object) throws IOException {
    try (InputStream in = repository.read(object)) {
      return in.readAllBytes();
    }
  }

  private String stored(String name) {
    return new String(store.items.get(name).bytes(), UTF_8);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void contentIsCompressedBeforeEncryptionAndSentOnce(boolean encrypted) throws IOException {
    key = encrypted ? Optional.of(Backups.key(1)) : Optional.empty();
    Repository repository = open(true);
    for (int length : new int[] {0, 1, BLOCK_BYTES - 1, BLOCK_BYTES, 2 * BLOCK_BYTES + 1}) {
      byte[] content = text(length);
      Kept kept = repository.put(Kind.STATE, Content.of(content));
      assertThat(Arrays.equals(read(repository, reference(kept)), content)).isTrue();
      assertThat(kept.sentBytes()).isLessThan(length / 2 + 100);
      assertThat(open(false).put(Kind.STATE, Content.of(content)))
          .isEqualTo(new Kept(kept.hex(), length, kept.compressedBytes(), 0));
    }
    byte[] noise = Backups.bytes(1, BLOCK_BYTES + 1);
    assertThat(read(repository, reference(repository.put(Kind.STATE, Content.of(noise)))))
        .isEqualTo(noise);
  }

  @Test
  void anObjectIsAStandardZstdStream() throws IOException {
    byte[] content = text(BLOCK_BYTES + 5);
    String hex = open(true).put(Kind.STATE, Content.of(content)).hex();
    try (InputStream in = new ZstdInputStreamNoFinalizer(store.open(Kind.STATE.object(hex)))) {
      assertThat(in.readAllBytes()).isEqualTo(content);
    }
  }

  @Test
  void damageAnywhereIsFoundAndMendedByTheNextBackup() throws IOException {
    byte[] content = text(5_000);
    State object = reference(open(true).put(Kind.STATE, Content.of(content)));
    String name = Kind.STATE.object(object.hex());
    byte[] good = store.items.get(name).bytes();
    Random random = new Random(Long.getLong("kvorum.seed", 1));
    for (int round = 0; round < 200; round++) {
      byte[] bad = good.clone();
      if (round < 40 || round % 2 == 0) {
        bad[round < 40 ? round : random.nextInt(bad.length)] ^= (byte) (1 << random.nextInt(8));
      } else {
        bad = Arrays.copyOf(good, round == 41 ? good.length + 1 : random.nextInt(good.length));
      }
      store.put(name, Content.of(bad));
      assertReason(Reason.CONTENT_CORRUPT, () -> read(open(false), object));
      assertThat(open(false).put(Kind.STATE, Content.of(content)).sentBytes()).isPositive();
      assertThat(read(open(false), object)).isEqualTo(content);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 4_999, 5_001, BLOCK_BYTES, Long.MAX_VALUE})
  void aWrongSizeInTheManifestIsDamage(long bytes) throws IOException {
    Kept kept = open(true).put(Kind.STATE, Content.of(text(5_000)));
    State wrong = new State(kept.hex(), bytes, kept.compressedBytes());
    assertReason(Reason.CONTENT_CORRUPT, () -> read(open(false), wrong));
  }

  @Test
  void aFrameThatExpandsBeyondABlockGivesNoByte() throws IOException {
    byte[] frame = Zstd.compress(new byte[8 * BLOCK_BYTES]);
    ByteBuffer object = ByteBuffer.allocate(12 + frame.length).order(ByteOrder.LITTLE_ENDIAN);
    object.putInt(0x184D2A50).putInt(4).putInt(frame.length).put(frame);
    try (InputStream in =
        new ZstdBlocks.Input(
            new ByteArrayInputStream(object.array()),
            Long.MAX_VALUE,
            why -> new ContentCorruptException("bomb", why))) {
      assertThatThrownBy(in::read).isInstanceOf(ContentCorruptException.class);
    }
  }

  @Test
  void aScratchFileThatChangedIsNotStored() throws IOException {
    ByteArrayOutputStream scratch = new ByteArrayOutputStream();
    try (ObjectEncoder encoder = new ObjectEncoder(scratch, true)) {
      encoder.write(text(5_000));
      ObjectEncoder.Encoding encoding = encoder.finish();
      byte[] changed = scratch.toByteArray();
      changed[100] ^= 1;
      assertThatThrownBy(() -> open(true).put(Kind.SEGMENT, Content.of(changed), encoding))
          .hasMessageContaining("changed");
    }
    assertThat(store.list("segments/")).isEmpty();
  }

  /** Every release before 0.4.0 refuses a repository or manifest whose version is not 1. */
  @Test
  void onlyARepositoryThatWasAskedToCompressLeavesTheFormatOfOlderReleases() throws IOException {
    Repository plain = open(false);
    plain.publish(Backups.full(plain, "old", 1, 1));
    BackupManifest running = Backups.full(plain, "running", 2, 2);
    assertThat(stored("repository.json")).startsWith("{\"formatVersion\":1,");

    open(true).enableCompression();
    assertThat(stored("repository.json")).startsWith("{\"formatVersion\":2,");
    plain.publish(running);
    assertThat(stored("backups/running.json"))
        .startsWith("{\"formatVersion\":1,")
        .doesNotContain("compressed");
    Repository later = open(false);
    later.publish(Backups.full(later, "new", 3, 3));
    assertThat(stored("backups/new.json")).startsWith("{\"formatVersion\":2,");

    now = now.plus(Duration.ofDays(2));
    assertThat(open(false).collect(Repository.GRACE).objects()).isZero();
    for (PublishedBackup backup : later.backups().backups()) {
      for (ObjectReference object : backup.manifest().objects()) {
        assertThat(read(later, object)).hasSize((int) object.bytes());
      }
    }
  }

  @Test
  void nothingCompressedIsPublishedInARepositoryThatWasSetBack() throws IOException {
    Repository repository = open(false);
    byte[] before = store.items.get("repository.json").bytes();
    repository.enableCompression();
    BackupManifest manifest = Backups.full(repository, "f", 1, 1);
    store.put("repository.json", Content.of(before));
    assertReason(Reason.IN_USE, () -> repository.publish(manifest));
  }

  @Test
  void aTruncatedCompressedObjectStopsTheBackupThatReusesIt() throws IOException {
    Repository repository = open(true);
    BackupManifest manifest = Backups.full(repository, "f", 1, 1);
    store.put(Kind.SEGMENT.object(manifest.segments().getFirst().hex()), Content.of(new byte[9]));
    assertReason(Reason.CONTENT_CORRUPT, () -> repository.publish(manifest));
  }

  @Test
  void aLockedRepositoryCanBeginWithCompressionButNotChangeToIt() throws IOException {
    assertThat(
            Repository.openOrCreate(new LockingBucket(() -> now), key, true, settings).compresses())
        .isTrue();
    Repository plain = Repository.openOrCreate(new LockingBucket(() -> now), key, settings);
    assertThatThrownBy(plain::enableCompression).hasMessageContaining("new destination");
    assertThat(plain.compresses()).isFalse();
  }
}
