package startup

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// This file encodes certificates by hand, because crypto/x509 does not write most of the forms that other tools do.

func certMust[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// certDER encodes an element whose tag is one byte.
func certDER(tag byte, parts ...[]byte) []byte {
	return certMust(asn1.Marshal(asn1.RawValue{Class: int(tag >> 6), IsCompound: tag&0x20 != 0, Tag: int(tag & 0x1f), Bytes: bytes.Join(parts, nil)}))
}

func certSeq(parts ...[]byte) []byte     { return certDER(0x30, parts...) }
func certText(tag byte, s string) []byte { return certDER(tag, []byte(s)) }
func certASN1(value any) []byte          { return certMust(asn1.Marshal(value)) }
func certOID(numbers ...int) []byte      { return certASN1(asn1.ObjectIdentifier(numbers)) }

const (
	certUTF8, certPrintable, certT61, certBMP = 0x0c, 0x13, 0x14, 0x1e
	certEmail, certDNS, certURI               = 0x81, 0x82, 0x86
	// The last numbers of the extensions below 2.5.29.
	certKeyID, certUsage, certSAN, certBasic, certNameLimits, certCRLs = 14, 15, 17, 19, 30, 31
	certPolicies, certIssuerID, certPolicyLimits, certExtendedUsage    = 32, 35, 36, 37
)

func certAttribute(number int, tag byte, value string) []byte {
	return certSeq(certOID(2, 5, 4, number), certText(tag, value))
}
func certCN(tag byte, value string) []byte { return certDER(0x31, certAttribute(3, tag, value)) }
func certIP(address string) []byte {
	ip := net.ParseIP(address)
	if four := ip.To4(); four != nil {
		ip = four
	}
	return certDER(0x87, ip)
}

// certLoopback are the names under which the tests reach a server.
var certLoopback = slices.Concat(certIP("127.0.0.1"), certText(certDNS, "localhost"))

// A cert is a certificate with its key. Options change it before it is signed.
type cert struct {
	version    int
	serial     *big.Int
	subject    []byte
	from, to   time.Time
	extensions [][2][]byte
	key        crypto.Signer
	signing    crypto.SignerOpts
	der        []byte
}

type certOption func(*cert)

func certExtension(id []byte, critical bool, value []byte) certOption {
	return func(c *cert) {
		c.extensions = slices.DeleteFunc(c.extensions, func(e [2][]byte) bool { return bytes.Equal(e[0], id) })
		if value == nil {
			return
		}
		rest := certDER(0x04, value)
		if critical {
			rest = append(certASN1(true), rest...)
		}
		c.extensions = append(c.extensions, [2][]byte{id, rest})
	}
}

// certWith sets a standard extension, or removes it if the value is nil.
func certWith(number int, value []byte) certOption {
	return certExtension(certOID(2, 5, 29, number), false, value)
}
func certCritical(number int, value []byte) certOption {
	return certExtension(certOID(2, 5, 29, number), true, value)
}
func certNames(names ...[]byte) certOption { return certWith(certSAN, certSeq(names...)) }
func certUsageBits(bits byte) certOption {
	return certCritical(certUsage, certDER(0x03, []byte{0, bits}))
}
func certPurposes(numbers ...int) certOption {
	var ids [][]byte
	for _, number := range numbers {
		ids = append(ids, certOID(1, 3, 6, 1, 5, 5, 7, 3, number))
	}
	return certWith(certExtendedUsage, certSeq(ids...))
}
func certSubject(parts ...[]byte) certOption       { return func(c *cert) { c.subject = certSeq(parts...) } }
func certKey(key crypto.Signer) certOption         { return func(c *cert) { c.key = key } }
func certSerial(serial *big.Int) certOption        { return func(c *cert) { c.serial = serial } }
func certUntil(end time.Time) certOption           { return func(c *cert) { c.to = end } }
func certSigning(how crypto.SignerOpts) certOption { return func(c *cert) { c.signing = how } }
func certVersion1(c *cert)                         { c.version, c.extensions = 1, nil }
func certExpired(c *cert)                          { c.to = time.Now().Add(-time.Hour) }
func certSameAs(other *cert) certOption {
	return func(c *cert) { c.subject, c.key = other.subject, other.key }
}

func certEC(curve elliptic.Curve) *ecdsa.PrivateKey {
	return certMust(ecdsa.GenerateKey(curve, rand.Reader))
}
func certEd25519() crypto.Signer {
	_, key, _ := ed25519.GenerateKey(rand.Reader)
	return key
}

var (
	certRSA     = sync.OnceValue(func() *rsa.PrivateKey { return certMust(rsa.GenerateKey(rand.Reader, 2048)) })
	certSerials atomic.Int64
)

// certPrimes makes an RSA key of many primes, which is quick even if the key is long.
func certPrimes(primes, bits int) *rsa.PrivateKey {
	return certMust(rsa.GenerateMultiPrimeKey(rand.Reader, primes, bits))
}

// certLeaf issues a certificate for the user "user" and for loopback. Without an issuer it is self-signed.
func certLeaf(issuer *cert, options ...certOption) *cert {
	c := &cert{version: 3, serial: big.NewInt(1000 + certSerials.Add(1)), subject: certSeq(certCN(certUTF8, "user")),
		from: time.Now().Add(-48 * time.Hour), to: time.Now().Add(48 * time.Hour), key: certEC(elliptic.P256()), signing: crypto.SHA256}
	for _, option := range append([]certOption{certNames(certLoopback)}, options...) {
		option(c)
	}
	if issuer == nil {
		issuer = c
	}
	algorithm := certAlgorithm(issuer.key, c.signing)
	var version, extensions []byte
	if c.version > 1 {
		version = certDER(0xa0, certASN1(c.version-1))
	}
	for _, e := range c.extensions {
		extensions = append(extensions, certSeq(e[0], e[1])...)
	}
	if extensions != nil {
		extensions = certDER(0xa3, certSeq(extensions))
	}
	signed := certSeq(version, certASN1(c.serial), algorithm, issuer.subject, certSeq(certASN1(c.from.UTC()), certASN1(c.to.UTC())), c.subject,
		certMust(x509.MarshalPKIXPublicKey(c.key.Public())), extensions)
	if _, edwards := issuer.key.(ed25519.PrivateKey); edwards {
		c.signing = crypto.Hash(0)
	}
	c.der = certSeq(signed, algorithm, certDER(0x03, []byte{0}, certMust(crypto.SignMessage(issuer.key, rand.Reader, signed, c.signing))))
	return c
}

// certCA issues a CA with a name of its own.
func certCA(issuer *cert, options ...certOption) *cert {
	return certLeaf(issuer, append([]certOption{certSubject(certCN(certUTF8, fmt.Sprint("ca ", certSerials.Add(1)))), certWith(certSAN, nil),
		certCritical(certBasic, certSeq(certASN1(true)))}, options...)...)
}

func certAlgorithm(key crypto.Signer, how crypto.SignerOpts) []byte {
	switch key.(type) {
	case ed25519.PrivateKey:
		return certSeq(certOID(1, 3, 101, 112))
	case *ecdsa.PrivateKey:
		return certSeq(certOID(1, 2, 840, 10045, 4, 3, map[crypto.Hash]int{crypto.SHA256: 2, crypto.SHA384: 3, crypto.SHA512: 4}[how.HashFunc()]))
	}
	if _, pss := how.(*rsa.PSSOptions); pss {
		hash := certSeq(certOID(2, 16, 840, 1, 101, 3, 4, 2, 1), asn1.NullBytes)
		return certSeq(certOID(1, 2, 840, 113549, 1, 1, 10),
			certSeq(certDER(0xa0, hash), certDER(0xa1, certSeq(certOID(1, 2, 840, 113549, 1, 1, 8), hash)), certDER(0xa2, certASN1(32))))
	}
	return certSeq(certOID(1, 2, 840, 113549, 1, 1, map[crypto.Hash]int{crypto.MD5: 4, crypto.SHA1: 5, crypto.SHA256: 11, crypto.SHA512: 13}[how.HashFunc()]), asn1.NullBytes)
}

func certBlock(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func certPEM(certs ...*cert) (text string) {
	for _, c := range certs {
		text += certBlock("CERTIFICATE", c.der)
	}
	return text
}

func (c *cert) pkcs8() []byte  { return certMust(x509.MarshalPKCS8PrivateKey(c.key)) }
func (c *cert) keyPEM() string { return certBlock("PRIVATE KEY", c.pkcs8()) }

// certPresenting is the configuration of a side that sends this chain whatever it is asked for, and verifies nothing.
func certPresenting(chain ...*cert) *tls.Config {
	own := tls.Certificate{PrivateKey: chain[0].key}
	for _, c := range chain {
		own.Certificate = append(own.Certificate, c.der)
	}
	return &tls.Config{InsecureSkipVerify: true,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &own, nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }}
}

// certCRL is a revocation list in DER. Its entries have the given extensions.
func certCRL(issuer *cert, extensions []byte, revoked ...*cert) []byte {
	now, algorithm := certASN1(time.Now().UTC()), certAlgorithm(issuer.key, crypto.SHA256)
	var entries [][]byte
	for _, c := range revoked {
		entries = append(entries, certSeq(certASN1(c.serial), now, extensions))
	}
	signed := certSeq(certASN1(1), algorithm, issuer.subject, now, certSeq(entries...))
	return certSeq(signed, algorithm, certDER(0x03, []byte{0}, certMust(crypto.SignMessage(issuer.key, rand.Reader, signed, crypto.SHA256))))
}
