package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.base.Await;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class StandbyKeepAliveTest {
  private static final long LIVE = 1;
  private static final long ENDED = 2;
  private static final long TTL_SECONDS = 600;

  @TempDir Path temp;

  /** Renews the leases on one stream, and returns their TTLs. */
  private static List<Long> renew(LoneMember member, long... ids) throws Exception {
    var stream = LeaseGrpc.newBlockingV2Stub(member.channel).leaseKeepAlive();
    for (long id : ids) {
      stream.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }
    stream.halfClose();
    List<Long> ttls = new ArrayList<>();
    while (stream.hasNext()) {
      ttls.add(stream.read().getTTL());
    }
    return ttls;
  }

  private static boolean renews(LoneMember standby) throws Exception {
    try {
      return renew(standby, LIVE).equals(List.of(TTL_SECONDS));
    } catch (StatusException seeding) {
      return false;
    }
  }

  @Test
  void neitherAHungEndpointNorAnEndedLeaseStopsTheRenewalOfALiveLease() throws Exception {
    ByteString key = ByteString.copyFromUtf8("key");
    try (LoneMember source = new LoneMember(temp.resolve("source"));
        SilentProxy first = new SilentProxy(URI.create(source.url).getPort());
        SilentProxy second = new SilentProxy(URI.create(source.url).getPort())) {
      var leases = LeaseGrpc.newBlockingStub(source.channel);
      for (long id : List.of(LIVE, ENDED)) {
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build());
      }
      KVGrpc.newBlockingStub(source.channel)
          .put(PutRequest.newBuilder().setKey(key).setLease(ENDED).build());
      String endpoints =
          "--standby-of=http://127.0.0.1:%d,http://127.0.0.1:%d"
              .formatted(first.port(), second.port());
      second.hold();
      try (LoneMember standby = LoneMember.starting(temp.resolve("standby"), endpoints)) {
        Await.until("the standby renews through the first endpoint", () -> renews(standby));
        second.release();
        first.hold();
        assertThat(renew(standby, LIVE)).containsExactly(TTL_SECONDS);

        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(ENDED).build());
        assertThat(renew(standby, ENDED, LIVE)).containsExactly(0L, TTL_SECONDS);
        var kept =
            KVGrpc.newBlockingStub(standby.channel)
                .range(RangeRequest.newBuilder().setKey(key).build());
        assertThat(kept.getCount()).as("the standby's watch still hangs").isOne();
      }
    }
  }
}
