package ashlar

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"
)

// Table is a table whose values have the type T. It is immutable: Merge, Latest, With and OwnersOnly return a copy.
type Table[T any] struct {
	caller *caller
	name   string
	level  quorum
	encode func(T) ([]byte, error)
	decode func([]byte) (T, error)
	merge  func([]T) (T, error)
	latest bool // whether the latest sibling wins
}

// Values returns a table that converts its values with encode and decode.
func Values[T any](t *Table[[]byte], encode func(T) ([]byte, error), decode func([]byte) (T, error)) *Table[T] {
	return &Table[T]{caller: t.caller, name: t.name, level: t.level, encode: encode, decode: decode}
}

// JSON returns a table whose values are stored as JSON.
func JSON[T any](t *Table[[]byte]) *Table[T] {
	return Values(t, func(value T) ([]byte, error) { return json.Marshal(value) },
		func(data []byte) (value T, err error) { return value, json.Unmarshal(data, &value) })
}

// Text returns a table whose values are strings.
func Text(t *Table[[]byte]) *Table[string] {
	return Values(t, func(value string) ([]byte, error) { return []byte(value), nil },
		func(data []byte) (string, error) { return string(data), nil })
}

// Merge returns a copy of the table that resolves siblings with merge, which receives the distinct concurrent values and returns the
// merged value.
func (t *Table[T]) Merge(merge func(all []T) (T, error)) *Table[T] {
	out := *t
	out.merge, out.latest = merge, false
	return &out
}

// Latest returns a copy of the table in which the most recently written sibling wins.
func (t *Table[T]) Latest() *Table[T] {
	out := *t
	out.merge, out.latest = nil, true
	return &out
}

// With returns a copy of the table with another consistency level: names.With(ashlar.Quorum).Get(ctx, "ann").
func (t *Table[T]) With(level Consistency) *Table[T] {
	out := *t
	out.level.Consistency = level
	return &out
}

// OwnersOnly returns a copy of the table whose requests have a strict quorum (true) or a sloppy one (false), whatever the table's own
// setting is. In a strict quorum only replicas count, so a read fails instead of being degraded.
func (t *Table[T]) OwnersOnly(isStrict bool) *Table[T] {
	out := *t
	out.level.ownersOnly, out.level.hasOwnersOnly = isStrict, true
	return &out
}

// Name returns the name of the table.
func (t *Table[T]) Name() string { return t.name }

// TTL is the time to live of a write, such as ashlar.TTL(time.Hour); 0 means no expiry. Without one, Put uses the table's TTL, while Save
// and Update keep the value's expiry.
//
// A TTL is rounded up to a millisecond. A shorter one, such as a bare 60, is rejected. A table's default TTL is rounded up to whole
// seconds.
type TTL time.Duration

// spanOfWrite returns the expiry for a write. It uses the TTL if one is given, and otherwise the expiry time `kept`.
func spanOfWrite(kept lifetime, ttl []TTL) (span, error) {
	switch {
	case len(ttl) == 0:
		return span{end: kept}, nil
	case len(ttl) > 1 || ttl[0] < 0:
		return span{}, rejected("a call takes at most one TTL, which must be positive, or 0 for no expiry")
	case ttl[0] == 0:
		return span{end: never}, nil
	}
	return spanOf("a TTL", time.Duration(ttl[0]))
}

func (t *Table[T]) request(call, key string, options int, fields func(w *writer)) *request {
	q := &request{call: call, table: t.name, key: key, routed: true, options: options, level: t.level}
	if fields != nil {
		q.fields = func(w *writer, _ *hello) { fields(w) }
	}
	return q
}

func (t *Table[T]) read(l *limit, key string) (found, error) {
	return t.find(l, t.request("get", key, getRequestOptions, nil))
}

// readContext reads the causal context and the metadata of a key, without its values.
func (t *Table[T]) readContext(l *limit, key string) (found, error) {
	q := t.request("get", key, getRequestOptions, nil)
	q.after = func(w *writer) { w.flag(getRequestWithoutValues) }
	return t.find(l, q)
}

// before reads the causal context that a put or a remove needs. Its result blind is true if the write should instead overwrite without a
// context. That is the case if the read fails for a reason that need not fail the write, and in a serial table, where a context would make
// the write conditional.
func (t *Table[T]) before(l *limit, key string) (out found, blind bool, err error) {
	if t.isSerial() || t.caller.mayNotRead(t.name) {
		return out, true, nil
	}
	if out, err = t.readContext(l.preliminary(), key); t.caller.tolerates(l.ctx, t.name, err) || err == nil && out.serial {
		return out, true, nil
	}
	return out, false, err
}

