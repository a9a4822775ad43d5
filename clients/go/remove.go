package ashlar

import "context"

// Remove removes the key's current value, and reports whether there was one. The remove is sent even if the key seems to be missing,
// because a node whose clock is fast reports a live value as expired. If the table then accepts no writes from this client, Remove returns
// false without an error.
func (t *Table[T]) Remove(ctx context.Context, key string) (was bool, err error) {
	defer t.caller.begin(&ctx, "Remove", t.name).end(&err)
	return t.removeNow(ctx, key, false)
}

func (t *Table[T]) removeNow(ctx context.Context, key string, skipsMissing bool) (bool, error) {
	l, err := t.caller.limit(ctx)
	if err != nil {
		return false, err
	}
	before, blind, err := t.before(l, key)
	if blind || err == nil && before.mayHaveMissedKey() {
		return t.removeUnread(l, key)
	}
	exists := len(before.versions) > 0
	if err != nil || !exists && (skipsMissing || len(before.context) == 0) {
		return false, err
	}
	_, was, err := t.remove(l, key, before.context)
	if !exists && isWriteRefused(err) {
		return false, nil
	}
	return was && exists, err
}

// removeUnread removes the key's current value without a causal context.
func (t *Table[T]) removeUnread(l *limit, key string) (bool, error) {
	out, err := t.overwrite(l, t.request("remove", key, removeRequestOptions, nil))
	return out.yes, err
}

// RemoveEntry removes the version that the entry was read from. In a serial table it returns false if the key has changed since.
func (t *Table[T]) RemoveEntry(ctx context.Context, e *Entry[T]) (was bool, err error) {
	defer t.caller.begin(&ctx, "RemoveEntry", t.name).end(&err)
	if err := e.of(t); err != nil {
		return false, err
	}
	l, err := t.caller.limit(ctx)
	if err != nil || !e.Exists {
		return false, err
	}
	context, was, err := t.remove(l, e.Key, e.context)
	if err == nil && (was || !t.isSerial()) {
		*e = Entry[T]{Key: e.key, key: e.key, store: e.store, table: e.table, context: context}
	}
	return was, err
}

func (t *Table[T]) remove(l *limit, key string, context []byte) ([]byte, bool, error) {
	if err := t.tryReady(l, key); err != nil {
		return nil, false, err
	}
	q := t.request("remove", key, removeRequestOptions, func(w *writer) { w.bytes(removeRequestContext, context) })
	q.write = true
	out, unsure, err := t.caller.send(l, q)
	if t.isConflict(err) { // The version that was read is gone. An earlier attempt of this call may have removed it, if its response was lost.
		if !unsure {
			return nil, false, nil
		}
		was, err := Settle(l.ctx, err)
		return nil, was, err
	}
	return out.context, err == nil && (out.yes || unsure && !t.isSerial()), err
}
