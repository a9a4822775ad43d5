package ashlar

import (
	"context"
	"errors"
	"math"
	"time"
)

const (
	// A touch (a read that extends the TTL) sets 1.25 times the requested TTL. Nodes use this factor, and so does the library when it emulates
	// a touch for older nodes.
	spare      = 1.25
	touches    = 3 // the number of attempts to extend a TTL by a conditional write, for nodes that ignore touches
	touchSince = 7 // the first API version in which a read can extend the TTL (a touch)
)

// mayIgnoreTouches reports whether a member runs a release in which a read cannot extend the TTL (a touch). All nodes of the cluster then
// ignore touches.
func (c *caller) mayIgnoreTouches() bool { return c.hasNodeBefore(touchSince) }

// Touch is a Get that also extends the value's TTL to at least ttl from now. The entry's Expires shows the resulting expiry.
func (t *Table[T]) Touch(ctx context.Context, key string, ttl time.Duration) (e *Entry[T], err error) {
	defer t.caller.begin(&ctx, "Touch", t.name).end(&err)
	asked, err := spanOf("the TTL of a touch", ttl)
	if err != nil {
		return nil, err
	}
	l, err := t.caller.limit(ctx)
	if err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		// The touch has worked if the value expires no earlier than this. The margin allows for clock skew.
		wanted := time.Now().UnixMicro() + asked.ms()*1000 - int64(math.Min(float64(asked.ms())*100, 1e6))
		q := t.request("get", key, getRequestOptions, nil)
		q.after = func(w *writer) {
			w.i64(getRequestTouchS, asked.seconds)
			asked.exact(w, getRequestTouchMs)
		}
		out, err := t.find(l, q)
		if err != nil {
			return nil, err
		}
		if e, err = t.entry(key, out); err != nil || e.end <= 0 || int64(e.end) >= wanted || !t.caller.mayIgnoreTouches() {
			return e, err
		}
		// A cluster with a node of release 0.6 has ignored the touch, so extend the TTL with a conditional write. This is only a fallback for
		// such clusters, because the write could undo a concurrent remove.
		data := out.versions[0].value
		if len(e.Siblings) > 1 {
			if data, err = t.dataOf(e); err != nil {
				return nil, err
			}
		}
		stored, err := t.replaceIfUnchanged(l, e, data, span{seconds: int64(math.Ceil(spare * float64(asked.seconds)))}, false)
		if errors.Is(err, ErrRejected) || errors.Is(err, context.Canceled) {
			return nil, err
		} else if stored || err != nil || try == touches {
			return e, nil // The read is valid either way, and Expires shows whether the TTL was extended.
		}
	}
}
