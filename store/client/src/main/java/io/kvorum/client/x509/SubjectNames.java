package io.kvorum.client.x509;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * The names of a certificate, as Go reads them. The JDK drops all subject alternative names if it
 * objects to one, so they are taken from the encoding.
 *
 * @param commonName empty if there is none
 * @param hosts the DNS names, which may begin with a wildcard
 * @param addresses the IP addresses as text
 */
public record SubjectNames(String commonName, List<String> hosts, List<String> addresses) {
  private static final String ALTERNATIVE_NAMES = "2.5.29.17";
  private static final byte[] COMMON_NAME = Der.objectIdentifier("2.5.4.3");
  private static final int DNS_NAME = Der.field(2, false);
  private static final int IP_ADDRESS = Der.field(7, false);
  private static final int T61_STRING = 0x14;
  private static final int UNIVERSAL_STRING = 0x1c;
  private static final int BMP_STRING = 0x1e;
  private static final int NAMES_SHOWN_MAX = 100;
  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

  /** Reads the names. Malformed alternative names count as absent. */
  public static SubjectNames of(X509Certificate certificate) {
    List<String> hosts = new ArrayList<>();
    List<String> addresses = new ArrayList<>();
    try {
      for (Der.Element name : CertificateFields.extension(certificate, ALTERNATIVE_NAMES)) {
        if (name.tag() == DNS_NAME) {
          hosts.add(new String(name.content(), StandardCharsets.US_ASCII));
        } else if (name.tag() == IP_ADDRESS) {
          addresses.add(InetAddress.getByAddress(name.content()).getHostAddress());
        }
      }
    } catch (IllegalArgumentException | IndexOutOfBoundsException | UnknownHostException e) {
      return new SubjectNames(commonName(certificate), List.of(), List.of());
    }
    return new SubjectNames(commonName(certificate), List.copyOf(hosts), List.copyOf(addresses));
  }

  /** Returns the common name, which is a client's user name, or an empty string. */
  public static String commonName(X509Certificate certificate) {
    try {
      return commonName(CertificateFields.of(certificate.getEncoded()).subject());
    } catch (CertificateEncodingException
        | IllegalArgumentException
        | IndexOutOfBoundsException e) {
      return "";
    }
  }

  /** Returns the common name in a subject that is written as in RFC 2253, or an empty string. */
  public static String commonName(String subject) {
    try {
      return commonName(Der.elements(new X500Principal(subject).getEncoded()).get(0));
    } catch (IllegalArgumentException malformed) {
      return "";
    }
  }

  /** The last common name counts, also if it shares its component with other attributes. */
  private static String commonName(Der.Element subject) {
    String last = "";
    for (Der.Element component : subject.inside()) {
      for (Der.Element attribute : component.inside()) {
        List<Der.Element> parts = attribute.inside();
        if (Arrays.equals(parts.get(0).encoded(), COMMON_NAME)) {
          last = text(parts.get(1));
        }
      }
    }
    return last;
  }

  private static String text(Der.Element value) {
    return switch (value.tag()) {
      case T61_STRING -> new String(value.content(), StandardCharsets.ISO_8859_1);
      // Windows may include a terminator.
      case BMP_STRING ->
          new String(value.content(), StandardCharsets.UTF_16BE).replaceFirst("\\x00\\z", "");
      case UNIVERSAL_STRING -> new String(value.content(), Charset.forName("UTF-32BE"));
      default -> new String(value.content(), StandardCharsets.UTF_8);
    };
  }

  /**
   * Returns null if the certificate is valid for a host name or an IP address, or else the reason
   * in Go's words. The common name never counts.
   */
  public String refusal(String host) {
    if (matches(host)) {
      return null;
    }
    String plain = withoutBrackets(host);
    boolean address = canonicalAddress(plain).isPresent();
    List<String> valid = address ? addresses : hosts;
    if (isEmpty() && commonName.equalsIgnoreCase(plain)) {
      return "x509: certificate relies on legacy Common Name field, use SANs instead";
    }
    if (valid.size() > NAMES_SHOWN_MAX) {
      return "x509: certificate is valid for " + valid.size() + " names, but none matched " + plain;
    }
    if (!valid.isEmpty()) {
      return "x509: certificate is valid for " + String.join(", ", valid) + ", not " + plain;
    }
    String others =
        isEmpty() ? "" : "; it is valid for " + String.join(", ", address ? hosts : addresses);
    return address
        ? "x509: cannot validate certificate for "
            + plain
            + " because it doesn't contain any IP SANs"
            + others
        : "x509: certificate is not valid for any names, but wanted to match " + plain + others;
  }

  /** Whether the certificate names neither a host nor an address. */
  public boolean isEmpty() {
    return hosts.isEmpty() && addresses.isEmpty();
  }

  /**
   * Whether the certificate is valid for a host name or an IP address, which is never looked up.
   */
  public boolean matches(String host) {
    return canonicalAddress(withoutBrackets(host))
        .map(addresses::contains)
        .orElseGet(() -> HostNames.matches(hosts, host));
  }

  private static String withoutBrackets(String host) {
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }

  private static Optional<String> canonicalAddress(String host) {
    if (!host.contains(":")) {
      return Optional.of(host).filter(IPV4.asMatchPredicate());
    }
    try {
      // The brackets prevent a DNS lookup. A certificate names no zone.
      String literal = "[" + host.replaceFirst("%.*", "") + "]";
      return Optional.of(InetAddress.getByName(literal).getHostAddress());
    } catch (UnknownHostException notAnAddress) {
      return Optional.empty();
    }
  }
}
