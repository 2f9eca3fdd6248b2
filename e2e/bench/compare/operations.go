package compare

import (
	"flag"
	"fmt"
	"time"

	"kvorum.io/e2e/bench/measure"
	"kvorum.io/e2e/harness/local"
	"kvorum.io/e2e/harness/suite"
)

// Operations is the command that shows what a client feels while three members are operated on.
func Operations(flags *flag.FlagSet) func(*measure.Session) {
	keys := flags.Int("keys", 300_000, "the number of keys, each of which is written twice so that a compaction frees half")
	rate := flags.Int("rate", 500, "the puts per second")
	return func(s *measure.Session) {
		measure.Require(*keys > 0 && *rate > 0 && *rate <= 10_000, "-keys must be above 0, and -rate from 1 to 10000")
		s.TakeTurns(func(server measure.Server) {
			c, ctx := s.StartCluster(server, 3, "", "--log-level=warn", "--quota-backend-bytes=8589934592"), s.Limited(time.Hour)
			fill := workload{name: "fill", load: tool(fmt.Sprint("put --conns=10 --clients=200 --key-size=32 --val-size=256 --sequential-keys --key-space-size=", *keys))}
			fill.run(c.Target, s.Size(*keys))
			fill.run(c.Target, s.Size(*keys))
			during := func(name string, operation func()) {
				s.Scope(name, func() {
					running := pacedPuts(c.Target, *rate, s.Period(12*time.Second))
					measure.Check(suite.Pause(ctx, s.Period(3*time.Second)))
					c.Note(name+": duration, s", measure.Timed(operation))
					puts := running.Wait()
					for _, percent := range []float64{50, 99, 99.9} {
						c.Note(fmt.Sprintf("%s: p%g of puts, ms", name, percent), puts.Millis[percent])
					}
					c.Note(name+": longest put, ms", puts.Millis[100])
					c.Note(name+": failed puts", float64(puts.Failed))
					c.Note(name+": longest time without an acknowledged write, ms", puts.LongestGap.Seconds()*1000)
				})
			}
			during("No operation", func() {})
			during("`snapshot save`", func() { c.Etcdctl("snapshot", "save", c.Dir+"/saved.db") })
			leader := c.Connect(measure.Must(c.Leader(time.Minute)).Client)
			successor := measure.Must(leader.Status(ctx, c.Follower().Client)).Header.MemberId
			during("Leadership transfer", func() { measure.Must(leader.MoveLeader(ctx, successor)) })
			during("Compaction and defragmentation", func() {
				compact(c.Target)
				for _, url := range c.URLs {
					measure.Must(leader.Defragment(ctx, url))
				}
			})
			killed := measure.Must(c.Leader(time.Minute))
			during("The leader is killed", killed.Kill)
			c.Note("The leader is killed: its restart until it serves, s", measure.Timed(func() {
				measure.Check(c.Start(killed))
				measure.Check(killed.AwaitServingContext(ctx, local.StartLimit))
			}))
		})
	}
}
