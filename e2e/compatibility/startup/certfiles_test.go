package startup

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"os/exec"
	"strings"
	"testing"
)

// One member serves from files of every form. Both servers read them again for a new connection.
func TestCertificateFiles(t *testing.T) {
	ca := certCA(nil)
	var forms []*certForm
	var files [][2]string
	add := func(want, name string, write func(*cert) (certificate, key string), options ...certOption) *certForm {
		own := certLeaf(ca, options...)
		certificate, key := write(own)
		forms, files = append(forms, &certForm{name: name, want: want, chain: []*cert{own}}), append(files, [2]string{certificate, key})
		return forms[len(forms)-1]
	}
	both := func(change func(string) string) func(*cert) (string, string) {
		return func(c *cert) (string, string) { return change(certPEM(c)), change(c.keyPEM()) }
	}
	replacing := func(old, new string) func(*cert) (string, string) {
		return both(func(s string) string { return strings.ReplaceAll(s, old, new) })
	}
	key := func(kind string, encode func(*cert) []byte) func(*cert) (string, string) {
		return func(c *cert) (string, string) { return certPEM(c), certBlock(kind, encode(c)) }
	}
	plain, pkcs8, rsa := key("PRIVATE KEY", (*cert).pkcs8), (*cert).pkcs8, certKey(certRSA())
	pkcs1 := func(*cert) []byte { return x509.MarshalPKCS1PrivateKey(certRSA()) }
	const yes, no = certAccepts, certRefuses
	lenient := &difference{result: yes, documented: "PEM files with a byte-order mark"}

	add(yes, "PKCS 8 RSA", plain, rsa)
	add(yes, "PKCS 8 P-384", plain, certKey(certEC(elliptic.P384())))
	add(yes, "PKCS 8 P-521", plain, certKey(certEC(elliptic.P521())))
	add(yes, "PKCS 8 Ed25519", plain, certKey(certEd25519()))
	add(yes, "PKCS 8 version 2", key("PRIVATE KEY", func(c *cert) []byte {
		secret := c.key.(ed25519.PrivateKey)
		return certSeq(certASN1(1), certSeq(certOID(1, 3, 101, 112)), certDER(0x04, certDER(0x04, secret.Seed())), certDER(0x81, []byte{0}, secret[32:]))
	}), certKey(certEd25519()))
	add(yes, "PKCS 1", key("RSA PRIVATE KEY", pkcs1), rsa)
	add(yes, "PKCS 1 labelled as PKCS 8", key("PRIVATE KEY", pkcs1), rsa)
	add(yes, "PKCS 8 labelled as PKCS 1", key("RSA PRIVATE KEY", pkcs8), rsa)
	add(yes, "PKCS 8 labelled as SEC 1", key("EC PRIVATE KEY", pkcs8))
	add(yes, "SEC 1 labelled ECDSA", key("ECDSA PRIVATE KEY", certSEC1))
	add(yes, "SEC 1 without the public key", key("EC PRIVATE KEY", certBareSEC1))
	add(yes, "SEC 1 after EC PARAMETERS", func(c *cert) (string, string) {
		return certPEM(c), certBlock("EC PARAMETERS", certP256) + certBlock("EC PRIVATE KEY", certSEC1(c))
	})
	add(yes, "RSA 1024", plain, certKey(certPrimes(2, 1024)))
	add(yes, "RSA with three primes", plain, certKey(certPrimes(3, 2048)))
	add(yes, "one file with key and chain", func(c *cert) (string, string) { return c.keyPEM() + certPEM(c, ca), certPEM(c, ca) + c.keyPEM() })
	add(yes, "text around the blocks", both(func(s string) string { return "Bag Attributes\n  localKeyID: 01\n-----\nO = \xfc\n" + s + "end\n" }))
	add(yes, "unfinished block first", both(func(s string) string { return "-----BEGIN CERTIFICATE-----\nAAAA\n" + s }))
	add(yes, "former blocks commented out", func(c *cert) (string, string) {
		old := certLeaf(ca)
		comment := "# " + strings.ReplaceAll(certPEM(old)+old.keyPEM(), "\n", "\n# ") + "\n"
		return comment + certPEM(c), comment + c.keyPEM()
	})
	add(yes, "headers in the blocks", both(func(s string) string { return strings.Replace(s, "\n", "\nComment: ours\n\n", 1) }))
	add(yes, "CRLF", replacing("\n", "\r\n"))
	add(yes, "spaces at the ends of lines", replacing("\n", " \t\n"))
	add(yes, "no final newline", both(strings.TrimSpace))
	add(yes, "empty subject", plain, certSubject())
	add(yes, "version 1", plain, certVersion1)
	add(yes, "expired", plain, certExpired)
	add(no, "byte-order mark", both(func(s string) string { return "\ufeff" + s })).differs = lenient
	add(no, "indented", replacing("\n", "\n  ")).differs = lenient
	add(no, "on one line", replacing("\n", " ")).differs = lenient
	add(no, "key of another certificate", key("PRIVATE KEY", func(*cert) []byte { return certLeaf(ca).pkcs8() }))
	add(no, "key of another algorithm", key("RSA PRIVATE KEY", pkcs1))
	add(no, "CA before the leaf", func(c *cert) (string, string) { return certPEM(ca, c), c.keyPEM() })
	add(no, "DER", func(c *cert) (string, string) { return string(c.der), string(c.pkcs8()) })

	certCompare(t, forms, func(tr *trial) (results []string) {
		url, first := tr.url("https"), certLeaf(ca)
		tr.start(memberFlags("m", url, tr.url("http"), tr.certFlags("", first, "")[:4]...)...).outcome(url, certPresenting(first))
		for i, form := range forms {
			tr.write("tls.crt", files[i][0])
			tr.write("tls.key", files[i][1])
			result := yes
			for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
				// Kvorum keeps its previous certificate if the new files are unusable, and etcd fails the handshake.
				config := &tls.Config{InsecureSkipVerify: true, MaxVersion: version, VerifyConnection: func(state tls.ConnectionState) error {
					if !bytes.Equal(state.PeerCertificates[0].Raw, form.chain[0].der) {
						result = no
					}
					return nil
				}}
				if certVerdict(url, config) != yes {
					result = no
				}
			}
			results = append(results, result)
		}
		return results
	})
}

