package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.apply.DirectLog.Answer;
import io.kvorum.server.apply.Requests;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeaseSharesTest {
  private static final Client BUGGY = Client.ofUser("buggy");
  private static final Client SHOP = Client.ofUser("shop");

  private final LeaseRig rig = new LeaseRig();
  private final LeaseShares shares = new LeaseShares(rig, rig.lessor, () -> 2);

  LeaseSharesTest() {
    rig.ledger.enforceWhen(() -> true, _ -> false);
    rig.lead(2);
  }

  private Answer<Object> propose(Client client, LogRequest.Builder request) {
    Answer<Object> answer = new Answer<>();
    request.getHeaderBuilder().setUsername(client.user());
    Context.current()
        .withValue(Account.CURRENT, () -> rig.ledger.account(client))
        .run(() -> shares.propose(request, answer));
    return answer;
  }

  private Answer<Object> grant(Client client, long id, long ttl) {
    return propose(
        client,
        LogRequest.newBuilder()
            .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl)));
  }

  private Answer<Object> attach(String key) {
    return attach(BUGGY, key);
  }

  private Answer<Object> attach(Client client, String key) {
    return propose(
        client,
        LogRequest.newBuilder()
            .setTxn(
                TxnRequest.newBuilder()
                    .addSuccess(
                        RequestOp.newBuilder().setRequestPut(Requests.put(key, "v").setLease(1)))));
  }

  private void leak(Client client) {
    LongStream.rangeClosed(1, 3_000).forEach(id -> grant(client, id, 10).get());
  }

  @Test
  void onlyTheUserThatLeaksIsRefusedAlsoAfterACheckpointWasRestored() throws Exception {
    leak(BUGGY);
    rig.lessor.restore(
        MachineState.parseFrom(rig.lessor.serializeWith(MachineState.getDefaultInstance())));

    assertThat(grant(BUGGY, 5_000, 10).error()).contains("\"buggy\" may hold at most 3000 leases");
    assertThat(grant(SHOP, 5_000, 10).get()).isNotNull();
  }

  @Test
  void withoutAuthenticationTheAddressOwnsItsLeasesUntilTheyExpire() {
    Client address = Client.at("127.0.0.2:1234");
    leak(address);
    assertThat(grant(address, 5_000, 10).error()).contains("the address 127.0.0.2 may");
    rig.pass(20_000);
    assertThat(rig.lessor.owners().leases().total()).isZero();
    assertThat(grant(address, 5_000, 10).get()).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPileOfLeakedLeasesDoesNotDelayAnotherUsersExpiry(boolean newLeader) {
    leak(BUGGY);
    grant(SHOP, 5_000, 11).get();
    if (newLeader) {
      rig.lead(3);
    }
    rig.holdProposals = true;
    rig.pass(newLeader ? 12_500 : 11_500);
    // Beside those in flight, only one revocation of the pile comes first.
    for (int entry = 0; entry < Revocations.KEYS_IN_FLIGHT + 2; entry++) {
      rig.applyNext();
    }

    assertThat(rig.lessor.contains(5_000)).isFalse();
    assertThat(rig.lessor.size()).isPositive();
  }

  /** Leases of a version before 0.4.0 have no user. */
  @ParameterizedTest
  @ValueSource(strings = {"buggy", ""})
  void leasesFromBeforeTheSharesLeaveRoomForOtherUsers(String user) {
    Client early = Client.ofUser(user);
    rig.ledger.enforceWhen(() -> false, _ -> false);
    LongStream.rangeClosed(1, 6_000).forEach(id -> grant(early, id, 10).get());
    rig.ledger.enforceWhen(() -> true, _ -> false);

    assertThat(grant(early, 9_000, 10).error()).contains("share exceeded");
    LongStream.rangeClosed(6_001, 6_750).forEach(id -> grant(SHOP, id, 10).get());
    assertThat(grant(SHOP, 9_000, 10).error()).contains("may hold at most 750 leases");
  }

  @Test
  void withoutAuthenticationTheErrorOfAFullLeaseNamesItsAddress() {
    Client address = Client.at("127.0.0.2:1234");
    grant(address, 1, 10).get();
    attach(address, "a").get();
    attach(address, "b").get();
    assertThat(attach(address, "c").error()).contains("the address 127.0.0.2 may");
  }

  @Test
  void aFullLeaseTakesUpdatesButNoNewKeys() {
    grant(BUGGY, 1, 10).get();
    attach("a").get();
    attach("c").get();

    assertThat(attach("b").error()).contains("\"buggy\" may hold at most 2 keys on one lease");
    assertThat(attach("c").get()).isNotNull();
    rig.ledger.enforceWhen(() -> false, _ -> false);
    assertThat(attach("b").get()).isNotNull();
  }
}
