package undo

import (
	"crypto/rand"
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// A shop is the application of testdata/shop.yaml. Its page needs both Secrets, the ConfigMap, DNS, both pods and the volume.
type shop struct {
	*plane
	namespace string
	// orders is stored only on the volume.
	orders string
	// addresses has the Service's first cluster IP and node port.
	addresses []string
}

// restoredResources must come back with their UIDs and content. Controllers make the others again.
func restoredResources() []string {
	return []string{"namespaces", "serviceaccounts", "secrets", "configmaps", "resourcequotas", "services", "persistentvolumeclaims",
		"deployments.apps", "statefulsets.apps", "accounts.shop.example.com"}
}

func deployShop(t *testing.T, p *plane, namespace string) *shop {
	s := &shop{plane: p, namespace: namespace, orders: rand.Text()}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.kubectl(t, "get all,secrets,pvc,pv,quota,endpointslices,events"))
		}
	})
	s.kubectl(t, "create namespace "+namespace)
	s.kubectl(t, `create -f "$SUITE/testdata/shop.yaml"`)
	owner := s.kubectl(t, "get account payments -o jsonpath={.metadata.uid}")
	s.kubectl(t, `patch secret payments -p 'metadata: {ownerReferences: [{apiVersion: shop.example.com/v1, kind: Account, name: payments, controller: true, uid: `+owner+`}]}'`)
	s.kubectl(t, "rollout status statefulset/db")
	s.kubectl(t, "exec db-0 -- sh -c 'echo "+s.orders+" >/data/orders'")
	s.addresses = strings.Fields(s.kubectl(t, `get service web -o jsonpath="{.spec.clusterIP} $NET.11:{.spec.ports[0].nodePort}"`))
	await(t, "the application responds", s.checkPage)
	return s
}

func (s *shop) kubectl(t *testing.T, arguments string) string {
	t.Helper()
	return s.run(t, "exec kubectl -n "+s.namespace+" "+arguments)
}

func (s *shop) checkPage() error {
	for _, address := range s.addresses {
		page, err := local.Get("http://"+address+"/cgi-bin/orders", 5*time.Second)
		if err != nil {
			return err
		}
		if wanted := "secret-of-the-shop secret-of-the-account " + s.orders + "\n"; page != wanted {
			return fmt.Errorf("the page at %s is %q, not %q", address, page, wanted)
		}
	}
	return nil
}

// objects returns the namespace and its objects as JSON, without the fields that change when controllers report on them.
func (s *shop) objects(t *testing.T) map[string]string {
	found := map[string]string{}
	for _, resource := range restoredResources() {
		selector := "metadata.name!=kube-root-ca.crt,metadata.namespace="
		if resource == "namespaces" {
			selector = "metadata.name="
		}
		list, err := s.resource(resource).List(suite.Within(limit), meta.ListOptions{FieldSelector: selector + s.namespace})
		must(t, err)
		for _, object := range list.Items {
			found[resource+"/"+object.GetName()] = content(&object)
		}
	}
	return found
}

// key returns where the API server stores the object DIRECTORY/NAME of this namespace.
func (s *shop) key(object string) string {
	directory, name := path.Split(object)
	return "/registry/" + directory + s.namespace + "/" + name
}
