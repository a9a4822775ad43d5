package ashlar

import (
	"context"
	"sync"
	"time"
)

// Timing says where a request spent its time in the cluster. Nodes report it if the request was slow or its trace is sampled.
type Timing struct {
	Duration time.Duration // from the request's arrival at the node until the response
	// The cause of the longest wait: queue, disk, stall, network, silent, ring or unknown. It is empty if no wait exceeded a millisecond.
	Cause  string
	Node   string        // the name of the node where the request waited, or whose response it waited for
	Waited time.Duration // the length of that wait
}

// TimingOf returns the timing of a call's slowest request for which a node reported one. Pass it the context that the Around hook received,
// when the call has ended.
func TimingOf(ctx context.Context) (Timing, bool) {
	kept, _ := ctx.Value(timingKey{}).(*slowestTiming)
	if kept == nil {
		return Timing{}, false
	}
	kept.Lock()
	defer kept.Unlock()
	if kept.timing == nil {
		return Timing{}, false
	}
	return *kept.timing, true
}

type timingKey struct{}

type slowestTiming struct {
	sync.Mutex
	timing *Timing
}

func noteTiming(ctx context.Context, timing *Timing) {
	if timing == nil {
		return
	}
	if kept, _ := ctx.Value(timingKey{}).(*slowestTiming); kept != nil {
		kept.Lock()
		defer kept.Unlock()
		if kept.timing == nil || timing.Duration > kept.timing.Duration {
			kept.timing = timing
		}
	}
}

// achieved decodes the Achieved struct of a response into f. It has the ring's epoch, the number of replicas that responded and, if the
// node reported one, the request's timing.
func (r *reader) achieved(f *found) {
	if !r.is(typeStruct) {
		return
	}
	var told Timing
	var owners, needed int
	isTold := false
	for id := r.field(); id != 0; id = r.field() {
		switch id {
		case achievedOwners:
			owners = r.i32()
		case achievedNeeded:
			needed = r.i32()
		case achievedEpoch:
			f.epoch = r.i64()
		case achievedServerUs:
			told.Duration, isTold = time.Duration(r.i64())*time.Microsecond, true
		case achievedWaitCause:
			told.Cause = r.text()
		case achievedWaitNode:
			told.Node = r.text()
		case achievedWaitUs:
			told.Waited = time.Duration(r.i64()) * time.Microsecond
		default:
			r.skip()
		}
	}
	if isTold {
		f.timing = new(Timing) // Allocate only if the node reported a timing, which is rare.
		*f.timing = told
	}
	f.lacksOwners, f.hasNoOwners = owners < needed, owners == 0
}
