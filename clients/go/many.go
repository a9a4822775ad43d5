package ashlar

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sort"
	"time"
)

const itemBytes = 1024 // an upper bound on the protocol overhead of one item

// item is one key of a batch.
type item struct {
	key            string
	value, context []byte
	overwrites     bool // whether the write has no causal context
}

// fitting returns how many of the leading items fit into one request.
func (h *hello) fitting(items []item) int {
	most, size := h.frameMax, itemBytes
	for at, one := range items {
		size += len(one.key) + len(one.value) + len(one.context) + itemBytes
		if at > 0 && (size > most || at == h.batchMax) {
			return at
		}
	}
	return len(items)
}

// all sends the items in as many requests as the node's limits require, and retries those that fail. failed maps the keys that never
// succeeded to their errors, and err is set if the batch failed as a whole. begin returns the limit of each request.
func (t *Table[T]) all(begin func() (*limit, error), call string, items []item, write func(w *writer, items []item)) (out []found,
	failed map[string]error, err error) {
	out, failed = make([]found, 0, len(items)), map[string]error{}
	var id []byte // All requests share one ID, so that nodes recognise an item that is retried.
	if call == "multi_put" {
		if id, err = newID(); err != nil {
			return nil, nil, err
		}
	}
	for len(out) < len(items) {
		// Each request of the batch gets the full timeout, because a batch may be of any size.
		part, err := t.part(begin, call, id, items[len(out):], write, failed)
		if err != nil && len(out) > 0 { // Earlier requests of the batch have succeeded, so the error must list the remaining items.
			for _, one := range items[len(out):] {
				failed[one.key] = err
			}
			break
		} else if err != nil {
			return nil, nil, err
		}
		out = append(out, part...)
	}
	return out, failed, nil
}

func (t *Table[T]) part(begin func() (*limit, error), call string, id []byte, items []item, write func(*writer, []item),
	failed map[string]error) ([]found, error) {
	l, err := begin()
	if err != nil {
		return nil, err
	}
	var out []found
	var open []int // the indices of the items that have no final response yet
	tried, progressAt := &round{}, time.Now()
	unsure, answered := map[int]bool{}, false
	options := multiGetRequestOptions
	if id != nil {
		options = multiPutRequestOptions
	}
	for pause := firstPause; ; {
		q := &request{call: call, table: t.name, options: options, level: t.level, write: id != nil, id: id, round: tried}
		q.group = func(r *ring) (string, bool) { return r.groupOfAll(t.name, items) }
		q.fields = func(w *writer, h *hello) {
			if out == nil {
				out = make([]found, h.fitting(items))
				for at := range out {
					open = append(open, at)
				}
			}
			sent := make([]item, len(open))
			for at, place := range open {
				sent[at] = items[place]
				q.overwrites = q.overwrites || sent[at].overwrites
			}
			write(w, sent)
		}
		for _, place := range open {
			q.repeated, q.overwrites = q.repeated || unsure[place], q.overwrites || items[place].overwrites
		}
		answer, lost, err := t.caller.send(l, q)
		if known, is := err.(*Error); is && answered {
			// Other items of this request may have succeeded, so the error must list exactly those that have not.
			for _, place := range open {
				one := *known
				if unsure[place] {
					one.kind = ErrOutcomeUnknown
				}
				failed[items[place].key] = &one
			}
			return out, nil
		} else if err != nil {
			return nil, err
		}
		if len(answer.items) != len(open) {
			return nil, &Error{kind: kindOf(0, q.write), why: fmt.Sprintf("the node returned %d results for %d keys", len(answer.items), len(open))}
		}
		answered = true
		var again []int
		wait, movesOn := time.Duration(0), false
		for at, place := range open {
			one := answer.items[at]
			out[place] = one
			if one.failure == nil {
				delete(failed, items[place].key)
				continue
			}
			bad := *one.failure
			unsure[place] = unsure[place] || lost || q.write && bad.landed
			failed[items[place].key] = &Error{Code: bad.code, reason: bad.reason, kind: kindOf(bad.code, unsure[place]), why: bad.detail}
			if bad.code.passing() && !l.givesUpAt(bad.code) && !(unsure[place] && t.caller.unsafe(q) != "") {
				again, movesOn = append(again, place), movesOn || bad.code != CodeOverloaded
				if told := time.Duration(bad.afterMs) * time.Millisecond; told > wait {
					wait = told
				}
			}
		}
		if len(again) < len(open) {
			// Some items succeeded, so the others may have failed only because the response was full. Retry them with a fresh timeout.
			if pause, progressAt = firstPause, time.Now(); len(again) > 0 {
				if l, err = begin(); err != nil {
					return out, nil // The errors of the remaining items are already in failed.
				}
			}
		} else {
			if some := rand.N(pause); some > wait {
				wait = some
			}
			pause = min(2*pause, pauseMax)
		}
		// Other nodes would apply the same limits, so an overloaded node is left only after the time for one attempt without progress.
		if movesOn || time.Since(progressAt) > l.share {
			tried.asked = append(tried.asked, tried.servedBy)
		}
		if open = again; len(open) == 0 || l.left() <= wait {
			return out, nil
		}
		if err := t.caller.pause(l, wait); err != nil {
			return out, nil // The errors of the remaining items are already in failed.
		}
	}
}

