// Command registry measures three members as a service registry.
//
//	registry -server PATH/kvorum [-etcd PATH/etcd] [-instances 30000] [-connections 500] [-rounds 3]
//
// The servers take turns, each time with a new cluster. It prints the medians, and fails if Kvorum removes an instance before
// its TTL has passed. It needs Linux.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// limit bounds one turn of one server.
const limit = 20 * time.Minute

type options struct {
	instances   int
	connections int
	// services is the number of services that each connection watches.
	services int
	// sidecars makes each connection watch its own entries too, as an agent does.
	sidecars bool
	phase    time.Duration
	steps    []string
}

type server struct {
	name    string
	program string
	flags   []string
}

type figure struct {
	name  string
	value float64
}

func main() {
	var o options
	kvorum := flag.String("server", "", "the program kvorum")
	flags := flag.String("flags", "", "further flags for it, separated by spaces")
	etcd := flag.String("etcd", "", "the program etcd, to measure it too")
	old := flag.String("old", "", "another build of kvorum, to measure it too")
	names := flag.String("steps", strings.Join(stepNames(), ","), "the steps after the registration")
	rounds := flag.Int("rounds", 1, "the number of turns of each server")
	flag.IntVar(&o.instances, "instances", 30_000, "the number of instances, each with its own lease")
	flag.IntVar(&o.connections, "connections", 500, "the number of connections that share the instances")
	flag.IntVar(&o.services, "services", 5, "the number of services that each connection watches")
	flag.BoolVar(&o.sidecars, "sidecars", false, "give each instance its own connection, on which it also watches its entry")
	flag.DurationVar(&o.phase, "phase", 30*time.Second, "how long the steps renew and change measure")
	flag.Parse()
	o.steps = strings.Split(*names, ",")
	if o.sidecars {
		o.connections = o.instances
	}
	unknown := slices.ContainsFunc(o.steps, func(name string) bool { return !slices.Contains(stepNames(), name) })
	if *kvorum == "" || o.connections < 1 || o.instances < max(o.connections, instancesPerService) || *rounds < 1 || unknown {
		fmt.Fprintf(os.Stderr, "registry: it takes -server, at least %d -instances and one for each connection, and -steps from %v\n", instancesPerService, stepNames())
		os.Exit(2)
	}
	servers := []server{{"etcd", *etcd, nil}, {"old", *old, nil}, {"kvorum", *kvorum, strings.Fields(*flags)}}
	servers = slices.DeleteFunc(servers, func(s server) bool { return s.program == "" })
	if err := compare(servers, *rounds, o); err != nil {
		fmt.Fprintln(os.Stderr, "registry:", err)
		os.Exit(1)
	}
}

func compare(servers []server, rounds int, o options) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var names []string
	values := map[[2]string][]float64{}
	for range rounds {
		for _, s := range servers {
			figures, err := measure(ctx, s, o)
			if err != nil {
				err = fmt.Errorf("%s: %w", s.name, err)
				if s.name == "kvorum" || ctx.Err() != nil {
					return err
				}
				// The others may be overloaded, which is a result too.
				fmt.Fprintln(os.Stderr, "registry:", err)
			}
			for _, f := range figures {
				if !slices.Contains(names, f.name) {
					names = append(names, f.name)
				}
				values[[2]string{f.name, s.name}] = append(values[[2]string{f.name, s.name}], f.value)
			}
		}
	}
	for _, name := range names {
		fmt.Printf("%-58s", name)
		first := quantile(values[[2]string{name, servers[0].name}], 0.5)
		for i, s := range servers {
			value := quantile(values[[2]string{name, s.name}], 0.5)
			fmt.Printf(" %s %9.2f", s.name, value)
			if i > 0 && first > 0 {
				fmt.Printf(" (%.2f)", value/first)
			}
		}
		fmt.Println()
	}
	return nil
}
