package ashlar

import (
	"context"
	"time"
)

// A touch (a read that extends the TTL) sets this multiple of the requested TTL.
const spare = 1.25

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
	q := t.request("get", key, getRequestOptions, nil)
	q.after = func(w *writer) {
		w.i64(getRequestTouchS, asked.seconds)
		asked.exact(w, getRequestTouchMs)
	}
	out, err := t.find(l, q)
	if err != nil {
		return nil, err
	}
	return t.entry(key, out)
}
