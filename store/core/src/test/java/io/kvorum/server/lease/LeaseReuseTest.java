package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.PutWithLease;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.server.apply.Requests;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the leader decides about a lease never reaches a later lease with the same id. */
class LeaseReuseTest {
  private static final LeaseGrantRequest GRANT =
      LeaseGrantRequest.newBuilder().setID(1).setTTL(5_000).build();

  private final LeaseRig rig = new LeaseRig();

  private static LogRequest.Builder grant(boolean withPut) {
    return withPut
        ? LogRequest.newBuilder()
            .setPutWithLease(
                PutWithLease.newBuilder()
                    .setGrant(GRANT)
                    .setPut(Requests.put("key", "v").setLease(1)))
        : LogRequest.newBuilder().setLeaseGrant(GRANT);
  }

  private void reuseDuring(long millis, boolean applied, boolean withPut) {
    rig.holdProposals = !applied;
    rig.beforeAppend =
        () -> {
          rig.ask(LogRequest.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)));
          rig.ask(grant(withPut));
        };
    rig.pass(millis);
    applyAll();
  }

  private void applyAll() {
    while (!rig.held.isEmpty()) {
      rig.applyNext();
    }
    rig.holdProposals = false;
  }

  @ParameterizedTest
  @CsvSource({
    "false,false,false",
    "false,true,false",
    "true,false,false",
    "true,true,false",
    "false,false,true"
  })
  void anExpirySparesTheNewLeaseAndStillEndsTheOthers(
      boolean batching, boolean applied, boolean withPut) {
    rig.batching = batching;
    rig.lead(2);
    rig.grant(1, 2);
    rig.grant(2, 2);
    reuseDuring(2_500, applied, withPut);
    rig.pass(2_000);
    assertThat(rig.lessor.ttls()).isEqualTo(Map.of(1L, GRANT.getTTL()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCheckpointDoesNotShortenTheNewLease(boolean applied) {
    rig.lead(2);
    rig.grant(1, 310);
    reuseDuring(300_500, applied, false);
    rig.lead(3);
    rig.pass(20_000);
    assertThat(rig.lessor.ttl(1)).isEqualTo(GRANT.getTTL());
  }

  @Test
  void theRetryOfAnExpiryThatTimedOutSparesTheNewLease() {
    rig.lead(2);
    rig.grant(1, 2);
    rig.holdProposals = true;
    rig.pass(2_500);
    rig.timeOutHeld();
    rig.ask(grant(false));
    rig.pass(2_000);
    applyAll();
    assertThat(rig.lessor.ttl(1)).isEqualTo(GRANT.getTTL());
  }

  @Test
  void aGrantWaitsOnlyWhileItsIdIsBeingRevoked() {
    byte[] grant = grant(false).build().toByteArray();
    rig.lead(2);
    rig.grant(1, 2);
    assertThat(rig.guard.delays(grant)).isFalse();
    rig.holdProposals = true;
    rig.pass(2_500);
    assertThat(rig.guard.delays(grant)).isTrue();
    applyAll();
    assertThat(rig.guard.delays(grant)).isFalse();
  }

  @Test
  void aGrantThatWasLostWithItsTermPreventsNoExpiry() {
    rig.lead(2);
    rig.grant(1, 2);
    rig.guard.appended(
        new Entry(2, 100, EntryType.NORMAL, 0, grant(false).build().toByteArray()), 1);
    rig.lead(4);
    rig.put("key", 1);
    rig.pass(4_000);
    assertThat(rig.exists("key")).isFalse();
  }
}
