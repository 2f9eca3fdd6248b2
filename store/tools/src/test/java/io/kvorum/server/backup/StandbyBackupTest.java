package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.StoredStandby;
import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.protocol.v1.StandbyStatusRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.Await;
import io.kvorum.server.offline.ExportCommand;
import io.kvorum.server.offline.ImportCommand;
import io.kvorum.server.runtime.FixedAddressMembers;
import io.kvorum.server.runtime.LoneMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Backups of a standby, whose log entries make many revisions or skip some. */
@Tag("integration")
class StandbyBackupTest {
  @TempDir Path temp;
  private final FixedAddressMembers address = new FixedAddressMembers();
  private BackupWorld world;
  private int outputs;

  @BeforeEach
  void createWorld() {
    world = new BackupWorld(temp.resolve("repository"));
  }

  private FixedAddressMembers.Running standbyOf(LoneMember source) throws Exception {
    return address.start(temp.resolve("standby"), "--standby-of=" + source.url);
  }

  private static void awaitRevision(FixedAddressMembers.Running standby, long revision)
      throws Exception {
    var calls = StandbyGrpc.newBlockingStub(standby.channel());
    Await.until(
        "the standby follows at revision " + revision,
        () -> {
          var response = calls.status(StandbyStatusRequest.getDefaultInstance());
          return response.getStatus().getState() == StandbyStatus.State.FOLLOWING
              && response.getHeader().getRevision() == revision;
        });
  }

  private static void put(LoneMember source, String prefix, int keys) {
    for (int i = 0; i < keys; i++) {
      BackupWorld.put(source.channel, prefix + i, 10);
    }
  }

  private void backup(String id, String type) {
    world.run(0, "backup", "--endpoints=" + address.clientUrl, "--id=" + id, "--type=" + type);
    world.run(0, "verify", "--id=" + id, "--scratch=" + temp);
  }

  private JsonObject restore(int code, long revision) {
    return world.run(
        code, address.restore(temp.resolve("restored" + outputs++), "--revision=" + revision));
  }

  @Test
  void aChainRestoresEveryRevisionOfALargeEntryAndContinuesAcrossGaps() throws Exception {
    Map<Long, Long> hashes = new TreeMap<>();
    long promoted;
    try (LoneMember source = new LoneMember(temp.resolve("source"))) {
      put(source, "first", 1);
      try (var standby = standbyOf(source)) {
        awaitRevision(standby, 2);
        backup("full", "full");
      }
      put(source, "missed", 20);
      try (var standby = standbyOf(source)) {
        awaitRevision(standby, 22);
        backup("busy", "delta");
      }
      for (long revision = 2; revision <= 22; revision++) {
        hashes.put(revision, BackupWorld.hash(source.channel, revision));
      }
      put(source, "compacted", 20);
      KVGrpc.newBlockingStub(source.channel)
          .compact(CompactionRequest.newBuilder().setRevision(40).build());
      hashes.put(42L, BackupWorld.hash(source.channel, 0));
      try (var standby = standbyOf(source)) {
        awaitRevision(standby, 42);
        backup("reseeded", "delta");
        StandbyGrpc.newBlockingStub(standby.channel())
            .promote(PromoteRequest.newBuilder().setForce(true).build());
        promoted = BackupWorld.put(standby.channel(), "promoted", 10);
        hashes.put(promoted, BackupWorld.hash(standby.channel(), 0));
        backup("promoted", "delta");
      }
    }
    hashes.forEach((revision, hash) ->
        assertThat(restore(0, revision).get("contentHash").getAsLong())
            .as("revision " + revision)
            .isEqualTo(hash));
    world.run(0, "restore", "--revision=22", "--data-dir=" + temp.resolve("bumped"));
    try (LoneMember restored = new LoneMember(temp.resolve("bumped"))) {
      assertThat(BackupWorld.put(restored.channel, "restored", 10))
          .as("a restore begins above the revisions of the promotion")
          .isGreaterThan(promoted);
    }
    for (long skipped : List.of(23L, 41L, 43L, promoted - 2)) {
      assertThat(restore(1, skipped).toString())
          .contains("NotFound", "was never at revision " + skipped);
    }
  }

