package ashlar

import "time"

const (
	storeBytes = 17 // the length of the prefix of a lock's value that identifies the holder's store
	// After every so many lost races a waiter watches once, so that newcomers and older libraries, which wake at once, cannot starve it.
	watchEvery = 10
)

// crowdPauses has the longest pause after the first lost race for the lock, and after later ones. Both leave time to notice a node that
// hangs within a second.
var crowdPauses = [...]time.Duration{80 * time.Millisecond, 600 * time.Millisecond}

// crowd keeps a lock cheap when the waiters are spread over many stores. A release wakes every store that watches the key, and all but
// one wake in vain. So a waiter that sees the lock pass from one store to another stops watching, and reads the key after a pause instead.
// A waiter that has no such competition still wakes at once.
type crowd struct {
	rival     string // the store that held the lock at the last read
	losses    int
	races     int  // the races for the free lock that this waiter has lost since it last saw a holder
	hasPaused bool // whether the waiter paused before its present attempt
}

// pauseAfter returns how long to pause after an attempt that found the lock taken, or 0 to watch the key. The holder is the value that
// the attempt has read, or empty if its write was refused.
func (c *crowd) pauseAfter(holder string, hasRead bool) time.Duration {
	if hasRead {
		c.races++ // If the lock is held only briefly, a waiter may always find it free and never see a holder.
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
		c.rival = "" // The next watch ends at once, because the key was written during the pauses, and that must not count as another loss.
		return 0
	}
	longest := crowdPauses[len(crowdPauses)-1]
	if c.hasPaused = true; c.losses < len(crowdPauses) {
		longest = crowdPauses[c.losses-1]
	}
	return longest - time.Duration(random(int64(longest/3)))
}
