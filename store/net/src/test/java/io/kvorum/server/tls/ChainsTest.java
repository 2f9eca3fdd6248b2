package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.x509.CertificateChains;
import io.kvorum.client.x509.CertificateChains.Purpose;
import io.kvorum.server.tls.TestCertificate.Recipe;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each chain must get the same verdict as from Go's verifier, which etcd uses. */
class ChainsTest {
  private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private final Instant yesterday = now.minus(Duration.ofDays(1));
  private final Instant longAgo = now.minus(Duration.ofDays(9));
  private final TestCertificate root = new Recipe("CN=root").authority(-1).selfSigned();

  private void verify(Purpose purpose, List<TestCertificate> trusted, TestCertificate... shown)
      throws CertificateException {
    CertificateChains.verify(
        certificates(Arrays.asList(shown)), certificates(trusted), purpose, now);
  }

  private static List<X509Certificate> certificates(List<TestCertificate> issued) {
    return issued.stream().map(TestCertificate::certificate).toList();
  }

  private void refused(String why, List<TestCertificate> trusted, TestCertificate... shown) {
    assertThatThrownBy(() -> verify(Purpose.CLIENT, trusted, shown))
        .isInstanceOf(CertificateException.class)
        .hasMessage(why);
  }

  @Test
  void an_authority_that_has_expired_vouches_for_nobody_until_it_is_renewed() throws Exception {
    KeyPair keys = Authority.keys("EC", 256);
    TestCertificate old =
        new Recipe("CN=old").keys(keys).authority(-1).valid(longAgo, yesterday).selfSigned();
    TestCertificate leaf = new Recipe("CN=leaf").by(old);
    refused(
        "x509: certificate has expired or is not yet valid: \"CN=old\" was valid until "
            + yesterday,
        List.of(old),
        leaf);
    refused(
        "x509: certificate has expired or is not yet valid: \"CN=old\" was valid until "
            + yesterday,
        List.of(root, old),
        leaf);
    TestCertificate renewed = new Recipe("CN=old").keys(keys).authority(-1).selfSigned();
    verify(Purpose.CLIENT, List.of(old, renewed), leaf);
  }

  @Test
  void an_intermediate_counts_by_its_own_dates_whether_it_is_trusted_or_sent() throws Exception {
    TestCertificate expired =
        new Recipe("CN=between").authority(0).valid(longAgo, yesterday).by(root);
    TestCertificate leaf = new Recipe("CN=leaf").by(expired);
    refused(
        "x509: certificate has expired or is not yet valid: \"CN=between\" was valid until "
            + yesterday,
        List.of(expired),
        leaf);
    refused(
        "x509: certificate has expired or is not yet valid: \"CN=between\" was valid until "
            + yesterday,
        List.of(root),
        leaf,
        expired);
    TestCertificate valid = new Recipe("CN=between").authority(0).by(root);
    TestCertificate other = new Recipe("CN=leaf").by(valid);
    verify(Purpose.CLIENT, List.of(valid), other);
    verify(Purpose.CLIENT, List.of(root), other, valid);
    refused(
        "x509: certificate signed by unknown authority: \"CN=leaf\" was issued by \"CN=between\"",
        List.of(root),
        other);
  }

  @Test
  void the_path_length_of_every_ca_counts() throws Exception {
    TestCertificate strict = new Recipe("CN=strict").authority(0).by(root);
    TestCertificate sub = new Recipe("CN=sub").authority(-1).by(strict);
    TestCertificate leaf = new Recipe("CN=leaf").by(sub);
    String why = "x509: too many intermediates for path length constraint: \"CN=strict\" allows 0";
    refused(why, List.of(strict), leaf, sub);
    refused(why, List.of(root), leaf, sub, strict);
    verify(Purpose.CLIENT, List.of(strict), new Recipe("CN=leaf").by(strict));
    verify(Purpose.CLIENT, List.of(strict, sub), leaf, sub);
  }

