package io.kvorum.server.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.protocol.internal.QuotaChange;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.base.Completion;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.share.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageSharesTest {
  private DirectLog log;
  private StorageShares shares;
  private Executor background = Runnable::run;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    log =
        new DirectLog(
            VersionedStore.open(
                directory, new MvccOptions(0, true, MvccOptions.DEFAULT.failPoint())));
    for (String prefix : List.of("buggy/", "shop/", "team/", "team/a/", "team/b/")) {
      Quota.Builder quota =
          Quota.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setMaxKeys(10);
      log.call(LogRequest.newBuilder().setQuotaChange(QuotaChange.newBuilder().setSet(quota)));
    }
    shares = sharesBefore(log);
  }

  private StorageShares sharesBefore(Proposals next) {
    return new StorageShares(
        next,
        new Ledger(),
        log.store,
        log.machine.quotas(),
        put -> !put.getKey().toStringUtf8().endsWith("denied"),
        new StorageShares.Capacity(() -> 1_000_000, () -> 100_000, () -> 3),
        background);
  }

  @AfterEach
  void stop() {
    log.store.close();
  }

  private DirectLog.Answer<Object> put(String key, int valueBytes) {
    DirectLog.Answer<Object> answer = new DirectLog.Answer<>();
    shares.propose(
        LogRequest.newBuilder()
            .setPut(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]))),
        answer);
    return answer;
  }

  @ParameterizedTest
  @CsvSource({"10000, bytes of history", "1, bytes of key index"})
  void rewritingOneKeyStopsOnlyItsPrefixUntilACompaction(int valueBytes, String resource)
      throws Exception {
    assertThatThrownBy(
            () -> IntStream.range(0, 5_000).forEach(_ -> put("buggy/state", valueBytes).get()))
        .hasMessageContainingAll("the prefix \"buggy/\" may hold at most", resource);
    assertThat(log.machine.quotas().rejections(ByteString.copyFromUtf8("buggy/"))).isOne();
    assertThat(log.store.sizeBytes()).isLessThan(800_000);
    assertThat(log.store.heapBytes()).isLessThan(80_000);
    for (int i = 0; i < 5; i++) {
      assertThat(put("shop/cart", valueBytes).get()).isNotNull();
      assertThat(put("other", valueBytes).get()).isNotNull();
    }

    log.call(
        LogRequest.newBuilder()
            .setCompaction(CompactionRequest.newBuilder().setRevision(log.store.revision())));
    log.store.physicalCompaction().get();
    assertThat(put("buggy/state", valueBytes).get()).isNotNull();
  }

  @Test
  void noPutWaitsForAWalkOfTheIndexOrIsRefusedForAnOutdatedOne() {
    List<Runnable> walks = new ArrayList<>();
    background = walks::add;
    shares = sharesBefore(log);
    IntStream.range(0, 4_700).forEach(_ -> put("buggy/x/state", 1).get());
    assertThat(walks).hasSize(1);
    walks.removeFirst().run();
    IntStream.range(0, 100).forEach(_ -> put("other", 1).get());
    assertThatThrownBy(() -> put("buggy/state", 1).get()).hasMessageContaining("key index");
    walks.removeFirst().run();

    Quota.Builder inner =
        Quota.newBuilder().setPrefix(ByteString.copyFromUtf8("buggy/x/")).setMaxKeys(10);
    log.call(LogRequest.newBuilder().setQuotaChange(QuotaChange.newBuilder().setSet(inner)));
    assertThat(put("buggy/state", 1).get()).isNotNull();
  }

  @Test
  void nestedQuotasEachHaveRoomButOnlyOneShareTogether() {
    for (String prefix : List.of("team/a/", "team/", "team/b/")) {
      put(prefix + "state", 5_000).get();
      put(prefix + "state", 5_000).get();
      put(prefix + "state", 5_000).get();
      assertThatThrownBy(
              () -> IntStream.range(0, 500).forEach(_ -> put(prefix + "state", 5_000).get()))
          .hasMessageContaining('"' + prefix + '"');
    }
    assertThat(log.store.sizeBytes()).isBetween(700_000L, 770_000L);
  }

  @Test
  void writesInProgressCountForEveryMemberUnlessTheyWillBeDenied() {
    shares =
        sharesBefore(
            new Proposals() {
              @Override
              public <T> void propose(LogRequest.Builder request, Completion<T> completion) {}

              @Override
              public void proposeMembership(
                  MembershipChange.Kind kind,
                  long memberId,
                  MemberContext.Builder context,
                  Completion<ResponseHeader> completion) {}
            });

    assertThat(IntStream.range(0, 100).filter(_ -> put("shop/denied", 10_000).isPending()).count())
        .isEqualTo(100);
    assertThat(IntStream.range(0, 100).filter(_ -> put("shop/cart", 10_000).isPending()).count())
        .isEqualTo(25);
  }
}
