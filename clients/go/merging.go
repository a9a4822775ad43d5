package ashlar

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// This file has the CRDTs, which need a table that was created with `--resolver crdt`. docs/client_author.md describes the encoding of
// their operations.

const (
	increment byte = iota + 1
	add
	remove
	assign
	clearField

	stepsMax = 100
)

// place identifies a CRDT: its key, and within a map the path to a field.
type place struct {
	caller *caller
	table  string
	level  quorum
	key    string
	path   []string
	steps  *[]step // inside Map.Together, the list that collects the changes
	within bool    // whether the Around hook has already been called for the enclosing call
}

type step struct {
	path     []string
	verb     byte
	argument []byte
}

func (s *step) append(data []byte) []byte {
	data = binary.AppendUvarint(data, uint64(len(s.path)))
	for _, name := range s.path {
		data = append(binary.AppendUvarint(data, uint64(len(name))), name...)
	}
	data = append(data, s.verb)
	if s.verb != increment && s.verb != clearField {
		data = binary.AppendUvarint(data, uint64(len(s.argument)))
	}
	return append(data, s.argument...)
}

func (p *place) field(name string) place {
	out := *p
	out.path = append(append([]string(nil), p.path...), name)
	return out
}

func (p *place) change(ctx context.Context, steps ...step) (err error) {
	if p.steps != nil {
		*p.steps = append(*p.steps, steps...)
		return nil
	}
	defer p.caller.begin(&ctx, "Change", p.table).end(&err)
	l, err := p.caller.limit(ctx)
	if err == nil {
		_, err = p.send(l, steps)
	}
	return err
}

// send sends a CRDT operation. It returns the counter's new value, or nil if the node does not report one.
func (p *place) send(l *limit, steps []step) (*int64, error) {
	if len(steps) == 0 || len(steps) > stepsMax {
		return nil, rejected("a CRDT operation must have 1 to %d changes, not %d", stepsMax, len(steps))
	}
	data := binary.AppendUvarint([]byte("\xcdcrdt\x01"), uint64(len(steps)))
	for at := range steps {
		data = steps[at].append(data)
	}
	out, _, err := p.caller.send(l, &request{call: "put", table: p.table, key: p.key, routed: true, options: putRequestOptions, level: p.level,
		write: true, operation: true, after: func(w *writer) { w.flag(putRequestOperation) }, fields: func(w *writer, _ *hello) {
			w.bytes(putRequestValue, data)
			w.i64(putRequestTtlS, 0)
		}})
	return out.sum, err
}

// read returns the encoded value of the whole key, or nil if the key does not exist.
func (p *place) read(ctx context.Context, kind string) (value []byte, err error) {
	if !p.within {
		defer p.caller.begin(&ctx, "Value", p.table).end(&err)
	}
	l, err := p.caller.limit(ctx)
	if err != nil {
		return nil, err
	}
	out, _, err := p.caller.send(l, &request{call: "get", table: p.table, key: p.key, routed: true, options: getRequestOptions, level: p.level})
	if err != nil || len(out.versions) == 0 {
		return nil, err
	}
	if len(out.versions) > 1 || out.versions[0].kind != kind {
		var kinds []string
		for _, one := range out.versions {
			kinds = append(kinds, one.kind)
		}
		return nil, &Error{Code: CodeConflict, kind: ErrRejected, why: fmt.Sprintf("the key holds %s, not a %s", strings.Join(kinds, " and "), kind)}
	}
	return out.versions[0].value, nil
}

// part reads the key, and returns the map that contains this field together with the field's name.
func (p *place) part(ctx context.Context) (inner MapValue, name string, err error) {
	data, err := p.read(ctx, "map")
	if err != nil || data == nil {
		return inner, "", err
	}
	if err := json.Unmarshal(data, &inner); err != nil {
		return inner, "", err
	}
	last := len(p.path) - 1
	for _, name := range p.path[:last] {
		inner = inner.Maps[name]
	}
	return inner, p.path[last], nil
}

// Data is a string that may hold arbitrary bytes. The API's JSON represents invalid UTF-8 as {"base64": "..."}.
type Data string

// UnmarshalJSON reads both forms.
func (d *Data) UnmarshalJSON(data []byte) error {
	var coded struct{ Base64 []byte }
	if json.Unmarshal(data, &coded) == nil {
		*d = Data(coded.Base64)
		return nil
	}
	return json.Unmarshal(data, (*string)(d))
}

// MapValue is the content of a Map. Fields of different types can have the same name.
type MapValue struct {
	Counters  map[string]int64    `json:"counters"`
	Maps      map[string]MapValue `json:"maps"`
	Registers map[string]Data     `json:"registers"`
	Sets      map[string][]Data   `json:"sets"`
}

// filled replaces nil maps with empty ones, so that the application can add to what it has read.
func (m MapValue) filled() MapValue {
	if m.Counters == nil {
		m.Counters = map[string]int64{}
	}
	if m.Maps == nil {
		m.Maps = map[string]MapValue{}
	}
	if m.Registers == nil {
		m.Registers = map[string]Data{}
	}
	if m.Sets == nil {
		m.Sets = map[string][]Data{}
	}
	return m
}

// Counter is a CRDT counter. Concurrent changes from any number of clients all count.
type Counter struct{ place }

// Set is a CRDT set. If one client adds an element while another removes it, the element stays.
type Set struct{ place }

// Register is a CRDT register. Of concurrent assignments, the latest one wins.
type Register struct{ place }

// Map is a CRDT map, whose fields merge independently.
type Map struct{ place }

