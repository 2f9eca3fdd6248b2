package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class MetricsHostNameTest {
  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(1, TimeUnit.MINUTES);
  }

  @Test
  void aHostMayHaveAnUnderscoreAndMustMatchTheCertificate() throws Exception {
    Issuer issuer = new Issuer(new SecureRandom());
    KeyPairPem ca = issuer.authority("ca", Instant.now(), Duration.ofDays(1));
    KeyPairPem leaf =
        issuer.leaf(
            ca, new Leaf("m", List.of("app_etcd_1"), List.of()), Instant.now(), Duration.ofDays(1));
    AddressResolverOptions hosts =
        new AddressResolverOptions()
            .setHostsValue(Buffer.buffer("127.0.0.1 app_etcd_1 app_etcd_2 etcd"));
    Vertx vertx = Vertx.vertx(new VertxOptions().setAddressResolverOptions(hosts));
    try (MetricsClient client =
        new MetricsClient(vertx, Optional.of(new StoreAccess.Tls(ca.certificate(), "", "")))) {
      HttpServerOptions tls =
          new HttpServerOptions()
              .setSsl(true)
              .setKeyCertOptions(
                  new PemKeyCertOptions()
                      .setCertValue(Buffer.buffer(leaf.certificate()))
                      .setKeyValue(Buffer.buffer(leaf.key())));
      int port =
          await(
                  vertx
                      .createHttpServer(tls)
                      .requestHandler(request -> request.response().end("up 1"))
                      .listen(0, "127.0.0.1"))
              .actualPort();
      // The first request loads the classes, which can take longer than the client waits.
      await(client.fetch("https://app_etcd_1:" + port).otherwiseEmpty());
      for (String other : List.of("app_etcd_2", "etcd")) {
        assertThatThrownBy(() -> await(client.fetch("https://" + other + ":" + port)))
            .hasStackTraceContaining(", not " + other);
      }
      assertThat(await(client.fetch("https://app_etcd_1:" + port))).isEqualTo("up 1");
    } finally {
      await(vertx.close());
    }
  }
}
