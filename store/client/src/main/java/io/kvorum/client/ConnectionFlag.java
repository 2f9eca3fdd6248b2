package io.kvorum.client;

import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The connection flags of all of Kvorum's commands. They have etcdctl's names. */
public enum ConnectionFlag {
  ENDPOINTS("URL", "client URLs of the members, comma-separated"),
  CACERT("FILE", "CA bundle that verifies the members' certificates"),
  CERT("FILE", "client certificate for mTLS"),
  KEY("FILE", "private key of the client certificate"),
  INSECURE_SKIP_TLS_VERIFY("BOOL", "do not verify the members' certificates; only for tests"),
  INSECURE_TRANSPORT("BOOL", "set to false to use TLS for endpoints without a scheme"),
  USER("NAME[:PASSWORD]", "user to log in as"),
  PASSWORD("PASSWORD", "the user's password; other processes can see it, so prefer a file"),
  PASSWORD_FILE("FILE", "file with the password"),
  AUTH_JWT_TOKEN("TOKEN", "JWT or other auth token to send instead of logging in"),
  DISCOVERY_SRV("DOMAIN", "find the endpoints in this domain's SRV records"),
  DISCOVERY_SRV_NAME("NAME", "suffix of the SRV service name"),
  INSECURE_DISCOVERY("BOOL", "set to false to ignore SRV records of endpoints without TLS"),
  DIAL_TIMEOUT("DURATION", "time to wait for a connection"),
  COMMAND_TIMEOUT("DURATION", "time to wait for the response to a short request"),
  KEEPALIVE_TIME("DURATION", "interval of keepalive pings, at least 10s"),
  KEEPALIVE_TIMEOUT("DURATION", "time to wait for the response to a ping"),
  MAX_REQUEST_BYTES("BYTES", "largest request to send"),
  MAX_RECV_BYTES("BYTES", "largest response to accept");

  private final String label;
  private final String help;

  ConnectionFlag(String label, String help) {
    this.label = label;
    this.help = help;
  }

  /** Returns the long name, with its dashes. */
  public String option() {
    return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the long name, and the short one if there is one. */
  public String[] options() {
    return this == DISCOVERY_SRV ? new String[] {"-d", option()} : new String[] {option()};
  }

  /** Returns the name of the environment variable. */
  public String variable() {
    return "ETCDCTL_" + name();
  }

  /** Returns what the help shows in place of the value. */
  public String label() {
    return label;
  }

  /** Returns the help text, with the command's default if the map has one. */
  public String help(Map<ConnectionFlag, String> defaults) {
    return defaults.containsKey(this) ? help + " (default: " + defaults.get(this) + ")" : help;
  }

  /** Returns Boolean for a flag that needs no value, List for a repeatable one, or else String. */
  public Class<?> type() {
    if (this == ENDPOINTS) {
      return List.class;
    }
    return label.equals("BOOL") ? Boolean.class : String.class;
  }

  /**
   * Converts one value of the command line: to a Boolean if that is the type, or else not at all.
   */
  public Object convert(String text) {
    Object value = type() == Boolean.class ? GoValues.bool(text.toLowerCase(Locale.ROOT)) : text;
    if (value == null) {
      throw new IllegalArgumentException(option() + ": '" + text + "' is neither true nor false");
    }
    return value;
  }
}
