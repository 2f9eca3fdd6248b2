package startup

import (
	"bytes"
	"crypto"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/tls"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	certAccepts = "accepts"
	// certRefuses is not the result of a refused start, for which a difference would need a cause.
	certRefuses = "rejects"
)

// A certForm is a certificate chain that one side presents.
type certForm struct {
	name  string
	chain []*cert
	// want is the result on etcd, so that a broken form cannot pass by failing on both servers. It is empty if it depends on the role.
	want string
	// host is the name under which a server is called, if not 127.0.0.1.
	host string
	// version is the only TLS version that the presenting side speaks, if any.
	version uint16
	differs *difference
}

func (f *certForm) config() *tls.Config {
	config := certPresenting(f.chain...)
	config.MinVersion, config.MaxVersion = f.version, f.version
	return config
}

// A certCatalog has all forms, and one CA file and revocation list for them.
type certCatalog struct {
	forms   []*certForm
	root    *cert
	trusted string
	crl     []byte
}

func (c *certCatalog) add(want, name string, chain ...*cert) *certForm {
	c.forms = append(c.forms, &certForm{name: name, chain: chain, want: want})
	return c.forms[len(c.forms)-1]
}

func (c *certCatalog) trust(ca *cert) *cert {
	c.trusted += certPEM(ca)
	return ca
}

// leaf adds a certificate of the ordinary root.
func (c *certCatalog) leaf(want, name string, options ...certOption) *certForm {
	return c.add(want, name, certLeaf(c.root, options...))
}

// under adds an ordinary certificate of a trusted root that has the options.
func (c *certCatalog) under(want, name string, options ...certOption) *certForm {
	return c.add(want, name, certLeaf(c.trust(certCA(nil, options...))))
}

// through adds an ordinary certificate of an intermediate CA that has the options.
func (c *certCatalog) through(want, name string, options ...certOption) *certForm {
	ca := certCA(c.root, options...)
	return c.add(want, name, certLeaf(ca), ca)
}

var (
	certLegacy      = &difference{result: certAccepts, documented: "Certificates that only Java accepts"}
	certCatalogOnce = sync.OnceValue(func() *certCatalog {
		c := &certCatalog{}
		c.root = c.trust(certCA(nil))
		c.addExtensions()
		c.addNames()
		c.addAlgorithms()
		c.addChains()
		c.addIssuers()
		c.addTrustFiles()
		return c
	})
	certPolicy = certSeq(certSeq(certOID(1, 2, 3, 4), certSeq(certSeq(certOID(1, 3, 6, 1, 5, 5, 7, 2, 1), certText(0x16, "http://pki.invalid/cps")))))
)

func (c *certCatalog) addExtensions() {
	const yes, no = certAccepts, certRefuses
	c.leaf(yes, "ordinary")
	c.leaf(yes, "ordinary with TLS 1.2").version = tls.VersionTLS12
	c.leaf(yes, "key usage without digitalSignature", certKey(certRSA()), certUsageBits(0x30))
	c.leaf(yes, "key usage without digitalSignature with TLS 1.2", certKey(certRSA()), certUsageBits(0x30)).version = tls.VersionTLS12
	c.leaf(yes, "key usage of a CA only", certUsageBits(0x06))
	c.leaf(yes, "key usage without bits", certUsageBits(0))
	c.leaf("", "for servers only", certPurposes(1))
	c.leaf("", "for clients only", certPurposes(2))
	c.leaf(no, "for code signing only", certPurposes(3))
	c.leaf(no, "for code signing only with an empty subject", certPurposes(3), certSubject())
	c.leaf(yes, "for any purpose", certWith(certExtendedUsage, certSeq(certOID(2, 5, 29, 37, 0))))
	c.leaf(yes, "empty extended key usage", certPurposes())
	c.leaf(no, "malformed extended key usage", certWith(certExtendedUsage, certASN1(1)))
	c.leaf(yes, "nsCertType for email", certExtension(certOID(2, 16, 840, 1, 113730, 1, 1), false, certDER(0x03, []byte{5, 0x20})))
	c.leaf(yes, "unknown extension", certExtension(certOID(1, 2, 3), false, certASN1(1)))
	c.leaf(no, "unknown critical extension", certExtension(certOID(1, 2, 3), true, certASN1(1)))
	c.leaf(no, "unknown critical extension with an empty subject", certExtension(certOID(1, 2, 3), true, certASN1(1)), certSubject())
	c.leaf(yes, "critical policy with a qualifier", certCritical(certPolicies, certPolicy))
	c.leaf(yes, "critical CRL distribution point", certCritical(certCRLs, certSeq(certSeq(certDER(0xa0, certDER(0xa0, certText(certURI, "http://pki.invalid/crl")))))))
	c.leaf(yes, "serial zero", certSerial(big.NewInt(0)))
	c.leaf(yes, "serial of 32 bytes", certSerial(new(big.Int).Lsh(big.NewInt(1), 254)))
	c.leaf(no, "negative serial", certSerial(big.NewInt(-5))).differs = certLegacy
	c.leaf(yes, "valid until 2060", certUntil(time.Date(2060, 1, 1, 0, 0, 0, 0, time.UTC)))
	c.leaf(yes, "valid until 9999", certUntil(time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)))
	c.leaf(no, "expired", certExpired)
	c.leaf(no, "expired with an empty subject", certExpired, certSubject())
	c.leaf(no, "not valid yet", func(leaf *cert) { leaf.from = time.Now().Add(24 * time.Hour) })
	c.leaf("", "version 1", certVersion1)
	c.leaf("", "version 1 with an empty subject", certVersion1, certSubject())
}

