package ashlar

import (
	"strconv"
	"time"
)

// increment applies an IncrementRequest to a key of the in-memory store.
func (m *memory) increment(t *memoryTable, cell *memoryCell, wanted map[int]any) (out found, err error) {
	end, err := t.end(wanted[incrementRequestTtlS], wanted[incrementRequestTtlMs], nil)
	if err != nil {
		return out, err
	}
	var value int64
	gainsExpiry := false
	for _, held := range cell.alive() {
		value, err = strconv.ParseInt(string(held.value), 10, 64)
		if err != nil || strconv.FormatInt(value, 10) != string(held.value) {
			return found{outcome: incrementNotANumber}, nil
		}
		if gainsExpiry = held.expires == 0 && wanted[incrementRequestAddsTtl] == true; !gainsExpiry {
			end = held.expires
		}
	}
	amount := wanted[incrementRequestAmount].(int64)
	low, hasLow := wanted[incrementRequestMin].(int64)
	high, hasHigh := wanted[incrementRequestMax].(int64)
	out = found{outcome: incrementApplied, sum: &value}
	if sum := value + amount; (sum < value) != (amount < 0) {
		out.outcome = incrementOverflow
	} else if hasLow && sum < low || hasHigh && sum > high {
		out.outcome = incrementOutOfBounds
	} else {
		value = sum
	}
	if out.outcome == incrementApplied || gainsExpiry {
		_, err = m.write(t, cell, nil, memoryVersion{value: strconv.AppendInt(nil, value, 10), expires: end})
	}
	now := time.Now().UnixMicro()
	for _, held := range cell.alive() {
		if held.expires > 0 {
			out.expiresIn = milliseconds((held.expires - now + 999) / 1000)
		}
	}
	return out, err
}
