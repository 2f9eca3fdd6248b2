package undo

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/suite"
)

const (
	namespaces           = 100
	namespaceGoalSeconds = 60
)

// NamespaceCommand measures the preview and the printed command that bring back one of 100 namespaces from a backup.
func NamespaceCommand(flags *flag.FlagSet) func(*measure.Session) {
	count := flags.Int("objects", 100_000, "the number of objects in the backup, of which a hundredth is restored")
	return func(s *measure.Session) {
		measure.Require(*count > 0, "-objects must be above 0")
		s.TakeTurns(func(server measure.Server) {
			if !server.IsEtcd() {
				restoreNamespace(s, server, s.Size(*count))
			}
		})
	}
}

func field(number protowire.Number, content string) string {
	return string(protowire.AppendString(protowire.AppendTag(nil, number, protowire.BytesType), content))
}

// stored encodes an object as kube-apiserver does.
func stored(kind, name, metadata, rest string) string {
	return "k8s\x00" + field(1, field(1, "v1")+field(2, kind)) + field(2, field(1, field(1, name)+field(5, name)+metadata)+rest)
}

// object returns a key and a value of 2 KiB. In each namespace, every tenth object is a custom resource that owns the next nine Secrets.
func object(i int) (string, string) {
	namespace, name := fmt.Sprint("n", i%namespaces), fmt.Sprint("o", i)
	owner := fmt.Sprint("o", i-i/namespaces%10*namespaces)
	if owner == name {
		return "/registry/example.com/widgets/" + namespace + "/" + name, fmt.Sprintf(
			`{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":%q,"namespace":%q,"uid":%q},"spec":"%x"}`, name, namespace, name, value(i)[:1024])
	}
	metadata := field(3, namespace) + field(13, field(1, "Widget")+field(3, owner)+field(4, owner))
	return "/registry/secrets/" + namespace + "/" + name, stored("Secret", name, metadata, field(2, field(1, "data")+field(2, value(i))))
}

func childrenCPU() time.Duration {
	var usage syscall.Rusage
	measure.Check(syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func restoreNamespace(s *measure.Session, server measure.Server, objects int) {
	cluster := s.StartCluster(server, 1, "", "--quota-backend-bytes=17179869184")
	client := cluster.Connect(cluster.URLs...)
	ctx := s.Limited(time.Hour)
	put := func(key, value string) int64 { return measure.Must(client.Put(ctx, key, value)).Header.Revision }
	compact := func() { measure.Must(client.Compact(ctx, put("compact_rev_key", ""), clientv3.WithCompactPhysical())) }
	put("/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com", stored("CustomResourceDefinition", "widgets.example.com", "", ""))
	for i := range namespaces {
		put(fmt.Sprint("/registry/namespaces/n", i), stored("Namespace", fmt.Sprint("n", i), "", ""))
	}
	s.Run(measure.Load{Workers: 64, Count: objects}, func(c measure.Call) error {
		key, value := object(c.Number)
		return suite.ErrorOf(client.Put(c, key, value))
	})
	compact()
	backups, endpoints := measure.Must(os.MkdirTemp(s.Work, "backups")), "--endpoints="+cluster.URLs[0]
	defer os.RemoveAll(backups)
	s.Exec(nil, server.Program, "backup", endpoints, "--destination="+backups)

	// The deletion follows the backup, and compactions fall both into it and after it.
	const root = "/registry/namespaces/n0"
	terminating := stored("Namespace", "n0", field(9, "\x08\x01"), "")
	put(root, terminating)
	for i := 0; i < objects; i += namespaces {
		key, _ := object(i)
		measure.Must(client.Delete(ctx, key))
	}
	compact()
	put(root, terminating)
	measure.Must(client.Delete(ctx, root))
	compact()

	var printed string
	cpu := childrenCPU()
	preview := measure.Timed(func() {
		printed = s.Exec(nil, server.Program, "undo", "--kubernetes", "namespace/n0", "--from-backup="+backups, endpoints, "--scratch="+s.Work)
	})
	_, arguments, found := strings.Cut(printed, "\n  kvorum undo ")
	measure.Require(found, "the preview has printed no command")
	apply := measure.Timed(func() { s.Exec(nil, "sh", "-c", `exec "$0" undo `+arguments, server.Program) })
	cpu = childrenCPU() - cpu

	revisions := map[int64]bool{}
	for i := 0; i < objects; i += namespaces {
		key, value := object(i)
		pairs := measure.Must(client.Get(ctx, key)).Kvs
		measure.Require(len(pairs) == 1 && string(pairs[0].Value) == value, "%s is missing or has a wrong value", key)
		measure.Require(!revisions[pairs[0].ModRevision], "%s shares its revision", key)
		revisions[pairs[0].ModRevision] = true
	}
	cluster.Note(fmt.Sprintf("Preview of %d objects from a backup of %d, s", len(revisions), objects), preview)
	cluster.Note("The printed command, s", apply)
	cluster.Note("CPU of both commands, s", cpu.Seconds())
	if preview+apply > namespaceGoalSeconds {
		s.Missed = append(s.Missed, fmt.Sprintf("the preview and the undo took %.1f s on %s, and the goal is %d s", preview+apply, server.Name, namespaceGoalSeconds))
	}
}
