package ashlar

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// This file implements the in-memory store behind the address memory://, which simulates a single node for the tests of applications. It
// handles the same requests as a real node, so the rest of the library runs unchanged. tests/process/cases_memory.py compares the two.
const (
	memoryAddress = "memory://"
	latestWins    = "last_write_wins"
	crdt          = "crdt"
	serial        = "serial"
)

// The default limits of a node.
const (
	entryBytes, entryBytesMin, entryBytesMax = 10 << 10, 64, 4 << 20
	siblingsMax                              = 100
	tablesMax                                = 1024
	ttlMax                                   = 1000 * 366 * 86400
)

var tableName = regexp.MustCompile(`^[a-z0-9_-]{1,48}$`)

type memoryTable struct {
	resolver  string
	separator string
	ttl       int64
	cells     map[string]*memoryCell
	feed      memoryFeed
}

func newMemoryTable(resolver, separator string, ttl int64) *memoryTable {
	return &memoryTable{resolver: resolver, separator: separator, ttl: ttl, cells: map[string]*memoryCell{}, feed: newMemoryFeed()}
}

func (t *memoryTable) cell(key string) *memoryCell {
	if t.cells[key] == nil {
		t.cells[key] = &memoryCell{}
	}
	return t.cells[key]
}

func (t *memoryTable) hasSiblings() bool { return t.resolver != latestWins && t.resolver != serial }

// isUnchanged checks the condition of a put_if: the key is unchanged since context was read. In a serial table, expiry counts as a change.
func (t *memoryTable) isUnchanged(cell *memoryCell, context []byte) bool {
	if sawNothing(context) {
		return len(cell.alive()) == 0
	}
	return cell.isSeenBy(context) && (t.resolver != serial || len(cell.alive()) > 0)
}

func (t *memoryTable) touch(key string, cell *memoryCell, ttlUs int64) error {
	if t.resolver == crdt {
		return rejectedAs(ReasonTouchUnsupported, "a CRDT table does not support touch, because CRDTs never expire")
	} else if t.resolver == serial {
		return &Error{Code: CodeUnsupported, reason: ReasonTouchUnsupported, kind: ErrRejected, why: "a serial table does not support touch"}
	}
	now, isDue := time.Now().UnixMicro(), false
	for _, one := range cell.alive() {
		isDue = isDue || one.expires > 0 && one.expires < now+ttlUs
	}
	for _, one := range cell.alive() {
		if until := now + int64(spare*float64(ttlUs)); isDue && one.expires > 0 && one.expires < until {
			one.expires = until
			t.record(key)
		}
	}
	return nil
}

// memory is the simulated node, which all stores with the same address share.
type memory struct {
	sync.Mutex
	entryBytes int
	tables     map[string]*memoryTable
	written    int64
}

var memories = struct {
	sync.Mutex
	all map[string]*memory
}{all: map[string]*memory{}}

// memoryOf returns the simulated node for a memory:// address, or nil for any other address. Each address has one such node per process.
func memoryOf(address string) (*memory, error) {
	if !strings.HasPrefix(address, memoryAddress) {
		return nil, nil
	}
	limit := entryBytes
	if _, given, _ := strings.Cut(address, "?entry_bytes="); given != "" {
		if limit, _ = strconv.Atoi(given); limit < entryBytesMin || limit > entryBytesMax {
			return nil, rejected("entry_bytes must be from %d to %d, not %q", entryBytesMin, entryBytesMax, given)
		}
	}
	memories.Lock()
	defer memories.Unlock()
	if memories.all[address] == nil {
		memories.all[address] = &memory{entryBytes: limit, tables: map[string]*memoryTable{"default": newMemoryTable("", "", 0)}}
	}
	return memories.all[address], nil
}

func (m *memory) createTable(name string, how NewTable) (bool, error) {
	m.Lock()
	defer m.Unlock()
	if !tableName.MatchString(name) {
		return false, rejected("a table name must consist of 1 to 48 of the characters a-z, 0-9, _ and -")
	}
	switch how.Resolver {
	case "", "dotted_version_vector", "vector_clock", latestWins, crdt, serial:
	default:
		return false, rejected("unknown resolver %s", how.Resolver)
	}
	separator, err := separatorOf(how.GroupBy)
	if err != nil {
		return false, err
	}
	if how.Resolver == crdt && how.TTL > 0 {
		return false, rejected("a CRDT table cannot have a TTL, because CRDTs never expire: keep counters that expire in a serial table")
	}
	if m.tables[name] != nil {
		return false, nil
	} else if len(m.tables) >= tablesMax {
		return false, rejected("there are %d tables, the limit is %d", len(m.tables), tablesMax)
	}
	expiry, err := spanOfWrite(ofTheTable, []TTL{how.TTL})
	m.tables[name] = newMemoryTable(how.Resolver, separator, expiry.seconds)
	return err == nil, err
}

