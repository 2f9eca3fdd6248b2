package measure

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"kvorum.io/e2e/harness/suite"
)

func TestServersTakeTurnsAndAFailureStillCleansUp(t *testing.T) {
	s, events := &Session{Ctx: t.Context(), Servers: []Server{{Name: "a"}, {Name: "b"}}, Rounds: 3}, ""
	err := s.Try(func() {
		s.Defer(func() { events += "!" })
		s.TakeTurns(func(server Server) {
			s.Defer(func() { events += "." })
			events += server.Name
			Require(len(events) < 7, "broken")
		})
	})
	if events != "a.b.b.a.!" || fmt.Sprint(err) != "a: broken" {
		t.Errorf("the events are %s, and the error is %v", events, err)
	}
}

func TestAFailedCallEndsALoadUnlessItIsTolerant(t *testing.T) {
	s, refused := &Session{Ctx: t.Context()}, errors.New("refused")
	call := func(c Call) error { return map[int]error{7: refused}[c.Number%10] }
	if err := s.Try(func() { s.Run(Load{Workers: 4}, call) }); !errors.Is(err, refused) {
		t.Errorf("the error is %v", err)
	}
	if result := s.Run(Load{Workers: 4, Count: 100, Tolerant: true}, call); result.Ops != 90 || result.Failed != 10 {
		t.Errorf("the result is %+v", result)
	}
}

func TestAStallCountsForEveryCallThatWasDueMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Session{Ctx: t.Context()}
		result := s.Run(Load{Workers: 1, Interval: 10 * time.Millisecond, For: time.Second}, func(c Call) error {
			return suite.Pause(c, map[int]time.Duration{50: 300 * time.Millisecond}[c.Number])
		})
		if result.Ops != 100 || result.Millis[50] != 0 || result.Millis[90] != 210 || result.Millis[100] != 300 || result.LongestGap != 310*time.Millisecond {
			t.Errorf("the result is %+v", result)
		}
	})
}

func TestStopLetsTheCallsInFlightFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running := (&Session{Ctx: t.Context()}).Begin(Load{Workers: 3}, func(c Call) error { return suite.Pause(c, time.Second) })
		synctest.Wait()
		if result := running.Stop(); result.Rate() != 3 {
			t.Errorf("the result is %+v", result)
		}
	})
}

func TestTheFilesOfProcAreParsed(t *testing.T) {
	if seconds := processSeconds("12 (a) b) S 1 2 3 0 -1 4194560 5 6 7 8 250 50 900 900 20 0"); seconds != 3 {
		t.Errorf("the process has used %v s", seconds)
	}
	if status := "VmRSS:\t 7 kB\nRssAnon:\t 2048 kB\n"; NumberAfter(status, "RssAnon:") != 2048 || NumberAfter(status, "VmHWM:") != 0 {
		t.Error("the status is misread")
	}
}