func (t *Table[T]) find(l *limit, q *request) (found, error) {
	out, _, err := t.caller.send(l, q)
	if _, known := t.caller.wins.Load(t.name); err == nil && (out.wins || !known) {
		t.caller.wins.Store(t.name, out.wins)
	}
	if err == nil && out.serial != t.isSerial() {
		if out.serial {
			t.caller.serial.Store(t.name, true)
		} else {
			t.caller.serial.Delete(t.name)
		}
	}
	return out, err
}

// ready reads the key to find out whether the table is a last_write_wins table, unless the client knows that already. In such a table, a
// write that may have been applied must not be retried at nodes before 0.16.0.
func (t *Table[T]) ready(l *limit, key string) error {
	if _, known := t.caller.wins.Load(t.name); known {
		return nil
	}
	_, err := t.readContext(l, key)
	return err
}

// tryReady is like ready, for a write that can do without the read. The write then relies on the ring, which names the serial tables.
func (t *Table[T]) tryReady(l *limit, key string) error {
	if err := t.ready(l.preliminary(), key); !t.caller.tolerates(l.ctx, t.name, err) {
		return err
	}
	return nil
}

// Get reads a key. A missing key is not an error: the entry's Exists is false. If there are siblings and no merge function, Get returns
// the entry together with ErrSiblings.
func (t *Table[T]) Get(ctx context.Context, key string) (e *Entry[T], err error) {
	defer t.caller.begin(&ctx, "Get", t.name).end(&err)
	l, err := t.caller.limit(ctx)
	if err != nil {
		return nil, err
	}
	out, err := t.read(l, key)
	if err != nil {
		return nil, err
	}
	return t.entry(key, out)
}

// write replaces the versions that the context covers, and returns the context of the new value.
func (t *Table[T]) write(l *limit, key string, value, context []byte, expiry span) ([]byte, error) {
	out, _, err := t.caller.send(l, t.replacing(&putCall, key, value, context, expiry))
	return out.context, err
}

// replacement has the name and the Thrift field IDs of a call that replaces a value.
type replacement struct {
	call                                         string
	value, context, ttl, options, expires, ttlMs int
}

var (
	putCall   = replacement{"put", putRequestValue, putRequestContext, putRequestTtlS, putRequestOptions, putRequestExpiresUs, putRequestTtlMs}
	putIfCall = replacement{"put_if", putIfRequestValue, putIfRequestExpected, putIfRequestTtlS, putIfRequestOptions, putIfRequestExpiresUs, putIfRequestTtlMs}
)

// replacing builds a request that replaces the versions that the context covers.
func (t *Table[T]) replacing(at *replacement, key string, value, context []byte, expiry span) *request {
	q := t.request(at.call, key, at.options, func(w *writer) {
		w.bytes(at.value, value)
		w.bytes(at.context, context)
		expiry.ttl(w, at.ttl)
	})
	q.after = func(w *writer) {
		expiry.expires(w, at.expires)
		expiry.exact(w, at.ttlMs)
	}
	q.write = true
	return q
}

func (t *Table[T]) bytesOf(value T) ([]byte, error) {
	data, err := t.encode(value)
	if err != nil {
		return nil, &Error{Code: CodeInvalidRequest, kind: ErrRejected, why: "cannot encode the value: " + err.Error(), cause: err}
	}
	return data, nil
}

// Put replaces the key's current value.
func (t *Table[T]) Put(ctx context.Context, key string, value T, ttl ...TTL) (err error) {
	defer t.caller.begin(&ctx, "Put", t.name).end(&err)
	data, err := t.bytesOf(value)
	if err != nil {
		return err
	}
	expiry, err := spanOfWrite(ofTheTable, ttl)
	if err != nil {
		return err
	}
	l, err := t.caller.limit(ctx)
	if err != nil {
		return err
	}
	if err = t.putOnce(l, key, data, expiry); isCrowded(err) {
		err = t.putOnce(l, key, data, expiry)
	}
	return err
}