  @ParameterizedTest
  @CsvSource({
    "permits, example.com, example.com, true",
    "permits, example.com, a.b.EXAMPLE.com, true",
    "permits, example.com, *.example.com, true",
    "permits, example.com, badexample.com, false",
    "permits, .example.com, a.example.com, true",
    "permits, .example.com, example.com, false",
    "permits, example.com, 10.0.0.1, true",
    "permits, 10.0.0.0/8, 10.9.9.9, true",
    "permits, 10.0.0.0/8, 11.0.0.1, false",
    "permits, 10.0.0.0/8, ::1, false",
    "permits, fd00::/8, fd00::1, true",
    "permits, email:example.com, email:a@example.com, true",
    "permits, email:a@example.com, email:b@example.com, false",
    "permits, uri:example.com, uri:spiffe://example.com:8/a, true",
    "permits, uri:example.com, uri:spiffe://other.com/example.com, false",
    "permits, uri:example.com, uri:urn:a:b, false",
    "permits, dn:O=ours, example.com, true",
    "permits, dn:O=theirs, example.com, false",
    "excludes, bad.example.com, good.example.com, true",
    "excludes, bad.example.com, a.bad.example.com, false",
    "excludes, bad.example.com, bad.example.com., false",
    "excludes, bad.example.com, *.example.com, false",
    "excludes, 127.0.0.0/8, 127.0.0.1, false",
  })
  void name_constraints_count_on_a_trusted_ca_and_on_one_that_is_sent(
      String rule, String subtree, String name, boolean allowed) throws Exception {
    Recipe recipe = new Recipe("CN=limited").authority(-1);
    TestCertificate limited =
        (rule.equals("permits") ? recipe.permits(subtree) : recipe.excludes(subtree)).by(root);
    TestCertificate sub = new Recipe("O=ours,CN=sub").authority(0).by(limited);
    TestCertificate leaf = new Recipe("O=ours,CN=alice").names(name).by(sub);
    for (TestCertificate trusted : List.of(limited, root)) {
      if (allowed) {
        verify(Purpose.CLIENT, List.of(trusted), leaf, sub, limited);
      } else {
        assertThatThrownBy(() -> verify(Purpose.CLIENT, List.of(trusted), leaf, sub, limited))
            .hasMessageContaining("is not authorized to sign for this name");
      }
    }
  }

  @Test
  void a_second_certificate_of_a_ca_is_tried_when_the_first_forbids_the_name() throws Exception {
    KeyPair keys = Authority.keys("EC", 256);
    TestCertificate narrow =
        new Recipe("CN=ca").keys(keys).authority(0).permits("a.com").selfSigned();
    TestCertificate wide = new Recipe("CN=ca").keys(keys).authority(0).permits("com").selfSigned();
    TestCertificate leaf = new Recipe("CN=leaf").names("b.com").by(narrow);
    refused(
        "x509: a root or intermediate certificate is not authorized to sign for this name: DNS name"
            + " \"b.com\" is not permitted by any constraint (\"CN=leaf\" under the CA \"CN=ca\")",
        List.of(narrow),
        leaf);
    verify(Purpose.CLIENT, List.of(narrow, wide), leaf);
  }

  @Test
  void a_leaf_that_is_sent_as_an_intermediate_signs_nothing() {
    TestCertificate user = new Recipe("CN=user").permits("a.com").by(root);
    refused(
        "x509: certificate is not authorized to sign other certificates: \"CN=user\"",
        List.of(root),
        new Recipe("CN=admin").by(user),
        user);
  }

  @Test
  void whose_authority_is_missing_is_said() {
    TestCertificate stranger = new Recipe("CN=stranger").authority(-1).selfSigned();
    refused(
        "x509: certificate signed by unknown authority: \"CN=leaf\" was issued by \"CN=stranger\"",
        List.of(root),
        new Recipe("CN=leaf").by(stranger));
    TestCertificate sameName = new Recipe("CN=root").authority(-1).selfSigned();
    refused(
        "x509: certificate signed by unknown authority: \"CN=leaf\" was issued by \"CN=root\"; a"
            + " CA with this name is known, but it has a different key",
        List.of(root),
        new Recipe("CN=leaf").by(sameName));
    refused(
        "x509: certificate signed by unknown authority: \"CN=self\" was issued by \"CN=self\"",
        List.of(root),
        new Recipe("CN=self").selfSigned());
  }

  @Test
  void purposes_count_and_uses_of_keys_do_not() throws Exception {
    TestCertificate server = new Recipe("CN=server").purposes(TestCertificate.SERVER).by(root);
    verify(Purpose.SERVER, List.of(root), server);
    refused(
        "x509: certificate specifies an incompatible key usage: \"CN=server\" is not for client"
            + " authentication",
        List.of(root),
        server);
    verify(
        Purpose.CLIENT,
        List.of(root),
        new Recipe("CN=leaf")
            .usage(KeyUsage.keyEncipherment | KeyUsage.dataEncipherment)
            .purposes(TestCertificate.CLIENT)
            .by(root));
    TestCertificate narrow =
        new Recipe("CN=narrow").authority(0).purposes(TestCertificate.SERVER).by(root);
    refused(
        "x509: certificate specifies an incompatible key usage: \"CN=narrow\" is not for client"
            + " authentication",
        List.of(root),
        new Recipe("CN=leaf").by(narrow),
        narrow);
  }

  @Test
  void a_certificate_may_be_trusted_itself_and_one_that_is_no_authority_signs_nothing() {
    TestCertificate self = new Recipe("CN=self").noAuthority().selfSigned();
    assertThatCode(() -> verify(Purpose.CLIENT, List.of(self), self)).doesNotThrowAnyException();
    assertThatThrownBy(() -> verify(Purpose.CLIENT, List.of(self), new Recipe("CN=leaf").by(self)))
        .isInstanceOf(CertificateException.class);
    TestCertificate expired = new Recipe("CN=self").valid(longAgo, yesterday).selfSigned();
    refused(
        "x509: certificate has expired or is not yet valid: \"CN=self\" was valid until "
            + yesterday,
        List.of(expired),
        expired);
  }
}
