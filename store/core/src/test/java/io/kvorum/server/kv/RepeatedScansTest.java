package io.kvorum.server.kv;

import static io.kvorum.server.apply.Requests.bytes;
import static io.kvorum.server.apply.Requests.delete;
import static io.kvorum.server.apply.Requests.op;
import static io.kvorum.server.apply.Requests.put;
import static io.kvorum.server.apply.Requests.range;
import static io.kvorum.server.apply.Requests.then;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepeatedScansTest {
  private static final int KEYS = 1_000;
  private static final int PASSES =
      (int) (RepeatedScans.PASSES_MAX + RepeatedScans.EXTRA_KEYS_WITH_SHARES / KEYS);

  private MvccStore store;
  private KvServer server;

  @BeforeEach
  void fill(@TempDir Path directory) throws Exception {
    store =
        VersionedStore.open(directory, new MvccOptions(0, true, MvccOptions.DEFAULT.failPoint()));
    server = new KvServer(store);
    for (int digit = 0; digit < 10; digit++) {
      TxnRequest.Builder txn = then();
      for (int i = 0; i < KEYS / 10; i++) {
        txn.addSuccess(op(put("k" + digit + "/" + i, "v")));
      }
      var _ = server.kv().txn(txn.build());
    }
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
    store.close();
  }

  private static TxnRequest.Builder times(int count, RequestOp.Builder op) {
    return then().addAllSuccess(Collections.nCopies(count, op.build()));
  }

  private Status check(TxnRequest.Builder txn) {
    try (ReadView view = store.view()) {
      return new RepeatedScans(txn.build()).check(view, "batch", true);
    }
  }

  @Test
  void everyKindOfScanCountsAndOverlappingKeysCountOnceForTheLimit() {
    for (RequestOp.Builder scan :
        List.of(
            op(range("k", "\0")),
            op(range("k", "l").setLimit(1).setMaxModRevision(1)),
            op(range("k", "l").setLimit(1).setSortTarget(RangeRequest.SortTarget.MOD)),
            op(range("k", "l").setCountOnly(true).setRevision(2)),
            op(range("k", "l").setLimit(1).setRevision(2)),
            op(then().addFailure(op(delete("k", "l")))),
            op(then(op(range("k5", "l")), op(range("k", "k5")))),
            op(
                then()
                    .addCompare(
                        Compare.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")))))) {
      assertThat(check(times(PASSES, scan))).isEqualTo(Status.OK);
      assertThat(check(times(PASSES + 1, scan)).getDescription())
          .contains("the user \"batch\" may scan at most 104000 keys", "have 105000");
    }
  }

  @Test
  void pagesCountsAndSingleKeysAreNoScans() {
    var cheap =
        then(
            op(range("k", "l").setLimit(10)),
            op(range("k", "l").setCountOnly(true)),
            op(range("k")));
    assertThat(check(times(2 * PASSES, op(cheap)))).isEqualTo(Status.OK);
  }

  @Test
  void deletedKeysCountUntilTheyAreCompacted() {
    long before = store.revision();
    long deleted = server.kv().deleteRange(delete("k", "l").build()).getHeader().getRevision();
    var scans =
        List.of(
            op(range("k", "l").setRevision(before)),
            op(range("k", "l").setLimit(1)),
            op(delete("k", "l")));
    for (RequestOp.Builder scan : scans) {
      assertThat(check(times(PASSES, scan))).isEqualTo(Status.OK);
      assertThat(check(times(PASSES + 1, scan)).getDescription()).contains("have 105000");
    }
    long later = server.kv().put(put("z", "").build()).getHeader().getRevision();
    assertThat(later).isGreaterThan(deleted);
    var _ =
        server
            .kv()
            .compact(CompactionRequest.newBuilder().setRevision(later).setPhysical(true).build());
    var _ = server.kv().put(put("z", "").build());
    assertThat(check(times(PASSES + 1, scans.getLast()))).isEqualTo(Status.OK);
  }

  @Test
  void theTransactionsOwnPutsCount() {
    TxnRequest.Builder txn = times(PASSES, op(range("p", "q").setMaxModRevision(1)));
    for (int i = 0; i < KEYS; i++) {
      txn.addSuccess(op(put("p" + i, ""))).addSuccess(op(put("q" + i, "")));
    }
    assertThat(check(txn)).isEqualTo(Status.OK);
    assertThat(check(txn.addSuccess(op(delete("p", "q")))).getDescription())
        .contains("have 105000");
  }

  @Test
  void aPageAfterTheTransactionsOwnDeleteVisitsAllKeys() {
    TxnRequest.Builder txn = times(PASSES, op(range("k", "l").setLimit(1)));
    assertThat(check(txn.addSuccess(0, op(delete("k", "l")))).getDescription())
        .contains("have 105000");
  }

  @Test
  void largeValuesCountWhenTheyAreCompared() {
    var _ = server.kv().put(put("v", "x".repeat(KEYS * RepeatedScans.VALUE_BYTES_PER_KEY)).build());
    var value = Compare.newBuilder().setKey(bytes("v")).setTarget(Compare.CompareTarget.VALUE);
    var sorted = range("v", "w").setSortTarget(RangeRequest.SortTarget.VALUE).setKeysOnly(true);
    for (RequestOp.Builder scan : List.of(op(then().addCompare(value)), op(sorted))) {
      assertThat(check(times(PASSES - 1, scan))).isEqualTo(Status.OK);
      assertThat(check(times(PASSES, scan)).isOk()).isFalse();
    }
  }

  @Test
  void rangesMayOverlapOnlySoOftenEvenIfTheyHaveNoKeysYet() {
    RequestOp.Builder scan = op(delete("x", "y"));
    assertThat(check(times(RepeatedScans.OVERLAP_MAX - 1, scan))).isEqualTo(Status.OK);
    TxnRequest.Builder atTheLimit = times(RepeatedScans.OVERLAP_MAX, scan);
    assertThat(check(atTheLimit.addSuccess(op(delete("y", "\0"))))).isEqualTo(Status.OK);
    assertThat(check(atTheLimit.addSuccess(op(delete("x5", "x6")))).getDescription())
        .contains("more than 1024 of its ranges");
  }

  @Test
  void withoutSharesTheLimitIsTenMillionKeysMore() {
    TxnRequest txn = times(PASSES + 1, op(range("k", "l").setMaxModRevision(1))).build();
    assertThat(server.kv().txn(txn).getResponsesCount()).isEqualTo(PASSES + 1);
    int passes = RepeatedScans.PASSES_MAX + 1_000;
    TxnRequest.Builder tenThousandKeys = times(passes - 1, op(delete("k", "\0")));
    for (int i = 0; i < 9 * KEYS; i++) {
      tenThousandKeys.addSuccess(op(put("p" + i, "")));
    }
    try (ReadView view = store.view()) {
      for (int scans = passes - 1; scans <= passes + 1; scans++) {
        assertThat(new RepeatedScans(tenThousandKeys.build()).check(view, "", false).isOk())
            .isEqualTo(scans <= passes);
        tenThousandKeys.addSuccess(op(delete("k", "\0")));
      }
    }
  }

  @Test
  void withoutSharesScansThatReadEachRecordHaveALowerLimit() {
    int passes = RepeatedScans.PASSES_MAX + 500;
    var compare = Compare.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l"));
    try (ReadView view = store.view()) {
      for (RequestOp.Builder scan :
          List.of(
              op(range("k", "l").setLimit(1).setSortOrder(RangeRequest.SortOrder.DESCEND)),
              op(range("k", "l").setLimit(1).setMinModRevision(1)),
              op(range("k", "l").setKeysOnly(true)),
              op(then().addCompare(compare)))) {
        assertThat(new RepeatedScans(times(passes, scan).build()).check(view, "", false))
            .isEqualTo(Status.OK);
        assertThat(
                new RepeatedScans(times(passes + 1, scan).build())
                    .check(view, "", false)
                    .getDescription())
            .contains("transaction scans too much", "at most 504000 keys", "have 505000");
      }
    }
  }

  @Test
  void manyNestedGetsAreTooManyForTheRaftThread() {
    TxnRequest.Builder gets = times(40, op(range("k")));
    assertThat(TxnKind.isSmall(gets.build())).isTrue();
    assertThat(TxnKind.isSmall(times(40, op(gets)).build())).isFalse();
  }
}
