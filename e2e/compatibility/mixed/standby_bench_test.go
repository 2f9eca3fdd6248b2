package mixed

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// BenchmarkStandby measures how a standby keeps up with etcd, and how long writes pause at the promotion:
//
//	go test ./compatibility/mixed -run '^$' -bench Standby -benchtime 1x -server PATH/kvorum -peers DIR
func BenchmarkStandby(b *testing.B) {
	for _, members := range []int{1, 3} {
		b.Run(fmt.Sprint(members, "-members"), func(b *testing.B) { measureStandby(b, members) })
	}
}

func measureStandby(b *testing.B, members int) {
	const (
		writers = 256
		rate    = 5_000
		seconds = 40
	)
	old := running(b, etcd(), 1)
	o := old.Members[0]
	standby := standbyOf(b, members, o, "--standby-compare-interval=0")
	s := standby.Members[0]
	awaitState(b, s, "following")
	source, copied := login(b, "root", o), login(b, "root", s)

	var tickets, written atomic.Int64
	var group sync.WaitGroup
	began := time.Now()
	for range writers {
		group.Go(func() {
			for time.Since(began) < seconds*time.Second {
				n := tickets.Add(1)
				time.Sleep(time.Until(began.Add(time.Duration(n) * time.Second / rate)))
				if _, err := source.Put(b.Context(), fmt.Sprint("app/", n%10_000), strings.Repeat("v", 256)); err == nil {
					written.Add(1)
				}
			}
		})
	}
	// The lag is the time until the standby has a revision that the source had. In the first half, its JVMs are cold.
	var worst [2]time.Duration
	for time.Since(began) < seconds*time.Second {
		revision := revisionOf(b, source)
		asked := time.Now()
		await(b, s, "the revision", func() bool { return revisionOf(b, copied) >= revision })
		half := min(1, asked.Sub(began)/(seconds/2*time.Second))
		worst[half] = max(worst[half], time.Since(asked))
		time.Sleep(200 * time.Millisecond)
	}
	group.Wait()
	b.ReportMetric(float64(written.Load())/time.Since(began).Seconds(), "writes/s")
	b.ReportMetric(worst[0].Seconds(), "s-lag-cold")
	b.ReportMetric(worst[1].Seconds(), "s-lag-warm")

	address := newSwitch(b, o)
	client := login(b, "root", address.member)
	var acknowledged, pause atomic.Int64
	ctx, stop := context.WithCancel(b.Context())
	group.Go(func() {
		for last := time.Now(); ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			if _, err := client.Put(ctx, "app/probe", ""); err == nil {
				pause.Store(max(pause.Load(), int64(time.Since(last))))
				last = time.Now()
				acknowledged.Add(1)
			}
		}
	})
	more := func() {
		from := acknowledged.Load()
		await(b, s, "more writes", func() bool { return acknowledged.Load() > from+100 })
	}
	more()
	address.leadTo(standby.Members...)
	promote(b, s)
	more()
	stop()
	group.Wait()
	b.ReportMetric(time.Duration(pause.Load()).Seconds(), "s-write-pause")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkStandbyLargeDelete measures the time from etcd's response to a delete of 400,000 keys until the standby has it.
func BenchmarkStandbyLargeDelete(b *testing.B) {
	for _, heap := range []string{"1g", "96m"} {
		b.Run("heap-"+heap, func(b *testing.B) {
			withHeap(b, heap)
			o := running(b, etcd(), 1, "--max-txn-ops=1000").Members[0]
			source := login(b, "root", o)
			putSmallKeys(b, source, 400_000)
			s := standbyOf(b, 3, o, "--standby-compare-interval=0").Members[0]
			awaitVerified(b, s, revisionOf(b, source))
			copied := login(b, "root", s)
			deleted, err := source.Delete(b.Context(), "many/", clientv3.WithPrefix())
			must(b, err)
			began := time.Now()
			await(b, s, "the delete", func() bool { return revisionOf(b, copied) >= deleted.Header.Revision })
			b.ReportMetric(time.Since(began).Seconds(), "s-lag")
			b.ReportMetric(0, "ns/op")
		})
	}
}
