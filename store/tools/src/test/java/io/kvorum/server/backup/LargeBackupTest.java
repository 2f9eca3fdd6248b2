package io.kvorum.server.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.grpc.Status;
import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.protocol.v1.BackupBeginResponse;
import io.kvorum.protocol.v1.BackupLogChunk;
import io.kvorum.protocol.v1.BackupSegmentChunk;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.FolderStore;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Settings;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.backup.service.Handles;
import io.kvorum.server.runtime.LoneMember;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What goes wrong only in the backups of a large database, reproduced with a small one. */
@Tag("integration")
class LargeBackupTest {
  private static final int VALUE_BYTES = 100_000;

  @TempDir Path temp;
  @AutoClose private LoneMember member;
  private BackupWorld world;

  /** The keys "old" are in the segments of a checkpoint, and the key "new" is only in the log. */
  @BeforeEach
  void start() throws Exception {
    world = new BackupWorld(temp.resolve("repository"));
    try (LoneMember first = new LoneMember(temp.resolve("data"))) {
      for (int i = 0; i < 20; i++) {
        BackupWorld.put(first.channel, "old" + i, VALUE_BYTES);
      }
    }
    member = new LoneMember(temp.resolve("data"));
    BackupWorld.put(member.channel, "new", 10);
  }

  private JsonObject backup(int code, String url, String id, String type) {
    return world.run(code, "backup", "--endpoints=" + url, "--id=" + id, "--type=" + type);
  }

  private void backUpThrough(Consumer<Object> onResponse) throws IOException {
    try (BackupProxy proxy = new BackupProxy(member.channel, onResponse)) {
      backup(0, proxy.url(), "full", "full");
    }
    world.run(0, "verify", "--id=full", "--scratch=" + temp);
  }

  @Test
  void aFullBackupSucceedsIfTheMemberDropsItsLogDuringTheSegments() throws IOException {
    AtomicLong segmentBytes = new AtomicLong();
    backUpThrough(response -> {
      if (response instanceof BackupSegmentChunk chunk) {
        segmentBytes.addAndGet(chunk.getData().size());
      } else if (response instanceof BackupLogChunk && segmentBytes.get() > VALUE_BYTES) {
        throw Status.OUT_OF_RANGE
            .withDescription(Handles.DELTA_GAP + "the log is gone")
            .asRuntimeException();
      }
    });
  }

  @Test
  void aBackupContinuesWithAnotherMemberIfOneCannotReadItsFiles() throws IOException {
    AtomicInteger chunks = new AtomicInteger();
    Consumer<Object> firstFails =
        response -> {
          if (response instanceof BackupSegmentChunk && chunks.getAndIncrement() == 0) {
            throw Status.UNKNOWN.withDescription("checksum mismatch").asRuntimeException();
          }
        };
    try (BackupProxy one = new BackupProxy(member.channel, firstFails);
        BackupProxy other = new BackupProxy(member.channel, firstFails)) {
      backup(0, one.url() + "," + other.url(), "full", "full");
    }
    world.run(0, "verify", "--id=full", "--scratch=" + temp);
  }

  /** A member ends a stream that is not read for two minutes, as during a slow upload. */
  @Test
  void aLogStreamThatKeepsEndingIsResumedWithoutFreezingAgain() throws IOException {
    for (int i = 0; i < 60; i++) {
      BackupWorld.put(member.channel, "new" + i, VALUE_BYTES);
    }
    AtomicInteger chunks = new AtomicInteger();
    AtomicInteger begun = new AtomicInteger();
    backUpThrough(response -> {
      if (response instanceof BackupBeginResponse) {
        begun.incrementAndGet();
      } else if (response instanceof BackupLogChunk && chunks.incrementAndGet() % 2 == 0) {
        throw Status.ABORTED.asRuntimeException();
      }
    });
    assertThat(begun).hasValue(1);
    assertThat(chunks).hasValueGreaterThan(8);
  }

  /** Reading the damaged value would fail, so the delta proves that it does not read it. */
  @Test
  void aDeltaReadsNoOldValuesAndStillHasTheHashOfAllData() throws IOException {
    backup(0, member.url, "full", "full");
    BackupWorld.put(member.channel, "old15", 10);
    long expected = BackupWorld.hash(member.channel, 0);
    damageValueOf("old3");
    assertThat(backup(0, member.url, "delta", "delta").get("contentHash").getAsLong())
        .isEqualTo(expected);
    world.run(0, "verify", "--id=delta", "--scratch=" + temp);
    assertThat(backup(1, member.url, "next", "full").toString()).contains("checksum mismatch");
  }

  @Test
  void aRestoreKeepsNoSecondCopyOfTheSegments() throws IOException {
    backup(0, member.url, "full", "full");
    Path received = temp.resolve("received");
    AtomicLong largestCopy = new AtomicLong(-1);
    WorkListener measuring =
        (_, _) -> {
          File[] files = received.toFile().listFiles();
          if (files != null) {
            largestCopy.accumulateAndGet(Stream.of(files).mapToLong(File::length).sum(), Math::max);
          }
        };
    try (Repository repository =
        Repository.open(
            new FolderStore(world.repository, FailPoint.NONE),
            Optional.empty(),
            Settings.of(RateLimit.NONE))) {
      Chain chain = new Chain(List.of(repository.backup("full")));
      PrintStream silent = new PrintStream(OutputStream.nullOutputStream());
      new Restoring(repository, chain, new Target.Latest(), silent, measuring)
          .run(temp.resolve("restored"), received);
    }
    assertThat(largestCopy.get()).isBetween(0L, (long) VALUE_BYTES);
  }

  /** The store rejects these bytes before the object's hash is known. */
  @Test
  void damageAtTheStartOfASegmentIsMarkedAndMended() throws IOException {
    backup(0, member.url, "full", "full");
    for (Path segment : world.files("segments")) {
      byte[] bytes = Files.readAllBytes(segment);
      bytes[0] ^= 1;
      Files.write(segment, bytes);
      assertThat(world.run(4, "verify", "--id=full", "--scratch=" + temp).toString())
          .contains("segments/" + segment.getFileName());
      backup(0, member.url, segment.getFileName().toString(), "full");
    }
    world.run(0, "verify", "--id=full", "--scratch=" + temp);
  }

  private void damageValueOf(String key) throws IOException {
    try (Stream<Path> files = Files.list(temp.resolve("data/member/store"))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".seg")).toList()) {
        int at = Files.readString(file, ISO_8859_1).indexOf(key);
        if (at >= 0) {
          try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(new byte[] {1}), at + 1_000);
          }
        }
      }
    }
  }
}
