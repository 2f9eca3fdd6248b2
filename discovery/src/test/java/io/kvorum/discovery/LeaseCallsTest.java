package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.kvorum.client.EtcdError;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class LeaseCallsTest {
  @Test
  void aRevocationWithAnExpiredTokenIsRepeated() throws Exception {
    try (FakeStore store = new FakeStore()) {
      LeaseCalls calls = new LeaseCalls(ByteString.copyFromUtf8("key"), 600, new Random(1));
      calls.revoke(ClientInterceptors.intercept(store.channel, new RejectFirstToken()), 60);
      assertThat(store.asked).containsExactly("revoke");
    }
  }

  private static final class RejectFirstToken implements ClientInterceptor {
    private final AtomicBoolean rejected = new AtomicBoolean();

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      Channel expired = new FailingChannel(EtcdError.INVALID_AUTH_TOKEN.status());
      return (rejected.getAndSet(true) ? next : expired).newCall(method, options);
    }
  }
}
