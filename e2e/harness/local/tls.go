package local

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
)

// mutualTLS is one certificate that members, their peers and their clients all use.
type mutualTLS struct {
	flags     []string
	client    *tls.Config
	transport http.RoundTripper
}

func loadTLS(dir string) (*mutualTLS, error) {
	cert, key, ca := filepath.Join(dir, "server.crt"), filepath.Join(dir, "server.key.insecure"), filepath.Join(dir, "ca.crt")
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("cannot load the certificate in %s: %w", dir, err)
	}
	authorities, err := os.ReadFile(ca)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(authorities) {
		return nil, fmt.Errorf("%s holds no PEM certificate", ca)
	}
	t := &mutualTLS{client: &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots}}
	t.transport = &http.Transport{TLSClientConfig: t.client.Clone(), DisableKeepAlives: true}
	for _, side := range []string{"--", "--peer-"} {
		t.flags = append(t.flags, side+"cert-file="+cert, side+"key-file="+key, side+"trusted-ca-file="+ca, side+"client-cert-auth")
	}
	return t, nil
}
