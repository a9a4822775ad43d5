package ashlar

import (
	"context"
	"errors"
	"time"
)

// waiter waits until a key or a key group may have changed, for watches and for locks.
type waiter struct {
	*dedicated
	table, key string
	group      bool
	mark       []byte
}

// wait blocks until the key may have been written since the previous call returned, or until `due` if that is not zero. The first call
// returns at once. If the long poll fails, wait only pauses, so that the caller polls.
func (k *waiter) wait(ctx context.Context, due time.Time) error {
	for {
		first := k.mark == nil
		out, err := k.call(ctx, k.request(due))
		k.mark = out.page
		switch {
		case errors.Is(err, ErrUnavailable):
			return k.backOff(ctx, due)
		case err != nil || first || out.yes || !due.IsZero() && !time.Now().Before(due):
			return err
		}
	}
}

func (k *waiter) request(due time.Time) *request {
	q := &request{call: "wait_for_write", table: k.table, key: k.key, routed: true}
	if left := time.Until(earlier(time.Now().Add(waitMax), due)); k.mark != nil && left > 0 {
		q.wait = (left + time.Millisecond - 1).Truncate(time.Millisecond)
	}
	q.fields = func(w *writer, _ *hello) {
		w.text(waitRequestTable, k.table)
		w.text(waitRequestKey, k.key)
		if k.group {
			w.flag(waitRequestGroup)
		}
		if k.mark != nil {
			w.bytes(waitRequestMark, k.mark)
		}
		w.i32(waitRequestWaitMs, int(q.wait.Milliseconds()))
	}
	return q
}

// expiryOf returns when the key must be read again because one of its versions expires, or the zero time if none has a TTL. The read is
// needed because expiry does not end a long poll. The local clock may be wrong, so the delay is at most the version's TTL, and a version
// that should already have expired is read again after a short pause.
func expiryOf(key found) (due time.Time) {
	for _, one := range key.versions {
		if one.expires == 0 {
			continue
		}
		expires := time.UnixMicro(one.expires)
		left := time.Until(expires)
		if left <= 0 {
			left = firstPause + min(time.Since(expires), backOffMax-firstPause)
		} else if one.expires > one.written {
			left = min(left, expires.Sub(time.UnixMicro(one.written)))
		}
		due = earlier(due, time.Now().Add(left))
	}
	return due
}