// certUsers are the user names in the forms.
var certUsers = []string{"user", "root", "m\u00fcller", "a,b+c=\"d\" "}

func (c *certCatalog) addNames() {
	const yes, no = certAccepts, certRefuses
	c.leaf(yes, "empty subject", certSubject())
	c.leaf(yes, "empty subject with TLS 1.2", certSubject()).version = tls.VersionTLS12
	c.leaf(yes, "empty subject and critical SAN", certSubject(), certCritical(certSAN, certSeq(certLoopback)))
	c.leaf("", "empty subject and no SAN", certSubject(), certWith(certSAN, nil), certUsageBits(0x80))
	c.leaf(yes, "URI without a scheme", certNames(certText(certURI, "etcd-0"), certLoopback))
	c.leaf(yes, "URI without a scheme in a critical SAN", certCritical(certSAN, certSeq(certText(certURI, "etcd-0"), certLoopback)))
	c.leaf("", "URI without a scheme and another address", certNames(certText(certURI, "etcd-0"), certIP("127.0.0.9")))
	c.leaf(yes, "SPIFFE URI", certNames(certText(certURI, "spiffe://cluster_1.local/ns/a"), certLoopback))
	c.leaf(yes, "empty DNS name and email address", certNames(certText(certDNS, ""), certText(certEmail, ""), certLoopback))
	c.leaf(yes, "odd DNS names", certNames(certText(certDNS, "a_b"), certText(certDNS, "*.*.x"), certText(certDNS, " x:2379"), certText(certDNS, "10.0.0.1"), certLoopback))
	c.leaf(no, "IPv4 address in 16 bytes", certNames(certDER(0x87, make([]byte, 10), []byte{255, 255, 127, 0, 0, 1}))).differs = certLegacy
	c.leaf(yes, "IPv6 address too", certNames(certIP("::1"), certLoopback))
	c.leaf("", "another address", certNames(certIP("127.0.0.9")))
	c.leaf(yes, "DNS name in upper case", certNames(certText(certDNS, "LOCALHOST"), certIP("127.0.0.1"))).host = "localhost"
	c.leaf("", "DNS name with a final dot", certNames(certText(certDNS, "localhost."), certIP("127.0.0.1"))).host = "localhost"
	c.leaf("", "bare wildcard", certNames(certText(certDNS, "*"), certIP("127.0.0.1"))).host = "localhost"
	var many [][]byte
	for i := range 900 {
		many = append(many, certText(certDNS, fmt.Sprintf("etcd-%d.etcd.default.svc.cluster.invalid", i)))
	}
	c.leaf(yes, "900 names", certNames(append(many, certLoopback)...))

	c.leaf(yes, "CN in UTF-8", certSubject(certCN(certUTF8, "m\u00fcller")))
	c.leaf(yes, "CN in T61", certSubject(certCN(certT61, "m\xfcller")))
	c.leaf(yes, "CN in BMP", certSubject(certCN(certBMP, "\x00m\x00\xfc\x00l\x00l\x00e\x00r")))
	c.leaf(yes, "CN in BMP with a terminator", certSubject(certCN(certBMP, "\x00u\x00s\x00e\x00r\x00\x00")))
	c.leaf(yes, "CN with special characters", certSubject(certCN(certUTF8, certUsers[3])))
	c.leaf(yes, "CN with a null byte", certSubject(certCN(certUTF8, "root\x00")))
	c.leaf(yes, "two CNs", certSubject(certCN(certUTF8, "root"), certCN(certPrintable, "user")))
	c.leaf(yes, "two CNs of which the last is empty", certSubject(certCN(certUTF8, "root"), certCN(certUTF8, "")))
	c.leaf(yes, "two CNs in one component", certSubject(certDER(0x31, certAttribute(3, certUTF8, "root"), certAttribute(3, certUTF8, "user"))))
	c.leaf(yes, "CN in one component with a country", certSubject(certDER(0x31, certAttribute(6, certPrintable, "DE"), certAttribute(3, certUTF8, "user"))))
	c.leaf(yes, "CN inside another attribute", certSubject(certDER(0x31, certAttribute(10, certUTF8, "x,CN=root"))))
}

