package ashlar

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"maps"
	"math"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"
)

// This file has the CRDTs of the in-memory store. With a single node, operations are applied in sequence and never need to be merged.

// leaf is the smallest part of a CRDT: a counter, a register or one element of a set.
type leaf struct {
	path    []string
	kind    string
	element string
	number  uint64 // the number of the leaf's last change
	sum     int64
	value   []byte
}

const crdtBytesMax, leafBytes = 1 << 20, 8 // a node's default size limit for a CRDT, and the overhead of each element or field, in bytes

type leaves map[string]leaf

var kindsOfVerbs = map[byte]string{increment: "counter", add: "set", remove: "set", assign: "register", clearField: ""}

// stepsOf decodes a CRDT operation that place.send has encoded.
func stepsOf(data []byte) (steps []step, err error) {
	number := func() uint64 {
		out, size := binary.Uvarint(data)
		data = data[size:]
		return out
	}
	sized := func() []byte {
		size := number()
		out := data[:size]
		data = data[size:]
		return out
	}
	for left := number(); left > 0; left-- {
		one := step{}
		for names := number(); names > 0; names-- {
			name := string(sized())
			if name == "" || len(name) > 255 {
				return nil, rejected("a name in a path must have 1 to 255 bytes")
			}
			one.path = append(one.path, name)
		}
		if len(one.path) > 8 {
			return nil, rejected("a path can have at most 8 names")
		}
		one.verb, data = data[0], data[1:]
		if one.verb == increment {
			_, size := binary.Varint(data)
			one.argument, data = data[:size], data[size:]
		} else if one.verb != clearField {
			one.argument = append([]byte{}, sized()...)
		}
		steps = append(steps, one)
	}
	return steps, nil
}

func (l leaves) kind() string {
	for _, one := range l {
		if len(one.path) > 0 {
			return "map"
		}
		return one.kind
	}
	return ""
}

func (l leaves) changed(steps []step, number uint64) (leaves, error) {
	out := leaves{}
	maps.Copy(out, l)
	for _, s := range steps {
		kind := kindsOfVerbs[s.verb]
		if len(s.path) > 0 {
			kind = "map"
		}
		if there := out.kind(); there != "" && there != kind {
			return nil, rejected("the key holds a %s, not a %s", there, kind)
		}
		var path strings.Builder
		for _, name := range s.path {
			path.WriteString(strconv.Quote(name))
		}
		one := leaf{path: s.path, kind: kindsOfVerbs[s.verb], number: number}
		if one.kind == "set" {
			one.element = string(s.argument)
		}
		name := path.String() + " " + one.kind + " " + one.element
		switch s.verb {
		case increment:
			by, _ := binary.Varint(s.argument)
			before := out[name].sum
			if by > 0 && before > math.MaxInt64-by || by < 0 && before < math.MinInt64-by {
				return nil, rejected("the counter would overflow 64 bits")
			}
			one.sum = before + by
			out[name] = one
		case remove:
			delete(out, name)
		case clearField:
			for other := range out {
				if strings.HasPrefix(other, path.String()) {
					delete(out, other)
				}
			}
		default:
			one.value = s.argument
			out[name] = one
		}
	}
	if size := out.storedBytes(); size > crdtBytesMax && size > l.storedBytes() {
		return nil, rejected("the value would take about %d bytes, over the limit of %d (crdt.entry_bytes_max)", size, crdtBytesMax)
	}
	return out, nil
}

// storedBytes estimates the size of a CRDT on a node, which stores everything twice: as CRDT state, and as the text that reads return.
func (l leaves) storedBytes() (sum int) {
	for _, one := range l {
		sum += 2*(len(strings.Join(one.path, ""))+len(one.value)) + leafBytes
	}
	return sum
}

// has reports whether any leaf was last changed by the change with this number.
func (l leaves) has(number uint64) bool {
	for _, one := range l {
		if one.number == number {
			return true
		}
	}
	return false
}

// plain returns the data as text, or as a base64 object if it is not valid UTF-8.
func plain(data string) any {
	if utf8.ValidString(data) {
		return data
	}
	return map[string]string{"base64": base64.StdEncoding.EncodeToString([]byte(data))}
}

func compact(value any) []byte {
	var out bytes.Buffer
	to := json.NewEncoder(&out)
	to.SetEscapeHTML(false)
	if err := to.Encode(value); err != nil {
		return nil // This cannot happen, because the values consist only of JSON types.
	}
	return bytes.TrimSpace(out.Bytes())
}

// inner returns the nested object with this name, which it creates if necessary.
func inner(of map[string]any, name string) map[string]any {
	if of[name] == nil {
		of[name] = map[string]any{}
	}
	return of[name].(map[string]any)
}

// shown renders the CRDT as a read returns it.
func (l leaves) shown() []byte {
	all := make([]leaf, 0, len(l))
	for _, one := range l {
		all = append(all, one)
	}
	sort.Slice(all, func(a, b int) bool { return all[a].element < all[b].element })
	switch l.kind() {
	case "register":
		return all[0].value
	case "counter":
		return compact(all[0].sum)
	case "set":
		elements := []any{}
		for _, one := range all {
			elements = append(elements, plain(one.element))
		}
		return compact(elements)
	}
	out := map[string]any{}
	for _, one := range all {
		at, last := out, len(one.path)-1
		for _, name := range one.path[:last] {
			at = inner(inner(at, "maps"), name)
		}
		fields, name := inner(at, one.kind+"s"), one.path[last]
		switch one.kind {
		case "set":
			elements, _ := fields[name].([]any)
			fields[name] = append(elements, plain(one.element))
		case "counter":
			fields[name] = one.sum
		default:
			fields[name] = plain(string(one.value))
		}
	}
	return compact(out)
}