// send answers a request from memory. It is the in-memory counterpart of caller.send.
func (m *memory) send(c *caller, l *limit, q *request) (out found, unsure bool, err error) {
	began, w := time.Now(), writer{}
	w.begin(q.call, 0)
	q.put(&w, &hello{batchMax: 1000, frameMax: entryBytesMax}, l.end, "")
	w.end()
	r := &reader{data: w.data[19+len(q.call):]}
	wanted := r.fields()
	out, err = m.await(l, q, wanted)
	if c.options.OnCall != nil {
		event := Event{Call: q.call, Table: q.table, Node: memoryAddress, Try: 1, Duration: time.Since(began), Failed: err != nil, Bytes: len(w.data)}
		if err != nil {
			event.Code = err.(*Error).Code
		}
		c.onCall(event)
	}
	return out, false, err
}

// fields decodes a struct of any type into a map from field IDs to values.
func (r *reader) fields() map[int]any {
	out := map[int]any{}
	for id := r.field(); id != 0; id = r.field() {
		switch r.kind {
		case typeBool:
			out[id] = r.flag()
		case typeI32:
			out[id] = r.i32()
		case typeI64:
			out[id] = r.i64()
		case typeString:
			out[id] = append([]byte{}, r.bytes()...)
		case typeList:
			kind, all := r.byte(), []any{}
			for left := r.number(); left > 0 && r.err == nil; left-- {
				if r.kind = kind; kind == typeStruct {
					all = append(all, r.fields())
				} else {
					all = append(all, append([]byte{}, r.bytes()...))
				}
			}
			out[id] = all
		default:
			r.skip()
		}
	}
	return out
}

func (m *memory) answer(call string, level Consistency, wanted map[int]any) (out found, err error) {
	if call == "hello" {
		return out, nil
	}
	name, _ := wanted[tableField].([]byte)
	t := m.tables[string(name)]
	if t == nil {
		return out, &Error{Code: CodeNotFound, kind: ErrRejected, why: "table " + string(name) + " does not exist: create it with CreateTable"}
	}
	if call == "changes" {
		return t.changes(wanted)
	} else if call != "scan" && t.resolver == serial && level != (Consistency{}) && level != Quorum {
		return out, rejectedAs(ReasonQuorumRequired, "a serial table needs a majority for every request: leave out the consistency level, or use quorum")
	}
	switch call {
	case "scan":
		return t.scan(wanted)
	case "multi_get", "multi_put":
		all := wanted[multiGetRequestKeys]
		if call == "multi_put" {
			all = wanted[multiPutRequestItems]
		}
		for _, one := range all.([]any) {
			item := map[int]any{keyField: one}
			if fields, is := one.(map[int]any); is {
				item = map[int]any{keyField: fields[putItemKey], putRequestValue: fields[putItemValue],
					putRequestContext: fields[putItemContext], putRequestTtlS: fields[putItemTtlS], putRequestTtlMs: fields[putItemTtlMs]}
			}
			answer, err := m.one(t, strings.TrimPrefix(call, "multi_"), item)
			if err != nil {
				answer.failure = &failure{code: CodeInvalidRequest, reason: err.(*Error).reason, detail: err.(*Error).why}
			}
			out.items = append(out.items, answer)
		}
		return out, nil
	}
	return m.one(t, call, wanted)
}

