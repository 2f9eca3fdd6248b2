package local

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"time"
)

// Validity is how long a CA is valid, and how far certificates reach into the past. Some suites move clocks by up to a day.
const Validity = 30 * 24 * time.Hour

// An Authority is a CA for tests. Its methods panic, because only a mistake in them can make them fail.
type Authority struct {
	Certificate *x509.Certificate
	PEM         []byte
	key         *ecdsa.PrivateKey
}

// NewAuthority creates a self-signed CA with this common name.
func NewAuthority(name string) *Authority {
	own := template(name, time.Now().Add(Validity))
	own.IsCA, own.KeyUsage = true, x509.KeyUsageCertSign
	key := sure(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	der := sure(x509.CreateCertificate(rand.Reader, own, own, &key.PublicKey, key))
	return &Authority{sure(x509.ParseCertificate(der)), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), key}
}

// Issue returns the PEM of a certificate for servers and clients at the IP address, and of its key.
func (a *Authority) Issue(name, address string, notAfter time.Time) (certificate, key []byte) {
	leaf := template(name, notAfter)
	leaf.IPAddresses, leaf.ExtKeyUsage = []net.IP{net.ParseIP(address)}, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	own := sure(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	der := sure(x509.CreateCertificate(rand.Reader, leaf, a.Certificate, &own.PublicKey, a.key))
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: sure(x509.MarshalPKCS8PrivateKey(own))})
}

func template(name string, notAfter time.Time) *x509.Certificate {
	return &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-Validity),
		NotAfter: notAfter, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature}
}

func sure[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
