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

	store      *caller // what was read: the context is of no use elsewhere
	table, key string
	context    []byte
	end        lifetime
	latest     int    // place of the sibling that was written last
	unsettled  []byte // the bytes of the zero value, as long as the siblings need one; see Save
}

// lifetime is when a value expires: microseconds since 1970, or one of these.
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

// span is how long the next value lives.
type span struct {
	seconds int64    // that the program asks for, counted from the write; 0: until end
	exactMs int64    // what the program asks for, if seconds had to be rounded up
	end     lifetime // that of the value before it
}

// lastSecond is for a value whose end came before it was written: the least that all nodes take.
var lastSecond = span{seconds: 1}

// spanOf rounds a TTL up to a millisecond. It refuses a shorter one, which is nearly always a number of seconds without its unit.
func spanOf(name string, ttl time.Duration) (span, error) {
	if ttl < time.Millisecond {
		return span{}, rejected("%s must be at least a millisecond, not %v: write 60*time.Second for 60 seconds", name, ttl)
	}
	ms := int64((ttl-1)/time.Millisecond) + 1
	if ms%1000 == 0 {
		return span{seconds: ms / 1000}, nil
	}
	return span{seconds: ms/1000 + 1, exactMs: ms}, nil
}

// ms returns the TTL that the program asks for, in milliseconds.
func (s span) ms() int64 {
	if s.exactMs > 0 {
		return s.exactMs
	}
	return s.seconds * 1000
}

// until is when a value ends that was written now.
func (s span) until() lifetime {
	if s.seconds > 0 {
		return lifetime(time.Now().UnixMicro() + s.ms()*1000)
	}
	return s.end
}

// isOver tells that the node refuses the expiry time, which has passed by its clock.
func (s span) isOver(err error) bool {
	known, is := err.(*Error)
	return is && s.end > 0 && known.kind == ErrRejected && known.Code == CodeInvalidRequest
}

// expires writes expires_us, where the value shall end when the one before it would have.
func (s span) expires(w *writer, id int) {
	if s.end > 0 {
		w.i64(id, int64(s.end))
	}
}

// exact writes ttl_ms or touch_ms, if there is a fraction of a second. Older nodes ignore these fields, and use the seconds.
func (s span) exact(w *writer, id int) {
	if s.exactMs > 0 {
		w.i64(id, s.exactMs)
	}
}

// ttl writes ttl_s. It is never left out of a value that shall end: that of the table would count, which may be never.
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

// entry makes one of what a node has. With siblings that nobody merges the error is ErrSiblings, and the entry is there, too.
func (t *Table[T]) entry(key string, f found) (*Entry[T], error) {
	out := &Entry[T]{Key: key, key: key, store: t.caller, table: t.name, context: f.context, Exists: len(f.versions) > 0}
	written, last := int64(0), version{}
	for _, one := range f.versions {
		if one.written > last.written || one.written == last.written && bytes.Compare(one.value, last.value) >= 0 {
			last = one // the same one wherever it is read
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
		// Of several the one that stays longest.
		if at == 0 || out.end != never && (expires == never || expires > out.end) {
			out.end = expires
		}
		if known(f.versions[:at], one.value) {
			continue // a write that was repeated may stand there twice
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
	if t.latest && out.Exists { // The value that wins keeps its own expiry.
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
		out.unsettled = append([]byte{}, zero...)
		if err != nil {
			out.unsettled = []byte{}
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

// of checks that the entry was read from this table, and is of the key that was read.
func (e *Entry[T]) of(t *Table[T]) error {
	if e == nil || e.store != t.caller || e.table != t.name || e.Key != e.key {
		return rejected("the entry was not read from table %s of this store under this key: use Put to copy a value", t.name)
	}
	return nil
}

// wrote sets what a write has left there.
func (e *Entry[T]) wrote(context []byte, life span) {
	e.context, e.end, e.unsettled = context, life.until(), nil
	e.Exists, e.Siblings, e.Written, e.Expires = true, []T{e.Value}, time.Now(), e.end.time()
}
