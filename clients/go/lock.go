package ashlar

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"
)

// A lock is a value with a TTL in a serial table, which its holder renews and finally removes. The value identifies the holder, so after a
// write with an unknown outcome a read shows who has the lock.

const (
	// The longest pause after a failed renewal, or between attempts to acquire a lock whose expiry is unknown.
	lockPauseMax = 500 * time.Millisecond
	lockSlow     = 300 * time.Millisecond // If an attempt to acquire a lock takes longer than this, the key's leader may be hanging.
	releases     = 3                      // the number of attempts to release a lock; one may conflict with a renewal that is still in flight
	lockGone     = "it was removed or has expired"
)

// Lock is a lock that has been acquired. A goroutine renews it until Release.
type Lock struct {
	// Token is a fencing token, higher than that of any earlier holder. The protected resource should reject lower ones.
	Token int64

	table       *Table[[]byte]
	key, holder string
	ttl         time.Duration
	lease       span      // the lock's TTL in the form in which it is sent
	expiry      time.Time // when the other holder's lease expires, according to the last attempt to acquire the lock
	other       string    // the other holder's value, if the last attempt has read it
	streakBegan time.Time
	lost, over  chan struct{}
	losing      sync.Once

	mutex   sync.Mutex
	context []byte
	// When the lock expires. The TTL is counted from just before the write was sent, so the holder sees the lock expire no later than the
	// nodes do.
	until    time.Time
	why      string // why the last renewal failed, or empty if it succeeded
	released bool
}

// Lock acquires a lock in a serial table. If its holder dies, the lock expires within ttl. The error is ErrKeyTaken if another client still
// holds it after wait; 0 makes a single attempt. The context limits the wait, not the lock. Callers that share a store acquire the lock in
// the order in which they asked for it.
func (t *Table[T]) Lock(ctx context.Context, key string, ttl, wait time.Duration) (lock *Lock, err error) {
	defer t.caller.begin(&ctx, "Lock", t.name).end(&err)
	if ttl > 0 && ttl < time.Millisecond {
		ttl = time.Second // A lock is renewed, so it works even if the unit of its TTL was forgotten.
	}
	lease, err := spanOf("the TTL of a lock", ttl)
	if err != nil {
		return nil, err
	}
	var name [8]byte
	if _, err := rand.Read(name[:]); err != nil {
		return nil, err
	}
	// The lock's value is readable both as text and as JSON. Its first half identifies this client.
	k := &Lock{table: t.bare(), key: key, holder: fmt.Sprintf(`"%016x%x"`, t.caller.locks.prefix, name),
		ttl: ttl, lease: lease, lost: make(chan struct{}), over: make(chan struct{})}
	end := time.Now().Add(wait)
	var unknown func(context.Context) (found, error) // finds out whether the last attempt with an unknown outcome was applied
	defer func() {
		if lock == nil && unknown != nil {
			go k.abandon(unknown)
		}
	}()
	var waiting *lockWaiter
	looks := false
	if wait > 0 {
		waiting, looks = t.caller.queueUp(subject{t.name, key}, end)
		defer waiting.leave()
		// Even a caller whose time runs out in the queue tries once to acquire the lock, so that its error can say whether the lock is held or
		// the nodes are unavailable.
		if waiting.awaitTurn(ctx); ctx.Err() != nil && waiting.queue.isTaken.Load() {
			return nil, &Error{Code: CodeConflict, kind: ErrKeyTaken, why: "another client still held the lock when the context ended", cause: ctx.Err()}
		}
	}
	var pause time.Duration
	if k.streakBegan, pause = t.caller.streaks.resume(subject{t.name, key}); pause > 0 && t.caller.memory == nil {
		_ = t.caller.pause(&limit{ctx: ctx}, pause) // The attempt reports a cancellation or a closed store.
	}
	for {
		began := time.Now()
		err := k.within(ctx, callMax, func(l *limit) error { return k.try(l, looks, waiting != nil && waiting.hasPaused) })
		known, is := err.(*Error)
		if waiting != nil && ctx.Err() == nil {
			waiting.queue.isTaken.Store(err == nil || errors.Is(err, ErrKeyTaken))
		}
		switch {
		case err == nil:
			go k.keep()
			return k, nil
		case !is || known.kind == ErrRejected:
			return nil, err
		}
		if known.settle != nil {
			unknown = known.settle
		}
		if waiting != nil && time.Now().Before(end) {
			wasSlow := time.Since(began) > lockSlow
			stopped := waiting.queue.waiter.interruption(ctx)
			if stopped == nil && known.kind == ErrKeyTaken {
				stopped = waiting.awaitChange(ctx, k.expiry, k.other, looks)
			} else if stopped == nil {
				stopped = waiting.backOff(ctx)
			}
			if stopped == nil {
				// Normally the next attempt reads the key first. Skip that read if the key's leader may be hanging, because every request is then slow
				// and the read would double the delay.
				looks = unknown != nil || !((wasSlow || !waiting.queue.isSubscribed) && t.caller.hasFailingNode())
				continue
			} else if errors.Is(stopped, ErrRejected) {
				return nil, stopped
			}
		}
		if known.kind != ErrKeyTaken {
			known.kind, known.settle = ErrUnavailable, nil
		}
		known.why, known.cause = fmt.Sprintf("the lock was not acquired within %v: %s", wait, known.why), ctx.Err()
		return nil, known
	}
}