func (c *certCatalog) addAlgorithms() {
	const yes, no = certAccepts, certRefuses
	keys := map[string]crypto.Signer{"RSA 1024": certPrimes(2, 1024), "RSA 2048": certRSA(), "RSA 8192": certPrimes(16, 8192),
		"P-384": certEC(elliptic.P384()), "P-521": certEC(elliptic.P521()), "Ed25519": certEd25519()}
	for name, key := range keys {
		c.under(yes, "CA key "+name, certKey(key))
		// Go signs slowly with a key of many primes.
		if name != "RSA 8192" {
			c.leaf(yes, "key "+name, certKey(key))
			c.leaf(yes, "key "+name+" with TLS 1.2", certKey(key)).version = tls.VersionTLS12
		}
	}
	c.under(yes, "CA key P-224", certKey(certEC(elliptic.P224()))).differs = &difference{result: no, documented: "P-224", cause: "elliptic curve of 224 bits"}
	ca := c.trust(certCA(nil, certKey(certRSA()), certSigning(crypto.SHA1)))
	pss := certSigning(&rsa.PSSOptions{Hash: crypto.SHA256, SaltLength: rsa.PSSSaltLengthEqualsHash})
	c.add(yes, "root that signed itself with SHA-1", certLeaf(ca, certSigning(crypto.SHA512)))
	c.add(yes, "RSA-PSS signature", certLeaf(ca, pss))
	c.add(yes, "RSA-PSS signature with an empty subject", certLeaf(ca, pss, certSubject()))
	c.add(no, "SHA-1 signature", certLeaf(ca, certSigning(crypto.SHA1))).differs = certLegacy
	c.add(no, "MD5 signature", certLeaf(ca, certSigning(crypto.MD5)))
	c.add(no, "MD5 signature with an empty subject", certLeaf(ca, certSigning(crypto.MD5), certSubject()))
	c.add(no, "MD5 signature with another key identifier",
		certLeaf(c.trust(certCA(nil, certKey(certRSA()), certWith(certKeyID, certText(0x04, "a")))), certSigning(crypto.MD5), certWith(certIssuerID, certSeq(certText(0x80, "b")))))
}

