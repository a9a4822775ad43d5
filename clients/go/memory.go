package ashlar

import (
	"bytes"
	"encoding/binary"
	"strings"
	"sync"
	"time"
)

// The nodes behind the address memory://, for tests of programs: one, in this process, without a socket or a file. It takes the same
// requests as a real one, so all else is the library itself. tests/process/cases_memory.py compares the two.
const (
	memoryAddress = "memory://"
	entryMax      = 4 << 20 // bytes of a key with its value: the most that nodes can be set to take
	latestWins    = "last_write_wins"
	crdt          = "crdt"
	serial        = "serial"
)

type memoryVersion struct {
	version
	number uint64
	leaves leaves
}

// memoryCell is what is under a key. A context is the number of the last change, and those of the versions before it that it has not seen.
type memoryCell struct {
	last     uint64
	versions []memoryVersion
}

// keep drops the versions that have expired, and those that this is false for.
func (c *memoryCell) keep(wanted func(memoryVersion) bool) {
	now, left := time.Now().UnixMicro(), []memoryVersion(nil)
	for _, one := range c.versions {
		if (one.expires == 0 || one.expires > now) && wanted(one) {
			left = append(left, one)
		}
	}
	c.versions = left
}

func (c *memoryCell) alive() []memoryVersion {
	c.keep(func(memoryVersion) bool { return true })
	return c.versions
}

// context of a read, or of the write that made the version `made`.
func (c *memoryCell) context(made uint64) []byte {
	out := binary.BigEndian.AppendUint64(nil, c.last)
	for _, one := range c.versions {
		if made != 0 && one.number != made {
			out = binary.BigEndian.AppendUint64(out, one.number)
		}
	}
	return out
}

func hasSeen(context []byte, number uint64) bool {
	if len(context) < 8 || number > binary.BigEndian.Uint64(context) {
		return false
	}
	for at := 8; at < len(context); at += 8 {
		if binary.BigEndian.Uint64(context[at:]) == number {
			return false
		}
	}
	return true
}

func (c *memoryCell) found(withoutValues bool) (all []version) {
	for _, one := range c.alive() {
		if one.kind = "plain"; one.leaves != nil {
			one.kind, one.value = one.leaves.kind(), one.leaves.shown()
		}
		if one.value = append([]byte{}, one.value...); withoutValues { // a copy: the program may change it
			one.value = nil
		}
		all = append(all, one.version)
	}
	return all
}

type memoryTable struct {
	resolver  string
	separator string
	ttl       int64
	cells     map[string]*memoryCell
}

func (t *memoryTable) cell(key string) *memoryCell {
	if t.cells[key] == nil {
		t.cells[key] = &memoryCell{}
	}
	return t.cells[key]
}

func (t *memoryTable) hasSiblings() bool { return t.resolver != latestWins && t.resolver != serial }

// hasChanged since the read of a context. In a serial table the end of a life is a change, too.
func (t *memoryTable) hasChanged(cell *memoryCell, context []byte) bool {
	return !bytes.Equal(context, cell.context(0)) || t.resolver == serial && len(cell.alive()) == 0
}

func (t *memoryTable) touch(cell *memoryCell, life int64) error {
	if t.resolver == crdt {
		return rejected("values that merge never expire: get them without a touch")
	} else if t.resolver == serial {
		return &Error{Code: CodeUnsupported, kind: ErrRejected, why: "a serial table takes no touch"}
	}
	now := time.Now().UnixMicro()
	for at, one := range cell.alive() {
		if one.expires > 0 && one.expires < now+life {
			cell.versions[at].expires = now + int64(spare*float64(life))
		}
	}
	return nil
}

// memory is all that the stores of one address share.
type memory struct {
	sync.Mutex
	tables  map[string]*memoryTable
	written int64
}

var memories = struct {
	sync.Mutex
	all map[string]*memory
}{all: map[string]*memory{}}

