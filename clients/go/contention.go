package ashlar

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"time"
)

// This file keeps Update fair when many callers change one key of a serial table.
//
// Updates of one key through the same client queue up, so only one of them competes with other processes. After a conflict, an update backs
// off for a random time whose upper bound, the backoff window, doubles. The pauses shrink as the call gets older, and a client whose update
// has just succeeded pauses before its next update of the key. The calls that have waited longest are therefore the most likely to succeed.

const (
	windowMin, windowMax = 5 * time.Millisecond, 250 * time.Millisecond
	ageing, shrinkMax    = 250 * time.Millisecond, 5 // a pause is divided by 1 + (age of the call) / ageing, but by no more than shrinkMax
	stall                = 250 * time.Millisecond    // the time after which the caller at the head of a queue is skipped
	forgetAfter          = time.Second               // the time without an update after which a key no longer counts as contended
	rememberedMax        = 1024                      // the maximum number of keys whose backoff window is remembered
	// The time that must remain for another attempt. With less, the write would probably time out with an unknown outcome.
	updateTryMin = 50 * time.Millisecond
)

type subject struct{ table, key string }

type updateQueue struct {
	waiting []*contender
	moved   time.Time
}

// lastUpdate has the backoff window of the last update of a key, and the time when that update ended.
type lastUpdate struct {
	window time.Duration
	ended  time.Time
}

// contention holds, for each key, the queue and the backoff window that this client's updates share.
type contention struct {
	sync.Mutex
	queues  map[subject]*updateQueue
	windows map[subject]lastUpdate
}

// remove takes a caller out of its queue, and gives the turn to the next one. The mutex must be held.
func (s *contention) remove(who *contender) {
	queue := s.queues[who.subject]
	for at := 0; queue != nil && at < len(queue.waiting); at++ {
		if queue.waiting[at] != who {
			continue
		}
		if queue.waiting = append(queue.waiting[:at], queue.waiting[at+1:]...); len(queue.waiting) == 0 {
			delete(s.queues, who.subject)
		} else if at == 0 {
			queue.moved = time.Now()
			close(queue.waiting[0].turn)
		}
		return
	}
}

// contender holds the place in the queue and the backoff state of one call of Update.
type contender struct {
	caller *caller
	subject
	began     time.Time
	turn      chan struct{} // nil until the call has joined the queue, and closed when its turn has come
	conflicts int
	window    time.Duration
}

func (o *contender) queueUp(l *limit) error {
	shared := &o.caller.contention
	o.turn = make(chan struct{})
	shared.Lock()
	queue := shared.queues[o.subject]
	if queue == nil {
		queue = &updateQueue{moved: time.Now()}
		shared.queues[o.subject] = queue
		close(o.turn)
	}
	for queue.waiting = append(queue.waiting, o); !o.hasTurn(); {
		wait := time.Until(queue.moved.Add(stall))
		if wait <= 0 { // Skip the head of the queue. Its update function may be slow, or may itself update the same key.
			shared.remove(queue.waiting[0])
			continue
		}
		shared.Unlock()
		if err := o.awaitTurn(l, wait); err != nil {
			return o.overtaken(err)
		}
		shared.Lock()
	}
	last := shared.windows[o.subject]
	shared.Unlock()
	if time.Since(last.ended) >= forgetAfter {
		return nil
	}
	if o.window = last.window; o.began.Before(last.ended) {
		last.ended = o.began
	}
	if err := o.caller.pause(l, min(rand.N(o.window)-time.Since(last.ended), l.left()/4)); err != nil {
		return o.overtaken(err)
	}
	return nil
}

func (o *contender) hasTurn() bool {
	select {
	case <-o.turn:
		return true
	default:
		return false
	}
}

func (o *contender) awaitTurn(l *limit, most time.Duration) error {
	if l.left() <= updateTryMin {
		return context.DeadlineExceeded
	}
	timer := time.NewTimer(min(most, l.left()-updateTryMin))
	defer timer.Stop()
	select {
	case <-o.turn:
	case <-timer.C:
	case <-l.ctx.Done():
		return l.ctx.Err()
	case <-o.caller.closing.Done():
		return errors.New("the store was closed")
	}
	return nil
}

// backOff pauses after a conflict, or fails if no time is left for another try.
func (o *contender) backOff(l *limit) error {
	if o.conflicts, o.window = o.conflicts+1, min(2*o.window, windowMax); o.window < windowMin {
		o.window = windowMin
	}
	wait := time.Duration(float64(rand.N(o.window)) / math.Min(1+float64(time.Since(o.began))/float64(ageing), shrinkMax))
	if wait+updateTryMin > l.left() {
		return o.overtaken(context.DeadlineExceeded)
	} else if err := o.caller.pause(l, wait); err != nil {
		return o.overtaken(err)
	}
	return nil
}

func (o *contender) overtaken(cause error) error {
	return &Error{Code: CodeConflict, kind: ErrUnavailable, cause: cause,
		why: fmt.Sprintf("the update timed out after %d conflicts with other writes to the key, and nothing was written: "+
			"try again later, or allow more time", o.conflicts)}
}

func (o *contender) leave() {
	if o.turn == nil {
		return
	}
	shared, window := &o.caller.contention, o.window
	if o.conflicts == 0 {
		window /= 2
	}
	shared.Lock()
	defer shared.Unlock()
	if window >= windowMin {
		if len(shared.windows) >= rememberedMax {
			shared.windows = map[subject]lastUpdate{}
		}
		shared.windows[o.subject] = lastUpdate{window, time.Now()}
	} else if o.window > 0 {
		delete(shared.windows, o.subject)
	}
	shared.remove(o)
}
