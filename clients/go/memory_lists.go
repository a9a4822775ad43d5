package ashlar

import (
	"bytes"
	"encoding/hex"
	"sort"
	"strings"
)

// This file has the key groups and the scans of the in-memory store.

const pageMark = "\xa5page" // a scan's page token is this prefix followed by the last key returned

func separatorOf(groupBy string) (string, error) {
	if data, err := hex.DecodeString(strings.TrimPrefix(groupBy, "0x")); err == nil && len(data) == 1 && len(groupBy) == 4 {
		return string(data), nil
	} else if len(groupBy) > 1 {
		return "", rejected("GroupBy must be a single byte, such as / or 0x00")
	}
	return groupBy, nil
}

func (t *memoryTable) groupOf(key string) string {
	if at := strings.Index(key, t.separator); at > 0 {
		return key[:at]
	}
	return key
}

// precedes defines the order of a scan. As on real nodes, keys are in order only within a key group.
func (t *memoryTable) precedes(a, b string) bool {
	if t.groupOf(a) != t.groupOf(b) {
		return t.groupOf(a) > t.groupOf(b)
	}
	return a < b
}

// scan returns one page, whose token contains the last key.
func (t *memoryTable) scan(wanted map[int]any) (out found, err error) {
	prefix, _ := wanted[scanRequestPrefix].([]byte)
	from, _ := wanted[scanRequestFromKey].([]byte)
	to, _ := wanted[scanRequestToKey].([]byte)
	last, goesOn := wanted[scanRequestPage].([]byte)
	if goesOn = len(last) > 0; goesOn && !bytes.HasPrefix(last, []byte(pageMark)) {
		return out, rejected("the page token is not one that a scan returned")
	}
	last = bytes.TrimPrefix(last, []byte(pageMark))
	precedes := t.precedes
	if wanted[scanRequestReverse] == true {
		precedes = func(a, b string) bool { return t.precedes(b, a) }
	}
	for key, cell := range t.cells {
		isWanted := strings.HasPrefix(key, string(prefix)) && key >= string(from) && (len(to) == 0 || key < string(to))
		if isWanted && len(cell.alive()) > 0 && (!goesOn || precedes(string(last), key)) {
			versions := cell.found(wanted[scanRequestKeysOnly] == true)
			out.items = append(out.items, found{key: []byte(key), versions: versions, context: cell.context()})
		}
	}
	sort.Slice(out.items, func(a, b int) bool { return precedes(string(out.items[a].key), string(out.items[b].key)) })
	if limit, _ := wanted[scanRequestLimit].(int); limit > 0 && limit < len(out.items) {
		out.items, out.page = out.items[:limit], append([]byte(pageMark), out.items[limit-1].key...)
	}
	return out, nil
}
