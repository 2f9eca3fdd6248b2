package tenants

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"kvorum.io/e2e/harness/local"
)

// write is an acknowledged put with its key and revision, or the grant or revocation of a lease.
type write struct {
	member, method, key string
	revision, lease     int64
}

func auditDir(m *local.Member) string { return m.Dir + "-audit" }

// checkAudited looks for shop's writes in the audit files that have changed since the given time.
func checkAudited(members []*local.Member, writes []write, since time.Time) error {
	audited := map[write]bool{}
	for _, m := range members {
		files, err := os.ReadDir(auditDir(m))
		if err != nil {
			return err
		}
		for _, file := range files {
			if info, err := file.Info(); err == nil && info.ModTime().Before(since.Add(-time.Second)) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(auditDir(m), file.Name()))
			if err != nil {
				return err
			}
			for line := range bytes.Lines(text) {
				if w, ok := parseWrite(line); ok {
					audited[w] = true
				}
			}
		}
	}
	if missing := slices.DeleteFunc(slices.Clone(writes), func(w write) bool { return audited[w] }); len(missing) > 0 {
		return fmt.Errorf("%d of %d acknowledged writes are missing, such as %+v", len(missing), len(writes), missing[0])
	}
	return nil
}

func parseWrite(line []byte) (write, bool) {
	var event struct {
		Member, Method, User, Result string
		Revision                     int64
		Operations                   []struct{ Key string }
		Details                      struct{ Lease string }
	}
	if !bytes.Contains(line, []byte(`"shop"`)) || json.Unmarshal(line, &event) != nil || event.User != "shop" || event.Result != "ok" {
		return write{}, false
	}
	w := write{member: event.Member, method: path.Base(event.Method)}
	var err error
	if w.method == "Put" && len(event.Operations) == 1 {
		w.key, w.revision = event.Operations[0].Key, event.Revision
	} else {
		w.lease, err = strconv.ParseInt(event.Details.Lease, 16, 64)
	}
	return w, err == nil
}
