package ashlar

import (
	"context"
	"errors"
	"math"
	"time"
)

// This file has the conditional writes, which a serial table makes atomic.

func (t *Table[T]) isSerial() bool { return t.caller.isSerial(t.name) }

// isConflict reports whether a serial table has rejected a write because its context is out of date.
func (t *Table[T]) isConflict(err error) bool {
	known, is := err.(*Error)
	return is && known.Code == CodeConflict && t.isSerial()
}

// SaveIfUnchanged saves the entry if the key has not changed since it was read, and reports whether it did. This is an atomic
// compare-and-set only in a serial table; in other tables, two concurrent calls can both succeed.
func (t *Table[T]) SaveIfUnchanged(ctx context.Context, e *Entry[T], ttl ...TTL) (saved bool, err error) {
	defer t.caller.begin(&ctx, "SaveIfUnchanged", t.name).end(&err)
	data, err := t.dataOf(e)
	if err != nil {
		return false, err
	}
	expiry, err := spanOfWrite(e.end, ttl)
	if err != nil {
		return false, err
	}
	l, err := t.caller.limit(ctx)
	if err != nil {
		return false, err
	}
	return t.replaceIfUnchanged(l, e, data, expiry, false)
}

func (t *Table[T]) replaceIfUnchanged(l *limit, e *Entry[T], data []byte, expiry span, onlySerial bool) (bool, error) {
	if err := t.ready(l, e.Key); err != nil {
		return false, err
	}
	expected := e.context
	if t.isSerial() && !e.Exists {
		expected = nil
	}
	send := func() (found, bool, error) {
		q := t.replacing(&putIfCall, e.Key, data, expected, expiry)
		if before := q.after; onlySerial {
			q.after = func(w *writer) {
				before(w)
				w.flag(putIfRequestOnlySerial)
			}
		}
		return t.caller.send(l, q)
	}
	out, unsure, err := send()
	if expiry.isOver(err) {
		// The node rejected the expiry time as past, so retry with the shortest TTL. A serial table may instead have rejected the request ID,
		// so in such a table the retry uses the value's remaining TTL.
		left := int64(math.Ceil(time.Until(expiry.end.time()).Seconds()))
		if expiry = lastSecond; t.isSerial() && left > 1 {
			expiry = span{seconds: left}
		}
		out, unsure, err = send()
	}
	switch {
	case err != nil:
		return false, err
	case out.yes:
		if e.wrote(out.context, expiry); out.written != 0 {
			e.Written = time.UnixMicro(out.written)
		}
	case unsure && !t.isSerial(): // The conflict may be with this call's own first attempt. Only a serial table rules that out.
		return false, &Error{Code: CodeConflict, kind: ErrOutcomeUnknown, why: "the response to the first attempt was lost, and the key has changed since"}
	}
	return out.yes, nil
}

// onlySerial rejects the call unless the table is serial. In any other table, two concurrent clients could both succeed.
func (t *Table[T]) onlySerial(l *limit, call, key string) error {
	if t.isSerial() {
		return nil
	}
	if out, err := t.readContext(l, key); err != nil || out.serial {
		return err
	}
	return &Error{Code: CodeUnsupported, reason: ReasonNotSerialTable, kind: ErrRejected, why: call + " requires a serial table, and " + t.name +
		" is not one: create one with `ashlar table create NAME --resolver serial`"}
}

// Create creates a key in a serial table, or returns ErrKeyTaken if it exists. Exactly one of several concurrent calls succeeds.
func (t *Table[T]) Create(ctx context.Context, key string, value T, ttl ...TTL) (e *Entry[T], err error) {
	defer t.caller.begin(&ctx, "Create", t.name).end(&err)
	data, err := t.bytesOf(value)
	if err != nil {
		return nil, err
	}
	expiry, err := spanOfWrite(ofTheTable, ttl)
	if err != nil {
		return nil, err
	}
	l, err := t.caller.limit(ctx)
	if err == nil {
		err = t.onlySerial(l, "Create", key)
	}
	if err != nil {
		return nil, err
	}
	e = &Entry[T]{Key: key, Value: value, key: key, store: t.caller, table: t.name}
	if stored, err := t.replaceIfUnchanged(l, e, data, expiry, true); err != nil {
		return nil, err
	} else if !stored {
		return nil, &Error{Code: CodeConflict, kind: ErrKeyTaken, why: "the key already exists, so nothing was written"}
	}
	return e, nil
}

// Settle resolves an ErrOutcomeUnknown from a single-key write to a serial table. It returns true if the write was applied, and false if
// it was not and never will be. If the outcome cannot be determined, the error is another ErrOutcomeUnknown.
func Settle(ctx context.Context, unknown error) (made bool, err error) {
	var known *Error
	if !errors.As(unknown, &known) || known.settle == nil {
		return false, cannotSettle()
	}
	out, err := known.settle(ctx)
	return out.yes, err
}

func cannotSettle() error {
	return &Error{Code: CodeUnsupported, kind: ErrRejected, why: "only a single-key write to a serial table can be settled: read the key instead"}
}

func (c *caller) settler(write *request) func(context.Context) (found, error) {
	return func(ctx context.Context) (found, error) {
		var out found
		l, err := c.limit(ctx)
		if err == nil {
			out, _, err = c.send(l, &request{call: "settle", table: write.table, key: write.key, routed: true, options: settleRequestOptions,
				fields: func(w *writer, _ *hello) { w.bytes(settleRequestRequestId, write.id) }})
		}
		if known, is := err.(*Error); is {
			known.kind, known.why, known.settle = ErrOutcomeUnknown, "settling it failed: "+known.why, c.settler(write)
		}
		return out, err
	}
}
