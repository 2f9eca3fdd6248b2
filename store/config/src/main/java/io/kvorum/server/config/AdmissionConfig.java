package io.kvorum.server.config;

import java.math.BigInteger;
import java.util.HashMap;
import java.util.Map;

/**
 * When a client's requests wait for those of others.
 *
 * @param sharePercent the share of time that one client's large requests may take while other
 *     clients are active, or 0 if fair shares are off
 * @param userRates requests per second by user; {@code *} stands for every other user except root
 * @param leaseKeysMax the keys on one lease while shares are enforced
 */
public record AdmissionConfig(int sharePercent, Map<String, Integer> userRates, int leaseKeysMax) {
  public static final AdmissionConfig OFF = new AdmissionConfig(0, Map.of());

  static final String DEFAULT_PERCENT = "10";
  static final String DEFAULT_LEASE_KEYS = "10000";
  private static final int RATE_MAX = 1_000_000;

  public AdmissionConfig {
    userRates = Map.copyOf(userRates);
  }

  public AdmissionConfig(int sharePercent, Map<String, Integer> userRates) {
    this(sharePercent, userRates, Integer.parseInt(DEFAULT_LEASE_KEYS));
  }

  /**
   * Reads the flags.
   *
   * @throws IllegalArgumentException with a message that says what to change
   */
  static AdmissionConfig of(Options options) {
    Map<String, String> given = options.given();
    String percentText = given.getOrDefault("fair-share-percent", DEFAULT_PERCENT);
    int percent = number(percentText, 100);
    if (percent == 0) {
      throw new IllegalArgumentException(
          "--fair-share-percent must be between 1 and 100 (set to " + percentText + ")");
    }
    String keysText = given.getOrDefault("max-lease-keys", DEFAULT_LEASE_KEYS);
    int keys = number(keysText, Integer.MAX_VALUE);
    if (keys == 0) {
      throw new IllegalArgumentException(
          "--max-lease-keys must be between 1 and 2147483647 (set to " + keysText + ")");
    }
    return new AdmissionConfig(
        "true".equals(given.get("fair-shares")) ? percent : 0,
        rates(given.getOrDefault("user-rate-limits", "")),
        keys);
  }

  private static Map<String, Integer> rates(String text) {
    Map<String, Integer> rates = new HashMap<>();
    for (String item : text.isEmpty() ? new String[0] : text.split(",", -1)) {
      int equals = item.lastIndexOf('=');
      String user = item.substring(0, Math.max(0, equals)).strip();
      int rate = number(item.substring(equals + 1).strip(), RATE_MAX);
      if (user.isEmpty() || rate == 0) {
        throw new IllegalArgumentException(
            "--user-rate-limits takes USER=RATE with 1 to 1000000 requests per second, such as"
                + " alice=100,*=1000 (got "
                + GoSyntax.quote(item)
                + ")");
      }
      if (rates.put(user, rate) != null) {
        throw new IllegalArgumentException(
            "--user-rate-limits names the user " + GoSyntax.quote(user) + " twice");
      }
    }
    return rates;
  }

  /** Returns 0 unless the text is a number from 1 to the maximum. */
  private static int number(String text, int max) {
    try {
      return (int) GoSyntax.integer(text, BigInteger.ZERO, BigInteger.valueOf(max));
    } catch (IllegalArgumentException malformed) {
      return 0;
    }
  }

  public boolean fairShares() {
    return sharePercent > 0;
  }

  /** Returns the user's requests per second, or 0 for no limit. The empty user has none. */
  public int rateOf(String user) {
    if (user.isEmpty() || userRates.isEmpty()) {
      return 0;
    }
    return userRates.getOrDefault(user, user.equals("root") ? 0 : userRates.getOrDefault("*", 0));
  }
}
