package io.kvorum.server.tls;

import io.kvorum.client.x509.HostNames;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/**
 * The names of a certificate.
 *
 * @param commonName empty when there is none
 * @param hosts DNS names, possibly with a wildcard in front
 * @param addresses IP addresses as text
 */
public record SubjectNames(String commonName, List<String> hosts, List<String> addresses) {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final int NAMES_SHOWN_MAX = 100;

  /** Reads them; what cannot be read is as if it were not there. */
  public static SubjectNames of(X509Certificate certificate) {
    List<String> hosts = new ArrayList<>();
    List<String> addresses = new ArrayList<>();
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        switch ((Integer) name.getFirst()) {
          case DNS_NAME -> hosts.add(String.valueOf(name.get(1)));
          case IP_ADDRESS -> addresses.add(String.valueOf(name.get(1)));
          default -> {
            // Mail addresses and URIs name no host.
          }
        }
      }
    } catch (CertificateParsingException e) {
      return new SubjectNames(commonName(certificate), List.of(), List.of());
    }
    return new SubjectNames(commonName(certificate), List.copyOf(hosts), List.copyOf(addresses));
  }

  private static String commonName(X509Certificate certificate) {
    try {
      // The last RDN of the text form is the first of the certificate; of several common names the last one in the certificate counts, as in Go.
      for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns().reversed()) {
        if (part.getType().equalsIgnoreCase("CN")) {
          return String.valueOf(part.getValue());
        }
      }
      return "";
    } catch (InvalidNameException e) {
      return "";
    }
  }

  /** Null when the certificate is valid for a host, a name or an IP address, else why not, in the words of Go. The common name never counts. */
  String refusal(String host) {
    String plain = host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    boolean address = Addresses.isAddress(plain);
    if (address ? matchesAddress(plain) : matchesHost(plain)) {
      return null;
    }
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
    String others = isEmpty() ? "" : "; it is valid for " + String.join(", ", address ? hosts : addresses);
    return address
        ? "x509: cannot validate certificate for " + plain + " because it doesn't contain any IP SANs" + others
        : "x509: certificate is not valid for any names, but wanted to match " + plain + others;
  }

  boolean isEmpty() {
    return hosts.isEmpty() && addresses.isEmpty();
  }

  /** Whether the certificate is valid for a host name, which may end with the dot of the root; a wildcard stands for one label, the leftmost. */
  boolean matchesHost(String host) {
    return HostNames.matches(hosts, host);
  }

  /** Whether it is valid for an IP address, given as text without brackets. */
  boolean matchesAddress(String address) {
    return addresses.stream().anyMatch(own -> Addresses.same(own, address));
  }

  boolean matches(String hostOrAddress) {
    return matchesHost(hostOrAddress) || matchesAddress(hostOrAddress);
  }
}
