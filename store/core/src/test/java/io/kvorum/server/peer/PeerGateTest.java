package io.kvorum.server.peer;

import static io.kvorum.server.peer.TestPeer.CLUSTER;
import static io.kvorum.server.peer.TestPeer.member;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.protocol.internal.ProbeRequest;
import io.kvorum.protocol.internal.ProbeResponse;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.History;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeerGateTest {
  private final Metadata headers =
      new PeerIdentity(CLUSTER, 2, List::of, Genesis.UNKNOWN_STATE, () -> History.UNKNOWN)
          .headers(1);
  private TestPeer peer;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    int port = FreePorts.one();
    peer = new TestPeer(CLUSTER, 1, port, List.of(member(1, port), member(2, FreePorts.one())));
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    peer.close();
  }

  private ProbeResponse probe() {
    return PeerGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .probe(ProbeRequest.getDefaultInstance());
  }

  @Test
  void aCallerOfAnOldReleaseLearnsHowToUpgrade() {
    headers.discardAll(PeerIdentity.HISTORY);

    assertThatThrownBy(this::probe)
        .hasMessageStartingWith("FAILED_PRECONDITION")
        .hasMessageContainingAll("release before 0.8", "Stop all members");
  }

  @Test
  void aCallerWhoseDataIsTooOldToHaveAHistoryIsAdmitted() {
    assertThat(probe().getUnixMillis()).isPositive();
  }
}