func (t *Table[T]) place(key string) place {
	return place{caller: t.caller, table: t.name, level: t.level, key: key}
}

// Counter returns the CRDT counter under this key.
func (t *Table[T]) Counter(key string) *Counter { return &Counter{t.place(key)} }

// Set returns the CRDT set under this key.
func (t *Table[T]) Set(key string) *Set { return &Set{t.place(key)} }

// Register returns the CRDT register under this key.
func (t *Table[T]) Register(key string) *Register { return &Register{t.place(key)} }

// Map returns the CRDT map under this key.
func (t *Table[T]) Map(key string) *Map { return &Map{t.place(key)} }

// Add adds a number, which may be negative, and returns the new value. Inside Together it returns 0, because nothing has been sent yet.
// If the increment was stored but the new value cannot be read, the error is an ErrOutcomeUnknown that says so. Do not repeat that call.
func (c *Counter) Add(ctx context.Context, by int64) (now int64, err error) {
	one := step{c.path, increment, binary.AppendVarint(nil, by)}
	if c.steps != nil {
		return 0, c.change(ctx, one)
	}
	defer c.caller.begin(&ctx, "Change", c.table).end(&err)
	l, err := c.caller.limit(ctx)
	if err != nil {
		return 0, err
	}
	sum, err := c.send(l, []step{one})
	if err != nil {
		return 0, err
	} else if sum != nil {
		return *sum, nil
	}
	rest, done := context.WithDeadline(ctx, l.end)
	defer done()
	inner := *c
	inner.within = true
	total, exists, err := inner.value(rest)
	if err == nil && !exists {
		err = &Error{Code: CodeUnavailable, why: "the replicas that responded do not have the counter"}
	}
	if err != nil {
		made := &Error{why: err.Error(), cause: err}
		if known := (*Error)(nil); errors.As(err, &known) {
			*made = *known
		}
		made.kind, made.isStored = ErrOutcomeUnknown, true
		made.why = "the increment was stored and must not be repeated, but the counter's new value could not be read: " + made.why
		return 0, made
	}
	return total, nil
}

// Value returns the counter's value, or 0 if it does not exist.
func (c *Counter) Value(ctx context.Context) (sum int64, err error) {
	sum, _, err = c.value(ctx)
	return sum, err
}

func (c *Counter) value(ctx context.Context) (sum int64, exists bool, err error) {
	if len(c.path) > 0 {
		inner, name, err := c.part(ctx)
		sum, exists = inner.Counters[name]
		return sum, exists, err
	}
	data, err := c.read(ctx, "counter")
	if err == nil && data != nil {
		err = json.Unmarshal(data, &sum)
	}
	return sum, data != nil, err
}

func each(path []string, verb byte, elements []string) (steps []step) {
	for _, one := range elements {
		steps = append(steps, step{path, verb, []byte(one)})
	}
	return steps
}

// Add adds elements.
func (s *Set) Add(ctx context.Context, elements ...string) error {
	return s.change(ctx, each(s.path, add, elements)...)
}

// Remove removes elements.
func (s *Set) Remove(ctx context.Context, elements ...string) error {
	return s.change(ctx, each(s.path, remove, elements)...)
}

// Value returns the elements in sorted order.
func (s *Set) Value(ctx context.Context) ([]string, error) {
	var found []Data
	if len(s.path) > 0 {
		inner, name, err := s.part(ctx)
		if err != nil {
			return nil, err
		}
		found = inner.Sets[name]
	} else if data, err := s.read(ctx, "set"); err != nil || data == nil {
		return nil, err
	} else if err := json.Unmarshal(data, &found); err != nil {
		return nil, err
	}
	out := make([]string, len(found))
	for at, one := range found {
		out[at] = string(one)
	}
	return out, nil
}

// Assign replaces the value.
func (r *Register) Assign(ctx context.Context, value string) error {
	return r.change(ctx, step{r.path, assign, []byte(value)})
}

// Value returns the latest value, and false if none has been assigned.
func (r *Register) Value(ctx context.Context) (string, bool, error) {
	if len(r.path) > 0 {
		inner, name, err := r.part(ctx)
		value, has := inner.Registers[name]
		return string(value), has, err
	}
	data, err := r.read(ctx, "register")
	return string(data), data != nil, err
}

// Counter returns the counter field with this name.
func (m *Map) Counter(field string) *Counter { return &Counter{m.field(field)} }

// Set returns the set field with this name.
func (m *Map) Set(field string) *Set { return &Set{m.field(field)} }

// Register returns the register field with this name.
func (m *Map) Register(field string) *Register { return &Register{m.field(field)} }

// Map returns the nested map with this name.
func (m *Map) Map(field string) *Map { return &Map{m.field(field)} }

// Clear removes the field, whatever its type.
func (m *Map) Clear(ctx context.Context, field string) error {
	inner := m.field(field)
	return inner.change(ctx, step{inner.path, clearField, nil})
}

// Together calls change, collects the changes that it makes to the map, and sends them as one operation.
func (m *Map) Together(ctx context.Context, change func(m *Map)) error {
	var steps []step
	inner := *m
	inner.steps = &steps
	change(&inner)
	return m.change(ctx, steps...)
}

// Value returns the whole map.
func (m *Map) Value(ctx context.Context) (MapValue, error) {
	if len(m.path) > 0 {
		inner, name, err := m.part(ctx)
		return inner.Maps[name].filled(), err
	}
	var out MapValue
	data, err := m.read(ctx, "map")
	if err == nil && data != nil {
		err = json.Unmarshal(data, &out)
	}
	return out.filled(), err
}
