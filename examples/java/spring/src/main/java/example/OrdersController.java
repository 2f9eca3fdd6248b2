package example;

import jakarta.servlet.http.HttpServletRequest;
import java.util.stream.Collectors;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

@RestController
class OrdersController {
  private final DiscoveryClient discovery;
  private final RestClient orders;

  OrdersController(DiscoveryClient discovery, RestClient.Builder builder) {
    this.discovery = discovery;
    this.orders = builder.baseUrl("http://orders").build();
  }

  @GetMapping("/port")
  String port(HttpServletRequest request) {
    return String.valueOf(request.getLocalPort());
  }

  /** Calls the next instance of "orders". */
  @GetMapping("/call")
  String call() {
    return orders.get().uri("/port").retrieve().body(String.class);
  }

  @GetMapping("/instances")
  String instances() {
    return discovery.getInstances("orders").stream()
        .map(instance -> instance.getHost() + ":" + instance.getPort())
        .collect(Collectors.joining(" "));
  }
}
