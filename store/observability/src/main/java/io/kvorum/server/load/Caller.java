package io.kvorum.server.load;

import io.kvorum.server.share.Client;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.front.CallOrigin;

/**
 * Who made a call.
 *
 * @param remote the address with its port
 */
record Caller(Client client, String remote) {
  /** Returns the caller as far as its connection tells: the certificate's name, or the address. */
  static Caller of(CallOrigin origin) {
    String name = AccessInterceptor.commonName(origin.certificate());
    return new Caller(
        name == null ? new Client("", host(origin.address())) : Client.ofUser(name),
        origin.address());
  }

  Caller as(String user) {
    return new Caller(Client.ofUser(user), remote);
  }

  LoadClient toProto() {
    return LoadClient.newBuilder().setUser(client.user()).setAddress(host(remote)).build();
  }

  private static String host(String remote) {
    int colon = remote.lastIndexOf(':');
    if (colon < 0) {
      return remote;
    }
    return remote.startsWith("[") ? remote.substring(1, colon - 1) : remote.substring(0, colon);
  }
}
