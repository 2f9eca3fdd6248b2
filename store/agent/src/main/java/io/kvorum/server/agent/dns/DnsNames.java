package io.kvorum.server.agent.dns;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** The syntax of domain names. */
final class DnsNames {
  /** One less than DNS allows, because SRV queries put an underscore in front. */
  static final int LABEL_MAX = 62;

  /** The length of the longest name, without its final dot. */
  static final int NAME_MAX = 253;

  /** Leaves room for the labels of a service and an instance. */
  private static final int DOMAIN_MAX = 120;

  private static final Pattern LABEL = Pattern.compile("[a-z0-9]([a-z0-9_-]*[a-z0-9])?");
  private static final String HOST_LABEL = "[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?";
  private static final Pattern HOST = Pattern.compile(HOST_LABEL + "(\\." + HOST_LABEL + ")*\\.?");

  private DnsNames() {}

  /** Returns whether every resolver accepts this lower-case label in the name of a host. */
  static boolean isLabel(String name) {
    return name.length() <= LABEL_MAX && LABEL.matcher(name).matches();
  }

  /** Returns whether a record may point to this name. Digits and dots alone are a bad address. */
  static boolean isHostName(String name) {
    return name.length() <= NAME_MAX
        && HOST.matcher(name).matches()
        && name.chars().anyMatch(Character::isLetter);
  }

  /** Returns the labels in lower case. The root has none. */
  static List<String> labels(String name) {
    String relative = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    return relative.isEmpty()
        ? List.of()
        : List.of(relative.toLowerCase(Locale.ROOT).split("\\.", -1));
  }

  /** Returns the name in lower case and with a final dot. */
  static String absolute(String name) {
    return String.join(".", labels(name)) + ".";
  }

  /**
   * Returns the value of {@code --dns-domain} as an {@linkplain #absolute absolute} name.
   *
   * @throws IllegalArgumentException if it is not a domain name
   */
  static String domain(String text) {
    List<String> labels = labels(text);
    if (labels.isEmpty()
        || text.length() > DOMAIN_MAX
        || !labels.stream().allMatch(DnsNames::isLabel)) {
      throw new IllegalArgumentException(
          "--dns-domain="
              + text
              + " is not a domain name of at most "
              + DOMAIN_MAX
              + " characters");
    }
    return absolute(text);
  }

  /** Encodes a name without compression. */
  static byte[] wire(String name) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(name.length() + 2);
    for (String label : labels(name)) {
      out.write(label.length());
      out.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
    }
    out.write(0);
    return out.toByteArray();
  }
}
