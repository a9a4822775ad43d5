package ashlar

import (
	"context"
	"testing"
	"time"
)

func TestANodeIsAvoidedOnlyIfItWasSilentForLongDuringAPreliminaryRead(t *testing.T) {
	silence := &setback{lost: &lost{why: noAnswer, sent: true}}
	for _, one := range []struct {
		bad       *setback
		waited    time.Duration
		isAvoided bool
	}{{silence, time.Hour, true}, {silence, -time.Hour, false}, {&setback{code: CodeTimedOut}, time.Hour, false}} {
		c := newCaller([]string{"127.0.0.1:1"}, Options{})
		expired := &limit{ctx: context.Background(), end: time.Now()}
		s := sending{caller: c, l: expired.preliminary(), began: time.Now().Add(-one.waited)}
		if s.blame(c.names[0], one.bad); c.names[0].failing() != one.isAvoided {
			t.Errorf("%+v", one)
		}
	}
}
