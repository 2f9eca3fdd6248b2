package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.protocol.v1.PutWithLeaseResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs against a server that can grant a lease and put a key in one call. */
@Timeout(30)
class LeasedKeyTest {
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final LeasedKey key =
      new LeasedKey(ByteString.copyFromUtf8("k"), TimeUnit.SECONDS.toNanos(10));
  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    server =
        InProcessServerBuilder.forName("leased-key")
            .addService(new Leases())
            .addService(new Keys())
            .build()
            .start();
    channel = InProcessChannelBuilder.forName("leased-key").build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  private final class Leases extends LeasesGrpc.LeasesImplBase {
    private final Set<Long> known = new HashSet<>();

    @Override
    public void putWithLease(
        PutWithLeaseRequest request, StreamObserver<PutWithLeaseResponse> observer) {
      calls.add("put with lease " + request.getLease());
      if (!known.add(request.getLease())) {
        observer.onError(EtcdError.LEASE_ALREADY_EXISTS.exception());
        return;
      }
      observer.onNext(PutWithLeaseResponse.newBuilder().setTtl(11).build());
      observer.onCompleted();
    }
  }

  private final class Keys extends KVGrpc.KVImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      calls.add("put " + request.getValue().toStringUtf8() + " under " + request.getLease());
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }

  @Test
  void a_lease_that_exists_is_not_used() throws Exception {
    assertThat(Calls.await(key.create(channel, ByteString.copyFromUtf8("v"), 7, 10))).isEqualTo(11);
    assertThatThrownBy(() -> Calls.await(key.create(channel, ByteString.copyFromUtf8("w"), 7, 10)))
        .hasMessageContaining("lease already exists");
    assertThat(calls).containsExactly("put with lease 7", "put with lease 7");
  }
}
