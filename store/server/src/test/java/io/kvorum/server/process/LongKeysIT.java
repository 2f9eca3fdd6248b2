package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys that fit the heap only because they share a long prefix. */
class LongKeysIT {
  @TempDir Path temp;

  @Test
  void aMemberRestartsWithTheKeysThatItHasAccepted() throws Exception {
    int keys = 9_000;
    int keysPerTxn = 200;
    try (SmallHeapMember member = new SmallHeapMember(temp)) {
      for (int first = 0; first < keys; first += keysPerTxn) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = first; i < first + keysPerTxn; i++) {
          txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(4_000, i)));
        }
        member.kv().txn(txn.build());
      }
      member.processes.stop(0);
      member.start();
      assertThat(member.count("k")).isEqualTo(keys);
      member.assertUnharmed();
    }
  }

  @Test
  void aShortKeyIsPutBesideVeryLongOnesAndAllAreDeleted() throws Exception {
    int keys = 60;
    try (SmallHeapMember member = new SmallHeapMember(temp)) {
      for (int i = 0; i < keys; i++) {
        member.kv().put(put(700_000, i));
      }
      member.kv().put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
      member.processes.kill(0);
      member.start();
      assertThat(member.kv().deleteRange(SmallHeapMember.delete("k").build()).getDeleted())
          .isEqualTo(keys);
      member.assertUnharmed();
    }
  }

  private static PutRequest put(int prefixBytes, int number) {
    ByteString key = SmallHeapMember.key("k/" + "p".repeat(prefixBytes), number);
    return PutRequest.newBuilder().setKey(key).build();
  }
}
