package io.kvorum.client;

import java.io.IOException;
import java.util.List;

/**
 * The identity of a client, apart from its TLS certificate. Secrets never appear in {@code
 * toString}.
 */
public sealed interface Credentials {
  /**
   * No credentials: authentication is disabled, or the certificate's common name identifies the
   * user.
   */
  record Nobody() implements Credentials {
    @Override
    public String toString() {
      return "nobody";
    }
  }

  /**
   * A user name and password.
   *
   * @param password is read again for each login
   */
  record User(String name, Password password) implements Credentials {
    @Override
    public String toString() {
      return "user " + name;
    }
  }

  /**
   * An auth token that was obtained elsewhere.
   *
   * @param token a JWT, or the token from a login
   */
  record Bearer(String token) implements Credentials {
    @Override
    public String toString() {
      return "a given token";
    }
  }

  /** The source of a password. */
  @FunctionalInterface
  interface Password {
    /**
     * Returns the current password.
     *
     * @throws IOException if it cannot be read; the message names the source
     */
    String read() throws IOException;

    /**
     * Returns other readings of the source, which a login tries in order if the password is wrong.
     *
     * @throws IOException if the source cannot be read
     */
    default List<String> alternatives() throws IOException {
      return List.of();
    }
  }
}
