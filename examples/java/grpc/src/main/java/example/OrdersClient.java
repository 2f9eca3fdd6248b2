package example;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.discovery.ServiceDirectory;
import io.kvorum.discovery.ServiceInstance;
import java.util.concurrent.TimeUnit;

/** Prints the instances of "orders" when they change, and calls one of them every second. */
public final class OrdersClient {
  private OrdersClient() {}

  public static void main(String[] args) throws InterruptedException {
    ServiceDirectory orders = ServiceDirectory.open("services/orders");
    orders.listen(instances ->
        System.out.println(
            "instances: " + instances.stream().map(ServiceInstance::address).toList()));

    ManagedChannel channel =
        Grpc.newChannelBuilder("kvorum:///services/orders", InsecureChannelCredentials.create())
            .defaultLoadBalancingPolicy("round_robin")
            .build();
    while (true) {
      try {
        var health = HealthGrpc.newBlockingStub(channel).withDeadlineAfter(5, TimeUnit.SECONDS);
        var response = health.check(HealthCheckRequest.getDefaultInstance());
        System.out.println("call: " + response.getStatus());
      } catch (StatusRuntimeException failure) {
        System.out.println("call failed: " + failure.getMessage());
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }
}
