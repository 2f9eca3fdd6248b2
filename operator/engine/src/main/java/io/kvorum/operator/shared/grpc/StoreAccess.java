package io.kvorum.operator.shared.grpc;

import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.Credentials;
import io.kvorum.client.Tls.Identity;
import io.kvorum.client.Tls.Pem;
import io.kvorum.client.x509.LenientTls;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How the operator shows itself to a store.
 *
 * @param tls empty when the client port speaks plain text
 * @param login empty while authentication is off
 * @param others tried in this order if the store rejects the login: the one that it took last, and that of a standby's source
 * @param token an auth token that is sent instead of logging in
 * @param limits the timeouts and sizes that the user of the console has chosen
 */
public record StoreAccess(Optional<Tls> tls, Optional<Login> login, List<Login> others, Optional<Credentials.Bearer> token, ConnectionLimits limits) {
  public StoreAccess {
    others = List.copyOf(others);
  }

  /** Without a token, and with the default limits. */
  public StoreAccess(Optional<Tls> tls, Optional<Login> login, List<Login> others) {
    this(tls, login, others, Optional.empty(), ConnectionLimits.NONE);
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
   * @param key private key of the own certificate, empty without one
   */
  public record Tls(String trusted, String certificate, String key, Trust trust) {
    /** Trusts the given authorities. */
    public Tls(String trusted, String certificate, String key) {
      this(trusted, certificate, key, Trust.GIVEN_CAS);
    }

    /** Returns these files in the client library's form. */
    public io.kvorum.client.Tls forClient() {
      LenientTls.install();
      Optional<Identity> own = certificate.isEmpty() ? Optional.empty() : Optional.of(new Identity(Pem.of(certificate), Pem.of(key)));
      return new io.kvorum.client.Tls(trust == Trust.GIVEN_CAS ? Optional.of(Pem.of(trusted)) : Optional.empty(), own, trust == Trust.ANY_SERVER);
    }

    @Override
    public String toString() {
      return "Tls[certificate=" + !certificate.isEmpty() + "]";
    }
  }

  /** Which certificates of members are accepted. */
  public enum Trust {
    GIVEN_CAS,
    RUNTIME_CAS,
    ANY_SERVER
  }

  /** A user and its password; the password is in no text form of this record. */
  public record Login(String user, String password) {
    @Override
    public String toString() {
      return "Login[user=" + user + "]";
    }
  }
}
