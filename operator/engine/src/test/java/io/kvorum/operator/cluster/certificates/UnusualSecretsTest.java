package io.kvorum.operator.cluster.certificates;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.TlsServerCredentials;
import io.kvorum.client.x509.CertificateChains.Purpose;
import io.kvorum.client.x509.CertifiedKey;
import io.kvorum.client.x509.PemFile;
import io.kvorum.operator.shared.certificates.KeyPairPem;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException.Reason;
import io.kvorum.operator.shared.objects.Secrets;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;

/** The operator takes a user's Secret that etcd could use and the JDK alone cannot. */
class UnusualSecretsTest {
  private static final X500Name CA = new X500Name("CN=ca");
  private static final String HOST = "c-0.c-peer.ns.svc";

  private static JcaX509v3CertificateBuilder builder(X500Name subject, KeyPair keys) {
    Date from = Date.from(Instant.now().minus(Duration.ofDays(1)));
    Date until = Date.from(Instant.parse("9999-12-31T23:59:59Z"));
    return new JcaX509v3CertificateBuilder(
        CA, BigInteger.ONE, from, until, subject, keys.getPublic());
  }

  private static String base64(String type, byte[] der) {
    return Base64.getEncoder().encodeToString(PemFile.encode(type, der).getBytes(US_ASCII));
  }

  /** Has an Ed25519 key, an empty subject, no digitalSignature and a URI without a scheme. */
  private static Secret secret() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("Ed25519");
    KeyPair ca = generator.generateKeyPair();
    KeyPair own = generator.generateKeyPair();
    GeneralName[] names = {
      new GeneralName(GeneralName.uniformResourceIdentifier, "etcd-0"),
      new GeneralName(GeneralName.dNSName, "*.C-PEER.ns.svc"),
      new GeneralName(GeneralName.iPAddress, "127.0.0.1")
    };
    var signer = new JcaContentSignerBuilder("Ed25519").build(ca.getPrivate());
    var root =
        builder(CA, ca).addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
    var leaf =
        builder(new X500Name(new RDN[0]), own)
            .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyEncipherment));
    return new SecretBuilder()
        .withNewMetadata()
        .withName("given")
        .endMetadata()
        .addToData(Secrets.AUTHORITY, base64("CERTIFICATE", root.build(signer).getEncoded()))
        .addToData(Secrets.CERTIFICATE, base64("CERTIFICATE", leaf.build(signer).getEncoded()))
        .addToData(Secrets.KEY, base64("EC PRIVATE KEY", own.getPrivate().getEncoded()))
        .build();
  }

  private static CertificateOffer offer(Secret secret, String host) {
    var holder =
        new CertificateHolder(
            "c-0", "s", Map.of(), null, null, List.of(host), List.of(Purpose.values()));
    return CertificateOffer.of(secret, holder, new KeyPairPem("", ""), Instant.now());
  }

  @Test
  void itIsMountedAndTheOperatorConnectsWithIt() throws Exception {
    Secret secret = secret();
    assertThat(offer(secret, "c-0.other.ns.svc")).isInstanceOf(CertificateOffer.Unusable.class);
    var ready = (CertificateOffer.Ready) offer(secret, HOST);
    KeyPairPem pair = ready.pair();
    assertThat(pair.notAfter()).isEqualTo(Instant.parse("9999-12-31T23:59:59Z"));

    PemFile file = new PemFile("mounted", (pair.certificate() + pair.key()).getBytes(US_ASCII));
    var credentials =
        TlsServerCredentials.newBuilder()
            .keyManager(CertifiedKey.read(file, file).keyManager())
            .trustManager(InsecureTrustManagerFactory.INSTANCE.getTrustManagers())
            .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE);
    Server server = Grpc.newServerBuilderForPort(0, credentials.build()).build().start();
    var tls = new StoreAccess.Tls(ready.cas().pem(), pair.certificate(), pair.key());
    StoreAccess access = new StoreAccess(Optional.of(tls), Optional.empty());
    try (GrpcStoreAdmin store = new GrpcStoreAdmin(() -> access, Clock.systemUTC())) {
      Endpoint member = new Endpoint("m", "https://127.0.0.1:" + server.getPort());
      Reason reason = Reason.UNAVAILABLE;
      // On a busy machine, the first handshake may take longer than one call may.
      for (int attempt = 0; attempt < 5 && reason == Reason.UNAVAILABLE; attempt++) {
        reason = catchThrowableOfType(StoreException.class, () -> store.reload(member)).reason();
      }
      // The server implements no method, so it refuses a call that arrives.
      assertThat(reason).isEqualTo(Reason.REFUSED);
    } finally {
      server.shutdownNow();
    }
  }
}
