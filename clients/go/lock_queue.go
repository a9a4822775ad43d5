package ashlar

import (
	"container/list"
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

const lockPoll = 250 * time.Millisecond // the interval between attempts to acquire the lock while no long poll is active

// lockQueues holds this client's queues of lock waiters, by table and key.
type lockQueues struct {
	sync.Mutex
	all    map[subject]*lockQueue
	prefix uint64 // the random first half of the value of every lock that this client acquires; it never changes
}

// lockQueue holds the callers of one store that wait for the same lock. Only the first of them sends requests, so a release wakes one
// waiter however many there are. The queue has one connection on which it waits for writes to the key, and passes it from each caller to
// the next.
type lockQueue struct {
	turns   list.List   // for each caller, a channel that is closed when it is the first; guarded by lockQueues
	isTaken atomic.Bool // whether the latest attempt showed the lock to be held, by anyone; false if it failed with an error

	// Only the first caller uses the remaining fields. While news is not nil, a background goroutine is using waiter, and will send its result
	// to news.
	waiter       *waiter
	news         chan error
	isSubscribed bool // whether a node will report the next write to the key
}

// lockWaiter is one call of Lock that waits in a lockQueue. The call must end with leave.
type lockWaiter struct {
	caller *caller
	subject
	queue   *lockQueue
	place   *list.Element
	end     time.Time
	longest time.Duration // the upper bound of the next pause after a failure
	crowd
}

// queueUp adds a caller to the lock's queue, and reports whether other callers are ahead of it.
func (c *caller) queueUp(lock subject, end time.Time) (w *lockWaiter, isBehind bool) {
	c.locks.Lock()
	defer c.locks.Unlock()
	queue, isBehind := c.locks.all[lock]
	turn := make(chan struct{})
	if !isBehind {
		line := newDedicated(c)
		line.urgent = true
		queue = &lockQueue{waiter: &waiter{dedicated: line, table: lock.table, key: lock.key}}
		c.locks.all[lock] = queue
		close(turn)
	}
	return &lockWaiter{caller: c, subject: lock, queue: queue, place: queue.turns.PushBack(turn), end: end, longest: firstPause}, isBehind
}

// awaitTurn blocks until this caller is first in the queue, its wait has timed out, its context has ended or the store is closed. The
// caller may use awaitChange only if it is first in the queue.
func (w *lockWaiter) awaitTurn(ctx context.Context) {
	timer := time.NewTimer(time.Until(w.end))
	defer timer.Stop()
	select {
	case <-w.place.Value.(chan struct{}):
	case <-timer.C:
	case <-ctx.Done():
	case <-w.caller.closing.Done():
	}
}

// awaitChange blocks until the lock may have become free, at most until the holder's lease expires. The queue's long poll runs in the
// background, so that the caller can still retry the lock if a node that hangs delays the start of the poll.
func (w *lockWaiter) awaitChange(ctx context.Context, expiry time.Time, holder string, hasRead bool) error {
	q := w.queue
	if w.caller.memory == nil { // The in-memory store never pauses, because its requests cost nothing.
		if pause := w.pauseAfter(holder, hasRead); pause > 0 {
			_ = w.caller.pause(&limit{ctx: ctx}, min(pause, time.Until(earlier(expiry, w.end))))
			return q.waiter.interruption(ctx)
		}
	}
	if q.news == nil {
		q.news = make(chan error, 1)
		go func(news chan<- error) {
			news <- q.waiter.run(context.Background(), func(ctx context.Context) error { return q.waiter.wait(ctx, expiry) })
		}(q.news)
	}
	due := earlier(expiry, w.end)
	if !q.isSubscribed {
		due = earlier(due, time.Now().Add(lockPoll))
	}
	timer := time.NewTimer(time.Until(due))
	defer timer.Stop()
	select {
	case err := <-q.news:
		q.news, q.isSubscribed = nil, q.waiter.mark != nil
		return err
	case <-timer.C:
	case <-ctx.Done():
	}
	return q.waiter.interruption(ctx)
}

// backOff pauses after an attempt that has failed, for a random time that grows.
func (w *lockWaiter) backOff(ctx context.Context) error {
	_ = w.caller.pause(&limit{ctx: ctx}, min(rand.N(w.longest), time.Until(w.end)))
	w.longest = min(2*w.longest, backOffMax)
	return w.queue.waiter.interruption(ctx)
}

func (w *lockWaiter) leave() {
	w.caller.locks.Lock()
	defer w.caller.locks.Unlock()
	turns := &w.queue.turns
	wasFirst := turns.Front() == w.place
	if turns.Remove(w.place); turns.Len() == 0 {
		delete(w.caller.locks.all, w.subject)
		w.queue.waiter.close()
	} else if wasFirst {
		close(turns.Front().Value.(chan struct{}))
	}
}
