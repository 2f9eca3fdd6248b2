package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.LogRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LeaseKeeperTest {
  private final LeaseRig rig = new LeaseRig();

  @Test
  void becomesPrimaryOnlyAfterALinearizableRead() {
    rig.grant(1, 2);
    rig.readsFail = EtcdError.TIMED_OUT;
    rig.lead(2);
    rig.pass(60_000);
    assertThat(rig.lessor.primary()).isFalse();
    assertThat(rig.revocations()).isZero();
    rig.readsFail = null;
    rig.keeper.check();
    assertThat(rig.lessor.primary()).isTrue();
    assertThat(rig.revocations()).isZero();
    rig.pass(3_500);
    assertThat(rig.lessor.contains(1)).isFalse();
  }

  @Test
  void expiresAfterItsTtlAndDeletesItsKeys() {
    rig.lead(2);
    rig.grant(1, 2);
    rig.put("a", 1);
    rig.put("b", 1);
    long before = rig.store.revision();
    rig.pass(1_900);
    assertThat(rig.exists("a")).isTrue();
    rig.pass(600);
    assertThat(rig.exists("a") || rig.exists("b")).isFalse();
    assertThat(rig.store.revision()).isEqualTo(before + 1);
    assertThat(rig.lessor.contains(1)).isFalse();
  }

  @Test
  void theTimeOfALeaseBeginsWhenTheHoldEnds() {
    CompletableFuture<Void> release = new CompletableFuture<>();
    rig.keeper.holdUntil(release);
    rig.grant(1, 2);
    rig.lead(2);
    rig.pass(60_000);
    release.complete(null);
    rig.pass(1_900);
    assertThat(rig.lessor.contains(1)).isTrue();
    rig.pass(3_500);
    assertThat(rig.lessor.contains(1)).isFalse();
  }

  @Test
  void aPauseOfTheProcessEndsTheConfirmationButNoLease() {
    rig.lead(2);
    rig.grant(1, 5);
    rig.grant(2, 5);
    rig.lessor.clock().tick();
    rig.sleep(60_000);
    assertThat(rig.keeper.confirmed()).isFalse();
    rig.keeper.check();
    assertThat(rig.revocations()).isZero();
    for (int step = 0; step < 10; step++) {
      assertThat(rig.lessor.renew(rig.lessor.find(1))).isTrue();
      rig.lessor.clock().tick();
      rig.pass(500);
    }
    assertThat(rig.lessor.contains(1)).isTrue();
    assertThat(rig.lessor.contains(2)).as("the lease that nobody renews").isFalse();
  }

  @Test
  void followersNeverExpire() {
    rig.grant(1, 2);
    rig.follow(2, 9);
    rig.pass(60_000);
    assertThat(rig.proposed.stream().filter(LogRequest::hasLeaseRevoke)).isEmpty();
    assertThat(rig.reads).isZero();
  }

  @Test
  void anIdleLessorAsksForNoReads() {
    rig.lead(2);
    int first = rig.reads;
    rig.pass(10_000);
    assertThat(rig.reads).isEqualTo(first);
  }

  @Test
  void aMemberThatCannotConfirmItsLeadRevokesNothing() {
    rig.lead(2);
    rig.grant(1, 2);
    rig.readsFail = EtcdError.TIMED_OUT;
    rig.pass(60_000);
    assertThat(rig.revocations()).isZero();
    rig.readsFail = null;
    rig.pass(500);
    assertThat(rig.revocations()).isEqualTo(1);
  }

  @Test
  void aRenewedLeaseLivesOn() {
    rig.lead(2);
    rig.grant(1, 2);
    for (int i = 0; i < 20; i++) {
      rig.pass(1_500);
      assertThat(rig.lessor.renew(rig.lessor.find(1))).isTrue();
    }
    assertThat(rig.lessor.contains(1)).isTrue();
    rig.pass(2_500);
    assertThat(rig.lessor.contains(1)).isFalse();
  }

  @Test
  void theRevocationsInFlightAreBounded() {
    rig.lead(2);
    for (int i = 1; i <= 1_000; i++) {
      rig.grant(i, 2);
    }
    rig.holdProposals = true;
    rig.pass(2_500);
    assertThat(rig.held).hasSize(Revocations.KEYS_IN_FLIGHT);
    rig.applyNext();
    assertThat(rig.held).hasSize(Revocations.KEYS_IN_FLIGHT);
    assertThat(rig.revocations()).isEqualTo(Revocations.KEYS_IN_FLIGHT + 1);
    while (!rig.held.isEmpty()) {
      rig.applyNext();
    }
    assertThat(rig.lessor.all()).isEmpty();
  }

  @Test
  void anEntryOfSeveralLeasesSkipsThoseThatAreGoneAndIsTriedAgainAfterAFailure() {
    rig.batching = true;
    rig.lead(2);
    for (int i = 1; i <= 1_000; i++) {
      rig.grant(i, 2);
      rig.put("key" + i, i);
    }
    long before = rig.store.revision();
    rig.holdProposals = true;
    rig.pass(2_500);
    assertThat(rig.held).hasSize(4).allMatch(entry -> entry.getLeaseExpiries().getIdsCount() == Revocations.KEYS_PER_ENTRY);
    rig.timeOutHeld();
    rig.pass(1_000);
    // The entries that timed out are applied after all, and then those that repeat them.
    for (int round = 0; round < 3; round++) {
      while (!rig.held.isEmpty()) {
        rig.applyNext();
      }
      rig.pass(500);
    }
    assertThat(rig.lessor.all()).isEmpty();
    assertThat(rig.store.revision()).isEqualTo(before + 1_000);
  }

  @Test
  void leasesWithManyKeysAreRevokedOneAtATime() {
    rig.lead(2);
    for (int lease = 1; lease <= 2; lease++) {
      rig.grant(lease, 2);
      for (int key = 0; key < Revocations.KEYS_IN_FLIGHT; key++) {
        rig.put(lease + "/" + key, lease);
      }
    }
    rig.holdProposals = true;
    rig.pass(2_500);
    assertThat(rig.held).hasSize(1);
    rig.applyNext();
    rig.applyNext();
    assertThat(rig.lessor.all()).isEmpty();
  }

  @Test
  void aDeadlineBeginsARoundEarlyButARenewedLeaseDoesNot() {
    rig.lead(2);
    rig.grant(1, 2);
    rig.sleep(200);
    rig.grant(2, 2);
    rig.pass(1_700);
    assertThat(rig.lessor.renew(rig.lessor.find(1))).isTrue();
    int reads = rig.reads;
    rig.sleep(299);
    rig.keeper.poll();
    assertThat(rig.reads).isEqualTo(reads);
    rig.sleep(1);
    rig.keeper.poll();
    assertThat(rig.lessor.all()).extracting(Lease::id).containsExactly(1L);
    rig.sleep(LeaseKeeper.CHECK_MILLIS);
    rig.keeper.poll();
    assertThat(rig.reads).isEqualTo(reads + 2);
  }

  @Test
  void aFailedRevocationIsTriedAgain() {
    rig.lead(2);
    rig.grant(1, 2);
    rig.proposalsFail = EtcdError.TOO_MANY_REQUESTS;
    rig.pass(2_500);
    assertThat(rig.revocations()).isEqualTo(1);
    assertThat(rig.lessor.renew(rig.lessor.find(1))).as("it is past saving").isFalse();
    rig.pass(1_000);
    assertThat(rig.revocations()).isEqualTo(2);
    rig.proposalsFail = null;
    rig.pass(1_500);
    assertThat(rig.lessor.contains(1)).isFalse();
  }

  @Test
  void aHundredThousandLeasesExpireInOneRound() {
    rig.lead(2);
    int count = 100_000;
    for (int i = 1; i <= count; i++) {
      rig.lessor.grant(io.kvorum.protocol.etcdserverpb.LeaseGrantRequest.newBuilder().setID(i).setTTL(10).build());
    }
    rig.pass(9_500);
    assertThat(rig.lessor.all()).hasSize(count);
    rig.pass(500);
    assertThat(rig.lessor.all()).isEmpty();
    assertThat(rig.revocations()).isEqualTo(count);
  }

  @Test
  void leasesThatAreRevokedEarlyDoNotPileUp() {
    rig.lead(2);
    for (int round = 0; round < 40; round++) {
      for (int i = 1; i <= 500; i++) {
        rig.grant(i, 1_000_000);
      }
      rig.keeper.check();
      for (int i = 1; i <= 500; i++) {
        rig.lessor.revoked(i);
      }
      rig.pass(500);
    }
    assertThat(rig.keeper.tracked()).isLessThanOrEqualTo(2 * 500 + LeaseTimes.GONE_TOLERATED);
    assertThat(rig.lessor.nextGranted()).isNull();
  }

  @Test
  void aNewTermForgetsRevocationsInFlight() {
    rig.lead(2);
    for (int i = 1; i <= 1_000; i++) {
      rig.grant(i, 2);
    }
    rig.holdProposals = true;
    rig.pass(2_500);
    rig.follow(3, 9);
    rig.lead(4);
    assertThat(rig.lessor.find(20).secondsLeft(rig.lessor.now())).isEqualTo(3);
    rig.held.clear();
    rig.pass(2_500);
    assertThat(rig.held).isEmpty();
    rig.pass(1_000);
    assertThat(rig.held).hasSize(Revocations.KEYS_IN_FLIGHT);
  }

  @Test
  void longLeasesAreCheckpointedAndTheNextLeaderGoesByIt() {
    rig.lead(2);
    rig.grant(1, 1_000);
    rig.grant(2, 300);
    rig.pass(299_000);
    assertThat(rig.lessor.find(1).remainingSeconds()).isZero();
    assertThat(rig.lessor.renew(rig.lessor.find(2))).isTrue();
    rig.pass(1_500);
    assertThat(rig.lessor.find(1).remainingSeconds()).isBetween(699L, 701L);
    assertThat(rig.lessor.find(2).remainingSeconds()).as("short leases are not").isZero();
    rig.pass(200_000);
    rig.follow(3, 9);
    rig.lead(4);
    rig.keeper.check();
    assertThat(rig.lessor.find(1).secondsLeft(rig.lessor.now())).isBetween(699L, 702L);
    List<LogRequest> checkpoints = rig.proposed.stream().filter(LogRequest::hasLeaseCheckpoint).toList();
    assertThat(checkpoints).hasSize(1);
  }

  @Test
  void aRenewedLongLeaseIsNotCheckpointed() {
    rig.lead(2);
    rig.grant(1, 1_000);
    for (int i = 0; i < 10; i++) {
      rig.pass(200_000);
      assertThat(rig.lessor.renew(rig.lessor.find(1))).isTrue();
    }
    assertThat(rig.proposed).noneMatch(LogRequest::hasLeaseCheckpoint);
  }
}
