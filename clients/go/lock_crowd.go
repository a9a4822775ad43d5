package ashlar

import (
	"math/rand/v2"
	"time"
)

const (
	storeBytes = 17 // the number of leading bytes of a lock's value that identify the holder's client
	// A polling waiter watches the key once after every watchEvery lost races for the lock. Watchers learn of a release first, so a waiter
	// that only polled could starve.
	watchEvery = 10
)

// crowdPauses has the maximum polling pause after a waiter's first lost race for the lock, and after each later one. Both are short, so
// that a node that hangs is still noticed within a second.
var crowdPauses = [...]time.Duration{80 * time.Millisecond, 600 * time.Millisecond}

// crowd keeps the number of requests low when many clients wait for the same lock. A release wakes every client that watches the key, but
// only one of them gets the lock (a thundering herd). A waiter that sees the lock pass between other clients therefore stops watching, and
// polls the key instead. A waiter without such competition keeps watching.
type crowd struct {
	rival     string // the client that held the lock at the last read
	losses    int
	races     int  // how often this waiter has found the lock free but failed to acquire it, since it last saw a holder
	hasPaused bool // whether the waiter paused before its present attempt
}

// pauseAfter returns how long to pause after a failed attempt to acquire the lock, or 0 to watch the key instead. holder is the lock's
// value if the attempt read one, and hasRead says whether the attempt began with a read.
func (c *crowd) pauseAfter(holder string, hasRead bool) time.Duration {
	if hasRead {
		c.races++ // This counts a lost race if the read found the lock free. If the read found a holder, the count is reset below.
	}
	hasLost := c.hasPaused || c.races > 1
	if len(holder) > storeBytes {
		holder = holder[:storeBytes]
	}
	if holder != "" {
		hasLost, c.rival, c.races = c.rival != "" && c.rival != holder, holder, 0
	}
	if c.hasPaused = false; !hasLost {
		return 0
	}
	if c.losses++; c.losses%watchEvery == 0 {
		// Forget the last holder before watching again. Otherwise a change of holder during the pauses would count as another lost race.
		c.rival = ""
		return 0
	}
	longest := crowdPauses[len(crowdPauses)-1]
	if c.hasPaused = true; c.losses < len(crowdPauses) {
		longest = crowdPauses[c.losses-1]
	}
	return longest - rand.N(longest/3)
}
