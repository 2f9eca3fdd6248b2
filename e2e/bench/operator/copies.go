//go:build linux

package operator

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"path"
	"strings"

	"kvorum.io/e2e/bench/measure"
)

// kinds has the path of each list and its prefix in etcd. A pod's Secrets come before it.
var kinds = [][2]string{
	{"/api/v1/secrets", "secrets"},
	{"/api/v1/configmaps", "configmaps"},
	{"/api/v1/services", "services/specs"},
	{"/api/v1/persistentvolumes", "persistentvolumes"},
	{"/api/v1/persistentvolumeclaims", "persistentvolumeclaims"},
	{"/api/v1/pods", "pods"},
	{"/apis/policy/v1/poddisruptionbudgets", "poddisruptionbudgets"},
	{"/apis/networking.k8s.io/v1/networkpolicies", "networkpolicies"},
	{"/apis/kvorum.io/v1alpha1/kvorummembers", "kvorum.io/kvorummembers"},
	{"/apis/kvorum.io/v1alpha1/kvorumclusters", "kvorum.io/kvorumclusters"},
	{"/apis/kvorum.io/v1alpha1/kvorumbackups", "kvorum.io/kvorumbackups"},
	{"/apis/kvorum.io/v1alpha1/kvorumbackupschedules", "kvorum.io/kvorumbackupschedules"},
}

type original struct {
	object
	key, text string
}

// originals returns all objects of the first cluster.
func (c *controlPlane) originals() (found []original) {
	for _, kind := range kinds {
		group, plural := path.Split(kind[0])
		for _, item := range measure.Must(parse(c.call("GET", kind[0], ""))).Items {
			about, scope := item.Metadata, ""
			if about.Namespace != "" {
				scope = "namespaces/" + about.Namespace
			}
			if strings.Contains(about.Name, "demo") {
				found = append(found, original{item, path.Join(kind[1], about.Namespace, about.Name), measure.Must(c.call("GET", path.Join(group, scope, plural, about.Name), ""))})
			}
		}
	}
	return found
}

// copyCluster copies the first cluster to other namespaces and nodes. The copies share its CAs.
func (c *controlPlane) copyCluster(count, nodes int) {
	originals := c.originals()
	signers := map[string]tls.Certificate{}
	for _, one := range originals {
		if pair, err := tls.X509KeyPair(one.file("tls.crt"), one.file("tls.key")); err == nil {
			signers[pair.Leaf.Subject.String()] = pair
		}
	}
	for i := 1; i < count; i++ {
		c.addNamespace(namespace(i))
		changes := []string{namespace(0), namespace(i)}
		for ordinal := range 3 {
			changes = append(changes, nodeName(ordinal), nodeName(memberNode(i, ordinal, nodes)))
		}
		for n, one := range originals {
			if one.Status.CompletedAt != "" {
				changes = append(changes, distinctions(one.object, i)...)
				continue
			}
			changes = append(changes, one.Metadata.UID, uid(100+n, i))
			if ip := one.Spec.ClusterIP; strings.HasPrefix(ip, "10.") {
				changes = append(changes, ip, fmt.Sprintf("10.96.%d.%d", i/250, 2+i%250))
			}
		}
		replacer := strings.NewReplacer(changes...)
		for _, one := range originals {
			text := one.text
			if leaf := one.file("tls.crt"); strings.HasSuffix(one.key, "-tls") {
				text = strings.Replace(text, base64.StdEncoding.EncodeToString(leaf), reissued(leaf, signers, namespace(i)), 1)
			}
			c.store(strings.ReplaceAll(one.key, namespace(0), namespace(i)), replacer.Replace(text))
		}
	}
}

// reissued returns the certificate with the names of another namespace, as a Secret holds it.
func reissued(file []byte, signers map[string]tls.Certificate, in string) string {
	block, _ := pem.Decode(file)
	leaf := measure.Must(x509.ParseCertificate(block.Bytes))
	for i, name := range leaf.DNSNames {
		leaf.DNSNames[i] = strings.ReplaceAll(name, namespace(0), in)
	}
	leaf.RawSubject, leaf.Subject.CommonName = nil, strings.ReplaceAll(leaf.Subject.CommonName, namespace(0), in)
	signer, known := signers[leaf.Issuer.String()]
	measure.Require(known, "no Secret has the CA %s", leaf.Issuer)
	block.Bytes = measure.Must(x509.CreateCertificate(rand.Reader, leaf, signer.Leaf, leaf.PublicKey, signer.PrivateKey))
	return base64.StdEncoding.EncodeToString(pem.EncodeToMemory(block))
}
