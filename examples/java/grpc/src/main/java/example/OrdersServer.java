package example;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.protobuf.services.HealthStatusManager;
import io.kvorum.discovery.LeasedPut;
import io.kvorum.discovery.ServiceInstance;
import io.kvorum.discovery.StoreOptions;
import java.time.Duration;
import java.util.Map;

/** A gRPC server that registers itself as an instance of the service "orders". */
public final class OrdersServer {
  private OrdersServer() {}

  public static void main(String[] args) throws Exception {
    int port = Integer.parseInt(args[0]);
    Server server =
        Grpc.newServerBuilderForPort(port, InsecureServerCredentials.create())
            .addService(new HealthStatusManager().getHealthService())
            .build()
            .start();

    ServiceInstance self =
        new ServiceInstance("services/orders/orders-" + port, "127.0.0.1:" + port, Map.of());
    LeasedPut registration =
        LeasedPut.register(self, Duration.ofSeconds(10), StoreOptions.fromEnvironment());
    Runtime.getRuntime().addShutdownHook(new Thread(registration::close));
    server.awaitTermination();
  }
}
