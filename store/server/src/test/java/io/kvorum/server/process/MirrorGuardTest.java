package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.base.Await;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Other clients write to the destination of a mirror. */
class MirrorGuardTest {
  private static final String REFUSAL = "has stopped instead of overwriting it";

  @TempDir Path temp;
  private UndoWorld source;
  private UndoWorld destination;

  @BeforeEach
  void start() throws Exception {
    source = new UndoWorld(temp.resolve("source"), "--initial-cluster-token=source");
    destination = new UndoWorld(temp.resolve("destination"));
    source.put("k/a", "old");
  }

  @AfterEach
  void stop() throws Exception {
    source.close();
    destination.close();
  }

  private CommandRun mirror(String flags) {
    return source.run(("mirror --destination=" + destination.member.url + " " + flags).strip());
  }

  private void awaitCopy(String key) throws InterruptedException {
    Await.until("the mirror has copied " + key, () -> !destination.values(key, 0).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "put k/a newer, put k/a stale",
    "put k/a old, put k/a stale",
    "put k/a newer, del k/a",
    "del k/a, put k/a stale",
    "put k/b newer, put k/b stale"
  })
  void aResumedMirrorKeepsANewerWrite(String newer, String stale) throws Exception {
    mirror("--until-caught-up").output();
    source.run(stale).output();
    destination.run(newer).output();
    Map<String, String> before = destination.values("k/", 0);

    assertThat(mirror("--until-caught-up").error(1)).contains(REFUSAL, newer.split(" ")[1]);

    assertThat(destination.values("k/", 0)).isEqualTo(before);
  }

  @Test
  void aWriteIsKeptAlthoughTheMirrorHasWrittenOtherKeysSince() throws Exception {
    try (CommandRun mirror = mirror("")) {
      awaitCopy("k/a");
      destination.put("k/a", "newer");
      source.put("k/b", "other");
      awaitCopy("k/b");

      source.put("k/a", "stale");

      assertThat(mirror.error(1)).contains(REFUSAL);
    }
    assertThat(destination.values("k/a", 0)).containsEntry("k/a", "newer");
  }

  @Test
  void largeRevisionsAndValuesAreCarriedAndGuarded() throws Exception {
    source.put("large", "x".repeat(1_200_000));
    putMany();
    mirror("--until-caught-up").output();
    source.put("large", "y".repeat(1_200_000));
    putMany();
    mirror("--until-caught-up").output();
    source.delete("k/");
    destination.put("k/50", "newer");

    assertThat(mirror("--until-caught-up").error(1)).contains(REFUSAL, "k/50");

    assertThat(destination.values("k/", 0)).containsEntry("k/50", "newer");
  }

  private void putMany() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(copyFromUtf8("k/" + i));
    }
    source.kv.txn(txn.build());
  }

  @Test
  void aKeyThatOneRevisionChangesTwiceIsNoConflict() throws Exception {
    mirror("--until-caught-up").output();
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    var put = txn.addSuccessBuilder().getRequestPutBuilder();
    put.setKey(copyFromUtf8("k/a")).setValue(copyFromUtf8("new"));
    var deletion = txn.addSuccessBuilder().getRequestDeleteRangeBuilder();
    deletion.setKey(copyFromUtf8("k/")).setRangeEnd(copyFromUtf8("\0"));
    source.kv.txn(txn.build());

    mirror("--until-caught-up").output();

    assertThat(destination.values("k/", 0)).isEmpty();
  }

  @Test
  void aKeyWhoseLeaseHasEndedOnBothSidesIsNoConflict() throws Exception {
    var grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build();
    LeaseGrpc.newBlockingStub(source.member.channel).leaseGrant(grant);
    source.put("k/a", "first", 7);
    mirror("--until-caught-up").output();
    source.put("k/a", "second", 7);
    var revoke = LeaseRevokeRequest.newBuilder().setID(7).build();
    LeaseGrpc.newBlockingStub(source.member.channel).leaseRevoke(revoke);
    LeaseGrpc.newBlockingStub(destination.member.channel).leaseRevoke(revoke);

    mirror("--until-caught-up").output();
  }

  @Test
  void aRevisionThatAnEarlierRunHasMadeInPartIsNoConflict() throws Exception {
    mirror("--until-caught-up").output();
    putMany();
    String key = "kvorum.io/mirror";
    destination.put("k/0", "");
    destination.put(key, destination.values(key, 0).get(key));

    mirror("--until-caught-up").output();
  }

  @Test
  void aRepairedKeyIsMirroredAgain() throws Exception {
    mirror("--until-caught-up").output();
    destination.put("k/a", "damaged");
    destination.put("k/a", "old");
    mirror("--until-caught-up").output();
    source.put("k/a", "new");

    mirror("--until-caught-up").output();
  }

  @ParameterizedTest
  @CsvSource({
    "put k/b newer, del k/ --prefix",
    "del k/b, put k/b stale",
    "put k/b newer, put k/b stale"
  })
  void anExactMirrorKeepsANewerWriteAndStops(String newer, String stale) throws Exception {
    source.put("k/b", "old");
    Map<String, String> before;
    try (CommandRun mirror = mirror("--exact")) {
      awaitCopy("k/b");
      destination.run(newer).output();
      before = destination.values("k/", 0);

      source.run(stale).output();

      assertThat(mirror.error(1)).contains("a client has written to it", "save what");
    }
    assertThat(destination.values("k/", 0)).isEqualTo(before);
  }
}
