package ashlar

import (
	"bytes"
	"math"
	"time"
)

// Entry is a key and its value. It carries the causal context of the read, so Save replaces exactly the version that was read.
type Entry[T any] struct {
	Key string
	// Value is the zero value if the key does not exist. Siblings are resolved with the table's merge function.
	Value  T
	Exists bool
	// Written is when the value was written, by a node's clock. Expires is zero if the value has no TTL.
	Written, Expires time.Time
	// Siblings are the distinct values that were read. There are several after concurrent writes.
	Siblings []T
	// Degraded means that fallback nodes made up the quorum of the read, which may therefore have missed an acknowledged write or removal.
	Degraded bool

	store      *caller // The entry was read from this store, table and key, and its causal context is valid only for them.
	table, key string
	context    []byte
	end        lifetime
	latest     int    // the index of the sibling that was written last
	unresolved []byte // The encoding of the zero Value, if siblings were left unmerged. Save uses it to notice that Value was never set.
}

// lifetime is an expiry time in microseconds since 1970, or one of the two constants below.
type lifetime int64

const (
	ofTheTable lifetime = 0
	never      lifetime = -1
)

func (l lifetime) time() time.Time {
	if l > 0 {
		return time.UnixMicro(int64(l))
	}
	return time.Time{}
}

// span is the expiry of a value to be written: either a TTL, or the expiry time of the value that it replaces.
type span struct {
	seconds int64    // the requested TTL, rounded up, or 0 if end applies
	exactMs int64    // the requested TTL in milliseconds, if seconds had to be rounded up
	end     lifetime // the expiry time if seconds is 0
}

// lastSecond is the TTL for a value whose expiry time passed before it was written. It is the shortest TTL that all nodes accept.
var lastSecond = span{seconds: 1}

// spanOf rounds a TTL up to a millisecond. It rejects a shorter one, which is nearly always a number without its unit.
func spanOf(name string, ttl time.Duration) (span, error) {
	if ttl <= 0 {
		return span{}, rejected("%s must be positive, not %v", name, ttl)
	} else if ttl < time.Millisecond {
		return span{}, rejected("%s of %v is less than a millisecond: give it a unit, as in 60 * time.Second", name, ttl)
	}
	ms := int64((ttl-1)/time.Millisecond) + 1
	if ms%1000 == 0 {
		return span{seconds: ms / 1000}, nil
	}
	return span{seconds: ms/1000 + 1, exactMs: ms}, nil
}

// ms returns the requested TTL in milliseconds.
func (s span) ms() int64 {
	if s.exactMs > 0 {
		return s.exactMs
	}
	return s.seconds * 1000
}

// until returns the expiry time of a value that is written now.
func (s span) until() lifetime {
	if s.seconds > 0 {
		return lifetime(time.Now().UnixMicro() + s.ms()*1000)
	}
	return s.end
}

// isOver reports whether the node has rejected the expiry time as past, or a serial table the request ID as too old.
func (s span) isOver(err error) bool {
	known, is := err.(*Error)
	return is && s.end > 0 && known.kind == ErrRejected && (known.reason == ReasonAlreadyExpired || known.reason == ReasonRequestIDTooOld)
}

// expires encodes the request field expires_us if the new value keeps the expiry time of the value that it replaces.
func (s span) expires(w *writer, id int) {
	if s.end > 0 {
		w.i64(id, int64(s.end))
	}
}

// exact encodes the request field ttl_ms or touch_ms if the TTL has a fraction of a second.
func (s span) exact(w *writer, id int) {
	if s.exactMs > 0 {
		w.i64(id, s.exactMs)
	}
}

// ttl encodes the request field ttl_s. A value that must expire always gets this field, because otherwise the table's default would apply,
// which may be no expiry.
func (s span) ttl(w *writer, id int) {
	switch seconds := s.seconds; {
	case seconds > 0:
		w.i64(id, seconds)
	case s.end == never:
		w.i64(id, 0)
	case s.end != ofTheTable:
		if seconds = int64(math.Ceil(time.Until(s.end.time()).Seconds())); seconds < 1 {
			seconds = 1
		}
		w.i64(id, seconds)
	}
}

// entry decodes a response into an Entry. If there are siblings and no merge function, it returns the entry together with ErrSiblings.
func (t *Table[T]) entry(key string, f found) (*Entry[T], error) {
	out := &Entry[T]{Key: key, key: key, store: t.caller, table: t.name, context: f.context, Exists: len(f.versions) > 0, Degraded: f.isDegraded()}
	written, last := int64(0), version{}
	for _, one := range f.versions {
		if one.written > last.written || one.written == last.written && bytes.Compare(one.value, last.value) >= 0 {
			last = one // Ties are broken by value, so that every client picks the same sibling.
		}
	}
	for at, one := range f.versions {
		if one.written > written {
			written = one.written
		}
		expires := never
		if one.expires > 0 {
			expires = lifetime(one.expires)
		}
		// A merged value lives as long as the longest-lived sibling.
		if at == 0 || out.end != never && (expires == never || expires > out.end) {
			out.end = expires
		}
		if known(f.versions[:at], one.value) {
			continue // Skip duplicates, because a retried write may have been stored twice.
		}
		value, err := t.decode(one.value)
		if err != nil {
			return nil, &Error{Code: CodeUnsupported, kind: ErrRejected, why: "cannot decode the value: " + err.Error(), cause: err}
		}
		out.Siblings = append(out.Siblings, value)
		if bytes.Equal(one.value, last.value) {
			out.latest = len(out.Siblings) - 1
		}
	}
	if t.latest && out.Exists { // With Latest, the most recent sibling keeps its own expiry time.
		if out.end = never; last.expires > 0 {
			out.end = lifetime(last.expires)
		}
	}
	if out.Exists {
		out.Written, out.Expires = time.UnixMicro(written), out.end.time()
	}
	switch {
	case len(out.Siblings) == 1:
		out.Value = out.Siblings[0]
	case len(out.Siblings) > 1 && t.latest:
		out.Value = out.Siblings[out.latest]
	case len(out.Siblings) > 1 && t.merge != nil:
		value, err := t.merge(append([]T(nil), out.Siblings...))
		if err != nil {
			return out, err
		}
		out.Value = value
	case len(out.Siblings) > 1:
		zero, err := t.encode(out.Value)
		out.unresolved = append([]byte{}, zero...)
		if err != nil {
			out.unresolved = []byte{}
		}
		return out, &Error{kind: ErrSiblings, why: ErrSiblings.Error() + ": set Value in the entry returned with this error and save it, " +
			"or open the table with Merge or Latest"}
	}
	return out, nil
}

func known(versions []version, value []byte) bool {
	for _, one := range versions {
		if bytes.Equal(one.value, value) {
			return true
		}
	}
	return false
}

// Or returns the value, or its argument if the key does not exist.
func (e *Entry[T]) Or(other T) T {
	if e.Exists {
		return e.Value
	}
	return other
}

// of checks that the entry was read from this table, and that its Key has not been changed.
func (e *Entry[T]) of(t *Table[T]) error {
	if e == nil || e.store != t.caller || e.table != t.name || e.Key != e.key {
		return rejected("the entry was not read from table %s of this store under this key: use Put to copy a value", t.name)
	}
	return nil
}

// wrote updates the entry after a successful write.
func (e *Entry[T]) wrote(context []byte, expiry span) {
	e.context, e.end, e.unresolved = context, expiry.until(), nil
	e.Exists, e.Siblings, e.Written, e.Expires = true, []T{e.Value}, time.Now(), e.end.time()
}