  @Test
  void theMiddleOfAReseedIsExportedAndRestoredAsTheOldCopy() throws Exception {
    LoneMember source = new LoneMember(temp.resolve("source"));
    List<?> oldCopy;
    try (source;
        var standby = standbyOf(source)) {
      put(source, "key", 3);
      awaitRevision(standby, 4);
      oldCopy = BackupWorld.everything(standby.channel(), 0);
      backup("before", "full");
    }
    interruptReseed();
    exportHas(oldCopy);
    try (var standby = standbyOf(source)) {
      backup("logged", "delta");
      assertThat(BackupWorld.everything(standby.channel(), 0)).isEqualTo(oldCopy);
    }
    // The stop has put the staged rows into a checkpoint.
    try (MvccStore store =
        VersionedStore.open(temp.resolve("standby/member/store"), MvccOptions.DEFAULT)) {
      assertThat(
              MachineState.parseFrom(store.checkpoint().machineState())
                  .getStandby()
                  .getSeedPosition()
                  .getMain())
          .isEqualTo(9);
    }
    exportHas(oldCopy);
    try (var _ = standbyOf(source)) {
      backup("checkpointed", "full");
    }
    for (String id : List.of("logged", "checkpointed")) {
      Path directory = temp.resolve(id);
      world.run(0, address.restore(directory, "--id=" + id));
      servesOnly(directory, oldCopy);
    }
  }

  /** Appends what a standby has logged when it dies after the first rows of a reseed. */
  private void interruptReseed() throws IOException {
    StoredStandby stored;
    try (MvccStore store =
        VersionedStore.open(temp.resolve("standby/member/store"), MvccOptions.DEFAULT)) {
      stored = MachineState.parseFrom(store.checkpoint().machineState()).getStandby();
    }
    LogRequest.Builder request = LogRequest.newBuilder();
    SourceChanges.Builder rows =
        request.getStandbyBuilder().setSession(stored.getSession()).getSeedRowsBuilder();
    rows.addRowsBuilder()
        .setDelete(true)
        .getPairBuilder()
        .setKey(ByteString.copyFromUtf8("key0"))
        .setModRevision(7);
    rows.addRowsBuilder()
        .getPairBuilder()
        .setKey(ByteString.copyFromUtf8("staged"))
        .setModRevision(9)
        .setCreateRevision(9)
        .setVersion(1);
    try (SegmentedLog log =
        SegmentedLog.open(temp.resolve("standby/member/log"), LogOptions.defaults())) {
      log.append(
          log.hardState(),
          List.of(
              new Entry(
                  log.last().term(),
                  log.lastIndex() + 1,
                  EntryType.NORMAL,
                  System.currentTimeMillis(),
                  request.build().toByteArray())));
      log.sync();
    }
  }

  private void exportHas(List<?> keys) throws Exception {
    Path directory = temp.resolve("imported" + outputs++);
    String file = directory + ".db";
    assertThat(
            new CommandLine(new ExportCommand(System.out, System.err))
                .execute(temp.resolve("standby").toString(), file))
        .isZero();
    assertThat(
            new CommandLine(new ImportCommand(System.out, System.err, Map.of()))
                .execute(file, "--data-dir=" + directory))
        .isZero();
    servesOnly(directory, keys);
  }

  private void servesOnly(Path directory, List<?> keys) throws Exception {
    try (var member = address.start(directory)) {
      assertThat(BackupWorld.everything(member.channel(), 0)).isEqualTo(keys);
      BackupWorld.put(member.channel(), "next", 1);
      assertThat(BackupWorld.everything(member.channel(), 0)).hasSize(keys.size() + 1);
    }
  }
}
