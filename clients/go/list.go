package ashlar

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
)

// Range selects the keys with Prefix, from From (inclusive) to To (exclusive). An empty field does not restrict them. Within one key
// group, keys are sorted bytewise.
type Range struct {
	Prefix, From, To string
	Reverse          bool
	Limit            int // the maximum number of entries; 0 means no limit
}

// cursor holds the progress of a scan. Each page gets the full timeout.
type cursor struct {
	Range
	table    *Table[[]byte]
	keysOnly bool
	place    []byte
	given    int
	ended    bool
}

// bare returns a view of the table that leaves values as bytes and resolves siblings by picking the latest.
func (t *Table[T]) bare() *Table[[]byte] {
	same := func(value []byte) ([]byte, error) { return value, nil }
	return &Table[[]byte]{caller: t.caller, name: t.name, level: t.level, encode: same, decode: same, latest: true}
}

func (t *Table[T]) cursor(keys Range, keysOnly bool) *cursor {
	if keys.Prefix == "" { // All keys in a range share the common prefix of its bounds, which may identify a key group.
		same := 0
		for same < len(keys.From) && same < len(keys.To) && keys.From[same] == keys.To[same] {
			same++
		}
		keys.Prefix = keys.From[:same]
	}
	return &cursor{Range: keys, table: t.bare(), keysOnly: keysOnly, ended: keys.To != "" && keys.To <= keys.From}
}

func (c *cursor) request() *request {
	asked := c.Limit - c.given
	if c.Limit == 0 {
		asked = 0
	} else if asked > math.MaxInt32 {
		asked = math.MaxInt32
	}
	q := &request{call: "scan", table: c.table.name, options: scanRequestOptions, level: c.table.level}
	q.group = func(r *ring) (string, bool) { return r.groupOf(q.table, c.Prefix) }
	q.fields = func(w *writer, _ *hello) {
		if len(c.place) > 0 {
			w.bytes(scanRequestPage, c.place)
		}
		w.i32(scanRequestLimit, asked)
		if c.Prefix != "" {
			w.text(scanRequestPrefix, c.Prefix)
		}
		if c.Reverse {
			w.flag(scanRequestReverse)
		}
		if c.keysOnly {
			w.flag(scanRequestKeysOnly)
		}
	}
	q.after = func(w *writer) {
		if c.From != "" {
			w.text(scanRequestFromKey, c.From)
		}
		if c.To != "" {
			w.text(scanRequestToKey, c.To)
		}
	}
	return q
}

// next fetches the entries of the next page, which may be empty.
func (c *cursor) next(ctx context.Context) (within []found, err error) {
	if c.Limit < 0 {
		return nil, rejected("Limit must be positive, or 0 for no limit, not %d", c.Limit)
	}
	l, err := c.table.caller.limit(ctx)
	if err != nil {
		return nil, err
	}
	out, _, err := c.table.caller.send(l, c.request())
	if err != nil {
		return nil, err
	}
	for _, one := range out.items {
		if c.Limit == 0 || c.given < c.Limit {
			within = append(within, one)
			c.given++
		}
	}
	c.place, c.ended = out.page, len(out.page) == 0 || c.Limit > 0 && c.given == c.Limit
	return within, nil
}

// Page returns one page of the entries that List would return. It has keys.Limit entries, or fewer if it is the last. To get the following
// page, pass the URL-safe token `next` as `after`. The token is empty on the last page. As in GetMany, ErrSiblings is returned together
// with all entries.
func (t *Table[T]) Page(ctx context.Context, keys Range, after string) (entries []*Entry[T], next string, err error) {
	defer t.caller.begin(&ctx, "Page", t.name).end(&err)
	if keys.Limit <= 0 {
		return nil, "", rejected("Page requires a positive Limit, not %d", keys.Limit)
	}
	c := t.cursor(keys, false)
	if c.place, err = base64.RawURLEncoding.DecodeString(after); err != nil {
		return nil, "", rejected("after must be the token that Page returned as next")
	}
	var conflict error
	for !c.ended {
		some, err := c.next(ctx)
		if err != nil {
			return nil, "", err
		}
		for _, one := range some {
			e, err := t.entry(string(one.key), one)
			if errors.Is(err, ErrSiblings) {
				conflict = err
			} else if err != nil {
				return nil, "", err
			}
			entries = append(entries, e)
		}
	}
	return entries, base64.RawURLEncoding.EncodeToString(c.place), conflict
}