// memoryOf gives every store of an address in this process the same tables.
func memoryOf(address string) *memory {
	if !strings.HasPrefix(address, memoryAddress) {
		return nil
	}
	memories.Lock()
	defer memories.Unlock()
	if memories.all[address] == nil {
		memories.all[address] = &memory{tables: map[string]*memoryTable{"default": {cells: map[string]*memoryCell{}}}}
	}
	return memories.all[address]
}

func (m *memory) createTable(name string, how NewTable) (bool, error) {
	m.Lock()
	defer m.Unlock()
	switch how.Resolver {
	case "", "dotted_version_vector", "vector_clock", latestWins, crdt, serial:
	default:
		return false, rejected("there is no resolver %s", how.Resolver)
	}
	if m.tables[name] != nil {
		return false, nil
	}
	separator, err := separatorOf(how.GroupBy)
	if err != nil {
		return false, err
	}
	life, err := lifeOf(ofTheTable, []TTL{how.TTL})
	m.tables[name] = &memoryTable{resolver: how.Resolver, separator: separator, ttl: life.seconds, cells: map[string]*memoryCell{}}
	return err == nil, err
}

// send answers a request as caller.send does.
func (m *memory) send(l *limit, q *request, tell func(Event)) (out found, unsure bool, err error) {
	began, w := time.Now(), writer{}
	if err := l.ctx.Err(); err != nil {
		return out, false, &Error{kind: ErrUnavailable, why: err.Error(), cause: err}
	}
	w.begin(q.call, 0)
	q.put(&w, &hello{batchMax: 1000, frameMax: entryMax}, l.end, "")
	w.end()
	r := &reader{data: w.data[19+len(q.call):]}
	wanted := r.fields()
	m.Lock()
	out, err = m.answer(q.call, wanted)
	m.Unlock()
	if tell != nil {
		event := Event{Call: q.call, Table: q.table, Node: memoryAddress, Try: 1, Duration: time.Since(began), Failed: err != nil, Bytes: len(w.data)}
		if err != nil {
			event.Code = err.(*Error).Code
		}
		tell(event)
	}
	return out, false, err
}

// fields reads a struct of which nobody says what it has.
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

func (m *memory) answer(call string, wanted map[int]any) (out found, err error) {
	if call == "hello" {
		return out, nil
	}
	name, _ := wanted[tableField].([]byte)
	t := m.tables[string(name)]
	if t == nil {
		return out, &Error{Code: CodeNotFound, kind: ErrRejected, why: "there is no table " + string(name) + ": CreateTable makes it"}
	}
	switch call {
	case "scan":
		return t.scan(wanted), nil
	case "multi_get", "multi_put":
		all := wanted[multiGetRequestKeys]
		if call == "multi_put" {
			all = wanted[multiPutRequestItems]
		}
		for _, one := range all.([]any) {
			item := map[int]any{keyField: one}
			if fields, is := one.(map[int]any); is {
				item = map[int]any{keyField: fields[putItemKey], putRequestValue: fields[putItemValue],
					putRequestContext: fields[putItemContext], putRequestTtlS: fields[putItemTtlS]}
			}
			answer, err := m.one(t, strings.TrimPrefix(call, "multi_"), item)
			if err != nil {
				answer.failure = &failure{code: CodeInvalidRequest, detail: err.(*Error).why, safe: true}
			}
			out.items = append(out.items, answer)
		}
		return out, nil
	}
	return m.one(t, call, wanted)
}

