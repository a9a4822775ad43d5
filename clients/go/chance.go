package ashlar

import (
	"crypto/rand"
	"encoding/binary"
	mathrand "math/rand"
	"sync"
)

// chance is the library's own random source. In Go 1.19, the default source of math/rand has the same seed in every process, so all clients
// would retry at the same moments.
var chance = struct {
	sync.Mutex
	*mathrand.Rand
}{Rand: mathrand.New(mathrand.NewSource(seed()))}

func seed() int64 {
	var data [8]byte
	_, _ = rand.Read(data[:])
	return int64(binary.LittleEndian.Uint64(data[:]))
}

// random returns a random number from 0 to limit-1.
func random(limit int64) int64 {
	chance.Lock()
	defer chance.Unlock()
	return chance.Int63n(limit)
}
