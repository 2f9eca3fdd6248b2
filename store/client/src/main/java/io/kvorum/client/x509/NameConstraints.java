package io.kvorum.client.x509;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import javax.security.auth.x500.X500Principal;

/**
 * The name constraints of one CA (RFC 5280, 4.2.1.10), applied as Go applies them. The JDK ignores
 * those of a trust anchor, and takes a common name for a host name under those of an intermediate
 * CA, which would lock out users that etcd admits.
 *
 * <p>Constraints on directory names, which Go does not know, are enforced too.
 */
final class NameConstraints {
  private static final String EXTENSION = "2.5.29.30";
  private static final String ALTERNATIVE_NAMES = "2.5.29.17";
  private static final int PERMITTED = Der.field(0, true);
  private static final int EMAIL = Der.field(1, false);
  private static final int DNS = Der.field(2, false);
  private static final int DIRECTORY = Der.field(4, true);
  private static final int URL = Der.field(6, false);
  private static final int IP = Der.field(7, false);
  private static final List<Integer> KINDS = List.of(EMAIL, DNS, DIRECTORY, URL, IP);

  /**
   * The maximum of names times constraints for one certificate. It bounds the CPU time of a
   * handshake.
   */
  private static final long COMPARISONS_MAX = 250_000;

  private final List<Der.Element> permitted = new ArrayList<>();
  private final List<Der.Element> excluded = new ArrayList<>();

  private NameConstraints(X509Certificate authority) throws CertificateException {
    boolean critical = authority.getCriticalExtensionOIDs().contains(EXTENSION);
    for (Der.Element subtrees : CertificateFields.extension(authority, EXTENSION)) {
      for (Der.Element subtree : subtrees.inside()) {
        Der.Element base = subtree.inside().get(0);
        if (KINDS.contains(base.tag())) {
          (subtrees.tag() == PERMITTED ? permitted : excluded).add(base);
        } else if (critical) {
          throw new CertificateException("a critical name constraint is of an unsupported type");
        }
      }
    }
  }

  static boolean arePresent(X509Certificate authority) {
    return authority.getExtensionValue(EXTENSION) != null;
  }

  /**
   * Checks the names of a certificate that is anywhere below the CA in a chain.
   *
   * @throws CertificateException with the name that the CA may not issue certificates for
   */
  static void check(X509Certificate authority, X509Certificate issued) throws CertificateException {
    if (!arePresent(authority)) {
      return;
    }
    try {
      new NameConstraints(authority).checkNames(issued);
    } catch (IllegalArgumentException
        | IndexOutOfBoundsException
        | UnknownHostException malformed) {
      throw new CertificateException("a name or a name constraint cannot be parsed", malformed);
    }
  }

  private void checkNames(X509Certificate issued)
      throws CertificateException, UnknownHostException {
    List<Der.Element> names =
        new ArrayList<>(CertificateFields.extension(issued, ALTERNATIVE_NAMES));
    X500Principal subject = issued.getSubjectX500Principal();
    if (!subject.getName().isEmpty()) {
      names.add(new Der.Element(DIRECTORY, subject.getEncoded()));
    }
    if ((long) names.size() * (permitted.size() + excluded.size()) > COMPARISONS_MAX) {
      throw new CertificateException("there are too many names and name constraints to compare");
    }
    for (Der.Element name : names) {
      List<Der.Element> allowed = ofKind(permitted, name);
      if (!allowed.isEmpty() && allowed.stream().noneMatch(base -> contains(base, name))) {
        throw new CertificateException(describe(name) + " is not permitted by any constraint");
      }
      if (ofKind(excluded, name).stream().anyMatch(base -> overlaps(base, name))) {
        throw new CertificateException(describe(name) + " is excluded by a constraint");
      }
    }
  }

  private static List<Der.Element> ofKind(List<Der.Element> bases, Der.Element name) {
    return bases.stream().filter(base -> base.tag() == name.tag()).toList();
  }

  /** A wildcard name is excluded as soon as one of the hosts that it stands for is. */
  private static boolean overlaps(Der.Element base, Der.Element name) {
    return contains(base, name)
        || (name.tag() == DNS
            && text(name).startsWith("*")
            && !parent(text(base)).isEmpty()
            && parent(text(name)).equalsIgnoreCase(parent(text(base))));
  }

  private static String parent(String host) {
    int dot = host.indexOf('.');
    return dot < 0 ? "" : host.substring(dot);
  }

  private static boolean contains(Der.Element base, Der.Element name) {
    if (name.tag() == IP) {
      return networkContains(base.content(), name.content());
    }
    if (name.tag() == DIRECTORY) {
      return directoryContains(base, name);
    }
    if (name.tag() == EMAIL) {
      return mailboxMatches(text(base), text(name));
    }
    return domainContains(text(base), name.tag() == URL ? host(text(name)) : text(name));
  }

  /** A constraint holds an address and then a mask of the same length. */
  private static boolean networkContains(byte[] network, byte[] address) {
    return network.length == 2 * address.length
        && IntStream.range(0, address.length)
            .allMatch(i -> ((network[i] ^ address[i]) & network[address.length + i]) == 0);
  }

  private static boolean directoryContains(Der.Element base, Der.Element name) {
    int length = base.inside().get(0).inside().size();
    byte[][] prefix =
        name.inside().get(0).inside().stream()
            .limit(length)
            .map(part -> Der.element(part.tag(), part.content()))
            .toArray(byte[][]::new);
    return new X500Principal(Der.sequence(prefix)).equals(new X500Principal(base.content()));
  }

  private static boolean mailboxMatches(String constraint, String mailbox) {
    int domain = mailbox.lastIndexOf('@') + 1;
    if (domain == 0) {
      throw new IllegalArgumentException("an email address has no domain");
    }
    return constraint.contains("@")
        ? constraint.equalsIgnoreCase(mailbox) && constraint.regionMatches(0, mailbox, 0, domain)
        : domainContains(constraint, mailbox.substring(domain));
  }

  /** A constraint with a leading dot stands for the subdomains only. */
  private static boolean domainContains(String constraint, String host) {
    if (host.startsWith(".") || host.endsWith(".") || host.contains("..")) {
      throw new IllegalArgumentException("a host name has an empty label");
    }
    String domain = constraint.toLowerCase(Locale.ROOT);
    String name = host.toLowerCase(Locale.ROOT);
    return domain.isEmpty()
        || name.equals(domain)
        || name.endsWith(domain.startsWith(".") ? domain : "." + domain);
  }

  private static String host(String uri) {
    String authority = URI.create(uri).getAuthority();
    String host = authority == null ? "" : authority.replaceAll("^.*@|:[0-9]*$", "");
    if (host.matches("[0-9.]*|\\[.*")) {
      throw new IllegalArgumentException("a URI has no host name");
    }
    return host;
  }

  private static String text(Der.Element name) {
    return new String(name.content(), StandardCharsets.US_ASCII);
  }

  private static String describe(Der.Element name) throws UnknownHostException {
    if (name.tag() == IP) {
      return "IP address \"" + InetAddress.getByAddress(name.content()).getHostAddress() + "\"";
    }
    if (name.tag() == DIRECTORY) {
      return "name " + CertificateChains.quoted(new X500Principal(name.content()).getName());
    }
    String kind = name.tag() == DNS ? "DNS name " : name.tag() == URL ? "URI " : "email address ";
    return kind + CertificateChains.quoted(text(name));
  }
}
