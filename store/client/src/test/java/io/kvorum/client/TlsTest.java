package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which servers a client trusts. A call that reaches the server fails with UNIMPLEMENTED. */
@Timeout(60)
class TlsTest {
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final Authority former = new Authority();
  private final Authority renewed = new Authority();

  private static Tls trusting(Tls.Pem authorities) {
    return new Tls(Optional.of(authorities), Optional.empty(), false);
  }

  private static Status.Code call(Authority member, Tls tls) throws Exception {
    Server server = member.server();
    Address address = Address.parse("https://127.0.0.1:" + server.getPort(), false);
    ManagedChannel channel = address.connect(tls).build();
    try {
      var answer =
          Calls.unary(
              channel, KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance(), CALL_NANOS);
      return answer.handle((none, failure) -> Status.fromThrowable(failure).getCode()).get();
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  @Test
  void two_authorities_of_one_name_are_both_trusted() throws Exception {
    Tls both = trusting(Tls.Pem.of("comment\n" + former.pem + renewed.pem));
    assertThat(call(former, both)).isEqualTo(Status.Code.UNIMPLEMENTED);
    assertThat(call(renewed, both)).isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  @Test
  void another_authority_of_the_same_name_is_not_trusted() throws Exception {
    assertThat(call(former, trusting(Tls.Pem.of(renewed.pem)))).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(call(former, Tls.DEFAULT)).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(call(former, new Tls(Optional.empty(), Optional.empty(), true)))
        .as("any server")
        .isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  @Test
  void a_file_that_an_editor_marked_is_read() throws Exception {
    byte[] marked = ("\uFEFF" + former.pem).getBytes(StandardCharsets.UTF_16LE);
    assertThat(call(former, trusting(() -> marked))).isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  @Test
  void a_file_without_a_certificate_is_refused() {
    for (String text : new String[] {"", "-----BEGIN CERTIFICATE-----"}) {
      assertThatThrownBy(() -> trusting(Tls.Pem.of(text)).credentials())
          .isInstanceOf(IOException.class)
          .hasMessage("the CA bundle: failed to find any PEM data in certificate input");
    }
  }
}
