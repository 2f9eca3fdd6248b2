package io.kvorum.client.x509;

import io.kvorum.client.text.TextDecoder;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The certificates, keys and revocation lists in one file. Every role reads its files with this
 * class.
 *
 * <p>As in Go, other text and blocks of other types are skipped, and so are blocks that are
 * commented out or damaged. Unlike in Go, a block may be indented or on one line, and the file may
 * have a byte-order mark. Errors begin with the file's name and never quote its content.
 */
public final class PemFile {
  /**
   * A block ends at the next dashes. Searching further would take quadratic time if many blocks had
   * no end.
   */
  private static final Pattern BLOCK =
      Pattern.compile(
          "(?m)(?:^|\\G)[\\h\"'\\uFEFF]*+-----BEGIN ([A-Z0-9 ]++)-----(?>((?s:.*?))-----)END"
              + " \\1-----");

  private static final Pattern OPEN_BLOCK =
      Pattern.compile("(?m)^\\h*+(?:-----BEGIN |(?:-{1,5}|-----B[EGIN]{0,4})\\z)");
  private static final Pattern HEADERS_AND_SPACE = Pattern.compile("(?md)^[^:\\n]*+:.*+|\\s++");
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String PRIVATE_KEY = "PRIVATE KEY";
  private static final int LINE_CHARS = 64;

  private record Block(String type, String body) {
    /** Returns the decoded body, which is empty if the body is not base64. */
    byte[] der() {
      try {
        return Base64.getDecoder().decode(HEADERS_AND_SPACE.matcher(body).replaceAll(""));
      } catch (IllegalArgumentException damaged) {
        return new byte[0];
      }
    }
  }

  private final String name;
  private final byte[] content;
  private final List<Block> blocks = new ArrayList<>();
  private final boolean cutOff;

  /**
   * Splits a file into its blocks.
   *
   * @param name how errors refer to the file
   */
  public PemFile(String name, byte[] content) {
    this.name = name;
    this.content = content;
    String text = TextDecoder.decode(content);
    Matcher found = BLOCK.matcher(text);
    int end = 0;
    while (found.find()) {
      blocks.add(new Block(found.group(1), found.group(2)));
      end = found.end();
    }
    cutOff = !isDer() && OPEN_BLOCK.matcher(text.substring(end)).find();
  }

  /** Whether a block begins after the last complete one, as in a file that is half-written. */
  public boolean isCutOff() {
    return cutOff;
  }

  /** Returns one block in PEM form. */
  public static String encode(String type, byte[] der) {
    String lines = Base64.getMimeEncoder(LINE_CHARS, new byte[] {'\n'}).encodeToString(der);
    return "-----BEGIN " + type + "-----\n" + lines + "\n-----END " + type + "-----\n";
  }

  /** Returns the certificates in the order of the file. There is at least one. */
  public List<X509Certificate> certificates() throws IOException {
    List<X509Certificate> found = new ArrayList<>();
    for (Block block : blocks) {
      byte[] der = block.type().endsWith(CERTIFICATE) ? block.der() : new byte[0];
      if (der.length == 0) {
        continue;
      }
      try {
        found.add(LenientCertificate.parse(der));
      } catch (CertificateException malformed) {
        // OpenSSL's other types, such as TRUSTED CERTIFICATE, count only without trust settings.
        if (block.type().equals(CERTIFICATE)) {
          throw error("cannot parse certificate: " + malformed.getMessage());
        }
      }
    }
    if (found.isEmpty()) {
      throw missing("certificate");
    }
    return List.copyOf(found);
  }

  /** Returns the first private key. */
  public PrivateKey privateKey() throws IOException {
    for (Block block : blocks) {
      if (!block.type().endsWith(PRIVATE_KEY)) {
        continue;
      }
      if (block.type().startsWith("ENCRYPTED") || block.body().contains(",ENCRYPTED")) {
        throw error("encrypted private keys are not supported");
      }
      try {
        return Keys.privateKey(block.der());
      } catch (GeneralSecurityException malformed) {
        // The cause may quote the key.
        throw error("failed to parse private key");
      }
    }
    throw missing("key");
  }

  /** Returns the first public key, which may be that of a certificate. */
  public PublicKey publicKey() throws IOException {
    for (Block block : blocks) {
      try {
        if (block.type().endsWith(CERTIFICATE)) {
          return LenientCertificate.parse(block.der()).getPublicKey();
        }
        if (block.type().endsWith("PUBLIC KEY")) {
          return Keys.publicKey(block.der());
        }
      } catch (GeneralSecurityException malformed) {
        throw error("failed to parse public key");
      }
    }
    throw missing("public key");
  }

  /**
   * Returns the serial numbers in the revocation lists of a PEM or DER file. As in etcd, the
   * issuer, the dates and the signature of a list do not matter.
   */
  public Set<BigInteger> revokedSerials() throws IOException {
    try {
      List<Der.Element> lists = new ArrayList<>(isDer() ? Der.elements(content) : List.of());
      for (Block block : blocks) {
        if (block.type().endsWith("CRL")) {
          lists.add(Der.elements(block.der()).get(0));
        }
      }
      if (lists.isEmpty()) {
        throw error("the file contains no certificate revocation list");
      }
      Set<BigInteger> serials = new HashSet<>();
      for (Der.Element list : lists) {
        for (Der.Element entry : revocationEntries(list)) {
          serials.add(new BigInteger(entry.inside().get(0).content()));
        }
      }
      return Set.copyOf(serials);
    } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
      throw error(
          "cannot parse certificate revocation list: it is damaged or another kind of file");
    }
  }

  /** In RFC 5280, 5.1, the entries are the only sequence after the date of issue. */
  private static List<Der.Element> revocationEntries(Der.Element list) {
    List<Der.Element> fields = list.inside().get(0).inside();
    int issued = fields.get(0).tag() == Der.INTEGER ? 3 : 2;
    int tag = fields.get(issued).tag();
    if (tag != Der.UTC_TIME && tag != Der.GENERALIZED_TIME) {
      throw new IllegalArgumentException("the date of issue is missing");
    }
    return fields.stream()
        .skip(issued)
        .filter(field -> field.tag() == Der.SEQUENCE)
        .flatMap(entries -> entries.inside().stream())
        .toList();
  }

  private boolean isDer() {
    return blocks.isEmpty() && content.length > 0 && content[0] == Der.SEQUENCE;
  }

  private IOException missing(String what) {
    String problem = "failed to find any PEM data in " + what + " input";
    if (isDer()) {
      return error(problem + "; it looks like DER or PKCS #12, so convert it to PEM with openssl");
    }
    if (blocks.isEmpty()) {
      return error(problem);
    }
    List<String> types =
        blocks.stream()
            .map(block -> (block.der().length == 0 ? "damaged " : "") + block.type())
            .distinct()
            .limit(3)
            .toList();
    return error(problem + "; it has only blocks of the types " + types);
  }

  IOException error(String problem) {
    return new IOException(name + ": " + problem);
  }
}
