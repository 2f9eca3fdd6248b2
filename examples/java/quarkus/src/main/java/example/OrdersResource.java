package example;

import io.smallrye.mutiny.Uni;
import io.smallrye.stork.Stork;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import java.util.stream.Collectors;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.eclipse.microprofile.rest.client.inject.RestClient;

@Path("/")
public class OrdersResource {
  @RestClient OrdersClient orders;

  @ConfigProperty(name = "quarkus.http.port")
  int port;

  @GET
  @Path("port")
  public String port() {
    return String.valueOf(port);
  }

  @GET
  @Path("call")
  public String call() {
    return orders.port();
  }

  @GET
  @Path("instances")
  public Uni<String> instances() {
    return Stork.getInstance()
        .getService("orders")
        .getInstances()
        .map(instances ->
            instances.stream()
                .map(instance -> instance.getHost() + ":" + instance.getPort())
                .collect(Collectors.joining(" ")));
  }
}
