package io.kvorum.operator.plugin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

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
}