func (t *Table[T]) putOnce(l *limit, key string, data []byte, expiry span) error {
	before, blind, err := t.before(l, key)
	if blind {
		q := t.request("put", key, putRequestOptions, func(w *writer) {
			w.bytes(putRequestValue, data)
			w.flag(putRequestOverwrite)
			expiry.ttl(w, putRequestTtlS)
		})
		q.after = func(w *writer) { expiry.exact(w, putRequestTtlMs) }
		_, err = t.overwrite(l, q)
	} else if err == nil {
		_, err = t.write(l, key, data, before.context, expiry)
	}
	return err
}

// overwrite sends a put or a remove that has no context.
func (t *Table[T]) overwrite(l *limit, q *request) (found, error) {
	q.write, q.overwrites = true, true
	out, unsure, err := t.caller.send(l, q)
	out.yes = err == nil && (out.yes || unsure && !t.isSerial()) // A lost attempt of a remove may have found the value.
	return out, err
}

// dataOf checks that an entry can be saved, and returns its encoded value.
func (t *Table[T]) dataOf(e *Entry[T]) ([]byte, error) {
	if err := e.of(t); err != nil {
		return nil, err
	}
	data, err := t.bytesOf(e.Value)
	if err == nil && e.unresolved != nil && bytes.Equal(data, e.unresolved) {
		return nil, &Error{kind: ErrSiblings, why: ErrSiblings.Error() + ": set Value before you save the entry"}
	}
	return data, err
}

// Save writes e.Value in place of the version that was read. A concurrent write is kept as a sibling, except in a serial table, where Save
// returns ErrRejected with CodeConflict instead. The entry can be saved again.
func (t *Table[T]) Save(ctx context.Context, e *Entry[T], ttl ...TTL) (err error) {
	defer t.caller.begin(&ctx, "Save", t.name).end(&err)
	l, err := t.caller.limit(ctx)
	if err != nil {
		return err
	}
	return t.save(l, e, ttl)
}

func (t *Table[T]) save(l *limit, e *Entry[T], ttl []TTL) error {
	data, err := t.dataOf(e)
	if err != nil {
		return err
	}
	expiry, err := spanOfWrite(e.end, ttl)
	if err != nil {
		return err
	}
	ready := t.tryReady
	if len(e.context) == 0 { // The table's kind must be certain, because the put would overwrite in a serial table.
		ready = t.ready
	}
	if err := ready(l, e.Key); err != nil {
		return err
	}
	if t.isSerial() { // A plain put with an empty context would overwrite any value written since the read.
		stored, err := t.replaceIfUnchanged(l, e, data, expiry, false)
		if err == nil && !stored {
			return &Error{Code: CodeConflict, kind: ErrRejected, why: "nothing was written, because the key has changed since the entry was read: read it again, or use Update"}
		}
		return err
	}
	context, err := t.write(l, e.Key, data, e.context, expiry)
	if expiry.isOver(err) {
		expiry = lastSecond
		context, err = t.write(l, e.Key, data, e.context, expiry)
	}
	if err == nil {
		e.wrote(context, expiry)
	}
	return err
}

// Update reads the key, calls change with its value (or the zero value), and saves the result. Without a merge function, change gets the
// latest sibling, so concurrent changes are lost. In a serial table it is called again after each conflict with another write.
func (t *Table[T]) Update(ctx context.Context, key string, change func(T) (T, error), ttl ...TTL) (e *Entry[T], err error) {
	defer t.caller.begin(&ctx, "Update", t.name).end(&err)
	l, err := t.caller.limit(ctx)
	if err != nil {
		return nil, err
	}
	me := &contender{caller: t.caller, subject: subject{t.name, key}, began: time.Now()}
	defer me.leave()
	for {
		if t.isSerial() && me.turn == nil {
			if err := me.queueUp(l); err != nil {
				return nil, err
			}
		}
		before, err := t.read(l, key)
		if err != nil {
			return nil, err
		}
		if e, err = t.entry(key, before); t.merge == nil && errors.Is(err, ErrSiblings) {
			e.Value, e.unresolved = e.Siblings[e.latest], nil
		} else if err != nil {
			return e, err
		}
		if e.Value, err = change(e.Value); err != nil {
			return nil, err
		}
		err = t.save(l, e, ttl)
		if overtaken := t.isConflict(err) && errors.Is(err, ErrRejected) || isCrowded(err) && !e.Exists; !overtaken {
			return e, err
		}
		if err = me.backOff(l); err != nil {
			return nil, err
		}
	}
}