// abandon releases a lock that was acquired after its caller had given up. If that fails, the lock expires with its TTL.
func (k *Lock) abandon(settle func(context.Context) (found, error)) {
	if taken, _ := settle(context.Background()); !taken.yes {
		return
	}
	_ = k.within(context.Background(), callMax, func(l *limit) error {
		there, err := k.table.read(l, k.key)
		if err == nil && k.isMine(there) {
			_, err = k.remove(l, there.context)
		}
		return err
	})
}

// detached keeps the values of a context, but neither its deadline nor its cancellation.
type detached struct{ context.Context }

func (detached) Deadline() (time.Time, bool) { return time.Time{}, false }
func (detached) Done() <-chan struct{}       { return nil }
func (detached) Err() error                  { return nil }

// within runs work for at most the store's timeout, so that a distant deadline does not keep it waiting for a node that hangs.
func (k *Lock) within(ctx context.Context, most time.Duration, work func(*limit) error) error {
	ctx, done := context.WithTimeout(ctx, min(most, k.table.caller.options.Timeout))
	defer done()
	l, err := k.table.caller.limit(ctx)
	if err != nil {
		return err
	}
	return work(l)
}

// try makes one attempt to acquire the lock. If looks is set, it reads the key first, which is cheaper if the lock is probably held. If
// hasPaused is set, it sends heartbeats, because a node may have begun to hang unnoticed during the pause.
func (k *Lock) try(l *limit, looks, hasPaused bool) error {
	if l.urgent, k.other = true, ""; hasPaused {
		l.ctx, l.abort = context.WithCancel(l.ctx)
		defer l.abort()
	}
	err := k.table.onlySerial(l, "Lock", k.key)
	var there found
	if err == nil && looks {
		there, err = k.table.read(l, k.key)
	}
	if err != nil {
		return err
	}
	if k.expiry = expiryOf(there); len(there.versions) == 0 || k.isMine(there) {
		k.expiry = time.Now().Add(lockPauseMax)
		e, until, err := k.claim(l, there.context, k.isMine(there))
		if err != nil {
			return err
		} else if e != nil && !time.Now().Before(until) {
			return &Error{Code: CodeTimedOut, kind: ErrUnavailable, why: fmt.Sprintf("the response took longer than the lock's TTL of %v", k.ttl)}
		} else if e != nil {
			k.Token, k.context, k.until = e.Written.UnixMicro(), e.context, until
			return nil
		}
	} else {
		k.other = string(there.versions[0].value)
	}
	return &Error{Code: CodeConflict, kind: ErrKeyTaken, why: "another client holds it: try again later, or use a longer wait"}
}

func (k *Lock) isMine(there found) bool {
	return len(there.versions) > 0 && string(there.versions[0].value) == k.holder
}

