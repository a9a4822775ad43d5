package ashlar

import "strconv"

// increment applies an IncrementRequest to a key of the in-memory store.
func (m *memory) increment(t *memoryTable, cell *memoryCell, wanted map[int]any) (out found, err error) {
	end, err := t.end(wanted[incrementRequestTtlS], nil)
	if err != nil {
		return out, err
	}
	var value int64
	for _, held := range cell.alive() {
		value, err = strconv.ParseInt(string(held.value), 10, 64)
		if err != nil || strconv.FormatInt(value, 10) != string(held.value) {
			return found{outcome: incrementNotANumber}, nil
		}
		end = held.expires
	}
	amount := wanted[incrementRequestAmount].(int64)
	low, hasLow := wanted[incrementRequestMin].(int64)
	high, hasHigh := wanted[incrementRequestMax].(int64)
	sum := value + amount
	if (sum < value) != (amount < 0) {
		return found{outcome: incrementOverflow, sum: &value}, nil
	} else if hasLow && sum < low || hasHigh && sum > high {
		return found{outcome: incrementOutOfBounds, sum: &value}, nil
	}
	_, err = m.write(t, cell, nil, memoryVersion{version: version{value: strconv.AppendInt(nil, sum, 10), expires: end}})
	return found{outcome: incrementApplied, sum: &sum}, err
}