// summary combines the errors of all failed items into one, which has the kind of the most serious of them; an unknown outcome ranks
// highest.
func summary(failed map[string]error, all int) error {
	if len(failed) == 0 {
		return nil
	}
	var worst *Error
	var cause error
	keys := make([]string, 0, len(failed))
	for key := range failed {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	for _, one := range failed {
		if known, is := one.(*Error); is && known.cause != nil {
			cause = known.cause
		}
	}
	for _, kind := range []error{ErrOutcomeUnknown, ErrUnavailable, ErrNotAuthorized, ErrRejected} {
		for _, key := range keys {
			if worst == nil && errors.Is(failed[key], kind) {
				worst, _ = failed[key].(*Error)
			}
		}
	}
	return &Error{Code: worst.Code, reason: worst.reason, Tries: worst.Tries, Failed: failed, kind: worst.kind, cause: cause,
		why: fmt.Sprintf("%d of %d keys failed (see Error.Failed), for example: %s", len(failed), all, worst.why)}
}

// GetMany reads any number of keys, and returns their entries in the same order. The store's timeout applies to each request to a node. If
// some have siblings and there is no merge function, all entries are returned together with ErrSiblings.
func (t *Table[T]) GetMany(ctx context.Context, keys ...string) (entries []*Entry[T], err error) {
	defer t.caller.begin(&ctx, "GetMany", t.name).end(&err)
	items := make([]item, len(keys))
	for at, key := range keys {
		items[at].key = key
	}
	answers, failed, err := t.all(t.caller.limits(ctx), "multi_get", items, writeKeys)
	if err == nil {
		err = summary(failed, len(items))
	}
	if err != nil {
		return nil, err
	}
	var conflict error
	out := make([]*Entry[T], len(keys))
	for at, key := range keys {
		if out[at], err = t.entry(key, answers[at]); errors.Is(err, ErrSiblings) {
			conflict = err
		} else if err != nil {
			return nil, err
		}
	}
	return out, conflict
}

func writeKeys(w *writer, items []item) {
	w.list(multiGetRequestKeys, typeString, len(items))
	for _, one := range items {
		w.number(len(one.key))
		w.data = append(w.data, one.key...)
	}
}

// PutMany writes any number of keys. The batch is not atomic: Error.Failed lists the keys that failed.
func (t *Table[T]) PutMany(ctx context.Context, values map[string]T, ttl ...TTL) (err error) {
	defer t.caller.begin(&ctx, "PutMany", t.name).end(&err)
	expiry, err := spanOfWrite(ofTheTable, ttl)
	if err != nil {
		return err
	}
	items := make([]item, 0, len(values))
	for key, value := range values {
		data, err := t.bytesOf(value)
		if err != nil {
			return err
		}
		items = append(items, item{key: key, value: data})
	}
	sort.Slice(items, func(a, b int) bool { return items[a].key < items[b].key })
	failed, err := t.putAll(ctx, items, expiry)
	if err != nil {
		return err
	}
	var crowded []item
	for _, one := range items {
		if isCrowded(failed[one.key]) {
			crowded = append(crowded, one)
		}
	}
	if len(crowded) > 0 {
		again, err := t.putAll(ctx, crowded, expiry)
		for _, one := range crowded {
			if delete(failed, one.key); err != nil {
				failed[one.key] = err
			} else if again[one.key] != nil {
				failed[one.key] = again[one.key]
			}
		}
	}
	return summary(failed, len(items))
}

// putAll reads the causal contexts of the keys and replaces the versions that were found. It returns the keys that failed.
func (t *Table[T]) putAll(ctx context.Context, items []item, expiry span) (map[string]error, error) {
	ready, unread, err := t.prepared(ctx, items)
	if err != nil {
		return nil, err
	}
	_, failed, err := t.all(t.caller.limits(ctx), "multi_put", ready, func(w *writer, items []item) {
		w.list(multiPutRequestItems, typeStruct, len(items))
		for _, one := range items {
			w.text(putItemKey, one.key)
			w.bytes(putItemValue, one.value)
			if one.overwrites {
				w.flag(putItemOverwrite)
			} else {
				w.bytes(putItemContext, one.context)
			}
			expiry.ttl(w, putItemTtlS)
			expiry.exact(w, putItemTtlMs)
			w.stop()
		}
	})
	if err != nil {
		return nil, err
	}
	maps.Copy(failed, unread)
	return failed, nil
}

// prepared reads the causal context of each item. It returns the items to write, and the errors of those that cannot be written. An item
// overwrites if its read has failed for a reason that need not fail the write.
func (t *Table[T]) prepared(ctx context.Context, items []item) (ready []item, doomed map[string]error, err error) {
	before, unread, err := t.contexts(ctx, items)
	if err != nil && !t.caller.tolerates(ctx, t.name, err) {
		return nil, nil, err
	}
	ready, doomed = make([]item, 0, len(items)), map[string]error{}
	for at, one := range items {
		why := unread[one.key]
		if why != nil && !t.caller.tolerates(ctx, t.name, why) {
			doomed[one.key] = why
			continue
		}
		if one.overwrites = why != nil || before == nil || t.isSerial(); !one.overwrites {
			one.context = before[at].context
		}
		ready = append(ready, one)
	}
	return ready, doomed, nil
}

// contexts reads the items before they are written. It reads nothing without read permission, or in a serial table, where a context would
// make the write conditional.
func (t *Table[T]) contexts(ctx context.Context, items []item) (before []found, unread map[string]error, err error) {
	isSkipped := func() bool { return len(items) == 0 || t.caller.mayNotRead(t.name) || t.isSerial() }
	if isSkipped() {
		return nil, nil, nil
	}
	begin := t.caller.preliminaryLimits(ctx)
	l, err := begin()
	if err == nil {
		err = t.tryReady(l, items[0].key)
	}
	if err != nil || isSkipped() {
		return nil, nil, err
	}
	return t.all(begin, "multi_get", items, writeKeys)
}