// claim writes the lock if the key is unchanged. It returns the written entry, or nil if the key has changed, and the time until which the
// lock is held.
func (k *Lock) claim(l *limit, context []byte, exists bool) (*Entry[[]byte], time.Time, error) {
	e, until := &Entry[[]byte]{Key: k.key, Exists: exists, context: context}, time.Now().Add(k.ttl)
	stored, err := k.table.replaceIfUnchanged(l, e, []byte(k.holder), k.lease, true)
	if !stored {
		e = nil
	}
	return e, until, err
}

// Held returns false as soon as another client could have acquired the lock.
func (k *Lock) Held() bool {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	return k.held()
}

func (k *Lock) held() bool { return !k.released && time.Now().Before(k.until) }

// Lost returns a channel that is closed if the lock is lost.
func (k *Lock) Lost() <-chan struct{} { return k.lost }

func (k *Lock) lose() { k.losing.Do(func() { close(k.lost) }) }

// keep renews the lock each time a third of the TTL has passed, and soon after a failed renewal. No other goroutine changes k.until and
// k.context.
func (k *Lock) keep() {
	for failed := false; ; {
		due := time.Until(k.until) - 2*k.ttl/3
		if failed {
			due = min(k.ttl/20, lockPauseMax, time.Until(k.until))
		}
		timer := time.NewTimer(due)
		select {
		case <-k.over:
			timer.Stop()
			return
		case <-timer.C:
		}
		if !time.Now().Before(k.until) {
			select {
			case <-k.over:
			default:
				k.lose()
			}
			return
		}
		err := k.renewal()
		k.mutex.Lock()
		if k.why, failed = "", err != nil; failed {
			k.why = err.Error()
		}
		k.mutex.Unlock()
	}
}

func (k *Lock) renewal() (err error) {
	ctx := context.Background()
	defer k.table.caller.beginUnstoppable(&ctx, "Renew", k.table.name).end(&err)
	return k.within(ctx, time.Until(k.until), func(l *limit) error {
		e, until, err := k.claim(l, k.context, true)
		var there found
		if err == nil && e == nil {
			there, err = k.table.read(l, k.key)
		}
		k.mutex.Lock()
		defer k.mutex.Unlock()
		switch {
		case err != nil:
			return err
		case e != nil:
			if k.context = e.context; k.held() { // A lock that the application may have seen as lost must never become held again.
				k.until = until
			}
			return nil
		case k.isMine(there):
			k.context = there.context
			return errors.New("the response to a renewal was lost")
		}
		k.until = time.Time{}
		return errors.New(lockGone)
	})
}

// Release releases the lock, and returns ErrLockLost if it was not held throughout. If no node can be reached, the lock is left to expire,
// which is not an error. Release works even if the context has ended, so it can be deferred, and takes at most the store's timeout.
func (k *Lock) Release(ctx context.Context) (err error) {
	k.mutex.Lock()
	held, again, read, why := k.held(), k.released, k.context, k.why
	k.released = true
	k.mutex.Unlock()
	if again {
		return nil
	}
	close(k.over)
	defer k.table.caller.beginUnstoppable(&ctx, "Release", k.table.name).end(&err)
	removed, began := false, time.Now()
	if err := k.within(detached{ctx}, callMax, func(l *limit) (err error) {
		removed, err = k.remove(l, read)
		return err
	}); err != nil {
		k.table.caller.print("a lock in table %s could not be released, and will expire within %v: %v", k.table.name, k.ttl, err)
		removed = true
	}
	k.table.caller.streaks.recordRelease(subject{k.table.name, k.key}, k.streakBegan, began)
	switch {
	case held && removed:
		return nil
	case held:
		why = lockGone
	case why == "":
		why = "the process was paused or too busy to renew it in time"
	}
	k.lose()
	return &Error{kind: ErrLockLost, why: fmt.Sprintf("the lock with a TTL of %v was lost before it was released, so another client may have held it: %s", k.ttl, why)}
}

func (k *Lock) remove(l *limit, read []byte) (bool, error) {
	for try := 1; ; try++ {
		if _, was, err := k.table.remove(l, k.key, read); was || err != nil || try == releases {
			return was, err
		}
		there, err := k.table.read(l, k.key)
		if err != nil || !k.isMine(there) {
			return false, err
		}
		read = there.context
	}
}