func (c *certCatalog) addChains() {
	const yes, no = certAccepts, certRefuses
	upper := certCA(c.root)
	lower := certCA(upper)
	leaf := certLeaf(lower)
	c.add(yes, "two intermediate CAs", leaf, lower, upper)
	c.add(yes, "chain in another order with the root", leaf, c.root, upper, lower)
	c.add(yes, "chain with repeated and unrelated certificates", leaf, leaf, certCA(nil, certExpired), lower, lower, upper)
	c.add(yes, "chain of 20 certificates", append([]*cert{leaf, lower, upper}, slices.Repeat([]*cert{c.root}, 17)...)...)
	c.add(yes, "chain of 110 certificates", append([]*cert{leaf, lower, upper}, slices.Repeat([]*cert{c.root}, 107)...)...).differs =
		&difference{result: no, documented: "more than 100 certificates", cause: "exceeds the maximum allowed length (100)"}
	c.add(no, "issuer name in another encoding", certLeaf(&cert{key: upper.key, subject: bytes.Replace(upper.subject, []byte{3, certUTF8}, []byte{3, certPrintable}, 1)}), upper).differs = certLegacy
	c.add(yes, "expired copy of the intermediate CA first", leaf, certCA(upper, certSameAs(lower), certExpired), lower, upper)
	c.add(yes, "root cross-signed by an unknown CA", leaf, lower, upper, certCA(certCA(nil), certSameAs(c.root)))
	c.add(no, "missing intermediate CA", leaf, upper)
	stranger := certCA(nil)
	c.add(no, "unknown CA", certLeaf(stranger), stranger)
	impostor := certCA(nil, func(ca *cert) { ca.subject = c.root.subject })
	c.add(no, "unknown CA with a trusted name", certLeaf(impostor))
	c.add(no, "unknown CA with a trusted name and an empty subject", certLeaf(impostor, certSubject()))
	c.add(no, "self-signed", certLeaf(nil))
	c.through(no, "leaf used as a CA", certWith(certBasic, certSeq()))
	c.through(no, "leaf with an empty subject used as a CA", certWith(certBasic, nil), certSubject(), certNames(certLoopback))
	c.through(no, "intermediate CA of version 1", certVersion1)
	c.through(no, "expired intermediate CA", certExpired)
	c.through(no, "intermediate CA without keyCertSign", certUsageBits(0x80))
	c.through(yes, "intermediate CA with a key usage without bits", certUsageBits(0))
	c.through(no, "intermediate CA for code signing", certPurposes(3))
	c.through(no, "intermediate CA with an unknown critical extension", certExtension(certOID(1, 2, 3), true, certASN1(1)))
	c.through(yes, "intermediate CA with a critical policy", certCritical(certPolicies, certPolicy))
	requiring := certCA(c.root, certWith(certPolicies, certPolicy), certCritical(certPolicyLimits, certSeq(certDER(0x80, []byte{0}))))
	c.add(no, "required policy is missing", certLeaf(requiring), requiring)
	c.add(no, "required policy is missing with an empty subject", certLeaf(requiring, certSubject()), requiring)
	c.add(yes, "required policy is present", certLeaf(requiring, certWith(certPolicies, certPolicy)), requiring)
	permitting := func(names ...[]byte) certOption {
		var subtrees [][]byte
		for _, name := range names {
			subtrees = append(subtrees, certSeq(name))
		}
		return certCritical(certNameLimits, certSeq(certDER(0xa0, subtrees...)))
	}
	c.through(yes, "name constraints that permit", permitting(certText(certDNS, "localhost"), certText(certURI, ".a_b.invalid"), certText(certEmail, "")))
	c.through(no, "name constraints that forbid", permitting(certText(certDNS, "other.invalid"), certText(certURI, ".a_b.invalid"), certText(certEmail, "")))
	short := c.trust(certCA(nil, certCritical(certBasic, certSeq(certASN1(true), certASN1(0)))))
	below := certCA(short)
	c.add(no, "path too long", certLeaf(below), below)

	revoked, revokedCA := certLeaf(c.root), certCA(c.root)
	c.add("", "revoked", revoked)
	c.add("", "revoked intermediate CA", certLeaf(revokedCA), revokedCA)
	// The entries name another issuer, as those of an indirect list do.
	c.crl = certCRL(c.root, certSeq(certSeq(certOID(2, 5, 29, 29), certDER(0x04, certSeq(certDER(0xa4, stranger.subject))))), revoked, revokedCA)
}

