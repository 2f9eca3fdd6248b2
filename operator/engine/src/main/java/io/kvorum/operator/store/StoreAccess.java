package io.kvorum.operator.store;

import io.kvorum.client.Tls.Identity;
import io.kvorum.client.Tls.Pem;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How the operator shows itself to a store.
 *
 * @param tls empty when the client port speaks plain text
 * @param login empty while authentication is off
 * @param others tried in this order if the store rejects the login: the one that it took last, and that of a standby's source
 */
public record StoreAccess(Optional<Tls> tls, Optional<Login> login, List<Login> others) {
  public StoreAccess {
    others = List.copyOf(others);
  }

  /** With at most one other login. */
  public StoreAccess(Optional<Tls> tls, Optional<Login> login, Optional<Login> former) {
    this(tls, login, former.stream().toList());
  }

  /** With one login. */
  public StoreAccess(Optional<Tls> tls, Optional<Login> login) {
    this(tls, login, Optional.empty());
  }

  /** Plain text, nobody in particular. */
  public static final StoreAccess PLAIN = new StoreAccess(Optional.empty(), Optional.empty());

  /** All that may be taken, the present one first. */
  public List<Login> logins() {
    return Stream.concat(login.stream(), others.stream()).toList();
  }

  /**
   * TLS files as PEM texts.
   *
   * @param trusted the authorities that members' certificates come from
   * @param certificate own chain, empty without client authentication
   * @param key PKCS#8 key of the own certificate, empty without one
   */
  public record Tls(String trusted, String certificate, String key) {
    /** Returns these files in the client library's form. */
    public io.kvorum.client.Tls forClient() {
      Optional<Identity> own = certificate.isEmpty() ? Optional.empty() : Optional.of(new Identity(Pem.of(certificate), Pem.of(key)));
      return new io.kvorum.client.Tls(Optional.of(Pem.of(trusted)), own, false);
    }

    @Override
    public String toString() {
      return "Tls[certificate=" + !certificate.isEmpty() + "]";
    }
  }

  /** A user and its password; the password is in no text form of this record. */
  public record Login(String user, String password) {
    @Override
    public String toString() {
      return "Login[user=" + user + "]";
    }
  }
}
