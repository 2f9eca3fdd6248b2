//go:build linux

package large

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/local"
)

const (
	pageObjects = 500
	coldGets    = 5000
	deletedMax  = 1_000_000
)

func load(r *run) {
	r.timed("Writing all objects", func() { r.write(1) })
	r.Note("Anonymous memory of a member after the load, MiB", r.Usage().AnonymousMiB/float64(len(r.Members)))
	r.Note("Data directory, GB", measure.DiskBytes(r.first().Dir)/1e9)
}

func checkValue(response *clientv3.GetResponse, object int) error {
	if len(response.Kvs) != 1 || string(response.Kvs[0].Value) != value(object) {
		return fmt.Errorf("%s is missing or has another value", key(object))
	}
	return nil
}

// checkValues gets objects that are the same in each call.
func (r *run) checkValues(client *clientv3.Client, count int) {
	r.Run(measure.Load{Workers: 50, Count: r.Size(count)}, func(c measure.Call) error {
		object := rand.New(rand.NewPCG(uint64(c.Number), 2)).IntN(r.objects)
		response, err := client.Get(c, key(object))
		if err != nil {
			return err
		}
		return checkValue(response, object)
	})
}

func gets(r *run) {
	read := func() { r.checkValues(r.client, coldGets) }
	// These rounds warm a JVM up.
	for range 10 {
		read()
	}
	r.timed("5,000 scattered warm gets", read)
	evict(r.first())
	r.underProbe("5,000 scattered cold gets", read)
}

func keys(r *run) { r.pages("Cold list of all keys", clientv3.WithKeysOnly()) }

func list(r *run) { r.pages("Cold list of all objects") }

// pages lists one namespace after the other, because etcd counts the rest of the range for each page.
func (r *run) pages(name string, options ...clientv3.OpOption) {
	evict(r.first())
	listed := 0
	r.underProbe(name, func() {
		for number := range namespaces {
			page := append(options, clientv3.WithRange(clientv3.GetPrefixRangeEnd(namespace(number))), clientv3.WithLimit(pageObjects))
			for from, more := namespace(number), true; more; {
				response := measure.Must(r.client.Get(r.ctx, from, page...))
				measure.Require(len(response.Kvs) > 0, "there is no page at %q", from)
				listed += len(response.Kvs)
				from, more = string(response.Kvs[len(response.Kvs)-1].Key)+"\x00", response.More
			}
		}
	})
	measure.Require(listed == r.objects, "the list has %d of %d objects", listed, r.objects)
}

func compact(r *run) {
	r.write(10)
	newest := measure.Must(r.client.Get(r.ctx, key(0))).Header.Revision
	r.underProbe("Compaction after a tenth was rewritten", func() { measure.Must(r.client.Compact(r.ctx, newest, clientv3.WithCompactPhysical())) })
}

// restart evicts the files, as after a move to another node.
func restart(r *run) {
	evict(r.first())
	r.first().Kill()
	r.timed("Cold restart after `kill -9`", func() {
		r.startMember(r.first())
		measure.Check(r.AwaitAllHealthy(r.ctx, stepLimit))
	})
}

// backup uses `snapshot save` and `snapshot restore` for etcd, which has no deltas.
func backup(r *run) {
	restored := r.NewCluster(r.Server, 1, "", quotaFlag)
	restored.Env = r.Env
	repository := measure.Must(os.MkdirTemp(restored.Dir, "backups"))
	save := []string{r.Program, "backup", "--endpoints", r.first().Client, "--destination", repository}
	restore := []string{r.Program, "restore", "--destination", repository, "--latest"}
	if r.IsEtcd() {
		file := filepath.Join(repository, "snapshot.db")
		save = []string{r.Tool("etcdctl"), "--endpoints", r.first().Client, "snapshot", "save", file}
		restore = []string{r.Tool("etcdutl"), "snapshot", "restore", file}
	}
	r.underProbe("Full backup", func() { r.command(save...) })
	r.Note("Size of the full backup, GB", measure.DiskBytes(repository)/1e9)
	measure.Must(r.client.Put(r.ctx, key(0), value(0)))
	if !r.IsEtcd() {
		r.timed("Delta backup of a few puts", func() { r.command(append(save, "--type=delta")...) })
	}
	r.timed("Restore of the backup", func() { r.command(append(restore, restored.Identity(restored.Members[0])...)...) })
	measure.Check(restored.StartAll(stepLimit))
	r.checkValues(r.Connect(restored.URLs...), 1000)
}

// addLearner returns when the new member has applied what the cluster had when it first served.
func (r *run) addLearner() (*local.Member, uint64) {
	member := measure.Must(r.Place("new"))
	added := measure.Must(r.client.MemberAddAsLearner(r.ctx, []string{member.Peer}))
	initial := member.Name + "=" + member.Peer
	for _, other := range added.Members {
		if other.ID != added.Member.ID {
			initial += "," + other.Name + "=" + other.PeerURLs[0]
		}
	}
	r.Joining(initial)
	r.startMember(member)
	measure.Check(member.AwaitServingContext(r.ctx, stepLimit))
	target := r.status(r.first()).RaftIndex
	measure.Await(r.ctx, func() bool { return r.status(member).RaftAppliedIndex >= target })
	return member, added.Member.ID
}

func (r *run) status(m *local.Member) *clientv3.StatusResponse {
	return measure.Must(r.client.Status(r.ctx, m.Client))
}

func (r *run) remove(member *local.Member, id uint64) {
	measure.Must(r.client.MemberRemove(r.ctx, id))
	member.Kill()
	measure.Check(os.RemoveAll(member.Dir))
}

func join(r *run) {
	var member *local.Member
	var id uint64
	r.underProbe("A new learner catches up", func() { member, id = r.addLearner() })
	r.remove(member, id)
}

// replace removes a follower first, so that the disk holds only three copies.
func replace(r *run) {
	const name, writers, size = "A new member catches up and is promoted", 32, 8 << 10
	term, member := r.status(r.first()).RaftTerm, r.Follower()
	r.remove(member, r.status(member).Header.MemberId)
	puts := r.underWrites(name, writers, time.Second/8, size, func() {
		var id uint64
		member, id = r.addLearner()
		measure.Await(r.ctx, func() bool {
			_, err := r.client.MemberPromote(r.ctx, id)
			measure.Require(err == nil || errors.Is(err, rpctypes.ErrMemberLearnerNotReady), "the promotion has failed: %w", err)
			return err == nil
		})
	})
	r.Note(name+": written meanwhile, MiB/s", puts.Rate()*size/(1<<20))
	r.Note(name+": elections", float64(r.status(r.first()).RaftTerm-term))
	r.checkValues(r.Connect(member.Client), 1000)
}

func deleteMany(r *run) {
	end := clientv3.WithRange(namespace(min(namespaces, deletedMax*namespaces/r.objects)))
	evict(r.first())
	r.underProbe("Cold delete of up to a million keys", func() {
		// A delete that times out is applied nevertheless.
		if _, err := r.client.Delete(r.ctx, prefix, end); !errors.Is(err, rpctypes.ErrTimeout) {
			measure.Check(err)
		}
		measure.Await(r.ctx, func() bool {
			return measure.Must(r.client.Get(r.ctx, prefix, end, clientv3.WithCountOnly(), clientv3.WithSerializable())).Count == 0
		})
	})
}