func (c *certCatalog) addTrustFiles() {
	const yes, no = certAccepts, certRefuses
	c.under(yes, "root of version 1", certVersion1)
	c.under(yes, "root with an empty subject", certSubject())
	c.under(no, "expired root", certExpired)
	c.under(no, "root without basic constraints", certWith(certBasic, nil), certUsageBits(0x06))
	c.under(no, "root with an unknown critical extension", certExtension(certOID(1, 2, 3), true, certASN1(1))).differs = certLegacy
	c.add(yes, "self-signed and trusted", c.trust(certLeaf(nil, certSubject(certCN(certUTF8, "self")))))
	c.add(yes, "self-signed and trusted with an empty subject", c.trust(certLeaf(nil, certSubject())))
	c.add(yes, "trusted leaf of an unknown CA", c.trust(certLeaf(certCA(nil), certSubject(certCN(certUTF8, "pinned")))))
	c.add(yes, "intermediate CA as the trust anchor", certLeaf(c.trust(certCA(certCA(nil)))))
	old := c.trust(certCA(nil, certExpired, certWith(certKeyID, certText(0x04, "old"))))
	c.trust(certCA(nil, certSameAs(old), certWith(certKeyID, certText(0x04, "new"))))
	c.add(yes, "root renewed with another key identifier", certLeaf(old, certWith(certIssuerID, certSeq(certText(0x80, "old")))))
	c.add(yes, "root renewed with another serial", certLeaf(old, certWith(certIssuerID,
		certSeq(certText(0x80, "new"), certDER(0xa1, certDER(0xa4, old.subject)), certDER(0x82, old.serial.Bytes())))))

	written := func(want, name string, change func(string) string) {
		ca := certCA(nil)
		c.trusted += change(certPEM(ca))
		c.add(want, name, certLeaf(ca))
	}
	written(no, "CA that is commented out", func(s string) string { return "#" + strings.ReplaceAll(s, "\n", "\n#") + "\n" })
	written(no, "CA whose first line is commented out", func(s string) string { return "# " + s })
	written(no, "damaged CA block", func(s string) string { return strings.Replace(s, "\nM", "\n!M", 1) })
	written(yes, "CA after text and with CRLF", func(s string) string {
		return strings.ReplaceAll("Bag Attributes\n    friendlyName: x\nsubject=CN = \xfc\n"+s, "\n", "\r\n")
	})
	written(yes, "CA block with a header", func(s string) string { return strings.Replace(s, "\n", "\nComment: ours\n\n", 1) })
	written(yes, "CA block of the type X509 CERTIFICATE", func(s string) string { return strings.ReplaceAll(s, "CERTIFICATE", "X509 CERTIFICATE") })
	written(yes, "CA without a final newline", strings.TrimSpace)
}

// addIssuers imitates the default extensions of common tools.
func (c *certCatalog) addIssuers() {
	const yes = certAccepts
	ids := func(leaf *cert) {
		certWith(certKeyID, certText(0x04, "leaf"))(leaf)
		certWith(certIssuerID, certSeq(certText(0x80, "ca")))(leaf)
	}
	ca := c.trust(certCA(nil, certKey(certRSA()), certUsageBits(0x06), certWith(certKeyID, certText(0x04, "ca"))))
	c.add(yes, "like cfssl and kubeadm", certLeaf(ca, ids, certKey(certRSA()), certUsageBits(0xa0), certPurposes(1, 2), certCritical(certBasic, certSeq())))
	c.add(yes, "like cert-manager", certLeaf(ca, ids, certSubject(), certUsageBits(0xa0), certCritical(certSAN, certSeq(certLoopback))))
	c.add(yes, "like Vault", certLeaf(ca, ids, certUsageBits(0xa8), certPurposes(1, 2)), ca)
	c.add(yes, "like step", certLeaf(ca, ids, certUsageBits(0x80), certExtension(certOID(1, 3, 6, 1, 4, 1, 37476, 9000, 64, 1), false, certSeq(certASN1(1)))))
	c.add(yes, "like easy-rsa", certLeaf(ca, certWith(certBasic, certSeq()), certWith(certIssuerID,
		certSeq(certText(0x80, "ca"), certDER(0xa1, certDER(0xa4, ca.subject)), certDER(0x82, ca.serial.Bytes())))))
	domain := certDER(0x31, certSeq(certOID(0, 9, 2342, 19200300, 100, 1, 25), certText(0x16, "corp")))
	principal := certDER(0xa0, certOID(1, 3, 6, 1, 4, 1, 311, 20, 2, 3), certDER(0xa0, certText(certUTF8, "user@corp")))
	c.add(yes, "like Active Directory", certLeaf(ca, ids, certSubject(domain, certCN(certPrintable, "Users"), certCN(certPrintable, "user")),
		certNames(principal, certLoopback), certUsageBits(0x20), certExtension(certOID(1, 3, 6, 1, 4, 1, 311, 20, 2), false, certText(certBMP, "\x00W")),
		certWith(certCRLs, certSeq(certSeq(certDER(0xa0, certDER(0xa0, certText(certURI, "ldap:///CN=Corp CA,CN=Public Key Services?certificateRevocationList"))))))))
}
