package io.kvorum.server.load;

import io.kvorum.protocol.v1.LoadClient;

/** Whom load is counted for and shared between: a user, or else an IP address. */
record Client(String user, String address) {
  static final Client NOBODY = new Client("", "");

  static Client ofUser(String user) {
    return new Client(user, "");
  }

  LoadClient toProto() {
    return LoadClient.newBuilder().setUser(user).setAddress(address).build();
  }
}
