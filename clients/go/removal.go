package ashlar

import (
	"context"
	"errors"
	"sync"
)

// The API has no batch remove. To remove many keys, the library reads them in batches and sends the removes concurrently.
const (
	removedAlone      = 8 // The first keys are removed one at a time, so that a missing permission or an outage fails one request instead of many.
	removedConcurrent = 16
	removalBatch      = 1000
)

// removal holds the progress of one call of RemoveMany or RemoveAll. Each of its requests gets the full timeout.
type removal struct {
	table *Table[[]byte]
	begun int

	mutex   sync.Mutex
	count   int // the number of keys that had a value and were removed
	failed  map[string]error
	stopped error // the error after which no more requests are sent, or nil
}

// each calls remove for the numbers from 0 to count, and hands the errors to onError, which runs under the mutex.
func (r *removal) each(count int, remove func(at int) (bool, error), onError func(at int, err error)) {
	next := 0
	work := func(end int) {
		r.mutex.Lock()
		defer r.mutex.Unlock()
		for next < end {
			at, was, err := next, false, r.stopped
			if next++; err == nil {
				r.mutex.Unlock()
				was, err = remove(at)
				r.mutex.Lock()
			}
			if err != nil {
				onError(at, err)
			} else if was {
				r.count++
			}
		}
	}
	for ; r.begun < removedAlone && next < count; r.begun++ {
		work(next + 1)
	}
	var workers sync.WaitGroup
	for started, left := 0, count-next; started < removedConcurrent && started < left; started++ {
		workers.Go(func() {
			work(count)
		})
	}
	workers.Wait()
}

func (r *removal) removeRead(ctx context.Context, key string, read found) (bool, error) {
	l, err := r.table.caller.limit(ctx)
	if err != nil {
		return false, err
	}
	_, was, err := r.table.remove(l, key, read.context)
	return was, err
}

func (r *removal) removeUnread(ctx context.Context, key string) (bool, error) {
	l, err := r.table.caller.limit(ctx)
	if err != nil {
		return false, err
	}
	return r.table.removeUnread(l, key)
}

// listed removes the versions that the cursor lists, and stops at the first error.
func (r *removal) listed(ctx context.Context, c *cursor) error {
	for !c.ended && r.stopped == nil {
		some, err := c.next(ctx)
		if err != nil {
			return err
		}
		r.each(len(some), func(at int) (bool, error) { return r.removeRead(ctx, string(some[at].key), some[at]) }, func(_ int, err error) {
			if r.stopped == nil {
				r.stopped = err
			}
		})
	}
	return r.stopped
}

// keys removes the current values of the keys, and records in r.failed every key that may not have been removed.
func (r *removal) keys(ctx context.Context, keys []string) {
	var read map[string]found
	isAlone := r.begun < removedAlone
	if !isAlone {
		read = r.read(ctx, keys)
	}
	r.each(len(keys), func(at int) (bool, error) {
		one, isRead := read[keys[at]]
		if isAlone {
			return r.table.removeNow(ctx, keys[at], true)
		} else if !isRead || one.mayHaveMissedKey() {
			return r.removeUnread(ctx, keys[at])
		} else if len(one.versions) == 0 {
			return false, nil
		}
		return r.removeRead(ctx, keys[at], one)
	}, func(at int, err error) {
		switch r.failed[keys[at]] = err; {
		case r.stopped != nil:
		case errors.Is(err, ErrNotAuthorized): // A permission applies to the whole table.
			r.stopped = err
		case !errors.Is(err, ErrRejected): // The remaining keys would probably time out too.
			r.stopped = &Error{Code: CodeUnavailable, kind: ErrUnavailable, why: "not sent"}
		}
	})
}

// read reads the keys in one batch. A key whose read failed is left out; it is removed without a context, and any error is
// reported then.
func (r *removal) read(ctx context.Context, keys []string) map[string]found {
	t := r.table
	if r.stopped != nil || t.isSerial() || t.caller.mayNotRead(t.name) {
		return nil
	}
	items := make([]item, len(keys))
	for at, key := range keys {
		items[at].key = key
	}
	answers, failed, _ := t.all(t.caller.preliminaryLimits(ctx), "multi_get", items, writeKeys)
	read := map[string]found{}
	for at, one := range answers {
		if failed[keys[at]] == nil {
			read[keys[at]] = one
		}
	}
	return read
}

// RemoveMany removes the keys, several at a time, and returns how many of them existed. The store's timeout applies to each request.
func (t *Table[T]) RemoveMany(ctx context.Context, keys ...string) (count int, err error) {
	defer t.caller.begin(&ctx, "RemoveMany", t.name).end(&err)
	var distinct []string
	seen := map[string]bool{}
	for _, key := range keys {
		if !seen[key] {
			seen[key], distinct = true, append(distinct, key)
		}
	}
	r := &removal{table: t.bare(), failed: map[string]error{}}
	for size := removedAlone; len(distinct) > 0; distinct, size = distinct[size:], removalBatch {
		if size > len(distinct) {
			size = len(distinct)
		}
		r.keys(ctx, distinct[:size])
	}
	return r.count, summary(r.failed, len(seen))
}
