package io.kvorum.server.watch;

import static io.kvorum.server.watch.CoreRig.on;
import static io.kvorum.server.watch.CoreRig.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.auth.OneUser;
import io.kvorum.server.auth.Principal;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The orders in which the watch thread can meet requests, writes and changes of access. */
class WatchAccessTest {
  private final CoreRig rig = new CoreRig();
  private final WatchAccess access = rig.core.access();
  private final OneUser user = new OneUser(access::changed);
  private final FakeSink sink = new FakeSink();
  private final WatchStream stream = rig.stream(sink);

  @BeforeEach
  void permit() {
    user.restore("hash", "a", "z");
  }

  private WatchResponse create(Principal principal, WatchCreateRequest.Builder request) {
    rig.create(stream, request, access.admit(stream, request.build(), principal));
    return sink.takeOne();
  }

  @Test
  void aLaggingWatcherReadsNoHistoryPastAQueuedRevocation() {
    long first = rig.write(put("a", "old"));
    create(user.byToken(), on("a").setStartRevision(first));
    create(user.byToken(), on("b"));
    user.restore("hash", "b", "z");
    rig.apply(put("a", "secret"));
    rig.lose();
    rig.catchUp();
    WatchResponse response = sink.takeOne();
    assertThat(response.getEventsList()).isEmpty();
    assertThat(response.getCompactRevision()).isEqualTo(first);
    assertThat(response.getCancelReason()).endsWith("permission denied");
  }

  @Test
  void aCreateThatARevocationOvertookIsRefused() {
    Principal principal = user.byToken();
    user.restore("hash", "b", "z");
    access.enforce();
    assertThat(create(principal, on("a")).getCancelReason()).endsWith("permission denied");
  }

  @Test
  void aRevocationCountsEvenIfItIsRevertedAtOnce() {
    create(user.byCertificate(), on("a"));
    user.restore("hash", "b", "z");
    user.restore("hash", "a", "z");
    access.enforce();
    assertThat(sink.closed.getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
  }

  @Test
  void aRevertedRevocationDoesNotCountAgainstALaterWatch() {
    user.restore("hash", "b", "z");
    user.restore("hash", "a", "z");
    create(user.byToken(), on("a"));
    assertDelivers("a");
  }

  @Test
  void aUserThatASnapshotReplacedMustLogInAgain() {
    create(user.byToken(), on("a"));
    user.restore("another hash", "a", "z");
    access.enforce();
    assertThat(sink.closed.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void aNewPasswordDoesNotConcernACertificate() {
    create(user.byCertificate(), on("a"));
    user.restore("another hash", "a", "z");
    assertDelivers("a");
  }

  @Test
  void aWatchOutlivesItsToken() {
    create(user.byToken(), on("a"));
    user.restore("hash", "a", "b");
    assertDelivers("a");
  }

  @Test
  void onlyTheDeniedOneOfManyWatchersIsCancelled() {
    user.restore("hash", "a", "\0");
    Principal principal = user.byToken();
    long unbounded = create(principal, on("a", "\0")).getWatchId();
    for (int i = 0; i < 100_000; i++) {
      create(principal, on("k" + i));
    }
    user.restore("hash", "a", "z");
    access.enforce();
    assertThat(sink.takeOne().getWatchId()).isEqualTo(unbounded);
    assertDelivers("k99999");
  }

  private void assertDelivers(String key) {
    access.enforce();
    rig.write(put(key, "value"));
    assertThat(sink.takeOne().getEventsList()).hasSize(1);
  }
}
