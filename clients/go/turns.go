package ashlar

import (
	"sort"
	"sync"
	"time"
)

// turns is a semaphore that limits how many calls use a node's connections at once. The waiting call with the earliest deadline goes first,
// so a put that has finished its read sends its write before newer calls start.
type turns struct {
	mutex sync.Mutex
	free  int
	queue []*turn
}

type turn struct {
	end  time.Time
	come chan struct{} // closed when the call has been given a slot
}

// ask takes a free slot and returns nil. If there is none, it queues the call and returns its place in the queue.
func (t *turns) ask(end time.Time) *turn {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if t.free > 0 {
		t.free--
		return nil
	}
	mine := &turn{end, make(chan struct{})}
	at := sort.Search(len(t.queue), func(at int) bool { return t.queue[at].end.After(end) })
	t.queue = append(t.queue, nil)
	copy(t.queue[at+1:], t.queue[at:])
	t.queue[at] = mine
	return mine
}

// over frees a slot, which goes to the first waiting call.
func (t *turns) over() {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if len(t.queue) == 0 {
		t.free++
		return
	}
	close(t.queue[0].come)
	t.queue[0] = nil
	t.queue = t.queue[1:]
}

// leave withdraws a waiting call, and frees its slot if it has been given one in the meantime.
func (t *turns) leave(mine *turn) {
	t.mutex.Lock()
	first := sort.Search(len(t.queue), func(at int) bool { return !t.queue[at].end.Before(mine.end) })
	for at := first; at < len(t.queue) && t.queue[at].end.Equal(mine.end); at++ {
		if t.queue[at] == mine {
			t.queue = append(t.queue[:at], t.queue[at+1:]...)
			t.mutex.Unlock()
			return
		}
	}
	t.mutex.Unlock()
	t.over()
}