// one answers a call for one key.
func (m *memory) one(t *memoryTable, call string, wanted map[int]any) (out found, err error) {
	key, value := wanted[keyField].([]byte), []byte(nil)
	if call == "put" {
		value, _ = wanted[putRequestValue].([]byte)
	} else if call == "put_if" {
		value, _ = wanted[putIfRequestValue].([]byte)
	}
	if len(key) == 0 {
		return out, rejected("the key is empty; a key has at least 1 byte")
	} else if len(key)+len(value) > entryMax {
		return out, rejected("key and value have more than %d bytes", entryMax)
	}
	cell := t.cell(string(key))
	switch call {
	case "get":
		if seconds, is := wanted[getRequestTouchS].(int64); is {
			err = t.touch(cell, seconds*1e6)
		}
		out.versions = cell.found(wanted[getRequestWithoutValues] == true)
		out.context, out.wins, out.serial = cell.context(0), t.resolver == latestWins, t.resolver == serial
	case "put":
		if t.resolver == crdt && bytes.HasPrefix(value, []byte("\xcdcrdt\x01")) {
			return m.operate(cell, value[6:])
		} else if wanted[putRequestOperation] == true {
			return out, rejected("the table's values do not merge: CreateTable with the Resolver crdt makes one whose do")
		}
		context, _ := wanted[putRequestContext].([]byte)
		out.context, err = m.write(t, cell, value, context, wanted[putRequestTtlS], wanted[putRequestExpiresUs])
	case "put_if":
		expected, _ := wanted[putIfRequestExpected].([]byte)
		if out.yes = !t.hasChanged(cell, expected); len(expected) == 0 {
			out.yes = len(cell.alive()) == 0
		}
		if out.context = cell.context(0); out.yes {
			out.context, err = m.write(t, cell, value, out.context, wanted[putIfRequestTtlS], wanted[putIfRequestExpiresUs])
			out.written = m.written
		}
	case "remove":
		context, _ := wanted[removeRequestContext].([]byte)
		if t.resolver == serial && context != nil && t.hasChanged(cell, context) {
			return out, &Error{Code: CodeConflict, kind: ErrRejected, why: "the key has changed since it was read"}
		}
		out.yes = len(cell.alive()) > 0
		cell.keep(func(one memoryVersion) bool {
			for name, leaf := range one.leaves { // what was added since then stays
				if hasSeen(context, leaf.number) {
					delete(one.leaves, name)
				}
			}
			return len(one.leaves) > 0 || one.leaves == nil && t.hasSiblings() && !hasSeen(context, one.number)
		})
		cell.last++
		out.context = cell.context(0)
	}
	return out, err
}

// now is later than before: the latest write is the last one.
func (m *memory) now() int64 {
	m.written++
	if now := time.Now().UnixMicro(); now > m.written {
		m.written = now
	}
	return m.written
}

func (m *memory) write(t *memoryTable, cell *memoryCell, value, context []byte, ttl, expires any) ([]byte, error) {
	now := time.Now().UnixMicro()
	end, isSet := expires.(int64)
	if isSet && end <= now {
		return nil, rejected("expires_us has passed")
	} else if !isSet {
		seconds, given := ttl.(int64)
		if !given {
			seconds = t.ttl
		}
		if seconds > 0 {
			end = now + seconds*1e6
		}
	}
	cell.keep(func(one memoryVersion) bool { return t.hasSiblings() && !hasSeen(context, one.number) })
	cell.last++
	cell.versions = append(cell.versions, memoryVersion{version: version{value: value, written: m.now(), expires: end}, number: cell.last})
	return cell.context(cell.last), nil
}

func (m *memory) operate(cell *memoryCell, data []byte) (out found, err error) {
	steps, err := stepsOf(data)
	if err != nil {
		return out, err
	}
	before := leaves{}
	if held := cell.alive(); len(held) > 0 {
		if before = held[0].leaves; before == nil {
			return out, rejected("the key holds a plain value")
		}
	}
	after, err := before.changed(steps, cell.last+1)
	if err != nil {
		return out, err
	}
	cell.last++
	if cell.versions = nil; len(after) > 0 {
		cell.versions = []memoryVersion{{version: version{written: m.now()}, number: cell.last, leaves: after}}
	}
	if after.kind() == "counter" {
		for _, one := range after {
			sum := one.sum
			out.sum = &sum
		}
	}
	out.context = cell.context(0)
	return out, nil
}
