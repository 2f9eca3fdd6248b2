package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	crand "crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Clocks jump by up to a day.
const validity = 30 * 24 * time.Hour

// authority is the CA that signs the members' peer certificates.
type authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	encoded     []byte
}

func template(name string) *x509.Certificate {
	return &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-validity),
		NotAfter: time.Now().Add(validity), BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature}
}

func newAuthority() (*authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), crand.Reader)
	if err != nil {
		return nil, err
	}
	own := template("members")
	own.IsCA, own.KeyUsage = true, x509.KeyUsageCertSign
	der, err := x509.CreateCertificate(crand.Reader, own, own, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	return &authority{certificate, key, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})}, err
}

// issue writes a member's certificate and key into its directory.
func (a *authority) issue(dir, address string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), crand.Reader)
	if err != nil {
		return err
	}
	own := template("member")
	own.IPAddresses, own.ExtKeyUsage = []net.IP{net.ParseIP(address)}, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	der, err := x509.CreateCertificate(crand.Reader, own, a.certificate, &key.PublicKey, a.key)
	if err != nil {
		return err
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	if err := replaceFile(filepath.Join(dir, "own.key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded})); err != nil {
		return err
	}
	return replaceFile(filepath.Join(dir, "own.crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// trust writes the CA bundle that a member trusts.
func trust(dir string, all ...*authority) error {
	var encoded [][]byte
	for _, a := range all {
		encoded = append(encoded, a.encoded)
	}
	return replaceFile(filepath.Join(dir, "authorities.crt"), slices.Concat(encoded...))
}

func replaceFile(path string, content []byte) error {
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// replaceCertificates rotates the CA without a restart, as documented: all members trust both CAs, then they get new certificates, and then
// the old CA is removed.
func (w *world) replaceCertificates() error {
	w.renewing.Lock()
	defer w.renewing.Unlock()
	next, err := newAuthority()
	if err != nil {
		return err
	}
	dirs := func(do func(dir, address string) error) error {
		for name, address := range w.network.addresses() {
			if err := do(w.network.certificates(name), address); err != nil {
				return err
			}
		}
		time.Sleep(pollPause) // connections that are being made have read the files before
		return nil
	}
	if err := dirs(func(dir, _ string) error { return trust(dir, w.authority, next) }); err != nil {
		return err
	}
	if err := dirs(next.issue); err != nil {
		return err
	}
	w.authority = next
	return dirs(func(dir, _ string) error { return trust(dir, next) })
}
