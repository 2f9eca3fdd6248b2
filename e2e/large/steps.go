//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"kvorum.io/e2e/local"
)

const (
	pageObjects = 500
	coldGets    = 5000
	deletedMax  = 1_000_000
)

type step struct {
	name string
	run  func(*run) error
}

var steps = []step{
	{"gets", gets}, {"keys", keys}, {"list", list}, {"compact", compact}, {"restart", restart}, {"backup", backup}, {"join", join}, {"delete", deleteMany},
}

func stepNames() (names []string) {
	for _, s := range steps {
		names = append(names, s.name)
	}
	return names
}

func selectedSteps(o options) []step {
	if o.replace {
		return []step{{"load", load}, {"replace", replace}}
	}
	if o.repair {
		return []step{{"load", load}, {"repair", repair}}
	}
	selected := slices.DeleteFunc(slices.Clone(steps), func(s step) bool { return !slices.Contains(o.steps, s.name) })
	return append([]step{{"load", load}}, selected...)
}

func load(r *run) error {
	if err := r.timed("load", func() error { return r.write(1) }); err != nil {
		return err
	}
	memory, err := r.first().AnonymousMiB()
	r.note("  anonymous memory, MiB", memory)
	return errors.Join(err, r.noteSize("  data directory", r.first().Dir))
}

// checkValues gets objects that are the same in each call.
func (r *run) checkValues(client *clientv3.Client, count int) error {
	return r.inParallel(50, count, func(number int) error {
		object := rand.New(rand.NewPCG(uint64(number), 2)).IntN(r.objects)
		response, err := client.Get(r.ctx, key(object))
		if err == nil && (len(response.Kvs) != 1 || string(response.Kvs[0].Value) != value(object)) {
			err = fmt.Errorf("%s is missing or has another value", key(object))
		}
		return err
	})
}

func gets(r *run) error {
	read := func() error { return r.checkValues(r.client, coldGets) }
	// These rounds warm a JVM up.
	for range 10 {
		if err := read(); err != nil {
			return err
		}
	}
	if err := errors.Join(r.timed("5,000 scattered warm gets", read), evict(r.first().Pid(), r.first().Dir)); err != nil {
		return err
	}
	return r.underProbe("5,000 scattered cold gets", read)
}

func keys(r *run) error { return r.pages("cold list of all keys", clientv3.WithKeysOnly()) }

func list(r *run) error { return r.pages("cold list of all objects") }

// pages lists one namespace after the other, because etcd counts the rest of the range for each page.
func (r *run) pages(name string, options ...clientv3.OpOption) error {
	if err := evict(r.first().Pid(), r.first().Dir); err != nil {
		return err
	}
	return r.underProbe(name, func() error {
		listed := 0
		for number := range namespaces {
			page := append(options, clientv3.WithRange(clientv3.GetPrefixRangeEnd(namespace(number))), clientv3.WithLimit(pageObjects))
			for from, more := namespace(number), true; more; {
				response, err := r.client.Get(r.ctx, from, page...)
				if err != nil || len(response.Kvs) == 0 {
					return errors.Join(err, fmt.Errorf("no page at %q", from))
				}
				listed += len(response.Kvs)
				from, more = string(response.Kvs[len(response.Kvs)-1].Key)+"\x00", response.More
			}
		}
		if listed != r.objects {
			return fmt.Errorf("the list has %d of %d objects", listed, r.objects)
		}
		return nil
	})
}

func compact(r *run) error {
	if err := r.write(10); err != nil {
		return err
	}
	newest, err := r.client.Get(r.ctx, key(0))
	if err != nil {
		return err
	}
	return r.underProbe("compaction after a tenth was rewritten", func() error {
		_, err := r.client.Compact(r.ctx, newest.Header.Revision, clientv3.WithCompactPhysical())
		return err
	})
}

// restart evicts the files, as after a move to another node.
func restart(r *run) error {
	if err := evict(r.first().Pid(), r.first().Dir); err != nil {
		return err
	}
	r.first().Kill()
	return r.timed("cold restart after kill -9", func() error {
		return errors.Join(r.startMember(r.first()), r.first().AwaitHealthy(stepLimit))
	})
}

