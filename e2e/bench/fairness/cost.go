package fairness

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/bench/report"
	"kvorum.io/e2e/harness/suite"
)

const (
	warmRequests  = 300_000
	warmPhasesMax = 4
	loneRatioMin  = 0.95
	sortedKeys    = 20_000
	keysPerTxn    = 100
	probePause    = time.Second
)

func serverNamed(s *measure.Session, name, flag string) measure.Server {
	i := slices.IndexFunc(s.Servers, func(server measure.Server) bool { return server.Name == name })
	measure.Require(i >= 0, "this command needs %s", flag)
	return s.Servers[i]
}

// Cost is the command that compares the puts and gets of two warm builds.
func Cost(flags *flag.FlagSet) func(*measure.Session) {
	return command(flags, func(s *measure.Session, o options) {
		s.Servers = []measure.Server{serverNamed(s, report.Old, "-old"), serverNamed(s, report.Kvorum, "-server")}
		pair := []client{start(s, o, s.Servers[0]).warmedUp(), start(s, o, s.Servers[1]).warmedUp()}
		for _, w := range putAndGet {
			alternate(pair, w, o.phase/6)
		}
	})
}

// warmedUp runs puts and gets until the JIT compiler has had enough of them, or says that it has not.
func (c client) warmedUp() client {
	for _, w := range putAndGet {
		for requests, phases := 0, 0; requests < c.Size(warmRequests); phases++ {
			if phases == warmPhasesMax {
				fmt.Fprintf(os.Stderr, "bench: %s has had only %d requests in its warm-up; use a quiet machine or a longer -phase\n", w.name, requests)
				break
			}
			requests += c.drive(w, c.phase).Ops
		}
	}
	return c
}

// alternate lets two servers take turns, and returns the second one's throughput relative to the first one's.
func alternate(pair []client, w workload, duration time.Duration) float64 {
	var rates, micros *report.Row
	for round := range pair[0].Rounds {
		for _, c := range measure.InTurn(pair, round) {
			var result measure.Result
			used := c.Using(func() { result = c.drive(w, duration) })
			rates = c.Note(w.name+": throughput, /s", result.Rate())
			micros = c.Note(w.name+": CPU for each, µs", used.CPUSeconds*1e6/float64(result.Ops))
		}
	}
	// The speed of a machine drifts, so each turn is compared with its neighbour.
	change := func(name string, row *report.Row) float64 {
		ratios := row.SortedRatios(pair[1].Name, pair[0].Name)
		for i, quartile := range []string{"lower quartile", "median", "upper quartile"} {
			pair[1].Note(fmt.Sprintf("%s: change of %s, %s, %%", w.name, name, quartile), 100*(report.Percentile(ratios, 25*float64(i+1))-1))
		}
		return report.Percentile(ratios, 50)
	}
	change("CPU", micros)
	return change("throughput", rates)
}

// Lone is the command that measures what fair shares cost the only real client of a cluster with authentication.
func Lone(flags *flag.FlagSet) func(*measure.Session) {
	return command(flags, func(s *measure.Session, o options) {
		kvorum := serverNamed(s, report.Kvorum, "-server")
		s.Servers = []measure.Server{{Name: "Without fair shares", Program: kvorum.Program}, withFairShares(kvorum)}
		list := workload{"Sorted list", 1, listSorted}
		var pair, anonymous, monitors []client
		for _, server := range s.Servers {
			c := start(s, o, server, "--auth-token-ttl=86400")
			c.writeSortedKeys()
			c.EnableAuth("\x00", "shop", "monitor")
			shop := c.loggedIn("shop").warmedUp()
			shop.drive(list, o.phase)
			pair, anonymous, monitors = append(pair, shop), append(anonymous, c), append(monitors, c.loggedIn("monitor"))
		}
		compare := func(w workload, beside string, probers []client, expected error) {
			probes := s.Begin(measure.Load{Workers: 1, Interval: probePause}, func(call measure.Call) error { return probeHealth(call, probers, expected) })
			w.name += beside
			// Each turn must have a probe in it.
			if ratio := alternate(pair, w, max(o.phase/4, s.Period(probePause))); ratio < loneRatioMin {
				s.Missed = append(s.Missed, fmt.Sprintf("%s: fair shares leave %.1f%% of the throughput, and the goal is %.0f%%", w.name, 100*ratio, 100*loneRatioMin))
			}
			probes.Stop()
		}
		for _, w := range append(putAndGet[:], list) {
			compare(w, "", nil, nil)
		}
		compare(list, " beside a refused probe", anonymous, rpctypes.ErrGRPCUserEmpty)
		compare(list, " beside an allowed probe", monitors, nil)
	})
}

func listSorted(ctx context.Context, kv pb.KVClient, _ int) error {
	return suite.ErrorOf(kv.Range(ctx, &pb.RangeRequest{Key: []byte(listedPrefix), RangeEnd: []byte(listedEnd),
		SortTarget: pb.RangeRequest_MOD, SortOrder: pb.RangeRequest_DESCEND, Limit: 100}))
}

func probeHealth(ctx context.Context, probers []client, expected error) error {
	ctx, cancel := context.WithTimeout(ctx, quietTimeout)
	defer cancel()
	for _, c := range probers {
		if _, err := c.kv.Range(ctx, &pb.RangeRequest{Key: []byte("health")}); !errors.Is(err, expected) {
			return fmt.Errorf("the probe's error is %v instead of %v", err, expected)
		}
	}
	return nil
}

func (c client) writeSortedKeys() {
	c.Run(measure.Load{Workers: 1, Count: c.Size(sortedKeys / keysPerTxn)}, func(call measure.Call) error {
		txn := &pb.TxnRequest{}
		for i := range keysPerTxn {
			put := &pb.PutRequest{Key: fmt.Appendf(nil, "%sdefault/%d", listedPrefix, call.Number*keysPerTxn+i), Value: smallValue}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		return suite.ErrorOf(c.kv.Txn(call, txn))
	})
}

func (c client) loggedIn(user string) client {
	login := measure.Must(pb.NewAuthClient(c.connection).Authenticate(c.Limited(time.Minute), &pb.AuthenticateRequest{Name: user, Password: user}))
	return c.reconnected(grpc.WithPerRPCCredentials(token(login.Token)))
}

// token is the credential of a user who has logged in.
type token string

func (t token) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"token": string(t)}, nil
}

func (token) RequireTransportSecurity() bool { return false }
