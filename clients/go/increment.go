package ashlar

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Counted is the result of an increment.
type Counted struct {
	Value int64
	// ExpiresIn is the key's remaining TTL, by the cluster's clock. It is 0 if the key has no expiry time.
	ExpiresIn time.Duration
}

// Min is an inclusive lower bound on the result of an Increment.
type Min int64

// Max is an inclusive upper bound on the result of an Increment.
type Max int64

// An IncrementOption is a Min, a Max or a TTL.
type IncrementOption interface{ addTo(*incrementArgs) }

func (m Min) addTo(to *incrementArgs) { to.min = append(to.min, m) }
func (m Max) addTo(to *incrementArgs) { to.max = append(to.max, m) }
func (t TTL) addTo(to *incrementArgs) { to.ttl = append(to.ttl, t) }

// incrementArgs holds the arguments of an Increment. After incrementOf, each slice has at most one element.
type incrementArgs struct {
	by     int64
	min    []Min
	max    []Max
	ttl    []TTL
	expiry span
}

func incrementOf(by int64, options []IncrementOption) (in incrementArgs, err error) {
	in.by = by
	for _, option := range options {
		if option != nil {
			option.addTo(&in)
		}
	}
	if len(in.min) > 1 || len(in.max) > 1 {
		return in, rejected("Increment takes at most one Min and one Max")
	}
	if len(in.min) > 0 && len(in.max) > 0 && int64(in.min[0]) > int64(in.max[0]) {
		return in, rejected("Min (%d) must not be greater than Max (%d)", in.min[0], in.max[0])
	}
	in.expiry, err = spanOfWrite(ofTheTable, in.ttl)
	return in, err
}

func (in *incrementArgs) write(w *writer) {
	w.i64(incrementRequestAmount, in.by)
	for _, bound := range in.min {
		w.i64(incrementRequestMin, int64(bound))
	}
	for _, bound := range in.max {
		w.i64(incrementRequestMax, int64(bound))
	}
	in.expiry.ttl(w, incrementRequestTtlS)
	in.expiry.exact(w, incrementRequestTtlMs)
}

func (in *incrementArgs) result(out found) (Counted, error) {
	const notApplied = "the increment was not applied, because "
	var value int64
	if out.sum != nil {
		value = *out.sum
	}
	switch out.outcome {
	case incrementApplied:
		return Counted{value, out.expiresIn}, nil
	case incrementOutOfBounds:
		return Counted{}, &Error{Code: CodeConflict, Value: value, ExpiresIn: out.expiresIn, kind: ErrOutOfBounds, reason: "out_of_bounds",
			why: notApplied + "the result would be " + in.crossed(value)}
	case incrementOverflow:
		return Counted{}, &Error{Code: CodeInvalidRequest, kind: ErrOverflow, reason: "overflow", why: notApplied + "the result would not fit into an int64"}
	case incrementNotANumber:
		return Counted{}, &Error{Code: CodeInvalidRequest, kind: ErrNotANumber, reason: "not_a_number", why: notApplied + "the key's value is not a 64-bit decimal integer"}
	}
	return Counted{}, rejected("the increment was not applied, for a reason that this library does not know (outcome %d)", out.outcome)
}

// crossed describes the bound, Min or Max, that incrementing the current value would exceed.
func (in *incrementArgs) crossed(current int64) string {
	if len(in.min) > 0 && current+in.by < int64(in.min[0]) {
		return fmt.Sprintf("below the minimum of %d", in.min[0])
	} else if len(in.max) > 0 {
		return fmt.Sprintf("above the maximum of %d", in.max[0])
	}
	return "out of bounds"
}

// Increment atomically adds by, which may be negative, to the integer under a key of a serial table, and returns the new value. A
// missing key counts as 0. Concurrent increments never conflict, and a retry counts once.
//
// If the result would be outside Min or Max, nothing changes and the error is ErrOutOfBounds. A TTL is set only if the key has no expiry
// time yet. It is set even if the increment is refused as out of bounds. The value is stored as decimal text, so a Text or JSON[int64]
// table can read it.
//
//	used, err := limits.Increment(ctx, "ann", 1, ashlar.Max(100), ashlar.TTL(time.Minute))
func (t *Table[T]) Increment(ctx context.Context, key string, by int64, options ...IncrementOption) (value int64, err error) {
	counted, err := t.IncrementWithExpiry(ctx, key, by, options...)
	return counted.Value, err
}

// IncrementWithExpiry is like Increment, but also returns the time until the key expires, which a rate limiter needs for Retry-After.
func (t *Table[T]) IncrementWithExpiry(ctx context.Context, key string, by int64, options ...IncrementOption) (counted Counted, err error) {
	defer t.caller.begin(&ctx, "Increment", t.name).end(&err)
	in, err := incrementOf(by, options)
	if err != nil {
		return Counted{}, err
	}
	l, err := t.caller.limit(ctx)
	if err == nil {
		err = t.onlySerial(l, "Increment", key)
	}
	if err != nil {
		return Counted{}, err
	}
	q := t.request("increment", key, incrementRequestOptions, in.write)
	q.write = true
	if in.expiry.seconds > 0 {
		q.after = func(w *writer) { w.flag(incrementRequestAddsTtl) }
	}
	out, _, err := t.caller.send(l, q)
	if err != nil {
		return Counted{}, err
	}
	return in.result(out)
}

// SettleIncrement finds out, like Settle, whether an Increment that returned ErrOutcomeUnknown was applied. If the increment was applied,
// it also returns its result. If the node confirms the increment but does not report the result, applied is true and err is the original
// error.
func SettleIncrement(ctx context.Context, unknown error) (value int64, applied bool, err error) {
	counted, applied, err := SettleIncrementWithExpiry(ctx, unknown)
	return counted.Value, applied, err
}

// SettleIncrementWithExpiry is like SettleIncrement, but also returns the time until the key expires.
func SettleIncrementWithExpiry(ctx context.Context, unknown error) (counted Counted, applied bool, err error) {
	var known *Error
	if !errors.As(unknown, &known) || known.settle == nil {
		return Counted{}, false, cannotSettle()
	}
	out, err := known.settle(ctx)
	if err != nil || !out.yes {
		return Counted{}, false, err
	} else if out.sum == nil {
		return Counted{}, true, unknown
	}
	return Counted{*out.sum, out.expiresIn}, true, nil
}