// backup uses `snapshot save` and `snapshot restore` for etcd, which has no deltas.
func backup(r *run) error {
	repository := filepath.Join(r.cluster.Dir, "backups")
	restored, err := local.New(r.program, filepath.Join(r.cluster.Dir, "restored"), 1, r.cluster.Extra...)
	if err != nil {
		return err
	}
	restored.Env = r.cluster.Env
	defer os.RemoveAll(repository)
	defer os.RemoveAll(restored.Dir)
	defer restored.KillAll()
	if err := errors.Join(os.MkdirAll(repository, 0o700), os.MkdirAll(restored.Dir, 0o700)); err != nil {
		return err
	}
	save := []string{r.program, "backup", "--endpoints", r.first().Client, "--destination", repository}
	restore := []string{r.program, "restore", "--destination", repository, "--latest"}
	if r.tools != "" {
		file := filepath.Join(repository, "snapshot.db")
		save = []string{filepath.Join(r.tools, "etcdctl"), "--endpoints", r.first().Client, "snapshot", "save", file}
		restore = []string{filepath.Join(r.tools, "etcdutl"), "snapshot", "restore", file}
	}
	// Releases without compression ignore the variable.
	os.Setenv("KVORUM_BACKUP_COMPRESS", "true")
	if err := r.underProbe("full backup", func() error { return r.command(save[0], save[1:]...) }); err != nil {
		return err
	}
	if err := r.noteSize("  its size", repository); err != nil {
		return err
	}
	if _, err := r.client.Put(r.ctx, key(0), value(0)); err != nil {
		return err
	}
	if r.tools != "" {
		r.note("delta backup of a few puts, s", 0)
	} else if err := r.timed("delta backup of a few puts", func() error { return r.command(save[0], append(save[1:], "--type=delta")...) }); err != nil {
		return err
	}
	member := restored.Members[0]
	if err := r.timed("restore", func() error { return r.command(restore[0], append(restore[1:], restored.Identity(member)...)...) }); err != nil {
		return err
	}
	if err := restored.StartAll(stepLimit); err != nil {
		return err
	}
	return r.checkMember(member)
}

func (r *run) checkMember(m *local.Member) error {
	client, err := r.cluster.Client(m)
	if err != nil {
		return err
	}
	defer client.Close()
	return r.checkValues(client, 1000)
}

// addLearner returns when the new member has applied what the cluster had when it first served.
func (r *run) addLearner() (*local.Member, uint64, error) {
	member, err := r.cluster.Place("new")
	if err != nil {
		return nil, 0, err
	}
	added, err := r.client.MemberAddAsLearner(r.ctx, []string{member.Peer})
	if err != nil {
		return nil, 0, err
	}
	initial := member.Name + "=" + member.Peer
	for _, other := range added.Members {
		if other.ID != added.Member.ID {
			initial += "," + other.Name + "=" + other.PeerURLs[0]
		}
	}
	r.cluster.Joining(initial)
	if err := errors.Join(r.startMember(member), member.AwaitServingContext(r.ctx, stepLimit)); err != nil {
		return nil, 0, err
	}
	target, err := r.client.Status(r.ctx, r.first().Client)
	if err != nil {
		return nil, 0, err
	}
	return member, added.Member.ID, r.await(func() (bool, error) {
		status, err := r.client.Status(r.ctx, member.Client)
		return err == nil && status.RaftAppliedIndex >= target.RaftIndex, err
	})
}

// await ends at the latest with the context of the run.
func (r *run) await(done func() (bool, error)) error {
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func join(r *run) error {
	var member *local.Member
	var id uint64
	if err := r.underProbe("a new learner catches up", func() (err error) { member, id, err = r.addLearner(); return err }); err != nil {
		return err
	}
	_, err := r.client.MemberRemove(r.ctx, id)
	member.Kill()
	return errors.Join(err, os.RemoveAll(member.Dir))
}

// replace removes a follower first, so that the disk holds only three copies.
func replace(r *run) error {
	before, err := r.client.Status(r.ctx, r.first().Client)
	if err != nil {
		return err
	}
	leader, err := r.cluster.Leader(local.StartLimit)
	if err != nil {
		return err
	}
	old := r.cluster.Members[1]
	if old == leader {
		old = r.cluster.Members[2]
	}
	status, err := r.client.Status(r.ctx, old.Client)
	if err != nil {
		return err
	}
	if _, err := r.client.MemberRemove(r.ctx, status.Header.MemberId); err != nil {
		return err
	}
	old.Kill()
	if err := os.RemoveAll(old.Dir); err != nil {
		return err
	}
	var member *local.Member
	// 32 writers put 8 KiB eight times a second.
	err = r.underWrites(32, time.Second/8, 8<<10, func() error {
		return r.timed("a new member catches up and is promoted", func() (err error) {
			var id uint64
			if member, id, err = r.addLearner(); err != nil {
				return err
			}
			return r.await(func() (bool, error) {
				_, err := r.client.MemberPromote(r.ctx, id)
				if errors.Is(err, rpctypes.ErrMemberLearnerNotReady) {
					return false, nil
				}
				return true, err
			})
		})
	})
	if err != nil {
		return err
	}
	after, err := r.client.Status(r.ctx, r.first().Client)
	if err != nil {
		return err
	}
	r.note("  elections", float64(after.RaftTerm-before.RaftTerm))
	return r.checkMember(member)
}

func deleteMany(r *run) error {
	end := namespace(min(namespaces, deletedMax*namespaces/r.objects))
	if err := evict(r.first().Pid(), r.first().Dir); err != nil {
		return err
	}
	return r.underProbe("cold delete of up to a million keys", func() error {
		// A delete that times out is applied nevertheless.
		if _, err := r.client.Delete(r.ctx, prefix, clientv3.WithRange(end)); err != nil && !errors.Is(err, rpctypes.ErrTimeout) {
			return err
		}
		return r.await(func() (bool, error) {
			left, err := r.client.Get(r.ctx, prefix, clientv3.WithRange(end), clientv3.WithCountOnly(), clientv3.WithSerializable())
			return err == nil && left.Count == 0, err
		})
	})
}
