package io.kvorum.server.share;

import io.kvorum.protocol.v1.LoadClient;

/** Whom load and resources are counted for: a user, or else an IP address. */
public record Client(String user, String address) {
  /** Holds what cannot be attributed to a client. */
  public static final Client NOBODY = new Client("", "");

  private static final int NAMED_CHARS_MAX = 64;

  public static Client ofUser(String user) {
    return new Client(user, "");
  }

  /** Returns the client at an address as {@code CallOrigin} writes it. The port does not matter. */
  public static Client at(String remote) {
    int colon = remote.lastIndexOf(':');
    if (colon < 0) {
      return new Client("", remote);
    }
    return new Client(
        "", remote.startsWith("[") ? remote.substring(1, colon - 1) : remote.substring(0, colon));
  }

  public LoadClient toProto() {
    return LoadClient.newBuilder().setUser(user).setAddress(address).build();
  }

  /** Names the client in an error. */
  public String describe() {
    if (user.isEmpty()) {
      return address.isEmpty() ? "this client" : "the address " + address;
    }
    String name =
        user.length() > NAMED_CHARS_MAX ? user.substring(0, NAMED_CHARS_MAX) + "..." : user;
    return "the user \"" + name.replaceAll("\\p{Cc}", "?") + "\"";
  }
}