// one handles a single-key request, such as a get or a put.
func (m *memory) one(t *memoryTable, call string, wanted map[int]any) (out found, err error) {
	key, value := wanted[keyField].([]byte), []byte(nil)
	if call == "put" {
		value, _ = wanted[putRequestValue].([]byte)
	} else if call == "put_if" {
		value, _ = wanted[putIfRequestValue].([]byte)
	}
	if len(key) == 0 {
		return out, rejected("the key must not be empty")
	} else if size := len(key) + len(value); size > m.entryBytes {
		return out, rejectedAs(ReasonEntryTooLarge, "key and value have %d bytes together, over the limit of %d (limits.entry_bytes): "+
			"if your nodes allow more, open memory://?entry_bytes=N", size, m.entryBytes)
	}
	cell := t.cell(string(key))
	defer func(before uint64) {
		if cell.last != before {
			t.record(string(key))
		}
	}(cell.last)
	switch call {
	case "wait_for_write":
		return t.mark(string(key), wanted)
	case "get":
		if seconds, is := wanted[getRequestTouchS].(int64); is {
			err = t.touch(string(key), cell, microseconds(seconds, wanted[getRequestTouchMs]))
		}
		out.versions = cell.found(wanted[getRequestWithoutValues] == true)
		out.context, out.wins, out.serial = cell.context(), t.resolver == latestWins, t.resolver == serial
	case "put":
		if t.resolver == crdt && bytes.HasPrefix(value, []byte("\xcdcrdt\x01")) {
			return m.operate(cell, value[6:])
		} else if wanted[putRequestOperation] == true {
			return out, rejectedAs(ReasonNotCRDTTable, "this is not a CRDT table: create one with CreateTable and the resolver crdt")
		}
		context, _ := wanted[putRequestContext].([]byte)
		var end int64
		if end, err = t.end(wanted[putRequestTtlS], wanted[putRequestTtlMs], wanted[putRequestExpiresUs]); err == nil {
			out.context, err = m.write(t, cell, context, memoryVersion{value: value, expires: end})
		}
	case "put_if":
		expected, _ := wanted[putIfRequestExpected].([]byte)
		var end int64
		if end, err = t.end(wanted[putIfRequestTtlS], wanted[putIfRequestTtlMs], wanted[putIfRequestExpiresUs]); err != nil {
			return out, err
		}
		if out.context, out.yes = cell.context(), t.isUnchanged(cell, expected); out.yes {
			out.context, err = m.write(t, cell, out.context, memoryVersion{value: value, expires: end})
			out.written = m.written
		}
	case "increment":
		return m.increment(t, cell, wanted)
	case "remove":
		context, _ := wanted[removeRequestContext].([]byte)
		if t.resolver == serial && context != nil && !t.isUnchanged(cell, context) {
			return out, &Error{Code: CodeConflict, kind: ErrRejected, why: "the key has changed since it was read"}
		}
		out.yes = len(cell.alive()) > 0
		out.context, err = m.write(t, cell, context, memoryVersion{removed: true})
	}
	return out, err
}

// now returns a strictly increasing timestamp in microseconds, so that a later write always wins.
func (m *memory) now() int64 {
	m.written++
	if now := time.Now().UnixMicro(); now > m.written {
		m.written = now
	}
	return m.written
}

// end returns the expiry time of a value that is written now with these TTL fields, or 0 if it never expires.
func (t *memoryTable) end(ttl, ttlMs, expires any) (int64, error) {
	now := time.Now().UnixMicro()
	if end, isSet := expires.(int64); isSet && end <= now {
		return 0, rejectedAs(ReasonAlreadyExpired, "expires_us is in the past")
	} else if isSet {
		return end, nil
	}
	seconds, given := ttl.(int64)
	if !given {
		seconds = t.ttl
	}
	if seconds > ttlMax {
		return 0, rejected("the TTL must be between 0 (never expires) and 1,000 years")
	} else if seconds == 0 {
		return 0, nil
	}
	return now + microseconds(seconds, ttlMs), nil
}

// microseconds converts a requested TTL to microseconds. The value in milliseconds takes precedence if it is set.
func microseconds(seconds int64, ms any) int64 {
	if exact, isSet := ms.(int64); isSet {
		return exact * 1000
	}
	return seconds * 1e6
}

func (m *memory) write(t *memoryTable, cell *memoryCell, context []byte, made memoryVersion) ([]byte, error) {
	if !t.hasSiblings() {
		context = cell.context()
	} else if count := len(cell.alive()); sawNothing(context) && count >= siblingsMax {
		return nil, rejectedAs(ReasonTooManySiblings,
			"the key has %d siblings, the limit is %d (limits.siblings_refuse): read it and write with the context of the read",
			count, siblingsMax)
	}
	made.written = m.now()
	return cell.replace(context, made), nil
}

func (m *memory) operate(cell *memoryCell, data []byte) (out found, err error) {
	steps, err := stepsOf(data)
	if err != nil {
		return out, err
	}
	before := leaves{}
	for _, held := range cell.alive() {
		if before = held.leaves; before == nil {
			return out, rejected("the key holds a plain value")
		}
	}
	after, err := before.changed(steps, cell.last+1)
	if err != nil {
		return out, err
	}
	cell.last++
	if cell.versions = nil; len(after) > 0 {
		cell.versions = []*memoryVersion{{written: m.now(), number: cell.last, leaves: after}}
	}
	if !after.has(cell.last) { // An operation that only removes elements or fields creates a tombstone.
		cell.versions = append(cell.versions, &memoryVersion{number: cell.last, removed: true})
	}
	if after.kind() == "counter" {
		for _, one := range after {
			sum := one.sum
			out.sum = &sum
		}
	}
	out.context = cell.context()
	return out, nil
}