// Count counts the keys that List would return. It has to list them all, but does not transfer the values.
func (t *Table[T]) Count(ctx context.Context, keys Range) (count int, err error) {
	defer t.caller.begin(&ctx, "Count", t.name).end(&err)
	c := t.cursor(keys, true)
	for !c.ended {
		if _, err := c.next(ctx); err != nil {
			return 0, err
		}
	}
	return c.given, nil
}

// RemoveAll removes the entries that List would return, and returns their number. Concurrent writes survive, except in a last_write_wins
// table. The store's timeout applies to each key.
func (t *Table[T]) RemoveAll(ctx context.Context, keys Range) (count int, err error) {
	defer t.caller.begin(&ctx, "RemoveAll", t.name).end(&err)
	if keys.Prefix == "" && keys.From == "" && keys.To == "" {
		return 0, rejected("RemoveAll requires a prefix or a range: to remove a whole table, use `ashlar table drop`")
	}
	r := &removal{table: t.bare()}
	err = r.listed(ctx, t.cursor(keys, true))
	count = r.count
	if known, is := err.(*Error); is && count > 0 {
		known.why = fmt.Sprintf("%d keys were removed before the call failed; call it again to remove the rest: %s", count, known.why)
	}
	return count, err
}

// Scanner iterates over the entries of a table. See Scan.
type Scanner[T any] struct {
	table  *Table[T]
	cursor *cursor
	ready  []found
	entry  *Entry[T]
	err    error
}

// Scan iterates over the entries whose keys have the prefix. They are sorted only if the prefix selects one key group.
//
//	scan := carts.Scan("a")
//	for scan.Next(ctx) {
//		fmt.Println(scan.Entry().Key)
//	}
//	return scan.Err()
func (t *Table[T]) Scan(prefix string) *Scanner[T] { return t.List(Range{Prefix: prefix}) }

// List is like Scan, but selects the keys with a Range: carts.List(ashlar.Range{Prefix: "ann/", Reverse: true, Limit: 10}).
func (t *Table[T]) List(keys Range) *Scanner[T] {
	return &Scanner[T]{table: t, cursor: t.cursor(keys, false)}
}

// Next advances to the next entry, and returns false at the end or on an error. After ErrSiblings, Entry is valid and the scan can be
// continued with Next.
func (s *Scanner[T]) Next(ctx context.Context) bool {
	if s.err != nil && !errors.Is(s.err, ErrSiblings) {
		return false
	}
	s.entry, s.err = nil, nil
	for len(s.ready) == 0 {
		if s.cursor.ended {
			return false
		}
		if s.err = s.fetch(ctx); s.err != nil {
			return false
		}
	}
	next := s.ready[0]
	s.ready = s.ready[1:]
	s.entry, s.err = s.table.entry(string(next.key), next)
	return s.err == nil
}

func (s *Scanner[T]) fetch(ctx context.Context) (err error) {
	defer s.table.caller.begin(&ctx, "Scan", s.table.name).end(&err)
	s.ready, err = s.cursor.next(ctx)
	return err
}

// Entry returns the current entry.
func (s *Scanner[T]) Entry() *Entry[T] { return s.entry }

// Err returns the error that made Next return false, or nil if the scan is complete.
func (s *Scanner[T]) Err() error { return s.err }

// KeyScanner iterates over the keys of a table. See Keys.
type KeyScanner struct{ scan *Scanner[[]byte] }

// Keys is like Scan, but returns only the keys and does not transfer the values.
func (t *Table[T]) Keys(prefix string) *KeyScanner { return t.ListKeys(Range{Prefix: prefix}) }

// ListKeys is like List, but returns only the keys.
func (t *Table[T]) ListKeys(keys Range) *KeyScanner {
	return &KeyScanner{&Scanner[[]byte]{table: t.bare(), cursor: t.cursor(keys, true)}}
}

// Next advances to the next key, and returns false at the end or on an error.
func (s *KeyScanner) Next(ctx context.Context) bool { return s.scan.Next(ctx) }

// Key returns the current key.
func (s *KeyScanner) Key() string { return s.scan.entry.Key }

// Err returns the error that made Next return false, or nil if the scan is complete.
func (s *KeyScanner) Err() error { return s.scan.err }
