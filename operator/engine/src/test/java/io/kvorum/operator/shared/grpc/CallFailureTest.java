package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.time.Clock;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CallFailureTest {
  private static final Endpoint MEMBER = new Endpoint("d-0", "https://d-0.d-peer:2379");

  private static String observed(int port) {
    try (GrpcStoreAdmin admin = new GrpcStoreAdmin(() -> StoreAccess.PLAIN, Clock.systemUTC())) {
      return admin
          .observe(List.of(new Endpoint("d-0", "http://127.0.0.1:" + port)))
          .failures()
          .get("d-0");
    }
  }

  @Test
  @Tag("integration")
  void aPortThatStaysSilentIsATimeoutWithoutChangingNumbers() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(observed(silent.getLocalPort()))
          .isEqualTo(
              "does not respond to the operator at port "
                  + silent.getLocalPort()
                  + ": timeout; check that no NetworkPolicy or firewall blocks the operator");
    }
  }

  @Test
  void anActionThatTimesOutShowsNoTextOfGrpc() {
    var late = Status.DEADLINE_EXCEEDED.withDescription("CallOptions deadline exceeded after 2s");
    assertThat(CallFailure.ofAction(MEMBER, late.asRuntimeException()))
        .contains("d-0", "timeout")
        .doesNotContain("CallOptions");
  }

  @Test
  void otherCausesAreNamed() {
    assertThat(describe(new ConnectException("Connection refused: d-0/10.0.0.1:2379")))
        .endsWith("at port 2379: connection refused");
    assertThat(describe(new ConnectException("connection timed out after 30000 ms")))
        .contains("at port 2379: timeout;");
    assertThat(describe(new RuntimeException(new UnknownHostException("x"))))
        .endsWith("DNS does not resolve d-0.d-peer");
    assertThat(describe(new SSLHandshakeException("unknown CA")))
        .endsWith("the TLS handshake failed (unknown CA)");
    assertThat(CallFailure.describe(MEMBER, EtcdError.INVALID_AUTH_TOKEN.exception()))
        .startsWith("refuses the operator's credentials");
  }

  private static String describe(Throwable cause) {
    return CallFailure.describe(MEMBER, Status.UNAVAILABLE.withCause(cause).asRuntimeException());
  }
}
