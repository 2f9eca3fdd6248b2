package io.kvorum.operator.plugin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class KubernetesApiTest {
  /** The client library resets the connection of a closed body, which the next request may use. */
  @Test
  void aCompleteResponseIsNeverClosed() throws IOException {
    AtomicInteger resets = new AtomicInteger();
    InputStream response =
        new ByteArrayInputStream("{\"kind\":\"PodList\"}\n".getBytes(UTF_8)) {
          @Override
          public void close() {
            resets.incrementAndGet();
          }
        };
    KubernetesApi api =
        new KubernetesApi() {
          @Override
          public String namespace() {
            return "db";
          }

          @Override
          public InputStream open(String path, boolean endless) {
            return new HttpKubernetesApi.Body(response);
          }

          @Override
          public Instant now() {
            return Instant.EPOCH;
          }
        };
    assertThat(api.get("/api/v1/pods").path("kind").asText()).isEqualTo("PodList");
    assertThat(resets).hasValue(0);
  }

  @Test
  void aResponseMayTakeASixteenthOfTheHeap() throws IOException {
    long heapBytes = 32 << 20;
    int limit = 2 << 20;
    FakeApi api = new FakeApi();
    for (int bytes = limit - 1; bytes <= limit; bytes++) {
      api.text("pods", "[" + " ".repeat(bytes - 2) + "]");
      assertThat(api.get("/api/v1/pods", heapBytes).isArray()).isTrue();
    }
    api.text("pods", "[" + " ".repeat(limit - 1) + "]");
    assertThatThrownBy(() -> api.get("/api/v1/pods", heapBytes))
        .hasMessage("the response for /api/v1/pods: larger than the limit of 2 MiB");
  }
}