var certP256 = certOID(1, 2, 840, 10045, 3, 1, 7)

func certSEC1(c *cert) []byte { return certMust(x509.MarshalECPrivateKey(c.key.(*ecdsa.PrivateKey))) }
func certBareSEC1(c *cert) []byte {
	return certSeq(certASN1(1), certDER(0x04, certMust(c.key.(*ecdsa.PrivateKey).Bytes())), certDER(0xa0, certP256))
}

// Files that decide whether a member starts. A refusal must name the file and the cause.
func TestLongCertificatesAtTheStart(t *testing.T) {
	ca := certCA(nil)
	own, weak, rsa := certLeaf(ca), certLeaf(ca, certKey(certEC(elliptic.P224()))), certUnusual(ca, certKey(certRSA()))
	// Each FILE in a flag is replaced with the next file's name.
	with := func(cause, flags string, contents ...string) func(*trial) string {
		return func(tr *trial) string {
			line, url, metrics := flags, tr.url("https"), tr.url("http")
			for i, content := range contents {
				name := "file" + string(rune('1'+i))
				tr.write(name, content)
				line = strings.Replace(line, "FILE", name, 1)
			}
			all := append(append(tr.certFlags("", own, "")[:4], "--listen-metrics-urls", metrics), strings.Fields(line)...)
			// etcd serves metrics before it reads its key, but with these flags it lets nobody in at its client port.
			probed := url
			if strings.Contains(flags, "-ca-file") || strings.Contains(flags, "-crl-file") {
				probed = metrics
			}
			result := tr.start(memberFlags("m", url, tr.url("http"), all...)...).outcome(probed, &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12})
			if !tr.isEtcd() && !strings.Contains(tr.output(), cause) {
				tr.Errorf("The output lacks %q:\n%s", cause, tail(tr.output()))
			}
			return result
		}
	}
	useless := func(cause string) *difference {
		return &difference{result: refuses, documented: "A CA file without a PEM certificate", cause: cause}
	}
	compare(t, []input{
		{name: "key of another certificate", try: with("file1: tls: private key does not match", "--key-file FILE", ca.keyPEM())},
		{name: "encrypted key", try: with("file1: encrypted", "--key-file FILE", certBlock("ENCRYPTED PRIVATE KEY", certSeq(certASN1(1))))},
		{name: "files swapped", try: with("file1: failed to find any PEM data in certificate input; it has only blocks of the types [PRIVATE KEY]", "--cert-file FILE", own.keyPEM())},
		{name: "P-224 key", try: with("file2: Java does not support", "--cert-file FILE --key-file FILE", certPEM(weak), weak.keyPEM()),
			differs: &difference{result: refuses, documented: "P-224", cause: "elliptic curve of 224 bits"}},
		{name: "CA file in DER", try: with("file1: ", "--trusted-ca-file FILE", string(ca.der)), differs: useless("looks like DER")},
		{name: "empty revocation file", try: with("file1: ", "--client-crl-file FILE", ""), differs: useless("no certificate revocation list")},
		{name: "missing peer files that no URL needs", try: with("", "--peer-cert-file none --peer-key-file none --peer-trusted-ca-file none")},
		{name: "empty peer CA file that no URL needs", try: with("", "--peer-trusted-ca-file FILE", ""), differs: useless("file1: failed to find any PEM data")},
		{name: "JWT key without its public key", try: with("", "--auth-token jwt,sign-method=ES256,priv-key=FILE", certBlock("EC PRIVATE KEY", certBareSEC1(own)))},
		{name: "JWT key with a wrong label and an unusual certificate",
			try: with("", "--auth-token jwt,sign-method=PS256,priv-key=FILE,pub-key=FILE", certBlock("RSA PRIVATE KEY", rsa.pkcs8()), certPEM(rsa))},
		{name: "JWT public key with a wrong label",
			try: with("", "--auth-token jwt,sign-method=RS256,pub-key=FILE", certBlock("RSA PUBLIC KEY", certMust(x509.MarshalPKIXPublicKey(rsa.key.Public()))))},
		{name: "JWT key of another algorithm", try: with("file1: RS256 needs an RSA key", "--auth-token jwt,sign-method=RS256,priv-key=FILE", own.keyPEM())},
	})
}

// Without a CA file, members and commands trust the CAs of the operating system.
func TestLongCertificatesOfTheSystem(t *testing.T) {
	ca := certCA(nil)
	own := certLeaf(ca)
	compare(t, []input{{name: "SSL_CERT_FILE and SSL_CERT_DIR", try: func(tr *trial) string {
		url := tr.url("https")
		tr.write("system/ca.pem", certPEM(ca))
		member := exec.Command(tr.program, memberFlags("m", url, tr.url("http"), append(tr.certFlags("", own, "")[:4], "--client-cert-auth")...)...)
		member.Env = []string{"SSL_CERT_FILE=system/ca.pem"}
		tr.spawn(member).outcome(url, certPresenting(own))
		command := exec.Command(tr.certCommand(), "put", "a", "b", "--endpoints", url, "--cert", "tls.crt", "--key", "tls.key", "--dial-timeout", "30s")
		command.Env = []string{"SSL_CERT_DIR=missing:system"}
		p := tr.spawn(command)
		tr.await("the end of the command", p.exited)
		return "the command prints " + strings.TrimSpace(p.output()) + "; the member " + certVerdict(url, certPresenting(certLeaf(certCA(nil)))) + " a stranger"
	}}})
}
