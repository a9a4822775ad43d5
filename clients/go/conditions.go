package ashlar

import (
	"context"
	"errors"
	"math"
	"time"
)

// Writes that are made only if the key is as it was read, and what serial tables make of them: one winner.

func (t *Table[T]) isSerial() bool { return t.caller.isSerial(t.name) }

// isConflict tells that a serial table has refused a context.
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
	life, err := lifeOf(e.end, ttl)
	if err != nil {
		return false, err
	}
	l, err := t.caller.limit(ctx)
	if err != nil {
		return false, err
	}
	return t.replaceIfUnchanged(l, e, data, life, false)
}

func (t *Table[T]) replaceIfUnchanged(l *limit, e *Entry[T], data []byte, life span, onlySerial bool) (bool, error) {
	if err := t.ready(l, e.Key); err != nil {
		return false, err
	}
	expected := e.context
	if t.isSerial() && !e.Exists {
		expected = nil
	}
	send := func() (found, bool, error) {
		q := t.replacing(&putIfCall, e.Key, data, expected, life)
		if before := q.after; onlySerial {
			q.after = func(w *writer) {
				before(w)
				w.flag(putIfRequestOnlySerial)
			}
		}
		return t.caller.send(l, q)
	}
	out, unsure, err := send()
	if life.isOver(err) {
		// In a serial table the id may be what was refused, and a value that has ended is not replaced anyway.
		left := int64(math.Ceil(time.Until(life.end.time()).Seconds()))
		if life = lastSecond; t.isSerial() && left > 1 {
			life = span{seconds: left}
		}
		out, unsure, err = send()
	}
	switch {
	case err != nil:
		return false, err
	case out.yes:
		if e.wrote(out.context, life); out.written != 0 {
			e.Written = time.UnixMicro(out.written)
		}
	case unsure && !t.isSerial(): // there a repeat is answered as the first try was
		return false, &Error{Code: CodeConflict, kind: ErrOutcomeUnknown, why: "the response to the first attempt was lost, and the key has changed since"}
	}
	return out.yes, nil
}

// onlySerial comes before anything is written: an older node would not refuse it, and let two clients win.
func (t *Table[T]) onlySerial(l *limit, call, key string) error {
	if t.isSerial() {
		return nil
	}
	if out, err := t.glance(l, key); err != nil || out.serial {
		return err
	}
	return &Error{Code: CodeUnsupported, kind: ErrRejected, why: call + " requires a serial table, and " + t.name +
		" is not one: create one with `ashlar table create NAME --resolver serial`"}
}

// Create creates a key in a serial table, or returns ErrKeyTaken if it exists. Exactly one of several concurrent calls succeeds.
func (t *Table[T]) Create(ctx context.Context, key string, value T, ttl ...TTL) (e *Entry[T], err error) {
	defer t.caller.begin(&ctx, "Create", t.name).end(&err)
	data, err := t.bytesOf(value)
	if err != nil {
		return nil, err
	}
	life, err := lifeOf(ofTheTable, ttl)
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
	if stored, err := t.replaceIfUnchanged(l, e, data, life, true); err != nil {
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
