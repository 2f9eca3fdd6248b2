package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HeaderTraceTest {
  private final List<String> lines = new ArrayList<>();

  @Test
  void isOffUnlessAskedFor() {
    assertThat(HeaderTrace.of(Map.of(), lines::add)).isEmpty();
    assertThat(HeaderTrace.of(Map.of("GODEBUG", "http2debug=0"), lines::add)).isEmpty();
  }

  @Test
  void tellsNoSecretAndKeepsTextInItsLine() {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "secret");
    headers.put(Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER), "a\"\nb");

    HeaderTrace.of(Map.of("GODEBUG", "x=1,http2debug=2"), lines::add)
        .orElseThrow()
        .trace("etcdserverpb.KV/Put", "store:2379", headers);

    assertThat(lines)
        .map(line -> line.replace("http2: decoded hpack field header field ", ""))
        .containsExactlyInAnyOrder(
            "\":path\" = \"/etcdserverpb.KV/Put\"",
            "\":authority\" = \"store:2379\"",
            "\"token\" = (left out)",
            "\"user-agent\" = \"a\\\"?b\"");
  }
}
