package ashlar

import (
	"encoding/binary"
	"errors"
)

// This file implements the subset of Thrift's framed binary protocol that the API needs. Unknown fields from a newer node are skipped.
// api.go has Ashlar's field IDs.
const (
	typeBool   = 2
	typeI32    = 8
	typeI64    = 10
	typeString = 11
	typeStruct = 12
	typeList   = 15

	depthMax = 64
)

// errDamaged means that the received bytes are not a valid response, so the connection must be closed.
var errDamaged = errors.New("malformed response")

// writer encodes the fields of one request.
type writer struct{ data []byte }

func (w *writer) head(kind byte, id int) { w.data = append(w.data, kind, 0, byte(id)) }
func (w *writer) number(v int)           { w.data = binary.BigEndian.AppendUint32(w.data, uint32(v)) }
func (w *writer) i32(id, v int)          { w.head(typeI32, id); w.number(v) }
func (w *writer) structure(id int)       { w.head(typeStruct, id) }
func (w *writer) stop()                  { w.data = append(w.data, 0) }

func (w *writer) i64(id int, v int64) {
	w.head(typeI64, id)
	w.data = binary.BigEndian.AppendUint64(w.data, uint64(v))
}

func (w *writer) flag(id int) { w.head(typeBool, id); w.data = append(w.data, 1) }

func (w *writer) boolean(id int, v bool) {
	if w.flag(id); !v {
		w.data[len(w.data)-1] = 0
	}
}

func (w *writer) text(id int, v string) {
	w.head(typeString, id)
	w.number(len(v))
	w.data = append(w.data, v...)
}

func (w *writer) bytes(id int, v []byte) {
	w.head(typeString, id)
	w.number(len(v))
	w.data = append(w.data, v...)
}

func (w *writer) list(id int, kind byte, size int) {
	w.head(typeList, id)
	w.data = append(w.data, kind)
	w.number(size)
}

// begin starts a request. Write the fields of its struct next, and then call end.
func (w *writer) begin(call string, number int32) {
	w.data = append(w.data[:0], 0, 0, 0, 0, 0x80, 1, 0, 1)
	w.number(len(call))
	w.data = append(w.data, call...)
	w.number(int(number))
	w.structure(1)
}

func (w *writer) end() {
	w.data = append(w.data, 0, 0)
	binary.BigEndian.PutUint32(w.data, uint32(len(w.data)-4))
}

// reader decodes a response. After the first error, all reads return zero values and err is set.
type reader struct {
	data  []byte
	kind  byte // the Thrift type of the next value
	depth int  // the nesting depth of the value that is being skipped
	err   error
}

func (r *reader) take(size int) []byte {
	if size < 0 || size > len(r.data) {
		r.err, r.data = errDamaged, nil
		return nil
	}
	out := r.data[:size:size]
	r.data = r.data[size:]
	return out
}

func (r *reader) byte() byte {
	if data := r.take(1); data != nil {
		return data[0]
	}
	return 0
}

func (r *reader) number() int {
	if data := r.take(4); data != nil {
		return int(int32(binary.BigEndian.Uint32(data)))
	}
	return 0
}

// field returns the ID of a struct's next field, whose value must then be read or skipped. It returns 0 after the last field.
func (r *reader) field() int {
	if data := r.data; len(data) >= 3 && data[0] != 0 && data[1] == 0 && data[2] != 0 { // This is the fast path for IDs from 1 to 255.
		r.kind, r.data = data[0], data[3:]
		return int(data[2])
	}
	if r.kind = r.byte(); r.kind == 0 {
		return 0
	}
	id := r.take(2)
	if id == nil {
		return 0
	}
	if id[0] != 0 || id[1] == 0 {
		r.skip()
		return r.field()
	}
	return int(id[1])
}

func (r *reader) is(kind byte) bool {
	if r.kind != kind {
		r.err, r.data = errDamaged, nil
	}
	return r.kind == kind
}

func (r *reader) i32() int {
	if r.is(typeI32) {
		return r.number()
	}
	return 0
}

func (r *reader) i64() int64 {
	if r.is(typeI64) {
		if data := r.take(8); data != nil {
			return int64(binary.BigEndian.Uint64(data))
		}
	}
	return 0
}

func (r *reader) flag() bool { return r.is(typeBool) && r.byte() != 0 }

func (r *reader) bytes() []byte {
	if r.is(typeString) {
		return r.take(r.number())
	}
	return nil
}

func (r *reader) text() string { return string(r.bytes()) }

// structs calls read for each struct of a list.
func (r *reader) structs(read func()) {
	if !r.is(typeList) {
		return
	}
	kind := r.byte()
	for left := r.number(); left > 0 && r.err == nil; left-- {
		if r.kind = kind; r.is(typeStruct) {
			read()
		}
	}
}

// skip skips a value that this release does not know.
func (r *reader) skip() {
	if r.depth++; r.depth > depthMax {
		r.kind = 0
	}
	switch r.kind {
	case typeBool, 3:
		r.take(1)
	case 6:
		r.take(2)
	case typeI32:
		r.take(4)
	case typeI64, 4:
		r.take(8)
	case typeString:
		r.bytes()
	case typeStruct:
		for r.field() != 0 {
			r.skip()
		}
	case typeList, 14:
		r.skipAll(r.byte(), 0)
	case 13:
		r.skipAll(r.byte(), r.byte())
	default:
		r.err, r.data = errDamaged, nil
	}
	r.depth--
}

// rest skips the remaining fields of a struct.
func (r *reader) rest() {
	for r.field() != 0 {
		r.skip()
	}
}

func (r *reader) skipAll(first, second byte) {
	for left := r.number(); left > 0 && r.err == nil; left-- {
		r.kind = first
		r.skip()
		if second != 0 {
			r.kind = second
			r.skip()
		}
	}
}
