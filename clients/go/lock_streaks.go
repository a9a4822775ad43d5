package ashlar

import (
	"sync"
	"time"
)

const (
	streakMax = 500 * time.Millisecond // the time after which a streak is interrupted by a pause
	// The pause lasts streakRoundTrips times as long as the release took, within the two limits.
	streakRoundTrips = 4
	streakPauseMin   = 25 * time.Millisecond
	streakPauseMax   = 200 * time.Millisecond
	streaksMax       = 1024 // the maximum number of locks whose streak is remembered
)

// streak says when a series of acquisitions began, and when a pause after its last release would end.
type streak struct{ since, until time.Time }

// streaks keeps a client that takes the same lock again and again from starving the waiters of other clients. A waiter must learn of the
// release and read the key before it writes, so it always loses against the previous holder. After a streak of acquisitions, that holder
// therefore leaves the lock free for a moment.
type streaks struct {
	mutex    sync.Mutex
	released map[subject]streak
}

// resume returns when the streak of the next acquisition has begun, and how long to pause before it.
func (s *streaks) resume(lock subject) (since time.Time, pause time.Duration) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	last, now := s.released[lock], time.Now()
	delete(s.released, lock)
	switch {
	case !now.Before(last.until):
		return now, 0
	case now.Sub(last.since) < streakMax:
		return last.since, 0
	}
	return last.until, last.until.Sub(now)
}

func (s *streaks) recordRelease(lock subject, since, began time.Time) {
	pause := max(min(streakRoundTrips*time.Since(began), streakPauseMax), streakPauseMin)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.released == nil || len(s.released) >= streaksMax {
		s.released = map[subject]streak{}
	}
	s.released[lock] = streak{since, time.Now().Add(pause)}
}
