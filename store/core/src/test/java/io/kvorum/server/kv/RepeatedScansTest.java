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
      (int) (RepeatedScans.PASSES_MAX + RepeatedScans.EXTRA_KEYS_MAX / KEYS);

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
      return new RepeatedScans(txn.build()).check(view, "batch");
    }
  }

  @Test
  void everyKindOfScanCountsAndOverlappingKeysCountOnceForTheLimit() {
    for (RequestOp.Builder scan :
        List.of(
            op(range("k", "\0")),
            op(range("k", "l").setLimit(1).setMaxModRevision(1)),
            op(range("k", "l").setLimit(1).setSortTarget(RangeRequest.SortTarget.VALUE)),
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
  void deletedKeysCountAtTheirRevision() {
    long before = store.revision();
    var _ = server.kv().deleteRange(delete("k", "l").build());
    assertThat(check(times(PASSES + 1, op(range("k", "l").setRevision(before)))).isOk()).isFalse();
    assertThat(check(times(PASSES + 1, op(range("k", "l").setRevision(before + 9)))))
        .isEqualTo(Status.OK);
  }

  @Test
  void withoutSharesNothingIsRefused() {
    TxnRequest txn = times(PASSES + 1, op(range("k", "l").setMaxModRevision(1))).build();
    assertThat(server.kv().txn(txn).getResponsesCount()).isEqualTo(PASSES + 1);
  }

  @Test
  void manyNestedGetsAreTooManyForTheRaftThread() {
    TxnRequest.Builder gets = times(40, op(range("k")));
    assertThat(TxnKind.isSmall(gets.build())).isTrue();
    assertThat(TxnKind.isSmall(times(40, op(gets)).build())).isFalse();
  }
}
