package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.files.FailPoint;
import io.kvorum.protocol.v1.BackupSegmentChunk;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compressed backups of a member with several segments, and how their segments are shipped. */
@Tag("integration")
class CompressedBackupTest {
  private static final int DATA_BYTES = 3_000_000;

  @TempDir Path temp;
  @AutoClose private LoneMember member;
  private BackupWorld world;

  @BeforeEach
  void start() throws Exception {
    world = new BackupWorld(temp.resolve("repository"));
    member = new LoneMember(temp.resolve("data"));
    addSegments("a");
  }

  private void addSegments(String prefix) throws Exception {
    for (int i = 0; i < 30; i++) {
      BackupWorld.put(member.channel, prefix + i, DATA_BYTES / 30);
    }
    member.close();
    member = new LoneMember(temp.resolve("data"));
    BackupWorld.put(member.channel, prefix, 10);
  }

  private JsonObject backup(int code, String id, String... more) {
    return world.run(
        code,
        Stream.concat(
                Stream.of("backup", "--endpoints=" + member.url, "--id=" + id), Stream.of(more))
            .toArray(String[]::new));
  }

  private void verify(int code, String id) {
    world.run(code, "verify", "--id=" + id, "--scratch=" + temp);
  }

  private String repositoryFile() throws IOException {
    return Files.readString(world.repository.resolve("repository.json"));
  }

  @Test
  void anEncryptedChainIsCompressedDeduplicatedAndRestored() throws Exception {
    Path key = Files.write(temp.resolve("key"), new byte[32]);
    world = new BackupWorld(world.repository, "--encryption-key-file=" + key);
    JsonObject full = backup(0, "full", "--compress");
    assertThat(full.get("sizeBytes").getAsLong()).isGreaterThan(DATA_BYTES);
    assertThat(full.get("compressedBytes").getAsLong()).isBetween(1L, world.bytes());
    assertThat(full.get("newBytes").getAsLong()).isEqualTo(world.bytes()).isLessThan(20_000);

    long revision = BackupWorld.put(member.channel, "b", 500_000);
    BackupWorld.put(member.channel, "c", 10);
    assertThat(backup(0, "delta", "--type=delta").get("newBytes").getAsLong()).isLessThan(2_000);
    backup(0, "next-delta", "--type=delta");
    backup(0, "second");
    assertThat(world.err()).contains("segments: 0 B");

    verify(0, "next-delta");
    world.run(0, "verify", "--id=second", "--checksums-only");
    JsonObject restored =
        world.run(
            0,
            "restore",
            "--id=delta",
            "--revision=" + revision,
            "--data-dir=" + temp.resolve("r"));
    assertThat(restored.get("contentHash").getAsLong())
        .isEqualTo(BackupWorld.hash(member.channel, revision));
    assertThat(world.err()).containsPattern("building the index: .* in ").contains("hashing: ");
  }

  @Test
  void anExistingRepositoryKeepsItsChainAndItsFilesWhenCompressionBegins() throws Exception {
    assertThat(backup(0, "plain").has("compressedBytes")).isFalse();
    assertThat(repositoryFile()).contains("\"formatVersion\":1");
    Path old = world.files("segments").getFirst();

    BackupWorld.put(member.channel, "b", 500_000);
    world.environment = Map.of("KVORUM_BACKUP_COMPRESS", "true");
    assertThat(backup(0, "delta", "--type=delta").get("newBytes").getAsLong()).isLessThan(2_000);
    assertThat(world.err()).contains("before 0.4.0 cannot use it");
    world.environment = Map.of();
    addSegments("c");
    assertThat(backup(0, "mixed").get("newBytes").getAsLong()).isLessThan(20_000);
    verify(0, "delta");
    verify(0, "mixed");

    Files.write(old, new byte[1]);
    verify(4, "plain");
    backup(0, "mending");
    verify(0, "plain");
  }

  @Test
  void aRefusedBackupDoesNotConvertAnotherClustersRepository() throws Exception {
    try (LoneMember other = new LoneMember(temp.resolve("other"))) {
      world.run(0, "backup", "--endpoints=" + other.url);
    }
    assertThat(backup(1, "foreign", "--compress").toString()).contains("ForeignRepository");
    assertThat(repositoryFile()).contains("\"formatVersion\":1");
  }

  @Test
  void aFailedUploadFailsTheBackupAndTheNextRunUploadsNothingTwice() throws Exception {
    world.failPoint =
        point -> {
          if (point.equals("backup.run.segment-kept")) {
            throw new IllegalStateException("stopped");
          }
        };
    assertThat(backup(1, "full", "--compress").get("message").getAsString()).isEqualTo("stopped");
    List<Path> uploaded = world.files("segments");
    assertThat(uploaded).hasSize(1);
    FileTime written = Files.getLastModifiedTime(uploaded.getFirst());
    world.failPoint = FailPoint.NONE;
    backup(0, "full");
    assertThat(Files.getLastModifiedTime(uploaded.getFirst())).isEqualTo(written);
    verify(0, "full");
  }

  /** The first upload ends only when the member has begun to send the next segment. */
  @Test
  void aDownloadOverlapsAnUploadAndItsFailureLosesNothing() throws Exception {
    CountDownLatch nextDownload = new CountDownLatch(1);
    world.failPoint =
        point -> {
          if (point.equals("backup.run.segment-kept")) {
            assertThat(await(nextDownload)).as("the next download begins").isTrue();
          }
        };
    AtomicLong segments = new AtomicLong();
    try (BackupProxy proxy =
        new BackupProxy(
            member.channel,
            response -> {
              // The first download of the second segment fails, and so do both retries.
              if (response instanceof BackupSegmentChunk chunk
                  && chunk.getData().startsWith(ByteString.copyFromUtf8("KVRECS"))
                  && List.of(2L, 3L, 4L).contains(segments.incrementAndGet())) {
                nextDownload.countDown();
                throw Status.UNAVAILABLE.asRuntimeException();
              }
            })) {
      JsonObject full =
          world.run(0, "backup", "--endpoints=" + proxy.url(), "--id=full", "--compress");
      assertThat(world.err()).contains("trying again");
      assertThat(full.get("newBytes").getAsLong()).isEqualTo(world.bytes());
    }
    verify(0, "full");
  }

  private static boolean await(CountDownLatch latch) {
    try {
      return latch.await(30, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
  }
}
