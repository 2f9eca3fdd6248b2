//go:build linux

package operator

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"kvorum.io/e2e/bench/measure"
)

const (
	chains, deltasPerChain, deltaObjects = 31, 287, 3
	deltaInterval                        = 5 * time.Minute
	destination                          = `"destination":{"s3":{"bucket":"safe","prefix":"team-0000/demo","region":"eu-central-1","credentialsSecretRef":"bucket"}},"encryptionKeySecretRef":"backup-key"`
)

func kvorumPath(cluster int, rest string) string {
	return "/apis/kvorum.io/v1alpha1/namespaces/" + namespace(cluster) + "/" + rest
}

// A backup is a finished KvorumBackup of the first cluster. A full one has no previous one.
type backup struct {
	name, previous string
	number         int
	at             time.Time
}

func (b backup) id() string { return b.name + "-" + uid(b.number, 0)[:8] }

func stamp(at time.Time) string { return at.UTC().Format(time.RFC3339) }

func deltaName(at time.Time) string { return "demo-delta-" + at.Format("060102150405") }

// addBackups gives the first cluster the objects of 30 days of backups, and returns the newest delta.
// No Jobs run here, so the next delta is due only in two hours, and the next full backup in twelve.
func (c *controlPlane) addBackups() (newest backup) {
	cluster := measure.Must(parse(c.call("GET", kvorumPath(0, "kvorumclusters/demo"), "")))
	now := time.Now().UTC()
	night := now.Add(-12 * time.Hour).Truncate(time.Minute)
	for day := chains - 1; day >= 0; day-- {
		at, count := night.AddDate(0, 0, -day), deltasPerChain
		if day == 0 {
			count = deltasPerChain/2 - deltaObjects
		}
		full := backup{name: "demo-nightly-" + at.Format("0601021504"), number: 1000 + day, at: at}
		var index []string
		for i := range count {
			at = at.Add(deltaInterval)
			newest = backup{name: deltaName(at), number: i}
			index = append(index, strings.TrimPrefix(newest.id(), "demo-delta-")+":1")
		}
		summary := fmt.Sprintf(`{"base":%q,"count":%d,"bytes":1234567,"first":%q,"last":%q,"revision":1,"until":%q,"links":[%q]}`,
			full.id(), count, deltaName(full.at.Add(deltaInterval)), newest.name, stamp(at), newest.id())
		c.storeBackup(cluster, full, fmt.Sprintf(`"kvorum.io/deltas":%q,"kvorum.io/delta-index":%q`, summary, strings.Join(index, " ")))
	}
	for i := deltaObjects; i > 0; i-- {
		at := now.Add(-time.Duration(i) * deltaInterval)
		newest = backup{deltaName(at), newest.id(), 2000 + i, at}
		c.storeBackup(cluster, newest, "")
	}
	measure.Must(c.call("POST", kvorumPath(0, "kvorumbackupschedules"), fmt.Sprintf(`{"apiVersion":"kvorum.io/v1alpha1","kind":"KvorumBackupSchedule","metadata":{"name":"demo-nightly"},
"spec":{"clusterRef":"demo","schedule":"%d %d * * *","retention":{"keepLast":%d,"keepFor":"720h"}}}`, night.Minute(), night.Hour(), chains)))
	return newest
}

func (c *controlPlane) enableDeltas() {
	measure.Must(c.call("PATCH", kvorumPath(0, "kvorumclusters/demo"), `{"spec":{"backup":{`+destination+`,"delta":{"enabled":true,"interval":"2h"}}}}`))
}

func (c *controlPlane) storeBackup(cluster object, b backup, annotations string) {
	kind, label, link := "Full", `"kvorum.io/schedule":"demo-nightly"`, ""
	if b.previous != "" {
		kind, label = "Delta", `"kvorum.io/continuous":"true"`
		link = fmt.Sprintf(`"previous":%q,"previousSha256":"%x",`, b.previous, sha256.Sum256([]byte(b.previous)))
	}
	c.store("kvorum.io/kvorumbackups/"+namespace(0)+"/"+b.name, `{"apiVersion":"kvorum.io/v1alpha1","kind":"KvorumBackup",
"metadata":{"name":"`+b.name+`","namespace":"team-0000","uid":"`+uid(b.number, 0)+`","generation":1,"creationTimestamp":"START",
"finalizers":["kvorum.io/protect"],"labels":{"kvorum.io/cluster":"demo",`+label+`},"annotations":{`+annotations+`}},
"spec":{"clusterRef":"demo","deletionPolicy":"Delete","type":"KIND","verify":false},
"status":{"observedGeneration":1,"phase":"Completed","type":"KIND","startedAt":"START","completedAt":"END","heartbeatAt":"END","source":"demo-1",
"clusterUID":"`+cluster.Metadata.UID+`",`+destination+`,"size":"121Ki","artefact":{`+link+`"id":"BACKUP","uri":"s3://safe/team-0000/demo/backups/BACKUP.json",
"sizeBytes":123456,"newBytes":23456,"sha256":"DIGEST","fromRevision":1,"toRevision":1,"clusterID":"`+cluster.Status.ClusterID+`","version":"`+version+`",
"contentHash":1234567890,"contentHashRevision":1,"contentHashCompactRevision":0},
"conditions":[{"type":"Completed","status":"True","reason":"Published","lastTransitionTime":"END","observedGeneration":1}]}}`,
		"KIND", kind, "BACKUP", b.id(), "DIGEST", fmt.Sprintf("%x", sha256.Sum256([]byte(b.id()))), "START", stamp(b.at), "END", stamp(b.at.Add(9*time.Second)))
}

// distinctions are the replacements that give a copy of a backup its own id, digest and times, which the operator's cache could otherwise share.
func distinctions(of object, cluster int) []string {
	status, own := of.Status, fmt.Sprintf("%04d", cluster)
	changes := []string{of.Metadata.UID[:9], own + of.Metadata.UID[4:9], "-" + of.Metadata.UID[:8], "-" + own + of.Metadata.UID[4:8],
		status.Artefact.Sha256, own + status.Artefact.Sha256[4:]}
	for _, at := range []string{status.StartedAt, status.CompletedAt} {
		changes = append(changes, at, stamp(measure.Must(time.Parse(time.RFC3339, at)).Add(time.Duration(cluster)*time.Second/2)))
	}
	return changes
}

// finishDeltas lets one cluster after the other look as if it had just taken a delta.
func (r *run) finishDeltas(period time.Duration) {
	began := time.Now()
	for i := range r.clusters {
		r.pause(time.Until(began.Add(period * time.Duration(i) / time.Duration(r.clusters))))
		measure.Must(r.api.call("PATCH", kvorumPath(i, "kvorumbackups/"+r.newestDelta.name+"/status"),
			fmt.Sprintf(`{"status":{"startedAt":%[1]q,"completedAt":%[1]q}}`, stamp(time.Now()))))
	}
	r.awaitNoWrites()
}
