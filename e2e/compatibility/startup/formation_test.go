package startup

import (
	"flag"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"kvorum.io/e2e/harness/local"
)

// formationProxy accepts every connection, and keeps it open and silent if nothing listens at the target. It returns its URL.
func formationProxy(tr *trial, target string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(tr, err)
	tr.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			caller, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer caller.Close()
				member, err := net.Dial("tcp", local.Address(target))
				if err != nil {
					_, _ = io.Copy(io.Discard, caller)
					return
				}
				go func() { _, _ = io.Copy(member, caller); _ = member.Close() }()
				_, _ = io.Copy(caller, member)
			}()
		}
	}()
	return "http://" + listener.Addr().String()
}

// formationTime starts the members of a new cluster at once, and returns the seconds until all are healthy, in total and since the
// last process has loaded and begun its first start.
func formationTime(tr *trial, proxied bool) (total, loaded float64) {
	defer tr.killAll()
	var members []*dirMember
	for _, name := range []string{"a", "b", "c"} {
		m := newDirMember(tr, name)
		if proxied {
			m.flags = []string{"--listen-peer-urls", m.peer}
			m.peer = formationProxy(tr, m.peer)
		}
		members = append(members, m)
	}
	began := time.Now()
	var started []*process
	for _, m := range members {
		started = append(started, m.launch(tr.program, dirCluster(members...)...))
	}
	for _, p := range started {
		p.dirAwaitLog("Initialize and start")
	}
	last := time.Now()
	for i, m := range members {
		if started[i].outcome(m.client, nil) != starts {
			tr.Fatalf("%s does not start:\n%s", m.name, tail(started[i].output()))
		}
	}
	return time.Since(began).Seconds(), time.Since(last).Seconds()
}

// BenchmarkFormation reports the median seconds until a new cluster of three is healthy. The servers take turns. The figures named "loaded"
// leave out the start of the JVM.
//
//	go test ./compatibility/startup -run '^$' -bench Formation -benchtime 5x -server PATH/kvorum -peers DIR [-previous PATH/kvorum]
func BenchmarkFormation(b *testing.B) {
	programs := [][2]string{{"etcd", peer("etcd")}, {"kvorum", *server}}
	if *formationPrevious != "" {
		programs = append(programs, [2]string{"previous", *formationPrevious})
	}
	seconds := map[string][]float64{}
	for b.Loop() {
		for _, program := range programs {
			for _, way := range []string{"direct", "proxied"} {
				total, loaded := formationTime(newTrial(b, program[1]), way == "proxied")
				name := program[0] + "-" + way
				seconds[name+"-s"], seconds[name+"-loaded-s"] = append(seconds[name+"-s"], total), append(seconds[name+"-loaded-s"], loaded)
			}
		}
	}
	b.ReportMetric(0, "ns/op")
	for unit, all := range seconds {
		slices.Sort(all)
		b.ReportMetric(all[len(all)/2], unit)
		b.Logf("%s: %.1f", unit, all)
	}
}

func TestLongMembersBehindProxies(t *testing.T) {
	firstRun(t, []firstTest{
		{name: "three form a cluster", run: func(tr *trial) { formationTime(tr, true) }},
		{name: "a slow etcd is still found", run: func(tr *trial) {
			a, b, c := newDirMember(tr, "a"), newDirMember(tr, "b"), newDirMember(tr, "c")
			slow := c.launch(peer("etcd"), dirCluster(a, b, c)...)
			slow.dirAwaitLog("now serving peer")
			must(tr, slow.cmd.Process.Signal(syscall.SIGSTOP))
			first := a.launch(tr.program, dirCluster(a, b, c)...)
			first.dirAwaitLog("Initialize and start")
			// The probe of a peer makes the member ask again. That must not end its wait for etcd.
			formationProbe(tr, a.peer)
			must(tr, slow.cmd.Process.Signal(syscall.SIGCONT))
			tr.await("the refusal", first.exited)
			if out := first.output(); !strings.Contains(out, "etcd runs at "+c.peer) || strings.Contains(out, "now serving peer") {
				tr.Errorf("the member has not refused to start:\n%s", tail(out))
			}
		}},
	})
}

func formationProbe(tr *trial, url string) {
	response, err := http.Get(url + "/raft/probing")
	must(tr, err)
	must(tr, response.Body.Close())
}

var formationPrevious = flag.String("previous", "", "another kvorum program for BenchmarkFormation")
