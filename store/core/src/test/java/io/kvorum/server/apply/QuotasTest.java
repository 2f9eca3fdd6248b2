package io.kvorum.server.apply;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.PutWithLease;
import io.kvorum.protocol.internal.QuotaChange;
import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.StandbyPromotion;
import io.kvorum.protocol.internal.StandbyRequest;
import io.kvorum.protocol.internal.StandbyStart;
import io.kvorum.protocol.v1.KeyUsage;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Membership;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.lease.Lessor;
import io.kvorum.server.quota.QuotaTable;
import io.kvorum.server.quota.Sizes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quotas as the state machine applies them, on a real store. */
@Tag("exhaustive")
class QuotasTest {
  private static final MvccOptions OPTIONS =
      new MvccOptions(0, true, MvccOptions.DEFAULT.failPoint());

  @TempDir Path directory;
  private DirectLog log;

  @BeforeEach
  void start() throws IOException {
    log = open("first");
  }

  @AfterEach
  void stop() {
    log.store.close();
  }

  private DirectLog open(String name) throws IOException {
    return new DirectLog(
        VersionedStore.open(directory.resolve(name), OPTIONS), new Lessor(() -> 0));
  }

  private void quota(String prefix, long maxBytes, long maxKeys) {
    Quota.Builder quota =
        Quota.newBuilder()
            .setPrefix(copyFromUtf8(prefix))
            .setMaxBytes(maxBytes)
            .setMaxKeys(maxKeys);
    log.call(LogRequest.newBuilder().setQuotaChange(QuotaChange.newBuilder().setSet(quota)));
  }

  private static PutRequest.Builder pair(String key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(copyFromUtf8(key))
        .setValue(copyFromUtf8("v".repeat(valueBytes)));
  }

  private static RequestOp putOp(String key, int valueBytes) {
    return RequestOp.newBuilder().setRequestPut(pair(key, valueBytes)).build();
  }

