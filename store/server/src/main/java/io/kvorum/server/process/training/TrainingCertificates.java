package io.kvorum.server.process.training;

import io.kvorum.client.x509.Der;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * The certificates of a training run, made with the JDK's keytool: a CA, a certificate with P-256, and one with RSA. The RSA key has the older form (PKCS #1), which most
 * tools still write and which takes a start the longest way.
 */
final class TrainingCertificates {
  static final String AUTHORITY = "ca.crt";
  static final String CERT = "server.crt";
  static final String KEY = "server.key";
  static final String EC_CERT = "ec.crt";
  static final String EC_KEY = "ec.key";

  private static final String PASSWORD = "training";
  private static final int KEY_ELEMENT = 2;

  private final Path directory;
  private final Path store;

  TrainingCertificates(Path directory) {
    this.directory = directory;
    this.store = directory.resolve("keys.p12");
  }

  void write() throws IOException, InterruptedException {
    keytool("ca", "RSA", "-ext", "bc:c");
    String[] issued = {"-signer", "ca", "-ext", "san=ip:127.0.0.1,dns:localhost", "-ext", "eku=serverAuth,clientAuth"};
    keytool("server", "RSA", issued);
    keytool("ec", "EC", issued);
    try {
      KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
      pem(AUTHORITY, "CERTIFICATE", keys.getCertificate("ca").getEncoded());
      pem(CERT, "CERTIFICATE", keys.getCertificate("server").getEncoded());
      pem(EC_CERT, "CERTIFICATE", keys.getCertificate("ec").getEncoded());
      pem(EC_KEY, "PRIVATE KEY", keys.getKey("ec", PASSWORD.toCharArray()).getEncoded());
      byte[] pkcs8 = keys.getKey("server", PASSWORD.toCharArray()).getEncoded();
      pem(KEY, "RSA PRIVATE KEY", Der.elements(pkcs8).getFirst().inside().get(KEY_ELEMENT).content());
    } catch (GeneralSecurityException e) {
      throw new IOException("no certificates", e);
    }
  }

  private void keytool(String alias, String algorithm, String... more) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-genkeypair", "-alias", alias, "-dname", "CN=training-" + alias, "-keyalg", algorithm,
                "-keysize", algorithm.equals("RSA") ? "2048" : "256", "-J-XX:TieredStopAtLevel=1",
                "-storetype", "PKCS12", "-keystore", store.toString(), "-storepass", PASSWORD));
    command.addAll(List.of(more));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException("keytool: " + said);
    }
  }

  private void pem(String file, String kind, byte[] der) throws IOException {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    Files.writeString(directory.resolve(file), "-----BEGIN " + kind + "-----\n" + text + "\n-----END " + kind + "-----\n");
  }
}
