package io.kvorum.server.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Only the disk readers wait for a value that is not in the page cache. */
class ColdReadsTest {
  /** More than a selection holds on the heap, so that a list is read twice. */
  private static final int KEYS = 2_100;

  private ColdStore cold;
  private KvServer server;

  @BeforeEach
  void fill(@TempDir Path directory) throws IOException {
    try (MvccStore store = VersionedStore.open(directory, MvccOptions.DEFAULT)) {
      for (int i = 0; i < KEYS; i++) {
        WriteTxn txn = store.begin();
        txn.put(key(i).toByteArray(), put(i).getValue().toByteArray(), 0);
        txn.end();
      }
      store.checkpoint(0, 0, new byte[0]);
    }
    cold = new ColdStore(VersionedStore.open(directory, MvccOptions.DEFAULT));
    server = new KvServer(cold.store);
  }

  @AfterEach
  void stop() {
    server.close();
    cold.store.close();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k%05d".formatted(number));
  }

  private static PutRequest.Builder put(int number) {
    return PutRequest.newBuilder().setKey(key(number)).setValue(key(KEYS - number));
  }

  private static RangeRequest.Builder get(int number) {
    return RangeRequest.newBuilder().setKey(key(number));
  }

  private static RangeRequest.Builder list() {
    return get(0).setRangeEnd(key(KEYS));
  }

  private static TxnRequest.Builder txn(RangeRequest range) {
    return TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(range));
  }

  private static Compare.Builder valueOf(int number) {
    return Compare.newBuilder()
        .setKey(key(number))
        .setTarget(Compare.CompareTarget.VALUE)
        .setValue(key(KEYS - number));
  }

  private List<Object> stream(RangeRequest request) {
    List<Object> pieces = new ArrayList<>();
    server.kv().rangeStream(request).forEachRemaining(pieces::add);
    return pieces;
  }

  private void assertReadsOnDiskReaders(Supplier<?> read) {
    cold.evict();
    Object fromDisk = read.get();
    assertThat(cold.diskReadThreads).isNotEmpty().containsOnly(KvServer.DISK_READER);
    assertThat(fromDisk).isEqualTo(read.get());
  }

  @Test
  void everyKindOfReadGivesTheSameResponseFromTheDisk() {
    for (RangeRequest.Builder builder :
        List.of(
            get(7),
            list(),
            list().setLimit(500),
            list().setMinModRevision(100),
            list().setLimit(3).setSortOrder(RangeRequest.SortOrder.DESCEND),
            list().setKeysOnly(true).setSortTarget(RangeRequest.SortTarget.VALUE))) {
      for (boolean serializable : List.of(true, false)) {
        RangeRequest request = builder.setSerializable(serializable).build();
        assertReadsOnDiskReaders(() -> server.kv().range(request));
        assertReadsOnDiskReaders(() -> server.kv().txn(txn(request).build()));
      }
    }
    assertReadsOnDiskReaders(() -> stream(list().build()));
    assertReadsOnDiskReaders(() -> stream(list().setSerializable(true).build()));
    assertReadsOnDiskReaders(
        () -> stream(list().setSortTarget(RangeRequest.SortTarget.MOD).build()));
    assertReadsOnDiskReaders(
        () -> server.kv().txn(TxnRequest.newBuilder().addCompare(valueOf(9)).build()));
  }

  @Test
  void aWriteLoadsTheValuesThatItReadsBeforeItIsProposed() {
    long before = cold.store.revision();
    server.kv().put(put(1).setPrevKv(true).build());
    server.kv().deleteRange(DeleteRangeRequest.newBuilder().setKey(key(2)).setPrevKv(true).build());
    RequestOp write = RequestOp.newBuilder().setRequestPut(put(3)).build();
    server.kv().txn(txn(get(4).build()).addSuccess(write).build());
    server.kv().txn(TxnRequest.newBuilder().addCompare(valueOf(5)).addSuccess(write).build());

    assertThat(cold.diskReadThreads).hasSize(4).containsOnly(KvServer.DISK_READER);
    assertThat(cold.store.revision()).as("each write is applied once").isEqualTo(before + 4);
  }

  @Test
  void aWriteAlsoLoadsTheValuesOfRangesAndNestedComparisons() {
    RequestOp write = RequestOp.newBuilder().setRequestPut(put(0)).build();
    Compare.Builder hundred =
        valueOf(1)
            .setKey(key(100))
            .setRangeEnd(key(200))
            .setResult(Compare.CompareResult.NOT_EQUAL);
    server.kv().txn(TxnRequest.newBuilder().addCompare(hundred).addSuccess(write).build());
    server.kv().txn(txn(list().setKey(key(300)).setLimit(2).build()).addSuccess(write).build());
    TxnRequest.Builder nested = TxnRequest.newBuilder().addCompare(valueOf(400)).addSuccess(write);
    server
        .kv()
        .txn(
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                .build());
    assertThat(cold.diskReadThreads).hasSize(103).containsOnly(KvServer.DISK_READER);
  }

  @Test
  void onlyTheValuesOfTheResponseAreRead() {
    server.kv().range(list().setKeysOnly(true).build());
    server.kv().range(list().setCountOnly(true).build());
    stream(list().setKeysOnly(true).build());
    // This is how kube-apiserver updates an object.
    server
        .kv()
        .txn(
            TxnRequest.newBuilder()
                .addCompare(
                    Compare.newBuilder()
                        .setKey(key(0))
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(2))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(0)))
                .addFailure(RequestOp.newBuilder().setRequestRange(get(0)))
                .build());
    assertThat(cold.diskReadThreads).isEmpty();

    assertThat(server.kv().range(list().setMinModRevision(KEYS).build()).getKvsCount())
        .isEqualTo(3);
    assertThat(cold.diskReadThreads).hasSize(3);
  }

  @Test
  void aListRequestsManyRecordsAtOnce() {
    server.kv().range(list().setLimit(600).build());
    assertThat(cold.prefetchSizes).containsExactly(512, 88);
  }

  @Test
  void coldReadsWaitTogetherWhileWarmOnesAndWritesGoOn() throws Exception {
    server.kv().range(get(0).build());
    Semaphore waiting = new Semaphore(0);
    Semaphore disk = new Semaphore(0);
    cold.duringDiskRead =
        () -> {
          waiting.release();
          disk.acquireUninterruptibly();
        };
    var gets =
        IntStream.rangeClosed(1, 3)
            .mapToObj(i -> KVGrpc.newFutureStub(server.channel).range(get(i).build()))
            .toList();
    var pieces = server.kv().rangeStream(get(10).setRangeEnd(key(11)).build());
    try {
      assertThat(waiting.tryAcquire(4, 20, TimeUnit.SECONDS)).isTrue();
      assertThat(server.kv().range(get(0).build()).getCount()).isEqualTo(1);
      server.kv().put(put(1).build());
    } finally {
      disk.release(KEYS);
    }
    for (var get : gets) {
      assertThat(get.get(20, TimeUnit.SECONDS).getCount()).isEqualTo(1);
    }
    assertThat(pieces.next().getRangeResponse().getKvsCount()).isEqualTo(1);
  }
}
