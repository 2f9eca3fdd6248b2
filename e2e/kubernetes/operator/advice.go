package main

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"kvorum.io/e2e/harness/suite"
)

const spareClaimYaml = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: spare, namespace: advice, labels: {kvorum.io/cluster: shop}}
spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`

// advisedEdits runs the plugin's commands that stand in for plain kubectl in the operator's advice.
func advisedEdits(w *world) error {
	m := &mistake{deployed: deployed{w, "advice", "shop"}}
	copied := strings.Replace(shopCluster(m.namespace, m.name, m.name, ""), "metadata: {", "metadata: {annotations: {kvorum.io/cluster-id: 9f}, ", 1)
	if err := m.apply(shopPlace(m.namespace, strings.Repeat("5a", 32), "") + "---" + copied); err != nil {
		return err
	}
	var advice string
	err := await("the status says how to start without the PVCs", 2*time.Minute, func() error {
		out, err := m.ctl(m.words("get kvc shop -o json")...)
		if advice = regexp.MustCompile(`--fingerprint=\w+ annotate shop [-\w./]+`).FindString(out); advice == "" {
			return fmt.Errorf("the cluster is %s: %v", out, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := suite.InOrder(m.prints(advice, "annotated"), func() error { return m.ready(5 * time.Minute) }); err != nil {
		return err
	}
	member, err := m.kube.get(m.words("kvm shop-0")...)
	if err != nil {
		return err
	}
	return suite.InOrder(
		m.refuses(advice, "printed for another cluster"), // The cluster has a history now.
		m.refuses("annotate shop note", "KEY=VALUE"),
		m.prints("annotate shop note=a=b-", "annotated"),
		func() error {
			return m.tool("kubectl", m.words("wait kvc/shop --for=jsonpath={.metadata.annotations.note}")...)
		},
		m.refuses("exclude-pvc shop "+member.text("spec", "volumeClaimName"), "a member uses"),
		func() error { return m.apply(spareClaimYaml) },
		m.prints("exclude-pvc shop spare", "excluded"),
		m.refuses("exclude-pvc shop spare", "shop has no PersistentVolumeClaim spare"),
		func() error { return m.tool("kubectl", m.words("get pvc spare")...) },
		m.prints("delete-member shop shop-0", "requested"),
		func() error { return m.tool("kubectl", m.words("wait kvm/shop-1 --for=create --timeout=2m")...) },
		func() error { return w.tool("kubectl", "delete", "namespace", m.namespace, "--wait=false") })
}
