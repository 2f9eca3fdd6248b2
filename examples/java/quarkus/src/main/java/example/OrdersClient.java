package example;

import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import org.eclipse.microprofile.rest.client.inject.RegisterRestClient;

/** Stork sends each call to the next instance of "orders". */
@RegisterRestClient(baseUri = "stork://orders")
public interface OrdersClient {
  @GET
  @Path("/port")
  String port();
}
