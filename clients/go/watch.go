package ashlar

import (
	"context"
	"errors"
	"fmt"
	"sort"
	"strings"
	"time"
)

// iterator holds the state that the iterators of watches and of change feeds have in common.
type iterator struct {
	line  *dedicated
	err   error
	ended bool
}

// advance runs fetch, and reports whether it has succeeded. Only a permanent error and Close end the iterator.
func (it *iterator) advance(ctx context.Context, fetch func(context.Context) error) bool {
	if it.ended {
		return false
	}
	if it.err = it.line.run(ctx, fetch); it.err == errIteratorClosed {
		it.err, it.ended = nil, true
	} else if errors.Is(it.err, ErrRejected) {
		it.end()
	}
	return it.err == nil && !it.ended
}

func (it *iterator) end() {
	it.ended = true
	it.line.close()
}

// Err returns the error that made Next return false, or nil if the iterator was closed or is complete.
func (it *iterator) Err() error { return it.err }

// Close closes the iterator's connection. Another goroutine may call it to interrupt Next.
func (it *iterator) Close() error {
	it.line.close()
	return nil
}

// watch implements Watcher and GroupWatcher. It waits for a write, reads the keys, and reports those that changed since its last report.
type watch struct {
	iterator
	waiter  *waiter
	table   *Table[[]byte]
	known   map[string]string // the state of each key that exists
	due     time.Time
	started bool
}

func newWatch(t *Table[[]byte], key string, group bool) watch {
	line := newDedicated(t.caller)
	t = t.OwnersOnly(true) // A degraded read could report a removal or an older value.
	return watch{line: line, waiter: &waiter{dedicated: line, table: t.name, key: key, group: group}, table: t,
		known: map[string]string{}}
}

// stateOf returns a fingerprint of a key's values, write times and expiry times. It is empty for a missing key.
func stateOf(key found) string {
	var all []string
	for _, one := range key.versions {
		all = append(all, fmt.Sprintf("%d %d %d %s", one.written, one.expires, len(one.value), one.value))
	}
	sort.Strings(all)
	return strings.Join(all, ",")
}

// next waits for a change, and returns the changed keys in order. Only the first call can return no keys.
func (w *watch) next(ctx context.Context) (differing []found, ok bool) {
	ok = w.advance(ctx, func(ctx context.Context) error {
		for {
			var keys map[string]found
			err := w.waiter.wait(ctx, w.due)
			if err == nil {
				err = w.line.persistently(ctx, "Watch", w.table.name, func(ctx context.Context) (err error) {
					keys, err = w.read(ctx)
					return err
				})
			}
			if err != nil {
				w.waiter.mark = nil // Reset the long poll, so that the next wait returns at once and the failed read is repeated.
				return err
			}
			if differing = w.compare(keys); len(differing) > 0 || !w.started {
				w.started = true
				return nil
			}
		}
	})
	return differing, ok
}

func (w *watch) compare(keys map[string]found) (differing []found) {
	w.due = time.Time{}
	for key, one := range keys {
		w.due = earlier(w.due, expiryOf(one))
		state := stateOf(one)
		if state != w.known[key] || !w.started && !w.waiter.group {
			one.key = []byte(key)
			differing = append(differing, one)
		}
		if w.known[key] = state; state == "" {
			delete(w.known, key)
		}
	}
	sort.Slice(differing, func(a, b int) bool { return string(differing[a].key) < string(differing[b].key) })
	return differing
}

// read returns the watched keys, including those that have vanished. A scan of a serial table may show a write that is not committed, so in
// such a table each key that has changed is read again with a get, which goes through the key's leader.
func (w *watch) read(ctx context.Context) (map[string]found, error) {
	keys := map[string]found{}
	get := func(key string) error {
		l, err := w.table.caller.limit(ctx)
		if err == nil {
			keys[key], err = w.table.read(l, key)
		}
		return err
	}
	if !w.waiter.group {
		return keys, get(w.waiter.key)
	}
	for key := range w.known {
		keys[key] = found{}
	}
	for c := w.table.cursor(Range{Prefix: w.waiter.key}, false); !c.ended; {
		page, err := c.next(ctx)
		if err != nil {
			return nil, err
		}
		for _, one := range page {
			keys[string(one.key)] = one
		}
	}
	for key, one := range keys {
		if w.table.isSerial() && stateOf(one) != w.known[key] {
			if err := get(key); err != nil {
				return nil, err
			}
		}
	}
	return keys, nil
}

// Watcher iterates over the states of one key. See Watch.
type Watcher[T any] struct {
	watch
	typed *Table[T]
	entry *Entry[T]
}

// Watch returns the key's present state, and then each state that differs from the one before. States in between may be skipped. The
// watcher uses a connection of its own, so close it when you are done.
//
//	watcher := flags.Watch("checkout")
//	defer watcher.Close()
//	for watcher.Next(ctx) {
//		fmt.Println(watcher.Entry().Value)
//	}
//	return watcher.Err()
func (t *Table[T]) Watch(key string) *Watcher[T] {
	return &Watcher[T]{watch: newWatch(t.bare(), key, false), typed: t}
}

// Next waits for the next state, and retries while nodes are unavailable. It returns false after Close, on an error, or when the context
// ends. Next can be called again after a context has ended, or after a value could not be decoded or merged. After ErrSiblings, Entry is
// still valid.
func (w *Watcher[T]) Next(ctx context.Context) bool {
	w.entry = nil
	differing, ok := w.next(ctx)
	if ok {
		w.entry, w.err = w.typed.entry(w.waiter.key, differing[0])
	}
	return ok && w.err == nil
}

// Entry returns the current state. Its Exists is false if the key is missing.
func (w *Watcher[T]) Entry() *Entry[T] { return w.entry }

// GroupWatcher iterates over the changes of a key group. See WatchGroup.
type GroupWatcher[T any] struct {
	watch
	typed   *Table[T]
	entries []*Entry[T]
}

// WatchGroup is like Watch for all keys with a prefix that lies within one key group. It returns all their entries first, and then those
// that have changed.
func (t *Table[T]) WatchGroup(prefix string) *GroupWatcher[T] {
	return &GroupWatcher[T]{watch: newWatch(t.bare(), prefix, true), typed: t}
}

// Next works like Watcher.Next. If it fails on siblings or on a value that cannot be decoded, Entries has all entries that were decoded.
func (w *GroupWatcher[T]) Next(ctx context.Context) bool {
	w.entries = nil
	differing, ok := w.next(ctx)
	for _, one := range differing {
		e, err := w.typed.entry(string(one.key), one)
		if e != nil {
			w.entries = append(w.entries, e)
		}
		if err != nil && (w.err == nil || errors.Is(w.err, ErrSiblings)) {
			w.err = err
		}
	}
	return ok && w.err == nil
}

// Entries returns the entries that have changed, sorted by key. The Exists of a removed key is false.
func (w *GroupWatcher[T]) Entries() []*Entry[T] { return w.entries }
