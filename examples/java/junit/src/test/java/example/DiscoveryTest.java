package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.discovery.LeasedPut;
import io.kvorum.discovery.ServiceDirectory;
import io.kvorum.discovery.ServiceInstance;
import io.kvorum.discovery.StoreOptions;
import io.kvorum.junit.KvorumExtension;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class DiscoveryTest {
  @RegisterExtension static final KvorumExtension KVORUM = new KvorumExtension();

  @Test
  void anInstanceIsFoundAndDisappearsWhenItDies() throws Exception {
    BlockingQueue<List<ServiceInstance>> changes = new LinkedBlockingQueue<>();
    try (ServiceDirectory orders =
        ServiceDirectory.open("services/orders", StoreOptions.of(KVORUM.endpoint()))) {
      orders.listen(changes::add);
      assertEquals(List.of(), changes.poll(60, TimeUnit.SECONDS));

      ServiceInstance one = new ServiceInstance("services/orders/one", "127.0.0.1:8080", Map.of());
      String address = URI.create(KVORUM.endpoint()).getAuthority();
      ManagedChannel connection =
          Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
      try (LeasedPut entry =
          LeasedPut.start(one.key(), one.toJson(), Duration.ofSeconds(5), connection)) {
        assertEquals(List.of(one), changes.poll(60, TimeUnit.SECONDS));

        // Like a crashed process, the instance neither renews its lease nor deregisters.
        connection.shutdownNow();
        assertEquals(List.of(), changes.poll(60, TimeUnit.SECONDS));
      }
    }
  }
}