  private static RequestOp deleteOp(String key, String end) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setRangeEnd(copyFromUtf8(end)))
        .build();
  }

  private static RequestOp nested(RequestOp... ops) {
    return RequestOp.newBuilder()
        .setRequestTxn(TxnRequest.newBuilder().addAllSuccess(List.of(ops)))
        .build();
  }

  private void put(String key, int valueBytes) {
    log.call(LogRequest.newBuilder().setPut(pair(key, valueBytes)));
  }

  private void txn(RequestOp... ops) {
    log.call(LogRequest.newBuilder().setTxn(nested(ops).getRequestTxn()));
  }

  private void putWithLease(String key, long lease) {
    log.call(
        LogRequest.newBuilder()
            .setPutWithLease(
                PutWithLease.newBuilder()
                    .setGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(60))
                    .setPut(pair(key, 1).setLease(lease))));
  }

  private KeyUsage usage(String prefix) {
    try (ReadView view = log.store.view()) {
      return Sizes.below(view.sizes(), copyFromUtf8(prefix));
    }
  }

  private void assertRefused(String prefix, Runnable write) {
    long revision = log.store.revision();
    assertThatThrownBy(write::run)
        .hasMessageStartingWith(
            "RESOURCE_EXHAUSTED: kvorum: quota exceeded: the prefix \"" + prefix + "\" is limited");
    assertThat(log.store.revision()).isEqualTo(revision);
  }

  @Test
  void aFullPrefixRefusesNewKeysWhileOthersGoOn() {
    assertThat(log.machine.state().getFeatureLevel()).isZero();
    quota("/a/", 0, 2);
    assertThat(log.machine.state().getFeatureLevel()).isEqualTo(FeatureLevel.STANDBY_AND_QUOTAS);
    put("/a/1", 1);
    put("/a/2", 1);
    assertRefused("/a/", () -> put("/a/3", 1));
    assertThat(log.machine.quotas().rejections(copyFromUtf8("/a/"))).isOne();
    put("/a/2", 1_000);
    put("/a", 1);
    put("/a0", 1);
    txn(deleteOp("/a/1", ""));
    put("/a/3", 1);
    log.call(
        LogRequest.newBuilder()
            .setQuotaChange(QuotaChange.newBuilder().setDelete(copyFromUtf8("/a/"))));
    put("/a/4", 1);
    assertThat(usage("/a/").getKeys()).isEqualTo(3);
  }

  @Test
  void theLimitOnBytesIsExact() {
    put("/b/1", 50);
    long record = usage("/b/").getLiveBytes();
    quota("/a/", 2 * record, 0);
    put("/a/1", 50);
    assertRefused("/a/", () -> put("/a/2", 51));
    put("/a/2", 50);
    assertThat(usage("/a/").getLiveBytes()).isEqualTo(2 * record);
    assertRefused("/a/", () -> put("/a/2", 51));
  }

  @Test
  void writesThatDoNotGrowAPrefixWorkAboveItsLimits() {
    put("/a/1", 50);
    put("/a/2", 50);
    put("/a/3", 50);
    quota("/a/", 1, 1);
    long before = usage("/a/").getLiveBytes();
    // Revisions above 127 take one byte more in a record.
    for (int i = 0; i < 130; i++) {
      put("/a/1", 50);
    }
    txn(deleteOp("/a/2", ""), putOp("/a/4", 50));
    log.grant(7);
    log.call(LogRequest.newBuilder().setPut(pair("/a/4", 0).setIgnoreValue(true).setLease(7)));
    assertThat(usage("/a/").getLiveBytes()).isGreaterThan(before);
    txn(putOp("/a/1", 60), putOp("/a/3", 40));
    assertRefused("/a/", () -> txn(deleteOp("/a/3", ""), putOp("/a/5", 41)));
    txn(deleteOp("/a/", "/a0"));
    assertThat(usage("/a/").getLiveBytes()).isZero();
  }

  @Test
  void aTransactionIsRefusedWholeAndOnlyItsTakenBranchCounts() {
    quota("/a/", 0, 2);
    assertRefused(
        "/a/",
        () ->
            txn(
                putOp("/b/1", 1),
                putOp("/a/1", 1),
                nested(putOp("/a/2", 1), nested(putOp("/a/3", 1)))));
    assertThat(usage("").getKeys()).isZero();
    Compare never = Compare.newBuilder().setKey(copyFromUtf8("absent")).setVersion(1).build();
    log.call(
        LogRequest.newBuilder()
            .setTxn(
                nested(putOp("/a/1", 1), putOp("/a/2", 1), putOp("/a/3", 1))
                    .getRequestTxn()
                    .toBuilder()
                    .addCompare(never)
                    .addFailure(putOp("/a/1", 1))));
    assertThat(usage("").getKeys()).isOne();
  }

  @Test
  void overlappingDeletesAndPutsAreCountedOnce() {
    put("/a/1", 1);
    put("/a/2", 1);
    quota("/a/", 0, 2);
    assertRefused(
        "/a/",
        () ->
            txn(deleteOp("/a/1", ""), deleteOp("/a/", "/a/2"), putOp("/a/3", 1), putOp("/a/4", 1)));
    assertRefused("/a/", () -> txn(deleteOp("/a/2", "\0"), putOp("/a/2", 1), putOp("/a/3", 1)));
    txn(nested(putOp("/a/3", 1)), nested(deleteOp("/a/3", "")));
    assertThat(usage("/a/").getKeys()).isEqualTo(2);
  }

  @Test
  void aWriteMustFitEveryQuotaThatCoversIt() {
    quota("", 0, 5);
    quota("/a/", 0, 3);
    quota("/a/b/", 0, 1);
    quota("/a/b/c/", 0, 9);
    put("/a/b/c/1", 1);
    assertRefused("/a/b/", () -> put("/a/b/c/2", 1));
    assertRefused("/a/b/", () -> put("/a/b/d", 1));
    put("/a/c", 1);
    put("/a/", 1);
    assertRefused("/a/", () -> put("/a/d", 1));
    assertRefused("/a/b/", () -> txn(deleteOp("/a/c", ""), putOp("/a/b/d", 1)));
    put("/", 1);
    put("z", 1);
    assertRefused("", () -> put("zz", 1));
  }

  @Test
  void aRefusedPutWithLeaseGrantsNoLeaseAndARevocationMakesRoom() {
    quota("/a/", 0, 1);
    putWithLease("/a/1", 1);
    assertRefused("/a/", () -> putWithLease("/a/2", 2));
    assertThat(log.leases.contains(2)).isFalse();
    log.call(LogRequest.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)));
    putWithLease("/a/2", 2);
  }

  @Test
  void aStandbyCountsItsSourcesRowsAndRefusesWritesOnlyAfterItsPromotion() {
    standby(
        StandbyRequest.newBuilder()
            .setStart(StandbyStart.newBuilder().setRevision(1).setSourceCluster(7)));
    quota("/a/", 0, 1);
    SourceChanges.Builder changes = SourceChanges.newBuilder();
    for (int revision = 2; revision <= 3; revision++) {
      changes
          .addRowsBuilder()
          .getPairBuilder()
          .setKey(copyFromUtf8("/a/" + revision))
          .setCreateRevision(revision)
          .setModRevision(revision)
          .setVersion(1);
    }
    standby(StandbyRequest.newBuilder().setChanges(changes));
    assertThat(usage("/a/").getKeys()).isEqualTo(2);
    assertThat(usage("/a/").getLiveBytes())
        .isEqualTo(2L * changes.getRows(0).getPair().getSerializedSize());
    standby(StandbyRequest.newBuilder().setPromote(StandbyPromotion.newBuilder().setForce(true)));
    assertRefused("/a/", () -> put("/a/4", 1));
  }

  private void standby(StandbyRequest.Builder request) {
    log.call(LogRequest.newBuilder().setStandby(request));
  }

  @Test
  void quotasCanBeSetDuringAnAlarmUpToTheirMaximumNumber() {
    log.call(
        LogRequest.newBuilder()
            .setAlarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setAlarm(AlarmType.NOSPACE)));
    for (int i = 0; i < QuotaTable.QUOTAS_MAX; i++) {
      quota(i + "/", 0, 1);
    }
    assertThatThrownBy(() -> quota("more/", 0, 1)).hasMessageStartingWith("FAILED_PRECONDITION");
    quota("5/", 0, 2);
    assertThat(log.machine.state().getQuotasList()).hasSize(QuotaTable.QUOTAS_MAX);
  }

  @Test
  void membersDecideAlikeAfterRestartsDefragmentationAndASnapshot() throws IOException {
    long seed = Long.getLong("kvorum.seed", 33);
    Random random = new Random(seed);
    quota("/", 5_000, 0);
    quota("/0/", 0, 10);
    quota("/1/", 1_200, 0);
    int refused = randomWrites(random, 1_000);
    SnapshotMeta half = checkpoint(log);
    try (SnapshotFiles snapshot = log.store.snapshot()) {
      ship(snapshot, directory.resolve("received"));
    }
    refused += randomWrites(random, 1_000);
    assertThat(refused).as("seed %s", seed).isBetween(100, 1_500);

    DirectLog installed = open("installed");
    try (MvccStore store = installed.store) {
      installed.machine.install(half, directory.resolve("received"));
      DirectLog.replay(log.entries, installed.machine, 1_000);
      assertSameState(installed.machine, store);
    }
    List<Entry> entries = log.entries;
    for (int end : List.of(300, 700, 1_500, entries.size())) {
      DirectLog restarted = open("restarted");
      try (MvccStore store = restarted.store) {
        store.defragment().join();
        DirectLog.replay(entries.subList(0, end), restarted.machine, 7);
        checkpoint(restarted);
        if (end == entries.size()) {
          assertSameState(restarted.machine, store);
        }
      }
    }
  }

  /** Returns how many writes a quota refused. */
  private int randomWrites(Random random, int count) {
    int refused = 0;
    for (int i = 1; i <= count; i++) {
      String key = "/" + random.nextInt(3) + "/" + (10 + random.nextInt(30));
      try {
        switch (random.nextInt(8)) {
          case 0 -> txn(deleteOp(key, ""));
          case 1 ->
              txn(deleteOp(key + "0", key.substring(0, 4) + "9"), putOp(key, random.nextInt(300)));
          default -> put(key, random.nextInt(200));
        }
      } catch (StatusRuntimeException overQuota) {
        assertThat(overQuota.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        refused++;
      }
      assertThat(usage("/0/").getKeys()).isLessThanOrEqualTo(10);
      if (i % 150 == 0) {
        log.call(
            LogRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(log.store.revision())));
      }
    }
    return refused;
  }

  private static SnapshotMeta checkpoint(DirectLog member) throws IOException {
    return member.machine.checkpoint(
        new SnapshotMeta(member.machine.appliedIndex(), 1, Membership.EMPTY));
  }

  private static void ship(SnapshotFiles snapshot, Path into) throws IOException {
    Files.createDirectories(into);
    for (SnapshotFiles.Entry file : snapshot.entries()) {
      try (FileChannel out =
          FileChannel.open(
              into.resolve(file.name()), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        ByteBuffer part = ByteBuffer.allocate(8_192);
        for (long at = 0; snapshot.read(file.name(), at, part.clear()) >= 0; at += part.limit()) {
          out.write(part.flip());
        }
      }
    }
  }

  private void assertSameState(Machine machine, MvccStore store) {
    assertThat(machine.state()).isEqualTo(log.machine.state());
    try (ReadView expected = log.store.view();
        ReadView actual = store.view()) {
      assertThat(actual.hash(0)).isEqualTo(expected.hash(0));
      assertThat(actual.sizes().of(null, null).liveBytes()).isEqualTo(usage("").getLiveBytes());
    }
  }
}
