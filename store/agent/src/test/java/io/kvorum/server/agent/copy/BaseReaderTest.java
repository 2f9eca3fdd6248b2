package io.kvorum.server.agent.copy;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BaseReaderTest {
  private final List<Long> limits = new CopyOnWriteArrayList<>();

  /** Serves two key-value pairs, and rejects a response with more than one as too large. */
  private final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
      limits.add(request.getLimit());
      KeyValue.Builder pair =
          KeyValue.newBuilder()
              .setKey(request.getKey())
              .setCreateRevision(2)
              .setModRevision(2)
              .setVersion(1)
              .setValue(ByteString.copyFrom(new byte[300_000]));
      RangeResponse.Builder page = RangeResponse.newBuilder().setMore(request.getKey().size() == 1);
      for (int i = 0; i < (request.getLimit() == 1 ? 1 : 3); i++) {
        page.addKvs(pair);
      }
      answer.onNext(page.build());
      answer.onCompleted();
    }
  }

  @Test
  void a_page_that_is_too_large_shrinks_to_one_key_and_never_to_no_limit() throws Exception {
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    Server server = NettyServerBuilder.forAddress(any).addService(new Keys()).build().start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst()).usePlaintext().build();
    try {
      List<ByteString> prefixes = List.of(ByteString.copyFromUtf8("k"));
      var settings =
          new LocalCopy.Settings(() -> Path.of("unused"), prefixes, 1 << 20, 1, 1_600_000);
      var reader = new BaseReader(channel, Span.of(prefixes), 1 << 20, settings, Runnable::run);
      assertThat(reader.read().get(20, TimeUnit.SECONDS).pairs()).hasSize(2);
      assertThat(limits).containsExactly(64L, 16L, 4L, 1L, 3L, 1L);
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }
}
